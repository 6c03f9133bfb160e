#include "controller/health/problems.h"

#include "controller/health/ignore.h"
#include "controller/health/rules.h"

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

problem_list find_problems(const struct snapshot *s, const GArray *ignored)
{
    struct judging j = {.snapshot = s, .memory = s->memory};
    for (j.rule = health_rules; j.rule < health_rules + n_health_rules; j.rule++) {
        add_gaps(&j);
        j.rule->judge(&j);
    }
    WIRE_FOREACH (p, j.problems)
        if (ignored && ignore_matches(ignored, p->rule->name, problem_subject(s->memory, p)))
            p->level = PROBLEM_IGNORED;
    WIRE_SORT(j.problems, compare_problems);
    return j.problems;
}
