/* ISR members that are no replicas. A controller that dies in the middle of a reassignment leaves them, and the next
 * one takes them out in a new epoch. As in Kafka, those that an edit by hand has left stay. */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"
#include "controller/kafka/lookup.h"

/* If no replica is in sync, only the others have the data, and they stay. */
static bool any_to_expel(const struct partition *p, const struct broker_ids *isr)
{
    return broker_ids_overlap(isr, p->replicas) && !broker_ids_within(isr, p->replicas);
}

static bool isr_has_non_replicas(const struct partition *p)
{
    return p->has_leadership && any_to_expel(p, p->leadership.isr);
}

/* The state without them, in the next epoch. */
static void expel(struct controller *c, const struct partition *p, struct leader_and_isr *l)
{
    struct broker_ids *all = l->isr, *strangers = context_without(&c->ctx, all, p->replicas);
    l->isr = context_without(&c->ctx, all, strangers);
    broker_ids_unref(strangers);
    broker_ids_unref(all);
    l->leader = broker_ids_contain(p->replicas, l->leader) ? l->leader : LEADER_NONE;
    l->leader_epoch = next_leader_epoch(l->leader_epoch);
    l->controller_epoch = c->epoch;
}

/* ---- which, and when ---- */

struct expulsion {
    bool stop;         /* those that are out are told to delete their replica */
    GPtrArray *done;   /* partitions that were cleaned */
    GHashTable *moves; /* reassignment_targets() of the plan */
};

static bool expel_now(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *arg)
{
    const struct expulsion *x = arg;
    if (rc != ZOK || !any_to_expel(p, l->isr) || partition_has_messages(c, p)) {
        return false;
    }
    /* The members that a move has dropped are left by a controller that died, and not by an edit. */
    g_autofree char *name = partition_name(p->topic->ref->name, p->id);
    if (!g_hash_table_contains(x->moves, name)) {
        return false;
    }
    expel(c, p, l);
    return true;
}

static void expelled(struct controller *c, struct partition *p, struct leader_and_isr *l, void *arg)
{
    const struct expulsion *x = arg;
    const struct broker_ids *before = p->leadership.isr;
    for (uint32_t i = 0; x->stop && i < before->n; i++) {
        if (!broker_ids_contain(p->replicas, before->id[i])) {
            batch_stop_replica(c, p, before->id[i], true);
        }
    }
    partition_take_leadership(c, p, l);
    g_ptr_array_add(x->done, p);
}

static GPtrArray *expel_from(struct controller *c, GPtrArray *partitions, bool stop)
{
    g_autoptr(Bytes) plan = NULL;
    if (partitions->len > 0) {
        c->env.get(c->env.ctx, REASSIGN_PARTITIONS, &plan, NULL);
    }
    g_autoptr(GHashTable) moves = reassignment_targets(plan);
    struct expulsion x = {stop, g_ptr_array_new(), moves};
    rewrite_partition_states(c, partitions, &(struct rewrite){expel_now, expelled, &x});
    return x.done;
}

/* Tells the replicas. If the leader was taken out, the partition is offline. */
static void tell(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GPtrArray) leaderless = g_ptr_array_new();
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        batch_leader_and_isr_all(c, p, p->replicas, false);
        if (p->leadership.leader == LEADER_NONE) {
            g_ptr_array_add(leaderless, p);
        }
    }
    partitions_change_state(c, leaderless, PARTITION_OFFLINE);
}

static GPtrArray *find_all(struct controller *c)
{
    GPtrArray *found = g_ptr_array_new();
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        if (isr_has_non_replicas(p)) {
            g_ptr_array_add(found, p);
        }
    }
    return found;
}

void isr_cleanup_startup(struct controller *c)
{
    g_autoptr(GPtrArray) all = find_all(c);
    G_GNUC_UNUSED g_autoptr(GPtrArray) done = expel_from(c, all, true);
}

void isr_cleanup_retry(struct controller *c)
{
    g_autoptr(GPtrArray) all = find_all(c);
    g_autoptr(GPtrArray) done = expel_from(c, all, true);
    tell(c, done);
}

void isr_cleanup(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GPtrArray) with = g_ptr_array_new();
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        if (!deletion_decides(p->topic) && isr_has_non_replicas(p)) {
            g_ptr_array_add(with, p);
        }
    }
    g_autoptr(GPtrArray) done = expel_from(c, with, false);
    tell(c, done);
}
