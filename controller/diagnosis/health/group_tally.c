#include "controller/diagnosis/health/group_tally.h"

#include <inttypes.h>
#include <string.h>
#include "controller/admin/readers/group_barrier.h"

/* The search by time stops at the first message that is not old. One from the future stops it for a long time. */
static bool has_future_message(const struct snapshot *s, const struct group_partition *p)
{
    return group_partition_lags(p) && p->log->found_ms > s->now_ms + s->max_lag_ms;
}

int64_t count_old(const struct snapshot *s, const struct group_partition *p)
{
    int64_t old = count_older(p, p->log);
    return old == 0 && has_future_message(s, p) ? UNKNOWN : old;
}

/* ---- what is unknown ---- */

static const char *failure_of(const struct snapshot *s)
{
    return s->groups_failure ? s->groups_failure : "a broker has left it out of its response";
}

const char *why_partition_unknown(const struct snapshot *s, const struct group_partition *p)
{
    const char *why = why_ages_are_unknown(p, p->log);
    if (p->log && p->log->leader < 0)
        why = "it has no leader";
    else if (count_beyond_end(p) > 0)
        why = "its commit lies beyond its end";
    else if (!why && p->log && has_future_message(s, p))
        why = arena_format(s->memory,
                "offset %" PRId64 " has a timestamp in the future, which hides the age of the lag", p->log->at_time);
    return arena_format(s->memory, "%s-%d: %s", p->topic, p->partition, why ? why : failure_of(s));
}

const char *why_group_unknown(const struct snapshot *s, const struct group *g)
{
    if (!g->state)
        return failure_of(s);
    return g->view == VIEW_MAY_BE_STALE ? arena_format(s->memory, STALE_COORDINATOR, g->coordinator) : NULL;
}

/* ---- the sum ---- */

/* Without its lag, a share group has only a start offset, and may have acknowledged later messages. */
static bool is_upper_bound(const struct snapshot *s, const struct group *g, const struct group_partition *p)
{
    bool may_be_compacted = p->settings->is_compacted || !p->settings->are_known;
    return s->may_have_transactions || may_be_compacted || (g->type == GROUP_SHARE && p->lag < 0);
}

struct tally tally_group(struct judging *j, const struct group *g, offset_counter *count)
{
    const struct snapshot *s = j->snapshot;
    struct tally tally = {.doubt = why_group_unknown(s, g)};
    if (tally.doubt)
        return tally;
    WIRE_FOREACH (p, g->offsets) {
        int64_t n = count(s, g, p);
        bool may_hide_more = n > 0 && j->rule->has_ages && has_future_message(s, p);
        if ((n == UNKNOWN || may_hide_more) && !tally.doubt)
            tally.doubt = why_partition_unknown(s, p);
        if (n <= 0)
            continue;
        tally.partitions++;
        tally.in_all = add_saturating(tally.in_all, n);
        tally.is_upper_bound |= is_upper_bound(s, g, p);
        tally.exceeds_age |= !j->rule->has_ages || count_older(p, p->at_limit) != 0;
        if (n > tally.in_worst) {
            tally.worst = p;
            tally.in_worst = n;
        }
    }
    return tally;
}

/* ---- topics ---- */

/* A commit of 0 does not show that the group reads the topic. */
const char *find_current_topic(const struct snapshot *s, const struct group *g)
{
    const char *topic = NULL;
    bool has_read = false, keeps_up = false;
    WIRE_FOREACH (p, g->offsets) {
        if (!group_commit_is_judged(g, p) && !p->is_unowned)
            continue;
        if (g_strcmp0(topic, p->topic) != 0) {
            if (has_read && keeps_up)
                break;
            topic = p->topic;
            has_read = false;
            keeps_up = true;
        }
        has_read |= p->committed > 0;
        keeps_up &= count_old(s, p) == 0 && count_before_start(p) == 0 && count_beyond_end(p) == 0;
    }
    return has_read && keeps_up ? topic : NULL;
}
