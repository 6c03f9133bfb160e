#include "controller/readers/message_ages.h"

#include <errno.h>
#include "controller/readers/empty_searches.h"

/* Returns an inventory with a copy of each partition in which a group lags. */
static struct inventory find_lagging(struct query *q, const group_list *groups, int64_t time_ms)
{
    struct inventory v = {0};
    g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL), indexes = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (g, *groups) {
        WIRE_FOREACH (offset, g->offsets) {
            if (!group_partition_lags(offset) || !g_hash_table_add(seen, (gpointer)offset->log))
                continue;
            if (!g_hash_table_contains(indexes, offset->topic)) {
                g_hash_table_insert(indexes, (char *)offset->topic, GINT_TO_POINTER(v.topics.n));
                wire_add(q->memory, v.topics)->name = offset->topic;
            }
            struct topic_info *t = &v.topics.items[GPOINTER_TO_INT(g_hash_table_lookup(indexes, offset->topic))];
            struct partition_info *p = wire_add(q->memory, t->partitions);
            *p = *offset->log;
            p->time_ms = time_ms;
        }
    }
    inventory_sort(&v);
    return v;
}

/* ---- commits before the start ---- */

static bool is_before_start(const struct group_partition *offset)
{
    return group_partition_lags(offset) && offset->log->start > offset->committed;
}

static bool has_commit_before_start(const struct group *g)
{
    WIRE_FOREACH (offset, g->offsets)
        if (is_before_start(offset))
            return true;
    return false;
}

/* Other groups share the partition, so this group gets a copy. */
static void forget_starts(struct query *q, const struct group *g)
{
    WIRE_FOREACH (offset, g->offsets) {
        if (!is_before_start(offset))
            continue;
        struct partition_info *copy = arena_alloc(q->memory, sizeof *copy);
        *copy = *offset->log;
        copy->start = UNKNOWN;
        offset->log = copy;
    }
}

/* Kafka Streams deletes messages as soon as it has committed them. So only a commit that was read after the start shows
 * that messages were lost. */
static void read_commits_again(struct query *q, const group_list *groups)
{
    group_list again = {0};
    WIRE_FOREACH (g, *groups)
        if (has_commit_before_start(g))
            *wire_add(q->memory, again) = (struct group){
                    .id = g->id, .name = g->name, .type = g->type, .coordinator = g->coordinator, .view = g->view};
    if (again.n == 0)
        return;
    q->reader->describe_groups(q, &again, /* offsets= */ true);
    WIRE_FOREACH (g, again) {
        WIRE_FOREACH (now, g->offsets) {
            struct group_partition *offset = group_find_offset(groups_find(groups, g->id), now->topic, now->partition);
            if (offset && is_before_start(offset))
                offset->committed = CLAMP(now->committed, offset->committed, offset->end);
        }
        if (q->failure.err != 0 && !g->offsets_fetched)
            forget_starts(q, groups_find(groups, g->id));
    }
}

/* ---- the whole ---- */

void read_message_ages(struct query *q, const group_list *groups, int64_t time_ms)
{
    struct failure earlier = query_take_failure(q);
    struct inventory v = find_lagging(q, groups, time_ms);
    const unsigned which = OFFSET_START | OFFSET_STABLE | OFFSET_AT_TIME;
    q->reader->offsets(q, &v, which);
    if (q->failure.err == EBUSY) { /* A new leader tells no offsets until its followers have fetched from it. */
        query_take_failure(q);
        query_pause(2);
        q->reader->offsets(q, &v, which);
    }
    struct failure own = query_take_failure(q);
    correct_empty_searches(q, &v);
    query_take_failure(q);
    WIRE_FOREACH (g, *groups)
        WIRE_FOREACH (offset, g->offsets)
            if (group_partition_lags(offset))
                offset->log = topic_partition_info(inventory_topic(&v, offset->topic), offset->partition);
    read_commits_again(q, groups);
    if (earlier.err != 0 || own.err != 0)
        q->failure = earlier.err != 0 ? earlier : own;
}
