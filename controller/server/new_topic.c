#include "controller/server/new_topic.h"
#include <string.h>
#include "controller/admin/topics/partition_limits.h"
#include "controller/kafka/lookup.h"

#define MAX_TOPIC_NAME 249

#define FAULT(call, error, ...) ((struct fault){KERR_##error, call_format(call, __VA_ARGS__)})
#define NO_FAULT ((struct fault){KERR_NONE, NULL})

struct fault fault_of_name(const struct call *call, const char *topic)
{
    if (!*topic)
        return FAULT(call, INVALID_TOPIC_EXCEPTION, "Topic name is invalid: the empty string is not allowed");
    if (strcmp(topic, ".") == 0 || strcmp(topic, "..") == 0)
        return FAULT(call, INVALID_TOPIC_EXCEPTION, "Topic name is invalid: '%s' is not allowed", topic);
    if (strlen(topic) > MAX_TOPIC_NAME)
        return FAULT(call, INVALID_TOPIC_EXCEPTION,
                "Topic name is invalid: the length of '%s' is longer than the max allowed length %d", topic,
                MAX_TOPIC_NAME);
    if (topic_name_why_bad(topic))
        return FAULT(call, INVALID_TOPIC_EXCEPTION,
                "Topic name is invalid: '%s' contains one or more characters other than ASCII alphanumerics, '.', '_' "
                "and '-'",
                topic);
    return NO_FAULT;
}

/* Topic.unifyCollisionChars, as a key of the call. */
static const char *collision_key(const struct call *call, const char *topic)
{
    return g_strdelimit((char *)call_format(call, "created %s", topic), ".", '_');
}

void reserve_topic_name(struct call *call, const char *topic)
{
    call_count(call, collision_key(call, topic));
}

struct fault fault_of_existing(const struct call *call, const char *topic)
{
    struct mirror *mirror = call->server->config.mirror;
    if (lookup_topic_is_marked(mirror, topic))
        return (struct fault){
                KERR_TOPIC_ALREADY_EXISTS, call_format(call, "Topic '%s' is marked for deletion.", topic)};
    if (lookup_topic_is_taken(mirror, topic))
        return (struct fault){KERR_TOPIC_ALREADY_EXISTS, call_format(call, "Topic '%s' already exists.", topic)};
    g_autofree char *other = topic_index_colliding(call->server->admin.topics, topic);
    if (other || call_counted(call, collision_key(call, topic)))
        return (struct fault){
                KERR_INVALID_TOPIC_EXCEPTION, call_format(call, "Topic '%s' collides with existing topics: %s", topic,
                                                      other ? other : "an earlier one of this request")};
    return (struct fault){0};
}

struct fault fault_of_config(const struct call *call, const char *key, const char *value)
{
    const struct config_def *def = config_def_find(config_release(&call->server->admin.dialect)->topic, key);
    if (!value)
        return FAULT(call, INVALID_CONFIG, "Null value not supported for topic configs: %s", key);
    if (!def)
        return FAULT(call, INVALID_CONFIG, "Unknown topic config name: %s", key);
    return NO_FAULT;
}

static bool has_duplicate(const struct broker_ids *ids)
{
    g_autofree int32_t *sorted = g_new(int32_t, ids->n + 1);
    memcpy(sorted, ids->id, ids->n * sizeof *sorted);
    qsort(sorted, ids->n, sizeof *sorted, id_compare);
    for (uint32_t i = 1; i < ids->n; i++)
        if (sorted[i] == sorted[i - 1])
            return true;
    return false;
}

struct fault fault_of_assignment(const struct call *call, const struct topic_assignment *a, guint first)
{
    for (guint i = first; i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        if (p->replicas->n != g_array_index(a->partitions, struct partition_assignment, 0).replicas->n)
            return FAULT(call, INVALID_REPLICA_ASSIGNMENT, "All partitions should have the same number of replicas");
        bool valid = p->replicas->n > 0;
        for (uint32_t k = 0; k < p->replicas->n; k++)
            valid &= p->replicas->id[k] >= 0;
        if (!valid)
            return FAULT(
                    call, INVALID_REPLICA_ASSIGNMENT, "Partition %d has no valid list of broker ids", p->partition);
        if (has_duplicate(p->replicas))
            return FAULT(
                    call, INVALID_REPLICA_ASSIGNMENT, "Duplicate replica assignment found: partition %d", p->partition);
    }
    for (guint i = 0; i < a->partitions->len; i++)
        if (g_array_index(a->partitions, struct partition_assignment, i).partition != (int32_t)i)
            return FAULT(
                    call, INVALID_REPLICA_ASSIGNMENT, "partitions should be a consecutive 0-based integer sequence");
    return NO_FAULT;
}

struct fault fault_of_total(const struct call *call, const struct create_topic *topics, int32_t n)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {.type = PLAN_TXN};
    bool is_refused = partitions_refuse_excess(&call->server->admin, topics, (size_t)n, &plan);
    return is_refused ? FAULT(call, POLICY_VIOLATION, "%s", plan.reason) : NO_FAULT;
}

bool topic_is_internal(const char *topic)
{
    return strcmp(topic, "__consumer_offsets") == 0 || strcmp(topic, "__transaction_state") == 0;
}

bool topic_id_is_set(const struct wire_uuid *id)
{
    return memcmp(id, &(struct wire_uuid){0}, sizeof *id) != 0;
}

bool topic_has_leaders(const struct broker_metadata *m, const char *topic, int32_t n)
{
    const struct topic_metadata *t = broker_metadata_find(m, topic);
    int32_t with_leader = 0;
    for (guint i = 0; t && i < t->partitions->len; i++)
        with_leader += ((const struct partition_state *)g_ptr_array_index(t->partitions, i))->leader >= 0;
    return with_leader >= n;
}

struct fault place_partitions(const struct call *call, struct topic_assignment *a, int32_t n, int32_t factor)
{
    g_autofree char *why = NULL;
    enum kafka_error error = admin_assign_replicas(&call->server->admin, call->broker_choice, a, n, factor, &why);
    return (struct fault){error, call_text(call, why)};
}
