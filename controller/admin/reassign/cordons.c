/* Keeps a plan from being half applied because of cordoned.log.dirs. Kafka refuses only the moves whose targets name a
 * broker with all log dirs cordoned, and starts the others of the same request. */
#include <string.h>
#include "controller/admin/reassign/reassign.h"

/* Returns whether this is a kafka:// cluster newer than 4.1 (metadata.version 27), and so can cordon log dirs. */
bool reassign_can_cordon(const struct admin *a)
{
    enum { LAST_VERSION_WITHOUT_CORDONS = 27 };
    return admin_kind(a).polled && dialect_of(a->mirror).metadata_version > LAST_VERSION_WITHOUT_CORDONS;
}

/* Uses the broker's report in `space`, or else rereads its config, as a cordon may have changed since the last poll. */
bool admin_is_cordoned(const struct admin *a, Space *space, int32_t broker)
{
    enum cordon told = space ? space_cordon(space_broker(space, broker)) : CORDON_UNTOLD;
    if (told != CORDON_UNTOLD)
        return told == CORDON_ALL_DIRS;
    g_autofree char *path = g_strdup_printf("/config/brokers/%d", broker);
    bool may_be_new = reassign_can_cordon(a) && lookup_is_registered(a->mirror, broker);
    if (may_be_new || lookup_is_cordoned(a->mirror, broker))
        query_reread(a->write->query, path, NULL);
    return lookup_is_cordoned(a->mirror, broker);
}

bool admin_refuse_cordoned(const struct admin *a, const GArray *entries, Space *space, struct plan *plan)
{
    g_autoptr(GHashTable) topics = topic_cache_new(), open = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p =
                e->replicas ? topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL) : NULL;
        if (!p || partition_has_target(p, e->replicas))
            continue;
        for (uint32_t k = 0; k < e->replicas->n; k++) {
            int32_t id = e->replicas->id[k];
            if (!g_hash_table_add(open, GINT_TO_POINTER(id)) || !admin_is_cordoned(a, space, id))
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

/* Adds the brokers of the move's target that are down to the set `tried`, and returns whether one of them is new. */
static bool add_untried_brokers(const struct admin *a, const struct batch *b, const struct move *m, GHashTable *tried)
{
    bool is_new = false;
    if (m->cancels || partition_has_target(partition_of(a, b, m), m->target))
        return false;
    for (uint32_t k = 0; k < m->target->n; k++) {
        int32_t id = m->target->id[k];
        if (!lookup_is_registered(a->mirror, id) || g_hash_table_contains(b->facts.silent, GINT_TO_POINTER(id)))
            is_new |= g_hash_table_add(tried, GINT_TO_POINTER(id));
    }
    return is_new;
}

guint reassign_put_trials_first(const struct admin *a, const struct batch *b, GArray *moves)
{
    g_autoptr(GHashTable) tried = g_hash_table_new(NULL, NULL);
    guint trials = 0;
    if (!reassign_can_cordon(a))
        return 0;
    for (guint i = 0; i < moves->len; i++) {
        struct move *first = &g_array_index(moves, struct move, trials);
        const struct move m = g_array_index(moves, struct move, i);
        if (!add_untried_brokers(a, b, &m, tried))
            continue;
        memmove(first + 1, first, (i - trials) * sizeof m);
        *first = m;
        trials++;
    }
    return trials;
}
