#include "controller/admin/topics/dead_holders.h"

#include "controller/admin/writer.h"

enum { PROBE_MS = 4000 };

static bool has_replica_on(const struct topic_assignment *t, int32_t broker)
{
    for (guint i = 0; i < t->partitions->len; i++)
        if (broker_ids_contain(g_array_index(t->partitions, struct partition_assignment, i).replicas, broker))
            return true;
    return false;
}

GHashTable *probes_new(void)
{
    return g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)request_free);
}

void probe_holders(const struct admin *a, const struct topic_assignment *t, GHashTable *probes)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++) {
            if (g_hash_table_contains(probes, GINT_TO_POINTER(ids->id[k])))
                continue;
            Request *r = api_versions_request();
            query_send_now(a->write->query, ids->id[k], r, PROBE_MS);
            g_hash_table_insert(probes, GINT_TO_POINTER(ids->id[k]), r);
        }
    }
}

static const char *describe_broker_return(const struct admin *a)
{
    const struct dialect now = dialect_of(a->write->query->tree);
    if (!admin_is_kraft(a))
        return "the deletion finishes when the broker returns";
    if (dialect_keeps_strays(&now))
        return "it will keep their data in -stray directories, which you must remove";
    return "before Kafka 3.7, it deletes their data when it returns; a later version keeps the data in -stray "
           "directories, which you must remove";
}

GPtrArray *find_dead_holders(
        const struct admin *a, const char *name, const struct topic_assignment *t, GHashTable *probes)
{
    GPtrArray *warnings = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter it;
    gpointer id, probe;
    g_hash_table_iter_init(&it, probes);
    while (g_hash_table_iter_next(&it, &id, &probe))
        if (!request_await_response(probe) && ((Request *)probe)->err == ETIMEDOUT &&
                has_replica_on(t, GPOINTER_TO_INT(id)))
            g_ptr_array_add(warnings, g_strdup_printf("broker %d holds replicas of %s and is down: %s",
                                              GPOINTER_TO_INT(id), name, describe_broker_return(a)));
    return warnings;
}

bool has_unregistered_holder(struct mirror *m, const struct topic_assignment *t)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++)
            if (!lookup_is_registered(m, ids->id[k]))
                return true;
    }
    return false;
}
