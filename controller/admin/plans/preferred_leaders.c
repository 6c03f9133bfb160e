/* The plan for an election of preferred leaders. */
#include <errno.h>
#include "controller/admin/plans/replica_map.h"
#include "fs/base/explain.h"

int election_plan(struct draft *d)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.skips_deleted = true});
    if (err != 0)
        return err;
    const struct map_partition *unfit = NULL;
    unsigned n_unfit = 0;
    FOREACH_PLACED (p, &map) {
        __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
        if (!lookup_partition_state(d->tree, p->topic, p->was->partition, &state))
            return explain(EBUSY, &d->why, "the leader of %s-%d is unknown", p->topic, p->was->partition);
        /* The ISR of a partition without a leader names a replica that cannot lead. */
        if (p->n == 0 || p->on[0] >= map.n_up || state.leader < 0 ||
                !broker_ids_contain(state.isr, p->was->replicas->id[0])) {
            unfit = n_unfit++ == 0 ? p : unfit;
        } else if (state.leader != p->was->replicas->id[0]) {
            reassignment_add(d->entries, p->topic, p->was->partition, NULL);
        }
    }
    if (unfit)
        draft_warn(d,
                "the plan leaves out the partitions (%u) whose preferred replica is down or out of sync, such as %s-%d",
                n_unfit, unfit->topic, unfit->was->partition);
    return 0;
}
