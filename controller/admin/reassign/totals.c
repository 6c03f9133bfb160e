/* Sums up a reassignment plan: what it copies, under which limits, and what it does to brokers and racks. */
#include <inttypes.h>
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/plans/placement.h"
#include "controller/admin/plans/usable_brokers.h"
#include "fs/base/units.h"

/* Replicas that are copied, or that a broker gains or loses. */
struct amount {
    guint replicas, unsized;
    double bytes;
};

struct broker_change {
    struct amount gains, loses;
};

static void add_replica_to(struct amount *amount, int64_t bytes)
{
    amount->replicas++;
    amount->unsized += bytes == NO_SIZE;
    amount->bytes += (double)MAX(bytes, 0);
}

static void append_amount(GString *out, struct amount amount)
{
    g_autofree char *size = units_size((int64_t)MIN(amount.bytes, 9e18));
    g_string_append_printf(out, "%u replica%s", amount.replicas, amount.replicas == 1 ? "" : "s");
    if (amount.unsized == 0)
        g_string_append_printf(out, " (%s)", size);
    else if (amount.unsized < amount.replicas)
        g_string_append_printf(out, " (%s, and %u of unknown size)", size, amount.unsized);
}

static struct broker_change *change_of(GHashTable *changes, int32_t broker)
{
    if (!g_hash_table_contains(changes, GINT_TO_POINTER(broker)))
        g_hash_table_insert(changes, GINT_TO_POINTER(broker), g_new0(struct broker_change, 1));
    return g_hash_table_lookup(changes, GINT_TO_POINTER(broker));
}

/* Returns the replicas that must be copied. Fills `changes`, which maps a broker id to its struct broker_change. Gains
 * and losses are relative to the targets of the moves that already run. */
static struct amount count_copies(const struct admin *a, const struct batch *b, GHashTable *changes)
{
    struct amount copies = {0};
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        g_autoptr(BrokerIds) before = broker_ids_without(p->replicas, p->removing);
        g_autoptr(BrokerIds) gained = broker_ids_without(m->target, before),
                             lost = broker_ids_without(before, m->target);
        int64_t bytes = space_partition_bytes(b->facts.space, a->mirror, m->topic, p);
        for (uint32_t k = 0; k < gained->n; k++) {
            add_replica_to(&change_of(changes, gained->id[k])->gains, bytes);
            bool has_copy = broker_ids_contain(p->replicas, gained->id[k]);
            if (!has_copy)
                add_replica_to(&copies, bytes);
        }
        for (uint32_t k = 0; k < lost->n; k++)
            add_replica_to(&change_of(changes, lost->id[k])->loses, bytes);
    }
    return copies;
}

static void append_brokers(GString *out, GHashTable *changes)
{
    enum { MAX_BROKERS = 30 };
    g_autoptr(GArray) ids = ids_sorted_keys(changes);
    for (guint i = 0; i < MIN(ids->len, MAX_BROKERS); i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        const struct broker_change *c = change_of(changes, id);
        g_string_append_printf(out, "%sbroker %d", i == 0 ? "; " : ", ", id);
        if (c->gains.replicas > 0)
            append_amount(g_string_append(out, " gains "), c->gains);
        if (c->loses.replicas > 0)
            append_amount(g_string_append(out, c->gains.replicas > 0 ? " and loses " : " loses "), c->loses);
    }
    if (ids->len > MAX_BROKERS)
        g_string_append_printf(out, ", and %u more brokers change", ids->len - MAX_BROKERS);
}

static void append_limits(GString *out, struct move_limits limits)
{
    g_autofree char *size = units_size(limits.rate.bytes);
    if (limits.rate.bytes > 0)
        g_string_append_printf(out, "; throttle %s (%s/s)", limits.rate.word, size);
    else
        g_string_append(out, "; no throttle");
    if (limits.max_moves > 0)
        g_string_append_printf(out, ", max_moves %d", limits.max_moves);
    else
        g_string_append(out, ", no max_moves");
}

/* Records the throttle and max_moves in the review, so that the same plan under other limits needs its own
 * confirmation. A confirmation fails only if a limit has become looser and the plan copies something. */
static void bind_limits(struct review *r, struct move_limits limits, bool copies)
{
    const int64_t values[N_LIMITS] = {[LIMIT_THROTTLE] = limits.rate.bytes, [LIMIT_MAX_MOVES] = limits.max_moves};
    r->limits.role = LIMITS_USED;
    for (enum limit which = 0; which < N_LIMITS; which++) {
        r->limits.in_force[which] = values[which];
        g_autofree char *loosened =
                g_strconcat("the limit in .state/admin/", limit_name(which), ", which was removed or raised", NULL);
        if (review_is_preview(r))
            review_bind(r, limit_name(which), "%" PRId64, values[which]);
        else if (copies && limit_is_looser(values[which], r->limits.required[which]))
            review_bind(r, loosened, "yes");
    }
}

void reassign_tell_totals(const struct admin *a, const struct batch *b, GString *text)
{
    g_autoptr(GHashTable) changes = g_hash_table_new_full(NULL, NULL, NULL, g_free);
    const struct move_limits limits = mover_limits(a->mover);
    struct amount copies = count_copies(a, b, changes);
    if (copies.replicas == 0)
        g_string_append(text, "; copies nothing");
    else
        append_amount(g_string_append(text, "; copies "), copies);
    if (copies.replicas > 0 && copies.unsized == copies.replicas)
        g_string_append(text, " of unknown size");
    append_limits(text, limits);
    a->write->review->limits.clause_end = text->len;
    append_brokers(text, changes);
    bind_limits(a->write->review, limits, copies.replicas > 0);
}

/* Returns a map from the id of each running broker that has a rack to the name of that rack. */
static GHashTable *read_racks(struct mirror *tree)
{
    GHashTable *racks = g_hash_table_new_full(NULL, NULL, NULL, g_free);
    g_autoptr(GArray) brokers = registered_brokers(tree);
    for (guint i = 0; i < brokers->len; i++) {
        const struct placement_broker *broker = &g_array_index(brokers, struct placement_broker, i);
        if (broker->rack)
            g_hash_table_insert(racks, GINT_TO_POINTER(broker->id), g_strdup(broker->rack));
    }
    return racks;
}

/* Returns how many racks the brokers span. A broker whose rack is unknown counts as a rack of its own. */
static guint count_racks(GHashTable *racks, const struct broker_ids *brokers)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    guint n = 0;
    for (uint32_t k = 0; k < brokers->n; k++) {
        char *rack = g_hash_table_lookup(racks, GINT_TO_POINTER(brokers->id[k]));
        n += !rack || g_hash_table_add(seen, rack);
    }
    return n;
}

void reassign_check_racks(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GHashTable) racks = read_racks(a->mirror);
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; g_hash_table_size(racks) > 0 && i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        g_autoptr(BrokerIds) before = broker_ids_without(p->replicas, p->removing);
        if (count_racks(racks, m->target) < MIN(count_racks(racks, before), m->target->n))
            g_ptr_array_add(names, partition_name(m->topic, m->partition));
    }
    if (names->len > 0)
        plan_warn(plan, "some partitions (%u) may lose a rack, such as %s: their replicas will share one", names->len,
                (char *)names->pdata[0]);
}
