#include "controller/admin/readers/message_ages.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/readers/empty_searches.h"
#include "controller/admin/readers/log_settings.h"
#include "controller/admin/readers/unread_offsets.h"

/* A search for this time finds the first message that has a timestamp. */
enum { EARLIEST_TIME_MS = 1 };

typedef WIRE_ARRAY(struct group_partition *) partition_list;

/* ---- one search ---- */

/* Groups can have ends from different readings, and the latest one comes first. */
static int compare_partitions(const void *a, const void *b)
{
    const struct group_partition *x = *(struct group_partition *const *)a, *y = *(struct group_partition *const *)b;
    int order = strcmp(x->topic, y->topic);
    if (order == 0)
        order = id_compare(&x->partition, &y->partition);
    return order != 0 ? order : (x->end < y->end) - (x->end > y->end);
}

/* Returns an inventory that has each of these partitions once. */
static struct inventory prepare_search(struct query *q, partition_list list, int64_t time_ms)
{
    struct inventory v = {0};
    struct topic_info *t = NULL;
    WIRE_SORT(list, compare_partitions);
    WIRE_FOREACH (item, list) {
        const struct group_partition *wanted = *item;
        if (!t || strcmp(t->name, wanted->topic) != 0) {
            t = wire_add(q->memory, v.topics);
            *t = (struct topic_info){.name = wanted->topic, .settings = *wanted->settings};
        }
        if (topic_partition_info(t, wanted->partition))
            continue;
        struct partition_info *p = add_partition(q, t, wanted->partition);
        p->leader = wanted->log->leader;
        p->end = wanted->end;
        p->last_write_ms = wanted->log->last_write_ms;
        p->hides_newest = wanted->log->hides_newest;
        p->time_ms = MAX(time_ms, EARLIEST_TIME_MS);
    }
    return v;
}

static struct inventory search(struct query *q, partition_list list, int64_t time_ms, unsigned more_offsets)
{
    struct inventory v = prepare_search(q, list, time_ms);
    struct failure failure = query_take_failure(q);
    const unsigned which = OFFSET_START | OFFSET_AT_TIME | more_offsets;
    q->reader->offsets(q, &v, which);
    if (q->failure.err == EBUSY) { /* A new leader tells no offsets until its followers have fetched from it. */
        query_take_failure(q);
        query_pause(2);
        q->reader->offsets(q, &v, which);
    }
    if (failure.err == 0)
        failure = q->failure;
    query_take_failure(q);
    correct_empty_searches(q, &v);
    if (failure.err != 0)
        q->failure = failure;
    return v;
}

static struct partition_info *result_for(const struct inventory *v, const struct group_partition *p)
{
    return topic_partition_info(inventory_topic(v, p->topic), p->partition);
}

/* ---- the oldest message ---- */

/* If the search has found nothing although the messages have timestamps, they are all old. On a compacted topic, a
 * search for an age of --ignore can still end in an empty segment, and only the oldest message reveals that. */
static bool needs_oldest(const struct group_partition *p)
{
    bool all_are_old = p->log->found_ms < 0 && p->log->last_write_ms >= 0;
    if (all_are_old && !p->settings->is_compacted)
        return false;
    return p->log->search_has_missed || count_older(p, p->log) > 0;
}

static void search_oldest(struct query *q, partition_list list, const struct inventory *logs)
{
    const struct inventory v = search(q, list, EARLIEST_TIME_MS, 0);
    FOREACH_PARTITION (t, found, &v) {
        struct partition_info *log = topic_partition_info(inventory_topic(logs, t->name), found->id);
        if (found->at_time < 0 || found->start < 0) {
            log->at_time = UNKNOWN;
            continue;
        }
        log->start = found->start;
        if (found->found_ms >= 0 && !found->search_has_missed)
            log->oldest_ms = found->found_ms;
        else if (found->found_ms < 0 && log->found_ms < 0)
            log->oldest_ms = NO_TIMESTAMPS;
    }
}

/* In Tiered Storage, this search downloads from the oldest segment. Such a topic is not compacted, so one partition
 * that begins with an old message is taken to show that its producers set timestamps. */
static void read_oldest(struct query *q, partition_list lagging, const struct inventory *logs)
{
    partition_list first = {0}, rest = {0};
    g_autoptr(GHashTable) samples = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (p, lagging) {
        if (!needs_oldest(*p) || g_hash_table_contains(samples, (*p)->topic))
            continue;
        *wire_add(q->memory, first) = *p;
        if ((*p)->settings->is_tiered)
            g_hash_table_insert(samples, (char *)(*p)->topic, *p);
    }
    search_oldest(q, first, logs);
    WIRE_FOREACH (p, lagging) {
        const struct group_partition *sample = g_hash_table_lookup(samples, (*p)->topic);
        if (sample && sample->log->oldest_ms >= sample->log->time_ms && needs_oldest(*p))
            *wire_add(q->memory, rest) = *p;
    }
    search_oldest(q, rest, logs);
}

/* ---- the whole ---- */

bool read_message_ages(struct query *q, const group_list *groups, int64_t time_ms)
{
    partition_list lagging = {0};
    bool has_suspect = false;
    WIRE_FOREACH (g, *groups)
        WIRE_FOREACH (p, g->offsets)
            if ((p->is_unowned || group_commit_is_judged(g, p)) && group_partition_lags(p))
                *wire_add(q->memory, lagging) = p;
    const struct inventory v = search(q, lagging, time_ms, OFFSET_STABLE);
    WIRE_FOREACH (item, lagging) {
        struct group_partition *p = *item;
        p->log = result_for(&v, p);
        p->settings = &inventory_topic(&v, p->topic)->settings;
        has_suspect |= count_older(p, p->log) > 0 || count_before_start(p) > 0 || p->log->search_has_missed;
    }
    if (has_suspect) {
        read_log_settings(q, &v);
        read_oldest(q, lagging, &v);
    }
    return has_suspect;
}

static int compare_limits(const void *a, const void *b)
{
    const struct group_partition *x = *(struct group_partition *const *)a, *y = *(struct group_partition *const *)b;
    return (x->limit_ms > y->limit_ms) - (x->limit_ms < y->limit_ms);
}

void read_ages_at_limits(struct query *q, const group_list *groups, int64_t now_ms)
{
    partition_list all = {0};
    WIRE_FOREACH (g, *groups)
        WIRE_FOREACH (p, g->offsets)
            if (p->limit_ms > 0)
                *wire_add(q->memory, all) = p;
    WIRE_SORT(all, compare_limits);
    for (int32_t next = 0; next < all.n;) {
        partition_list same = {.items = all.items + next};
        int64_t limit_ms = all.items[next]->limit_ms;
        for (; next < all.n && all.items[next]->limit_ms == limit_ms; next++)
            same.n++;
        const struct inventory v = search(q, same, now_ms - limit_ms, 0);
        WIRE_FOREACH (p, same)
            (*p)->at_limit = result_for(&v, *p);
    }
}
