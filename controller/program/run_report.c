#include "controller/program/run_report.h"

#include <string.h>
#include "controller/admin/admin.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/admin/undo_script.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/cluster.h"
#include "controller/program/daemon.h"
#include "fs/base/text.h"
#include "fs/fuse/terminal/notices.h"

/* The report after the unmount lists at most this many held writes, and as many lost ones. */
enum { MAX_LINES = 20 };

/* Once this is set, run_say() prints through it, which delays a line while a full-screen program has the terminal. */
static struct notices *notices;

void run_say(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, text, strlen(text));
    if (!notices_show_to_run(notices, line->str))
        daemon_fail(line->str);
}

static const char *describe_access(const struct app *a)
{
    if (!a->source.kind.writable)
        return "read-only";
    if (a->options->interactive && a->options->confirm == CONFIRM_ALL)
        return "writable, and each change asks first (`a` answers for its repetitions too)";
    if (a->options->interactive)
        return "writable, and a change that takes something away asks first";
    if (a->options->confirm == CONFIRM_ALL)
        return "writable, and each change is held";
    if (a->options->confirm == CONFIRM_NONE)
        return "writable";
    return "writable, and a change that takes something away is held";
}

void run_greet(const struct app *a)
{
    g_autoptr(Bytes) data = lookup_data(a->mirror, "/cluster/id");
    g_autofree char *id = NULL;
    g_autofree char *cluster = cluster_id_decode(data, &id, NULL) ? g_strdup_printf(" (cluster %s)", id) : g_strdup("");
    run_say("%s%s is %s. Start with `cat .state/README` or `cat .state/status`; `exit` unmounts",
            a->options->name ? a->options->name : a->source.name, cluster, describe_access(a));
}

/* Prints that a held write was applied or has expired. It shows only the first clause of the write's effect, because
 * the user saw all of it when the write was held. */
static void report_held_event(enum held_event event, const struct held_write *w)
{
    const char *text = w->review.text->str, *end = strstr(text, "; ");
    g_autofree char *file = held_request_file(&w->request),
                    *effect = g_strndup(text, end ? (size_t)(end - text) : strlen(text));
    if (event == HELD_APPLIED)
        run_say("applied %s %s: %s", w->id, file, effect);
    else
        run_say("expired after %d minutes, and not applied: %s %s: %s", HELD_MINUTES, w->id, file, effect);
}

static struct held_writes *held_writes_of(const struct app *a)
{
    return kafka_policy_admin(cluster_policy(a->cluster))->held;
}

void run_expire_held_writes(const struct app *a)
{
    if (held_writes_of(a))
        held_writes_expire(held_writes_of(a));
}

void run_follow_held_writes(struct app *a)
{
    notices = a->notices;
    if (held_writes_of(a))
        held_writes_observe(held_writes_of(a), report_held_event);
}

void run_report_changes(const struct app *a)
{
    struct undo_script *undo = kafka_policy_admin(cluster_policy(a->cluster))->undo;
    bool has_shown_all = a->options->interactive && a->options->confirm == CONFIRM_ALL;
    if (!undo || !a->source.kind.live || has_shown_all || undo_script_change(undo) == CLUSTER_UNCHANGED)
        return;
    g_autoptr(GPtrArray) lines = undo_script_summary(undo);
    for (guint i = 0; i < lines->len; i++)
        run_say("%s", (char *)lines->pdata[i]);
}

void run_report_held_writes(const struct app *a)
{
    struct held_writes *held = held_writes_of(a);
    if (!held)
        return;
    g_autoptr(GPtrArray) writes = held_writes_list(held);
    for (guint i = 0; i < MIN(writes->len, MAX_LINES); i++) {
        g_autofree char *line = held_write_line(held, writes->pdata[i]);
        run_say("held and not applied: %s", line);
    }
    if (writes->len > MAX_LINES)
        run_say("%u more writes were held and not applied", writes->len - MAX_LINES);
}

bool run_report_lost_writes(const struct app *a)
{
    g_autoptr(GString) text = g_string_new(NULL);
    kafka_policy_list_lost_writes(cluster_policy(a->cluster), text);
    g_auto(GStrv) lines = g_strsplit(g_strchomp(text->str), "\n", -1);
    guint n = g_strv_length(lines);
    for (guint i = 0; i < MIN(n, MAX_LINES); i++)
        run_say("lost write: %s", lines[i]);
    if (n > MAX_LINES)
        run_say("%u more writes were lost", n - MAX_LINES);
    return n > 0;
}
