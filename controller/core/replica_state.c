/* ReplicaStateMachine: the states of replicas, what each transition writes and sends. A batch of transitions is one
 * pipeline of writes and one batch of requests. An invalid transition is skipped; the others of the batch go on. */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

/* By target: a bit for each valid previous state. */
static const unsigned valid_previous[REPLICA_STATES] = {
        [REPLICA_NEW] = 1u << REPLICA_NON_EXISTENT,
        [REPLICA_ONLINE] =
                1u << REPLICA_NEW | 1u << REPLICA_ONLINE | 1u << REPLICA_OFFLINE | 1u << REPLICA_DELETION_INELIGIBLE,
        [REPLICA_OFFLINE] =
                1u << REPLICA_NEW | 1u << REPLICA_ONLINE | 1u << REPLICA_OFFLINE | 1u << REPLICA_DELETION_INELIGIBLE,
        [REPLICA_DELETION_STARTED] = 1u << REPLICA_OFFLINE,
        [REPLICA_DELETION_SUCCESSFUL] = 1u << REPLICA_DELETION_STARTED,
        [REPLICA_DELETION_INELIGIBLE] = 1u << REPLICA_OFFLINE | 1u << REPLICA_DELETION_STARTED,
        [REPLICA_NON_EXISTENT] = 1u << REPLICA_DELETION_SUCCESSFUL,
};

/* ---- one replica ---- */

static void move(struct controller *c, const struct replica_of *r, enum replica_state target)
{
    enum replica_state from = replica_get_state(r->p, r->broker);
    if (c->moved) {
        return;
    }
    replica_set_state(r->p, r->broker, target);
    if (from != target) {
        emit(c, "replica %s-%d broker %d %s -> %s", r->p->topic->ref->name, r->p->id, r->broker,
                replica_state_name(from), replica_state_name(target));
    }
}

/* A deletion asks twice for the same state, which is no news. */
static void refuse(struct controller *c, const struct replica_of *r, enum replica_state target)
{
    if (r->p->topic->deletion) {
        return;
    }
    emit(c, "replica %s-%d broker %d %s -> %s refused", r->p->topic->ref->name, r->p->id, r->broker,
            replica_state_name(replica_get_state(r->p, r->broker)), replica_state_name(target));
}

/* A replica may lead before it is new: by an unclean election, while its reassignment waits for room in the store. It
 * has been told then. (Kafka refuses the transition, and the replica stays when its topic is deleted.) */
static void to_new(struct controller *c, const struct replica_of *r)
{
    if (!r->p->has_leadership || r->p->leadership.leader != r->broker) {
        batch_leader_and_isr(c, r->p, r->broker, true);
    }
    move(c, r, REPLICA_NEW);
}

static void to_online(struct controller *c, const struct replica_of *r)
{
    if (replica_get_state(r->p, r->broker) != REPLICA_NEW) {
        batch_leader_and_isr(c, r->p, r->broker, false);
    }
    move(c, r, REPLICA_ONLINE);
}

/* ---- going offline: the replica leaves the in-sync set ---- */

/* The replicas that leave, in ascending order of broker for each partition, whose `scratch` says where its own begin.
 * An empty one ends the list. */
static const struct replica_of *leaving_from(const GArray *leaving, const struct partition *p)
{
    return &g_array_index(leaving, struct replica_of, p->scratch);
}

static int compare_leaving(const void *a, const void *b)
{
    const struct replica_of *x = a, *y = b;
    return x->p == y->p ? (x->broker > y->broker) - (x->broker < y->broker)
                        : (x->p->scratch > y->p->scratch) - (x->p->scratch < y->p->scratch);
}

/* `partitions` gets each that is concerned, in the order of `leaving`. */
static void group_by_partition(GArray *leaving, GPtrArray *partitions)
{
    for (guint i = 0; i < leaving->len; i++) {
        struct partition *p = g_array_index(leaving, struct replica_of, i).p;
        if (p->scratch < 0) {
            p->scratch = (int32_t)partitions->len;
            g_ptr_array_add(partitions, p);
        }
    }
    g_array_sort(leaving, compare_leaving);
    for (guint i = leaving->len; i-- > 0;) {
        g_array_index(leaving, struct replica_of, i).p->scratch = (int32_t)i;
    }
    replicas_add(leaving, NULL, -1);
}

/* May this one leave? Another one has to stay, and where there are messages, one that has them. */
static bool is_replaceable(
        const struct controller *c, const struct partition *p, const int32_t *isr, uint32_t n, uint32_t at)
{
    for (uint32_t i = 0; i < n; i++) {
        if (i != at && !full_logs_lacking(c->env.full_logs, p->topic->ref->name, p->id, isr[i])) {
            return true;
        }
    }
    return false;
}

/* ReplicaStateMachine.removeReplicasFromIsr, broker after broker as Kafka does it, but only the last of its values is
 * written: each member that leaves raises the leader epoch; the last member is kept. Kafka raises the epoch once more
 * whenever a new controller finds that one dead; here a mount with a dead broker changes nothing. Returns whether it
 * changed. */
static bool shrink_isr(
        const struct controller *c, const struct partition *p, const GArray *leaving, struct leader_and_isr *l)
{
    bool changed = false;
    g_autofree int32_t *isr = g_new(int32_t, l->isr->n + 1);
    uint32_t n = l->isr->n;
    memcpy(isr, l->isr->id, n * sizeof(*isr));
    for (const struct replica_of *r = leaving_from(leaving, p); r->p == p; r++) {
        uint32_t at = 0;
        while (at < n && isr[at] != r->broker) {
            at++;
        }
        bool leaves = at < n && is_replaceable(c, p, isr, n, at);
        bool left_before = l->leader == LEADER_NONE && l->isr->n == 1;
        if (at == n || left_before || (!leaves && l->leader != r->broker && l->leader != LEADER_NONE)) {
            continue;
        }
        changed = true;
        l->leader_epoch = next_leader_epoch(l->leader_epoch);
        l->leader = l->leader == r->broker ? LEADER_NONE : l->leader;
        if (leaves) {
            memmove(isr + at, isr + at + 1, (--n - at) * sizeof(*isr));
        } else {
            isr[0] = r->broker;
            n = 1;
        }
    }
    l->controller_epoch = c->epoch;
    broker_ids_unref(l->isr);
    l->isr = broker_ids_new(isr, n);
    return changed;
}

static void set_offline(struct controller *c, const struct partition *p, const GArray *leaving)
{
    for (const struct replica_of *r = leaving_from(leaving, p); r->p == p; r++) {
        move(c, r, REPLICA_OFFLINE);
    }
}

static bool is_leaving(const struct partition *p, int32_t broker, const GArray *leaving)
{
    const struct replica_of *r = leaving_from(leaving, p);
    while (r->p == p && r->broker != broker) {
        r++;
    }
    return r->p == p;
}

/* The new state is known: cache it, tell the other replicas (not in a deletion), and the replicas are offline. */
static void removed(struct controller *c, struct partition *p, struct leader_and_isr *l, void *leaving)
{
    partition_take_leadership(c, p, l);
    if (!deletion_decides(p->topic)) {
        batch_update_metadata(c, p); /* all brokers are told, also if none of them has another replica */
        for (uint32_t i = 0; i < p->replicas->n; i++) {
            if (!is_leaving(p, p->replicas->id[i], leaving)) {
                batch_leader_and_isr(c, p, p->replicas->id[i], false);
            }
        }
    }
    set_offline(c, p, leaving);
}

static bool remove_now(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *leaving)
{
    if (rc == ZNONODE && !deletion_decides(p->topic)) {
        /* Somebody removed the node. Nothing to shrink; the replica is offline all the same (KAFKA-6650). */
        set_offline(c, p, leaving);
    }
    bool changed = rc == ZOK && shrink_isr(c, p, leaving, l);
    if (rc == ZOK && !changed) {
        removed(c, p, l, leaving); /* nothing is to be written */
    }
    return changed;
}

static void to_offline(struct controller *c, const GArray *replicas)
{
    g_autoptr(GArray) leaving = replicas_new();
    g_autoptr(GPtrArray) partitions = g_ptr_array_new();
    for (guint i = 0; i < replicas->len; i++) {
        const struct replica_of *r = &g_array_index(replicas, struct replica_of, i);
        batch_stop_replica(c, r->p, r->broker, false);
        if (r->p->has_leadership && !partition_waits_for(c, r->p, r->broker)) {
            g_array_append_val(leaving, *r);
        } else {
            move(c, r, REPLICA_OFFLINE);
        }
    }
    group_by_partition(leaving, partitions);
    rewrite_partition_states(c, partitions, &(struct rewrite){remove_now, removed, leaving});
    partitions_mark(partitions, -1);
}

void replicas_write_deleted_states(struct controller *c, const struct topic *t, struct txn *txn)
{
    for (guint i = 0; i < t->partitions->len && !txn_is_full(txn); i++) {
        struct partition *p = t->partitions->pdata[i];
        g_autoptr(GArray) leaving = replicas_new();
        g_autoptr(GPtrArray) partitions = g_ptr_array_new();
        for (const struct replica *r = p->states; p->has_leadership && r < p->states + p->n_states; r++) {
            bool goes = replica_is_online(&c->ctx, p, r->broker) && (valid_previous[REPLICA_OFFLINE] & 1u << r->state);
            if (goes && !partition_waits_for(c, p, r->broker)) {
                replicas_add(leaving, p, r->broker);
            }
        }
        group_by_partition(leaving, partitions);
        struct leader_and_isr l = {0};
        if (partitions->len > 0 && read_partition_state(c, p, &l) == ZOK && !is_of_later_controller(c, &l) &&
                shrink_isr(c, p, leaving, &l)) {
            g_autofree char *path = partition_state_path(p);
            txn_set(txn, path, leader_and_isr_encode(&l), l.partition_epoch);
        }
        leader_and_isr_clear(&l);
        partitions_mark(partitions, -1);
    }
}

/* ---- a batch ---- */

/* NonExistentReplica: the replica leaves the assignment, if it is still in there, and has no state any more. */
static void to_non_existent(struct controller *c, const struct replica_of *r)
{
    struct partition *p = r->p;
    move(c, r, REPLICA_NON_EXISTENT);
    if (broker_ids_contain(p->replicas, r->broker)) {
        struct broker_ids *gone = broker_ids_new(&r->broker, 1);
        partition_assign(&c->ctx, p, context_without(&c->ctx, p->replicas, gone),
                context_without(&c->ctx, p->adding, gone), context_without(&c->ctx, p->removing, gone));
        broker_ids_unref(gone);
    }
}

static void change_one(struct controller *c, const struct replica_of *r, enum replica_state target)
{
    switch (target) {
    case REPLICA_NEW:
        to_new(c, r);
        break;
    case REPLICA_ONLINE:
        to_online(c, r);
        break;
    case REPLICA_NON_EXISTENT:
        to_non_existent(c, r);
        break;
    case REPLICA_DELETION_STARTED:
        move(c, r, target);
        batch_stop_replica(c, r->p, r->broker, true);
        break;
    default:
        move(c, r, target);
        break;
    }
}

void replicas_change_state(struct controller *c, GArray *replicas, enum replica_state target)
{
    g_autoptr(GArray) valid = replicas_new();
    for (guint i = 0; i < replicas->len; i++) {
        const struct replica_of *r = &g_array_index(replicas, struct replica_of, i);
        if (valid_previous[target] & 1u << replica_get_state(r->p, r->broker)) {
            g_array_append_val(valid, *r);
        } else {
            refuse(c, r, target);
        }
    }
    if (target == REPLICA_OFFLINE) {
        to_offline(c, valid);
    } else {
        for (guint i = 0; i < valid->len; i++) {
            change_one(c, &g_array_index(valid, struct replica_of, i), target);
        }
    }
    batch_send(c);
}

/* ReplicaStateMachine.startup: LeaderAndIsr to every live replica, then those on dead brokers leave their in-sync sets
 * (KAFKA-3143). */
void replica_machine_startup(struct controller *c)
{
    g_autoptr(GArray) online = replicas_new();
    g_autoptr(GArray) offline = replicas_new();
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        for (uint32_t r = 0; r < p->replicas->n; r++) {
            int32_t broker = p->replicas->id[r];
            bool live = replica_is_online(&c->ctx, p, broker);
            replica_set_state(p, broker, live ? REPLICA_ONLINE : REPLICA_DELETION_INELIGIBLE);
            replicas_add(live ? online : offline, p, broker);
        }
    }
    batch_update_metadata_all(c);
    replicas_change_state(c, online, REPLICA_ONLINE);
    replicas_change_state(c, offline, REPLICA_OFFLINE);
}
