/* Refuses a plan whose targets name a broker with all log dirs cordoned. Kafka would refuse only those moves, and start
 * the others of the same request. */
#include "controller/admin/reassign.h"

/* A polled tree may still show a cordon that has been lifted, so the broker's config is read again. `space` may be
 * NULL. */
static bool is_cordoned(const struct admin *a, Space *space, int32_t broker)
{
    enum cordon told = space ? space_cordon(space_broker(space, broker)) : CORDON_UNTOLD;
    if (told != CORDON_UNTOLD)
        return told == CORDON_ALL_DIRS;
    if (!lookup_is_cordoned(a->mirror, broker))
        return false;
    g_autofree char *path = g_strdup_printf("/config/brokers/%d", broker);
    query_reread(a->write->query, path, NULL);
    return lookup_is_cordoned(a->mirror, broker);
}

bool admin_refuse_cordoned(const struct admin *a, const GArray *entries, Space *space, struct plan *plan)
{
    g_autoptr(GHashTable) topics = topic_cache_new(), open = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        for (uint32_t k = 0; e->replicas && k < e->replicas->n; k++) {
            int32_t id = e->replicas->id[k];
            if (g_hash_table_contains(open, GINT_TO_POINTER(id)))
                continue;
            if (!is_cordoned(a, space, id)) {
                g_hash_table_add(open, GINT_TO_POINTER(id));
                continue;
            }
            const struct partition_assignment *p =
                    topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL);
            if (!p || partition_has_target(p, e->replicas))
                continue;
            plan_refuse(plan, EINVAL,
                    "%s-%d: broker %d is cordoned, and Kafka refuses any target that names it, so no move was started. "
                    "Leave the broker out of this target, or remove its cordoned.log.dirs",
                    e->topic, e->partition, id);
            return true;
        }
    }
    return false;
}
