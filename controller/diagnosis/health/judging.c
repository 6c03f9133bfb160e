/* How a rule reports what it has found. */
#include "controller/diagnosis/health/rules.h"

struct problem *add_problem(struct judging *j, const char *subject, const char *detail)
{
    struct problem *p = wire_add(j->memory, j->problems);
    *p = (struct problem){.level = j->rule->level,
            .rule = j->rule,
            .subject = subject,
            .detail = detail,
            .count = 1,
            .common.leader = -1,
            .sequence = j->problems.n};
    return p;
}

void add_unchecked(struct judging *j, const char *subject, const char *why)
{
    struct problem *p = add_problem(j, subject, why);
    p->level = PROBLEM_UNKNOWN;
    p->is_unchecked = true;
}
