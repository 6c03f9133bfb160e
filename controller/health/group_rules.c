/* The rules about consumers. A message is old if its timestamp is older than `max_lag_ms`. */
#include <inttypes.h>
#include <string.h>
#include "controller/health/rules.h"
#include "controller/readers/group_barrier.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

#define CONSOLE_CONSUMER "console-consumer-"

/* ---- which partitions are judged ---- */

static bool is_generated_by_console(const struct group *g)
{
    if (!g_str_has_prefix(g->id, CONSOLE_CONSUMER))
        return false;
    const char *number = g->id + strlen(CONSOLE_CONSUMER);
    return *number != '\0' && number[strspn(number, "0123456789")] == '\0';
}

static bool is_rebalancing(const struct group *g)
{
    return g->members.n > 0 && (g->assignments_hidden || strcmp(g->state, "Stable") != 0);
}

/* A stable group keeps its commits in the topics that it no longer reads. */
static bool is_judged(const struct group *g, const struct group_partition *p)
{
    if (p->committed < 0 || p->is_deleted)
        return false;
    if (g->members.n == 0)
        return !is_generated_by_console(g);
    return p->is_assigned || is_rebalancing(g);
}

/* ---- counting messages; each function returns UNKNOWN if it cannot tell ---- */

typedef int64_t message_counter(const struct snapshot *s, const struct group_partition *p);

/* A single offset can be a transaction's marker. */
static int64_t beyond_marker(int64_t offsets)
{
    return offsets > 1 ? offsets : 0;
}

/* The search by time stops at the first message that is not old. One from the future stops it for a long time. */
static bool has_future_message(const struct snapshot *s, const struct partition_info *log)
{
    return log->found_ms > s->now_ms + s->max_lag_ms;
}

static int64_t count_old(const struct snapshot *s, const struct group_partition *p)
{
    if (!group_partition_lags(p))
        return p->end < 0 ? UNKNOWN : 0;
    if (p->log->start < 0 || p->log->at_time < 0 || p->log->is_guess)
        return UNKNOWN;
    int64_t old = beyond_marker(p->log->at_time - MAX(p->committed, p->log->start));
    return old == 0 && has_future_message(s, p->log) ? UNKNOWN : old;
}

static int64_t count_missed(const struct snapshot *s, const struct group_partition *p)
{
    if (!group_partition_lags(p))
        return p->end < 0 ? UNKNOWN : 0;
    return p->log->start < 0 ? UNKNOWN : beyond_marker(p->log->start - p->committed);
}

static const char *failure_of(const struct snapshot *s)
{
    return s->groups_failure ? s->groups_failure : "a broker has left it out of its response";
}

static const char *why_unknown(struct judging *j, const struct group_partition *p)
{
    const char *why = failure_of(j->snapshot);
    if (p->log && p->log->leader < 0)
        why = "it has no leader";
    else if (p->log && p->log->is_guess)
        why = "a clone knows only the time of the newest message";
    else if (p->log && has_future_message(j->snapshot, p->log))
        why = arena_format(j->memory,
                "offset %" PRId64 " has a timestamp in the future, which hides the age of the lag", p->log->at_time);
    return arena_format(j->memory, "%s-%d: %s", p->topic, p->partition, why);
}

/* Returns NULL if the group's present members and commits are known. */
static const char *why_unread(struct judging *j, const struct group *g)
{
    if (!g->state)
        return failure_of(j->snapshot);
    return g->view == VIEW_MAY_BE_STALE ? arena_format(j->memory, STALE_COORDINATOR, g->coordinator) : NULL;
}

struct tally {
    const struct group_partition *worst; /* NULL if no partition has such messages */
    int64_t in_worst, in_all, partitions;
};

/* If it finds no message although there may be some, it reports the group as unchecked. */
static struct tally count_in_group(struct judging *j, const struct group *g, message_counter *count)
{
    struct tally tally = {0};
    const char *unknown = NULL;
    const char *unread = why_unread(j, g);
    if (unread) {
        add_unchecked(j, g->name, unread);
        return tally;
    }
    WIRE_FOREACH (p, g->offsets) {
        int64_t n = is_judged(g, p) ? count(j->snapshot, p) : 0;
        if (n == UNKNOWN && !unknown)
            unknown = why_unknown(j, p);
        if (n <= 0)
            continue;
        tally.partitions++;
        tally.in_all = add_saturating(tally.in_all, n);
        if (n > tally.in_worst) {
            tally.worst = p;
            tally.in_worst = n;
        }
    }
    if (!tally.worst && unknown)
        add_unchecked(j, g->name, unknown);
    return tally;
}

static void add_for_group(struct judging *j, const struct group *g, const struct tally *tally, const char *detail)
{
    if (tally->partitions > 1)
        detail = arena_format(
                j->memory, "%s (%s affected)", detail, arena_counted(j->memory, tally->partitions, "partition"));
    struct problem *p = add_problem(j, g->name, detail);
    p->count = tally->in_all;
    p->file = arena_format(j->memory, ".state/groups/%s/status", g->name);
}

/* ---- the rules ---- */

/* It says "dated", because a producer can give a new message an old timestamp. */
static const char *describe_old(struct judging *j, const struct tally *tally)
{
    g_autofree char *limit = units_duration(j->snapshot->max_lag_ms);
    return arena_format(j->memory, "%s-%d has %s dated over %s ago", tally->worst->topic, tally->worst->partition,
            arena_counted(j->memory, tally->in_worst, "unread message"), limit);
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
        const struct tally tally = count_in_group(j, g, count_old);
        if (!tally.worst)
            continue;
        const char *detail = describe_old(j, &tally);
        const struct group_member *owner = find_owner(g, tally.worst);
        if (is_rebalancing(g))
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
        const struct tally tally = count_in_group(j, g, count_old);
        if (tally.worst)
            add_for_group(j, g, &tally, describe_old(j, &tally));
    }
}

void judge_group_overrun(struct judging *j)
{
    WIRE_FOREACH (g, j->snapshot->groups) {
        const struct tally tally = count_in_group(j, g, count_missed);
        if (tally.worst)
            add_for_group(j, g, &tally,
                    arena_format(j->memory, "%s were deleted unread, %sin %s-%d",
                            arena_counted(j->memory, tally.in_all, "message"), tally.partitions > 1 ? "mainly " : "",
                            tally.worst->topic, tally.worst->partition));
    }
}

static void add_transaction(struct judging *j, const char *topic, const struct partition_info *log)
{
    g_autofree char *word = text_shell_word(topic);
    int64_t blocked = MAX(log->end, log->at_time) - log->stable;
    struct problem *p = add_problem(j, topic,
            arena_format(j->memory, "it blocks %s of %s-%d, from offset %" PRId64,
                    arena_counted(j->memory, blocked, "message"), topic, log->id, log->stable));
    p->count = blocked;
    p->file = arena_format(j->memory, ".state/topics/%s/status", topic);
    p->command = arena_format(j->memory, "kafka-transactions.sh %s describe-producers --topic %s --partition %d",
            j->snapshot->bootstrap_option, word, log->id);
}

/* This counts the old messages from the first one of an open transaction on, if the group is behind. */
static int64_t count_blocked(const struct snapshot *s, const struct group_partition *p)
{
    int64_t old = count_old(s, p);
    if (old == 0)
        return 0;
    if (!p->log || p->log->stable < 0)
        return UNKNOWN;
    if (old == UNKNOWN)
        return p->log->stable < p->end ? UNKNOWN : 0;
    return MAX(p->log->at_time - p->log->stable, 0);
}

/* A group that could not be read may use any topic. Its own rows do not suffice, because they may be ignored. */
static void check_all_groups_read(struct judging *j)
{
    WIRE_FOREACH (p, j->problems)
        if (p->rule == j->rule && !p->subject)
            return;
    WIRE_FOREACH (g, j->snapshot->groups) {
        const char *unread = why_unread(j, g);
        if (unread) {
            add_unchecked(j, NULL, unread);
            return;
        }
    }
}

void judge_transaction_open(struct judging *j)
{
    g_autoptr(GHashTable) blocked = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) unchecked = g_hash_table_new(g_str_hash, g_str_equal);
    check_all_groups_read(j);
    WIRE_FOREACH (g, j->snapshot->groups) {
        WIRE_FOREACH (p, g->offsets) {
            int64_t n = is_judged(g, p) ? count_blocked(j->snapshot, p) : 0;
            if (n == UNKNOWN && g_hash_table_add(unchecked, (char *)p->topic))
                add_unchecked(j, p->topic, why_unknown(j, p));
            else if (n > 0 && g_hash_table_add(blocked, (char *)p->topic))
                add_transaction(j, p->topic, p->log);
        }
    }
}
