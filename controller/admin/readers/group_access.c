#include "controller/admin/readers/group_access.h"

#include <errno.h>
#include "controller/admin/readers/broker_reads.h"

/* Asks the leader of some partition for that partition's log, and returns the request. Returns NULL if the tree shows
 * no partition with a running leader. */
static Request *request_one_log(struct query *q)
{
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    for (guint k = 0; topics && k < topics->len; k++) {
        struct leader_and_isr state;
        if (!lookup_partition_state(q->tree, topics->pdata[k], 0, &state))
            continue;
        int32_t leader = state.leader;
        leader_and_isr_clear(&state);
        if (!lookup_is_registered(q->tree, leader) || lookup_topic_is_marked(q->tree, topics->pdata[k]))
            continue;
        return broker_ask_logs(q, leader, topics->pdata[k], &(int32_t){0}, 1);
    }
    return NULL;
}

/* Before Kafka 2.8, DescribeCluster cannot report the user's permissions, so this tries DescribeLogDirs, which needs
 * the same permission. Redpanda refuses that by returning empty log dirs, so the request names a log that exists. */
static bool may_describe_log_dirs(struct query *q, int32_t broker)
{
    Request *of_one = request_one_log(q);
    const struct DescribeLogDirsResponse *r = query_response(q, of_one ? of_one : broker_ask_log_dirs(q, broker));
    if (!r || log_dirs_error(r) != KERR_NONE)
        return false;
    WIRE_FOREACH (dir, r->Results)
        if (!of_one || dir->ErrorCode != KERR_NONE || dir->Topics.n > 0)
            return true;
    return false;
}

void check_may_list_groups(struct query *q, Request *i)
{
    const struct DescribeClusterResponse *r = request_wait(i);
    bool told = r && r->ErrorCode == KERR_NONE && r->ClusterAuthorizedOperations != INT32_MIN;
    if (told ? !((uint32_t)r->ClusterAuthorizedOperations & 1U << OPERATION_DESCRIBE)
             : !may_describe_log_dirs(q, i->broker))
        query_fail(q, EACCES,
                "Kafka hides groups from a user without the Describe permission on the cluster; "
                "a group that this user may describe can be read by name: cat .state/groups/GROUP/offsets");
}
