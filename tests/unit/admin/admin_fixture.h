#pragma once
/* A live admin on a tree in memory, and what it has recorded. */
#include "controller/admin/write.h"
#include "controller/admin/undo_script.h"
#include "tests/unit/mount/namespace/actions_fixture.h"

enum { JOURNAL_BYTES = 1 << 14 };

enum tree_kind { OF_ZNODES, POLLED };

static void live_begin(enum tree_kind kind)
{
    setup(NULL);
    static int poller; /* a test that reads through it wraps poller_read() */
    if (kind == POLLED)
        actions.admin.readers->config.poller = (struct poller *)&poller;
    actions.admin.decisions = decisions_for(true, false);
    actions.admin.guard = true;
    actions.admin.readers->config.source.kind = (struct cluster_kind){.live = true, .polled = kind == POLLED};
    actions.admin.events = journal_new(JOURNAL_BYTES);
    actions.admin.errors = journal_new(JOURNAL_BYTES);
    actions.admin.undo = undo_script_new(JOURNAL_BYTES);
}

static int live_end(void **state)
{
    journal_free(actions.admin.events);
    journal_free(actions.admin.errors);
    undo_script_free(actions.admin.undo);
    return teardown(state);
}

static void assert_matches(const char *what, const char *got, const char *glob)
{
    if (!g_pattern_match_simple(glob, got))
        fail_msg("%s:\n got  %s\n want %s", what, got, glob);
}

/* `lines`: what the record says, without time, user and command; "": there is none. `steps`: a glob of what follows
 * these lines in the undo script. User 7 writes, and user 8 confirms. */
static void assert_record(const char *lines, const char *steps)
{
    char journal[JOURNAL_BYTES] = "";
    uint64_t position = 0;
    journal_read(actions.admin.events, &position, journal, sizeof journal - 1);
    g_autoptr(GString) events = g_string_new(NULL), script = g_string_new("*\n}\n");
    g_auto(GStrv) each = g_strsplit(lines, "\n", -1);
    const struct review *review = actions.admin.write ? actions.admin.write->review : NULL;
    bool confirmed = review && review->confirmed;
    const char *consent = confirmed ? ", confirmed by user 8" : "";
    for (char **line = each; *line; line++) {
        g_string_append_printf(events, "*user 7 %s%s%s\n", *line, consent, line[1] ? "" : "; what undoes it: ?*");
        g_string_append_printf(script, "%s# %s\n", line == each ? "\n" : "", *line);
    }
    assert_matches("events", journal, events->str);
    guint n = 0;
    for (const char *c = journal; *c; c++)
        n += *c == '\n';
    assert_int_equal(n, g_strv_length(each));

    g_autoptr(Bytes) undo_bytes = undo_script_text(actions.admin.undo, mirror, NULL);
    const char *undo = undo_bytes->data;
    g_string_append_printf(script, "%s\nexit $((status | left))\n", *lines ? steps : "");
    assert_matches("undo", undo, script->str);
}
