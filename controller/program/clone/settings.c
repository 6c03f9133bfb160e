/* Settings that stay behind. A key that Kafka does not know may be a plugin's password: Kafka hides it, too. */
#include <string.h>
#include "controller/program/clone/clone_core.h"
#include "controller/config/entity.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"

#define SECRETS "passwords and SCRAM credentials"

static const char *const connections[] = {"advertised.", "control.plane.listener.", "controller.listener.",
        "controller.quorum.", "early.start.listeners", "host.name", "inter.broker.listener.", "listener", "port",
        "sasl.", "security.", "ssl.", "zookeeper."};

const char *clone_why_not(const struct dialect *d, const char *key, const char *value)
{
    const struct config_def *def = config_def_broker(d, key);
    if (def && config_def_is_secret(def))
        return SECRETS;
    for (size_t i = 0; i < G_N_ELEMENTS(connections); i++)
        if (g_str_has_prefix(key, connections[i]))
            return "settings of listeners, SASL, TLS and ZooKeeper";
    if (!def)
        return "broker and user settings that are unknown to Kafka";
    return strchr(value, '/') ? "broker settings that name files" : NULL;
}

static const char *why_not(const struct config_entity *e, const char *key, const char *value)
{
    if (e->kind == ENTITY_BROKER)
        return clone_why_not(&e->dialect, key, value);
    if (e->kind != ENTITY_USER && e->kind != ENTITY_PAIR)
        return NULL;
    const struct config_def *def = config_entity_def(e, key);
    if (!def)
        return "broker and user settings that are unknown to Kafka";
    return config_def_is_secret(def) ? SECRETS : NULL;
}

/* Returns how many have been removed. */
static guint remove_pairs(struct clone *c, const struct config_entity *e, const char *path, GHashTable *config)
{
    GHashTableIter it;
    gpointer key, value;
    guint before = g_hash_table_size(config);
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, &value)) {
        const char *why =
                dialect_hides(&c->dialect, value) ? "values that the brokers do not reveal" : why_not(e, key, value);
        if (!why)
            continue;
        clone_leave_out(c, why, path);
        g_hash_table_iter_remove(&it);
    }
    return before - g_hash_table_size(config);
}

/* Users and brokers have secrets. Bytes that are not changed stay as they are, unless a reader would overlook some. */
static struct bytes *without_secrets(
        struct clone *c, const struct config_entity *e, const char *path, struct bytes *data)
{
    g_autoptr(GHashTable) config = NULL;
    if (!config_entity_decode(data, &config, NULL)) {
        clone_leave_out(c, "configurations that cannot be parsed and may contain secrets", path);
        config = g_hash_table_new(g_str_hash, g_str_equal);
        return config_entity_encode(config);
    }
    guint removed = remove_pairs(c, e, path, config);
    cJSON *strict = json_parse(data->data, data->len, NULL);
    struct bytes *ret = removed == 0 && strict ? bytes_ref(data) : config_entity_encode(config);
    cJSON_Delete(strict);
    return ret;
}

struct bytes *clone_entity(struct clone *c, const char *path, struct bytes *data)
{
    struct config_entity e = {0};
    if (!data)
        return NULL;
    struct bytes *ret = NULL;
    /* Hosted brokers ignore these. They are copied like a topic's, so that diff does not report them. */
    bool inert = c->dialect.canonical &&
                 (path_child_of(path, "/config/groups") || path_child_of(path, "/config/client-metrics"));
    if (!inert && config_entity_parse(&c->dialect, path + strlen("/config/"), &e, NULL) < 0)
        clone_leave_out(c, "configurations of entity types that ZooKeeper mode does not support", path);
    else if (c->dialect.admin_api || e.kind == ENTITY_USER || e.kind == ENTITY_PAIR || e.kind == ENTITY_BROKER)
        ret = without_secrets(c, &e, path, data);
    else
        ret = bytes_ref(data);
    config_entity_clear(&e);
    return ret;
}
