/* `tables/groups` and `tables/offsets`. They fail if a group may be missing, and else have a row for each. */
#include "controller/admin/readers/groups.h"
#include "controller/mount/state/problems.h"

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

/* Appends the fields before the lag. */
static void append_group(struct state_file *f, const struct group *g, struct failure *first)
{
    bool known = has_known_members(f->query, g, first);
    append_name(f->text, g);
    append_field(f->text, known ? g->state : "", " ");
    append_number(f->text, known ? g->members.n : UNKNOWN, " ");
}

void read_groups_table(struct state_file *f)
{
    struct query *q = f->query;
    group_list groups;
    if (!survey_groups(q, &groups, /* with_ends= */ true))
        return;
    struct failure first = query_take_failure(q);
    WIRE_FOREACH (g, groups) {
        append_group(f, g, &first);
        append_number(f->text, known_lag(q, g, &first), "\n");
    }
    query_fail_with(q, first);
    query_tolerate(q, "fields");
}

/* A group has the place and the level of its worst problem, and the rules of all problems of that level. */
struct mark {
    const struct group *group;
    int32_t place;
    enum problem_level level;
    const char *text;
};

static int compare_marks(const void *a, const void *b)
{
    return id_compare(&((const struct mark *)a)->place, &((const struct mark *)b)->place);
}

static void add_to_mark(struct query *q, struct mark *m, const struct problem *p, int32_t place)
{
    if (!m->text) {
        m->place = place;
        m->level = p->level;
        m->text = query_format(q, "%s: %s", problem_level_names[p->level], p->rule->name);
    } else if (p->level == m->level) {
        m->text = query_format(q, "%s, %s", m->text, p->rule->name);
    }
}

void read_marked_groups(struct state_file *f)
{
    struct query *q = f->query;
    struct snapshot snapshot = new_snapshot(f);
    group_list groups;
    if (!survey_groups(q, &groups, /* with_ends= */ true))
        return;
    struct failure first = query_take_failure(q);
    snapshot_add_groups(q, &snapshot, groups, first.why);
    const struct health h = judge_snapshot(q, snapshot, &f->state->config.health);
    g_autoptr(GHashTable) by_name = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_ARRAY(struct mark) marks = {0};
    WIRE_FOREACH (g, groups)
        *wire_add(q->memory, marks) = (struct mark){.group = g, .place = h.problems.n + (int32_t)(g - groups.items)};
    WIRE_FOREACH (m, marks)
        g_hash_table_insert(by_name, (char *)m->group->name, m);
    WIRE_FOREACH (p, h.problems)
        if (p->rule->subject == SUBJECT_GROUP)
            add_to_mark(q, g_hash_table_lookup(by_name, p->subject), p, (int32_t)(p - h.problems.items));
    WIRE_SORT(marks, compare_marks);
    WIRE_FOREACH (m, marks) {
        append_group(f, m->group, &first);
        int64_t lag = known_lag(q, m->group, &first);
        if (lag == 0 && !group_has_commit(m->group)) /* The table has 0, which a person would read as caught up. */
            lag = UNKNOWN;
        append_number(f->text, lag, query_format(q, " %s\n", m->text ? m->text : ""));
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
