/*
 * Finds the moves that could delete the only reachable copy of a partition.
 *
 * Kafka deletes a replica at once if the move has nothing to copy, and trusts the ISR for the replicas that stay. But a
 * dead broker stays in the ISR until its session ends. So the brokers of those replicas, the keepers, must respond.
 */
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/readers/broker_reads.h"

/* Returns the replicas that Kafka deletes without waiting for a copy. It deletes the added replicas of a running move
 * as soon as a new target drops them, or as soon as it gets the cancel that must precede that target. */
static BrokerIds *deleted_at_once(const struct admin *a, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) added = broker_ids_without(m->target, p->replicas);
    if (partition_has_target(p, m->target))
        return broker_ids_new(NULL, 0);
    bool by_kraft = admin_kind(a).polled && admin_is_kraft(a);
    if (by_kraft && m->in_progress && !m->cancels && reassign_needs_cancel(/* kafka4= */ true, m, p))
        return broker_ids_ref(p->adding);
    return broker_ids_without(added->n == 0 ? p->replicas : p->adding, m->target);
}

/* Returns the in-sync replicas that stay, or NULL if the move deletes nothing that has messages. An added replica that
 * is not in sync yet has only a partial copy, which the move itself has made. */
static BrokerIds *find_keepers(const struct admin *a, const struct batch *b, const struct move *m)
{
    const struct partition_assignment *p = partition_of(a, b, m);
    g_autoptr(BrokerIds) deleted = deleted_at_once(a, m, p);
    g_autoptr(BrokerIds) isr = deleted->n > 0 ? lookup_in_sync(a->mirror, m->topic, m->partition) : NULL;
    if (!isr)
        return NULL;
    g_autoptr(BrokerIds) partial = broker_ids_without(p->adding, isr), whole = broker_ids_without(deleted, partial);
    return whole->n > 0 ? broker_ids_without(isr, deleted) : NULL;
}

GPtrArray *reassign_ping_keepers(const struct admin *a, const struct batch *b)
{
    g_autoptr(GHashTable) brokers = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < b->moves->len; i++) {
        g_autoptr(BrokerIds) keepers = find_keepers(a, b, &g_array_index(b->moves, struct move, i));
        for (uint32_t k = 0; keepers && k < keepers->n; k++)
            g_hash_table_add(brokers, GINT_TO_POINTER(keepers->id[k]));
    }
    return brokers_ping(a->write->query, brokers);
}

static bool any_keeper_responds(const struct admin *a, const struct batch *b, const BrokerIds *keepers)
{
    for (uint32_t k = 0; k < keepers->n; k++)
        if (lookup_is_registered(a->mirror, keepers->id[k]) &&
                !g_hash_table_contains(b->facts.silent, GINT_TO_POINTER(keepers->id[k])))
            return true;
    return false;
}

/* Warns of these partitions, but does not refuse, because their brokers may be unreachable only from this host. */
static void warn_of_silent_keepers(const struct admin *a, const GPtrArray *names, struct plan *plan)
{
    g_autofree char *list = review_partitions(names, REVIEW_MAX_PARTITIONS);
    write_warn_of_loss(a, plan,
            "none of the in-sync replicas that stay in %s responds, so this can delete the only reachable copy", list);
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *term =
                g_strdup_printf("whether the replicas that stay in %s respond", (char *)names->pdata[i]);
        review_bind(a->write->review, term, "no");
    }
}

void reassign_check_keepers(const struct admin *a, const struct batch *b, const GPtrArray *pings, struct plan *plan)
{
    g_autoptr(GPtrArray) at_risk = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) waiting = g_ptr_array_new_with_free_func(g_free);
    brokers_find_silent(pings, b->facts.silent);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        g_autoptr(BrokerIds) keepers = find_keepers(a, b, m);
        if (keepers && keepers->n > 0 && !any_keeper_responds(a, b, keepers))
            g_ptr_array_add(at_risk, partition_name(m->topic, m->partition));
        else if (keepers && keepers->n == 0 && !m->in_progress) /* guards.c checks a running move. */
            g_ptr_array_add(waiting, partition_name(m->topic, m->partition));
    }
    if (at_risk->len > 0)
        warn_of_silent_keepers(a, at_risk, plan);
    g_autofree char *list = review_partitions(waiting, REVIEW_MAX_PARTITIONS);
    if (waiting->len > 0)
        plan_warn(plan, "no replica that stays in %s is in sync, so Kafka removes the others only when one is", list);
}
