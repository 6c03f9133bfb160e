/* The life of a reader, and the parts of a tree. */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "fs/base/explain.h"
#include "fs/base/log.h"
#include "fs/tree/path.h"

/* Those with small responses come first, because their timeouts are short. */
static const struct {
    struct part part;
    enum scope_part scope;
} settings[] = {
        {{.path = (char *)"/config/brokers"}, SCOPE_BROKER_CONFIGS},
        {{.path = (char *)"/config/groups"}, SCOPE_LISTED_CONFIGS},
        {{.path = (char *)"/kafka-acl"}, SCOPE_ACLS},
        {{.path = (char *)"/config/users"}, SCOPE_QUOTAS},
};

void part_free(void *part)
{
    struct part *p = part;
    g_clear_pointer(&p->topics, g_ptr_array_unref);
    g_free(p->path);
    g_free(p);
}

struct part *part_new(const char *path)
{
    struct part *p = g_new0(struct part, 1);
    p->path = g_strdup(path);
    return p;
}

void reader_list_settings(const struct reader *r, guint slice, GQueue *parts)
{
    g_autoptr(GPtrArray) topics = mirror_children(r->config.mirror, PART_TOPIC_CONFIGS);
    for (guint i = 0; i < topics->len; i += slice) {
        struct part *p = part_new(PART_TOPIC_CONFIGS);
        g_queue_push_tail(parts, p);
        p->topics = g_ptr_array_new_with_free_func(g_free);
        for (guint k = i; k < MIN(i + slice, topics->len); k++)
            g_ptr_array_add(p->topics, g_strdup(topics->pdata[k]));
    }
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++)
        g_queue_push_tail(parts, part_new(settings[i].part.path));
}

void reader_list_unread(const struct reader *r, unsigned parts, GPtrArray *ret)
{
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++)
        if ((parts & settings[i].scope) && tree_is_unread(r->config.mirror, settings[i].part.path))
            g_ptr_array_add(ret, (struct part *)&settings[i].part);
}

struct ages *reader_ages(const struct reader *r)
{
    return r->ages;
}

GHashTable *reader_vanished(const struct reader *r)
{
    return r->vanished;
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

bool reader_has_all_topics(const struct reader *r)
{
    return r->has_all_topics;
}

bool reader_controller_is_silent(const struct reader *r)
{
    return r->controller_is_silent;
}

bool reader_hides_topics(const struct reader *r)
{
    return r->hides_topics || tree_is_unread(r->config.mirror, "/kafka-acl");
}

char *reader_address(const struct reader *r)
{
    const struct broker_address *a = connection_find(&r->connection, r->connection.broker);
    return a ? g_strdup_printf(strchr(a->host, ':') ? "[%s]:%d" : "%s:%d", a->host, a->port) : NULL;
}

/* 0, or an errno with a reason if no broker can be read. */
static int load(struct reader *r, const GPtrArray *list, bool current, char **ret_why)
{
    const struct part *const *parts = (const struct part *const *)list->pdata;
    guint n = list->len;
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
    if (reading.err == EACCES)
        omission_note(r, "a topic", reading.err, why);
    else if (current && reading.err != 0 && omission_of(r, REASSIGN_PARTITIONS) != ETIMEDOUT)
        omission_note(r, OMITTED_LATEST, reading.err, why);
    return 0;
}

/* The topics come first, because the settings of brokers are asked of all that hold replicas. */
static int load_scope(struct reader *r, const struct scope *scope, char **ret_why)
{
    g_autoptr(GPtrArray) first = g_ptr_array_new_with_free_func(part_free), others = g_ptr_array_new();
    bool has_all = scope->parts & (SCOPE_TOPICS | SCOPE_TOPIC_NAMES);
    bool needs_offsets_topic = !has_all && (scope->parts & SCOPE_OFFSETS_TOPIC);
    r->needs_probe = needs_offsets_topic || scope->topics;
    r->skips_configs = !(scope->parts & SCOPE_TOPIC_CONFIGS);
    r->wants_names = scope->parts == SCOPE_TOPIC_NAMES && !scope->topics;
    if (has_all) /* The part of the configs lists the topics too, and needs no moves. */
        g_ptr_array_add(first, part_new(r->wants_names ? PART_TOPIC_CONFIGS : PART_TOPICS));
    if (needs_offsets_topic) {
        struct part *p = part_new(PART_TOPICS);
        p->topics = g_ptr_array_new();
        g_ptr_array_add(p->topics, (char *)OFFSETS_TOPIC);
        g_ptr_array_add(first, p);
    }
    for (guint i = 0; r->skips_configs && scope->topics && i < scope->topics->len; i++)
        if (!has_all || path_is_under(scope->topics->pdata[i], PART_TOPIC_CONFIGS))
            g_ptr_array_add(first, part_new(scope->topics->pdata[i]));
    for (size_t i = 0; i < G_N_ELEMENTS(settings); i++)
        if (scope->parts & settings[i].scope)
            g_ptr_array_add(others, (struct part *)&settings[i].part);

    int err = first->len > 0 ? load(r, first, /* current= */ true, ret_why) : 0;
    /* Without the leaders of the offsets topic, the proof of a list of groups needs the brokers that are down. */
    if (err == 0 && needs_offsets_topic && !mirror_exists(r->config.mirror, PART_TOPICS "/" OFFSETS_TOPIC)) {
        g_ptr_array_set_size(first, 0);
        g_ptr_array_add(first, part_new(PART_TOPICS));
        err = load(r, first, /* current= */ true, ret_why);
    }
    if (err == 0 && others->len > 0)
        err = load(r, others, /* current= */ first->len == 0, ret_why);
    return err;
}

/* A topic that appears later is read with its config, as in any mount. */
static int load_without_settings(struct reader *r, char **ret_why)
{
    int err = load_scope(r, &(struct scope){.parts = SCOPE_TOPICS}, ret_why);
    if (err != 0)
        return err;
    g_autoptr(GPtrArray) topics = mirror_children(r->config.mirror, PART_TOPICS);
    for (guint i = 0; i < topics->len; i++) {
        g_autofree char *path = path_join(PART_TOPIC_CONFIGS, topics->pdata[i]);
        update_load(&r->update, path, bytes_ref(&bytes_unread), /* is_directory= */ false);
    }
    for (const char *const *directory = settings_directories; *directory; directory++)
        if (strcmp(*directory, PART_TOPIC_CONFIGS) != 0)
            update_set(&r->update, *directory, bytes_ref(&bytes_unread));
    update_publish_unread(&r->update);
    r->skips_configs = false;
    return 0;
}

int reader_open(const struct reader_config *config, struct reader **ret, char **ret_why)
{
    struct reader *r = *ret = g_new0(struct reader, 1);
    r->config = *config;
    r->update = (struct update){config->mirror, node_table_new(), config->publish, .ctx = config->ctx};
    r->omissions = omissions_new();
    r->ages = ages_new();
    r->just_read = g_ptr_array_new_with_free_func(g_free);
    r->known = g_hash_table_new(NULL, NULL);
    r->vanished = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    int err = connection_init(
            &r->connection, config->client, config->servers, config->origin, config->cluster_id, ret_why);
    if (err == 0 && config->defers_settings)
        err = load_without_settings(r, ret_why);
    else if (err == 0)
        err = load_scope(r, config->scope ? config->scope : &(struct scope){.parts = SCOPE_ALL}, ret_why);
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
    ages_free(r->ages);
    g_ptr_array_unref(r->just_read);
    g_hash_table_unref(r->known);
    g_hash_table_unref(r->vanished);
    g_free(r);
}
