/* Decides which moves of a plan are sent now, and which wait because of max_moves. A broker has max_moves slots, and
 * each replica that is being copied to it takes one. On KRaft, the number of moving partitions is limited too. */
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/record.h"
#include "controller/admin/moves/pacer.h"
#include "fs/base/clock.h"

/* Returns whether the partition already has the move's target and is not moving. It must also be missing from `listed`,
 * the entries of admin/reassign_partitions, because the controller may not have read its entry yet. */
static bool is_finished(const struct partition_assignment *p, const struct move *m, GHashTable *listed)
{
    g_autofree char *name = partition_name(m->topic, m->partition);
    return !m->in_progress && partition_has_target(p, m->target) && !g_hash_table_contains(listed, name);
}

/* Counts the plan's moves that already run but that this mount did not start, for example those of an earlier mount.
 * They take their slots before any new move does. */
static void count_running(const struct admin *a, const struct batch *b, struct slots *slots)
{
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        if (m->in_progress && partition_has_target(p, m->target) &&
                !mover_owns(a->mover, m->topic, m->partition, m->target))
            slots_occupy(slots, p->adding);
    }
}

/* Takes a slot on each broker that the move adds, and returns false if the move must wait. A running move that adds no
 * broker needs no slot. */
static bool take_slots(const struct partition_assignment *p, const struct move *m, struct slots *slots)
{
    g_autoptr(BrokerIds) added = broker_ids_without(m->target, p->replicas);
    return (m->in_progress && added->n == 0) || slots_take(slots, added);
}

static void queue_move(const struct admin *a, const struct batch *b, const struct move *m)
{
    const struct topic_assignment *topic = topic_cache_topic(b->topics, a->mirror, m->topic);
    g_ptr_array_add(b->write->added, waiting_move_new(m->topic, topic->topic_id, partition_of(a, b, m), m->target));
}

static void remember_review_terms(const struct review *review, GHashTable *reviewed)
{
    GHashTableIter it;
    g_hash_table_iter_init(&it, review->terms);
    for (void *name; g_hash_table_iter_next(&it, &name, NULL);)
        g_hash_table_add(reviewed, g_strdup(name));
}

static void select_under_max_moves(const struct admin *a, struct batch *b, GHashTable *listed)
{
    __attribute__((cleanup(slots_clear))) struct slots slots = pacer_slots(mover_state(a->mover), monotonic_ms());
    count_running(a, b, &slots);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        if (is_finished(p, m, listed))
            continue;
        if (take_slots(p, m, &slots))
            g_array_append_val(b->sent, *m);
        else
            queue_move(a, b, m);
    }
    if (a->write->review && b->write->added->len > 0)
        remember_review_terms(a->write->review, b->write->reviewed);
}

void reassign_select(const struct admin *a, struct batch *b)
{
    bool is_plan = b->kind == BATCH_PLAN || b->kind == BATCH_WAITING;
    g_autoptr(GHashTable) listed = reassignment_targets(b->listing.now);
    if (b->kind == BATCH_PLAN && mover_limits(a->mover).max_moves > 0)
        select_under_max_moves(a, b, listed);
    else
        for (guint i = 0; i < b->moves->len; i++) {
            const struct move *m = &g_array_index(b->moves, struct move, i);
            if (!is_plan || !is_finished(partition_of(a, b, m), m, listed))
                g_array_append_val(b->sent, *m);
        }
    for (guint i = 0; b->kind == BATCH_PLAN && b->write && i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        reassignment_add(b->write->replaced, m->topic, m->partition, NULL);
    }
    for (guint i = 0; b->kind == BATCH_PLAN && b->write && i < b->sent->len; i++) {
        const struct move *m = &g_array_index(b->sent, struct move, i);
        reassignment_add(b->write->sent, m->topic, m->partition, NULL);
    }
}

void reassign_take_over(const struct admin *a, const struct batch *b, struct plan *plan)
{
    bool is_backup = a->write->request && a->write->request->in_saved_tree; /* It takes over no throttle. */
    if (b->kind != BATCH_PLAN || !b->write || is_backup)
        return;
    bool has_adopted = mover_take_over(a, b->entries, /* is_trial= */ false, plan);
    bool throttles_moves = mover_limits(a->mover).rate.bytes > 0 && b->listing.exists;
    /* Record a takeover as a change of the cluster even if no replica moves, because it edits the throttle configs. */
    if (plan->record && (has_adopted || throttles_moves))
        plan->record->alters_cluster = true;
}

void reassign_review_takeover(const struct admin *a, const struct batch *b, struct plan *plan)
{
    struct review *review = a->write->review;
    bool may_be_held = review->mode == CONFIRM_ALL || review->takes;
    if (b->kind != BATCH_PLAN || !b->write || !review_is_preview(review) || !may_be_held || plan->type != PLAN_TXN)
        return;
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        if (m->in_progress && partition_has_target(partition_of(a, b, m), m->target) &&
                !mover_owns(a->mover, m->topic, m->partition, m->target))
            g_ptr_array_add(names, partition_name(m->topic, m->partition));
    }
    g_autofree char *list = reassign_list(a, b, names);
    const struct throttle_rate rate = mover_limits(a->mover).rate;
    bool adopts = mover_take_over(a, b->entries, /* is_trial= */ true, plan);
    if (names->len > 0 && rate.bytes > 0)
        review_change(review, "takes over the running moves of %s, which get the throttle %s", list, rate.word);
    else if (names->len > 0 && adopts)
        review_change(review, "takes over the running moves of %s", list);
    else if (adopts)
        review_change(review, "takes over what an earlier attempt at this plan has left");
}

void reassign_note_waiting(const struct batch *b, struct plan *plan)
{
    const GPtrArray *added = b->write ? b->write->added : NULL;
    if (!added || added->len == 0)
        return;
    if (plan->type == PLAN_REFUSE) {
        plan_refuse(plan, plan->err, "%s. The %u moves that would have waited were not queued",
                plan->reason ? plan->reason : g_strerror(plan->err), added->len);
        return;
    }
    for (guint i = 0; i < added->len; i++) {
        const struct waiting_move *m = added->pdata[i];
        g_autofree char *name = partition_name(m->topic, m->partition);
        record_name(plan, name);
    }
}

/* Tells the review which waiting moves are dropped or replaced. A dropped move is recorded with the same replicas as a
 * cancelled running move, so the user's confirmation still succeeds if the move starts in the meantime. */
void reassign_review_waiting(const struct admin *a, const struct batch *b)
{
    g_autoptr(GHashTable) named = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        g_hash_table_add(named, partition_name(m->topic, m->partition));
    }
    for (guint i = 0; i < b->waiting->len; i++) {
        const struct waiting_move *m = b->waiting->pdata[i];
        g_autofree char *name = partition_name(m->topic, m->partition);
        bool is_named = g_hash_table_contains(named, name);
        if (b->kind == BATCH_CANCEL && !is_named)
            reassign_bind_replicas(a, b, m->topic, m->partition, (struct replica_change){m->target, m->from, false});
        if (b->kind == BATCH_CANCEL || is_named)
            g_ptr_array_add(names, g_steal_pointer(&name));
    }
    g_autofree char *list = reassign_list(a, b, names);
    if (names->len > 0)
        review_change(
                a->write->review, "%s the waiting moves of %s", b->kind == BATCH_CANCEL ? "drops" : "replaces", list);
}

void reassign_add_waiting(const struct admin *a, struct batch *b)
{
    for (guint i = 0; i < b->due->moves->len; i++) {
        const struct waiting_move *m = b->due->moves->pdata[i];
        b->due->why_stale[i] = waiting_move_why_stale(m, a->mirror, b->topics);
        if (!b->due->why_stale[i])
            reassignment_add(b->entries, m->topic, m->partition, m->target);
    }
}

/* Refuses waiting moves that could lose something, if their review depends on a fact that the review of the user's plan
 * did not have. No user is present to confirm the new risk. Only the facts' names (the keys of `terms`) are compared,
 * because a value can cover several moves, and then differs for a part of the plan. */
void reassign_refuse_new_risks(const struct admin *a, const struct batch *b, struct plan *plan)
{
    GHashTableIter it;
    g_hash_table_iter_init(&it, a->write->review->terms);
    for (void *name; a->write->review->takes && g_hash_table_iter_next(&it, &name, NULL);)
        if (!g_hash_table_contains(mover_state(a->mover)->reviewed, name)) {
            plan_refuse(
                    plan, EPERM, "it needs a confirmation now: %s. Write the plan again", a->write->review->text->str);
            return;
        }
}
