/* Offline partitions of a KRaft cluster. KRaft empties the ISR and lists the eligible leaders (ELR) separately. A
 * ZooKeeper-mode controller needs the last member in the ISR, to elect it when it returns. */
#include "controller/program/clone/clone_core.h"
#include "controller/kafka/json.h"
#include "fs/tree/path.h"

static const struct bytes *child_data(const struct clone *c, const char *parent, const char *name)
{
    g_autofree char *path = path_join(parent, name);
    struct znode *n = mirror_find(c->original, path);
    return n ? znode_data(n) : NULL;
}

static bool is_listed(const cJSON *partition, const char *list, int32_t broker)
{
    const cJSON *item;
    int64_t id;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(partition, list))
    {
        if (json_integer(item, broker, broker, &id))
            return true;
    }
    return false;
}

/* A dead broker comes first, so that the partition stays offline. */
static int32_t last_in_sync(const struct clone *c, const struct partition_assignment *p, const cJSON *extra)
{
    int32_t best = LEADER_NONE;
    int best_rank = -1;
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        g_autofree char *name = g_strdup_printf("%d", id);
        int rank = 8 * !child_data(c, "/brokers/ids", name) + 4 * is_listed(extra, "eligibleLeaderReplicas", id) +
                   2 * is_listed(extra, "lastKnownElr", id) + !broker_ids_contain(p->adding, id);
        if (rank > best_rank) {
            best = id;
            best_rank = rank;
        }
    }
    return best;
}

static int32_t find_member(const struct clone *c, const char *path)
{
    g_autofree char *topic = path_component(path, 2), *partition = path_component(path, 4);
    struct topic_assignment *a;
    int32_t number;
    if (!path_number(partition, &number) || !topic_assignment_decode(child_data(c, "/brokers/topics", topic), &a, NULL))
        return LEADER_NONE;
    const struct partition_assignment *p = topic_assignment_find(a, number);
    const struct bytes *data = child_data(c, "/kraft/topics", topic);
    cJSON *extra = data ? json_parse(data->data, data->len, NULL) : NULL;
    int32_t member = p ? last_in_sync(c, p, cJSON_GetObjectItemCaseSensitive(extra, partition)) : LEADER_NONE;
    cJSON_Delete(extra);
    topic_assignment_free(a);
    return member;
}

struct bytes *clone_partition_state(struct clone *c, const char *path, struct bytes *data)
{
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    if (!leader_and_isr_decode(data, &state, NULL) || state.isr->n > 0)
        return bytes_ref(data);
    int32_t member = state.leader >= 0 ? state.leader : find_member(c, path);
    if (member == LEADER_NONE)
        return bytes_ref(data);
    clone_leave_out(c, "empty ISRs; one replica stays in the ISR, and leads when its broker starts", path);
    broker_ids_unref(state.isr);
    state.isr = broker_ids_new(&member, 1);
    return leader_and_isr_encode(&state);
}
