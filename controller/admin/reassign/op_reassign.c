/* Moving partitions, and cancelling moves. */
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/record.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/undo.h"
#include "controller/kafka/json.h"
#include "controller/kafka/staged.h"
#include "controller/kafka/znode_edits.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static void clear_move(void *item)
{
    broker_ids_unref(((struct move *)item)->target);
}

static void note_unregistered_brokers(
        const struct admin *a, struct move *m, const struct broker_ids *origin, bool is_new, struct plan *plan)
{
    for (uint32_t i = 0; i < m->target->n; i++) {
        int32_t id = m->target->id[i];
        if (lookup_is_registered(a->mirror, id))
            continue;
        bool is_added = !broker_ids_contain(origin, id);
        m->unregistered |= is_added;
        if (is_new) /* Only a new target gets a warning. In ZooKeeper mode, a move also waits for kept replicas. */
            plan_warn(plan, "broker %d is %s, so %s", id, lookup_absence(a->mirror, id),
                    is_added || !admin_is_kraft(a) ? "moves to it will wait"
                                                   : "the replicas that stay on it are offline");
    }
}

/* Checks an entry against the tree, and adds its move to the batch. If `target` is NULL, the move is a cancellation. */
static void add_move(const struct admin *a, struct batch *b, const struct reassignment_entry *e,
        struct broker_ids *target, struct plan *plan)
{
    struct move m = {.topic = e->topic, .partition = e->partition, .cancels = !target};
    const struct partition_assignment *p = topic_cache_partition(b->topics, a->mirror, e->topic, e->partition, &m.seen);
    if (!p && target && lookup_topic_exists(a->mirror, e->topic))
        plan_refuse(plan, EINVAL, "topic %s has no partition %d", e->topic, e->partition);
    else if (!p && target)
        g_ptr_array_add(b->facts.missing, e->topic);
    if (!p)
        return;
    if (a->write->is_strict && lookup_topic_is_marked(a->mirror, e->topic) && (target || partition_is_moving(p))) {
        plan_refuse(plan, EBUSY,
                "topic %s is being deleted, so Kafka cannot start or cancel its reassignments. For advice: cat "
                ".state/check",
                e->topic);
        return;
    }
    g_autoptr(BrokerIds) origin = broker_ids_without(p->replicas, p->adding);
    if (!target && origin->n == 0)
        return;
    m.target = broker_ids_ref(target ? target : origin);
    m.in_progress = partition_is_moving(p);
    if (a->decisions.warns && target)
        note_unregistered_brokers(a, &m, origin, !partition_has_target(p, target), plan);
    g_array_append_val(b->moves, m);
}

/* Warns of targets with fewer replicas than min.insync.replicas. Partitions with equal counts share one warning. */
static void warn_of_few_replicas(const struct admin *a, struct batch *b, struct plan *plan)
{
    g_autoptr(GHashTable) by_text =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_ptr_array_unref);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        if (m->cancels || partition_has_target(p, m->target))
            continue;
        bool lowers = m->target->n < p->replicas->n - p->removing->n;
        if (b->kind == BATCH_WAITING && !lowers) /* Do not repeat the warning that the user's plan got. */
            continue;
        int64_t needed = reassign_min_in_sync(a, b, m->topic, lowers);
        if (m->target->n >= needed)
            continue;
        g_autofree char *text = g_strdup_printf("will have fewer replicas (%u) than " MIN_ISR " (%" G_GINT64_FORMAT
                                                "), so producers with "
                                                "acks=all fail, or get fewer copies than they expect",
                m->target->n, needed);
        if (!g_hash_table_contains(by_text, text))
            g_hash_table_insert(by_text, g_strdup(text), g_ptr_array_new_with_free_func(g_free));
        g_ptr_array_add(g_hash_table_lookup(by_text, text), partition_name(m->topic, m->partition));
    }
    g_autoptr(GPtrArray) texts = text_sorted_keys(by_text);
    for (guint i = 0; i < texts->len; i++) {
        g_autofree char *list = reassign_list(a, b, g_hash_table_lookup(by_text, texts->pdata[i]));
        plan_warn(plan, "%s %s", list, (char *)texts->pdata[i]);
    }
}

/* Warns if a cancellation includes moves that this mount did not start. On kafka://, admin/reassign_partitions lists
 * the moves of all clients. */
static void warn_of_others_moves(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < b->entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(b->entries, struct reassignment_entry, i);
        if (!e->why && !mover_owns(a->mover, e->topic, e->partition, e->replicas))
            g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    if (names->len == 0)
        return;
    g_autofree char *list = reassign_list(a, b, names);
    plan_warn(plan, "this cancels moves that this mount did not start: %s", list);
}

/* A plan that sends a running move back to its original brokers, as an undo script does, ends that move like a cancel.
 * So it removes the move's throttle too. */
static void prepare_reversals(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GArray) reversed = reassignment_list_new();
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        g_autoptr(BrokerIds) origin = broker_ids_without(p->replicas, p->adding);
        g_autoptr(BrokerIds) copies = broker_ids_without(m->target, origin);
        g_autoptr(BrokerIds) running = broker_ids_without(p->replicas, p->removing);
        if (p->adding->n > 0 && copies->n == 0)
            reassignment_add(reversed, m->topic, m->partition, running);
    }
    if (reversed->len > 0)
        mover_prepare_cancel(a, reversed, b->topics, plan);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    /* A write to another path can start moves too, and their throttles are compared with those of all topics. */
    if (!admin_catch_up(a, "partitions", plan) || !admin_read_needs(a, REASSIGN_PARTITIONS, plan))
        return;
    if (!tree_node_reread(a, REASSIGN_PARTITIONS, &b->listing, plan))
        return;
    bool cancels = b->kind == BATCH_CANCEL, has_moves = b->listing.exists || b->waiting->len > 0;
    if (cancels && (!has_moves || b->listing.now == &bytes_denied)) {
        plan_refuse_with(plan, b->listing.exists ? EACCES : ENOENT, NULL);
        return;
    }
    /* Cancel only what the file showed, and not a move that another client has started since the last poll. */
    if (cancels) {
        g_array_unref(b->entries);
        b->entries = reassignment_entries(b->listing.shown);
    } else if (b->kind == BATCH_WAITING) {
        reassign_add_waiting(a, b);
    }
    for (guint i = 0; i < b->entries->len && plan->type == PLAN_TXN; i++) {
        const struct reassignment_entry *e = &g_array_index(b->entries, struct reassignment_entry, i);
        add_move(a, b, e, cancels ? NULL : e->replicas, plan);
    }
    if (a->decisions.warns && plan->type == PLAN_TXN) {
        g_autoptr(GPtrArray) pings = reassign_ping_keepers(a, b);
        warn_of_few_replicas(a, b, plan);
        reassign_check_defaults(a, b, plan);
        reassign_check_space(a, b, plan);
        reassign_check_keepers(a, b, pings, plan);
        reassign_check_silent(a, b, plan);
    }
    if (a->decisions.warns && b->kind == BATCH_PLAN && plan->type == PLAN_TXN)
        reassign_check_racks(a, b, plan);
    if (b->write && !cancels && plan->type == PLAN_TXN)
        mover_warn_of_shared_rates(a, b->entries, mover_limits(a->mover).rate, plan);
    if (b->kind == BATCH_AT_ONCE && a->write->request && mover_limits(a->mover).max_moves > 0)
        plan_warn(plan, "max_moves does not apply to the moves of a copied assignment");
    if ((b->kind == BATCH_PLAN || b->kind == BATCH_WAITING) && plan->type == PLAN_TXN)
        admin_refuse_cordoned(a, b->entries, b->facts.space, plan);
    if (cancels && plan->type == PLAN_TXN)
        warn_of_others_moves(a, b, plan);
    if (cancels && b->write && plan->type == PLAN_TXN)
        mover_prepare_cancel(a, b->entries, b->topics, plan);
    if (b->kind == BATCH_PLAN && b->write && plan->type == PLAN_TXN)
        prepare_reversals(a, b, plan);
}

/* Returns the throttle for moving back. If this mount has none, cancelled moves get the lowest rate that they had. */
static struct throttle_rate rate_for_undo(const struct admin *a, const struct batch *b)
{
    struct throttle_rate own = mover_limits(a->mover).rate, lowest = own, rate;
    GHashTable *configs = b->write && own.bytes == 0 ? b->write->cancellation.configs : NULL;
    g_autoptr(GList) all = configs ? g_hash_table_get_values(configs) : NULL;
    for (const GList *l = all; l; l = l->next)
        for (int side = 0; side < THROTTLE_SIDES; side++) {
            const char *text = g_hash_table_lookup(l->data, throttle_rate_keys[side]);
            if (text && throttle_rate_parse(text, &rate, NULL) == 0 && (lowest.bytes == 0 || rate.bytes < lowest.bytes))
                lowest = rate;
        }
    return lowest;
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    if (b->kind == BATCH_WAITING)
        return;
    g_autoptr(GArray) way_back = reassignment_list_new();
    g_autoptr(GString) script = g_string_new(NULL);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        g_autofree char *name = partition_name(m->topic, m->partition);
        bool failed = plan->type == PLAN_REFUSE && !g_hash_table_contains(plan->record->done, name);
        if (failed || partition_has_target(p, m->target))
            continue;
        g_autoptr(BrokerIds) previous = broker_ids_without(p->replicas, p->removing);
        g_autoptr(GString) same = g_string_new(NULL), now = g_string_new(NULL), old = g_string_new(NULL);
        undo_require_same_topic(same, a->mirror, m->topic);
        json_append_ids(now, m->target);
        json_append_ids(old, previous);
        g_autofree char *topic = text_shell_word(m->topic);
        g_autofree char *back = g_strdup_printf("%s %d '%s'", topic, m->partition, old->str);
        /* A waiting move that was dropped has changed nothing, so it does not count as skipped. */
        g_string_append_printf(script,
                "if %s && target %s %d '%s'\nthen move %s\nelse target %s || skipped %s-%d\nfi\n", same->str, topic,
                m->partition, now->str, back, back, topic, m->partition);
        record_detail(plan, "%s %s -> %s", name, old->str, now->str);
        reassignment_add(way_back, m->topic, m->partition, previous);
    }
    if (way_back->len == 0) {
        undo_nothing(plan, "no assignment changed");
        return;
    }
    g_autoptr(Bytes) document = reassignment_encode(way_back, NULL);
    g_autofree char *line = g_strconcat(document->data, "\n", NULL);
    g_autofree char *command = undo_write_command(line, strlen(line), ">", "admin/reassign_partitions");
    plan->record->kind = UNDO_MOVES;
    const struct move_limits limits = mover_limits(a->mover);
    const struct throttle_rate rate = rate_for_undo(a, b);
    g_string_append_printf(script, "reassign %s ", rate.bytes > 0 ? rate.word : "\"$late_throttle\"");
    if (limits.max_moves > 0)
        g_string_append_printf(script, "%d\n", limits.max_moves);
    else
        g_string_append(script, "\"$late_max_moves\"\n");
    undo_add(plan, command, script->str);
}

/* ---- as a znode ---- */

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    for (guint i = 0; i < b->facts.missing->len; i++) {
        const char *topic = b->facts.missing->pdata[i];
        if (b->kind == BATCH_PLAN && missing_topic_refuse(a, topic, plan))
            return;
        plan_warn(plan, "topic %s does not exist, so it is not moved", topic);
    }
    if (b->kind != BATCH_CANCEL && b->moves->len == 0)
        plan->type = PLAN_NOTHING;
}

/* Makes the transaction fail if the topic's znode has changed since it was read. A cancellation is a move back to the
 * original replicas, which were taken from that znode. */
static void require_same_assignment(struct txn *txn, const struct move *m)
{
    g_autofree char *path = path_join("/brokers/topics", m->topic);
    txn_expect(txn, txn_check(txn, path, -1), &m->seen);
}

/* Adds the moves to admin/reassign_partitions. Its earlier entries stay, unless the batch names the same partition. */
static void add_to_listing(const struct batch *b, struct plan *plan)
{
    g_autoptr(GArray) entries = reassignment_entries(b->listing.now);
    for (guint i = 0; i < b->sent->len; i++) {
        const struct move *m = &g_array_index(b->sent, struct move, i);
        reassignment_add(entries, m->topic, m->partition, m->target);
        if (m->cancels)
            require_same_assignment(plan->txn, m);
    }
    reassignment_keep_last(entries);
    plan->result_op = znode_put(plan->txn, REASSIGN_PARTITIONS, reassignment_encode(entries, NULL),
            b->listing.exists ? &b->listing.seen : NULL);
}

/* Removes admin/reassign_partitions. That does not stop running moves, so the same transaction also requests moves back
 * to the original replicas. */
static void cancel_listing(const struct admin *a, const struct batch *b, struct plan *plan)
{
    const GArray *moves = b->moves, *listed = b->entries;
    g_autoptr(GArray) back = reassignment_list_new();
    /* With a controller, every listed move is reversed, as it may have begun although the tree does not show it yet. */
    bool has_controller = mirror_exists(a->mirror, "/controller"), same = moves->len > 0 && moves->len == listed->len;
    txn_expect(plan->txn, txn_delete(plan->txn, REASSIGN_PARTITIONS, -1), &b->listing.seen);
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        bool goes_back = m->in_progress || has_controller;
        require_same_assignment(plan->txn, m);
        if (goes_back)
            reassignment_add(back, m->topic, m->partition, m->target);
        same = same && goes_back &&
               broker_ids_equal(m->target, g_array_index(listed, struct reassignment_entry, i).replicas);
    }
    if (same) {
        plan_refuse(plan, EBUSY,
                "the reassignment is already being cancelled: this file disappears when the controller has finished");
    } else if (back->len > 0) {
        znode_put(plan->txn, REASSIGN_PARTITIONS, reassignment_encode(back, NULL), NULL);
    }
}

static void send_to_controller(const struct admin *a, const struct batch *b, struct plan *plan)
{
    mover_set_throttle(a, b->sent, plan);
    if (plan->type == PLAN_TXN)
        a->executor->reassign(a, b->sent, b->kind == BATCH_CANCEL, plan);
    b->write->in_doubt = plan->record->in_doubt;
}

static void add_to_transaction(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GPtrArray) names = moves_names(b->sent);
    g_clear_pointer(&a->write->started, g_array_unref);
    a->write->started = reassignment_list_new();
    for (guint i = 0; i < b->sent->len; i++) {
        const struct move *m = &g_array_index(b->sent, struct move, i);
        record_name(plan, names->pdata[i]);
        write_await(a, REASSIGN_PARTITIONS, names->pdata[i]);
        reassignment_add(a->write->started, m->topic, m->partition, m->target);
    }
    if (b->kind == BATCH_CANCEL)
        cancel_listing(a, b, plan);
    else
        add_to_listing(b, plan);
    if (plan->type == PLAN_TXN)
        staged_follow_moves(a->mirror, a->write->started, plan);
}

static void put_znode(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    reassign_select(a, b);
    reassign_take_over(a, b, plan);
    b->is_sending = true;
    if (b->kind == BATCH_CANCEL ? !b->listing.exists : b->sent->len == 0)
        plan->carried_out = true;
    else if (a->executor && b->kind != BATCH_AT_ONCE)
        send_to_controller(a, b, plan);
    else
        add_to_transaction(a, b, plan);
    reassign_note_waiting(b, plan);
}

/* ---- the operation ---- */

static void run_batch(const struct admin *a, struct batch *b, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = reassign_guard,
            .review = reassign_review,
            .znodes = {.validate = check_for_znodes, .execute = put_znode, .acts_at_once = true},
            .requests = {.validate = reassign_check_for_requests,
                    .execute = reassign_send_requests,
                    .foresee = reassign_foresee_cancels},
            .undo = undo};
    b->topics = topic_cache_new();
    b->moves = g_array_new(FALSE, FALSE, sizeof(struct move));
    b->sent = g_array_new(FALSE, FALSE, sizeof(struct move));
    b->facts.silent = g_hash_table_new(NULL, NULL);
    b->facts.space = space_new();
    b->facts.missing = g_ptr_array_new();
    b->bound = g_hash_table_new(g_str_hash, g_str_equal);
    b->waiting = b->write && b->kind != BATCH_WAITING ? move_queue_waiting(&mover_state(a->mover)->queue)
                                                      : g_ptr_array_new();
    g_array_set_clear_func(b->moves, clear_move);
    admin_run(a, &type, b, ret);
}

static void batch_clear(struct batch *b)
{
    tree_node_clear(&b->listing);
    g_array_unref(b->entries);
    g_hash_table_unref(b->topics);
    g_array_unref(b->moves);
    g_array_unref(b->sent);
    g_ptr_array_unref(b->facts.missing);
    g_ptr_array_unref(b->waiting);
    g_clear_pointer(&b->facts.overrides, g_hash_table_unref);
    g_hash_table_unref(b->bound);
    g_hash_table_unref(b->facts.silent);
    space_free(b->facts.space);
    g_free(b->facts.default_min_isr);
    unclean_default_clear(&b->facts.unclean);
}

/* Makes a cancellation empty the queue, even if the running moves cannot be stopped now, because the user wants no new
 * copies to start. A cancellation that still waits for the user's confirmation drops nothing. */
static void drop_waiting(const struct admin *a, const struct batch *b, struct plan *plan)
{
    bool is_held = a->write->review && a->write->review->stopped;
    b->write->drops = DROP_UNLESS_REFUSED;
    if (plan->type != PLAN_REFUSE || is_held || b->waiting->len == 0)
        return;
    b->write->drops = DROP_ALWAYS;
    plan_refuse(plan, plan->err, "%s (the %u waiting moves were dropped all the same)",
            plan->reason ? plan->reason : g_strerror(plan->err), b->waiting->len);
}

/* Kafka can refuse the cancel of some partitions. The others lose their throttle all the same. */
static void note_partial_cancel(struct cancellation *c, const struct record *record)
{
    c->is_carried_out = record->applied || record->in_doubt;
    for (guint i = c->moves->len; !record->in_doubt && i-- > 0;) {
        const struct reassignment_entry *e = &g_array_index(c->moves, struct reassignment_entry, i);
        g_autofree char *name = partition_name(e->topic, e->partition);
        if (!g_hash_table_contains(record->done, name))
            g_array_remove_index_fast(c->moves, i);
    }
}

#define AUTO_BATCH __attribute__((cleanup(batch_clear))) struct batch

void admin_reassign(const struct admin *a, const GArray *entries, struct plan *ret)
{
    AUTO_BATCH b = {.kind = entries ? BATCH_PLAN : BATCH_CANCEL,
            .entries = entries ? g_array_ref((GArray *)entries) : reassignment_list_new(),
            .write = a->mover ? mover_begin_write(a->mover, ret) : NULL};
    run_batch(a, &b, ret);
    if (b.write && b.kind == BATCH_CANCEL)
        drop_waiting(a, &b, ret);
    if (b.write && b.write->cancellation.moves && ret->type == PLAN_REFUSE && ret->record)
        note_partial_cancel(&b.write->cancellation, ret->record);
}

void admin_reassign_at_once(const struct admin *a, const GArray *entries, struct plan *ret)
{
    AUTO_BATCH b = {.kind = BATCH_AT_ONCE, .entries = g_array_ref((GArray *)entries)};
    run_batch(a, &b, ret);
}

bool reassign_start_waiting(const struct admin *a, struct waiting_batch *due, struct plan *ret)
{
    AUTO_BATCH b = {.kind = BATCH_WAITING, .entries = reassignment_list_new(), .due = due, .write = due->write};
    run_batch(a, &b, ret);
    int err = ret->type == PLAN_REFUSE ? ret->err : 0;
    /* A retry cannot fix these errors. That includes the guard's EBUSY, but not an EBUSY during sending, which means
     * that the controller is unreachable. */
    return err == EINVAL || err == ENOENT || err == EACCES || err == EPERM || (err == EBUSY && !b.is_sending);
}
