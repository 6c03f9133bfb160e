/* The rules about consumers. A message is old if its timestamp is older than `max_lag_ms`. */
#include <inttypes.h>
#include <string.h>
#include "controller/diagnosis/health/group_tally.h"
#include "fs/base/units.h"

/* ---- from a tally to a problem ---- */

/* If the tally has no offsets although there may be some, this reports the group as unchecked. */
static bool check_tally(struct judging *j, const struct group *g, const struct tally *tally)
{
    if (!tally->worst && tally->doubt)
        add_unchecked(j, g->name, tally->doubt);
    return tally->worst != NULL;
}

static void add_for_group(struct judging *j, const struct group *g, const struct tally *tally, const char *detail)
{
    if (tally->partitions > 1)
        detail = arena_format(
                j->memory, "%s (%s affected)", detail, arena_counted(j->memory, tally->partitions, "partition"));
    if (tally->is_upper_bound)
        detail = arena_format(j->memory, "%s; " MAY_BE_NO_MESSAGES, detail);
    bool has_old_commit = !tally->worst->is_unowned && group_partition_lags(tally->worst);
    const char *current = has_old_commit ? find_current_topic(j->snapshot, g) : NULL;
    if (current)
        detail = arena_format(j->memory, "%s; the group is current in topic %s", detail, current);
    if (current && !tally->worst->is_assigned)
        detail = arena_format(j->memory, "%s, so it may no longer read %s", detail, tally->worst->topic);
    struct problem *p = add_problem(j, g->name, detail);
    p->count = tally->in_all;
    p->file = arena_format(j->memory, ".state/groups/%s/status", g->name);
    p->offsets = tally->in_worst;
    p->is_upper_bound = tally->is_upper_bound;
    p->is_within_age = !tally->exceeds_age;
    p->doubt = tally->doubt;
}

/* ---- old messages ---- */

static int64_t count_after_commit(const struct snapshot *s, const struct group *g, const struct group_partition *p)
{
    return group_commit_is_judged(g, p) ? count_old(s, p) : 0;
}

static int64_t count_unowned(const struct snapshot *s, const struct group *g, const struct group_partition *p)
{
    if (!p->is_unowned || p->is_deleted)
        return 0;
    return count_beyond_end(p) > 0 ? UNKNOWN : count_old(s, p);
}

/* It says "dated", because a producer can give a new message an old timestamp. */
static const char *describe_old(struct judging *j, const struct tally *tally)
{
    g_autofree char *limit = units_duration(j->snapshot->max_lag_ms);
    return arena_format(j->memory, "%s-%d has %s%s dated over %s ago", tally->worst->topic, tally->worst->partition,
            tally->is_upper_bound ? "up to " : "", arena_counted(j->memory, tally->in_worst, "unread message"), limit);
}

static const struct group_member *find_owner(const struct group *g, const struct group_partition *p)
{
    WIRE_FOREACH (m, g->members)
        WIRE_FOREACH (assigned, m->assigned)
            if (assigned->partition == p->partition && strcmp(assigned->topic, p->topic) == 0)
                return m;
    return NULL;
}

void judge_group_behind(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        if (g->state && g->members.n == 0)
            continue;
        const struct tally tally = tally_group(j, g, count_after_commit);
        if (!check_tally(j, g, &tally))
            continue;
        const char *detail = describe_old(j, &tally);
        const struct group_member *owner = find_owner(g, tally.worst);
        if (group_is_rebalancing(g))
            detail = arena_format(j->memory, "in a rebalance; %s", detail);
        if (owner)
            detail = arena_format(j->memory, "%s; its owner is %s at %s, member %s", detail, owner->client,
                    owner->host + (*owner->host == '/'), owner->id);
        add_for_group(j, g, &tally, detail);
    }
}

void judge_group_stopped(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        if (g->members.n > 0)
            continue;
        const struct tally tally = tally_group(j, g, count_after_commit);
        if (check_tally(j, g, &tally))
            add_for_group(j, g, &tally, describe_old(j, &tally));
    }
}

void judge_group_unassigned(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        if (g->state && g->members.n == 0 && !group_awaits_consumer(g))
            continue;
        struct tally tally = tally_group(j, g, count_unowned);
        if (!tally.doubt)
            tally.doubt = g->why_unowned_unknown;
        if (!check_tally(j, g, &tally))
            continue;
        const char *detail = describe_old(j, &tally);
        if (tally.worst->committed < 0)
            detail = arena_format(j->memory, "%s; it has no commit", detail);
        add_for_group(j, g, &tally, detail);
    }
}

/* ---- commits outside the partition ---- */

static int64_t count_overrun(const struct snapshot *s, const struct group *g, const struct group_partition *p)
{
    return group_commit_is_judged(g, p) ? count_before_start(p) : 0;
}

void judge_group_overrun(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        const struct tally tally = tally_group(j, g, count_overrun);
        if (!check_tally(j, g, &tally))
            continue;
        const char *what;
        if (tally.is_upper_bound)
            what = arena_format(
                    j->memory, "up to %s may have been skipped", arena_counted(j->memory, tally.in_all, "message"));
        else
            what = arena_format(j->memory, "%s were deleted unread", arena_counted(j->memory, tally.in_all, "message"));
        add_for_group(j, g, &tally,
                arena_format(j->memory, "%s, %sin %s-%d", what, tally.partitions > 1 ? "mainly " : "",
                        tally.worst->topic, tally.worst->partition));
    }
}

static int64_t count_ahead(const struct snapshot *s, const struct group *g, const struct group_partition *p)
{
    return group_commit_is_judged(g, p) ? count_beyond_end(p) : 0;
}

void judge_group_ahead(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        struct tally tally = tally_group(j, g, count_ahead);
        if (!check_tally(j, g, &tally))
            continue;
        const struct group_partition *p = tally.worst;
        tally.is_upper_bound = false; /* The text counts no messages. */
        add_for_group(j, g, &tally,
                arena_format(j->memory,
                        "%s-%d ends at %" PRId64 ", but the commit is %" PRId64 ", so a consumer can skip messages",
                        p->topic, p->partition, p->end, p->committed));
    }
}
