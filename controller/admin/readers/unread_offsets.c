#include "controller/admin/readers/unread_offsets.h"

#include <string.h>

#define CONSOLE_CONSUMER "console-consumer-"

/* ---- which partitions are judged ---- */

static bool is_generated_by_console(const struct group *g)
{
    if (!g_str_has_prefix(g->id, CONSOLE_CONSUMER))
        return false;
    const char *number = g->id + strlen(CONSOLE_CONSUMER);
    return *number != '\0' && number[strspn(number, "0123456789")] == '\0';
}

bool group_is_rebalancing(const struct group *g)
{
    return g->members.n > 0 && (g->assignments_hidden || strcmp(g->state, "Stable") != 0);
}

/* A classic group can be rebalancing before its first member has joined. A share group usually begins at the end. */
bool group_awaits_consumer(const struct group *g)
{
    if (!g->state || g->members.n > 0 || g_str_has_suffix(g->state, "Rebalance"))
        return false;
    return g->type != GROUP_SHARE && !is_generated_by_console(g);
}

/* A stable group keeps its commits in the topics that it no longer reads. */
bool group_commit_is_judged(const struct group *g, const struct group_partition *p)
{
    if (p->committed < 0 || p->is_deleted)
        return false;
    if (g->members.n == 0)
        return !is_generated_by_console(g);
    return p->is_assigned || group_is_rebalancing(g);
}

/* ---- counting ---- */

/* Kafka stores a share group's start offset only now and then, so its lag tells more. */
int64_t first_unread(const struct group_partition *p)
{
    if (p->end < 0)
        return UNKNOWN;
    if (p->committed < 0)
        return p->is_unowned ? p->start : UNKNOWN;
    return p->lag < 0 ? p->committed : MAX(p->committed, p->end - p->lag);
}

static int64_t beyond_marker(int64_t offsets)
{
    return offsets > 1 ? offsets : 0;
}

bool group_partition_lags(const struct group_partition *p)
{
    return first_unread(p) >= 0 && beyond_marker(p->end - first_unread(p)) > 0;
}

int64_t count_beyond_end(const struct group_partition *p)
{
    if (p->end < 0)
        return UNKNOWN;
    return p->committed > p->end ? p->committed - p->end : 0;
}

int64_t count_before_start(const struct group_partition *p)
{
    if (!group_partition_lags(p))
        return first_unread(p) < 0 ? UNKNOWN : 0;
    return p->log->start < 0 ? UNKNOWN : beyond_marker(p->log->start - first_unread(p));
}

/* A search by time passes older messages, but also those without a timestamp, and offsets that have been compacted. */
static int64_t count_passed(const struct group_partition *p, const struct partition_info *search)
{
    return beyond_marker(search->at_time - MAX(first_unread(p), search->start));
}

static bool has_result(const struct partition_info *search)
{
    return search && search->start >= 0 && search->at_time >= 0;
}

const char *why_ages_are_unknown(const struct group_partition *p, const struct partition_info *search)
{
    if (!group_partition_lags(p) || !has_result(search))
        return NULL;
    if (search->is_guess)
        return "a clone knows only the time of the newest message";
    int64_t oldest_ms = p->log->oldest_ms;
    bool is_compacted = p->settings->is_compacted;
    if (search->search_has_missed) {
        bool has_older = oldest_ms != UNKNOWN && oldest_ms < search->time_ms;
        bool is_explained = is_compacted || search->start > 0;
        return has_older || !is_explained ? "Kafka's search by time ends in a segment without timestamps" : NULL;
    }
    if (count_passed(p, search) == 0 || oldest_ms < search->time_ms)
        return NULL;
    if (oldest_ms == NO_TIMESTAMPS)
        return "no message has a timestamp, so the age of the lag is unknown";
    return is_compacted ? NULL : "the first unread offsets have no timestamp, or have been compacted";
}

int64_t count_older(const struct group_partition *p, const struct partition_info *search)
{
    if (!group_partition_lags(p))
        return first_unread(p) < 0 ? UNKNOWN : 0;
    if (!has_result(search) || why_ages_are_unknown(p, search))
        return UNKNOWN;
    return p->log->oldest_ms >= search->time_ms ? 0 : count_passed(p, search);
}
