/* Raises the leader epochs of partitions whose leader stays. */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

static bool raise_epoch(struct controller *c, struct partition *p, int rc, struct leader_and_isr *l, void *arg)
{
    if (rc != ZOK) {
        g_autofree char *path = partition_state_path(p);
        complain(c, zerr_errno(rc), path, "the leader epoch could not be raised%s",
                rc == ZNONODE ? "; to recreate the missing state, see .state/check" : "");
        return false;
    }
    l->leader_epoch = next_leader_epoch(l->leader_epoch);
    l->controller_epoch = c->epoch;
    return true;
}

static void raised(struct controller *c, struct partition *p, struct leader_and_isr *l, void *arg)
{
    partition_take_leadership(c, p, l);
    g_ptr_array_add(arg, p);
}

/* KafkaController.updateLeaderEpoch: followers and leader take notice of a changed replica list by a new epoch. The
 * bumped epoch goes into the cache, or UpdateMetadata would spread the old one (KAFKA-9212). */
void partitions_bump_leader_epoch(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GPtrArray) all = g_ptr_array_copy(partitions, NULL, NULL);
    g_ptr_array_set_size(partitions, 0);
    rewrite_partition_states(c, all, &(struct rewrite){raise_epoch, raised, partitions});
}

void partitions_renew(struct controller *c, GPtrArray *partitions)
{
    partitions_bump_leader_epoch(c, partitions);
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        batch_leader_and_isr_all(c, p, p->replicas, false);
    }
}
