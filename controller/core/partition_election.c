/* Elections that bring partitions online (PartitionStateMachine.doElectLeaderForPartitions). */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

static void send_to_recipients(struct controller *c, struct partition *p, enum election_strategy strategy)
{
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        bool wanted = true;
        if (strategy == ELECT_OFFLINE || strategy == ELECT_UNCLEAN) {
            wanted = replica_is_online(&c->ctx, p, id);
        } else if (strategy == ELECT_REASSIGN) {
            wanted = !broker_ids_contain(p->removing, id);
        }
        if (wanted) {
            batch_leader_and_isr(c, p, id, false);
        }
    }
}

struct election {
    enum election_strategy strategy;
    GPtrArray *elected;
};

/* The state with a leader, if there can be one. Without a state node there is nothing to go on from. */
static bool elect_now(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *arg)
{
    const struct election *x = arg;
    bool allowed = x->strategy == ELECT_UNCLEAN, failed = rc != ZOK, unclean;
    struct leader_and_isr next;
    if (!failed && x->strategy == ELECT_OFFLINE && needs_unclean_election(c, p, l->isr)) {
        allowed = unclean_election_allowed(c, p->topic->ref->name, &failed);
    }
    if (failed || partition_waits_for(c, p, l->leader) ||
            !elect_leader(c, p, l, x->strategy, allowed, &next, &unclean)) {
        return false;
    }
    if (unclean && partition_has_messages(c, p)) {
        g_autofree char *path = partition_state_path(p);
        complain(c, EPERM, path, "unclean election of broker %d refused: messages would be lost", next.leader);
        leader_and_isr_clear(&next);
        return false;
    }
    c->metrics.unclean_leader_elections += unclean;
    if (unclean) {
        emit(c, "partition %s-%d unclean election of %d", p->topic->ref->name, p->id, next.leader);
    }
    leader_and_isr_clear(l);
    *l = next;
    return true;
}

static void elected_now(struct controller *c, struct partition *p, struct leader_and_isr *l, void *arg)
{
    const struct election *x = arg;
    c->metrics.leader_elections++;
    partition_take_leadership(c, p, l);
    send_to_recipients(c, p, x->strategy);
    partition_change_state(c, p, PARTITION_ONLINE);
    if (x->elected) {
        g_ptr_array_add(x->elected, p);
    }
}

void partitions_elect(struct controller *c, GPtrArray *partitions, enum election_strategy strategy, GPtrArray *elected)
{
    g_autoptr(GPtrArray) fresh = g_ptr_array_new();
    g_autoptr(GPtrArray) existing = g_ptr_array_new();
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        if (partition_may_change_state(c, p, PARTITION_ONLINE)) {
            g_ptr_array_add(p->status == PARTITION_NEW ? fresh : existing, p);
        }
    }
    g_autoptr(GPtrArray) adopted = g_ptr_array_new();
    partitions_create(c, fresh, adopted);
    isr_cleanup(c, adopted);
    g_ptr_array_extend(existing, adopted, NULL, NULL);
    for (guint i = 0; i < fresh->len; i++) {
        struct partition *p = fresh->pdata[i];
        if (elected && p->status == PARTITION_ONLINE) {
            g_ptr_array_add(elected, p);
        }
    }
    struct election x = {strategy, elected};
    rewrite_partition_states(c, existing, &(struct rewrite){elect_now, elected_now, &x});
    batch_send(c);
}

static void add_waiting(struct topic *t, GPtrArray *waiting)
{
    for (guint i = 0; t && !deletion_decides(t) && i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        if (p->status == PARTITION_NEW || p->status == PARTITION_OFFLINE) {
            g_ptr_array_add(waiting, p);
        }
    }
}

size_t partitions_trigger_online(struct controller *c, const char *topic)
{
    g_autoptr(GPtrArray) waiting = g_ptr_array_new();
    if (topic) {
        add_waiting(context_topic(&c->ctx, topic), waiting);
    } else if (c->ctx.n_waiting) {
        g_autoptr(GPtrArray) topics = context_topics(&c->ctx);
        for (guint i = 0; i < topics->len; i++) {
            add_waiting(topics->pdata[i], waiting);
        }
    }
    g_autoptr(GPtrArray) elected = g_ptr_array_new();
    partitions_elect(c, waiting, ELECT_OFFLINE, elected);
    return elected->len;
}

void partition_machine_startup(struct controller *c)
{
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        partition_set_status(&c->ctx, p, partition_first_status(&c->ctx, p));
    }
    partitions_trigger_online(c, NULL);
}
