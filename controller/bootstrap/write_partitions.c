/* AlterPartitionReassignments and ElectLeaders. */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/writer.h"
#include "controller/remote/alter_reassignments.h"

/* ---- moves ---- */

static void send_moves(const struct admin *a, const GArray *moves, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&AlterPartitionReassignmentsRequest_message, 0);
    if (moves->len == 0 || plan->type == PLAN_REFUSE)
        return;
    r->question.body = alter_reassignments_body(r->memory, moves);
    const struct AlterPartitionReassignmentsResponse *response = writer_send(a, TO_CONTROLLER, r, plan);
    if (!response ||
            (response->ErrorCode && !writer_result(a, r, response->ErrorCode, response->ErrorMessage, NULL, plan)))
        return;
    int32_t results = 0;
    WIRE_FOREACH (t, response->Responses)
        WIRE_FOREACH (p, t->Partitions) {
            g_autofree char *name = g_strdup_printf("%s-%d", t->Name, p->PartitionIndex);
            bool ended = p->ErrorCode == KERR_NO_REASSIGNMENT_IN_PROGRESS;
            if (ended)
                journal_error(writer_of(a)->errors, 0, REASSIGN_PARTITIONS, "%s: the reassignment had already finished",
                        name);
            writer_result(a, r, ended ? KERR_NONE : p->ErrorCode, p->ErrorMessage, name, plan);
            results++;
        }
    writer_has_results(a, r, results, (int32_t)moves->len, plan);
}

static bool has_target(const struct partition_assignment *p, const struct broker_ids *target)
{
    g_autoptr(BrokerIds) now = broker_ids_without(p->replicas, p->removing);
    return broker_ids_equal(now, target);
}

static bool shows_moves(struct mirror *tree, const void *arg)
{
    const GArray *moves = arg;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        const struct partition_assignment *p = topic_cache_partition(topics, tree, m->topic, m->partition, NULL);
        if (p && (m->cancels ? partition_is_moving(p) || p->replicas->n != m->target->n : !has_target(p, m->target)))
            return false;
    }
    return true;
}

/* KRaft keeps a move's lists of added and removed replicas unless the new target gives it other ones. It would then
 * remove a replica that the target keeps. Kafka 4 would also wait forever for an added one that the target drops. */
static bool needs_cancel(const struct dialect *d, const struct move *m, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) adding = broker_ids_without(m->target, p->replicas);
    g_autoptr(BrokerIds) removing = broker_ids_without(p->replicas, m->target);
    g_autoptr(BrokerIds) dropped = broker_ids_without(p->adding, m->target);
    return (removing->n == 0 && p->removing->n > 0) || (adding->n == 0 && dropped->n > 0 && dialect_is_kafka4(d));
}

enum cancel_cost { COSTS_NOTHING, COSTS_COPY, COSTS_MESSAGES };

/* A cancel deletes all added replicas, also finished ones that the new target keeps. */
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

/* Before a new target on KRaft. Without a cancel, the old target's replicas count as original ones from then on. */
static bool cancels_first(
        const struct admin *a, const struct move *m, const struct partition_assignment *p, struct plan *plan)
{
    enum cancel_cost cost = cancel_cost(a->mirror, m, p);
    if (cost == COSTS_NOTHING || !needs_cancel(&a->dialect, m, p))
        return cost == COSTS_NOTHING;
    if (cost == COSTS_COPY)
        plan_warn(plan, "%s-%d: KRaft reaches this target only after a cancel, so added replicas are copied again",
                m->topic, m->partition);
    else
        plan_refuse(plan, EBUSY,
                "%s-%d: KRaft reaches this target only after a cancel, which could lose messages. Wait until the move "
                "has ended or an original replica is in sync, or name a target that both adds a new broker and drops "
                "one",
                m->topic, m->partition);
    return cost == COSTS_COPY;
}

/* Kafka would refuse only this partition, after the others have begun to move. KRaft accepts a fenced broker, but does
 * not list it before 4.0. Then the cluster judges, unless a running move would be cancelled for nothing. */
static bool refuse_unknown_broker(
        const struct admin *a, const struct move *m, const struct partition_assignment *p, struct plan *plan)
{
    if (!m->unregistered || (writer_is_kraft(a) && !dialect_is_kafka4(&a->dialect) && !m->in_progress))
        return false;
    for (uint32_t i = 0; i < m->target->n; i++) {
        int32_t id = m->target->id[i];
        g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", id);
        if (!lookup_is_registered(a->mirror, id) && !mirror_exists(a->mirror, path) &&
                !(p && broker_ids_contain(p->replicas, id))) {
            plan_refuse(plan, EINVAL, "%s-%d: broker %d is not registered, or not running", m->topic, m->partition, id);
            return true;
        }
    }
    return false;
}

void write_moves(const struct admin *a, const GArray *moves, struct plan *plan)
{
    g_autoptr(GArray) cancels = g_array_new(FALSE, FALSE, sizeof(struct move));
    g_autoptr(GArray) sent = g_array_new(FALSE, FALSE, sizeof(struct move));
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < moves->len && plan->type != PLAN_REFUSE; i++) {
        struct move m = g_array_index(moves, struct move, i);
        const struct partition_assignment *p = topic_cache_partition(topics, a->mirror, m.topic, m.partition, NULL);
        if (refuse_unknown_broker(a, &m, p, plan))
            break;
        if (m.cancels ? !m.in_progress : m.in_progress && p && has_target(p, m.target))
            continue;
        g_array_append_val(sent, m);
        if (!m.cancels && m.in_progress && p && writer_is_kraft(a) && cancels_first(a, &m, p, plan)) {
            m.cancels = true;
            g_array_append_val(cancels, m);
        }
    }
    send_moves(a, cancels, plan);
    send_moves(a, sent, plan);
    writer_finish(a, PART_TOPICS, shows_moves, sent, plan);
    if (plan->type != PLAN_REFUSE || writer_of(a)->applied)
        poller_await_moves(writer_of(a)->poller, moves);
}

/* ---- elections ---- */

static bool shows_leaders(struct mirror *tree, const void *arg)
{
    const GArray *partitions = arg;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, tree, e->topic, e->partition, NULL);
        __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
        if (p && p->replicas->n > 0 && lookup_partition_state(tree, e->topic, e->partition, &state) &&
                state.leader != p->replicas->id[0])
            return false;
    }
    return true;
}

void write_election(const struct admin *a, const GArray *partitions, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&ElectLeadersRequest_message, 0);
    g_autoptr(GHashTable) positions = g_hash_table_new(g_str_hash, g_str_equal); /* a topic may appear only once */
    struct ElectLeadersRequest *body = r->body;                                  /* ElectionType 0: preferred */
    if (partitions->len == 0)
        return;
    body->TimeoutMs = writer_timeout_ms(a);
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        if (!g_hash_table_contains(positions, e->topic)) {
            g_hash_table_insert(positions, e->topic, GINT_TO_POINTER(body->TopicPartitions.n));
            wire_add(r->memory, body->TopicPartitions)->Topic = e->topic;
        }
        int position = GPOINTER_TO_INT(g_hash_table_lookup(positions, e->topic));
        *wire_add(r->memory, body->TopicPartitions.items[position].Partitions) = e->partition;
    }
    const struct ElectLeadersResponse *response = writer_send(a, TO_CONTROLLER, r, plan);
    if (response && (response->ErrorCode == KERR_NONE || writer_result(a, r, response->ErrorCode, NULL, NULL, plan)))
        WIRE_FOREACH (t, response->ReplicaElectionResults)
            WIRE_FOREACH (p, t->PartitionResult) {
                g_autofree char *name = g_strdup_printf("%s-%d", t->Topic, p->PartitionId);
                if (p->ErrorCode != KERR_ELECTION_NOT_NEEDED)
                    writer_result(a, r, p->ErrorCode, p->ErrorMessage, name, plan);
            }
    writer_finish(a, PART_TOPICS, shows_leaders, partitions, plan);
}
