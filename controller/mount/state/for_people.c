#include "controller/mount/state/for_people.h"

#include "controller/diagnosis/health/problems.h"
#include "fs/base/units.h"

bool begin_file_for_people(struct state_file *f)
{
    query_keep_warnings(f->query);
    if (!f->question->in_outage)
        return true;
    const struct source_port *source = &f->query->readers->config.source;
    g_autofree char *status = source->status(source->ctx);
    append_wrapped(f->text, "", "The cluster is unreachable, so its state is unknown.", 0, 0);
    append_wrapped(f->text, "  .state/source  ", status, 17, 10);
    append_wrapped(f->text, "  .state/last    ", "has the last known tree", 17, 0);
    return false;
}

/* A reason in `.state/errors` names the request and gives exact sums. On a screen, the broker and the cause are enough.
 */
static const char *shorten_reason(struct query *q, const char *reason)
{
    static const char *const replacements[][2] = {
            {"\\w+Request to broker (\\d+) failed: it is (fenced or not registered|fenced|not registered)",
                    "broker \\1 is down"},
            {"\\w+Request to broker (\\d+) failed[^:]*: ", "broker \\1: "},
            {" \\(the other replicas hold \\d+ bytes\\)", ""},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(replacements); i++) {
        g_autoptr(GRegex) pattern = g_regex_new(replacements[i][0], G_REGEX_RAW, 0, NULL);
        g_autofree char *shorter = g_regex_replace(pattern, reason, -1, 0, replacements[i][1], 0, NULL);
        if (shorter)
            reason = query_format(q, "%s", shorter);
    }
    return reason;
}

const char *take_doubt(struct query *q)
{
    struct failure failure = query_take_failure(q);
    const char *warning = q->warnings->len > 0 ? q->warnings->pdata[0] : NULL;
    g_ptr_array_set_size(q->warnings, 0);
    if (failure.err == 0)
        return warning ? shorten_reason(q, warning) : NULL;
    return failure.why ? shorten_reason(q, failure.why) : g_strerror(failure.err);
}

void append_doubts(struct state_file *f, const char *subject)
{
    static const char label[] = "UNKNOWN    ";
    struct query *q = f->query;
    for (guint i = 0; i < q->warnings->len; i++)
        append_wrapped(f->text, label, shorten_reason(q, q->warnings->pdata[i]), sizeof label - 1, 0);
    g_ptr_array_set_size(q->warnings, 0);
    const char *why = take_doubt(q);
    if (why)
        append_wrapped(f->text, label, query_format(q, "%s: %s", subject, why), sizeof label - 1, 0);
}

const char *read_other_file(struct state_file *f, file_function *read, int variant)
{
    g_autoptr(GString) text = g_string_new(NULL);
    struct state_file other = *f;
    other.text = text;
    other.variant = variant;
    other.shared_read = NULL;
    read(&other);
    return f->query->failure.err == 0 ? arena_text(f->query->memory, text->str, text->len) : NULL;
}

const char *counted(struct query *q, int64_t n, const char *noun)
{
    return arena_counted(q->memory, n, noun);
}

const char *rounded_size(struct query *q, int64_t bytes)
{
    g_autofree char *size = units_rounded_size(bytes);
    return query_format(q, "%s", size);
}
