/* The lines of a group's `status` that end its warnings, for the user to copy. */
#include <inttypes.h>
#include <string.h>
#include "controller/admin/readers/unread_offsets.h"
#include "controller/mount/state/problems.h"
#include "fs/base/text.h"

/* A few transactions leave no more offsets behind a consumer that has read everything. */
enum { FEW_OFFSETS = 20 };

/* ---- lines for --ignore ---- */

/* Returns 20, 50, 100, 200 and so on. */
static int64_t round_up(int64_t offsets)
{
    static const int64_t factors[] = {2, 5, 10};
    for (int64_t power = 10; power <= INT64_MAX / 10; power *= 10)
        for (size_t i = 0; i < G_N_ELEMENTS(factors); i++)
            if (factors[i] * power >= offsets)
                return factors[i] * power;
    return offsets;
}

/* A running consumer also stays behind a large aborted transaction, but only until the next message arrives. */
static bool looks_like_markers(const struct group *g, const struct problem *p)
{
    bool gets_messages = false;
    WIRE_FOREACH (partition, g->offsets)
        gets_messages |= group_partition_lags(partition) && partition->log->found_ms >= 0;
    bool waits_for_message = strcmp(p->rule->name, "group-behind") == 0 && !gets_messages;
    return p->is_upper_bound && (p->offsets <= FEW_OFFSETS || waits_for_message);
}

/* Trying ages in Tiered Storage would read from there. */
static bool suits_an_age(const struct group *g, const struct problem *p)
{
    WIRE_FOREACH (partition, g->offsets)
        if (group_partition_lags(partition) && partition->settings->is_tiered)
            return false;
    return p->rule->has_ages;
}

static bool ignores_a_problem(struct query *q, const struct snapshot *s, const char *line)
{
    const struct health h = judge_snapshot(q, *s, &(struct health_options){.ignore_text = line});
    return h.problems.n > 0 && h.problems.items[h.problems.n - 1].level == PROBLEM_IGNORED;
}

/* Only a fetch would tell the age of the first unread message. So this tries ages for jobs that run each hour, day,
 * week or month. Markers outlast any age, and once retention has deleted them, they count for `group-overrun`. So their
 * line has a number, and covers all rules about groups. */
static const char *find_ignore_line(struct query *q, const struct snapshot *s, const struct problem *p)
{
    static const char *const ages[] = {"2h", "26h", "8d", "32d"};
    bool is_for_markers = looks_like_markers(s->groups.items, p);
    bool tries_ages = !is_for_markers && suits_an_age(s->groups.items, p);
    g_autofree char *start = ignore_line(is_for_markers ? "group-*" : p->rule->name, problem_subject(q->memory, p));
    for (size_t i = 0; tries_ages && i < G_N_ELEMENTS(ages); i++) {
        const char *line = query_format(q, "%s %s", start, ages[i]);
        if (ignores_a_problem(q, s, line))
            return line;
    }
    return query_format(q, "%s %" PRId64, start, round_up(p->offsets));
}

static void append_ignore_lines(struct state_file *f, const struct health *h)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    g_autoptr(GHashTable) proposed = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (p, h->problems) {
        if (p->level != PROBLEM_WARNING || p->rule->subject != SUBJECT_GROUP)
            continue;
        const char *line = find_ignore_line(f->query, &h->snapshot, p);
        if (g_hash_table_add(proposed, (char *)line))
            g_string_append_printf(lines, "%s\n", line);
    }
    if (lines->len > 0)
        g_string_append_printf(f->text, "If that is expected, add this to the file of --ignore:\n%s", lines->str);
}

/* ---- lines that drop offsets ---- */

static bool is_left_behind(const struct group *g, const struct group_partition *p)
{
    if (!group_commit_is_judged(g, p) && !p->is_unowned)
        return group_partition_lags(p);
    return count_older(p, p->log) > 0 || count_before_start(p) > 0;
}

/* The file is plain ASCII, so printf has to make the other characters of a path. */
static const char *path_of_offsets(struct query *q, const struct group *g)
{
    const char *path = query_format(q, ".state/groups/%s/offsets", g->name);
    g_autoptr(GString) format = g_string_new(NULL);
    for (const char *c = path; *c; c++) {
        if (g_ascii_isalnum(*c) || strchr("./-_", *c))
            g_string_append_c(format, *c);
        else
            g_string_append_printf(format, "\\%03o", (unsigned char)*c);
    }
    g_autofree char *word = text_shell_word(path);
    return g_str_is_ascii(path) ? query_format(q, "%s", word) : query_format(q, "\"$(printf '%s')\"", format->str);
}

static void append_drop_lines(struct state_file *f, const struct snapshot *s)
{
    const struct group *g = s->groups.items;
    if (g->type == GROUP_SHARE || g->view == VIEW_MAY_BE_STALE || !find_current_topic(s, g))
        return;
    g_autoptr(GHashTable) skipped = group_subscribed_topics(g);
    g_autoptr(GString) lines = g_string_new(NULL);
    WIRE_FOREACH (p, g->offsets)
        if (is_left_behind(g, p) && !topic_name_why_bad(p->topic) && g_hash_table_add(skipped, (char *)p->topic))
            g_string_append_printf(lines, "echo '%s * none' >> %s\n", p->topic, path_of_offsets(f->query, g));
    if (lines->len > 0)
        g_string_append_printf(
                f->text, "\nIf the group will never read the topic again, drop its offsets there:\n%s", lines->str);
}

void append_group_advice(struct state_file *f, const struct health *h)
{
    append_ignore_lines(f, h);
    append_drop_lines(f, &h->snapshot);
}
