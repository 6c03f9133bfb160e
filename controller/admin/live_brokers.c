#include "controller/admin/live_brokers.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/configs/config_requests.h"
#include "controller/remote/client/messages.h"
#include "controller/remote/client/results.h"
#include "controller/config/config_edit.h"
#include "controller/config/dynamic_broker.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/explain.h"

#define FORMAT_VERSION "message.format.version"

static int read_settings(const struct live_brokers *r, int32_t id, const char *const *keys, GHashTable *effective,
        GHashTable *in_file, char **ret_why)
{
    g_autoptr(Request) request = settings_request(id, keys);
    request_send_to(request, r->client, r->mirror, id);
    return settings_from_response(request, keys, effective, in_file, ret_why);
}

typedef Request *validator(const struct proposal *p);

/* Returns a CreateTopics request that validates the config of a topic which the brokers do not know yet. The request
 * uses a made-up topic name, because Kafka would refuse the real name if ZooKeeper already has it. */
static Request *stand_in_request(const struct proposal *p)
{
    Request *r = trial_topic_request();
    struct CreateTopicsRequest_CreatableTopic *topic = ((struct CreateTopicsRequest *)r->body)->Topics.items;
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, p->config);
    while (g_hash_table_iter_next(&it, &key, &value))
        *wire_add(r->memory, topic->Configs) = (struct CreateTopicsRequest_CreatableTopicConfig){key, value};
    return r;
}

/* Returns whether the broker uses the value that the tree and its properties file give it. If the broker cannot be
 * asked, it returns true. */
static bool has_applied(const struct live_brokers *r, int32_t id, const struct config_def *def)
{
    g_autofree char *dynamic = fallback_dynamic(r->mirror, id, def->name);
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    if (read_settings(r, id, (const char *[]){def->name, NULL}, effective, in_file, NULL) != 0)
        return true;
    const char *expected = dynamic ? dynamic : g_hash_table_lookup(in_file, def->name);
    return g_strcmp0(g_hash_table_lookup(effective, def->name), expected ? expected : def->value) == 0;
}

/* Polls until the broker has applied the previous change of each thread count in `keys`, which Kafka does not announce.
 * A validation depends on that, because Kafka lets a count at most halve or double. The wait is bounded, because the
 * broker may have rejected the previous change. */
static void await_thread_counts(
        const struct dialect *d, const struct live_brokers *r, int32_t id, const GPtrArray *keys)
{
    gint64 deadline = g_get_monotonic_time() + 2 * G_USEC_PER_SEC;
    for (guint i = 0; i < keys->len; i++) {
        const struct config_def *def = config_def_find(config_release(d)->broker, keys->pdata[i]);
        bool is_count = def && (strstr(def->name, "thread") || strstr(def->name, "fetchers"));
        while (is_count && !has_applied(r, id, def) && g_get_monotonic_time() < deadline)
            g_usleep(20000);
    }
}

/* Returns whether the result means that the broker does not know the topic. Before Kafka 2.7, a topic that is not in
 * ZooKeeper gets UNKNOWN_SERVER_ERROR, but so does a value whose validator throws an exception. */
static bool means_unknown_topic(const struct live_brokers *r, const struct proposal *p, const struct result *outcome)
{
    if (outcome->code != KERR_UNKNOWN_SERVER_ERROR || p->entity->kind != ENTITY_TOPIC)
        return false;
    return !lookup_topic_exists(r->mirror, p->entity->name) ||
           (outcome->message && g_str_has_suffix(outcome->message, " does not exist."));
}

/* Asks one broker to validate the proposal. Returns 0, EINVAL if it is invalid, ENOENT if the broker does not know the
 * topic, EOPNOTSUPP if it lacks the request, or EIO if it could not decide. On failure it replaces `*why`. */
static int validate_on_broker(
        const struct live_brokers *r, int32_t id, validator *v, const struct proposal *p, char **why)
{
    if (p->entity->kind == ENTITY_BROKER)
        await_thread_counts(&p->entity->dialect, r, id, p->changed);
    g_autoptr(Request) request = v(p);
    request_send_to(request, r->client, r->mirror, id);
    g_autoptr(GArray) results = request_wait(request) ? request_results(request) : NULL;
    struct result outcome = {
            .code = results ? KERR_UNKNOWN_SERVER_ERROR : KERR_REQUEST_TIMED_OUT, .message = request->why};
    if (results && results->len == 1)
        outcome = g_array_index(results, struct result, 0);
    bool of_stand_in = outcome.code == KERR_POLICY_VIOLATION || outcome.code == KERR_INVALID_REPLICATION_FACTOR;
    if (outcome.code == KERR_NONE || (v == stand_in_request && of_stand_in))
        return 0;
    g_clear_pointer(why, g_free);
    const char *message = outcome.message && *outcome.message ? outcome.message : kafka_error_name(outcome.code);
    int err = error_meaning(outcome.code).err;
    if (v != stand_in_request && means_unknown_topic(r, p, &outcome))
        return explain(ENOENT, why, "broker %d: %s", id, message);
    if (request->err == EOPNOTSUPP)
        return explain(EOPNOTSUPP, why, "broker %d is too old for %s", id, request->question.request->name);
    if (err == EINVAL || outcome.code == KERR_UNKNOWN_SERVER_ERROR) /* a validator has thrown an exception */
        return explain(EINVAL, why, "broker %d rejects it: %s", id, message);
    return explain(err == ENOENT ? ENOENT : EIO, why, "broker %d: %s", id, message);
}

/* Asks each broker to validate a cluster-wide default, until one rejects it. The default must suit every broker. */
static int validate_on_all_brokers(
        const struct live_brokers *r, const GArray *ids, const struct proposal *p, char **why)
{
    int worst = 0;
    for (guint i = 0; i < ids->len && worst != EINVAL; i++) {
        int err = validate_on_broker(r, g_array_index(ids, int32_t, i), proposal_request, p, why);
        worst = err != 0 ? err : worst;
    }
    return worst;
}

/* Validates a topic's config with CreateTopics, the only way before Kafka 2.3. It sends only the changed keys, and
 * returns EIO (undecided) for an unknown one, because that request rejects unknown keys, but a znode may have them. */
static int validate_on_old_controller(const struct live_brokers *r, const struct proposal *p, char **why)
{
    g_autoptr(GHashTable) config = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < p->changed->len; i++) {
        char *value = g_hash_table_lookup(p->config, p->changed->pdata[i]);
        if (value)
            g_hash_table_insert(config, p->changed->pdata[i], value);
    }
    const struct proposal changes = {p->entity, p->changed, config, /* apply= */ false};
    int err = validate_on_broker(r, lookup_controller(r->mirror), stand_in_request, &changes, why);
    if (err == EINVAL && strstr(*why, "Unknown topic config name"))
        return EIO;
    if (err != 0 || !g_hash_table_contains(config, FORMAT_VERSION))
        return err;
    /* Check that the controller rejects a nonsense version, because Kafka 1.1 accepts any text for this key. */
    g_hash_table_insert(config, (char *)FORMAT_VERSION, (char *)"none");
    if (validate_on_broker(r, lookup_controller(r->mirror), stand_in_request, &changes, why) == EINVAL)
        return 0;
    g_clear_pointer(why, g_free);
    return explain(EIO, why,
            "this Kafka does not check " FORMAT_VERSION
            ", and a broker will not start with a version that it does not know");
}

static int validate_on_any_broker(const struct live_brokers *r, const GArray *ids, const struct proposal *p, char **why)
{
    enum { TRIES = 3 }; /* each unreachable broker can take seconds */
    int err = EIO;
    for (guint i = 0; i < MIN(ids->len, TRIES) && err == EIO; i++)
        err = validate_on_broker(r, g_array_index(ids, int32_t, i), proposal_request, p, why);
    if (err == EOPNOTSUPP && p->entity->kind == ENTITY_TOPIC)
        return validate_on_old_controller(r, p, why);
    return err == ENOENT ? validate_on_broker(r, lookup_controller(r->mirror), stand_in_request, p, why) : err;
}

static int validate(
        void *ctx, const struct config_entity *e, const GPtrArray *changed, GHashTable *config, char **ret_why)
{
    const struct live_brokers *r = ctx;
    const struct proposal p = {e, changed, config, /* apply= */ false};
    g_autoptr(GArray) ids = lookup_brokers(r->mirror);
    g_autofree char *why = NULL;
    int err;
    /* Accept an empty config without asking. It is always valid, even for an entity name that a broker rejects. */
    if (e->kind != ENTITY_BROKER && g_hash_table_size(config) == 0)
        return 0;
    /* Skip the validation for an IPv6 address, because brokers accept one in a znode but not in a request. */
    if (e->kind == ENTITY_IP && strchr(e->name, ':'))
        return 0;
    if (ids->len == 0)
        return explain(ETIMEDOUT, ret_why, "no broker is registered");
    if (e->kind != ENTITY_BROKER)
        err = validate_on_any_broker(r, ids, &p, &why);
    else if (strcmp(e->name, ENTITY_DEFAULT) == 0)
        err = validate_on_all_brokers(r, ids, &p, &why);
    else
        err = validate_on_broker(r, (int32_t)g_ascii_strtoll(e->name, NULL, 10), proposal_request, &p, &why);
    return err == 0 ? 0 : explain(err, ret_why, "%s", why);
}

static void refuse(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    answer(arg, EPERM);
}

static char *file_value(void *ctx, int32_t id, const char *key)
{
    return NULL;
}

struct brokers_port live_brokers_port(struct live_brokers *brokers)
{
    return (struct brokers_port){
            .ctx = brokers, .start = refuse, .kill = refuse, .validate = validate, .file_value = file_value};
}
