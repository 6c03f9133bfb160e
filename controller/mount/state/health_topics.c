/* Reads the partitions, the log dirs, the moves and the quorum for a snapshot, from the sources of the lists. */
#include <errno.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/enforced_min_isr.h"
#include "controller/mount/state/health_reading.h"
#include "fs/base/time_limit.h"

/* A leader that has just been elected has no time of a fetch for the voters that have yet to hear of it. */
static bool awaits_first_fetch(const struct DescribeQuorumResponse_PartitionData *quorum, const struct inventory *logs)
{
    const struct DescribeQuorumResponse_ReplicaState *leader =
            quorum ? quorum_find_voter(quorum, quorum->LeaderId) : NULL;
    if (!leader || leader->LastFetchTimestamp < 0)
        return false;
    WIRE_FOREACH (voter, quorum->CurrentVoters) {
        const struct broker_info *b = inventory_broker(logs, voter->ReplicaId);
        if (voter->LastFetchTimestamp < 0 && (!b || b->responds))
            return true;
    }
    return false;
}

/* A broker holds the request while the quorum has no leader. `logs` tells which brokers respond. */
static void read_quorum(struct health_reading *r, Request *request, const struct inventory *logs)
{
    enum { MAX_PAUSES = 2 };
    struct query *q = r->query;
    r->snapshot->quorum = quorum_read(q, request);
    for (int pauses = 0; pauses < MAX_PAUSES && awaits_first_fetch(r->snapshot->quorum, logs); pauses++) {
        query_pause(pauses);
        r->snapshot->quorum = quorum_read(q, quorum_send(q, request->broker));
    }
    bool is_silent = q->failure.err == ETIMEDOUT;
    const char *why = take_gap(r, ABOUT_QUORUM, NULL);
    if (r->from_brokers && r->snapshot->moves_known) /* Only a controller lists the moves. */
        return;
    if (is_silent)
        r->snapshot->no_controller = query_format(q, "the controller quorum does not respond: %s", why);
    else
        snapshot_add_gap(r->snapshot, ABOUT_CONTROLLER, NULL, why);
}

/* ---- from the brokers ---- */

static bool lacks_running_replica(const struct inventory *v, const struct topic_info *t, const struct partition_info *p)
{
    if (!(partition_faults(t, p) & FAULT_UNDER_REPLICATED))
        return false;
    WIRE_FOREACH (replica, p->replicas) {
        const struct broker_info *b = inventory_broker(v, replica->broker);
        if (!replica->in_sync && b && b->responds)
            return true;
    }
    return false;
}

static bool has_fault(const struct topic_info *t, const struct partition_info *p)
{
    return partition_faults(t, p) & (FAULT_UNAVAILABLE | FAULT_UNDER_REPLICATED);
}

/* Returns false if the topic has been deleted. A broker that lags omits topics too, so one with a fault stays. */
static bool update_topic(struct topic_info *t, const struct topic_info *now)
{
    bool is_faulty = false;
    if (t->unknown.err == EBUSY && now->unknown.err == 0)
        *t = *now;
    WIRE_FOREACH (p, t->partitions) {
        const struct partition_info *told = now->unknown.err == 0 ? topic_partition_info(now, p->id) : NULL;
        bool is_newer = told && told->leader_epoch > p->leader_epoch;
        /* A move that only adds replicas can end without a new leader epoch. */
        bool has_caught_up = told && told->leader_epoch == p->leader_epoch && told->isr.n > p->isr.n;
        bool has_begun_move =
                told && told->leader_epoch == p->leader_epoch && told->moving && !p->moving && !told->is_undescribed;
        if (has_fault(t, p) && (is_newer || has_caught_up || has_begun_move) && !has_fault(now, told))
            *p = *told;
        is_faulty |= has_fault(t, p);
    }
    return !now->gone || is_faulty;
}

/* The responses are from slightly different times. A move that begins or ends between two of them looks like a
 * replica that is out of sync, and a topic that is being created or deleted looks unknown. So such topics are described
 * again. */
static void confirm_topics(struct query *q, struct inventory *v, bool configs_were_busy, bool moves_known)
{
    struct inventory now;
    topic_names names = {0};
    WIRE_FOREACH (t, v->topics) {
        bool may_have_changed = t->unknown.err == EBUSY || (configs_were_busy && topic_lacks_min_isr(t));
        WIRE_FOREACH (p, t->partitions)
            may_have_changed |= lacks_running_replica(v, t, p);
        if (may_have_changed)
            *wire_add(q->memory, names) = t->name;
    }
    if (names.n == 0)
        return;
    query_pause(0);
    bool is_described = live_topics(q, &now, &names);
    query_take_failure(q);
    if (!is_described)
        return;
    Request *moves = moves_known ? live_moves_send(q, &now) : NULL;
    live_second_opinion(q, &now);
    if (moves && !live_moves_read(q, &now, moves))
        query_take_failure(q);
    int32_t kept = 0;
    WIRE_FOREACH (t, v->topics) {
        const struct topic_info *told = inventory_topic(&now, t->name);
        if (!told || update_topic(t, told))
            v->topics.items[kept++] = *t;
    }
    v->topics.n = kept;
}

static void note_undescribed(struct health_reading *r)
{
    struct query *q = r->query;
    struct inventory *v = &r->snapshot->topics;
    bool all_described = true;
    WIRE_FOREACH (t, v->topics) {
        if (check_described(q, t))
            continue;
        if (t->unknown.err == 0) { /* The cluster tells only leaders. */
            take_gap(r, ABOUT_ISR, NULL);
            continue;
        }
        all_described = false;
        const char *why = take_gap(r, ABOUT_PARTITIONS, t->name);
        if (t->unknown.err == EACCES)
            r->hidden_topics = why;
    }
    if (all_described && v->whole) {
        live_check_complete(q, v);
        r->hidden_topics = take_gap(r, ABOUT_PARTITIONS, NULL);
    }
}

/* The topics are named unless all are affected. */
static void note_unread_configs(struct health_reading *r)
{
    const struct inventory *v = &r->snapshot->topics;
    const char *why = take_doubt(r->query);
    topic_names unread = {0};
    WIRE_FOREACH (t, v->topics)
        if (t->unknown.err == 0 && topic_lacks_min_isr(t))
            *wire_add(r->query->memory, unread) = t->name;
    WIRE_FOREACH (name, unread) {
        snapshot_add_gap(r->snapshot, ABOUT_MIN_ISR, unread.n == v->topics.n ? NULL : *name, why);
        r->unread_configs = why;
    }
}

/* Everything that needs only Metadata is sent at once, so this usually takes two round trips. */
static void read_from_brokers(struct health_reading *r)
{
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    struct inventory *v = &s->topics;
    const topic_names one = {.items = &r->file->topic, .n = 1};
    s->has_topics = r->leaders_known = live_topics(q, v, r->file->topic ? &one : NULL);
    if (!s->has_topics && time_limit_has_passed()) {
        take_gap(r, ABOUT_CLUSTER, NULL);
        return;
    }
    if (!s->has_topics) {
        snapshot_set_unreachable(s, query_format(q, "no broker describes the cluster: %s", take_doubt(q)));
        return;
    }
    if (v->whole)
        begin_certificate_checks(q);
    v->all_disks = true;
    g_autoptr(GPtrArray) logs = live_logs_send(q, v), configs = live_topic_configs_send(q, v);
    Request *moves = live_moves_send(q, v);
    Request *quorum = q->kraft && v->whole ? quorum_send(q, v->metadata_broker) : NULL;
    send_rate_requests(r);
    live_second_opinion(q, v);
    live_logs_read(q, v, logs);
    live_topic_configs_read(q, v, configs);
    const struct failure of_configs = query_take_failure(q);

    s->moves_known = live_moves_read(q, v, moves);
    if (!v->whole) { /* The list has added the other topics that move. */
        v->topics.items = inventory_topic(v, r->file->topic);
        v->topics.n = 1;
    }
    bool controller_is_silent = q->failure.err == ETIMEDOUT;
    const char *of_moves = take_gap(r, ABOUT_MOVES, NULL);
    if (controller_is_silent)
        s->no_controller = query_format(q, "it does not respond: %s", of_moves);
    if (quorum)
        read_quorum(r, quorum, v);
    if (s->quorum)
        s->no_controller = NULL;

    confirm_topics(q, v, of_configs.err == EBUSY, s->moves_known);
    note_undescribed(r);
    if (of_configs.err == EACCES) { /* Brokers log each refusal, so the request is not repeated. */
        query_fail_with(q, of_configs);
    } else {
        g_autoptr(GPtrArray) rest = live_topic_configs_send(q, v);
        live_topic_configs_read(q, v, rest);
    }
    note_unread_configs(r);
    r->logs = *v;
}

/* ---- from the tree ---- */

/* A live cluster's controller needs a moment to give a new partition its first leader. */
static bool awaits_first_leader(const struct query *q, const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v)
        WIRE_FOREACH (replica, p->replicas)
            if (p->is_new && !t->is_deleting && lookup_is_registered(q->tree, replica->broker))
                return q->kind.in_zookeeper && mirror_exists(q->tree, "/controller");
    return false;
}

static void read_states(struct health_reading *r)
{
    enum { MAX_PAUSES = 4 };
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    s->moves_known = r->leaders_known = read_controller_partitions(r->file, &s->topics, /* needs_moves= */ true);
    if (take_gap(r, ABOUT_MOVES, NULL))
        r->leaders_known = read_controller_partitions(r->file, &s->topics, /* needs_moves= */ false);
    for (int pauses = 0; r->leaders_known && pauses < MAX_PAUSES && awaits_first_leader(q, &s->topics); pauses++) {
        query_pause(pauses);
        r->leaders_known = read_controller_partitions(r->file, &s->topics, /* needs_moves= */ false);
    }
    WIRE_FOREACH (t, s->topics.topics)
        t->unknown = q->failure;
    take_gap(r, ABOUT_PARTITIONS, NULL);
}

/* The controller has no partition of a topic whose assignment is invalid. */
static void note_invalid_topics(struct health_reading *r)
{
    struct query *q = r->query;
    struct inventory others;
    topic_names names = {0};
    g_autoptr(GPtrArray) all = mirror_children(q->tree, "/brokers/topics");
    for (guint i = 0; all && i < all->len; i++)
        if (!inventory_topic(&r->snapshot->topics, all->pdata[i]))
            *wire_add(q->memory, names) = all->pdata[i];
    tree_topics(q, &others, &names);
    WIRE_FOREACH (t, others.topics)
        if (!t->gone)
            snapshot_add_gap(r->snapshot, ABOUT_PARTITIONS, t->name, t->unknown.why);
}

static void read_configs_and_old_moves(struct health_reading *r)
{
    struct query *q = r->query;
    struct inventory *v = &r->snapshot->topics;
    bool has_unrecorded_move = false;
    if (q->kind.hosted_brokers)
        hosted_min_isr(q, v, -1);
    else
        tree_min_isr(q, v);
    take_gap(r, ABOUT_MIN_ISR, NULL);
    FOREACH_PARTITION (t, p, v)
        has_unrecorded_move |= p->has_unrecorded_move;
    if (has_unrecorded_move)
        read_moves_from_tree(q, v);
    take_gap(r, ABOUT_MOVES, NULL);
}

/* Measuring every log would take far longer than all the rest, so only those of the topics that move are read. */
static void read_disks(struct health_reading *r)
{
    struct query *q = r->query;
    const struct inventory *v = &r->snapshot->topics;
    r->logs = (struct inventory){.all_disks = v->whole};
    WIRE_FOREACH (t, v->topics)
        if (!v->whole || topic_is_on_the_move(t))
            *wire_add(q->memory, r->logs.topics) = *t;
    q->reader->logs(q, &r->logs);
}

static void read_from_tree(struct health_reading *r, const GArray *unbegun)
{
    struct query *q = r->query;
    struct inventory *v = &r->snapshot->topics;
    r->snapshot->has_topics = true;
    read_states(r);
    if (v->whole)
        note_invalid_topics(r);
    if (v->whole && q->kind.remote_brokers)
        begin_certificate_checks(q);
    v->all_disks = true;
    add_brokers(q, v);
    read_configs_and_old_moves(r);
    add_unbegun_moves(q, v, unbegun);
    if (q->reader)
        read_disks(r);
    if (v->whole && q->kind.remote_brokers && q->kraft && query_ask_any(q, metadata_request(), -1))
        read_quorum(r, quorum_send(q, q->responder), &r->logs);
    take_gap(r, ABOUT_QUORUM | ABOUT_CONTROLLER, NULL);
}

/* The waiting moves are read first, or one could begin unseen between the two readings. */
void read_topics_for_health(struct health_reading *r)
{
    g_autoptr(GArray) unbegun = mover_queued_moves(r->file->state->config.admin->mover);
    r->from_brokers = partitions_need_brokers(r->file);
    if (r->from_brokers) {
        read_from_brokers(r);
        add_unbegun_moves(r->query, &r->snapshot->topics, unbegun);
    } else {
        read_from_tree(r, unbegun);
    }
    check_tells_isr(r->query);
    take_gap(r, ABOUT_ISR, NULL);
}
