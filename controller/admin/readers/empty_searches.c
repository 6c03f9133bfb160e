#include "controller/admin/readers/empty_searches.h"

#include <errno.h>

static bool found_nothing(const struct partition_info *p)
{
    return p->start >= 0 && p->at_time > p->start && p->found_ms < 0;
}

static bool has_unfound_message(const struct partition_info *p)
{
    return found_nothing(p) && p->last_write_ms >= p->time_ms;
}

static struct inventory select_partitions(
        struct query *q, const struct inventory *v, bool (*test)(const struct partition_info *))
{
    struct inventory selected = {0};
    WIRE_FOREACH (t, v->topics) {
        struct topic_info copy = {.name = t->name, .settings = t->settings};
        WIRE_FOREACH (p, t->partitions)
            if (test(p))
                *wire_add(q->memory, copy.partitions) = *p;
        if (copy.partitions.n > 0)
            *wire_add(q->memory, selected.topics) = copy;
    }
    return selected;
}

static bool needs_last_write(const struct partition_info *p)
{
    return found_nothing(p) && p->last_write_ms == UNKNOWN;
}

/* The second search rules out that the newest message has only just arrived. */
void correct_empty_searches(struct query *q, const struct inventory *v)
{
    if (!q->kind.remote_brokers || q->failure.err != 0)
        return;
    struct inventory empty = select_partitions(q, v, needs_last_write);
    q->reader->offsets(q, &empty, OFFSET_LAST_WRITE);
    bool is_too_old = q->failure.err == EOPNOTSUPP;
    if (q->failure.err != ETIMEDOUT && q->failure.err != EBUSY) /* The cluster may not offer this timestamp. */
        query_take_failure(q);
    FOREACH_PARTITION (t, p, &empty) {
        p->search_is_unchecked = is_too_old && p->last_write_ms == UNKNOWN;
        *topic_partition_info(inventory_topic(v, t->name), p->id) = *p;
    }
    struct inventory doubtful = select_partitions(q, v, has_unfound_message);
    FOREACH_PARTITION (t, p, &doubtful)
        p->at_time = UNKNOWN;
    q->reader->offsets(q, &doubtful, OFFSET_START | OFFSET_STABLE | OFFSET_AT_TIME);
    FOREACH_PARTITION (t, p, &doubtful) {
        if (found_nothing(p)) {
            p->at_time = p->start;
            p->search_has_missed = true;
            p->found_ms = p->last_write_ms;
        }
        *topic_partition_info(inventory_topic(v, t->name), p->id) = *p;
    }
}
