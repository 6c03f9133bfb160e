#include "controller/diagnosis/health/problems.h"

#include "controller/diagnosis/health/group_tally.h"

const char *const problem_level_names[PROBLEM_LEVELS] = {"critical", "warning", "unknown", "note", "ignored"};

/* Each subject gets one problem, with its first reason. */
static void add_gaps(struct judging *j)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (gap, j->snapshot->gaps) {
        const char *key = gap->subject ? gap->subject : "";
        if ((gap->about & j->rule->needs) && g_hash_table_add(seen, (char *)key))
            add_unchecked(j, gap->subject, gap->why);
    }
}

static int compare_problems(const void *a, const void *b)
{
    const struct problem *x = a, *y = b;
    if (x->level != y->level)
        return x->level < y->level ? -1 : 1;
    if (x->rule != y->rule)
        return x->rule < y->rule ? -1 : 1;
    if (x->count != y->count)
        return x->count > y->count ? -1 : 1;
    return x->sequence - y->sequence;
}

/* An age up to `max_lag_ms` covers no old message, so it needs no search. */
static int64_t find_age(const struct snapshot *s, const IgnoreList *ignored, const char *rule, const struct group *g)
{
    const struct ignore_limits limits = ignore_find(ignored, rule, group_subject(s->memory, g->name));
    return limits.is_unlimited || limits.age_ms <= s->max_lag_ms ? 0 : limits.age_ms;
}

void set_age_limits(const struct snapshot *s, const IgnoreList *ignored)
{
    WIRE_FOREACH (g, s->groups) {
        int64_t after_commit = find_age(s, ignored, g->members.n > 0 ? "group-behind" : "group-stopped", g);
        int64_t unowned = find_age(s, ignored, "group-unassigned", g);
        WIRE_FOREACH (p, g->offsets) {
            p->at_limit = NULL;
            p->limit_ms = 0;
            if (group_commit_is_judged(g, p) && count_old(s, p) > 0)
                p->limit_ms = after_commit;
            else if (p->is_unowned && count_old(s, p) > 0)
                p->limit_ms = unowned;
        }
    }
}

/* A limit says nothing about the partitions that could not be checked, so they get a problem of their own. */
static void apply_ignored(struct judging *j, struct problem *p, const IgnoreList *ignored)
{
    const struct ignore_limits limits = ignore_find(ignored, p->rule->name, problem_subject(j->memory, p));
    bool is_within_limit = p->is_within_age || (p->offsets > 0 && p->offsets <= limits.offsets);
    if (!limits.is_unlimited && !is_within_limit)
        return;
    p->level = PROBLEM_IGNORED;
    j->rule = p->rule;
    if (!limits.is_unlimited && p->doubt)
        add_unchecked(j, p->subject, p->doubt);
}

problem_list find_problems(const struct snapshot *s, const IgnoreList *ignored)
{
    struct judging j = {.snapshot = s, .memory = s->memory};
    for (j.rule = health_rules; j.rule < health_rules + n_health_rules; j.rule++) {
        add_gaps(&j);
        j.rule->judge(&j);
    }
    for (int32_t i = 0; ignored && i < j.problems.n; i++)
        apply_ignored(&j, &j.problems.items[i], ignored);
    WIRE_SORT(j.problems, compare_problems);
    return j.problems;
}
