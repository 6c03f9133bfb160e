/* Starts and cancels moves on kafka://, with AlterPartitionReassignments. */
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/record.h"
#include "controller/remote/bootstrap/poller.h"

static bool tree_shows_moves(struct mirror *tree, const void *arg)
{
    const GArray *moves = arg;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        const struct partition_assignment *p = topic_cache_partition(topics, tree, m->topic, m->partition, NULL);
        if (p && (m->cancels ? partition_is_moving(p) || p->replicas->n != m->target->n
                             : !partition_has_target(p, m->target)))
            return false;
    }
    return true;
}

/* Returns whether a running move must be cancelled before it gets its new target. KRaft keeps the move's lists of
 * adding and removing replicas if the new target would leave them empty. It would then remove a replica that the target
 * keeps. Kafka 4 would also wait forever for an adding replica that the target drops. */
bool reassign_needs_cancel(bool kafka4, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) adding = broker_ids_without(m->target, p->replicas);
    g_autoptr(BrokerIds) removing = broker_ids_without(p->replicas, m->target);
    g_autoptr(BrokerIds) dropped = broker_ids_without(p->adding, m->target);
    return (removing->n == 0 && p->removing->n > 0) || (adding->n == 0 && dropped->n > 0 && kafka4);
}

enum cancel_cost { COSTS_NOTHING, COSTS_COPY, COSTS_MESSAGES };

/* Returns what cancelling the running move would lose: messages if no original replica is in sync and running, or else
 * a finished copy that the new target keeps. Kafka deletes all added replicas on a cancel. */
static enum cancel_cost cancel_cost(struct mirror *tree, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) isr = lookup_in_sync(tree, m->topic, m->partition);
    bool has_original = false, has_copy = false;
    for (uint32_t i = 0; isr && i < isr->n; i++) {
        if (broker_ids_contain(p->adding, isr->id[i]))
            has_copy |= broker_ids_contain(m->target, isr->id[i]);
        else
            has_original |= lookup_is_registered(tree, isr->id[i]);
    }
    return !has_original ? COSTS_MESSAGES : has_copy ? COSTS_COPY : COSTS_NOTHING;
}

static void warn_of_second_copy(const struct move *m, struct plan *plan)
{
    plan_warn(plan, "%s-%d: KRaft reaches this target only after a cancel, so added replicas are copied again",
            m->topic, m->partition);
}

void reassign_foresee_cancels(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, m);
        bool changes_target = !m->cancels && m->in_progress && !partition_has_target(p, m->target);
        if (changes_target && admin_is_kraft(a) && reassign_needs_cancel(b->facts.kafka4, m, p) &&
                cancel_cost(a->mirror, m, p) == COSTS_COPY)
            warn_of_second_copy(m, plan);
    }
}

/* Returns whether to cancel a running move on KRaft before sending its new target. A cancel that costs nothing is
 * always sent, because otherwise the old target's replicas count as original ones from then on. The plan is refused if
 * a necessary cancel could lose messages. */
static bool should_cancel_first(const struct admin *a, const struct batch *b, const struct move *m,
        const struct partition_assignment *p, struct plan *plan)
{
    enum cancel_cost cost = cancel_cost(a->mirror, m, p);
    if (cost == COSTS_NOTHING || !reassign_needs_cancel(b->facts.kafka4, m, p))
        return cost == COSTS_NOTHING;
    if (cost == COSTS_COPY)
        warn_of_second_copy(m, plan);
    else
        plan_refuse(plan, EBUSY,
                "%s-%d: KRaft reaches this target only after a cancel, which could lose messages. Wait until the move "
                "has ended or an original replica is in sync, or name a target that both adds a new broker and drops "
                "one",
                m->topic, m->partition);
    return cost == COSTS_COPY;
}

/* Refuses a target with an unknown broker. Kafka would refuse only this partition, and start the other moves. KRaft
 * accepts a fenced broker, but does not list it before 4.0. So the check is skipped on such a cluster, except for a
 * running move, which might otherwise be cancelled for a target that then fails. */
static void refuse_unknown_broker(const struct admin *a, const struct batch *b, const struct move *m,
        const struct partition_assignment *p, struct plan *plan)
{
    if (!m->unregistered || (admin_is_kraft(a) && !b->facts.lists_fenced && !m->in_progress))
        return;
    for (uint32_t i = 0; i < m->target->n; i++) {
        int32_t id = m->target->id[i];
        g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", id);
        if (!lookup_is_registered(a->mirror, id) && !mirror_exists(a->mirror, path) &&
                !broker_ids_contain(p->replicas, id)) {
            plan_refuse(plan, EINVAL, "%s-%d: broker %d is not registered, or not running", m->topic, m->partition, id);
            return;
        }
    }
}

/* Sets `kafka4` and `lists_fenced` if the batch needs them. If metadata.version shows KRaft before 4.0, it also sends
 * ApiVersions, because metadata.version stays that of the old release until an upgrade is finalized. */
static void detect_kafka_release(const struct admin *a, struct batch *b, struct plan *plan)
{
    bool matters = false;
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        matters |= m->unregistered || (m->in_progress && !m->cancels);
    }
    struct dialect finalized = matters ? dialect_of(a->mirror) : (struct dialect){0};
    b->facts.kafka4 = b->facts.lists_fenced = finalized.kraft && dialect_is_kafka4(&finalized);
    if (!finalized.kraft || b->facts.kafka4)
        return;
    g_autoptr(Request) versions = writer_api_versions(a);
    if (!versions) {
        plan_refuse(plan, ETIMEDOUT,
                "nothing was changed: this plan needs different requests on Kafka 3 and 4, and the broker did not tell "
                "its version");
        return;
    }
    b->facts.kafka4 = api_versions_show_kafka4(versions->response);
    b->facts.lists_fenced = api_versions_offer(versions->response, &DescribeClusterRequest_message, 2);
}

void reassign_check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    char *why = NULL;
    int err = tree_unreadable(a->mirror, REASSIGN_PARTITIONS, "moves", &why);
    if (err != 0)
        plan_refuse_with(plan, err, why);
    else if (b->facts.missing->len > 0)
        plan_refuse(plan, ENOENT, "topic %s does not exist, or this user may not describe it",
                (char *)b->facts.missing->pdata[0]);
    else
        detect_kafka_release(a, b, plan);
    for (guint i = 0; i < b->moves->len && plan->type == PLAN_TXN; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        refuse_unknown_broker(a, b, m, partition_of(a, b, m), plan);
    }
}

static void send_moves(const struct admin *a, const GArray *moves, struct plan *plan)
{
    if (moves->len > 0 && plan->type == PLAN_TXN)
        request_free(moves_send(a, moves, plan));
}

/* Logs the cancels that have succeeded. If only the new target is refused, the user would otherwise assume that the
 * earlier move continues. */
static void report_cancels(const struct admin *a, const GArray *cancels, struct plan *plan)
{
    g_autoptr(GPtrArray) names = moves_names(cancels);
    for (guint i = 0; i < names->len; i++)
        if (g_hash_table_contains(plan->record->done, names->pdata[i]))
            journal_error(a->errors, 0, REASSIGN_PARTITIONS,
                    "%s: its earlier move was cancelled first. To see what is moving: cat admin/reassign_partitions",
                    (char *)names->pdata[i]);
}

/* Returns the moves whose names are in the set, or those whose names are not. */
static GArray *select_moves(const GArray *moves, const GPtrArray *names, GHashTable *set, bool in_set)
{
    GArray *selected = g_array_new(FALSE, FALSE, sizeof(struct move));
    for (guint i = 0; i < moves->len; i++)
        if ((bool)g_hash_table_contains(set, names->pdata[i]) == in_set)
            g_array_append_val(selected, g_array_index(moves, struct move, i));
    return selected;
}

/* Sends the first `trials` moves in a request of their own, so that their refusal keeps the others from starting.
 * Before each of the two requests, it sends the `cancels` of that request's partitions. */
static void send_in_two_parts(
        const struct admin *a, const GArray *cancels, const GArray *moves, guint trials, struct plan *plan)
{
    g_autoptr(GPtrArray) names = moves_names(moves), cancelled = moves_names(cancels);
    g_autoptr(GHashTable) is_trial = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < trials; i++)
        g_hash_table_add(is_trial, names->pdata[i]);
    for (int of_trials = 1; of_trials >= 0 && plan->type == PLAN_TXN; of_trials--) {
        g_autoptr(GArray) first = select_moves(cancels, cancelled, is_trial, of_trials);
        g_autoptr(GArray) second = select_moves(moves, names, is_trial, of_trials);
        send_moves(a, first, plan);
        send_moves(a, second, plan);
        if (of_trials && plan->type == PLAN_REFUSE && trials < moves->len)
            plan_refuse(plan, plan->err,
                    "%s. The moves that name a broker which is down were sent first, so the other %u were not sent",
                    plan->reason ? plan->reason : g_strerror(plan->err), moves->len - trials);
    }
}

void reassign_send_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    reassign_put_trials_first(a, b, b->moves); /* Under max_moves, moves to brokers that are down start first. */
    reassign_select(a, b);
    g_autoptr(GArray) cancels = g_array_new(FALSE, FALSE, sizeof(struct move));
    g_autoptr(GArray) sent = g_array_new(FALSE, FALSE, sizeof(struct move));
    for (guint i = 0; i < b->sent->len && plan->type == PLAN_TXN; i++) {
        struct move m = g_array_index(b->sent, struct move, i);
        const struct partition_assignment *p = partition_of(a, b, &m);
        if (m.cancels ? !m.in_progress : m.in_progress && partition_has_target(p, m.target))
            continue;
        g_array_append_val(sent, m);
        if (!m.cancels && m.in_progress && admin_is_kraft(a) && should_cancel_first(a, b, &m, p, plan)) {
            m.cancels = true;
            g_array_append_val(cancels, m);
        }
    }
    if (plan->type != PLAN_TXN)
        return;
    reassign_take_over(a, b, plan);
    b->is_sending = true;
    if (b->write)
        mover_set_throttle(a, b->sent, plan);
    send_in_two_parts(a, cancels, sent, reassign_put_trials_first(a, b, sent), plan);
    if (plan->type == PLAN_REFUSE)
        report_cancels(a, cancels, plan);
    admin_await_shown(a, "/brokers/topics", tree_shows_moves, sent, plan);
    if (b->write)
        b->write->in_doubt = plan->record->in_doubt || (plan->type == PLAN_TXN && !tree_shows_moves(a->mirror, sent));
    if (plan->type == PLAN_TXN || plan->record->applied)
        poller_await_moves(a->readers->config.poller, b->sent);
    reassign_note_waiting(b, plan);
}
