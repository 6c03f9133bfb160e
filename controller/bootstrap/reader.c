/* The life of a reader, and the parts of a tree. */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/reader_core.h"
#include "fs/base/explain.h"
#include "fs/base/log.h"
#include "fs/tree/path.h"

/* Those with small responses come first, because their timeouts are short. */
static const struct part settings[] = {{.path = (char *)"/config/brokers"}, {.path = (char *)"/config/groups"},
        {.path = (char *)"/kafka-acl"}, {.path = (char *)"/config/users"}};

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
        add_part(parts, settings[i].path);
}

int64_t reader_oldest_config_ms(const struct reader *r)
{
    int64_t oldest_ms = monotonic_ms();
    GHashTableIter it;
    gpointer read_ms;
    g_hash_table_iter_init(&it, r->read_ms);
    while (g_hash_table_iter_next(&it, NULL, &read_ms))
        oldest_ms = MIN(oldest_ms, *(const int64_t *)read_ms);
    return oldest_ms;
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

/* 0, or an errno with a reason if no broker can be read. */
static int load(struct reader *r, const struct part *const *parts, guint n, bool current, char **ret_why)
{
    struct reading reading = reader_read(r, parts, n, current);
    if (!reading.connected && client_become_patient(r->config.client)) {
        g_free(reading.why);
        reading = reader_read(r, parts, n, current);
        if (reading.connected)
            log_warning("the cluster responds slowly, so Kafka's timeouts apply: a dead broker is noticed later");
    }
    g_autofree char *why = reading.why;
    if (!reading.connected)
        return explain(reading.err, ret_why, "cannot read the cluster: %s", why);
    if (current && reading.err != 0 && omission_of(r, REASSIGN_PARTITIONS) != ETIMEDOUT)
        omission_note(r, "the latest changes", reading.err, why);
    return 0;
}

int reader_open(const struct reader_config *config, struct reader **ret, char **ret_why)
{
    struct reader *r = *ret = g_new0(struct reader, 1);
    r->config = *config;
    r->update = (struct update){config->mirror, node_table_new(), config->publish, config->ctx};
    r->omissions = omissions_new();
    r->read_ms = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    r->known = g_hash_table_new(NULL, NULL);
    r->vanished = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    int err = connection_init(&r->connection, config->client, config->servers, config->cluster_id, ret_why);
    const struct part *topics = &(struct part){.path = (char *)PART_TOPICS};
    const struct part *const others[] = {&settings[0], &settings[1], &settings[2], &settings[3]};
    G_STATIC_ASSERT(G_N_ELEMENTS(others) == G_N_ELEMENTS(settings));
    if (err == 0)
        err = load(r, &topics, 1, /* current= */ true, ret_why);
    if (err == 0)
        err = load(r, others, G_N_ELEMENTS(others), /* current= */ false, ret_why);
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
    g_hash_table_unref(r->read_ms);
    g_hash_table_unref(r->known);
    g_hash_table_unref(r->vanished);
    g_free(r);
}
