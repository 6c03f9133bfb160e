#include "controller/brokers/engine/config_queries.h"

#include <errno.h>
#include <semaphore.h>
#include <string.h>
#include "controller/config/manager.h"
#include "controller/brokers/engine/incarnation.h"
#include "controller/brokers/engine/engine_internal.h"
#include "controller/brokers/engine/hosted_broker.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

struct query {
    struct engine_msg msg; /* first */
    int32_t broker;
    void (*read)(struct query *q, struct config_manager *configs);
    const char *const *keys;
    const struct config_entity *entity;
    GHashTable *pairs;
    char *refusal;
    bool running;
    sem_t done;
};

static void handle(struct engine *e, struct engine_msg *m)
{
    struct query *q = (struct query *)m;
    const struct hosted_broker *h = hosted_find(e, q->broker);
    q->running = h && h->now && h->now->core;
    if (q->running)
        q->read(q, h->now->configs);
}

static void wake(struct engine_msg *m)
{
    sem_post(&((struct query *)m)->done);
}

/* A message, not a visit: it must not overtake the config changes that are queued before it. */
static bool run(void *engine, int32_t id, struct query *q)
{
    sem_init(&q->done, 0, 0);
    q->msg = (struct engine_msg){.run = handle, .free = wake};
    q->broker = id;
    engine_post_now(engine, &q->msg);
    while (sem_wait(&q->done) != 0)
        ;
    sem_destroy(&q->done);
    return q->running;
}

static void read_values(struct query *q, struct config_manager *configs)
{
    for (const char *const *key = q->keys; *key; key++) {
        g_autofree char *value = config_manager_broker_value(configs, *key);
        if (value && *value)
            g_hash_table_replace(q->pairs, g_strdup(*key), g_steal_pointer(&value));
    }
}

int config_queries_describe(
        void *engine, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why)
{
    if (!run(engine, id, &(struct query){.read = read_values, .keys = keys, .pairs = effective}))
        return explain(ETIMEDOUT, ret_why, "the broker is not running");
    for (; *keys; keys++) {
        char *value = hosted_file_value(engine, id, *keys);
        if (value)
            g_hash_table_replace(in_file, g_strdup(*keys), value);
    }
    return 0;
}

static void judge_broker(struct query *q, struct config_manager *configs)
{
    q->refusal = config_manager_refusal(configs, strcmp(q->entity->name, ENTITY_DEFAULT) == 0, q->pairs);
}

int config_queries_validate(
        void *engine, const struct config_entity *e, const GPtrArray *changed, GHashTable *config, char **ret_why)
{
    bool asked = false;
    if (e->kind != ENTITY_BROKER) /* admin/configs/hosted_rules.c has the rules for the others */
        return 0;
    g_autoptr(GPtrArray) ids = mirror_children(((struct engine *)engine)->config.mirror, "/brokers/ids");
    for (guint i = 0; ids && i < ids->len; i++) {
        struct query q = {.read = judge_broker, .entity = e, .pairs = config};
        int32_t id;
        bool affected = strcmp(e->name, ENTITY_DEFAULT) == 0 || strcmp(e->name, ids->pdata[i]) == 0;
        if (!affected || !path_number(ids->pdata[i], &id))
            continue;
        asked |= run(engine, id, &q);
        g_autofree char *refusal = q.refusal;
        if (refusal)
            return explain(EINVAL, ret_why, "broker %d rejects it: %s", id, refusal);
    }
    return asked ? 0 : explain(ETIMEDOUT, ret_why, "the broker is not running");
}
