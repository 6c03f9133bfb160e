/* Finds one group by its name, without listing all groups. This can show that a group exists, but never that it is
 * absent. */
#include <string.h>
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/offsets_topic.h"

static Request *ask_about(struct query *q, int32_t broker, const char *id)
{
    return query_send(q, broker, group_probe_request(&id, 1));
}

/* Returns the partition's leader if all brokers that respond name the same one, and otherwise -1. They must agree
 * because a broker that was cut off from the cluster still answers as the coordinator. */
static int32_t agreed_leader(const GPtrArray *asked, int32_t partitions, int32_t partition)
{
    int32_t agreed = -1;
    for (guint k = 0; k < asked->len; k++) {
        const struct MetadataResponse *r = request_wait(asked->pdata[k]);
        if (!r)
            continue;
        int32_t leader = offsets_leader_in(r, partition);
        if (leader < 0 || r->Topics.items->Partitions.n != partitions || (agreed >= 0 && leader != agreed))
            return -1;
        agreed = leader;
    }
    return agreed;
}

/* To save a round trip, asks the leader that the tree names at once. If the brokers name another leader, asks that one
 * afterwards. */
static void ask_leader(
        struct query *q, const GArray *brokers, const partition_leaders *leaders, const char *id, GPtrArray *answers)
{
    g_autoptr(GPtrArray) asked = g_ptr_array_new();
    int32_t partition = group_offsets_partition(id, leaders->n);
    if (partition < 0)
        return;
    for (guint k = 0; k < brokers->len; k++)
        g_ptr_array_add(asked, offsets_topic_ask(q, g_array_index(brokers, int32_t, k)));
    Request *first = ask_about(q, leaders->items[partition], id);
    int32_t leader = agreed_leader(asked, leaders->n, partition);
    if (leader >= 0)
        g_ptr_array_add(answers, leader == first->broker ? first : ask_about(q, leader, id));
}

/* Returns the DescribeGroups requests to the brokers that can be the coordinator. */
static GPtrArray *ask_candidates(struct query *q, const char *id)
{
    GPtrArray *answers = g_ptr_array_new();
    g_autoptr(GArray) brokers = query_brokers(q);
    const partition_leaders leaders = offsets_leaders_in_tree(q);
    if (leaders.n > 0 && q->readers->service.group_hash == GROUP_HASH_KAFKA) {
        ask_leader(q, brokers, &leaders, id, answers);
        return answers;
    }
    for (guint k = 0; k < brokers->len; k++)
        g_ptr_array_add(answers, ask_about(q, g_array_index(brokers, int32_t, k), id));
    return answers;
}

/* Returns the group's type, or GROUP_UNKNOWN if this broker coordinates no group with this id. DescribeGroups knows
 * only classic groups, so the other types need further requests. */
static enum group_type type_at(struct query *q, Request *answer, const char *id)
{
    const struct DescribeGroupsResponse *r = request_wait(answer);
    const struct DescribeGroupsResponse_DescribedGroup *told = r && r->Groups.n == 1 ? r->Groups.items : NULL;
    if (!told || (told->ErrorCode != KERR_NONE && told->ErrorCode != KERR_GROUP_ID_NOT_FOUND))
        return GROUP_UNKNOWN;
    if (told->ErrorCode == KERR_NONE && strcmp(told->GroupState, "Dead") != 0)
        return GROUP_CLASSIC;
    return live_find_other_type(q, answer->broker, id);
}

bool live_find_group(struct query *q, const char *name, group_list *groups)
{
    g_autofree char *decoded = group_id_of(name);
    if (!decoded)
        return false;
    const char *id = query_format(q, "%s", decoded);
    g_autoptr(GPtrArray) answers = ask_candidates(q, id);
    for (guint k = 0; k < answers->len; k++) {
        Request *answer = answers->pdata[k];
        enum group_type type = type_at(q, answer, id);
        if (type == GROUP_UNKNOWN)
            continue;
        *groups = (group_list){0};
        struct group *g = groups_add(q->memory, groups, id);
        g->type = type;
        g->coordinator = answer->broker;
        live_remember_group(q, g);
        return true;
    }
    return false;
}
