/* Which requests a path needs, and in which order. */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/reader_core.h"
#include "fs/base/explain.h"
#include "fs/base/log.h"
#include "fs/tree/path.h"

static const char *const settings[] = {"/config/brokers", "/config/users", "/kafka-acl", "/config/groups"};

void part_free(void *part)
{
    struct part *p = part;
    g_clear_pointer(&p->topics, g_ptr_array_unref);
    g_free(p->path);
    g_free(p);
}

static struct part *add_part(GQueue *parts, const char *path)
{
    struct part *p = g_new0(struct part, 1);
    p->path = g_strdup(path);
    g_queue_push_tail(parts, p);
    return p;
}

void reader_list_settings(const struct reader *r, guint slice, GQueue *parts)
{
    g_autoptr(GPtrArray) topics = mirror_children(r->config.mirror, PART_TOPIC_CONFIGS);
    for (guint i = 0; i < topics->len; i += slice) {
        struct part *p = add_part(parts, PART_TOPIC_CONFIGS);
        p->topics = g_ptr_array_new_with_free_func(g_free);
        for (guint k = i; k < MIN(i + slice, topics->len); k++)
            g_ptr_array_add(p->topics, g_strdup(topics->pdata[k]));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++)
        add_part(parts, settings[i]);
}

static bool needs_moves(const char *path)
{
    return !path_is_under(path, "/config") && !g_str_has_prefix(path, "/kafka-acl");
}

/* Brokers log each refused request, so polls do not repeat one. */
static bool is_worth_asking(const struct reader *r, const char *subject, bool current)
{
    return current || omission_of(r, subject) != EACCES;
}

/* The moves come first: once one has ended, the Metadata after the barrier shows its result. */
static void ask_controller(struct reader *r, const char *path, bool current, struct reading *ret)
{
    g_autofree char *why = NULL;
    int64_t offset = -1;
    if (needs_moves(path) && is_worth_asking(r, REASSIGN_PARTITIONS, current))
        read_moves(r, &why);
    if (!why && r->connection.kraft && (current || needs_moves(path)) && is_worth_asking(r, "/controller", current))
        read_quorum(r, &offset, &why);
    if (why) {
        ret->err = explain(ETIMEDOUT, &ret->why, "the controller does not answer (%s)", why);
    } else if (current && offset >= 0) {
        ret->err = connection_await_offset(&r->connection, offset, &ret->why);
        ret->confirmed = ret->err == 0 && r->connection.offset >= offset;
    }
}

static int read_part(struct reader *r, const struct part *p, char **ret_why)
{
    const char *path = p->path;
    if (p->topics) {
        g_autoptr(Request) request = topic_configs_send(r, (const char *const *)p->topics->pdata, p->topics->len);
        return topic_configs_receive(r, request, ret_why);
    }
    g_autofree char *name = path_component(path, 2);
    bool names_topic = path_is_under(path, PART_TOPICS) || path_is_under(path, PART_TOPIC_CONFIGS);
    if (names_topic || needs_moves(path))
        return read_topics(r, names_topic && name && !topic_name_why_bad(name) ? name : NULL,
                needs_moves(path) && omission_of(r, REASSIGN_PARTITIONS) == 0, ret_why);
    if (path_is_under(path, "/config/brokers")) {
        int err = read_live_brokers(r, ret_why);
        if (err == 0 || !r->loaded)
            read_broker_configs(r, name);
        return err;
    }
    if (path_is_under(path, "/config/groups") || path_is_under(path, "/config/client-metrics"))
        return read_listed_configs(r, ret_why);
    if (path_is_under(path, "/config"))
        return read_quotas(r, path, ret_why);
    int err = read_acls(r, path, ret_why);
    if (err == 0 && strcmp(path, "/kafka-acl") == 0)
        probe_topic_access(r);
    return err;
}

static struct reading read_once(struct reader *r, const struct part *part, bool current)
{
    struct connection *c = &r->connection;
    struct reading ret = {0};
    c->busy_us = 0;
    ret.err = connection_ensure(c, &ret.why);
    if (ret.err != 0)
        return ret;
    if (!mirror_exists(r->config.mirror, c->kraft ? "/kraft" : "/brokers"))
        read_roots(r);
    int64_t before_us = c->busy_us;
    ask_controller(r, part->path, current, &ret);
    int64_t controller_us = c->busy_us - before_us;
    char *why = NULL;
    int err = read_part(r, part, &why); /* brokers answer without the controller */
    update_publish(&r->update);
    ret.connected = err != ETIMEDOUT || !needs_moves(part->path); /* only Metadata is required */
    if (err != 0) {
        g_free(ret.why);
        ret.err = err;
        ret.why = why;
    }
    ret.broker = c->broker;
    /* The controller's responses are small. If they take longer than the rest, the broker has waited for an election or
     * a restart, which must not postpone the next poll. */
    int64_t broker_us = c->busy_us - controller_us;
    ret.busy_us = broker_us + MIN(controller_us, broker_us);
    return ret;
}

struct reading reader_read(struct reader *r, const struct part *part, bool current)
{
    struct connection *c = &r->connection;
    struct reading ret = read_once(r, part, current);
    if (ret.err != ETIMEDOUT || c->broker < 0)
        return ret;
    /* The broker may be cut off from the cluster, or the controller may have moved. */
    c->broker = -1;
    g_free(ret.why);
    return read_once(r, part, current);
}

void reader_apply(struct reader *r, struct txn *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        const struct op *op = &txn->ops[i];
        g_autofree char *parent = path_parent(op->path);
        g_autoptr(GPtrArray) children = mirror_children(r->config.mirror, op->path);
        g_autoptr(Bytes) parent_data = NULL;
        bool has_parent = mirror_get(r->config.mirror, parent, &parent_data, NULL) == ZOK;
        if (op->type == OP_CREATE && !children && has_parent) {
            update_set(&r->update, op->path, NULL);
        } else if (op->type == OP_DELETE && children) {
            update_remove(&r->update, op->path);
            update_set(&r->update, parent, bytes_ref(parent_data));
        }
        update_publish(&r->update);
    }
}

bool reader_hides_topics(const struct reader *r)
{
    return r->hides_topics;
}

char *reader_address(const struct reader *r)
{
    const struct broker_address *a = connection_find(&r->connection, r->connection.broker);
    return a ? g_strdup_printf(strchr(a->host, ':') ? "[%s]:%d" : "%s:%d", a->host, a->port) : NULL;
}

int reader_open(const struct reader_config *config, struct reader **ret, char **ret_why)
{
    struct reader *r = *ret = g_new0(struct reader, 1);
    r->config = *config;
    r->update = (struct update){config->mirror, node_table_new(), config->publish, config->ctx};
    r->omissions = omissions_new();
    r->known = g_hash_table_new(NULL, NULL);
    r->vanished = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    int err = connection_init(&r->connection, config->client, config->servers, config->cluster_id, ret_why);
    for (size_t i = 0; err == 0 && i <= G_N_ELEMENTS(settings); i++) {
        const struct part part = {.path = (char *)(i == 0 ? PART_TOPICS : settings[i - 1])};
        struct reading reading = reader_read(r, &part, /* current= */ i == 0);
        if (!reading.connected && client_become_patient(config->client)) {
            g_free(reading.why);
            reading = reader_read(r, &part, /* current= */ i == 0);
            if (reading.connected)
                log_warning("the cluster responds slowly, so Kafka's timeouts apply: a dead broker is noticed later");
        }
        if (!reading.connected)
            err = explain(reading.err, ret_why, "cannot read the cluster: %s", reading.why);
        else if (i == 0 && reading.err != 0 && omission_of(r, REASSIGN_PARTITIONS) != ETIMEDOUT)
            omission_note(r, "the latest changes", reading.err, reading.why);
        g_free(reading.why);
    }
    r->loaded = true;
    return -err;
}

void reader_close(struct reader *r)
{
    if (!r)
        return;
    connection_clear(&r->connection);
    g_clear_pointer(&r->moves, request_free);
    g_hash_table_unref(r->update.nodes);
    g_hash_table_unref(r->omissions);
    g_hash_table_unref(r->known);
    g_hash_table_unref(r->vanished);
    g_free(r);
}
