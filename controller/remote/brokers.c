/* What the tree says about the set of brokers: which are down, and the addresses of the others. */
#include <errno.h>
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/client/address.h"
#include "controller/remote/query.h"
#include "fs/tree/path.h"

static void add_replicas(struct mirror *tree, const char *topic, GHashTable *ids)
{
    g_autoptr(TopicAssignment) a = topic_assignment_read(tree, topic, NULL);
    for (guint p = 0; a && p < a->partitions->len; p++) {
        const struct broker_ids *replicas = g_array_index(a->partitions, struct partition_assignment, p).replicas;
        for (uint32_t k = 0; k < replicas->n; k++)
            g_hash_table_add(ids, GINT_TO_POINTER(replicas->id[k]));
    }
}

static GArray *find_down(struct mirror *tree)
{
    g_autoptr(GHashTable) ids = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) known = mirror_children(tree, "/kraft/brokers");
    g_autoptr(GPtrArray) topics = mirror_children(tree, "/brokers/topics");
    g_autoptr(GArray) running = lookup_brokers(tree);
    int32_t id;
    for (guint k = 0; known && k < known->len; k++)
        if (path_number(known->pdata[k], &id))
            g_hash_table_add(ids, GINT_TO_POINTER(id));
    for (guint k = 0; topics && k < topics->len; k++)
        add_replicas(tree, topics->pdata[k], ids);
    for (guint k = 0; k < running->len; k++)
        g_hash_table_remove(ids, GINT_TO_POINTER(g_array_index(running, int32_t, k)));
    return ids_sorted_keys(ids);
}

GArray *brokers_down(struct remote *r)
{
    pthread_mutex_lock(&r->lock);
    int64_t zxid = mirror_zxid(r->config.mirror);
    if (!r->down || r->down_zxid != zxid) {
        g_clear_pointer(&r->down, g_array_unref);
        r->down = find_down(r->config.mirror);
        r->down_zxid = zxid;
    }
    GArray *down = g_array_copy(r->down);
    pthread_mutex_unlock(&r->lock);
    return down;
}

GArray *brokers_fenced(struct remote *r)
{
    return mirror_exists(r->config.mirror, "/kraft") ? brokers_down(r) : g_array_new(FALSE, FALSE, sizeof(int32_t));
}

void bootstrap_read(struct remote *r, struct state_question *asker)
{
    struct query *q = query_new(r, asker, sizeof *q);
    g_autoptr(GArray) brokers = lookup_brokers(r->config.mirror);
    GString *text = g_string_new(NULL);
    for (guint k = 0; k < brokers->len; k++) {
        struct client_question at = {.memory = q->memory};
        int32_t broker = g_array_index(brokers, int32_t, k);
        g_autofree char *why = NULL;
        int err = address_find(r->config.client, r->config.mirror, broker, &at, &why);
        if (err == 0)
            g_string_append_printf(text, strchr(at.host, ':') ? "[%s]:%d," : "%s:%d,", at.host, at.port);
        else if (why)
            query_fail(q, err, "broker %d has no usable address: %s", broker, why);
    }
    if (text->len > 0) {
        text->str[text->len - 1] = '\n';
        q->error = (struct query_error){0}; /* a client needs only one */
    } else {
        query_fail(q, ETIMEDOUT, "no broker is running");
    }
    query_finish(q, &(struct state_content){.kind = STATE_FILE, .text = g_string_free(text, FALSE)});
}
