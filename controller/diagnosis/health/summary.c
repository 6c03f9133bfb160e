/* Words for one problem, for the problems of one rule, and for the verdict. */
#include <inttypes.h>
#include <string.h>
#include "controller/diagnosis/health/problems.h"
#include "fs/base/units.h"

const char *arena_format(struct arena *memory, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    return arena_text(memory, text, strlen(text));
}

const char *arena_counted(struct arena *memory, int64_t n, const char *noun)
{
    g_autofree char *number = units_count(n);
    return arena_format(memory, "%s %s%s", number, noun, n == 1 ? "" : "s");
}

/* ---- the problems of one rule ---- */

const char *problems_headline(struct arena *memory, problem_list problems, size_t room, bool *ret_names)
{
    const struct health_rule *rule = problems.items->rule;
    *ret_names = false;
    if (!rule->noun)
        return rule->one;
    int64_t n = 0;
    WIRE_FOREACH (p, problems)
        n += rule->counts ? p->count : 1;
    const char *predicate = n == 1 ? rule->one : rule->many;
    WIRE_FOREACH (p, problems)
        if (p->is_upper_bound && rule->one_unproved)
            predicate = n == 1 ? rule->one_unproved : rule->many_unproved;
    if (!rule->counts) {
        g_autoptr(GString) text = g_string_new(rule->noun);
        g_string_append(text, n == 1 ? " " : "s ");
        WIRE_FOREACH (p, problems)
            g_string_append_printf(text, "%s%s", p == problems.items ? "" : ", ", p->subject);
        g_string_append_printf(text, " %s", predicate);
        *ret_names = text->len <= room && (room == SIZE_MAX || g_str_is_ascii(text->str));
        if (*ret_names)
            return arena_text(memory, text->str, text->len);
    }
    return arena_format(memory, "%s %s", arena_counted(memory, n, rule->noun), predicate);
}

const char *problems_detail(struct arena *memory, problem_list problems)
{
    const struct problem *first = problems.items;
    if (!first->first_partition)
        return first->detail;
    int64_t partitions = 0;
    WIRE_FOREACH (p, problems)
        partitions += p->count;
    const char *more = partitions > 1 ? arena_format(memory, " and %" PRId64 " more", partitions - 1) : "";
    return arena_format(memory, "%s%s%s", first->first_partition, more, first->detail ? first->detail : "");
}

void common_brokers_narrow(struct arena *memory, struct common_brokers *common, const struct common_brokers *other)
{
    broker_list both = {0};
    WIRE_FOREACH (id, common->lacking)
        if (WIRE_SEARCH(other->lacking, id, id_compare))
            *wire_add(memory, both) = *id;
    common->lacking = both;
    if (common->leader != other->leader)
        common->leader = -1;
}

const char *problems_cause(struct arena *memory, problem_list problems)
{
    struct common_brokers common = problems.items->common;
    WIRE_FOREACH (p, problems)
        common_brokers_narrow(memory, &common, &p->common);
    bool is_one = problems.n == 1 && problems.items->count == 1;
    g_autoptr(GString) text = g_string_new(NULL);
    if (common.lacking.n > 0)
        g_string_printf(text, "%s broker%s ", is_one ? "it lacks" : "all lack", common.lacking.n > 1 ? "s" : "");
    WIRE_FOREACH (id, common.lacking)
        g_string_append_printf(text, "%s%d", id == common.lacking.items ? "" : ", ", *id);
    if (common.leader >= 0)
        g_string_append_printf(
                text, "%sbroker %d leads %s", text->len > 0 ? "; " : "", common.leader, is_one ? "it" : "them all");
    return text->len > 0 ? arena_text(memory, text->str, text->len) : NULL;
}

/* ---- one problem ---- */

/* The name is percent-encoded already, but for spaces. */
const char *group_subject(struct arena *memory, const char *name)
{
    g_autoptr(GString) field = g_string_new(NULL);
    append_encoded(field, name, " ");
    return arena_text(memory, field->str, field->len);
}

const char *problem_subject(struct arena *memory, const struct problem *p)
{
    if (p->subject && p->rule->subject == SUBJECT_GROUP)
        return group_subject(memory, p->subject);
    g_autoptr(GString) field = g_string_new(NULL);
    append_field(field, p->subject ? p->subject : "", "");
    return arena_text(memory, field->str, field->len);
}

const char *problem_text(struct arena *memory, const struct problem *p)
{
    if (p->is_unchecked)
        return p->detail;
    const problem_list one = {.items = (struct problem *)p, .n = 1};
    bool names;
    const char *text = problems_headline(memory, one, SIZE_MAX, &names), *cause = problems_cause(memory, one);
    const char *detail = problems_detail(memory, one);
    if (detail)
        text = arena_format(memory, "%s: %s", text, detail);
    return cause ? arena_format(memory, "%s; %s", text, cause) : text;
}

/* ---- the verdict ---- */

static const char *const verdict_words[] = {
        [VERDICT_HEALTHY] = "Healthy:",
        [VERDICT_WARNING] = "WARNING:",
        [VERDICT_CRITICAL] = "CRITICAL:",
        [VERDICT_UNKNOWN] = "UNKNOWN:",
};

/* The problems are sorted, so the first one that fits is the worst. */
static const char *describe_side(problem_list problems, bool of_consumers)
{
    static const char *const words[] = {
            [PROBLEM_CRITICAL] = "have critical problems",
            [PROBLEM_WARNING] = "have warnings",
            [PROBLEM_UNKNOWN] = "are not fully checked",
    };
    WIRE_FOREACH (p, problems)
        if (p->level < PROBLEM_NOTE && (p->rule->needs == ABOUT_GROUPS) == of_consumers)
            return words[p->level];
    return "are OK";
}

const char *verdict_line(const struct snapshot *s, problem_list problems)
{
    static const enum verdict verdicts[] = {
            [PROBLEM_CRITICAL] = VERDICT_CRITICAL,
            [PROBLEM_WARNING] = VERDICT_WARNING,
            [PROBLEM_UNKNOWN] = VERDICT_UNKNOWN,
    };
    if (problems.n == 0 || problems.items->level >= PROBLEM_NOTE)
        return arena_format(s->memory, "%s no problems found in brokers or consumers.", verdict_words[VERDICT_HEALTHY]);
    const char *word = verdict_words[verdicts[problems.items->level]];
    if (s->is_unmounted)
        return arena_format(s->memory, "%s the cluster directory is not mounted, or only with -o ro.", word);
    return arena_format(s->memory, "%s brokers %s; consumers %s.", word, describe_side(problems, false),
            describe_side(problems, true));
}

enum verdict verdict_of_screen(const char *text)
{
    for (enum verdict v = VERDICT_HEALTHY; v < VERDICT_UNKNOWN; v++)
        if (g_str_has_prefix(text, verdict_words[v]))
            return v;
    return VERDICT_UNKNOWN;
}
