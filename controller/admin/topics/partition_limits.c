#include "controller/admin/topics/partition_limits.h"

#include <errno.h>
#include "controller/kafka/lookup.h"
#include "fs/base/units.h"

/* These memory estimates are a fifth above the measurements in docs/reference/limits.md, because a cluster that fills
 * its memory completely cannot start again. A new partition needs extra memory until the brokers have created it. */
enum { BYTES_PER_PARTITION = 850, BYTES_PER_REPLICA = 240, BYTES_PER_NEW_PARTITION = 500 };
enum { MAX_ADDED = 1000000 };

char *partitions_why_too_many(int32_t count)
{
    if (count <= MAX_TOPIC_PARTITIONS)
        return NULL;
    return g_strdup_printf("a topic has at most %d partitions here", MAX_TOPIC_PARTITIONS);
}

/* Returns the topic's size after the write. It ignores an impossible count and limits the factor to the number of
 * brokers, so that such a value gets its own error later, instead of one about memory. */
static struct topic_size wanted_size(const struct admin *a, const struct create_topic *topic, struct topic_size now)
{
    g_autoptr(TopicAssignment) assignment = NULL;
    if (topic_assignment_decode(topic->assignment, &assignment, NULL))
        return topic_size_of(assignment);
    if (topic->partitions <= now.partitions || topic->partitions > MAX_TOPIC_PARTITIONS)
        return now;
    int64_t factor = topic->replication_factor;
    if (now.partitions > 0)
        factor = now.replicas / now.partitions;
    else if (factor == 0)
        factor = a->brokers.default_int(a->brokers.ctx, "default.replication.factor", 1);
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    return (struct topic_size){topic->partitions, topic->partitions * CLAMP(factor, 0, (int64_t)brokers->len)};
}

bool partitions_refuse_excess(const struct admin *a, const struct create_topic *topics, size_t n, struct plan *plan)
{
    int64_t added = 0; /* A count that is too high for one topic is left out, because it gets its own error later. */
    for (size_t i = 0; i < n; i++)
        if (topics[i].partitions > 0 && topics[i].partitions <= MAX_TOPIC_PARTITIONS)
            added += MAX(topics[i].partitions - topic_index_size(a->topics, topics[i].name).partitions, 0);
    if (added > MAX_ADDED) {
        plan_refuse(plan, EINVAL, "nothing was changed: at most %d partitions can be added at once", MAX_ADDED);
        return true;
    }
    if (!a->memory_limit)
        return false;
    const struct topic_size before = topic_index_size(a->topics, NULL);
    struct topic_size after = before;
    for (size_t i = 0; i < n; i++) {
        const struct topic_size now = topic_index_size(a->topics, topics[i].name);
        const struct topic_size wanted = wanted_size(a, &topics[i], now);
        after.partitions += wanted.partitions - now.partitions;
        after.replicas += wanted.replicas - now.replicas;
    }
    if (after.partitions <= before.partitions)
        return false;
    int64_t needed = after.partitions * BYTES_PER_PARTITION + after.replicas * BYTES_PER_REPLICA;
    needed += (after.partitions - before.partitions) * BYTES_PER_NEW_PARTITION;
    uint64_t limit = a->memory_limit();
    if ((uint64_t)needed <= limit)
        return false;
    g_autofree char *count = units_count(after.partitions), *need = units_rounded_size(needed);
    g_autofree char *room = units_rounded_size((int64_t)limit);
    plan_refuse(plan, ENOMEM,
            "nothing was changed: the cluster would have %s partitions, which need about %s of memory, and kafkafs "
            "may use %s for them. Use fewer partitions, or raise the limit of ulimit or of the container",
            count, need, room);
    return true;
}
