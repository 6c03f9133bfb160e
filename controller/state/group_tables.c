/* `tables/groups` and `tables/offsets`. They fail if a group may be missing, and else have a row for each. */
#include "controller/readers/groups.h"
#include "controller/state/files.h"

/* The name of its directory is percent-encoded already, but for spaces. */
static void append_name(GString *out, const struct group *g)
{
    append_encoded(out, g->name, " ");
    g_string_append_c(out, ' ');
}

/* One warning names the first group that has failed. */
static bool has_failed(struct query *q, struct failure *first)
{
    struct failure failure = query_take_failure(q);
    if (first->err == 0)
        *first = failure;
    return failure.err != 0;
}

static bool has_known_members(struct query *q, const struct group *g, struct failure *first)
{
    if (g->state)
        group_require_current(q, g, g->members.n == 0);
    return !has_failed(q, first) && g->state;
}

static int64_t known_lag(struct query *q, const struct group *g, struct failure *first)
{
    int64_t lag = g->state && g->ends_known ? group_lag(q, g) : UNKNOWN;
    return has_failed(q, first) ? UNKNOWN : lag;
}

void read_groups_table(struct state_file *f)
{
    struct query *q = f->query;
    group_list groups;
    if (!survey_groups(q, &groups, /* with_ends= */ true))
        return;
    struct failure first = query_take_failure(q);
    WIRE_FOREACH (g, groups) {
        bool known = has_known_members(q, g, &first);
        append_name(f->text, g);
        append_field(f->text, known ? g->state : "", " ");
        append_number(f->text, known ? g->members.n : UNKNOWN, " ");
        append_number(f->text, known_lag(q, g, &first), "\n");
    }
    query_fail_with(q, first);
    query_tolerate(q, "fields");
}

static bool has_known_offsets(struct query *q, const struct group *g, struct failure *first)
{
    if (!g->state || (g->offsets.n == 0 && !g->ends_known))
        return false;
    group_require_current(q, g, group_looks_caught_up(g));
    return !has_failed(q, first);
}

void read_offsets_table(struct state_file *f)
{
    struct query *q = f->query;
    g_autoptr(GString) prefix = g_string_new(NULL);
    group_list groups;
    if (!survey_groups(q, &groups, /* with_ends= */ true))
        return;
    struct failure first = query_take_failure(q);
    WIRE_FOREACH (g, groups) {
        append_name(g_string_truncate(prefix, 0), g);
        if (has_known_offsets(q, g, &first))
            group_append_offsets(g, prefix->str, f->text);
        else
            g_string_append_printf(f->text, "%s- - - - -\n", prefix->str);
    }
    query_fail_with(q, first);
    query_tolerate(q, "fields");
}
