#include "controller/mount/state/problems.h"

#include <string.h>
#include "controller/diagnosis/health/ignore.h"
#include "controller/admin/readers/message_ages.h"
#include "fs/base/input.h"
#include "fs/base/text.h"

#define INDENT "           "

struct health judge_snapshot(struct query *q, struct snapshot snapshot, const struct health_options *options)
{
    struct health h = {.snapshot = snapshot};
    g_autofree char *text = NULL, *why = NULL;
    g_autoptr(IgnoreList) ignored = NULL;
    if (options->ignore_text) {
        ignored = ignore_parse(options->ignore_text, &why);
    } else if (options->ignore_file &&
               input_read_text(options->ignore_file, INPUT_TEXT, MAX_IGNORE_FILE, &text, &why) < 0) {
        h.ignore_failure = arena_format(snapshot.memory, "nothing is ignored: %s", why);
    } else if (options->ignore_file) {
        ignored = ignore_parse(text, &why);
        if (!ignored)
            h.ignore_failure = arena_format(snapshot.memory, "nothing is ignored: %s: %s", options->ignore_file, why);
    }
    if (ignored && snapshot.groups.n > 0) {
        set_age_limits(&snapshot, ignored);
        read_ages_at_limits(q, &snapshot.groups, snapshot.now_ms);
        const char *unread = take_doubt(q);
        if (unread)
            h.ignore_failure = arena_format(snapshot.memory, "some ages of --ignore could not be checked: %s", unread);
    }
    h.problems = find_problems(&h.snapshot, ignored);
    return h;
}

void read_problems_table(struct state_file *f)
{
    struct query *q = f->query;
    bool is_for_people = q->warnings != NULL;
    const struct health h = judge_snapshot(f->query, read_snapshot(f), &f->state->config.health);
    WIRE_FOREACH (p, h.problems) {
        const char *text = problem_text(q->memory, p);
        if (p->command)
            text = query_format(q, "%s; see %s", text, p->command);
        g_string_append_printf(
                f->text, "%s %s %s ", problem_level_names[p->level], p->rule->name, problem_subject(q->memory, p));
        text_append_printable(f->text, text, strlen(text));
        g_string_append_c(f->text, '\n');
    }
    if (!is_for_people) /* A table's warnings go to `.state/errors`. */
        g_clear_pointer(&q->warnings, g_ptr_array_unref);
    if (h.ignore_failure)
        query_log(q, 0, "%s", h.ignore_failure);
}

void append_problem(struct state_file *f, const struct problem *p)
{
    struct query *q = f->query;
    g_autofree char *level = g_ascii_strup(problem_level_names[p->level], -1);
    append_wrapped(f->text, query_format(q, "%-*s", (int)strlen(INDENT), level),
            query_format(q, "%s: %s", p->rule->name, problem_text(q->memory, p)), strlen(INDENT), 0);
    if (!p->command)
        return;
    append_ascii(f->text, query_format(q, INDENT "%s", p->command)); /* It is not wrapped, so that it can be copied. */
    g_string_append_c(f->text, '\n');
}
