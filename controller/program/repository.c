#include "controller/program/repository.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "controller/remote/bootstrap/scope.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/cluster.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/program/run_report.h"
#include "controller/program/run_undo.h"
#include "controller/program/repository/apply.h"
#include "controller/program/repository/base.h"
#include "controller/program/repository/expected.h"
#include "controller/program/repository/parse.h"
#include "controller/program/repository/save.h"
#include "fs/base/clock.h"
#include "fs/base/input.h"
#include "fs/base/log.h"
#include "fs/base/terminal.h"

#define MAX_EXPECTED_BYTES ((size_t)256 << 20)

struct command_state {
    struct app app;
    struct repository repository;
    struct base base;
    struct complaints complaints;
    GPtrArray *expected;       /* the changes listed by --expect or approved at the terminal, or NULL */
    struct terminal *terminal; /* NULL unless --apply needs approval, and has a terminal to ask at */
    atomic_bool is_interrupted;
    atomic_bool awaits_yes;     /* The question has been asked, and has not got a yes. */
    atomic_bool ends_by_itself; /* While this is set, a signal does not end the process at once. */
    char *undo_draft;           /* the path of the undo script so far, which stays if the process is killed */
    int64_t next_draft_ms;
    int output_error;
};

/* ---- output ---- */

static void say_all(const GPtrArray *lines)
{
    for (guint i = 0; i < lines->len; i++)
        run_say("%s", (char *)lines->pdata[i]);
}

/* Prints the errors and warnings that have been collected, and returns whether there has been no error. */
static bool report_complaints(struct command_state *s)
{
    g_autoptr(GPtrArray) lines = complaints_take(&s->complaints);
    say_all(lines);
    return s->complaints.errors == 0;
}

/* Prints a line of `.state/errors`, unless it says that a part of the cluster cannot be read. repository/current.c
 * reports that failure itself if the command needs the part. */
static bool print_error(struct app *a, int err, const char *path, const char *line)
{
    if (!strstr(line, ": cannot read "))
        daemon_fail(line);
    return false;
}

static char *format_differences(const GPtrArray *differences)
{
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < differences->len; i++) {
        g_autofree char *line = difference_line(differences->pdata[i]);
        g_string_append_printf(text, "%s\n", line);
    }
    return g_string_free(text, FALSE);
}

static void print_differences(struct command_state *s, const GPtrArray *differences)
{
    g_autofree char *text = format_differences(differences);
    if (fputs(text, stdout) < 0 || fflush(stdout) != 0)
        s->output_error = errno;
}

/* ---- --apply ---- */

static void on_signal(void *state)
{
    struct command_state *s = state;
    s->is_interrupted = true;
    /* Ctrl-C also ends the question directly, so a message from this thread could come after the final line. */
    if (s->awaits_yes)
        return;
    if (s->ends_by_itself) {
        daemon_fail("interrupted by a signal; the current step ends first");
        return;
    }
    daemon_fail("interrupted by a signal; nothing was changed");
    _exit(REPOSITORY_FAILED);
}

static bool is_withdrawn(void *state)
{
    return ((struct command_state *)state)->is_interrupted;
}

static void replace_draft(struct command_state *s, char *path)
{
    if (s->undo_draft)
        unlink(s->undo_draft);
    g_free(s->undo_draft);
    s->undo_draft = path;
}

/* Saves a draft of the undo script, and prints the completed changes. The script grows with each request, so saving it
 * is limited to a tenth of the time. */
static void after_request(void *state, const GPtrArray *completed)
{
    struct command_state *s = state;
    int64_t began_ms = monotonic_ms();
    if (began_ms >= s->next_draft_ms) {
        char *path = run_undo_save_draft(&s->app);
        if (path)
            replace_draft(s, path);
        s->next_draft_ms = began_ms + 10 * (monotonic_ms() - began_ms);
    }
    print_differences(s, completed);
}

static bool are_expected(const struct command_state *s, const GPtrArray *differences)
{
    const char *file = s->app.options->expect;
    g_autoptr(GPtrArray) mismatches = expected_mismatches(s->expected, differences);
    say_all(mismatches);
    if (mismatches->len > 0)
        run_say("nothing was changed, because the changes are not those of %s", file ? file : "the question");
    return mismatches->len == 0;
}

/* Asks at the terminal whether to apply the differences. The cluster can change before the user answers, so a yes only
 * sets `expected`, and the caller compares again. */
static void ask_for_approval(struct command_state *s, const GPtrArray *differences)
{
    g_autofree char *text = format_differences(differences);
    const struct terminal_question question = {
            .text = text, .group = getpgrp(), .is_withdrawn = is_withdrawn, .arg = s};
    s->awaits_yes = true;
    enum terminal_answer answer = s->terminal ? terminal_ask(s->terminal, &question) : TERMINAL_BACKGROUND;
    if (answer == TERMINAL_YES) {
        s->expected = expected_parse("the question", text, &s->complaints);
        s->awaits_yes = false;
    } else if (answer == TERMINAL_BACKGROUND) {
        fputs(text, stderr);
        run_say("nothing was changed, because there is no terminal to ask at. In a script, save the output of --diff, "
                "and pass it as --expect=FILE");
    } else {
        run_say("nothing was changed");
    }
}

static int apply(struct command_state *s, struct changes *changes, GHashTable *current, int64_t read_ms)
{
    enum { FRESH_MS = 1000 };
    g_autoptr(GHashTable) by_id = differences_by_id(changes->differences);
    guint manual = changes->differences->len - g_hash_table_size(by_id);
    if (!s->expected && g_hash_table_size(by_id) > 0) {
        ask_for_approval(s, changes->differences);
        if (s->expected)
            g_usleep((gulong)changes_announce_wait(changes) * 1000);
        return REPOSITORY_DIFFERS;
    }
    if (manual > 0)
        run_say("manual differences, which --diff lists and --apply leaves: %u", manual);
    if (g_hash_table_size(by_id) == 0 && (!s->expected || expected_are_applied(s->expected, &s->repository,
                                                                  &changes->cluster, current, changes->scope.wanted)))
        return REPOSITORY_EQUAL;
    if (!are_expected(s, changes->differences))
        return REPOSITORY_DIFFERS;
    s->ends_by_itself = true;
    const struct apply_hooks hooks = {getuid(), &s->is_interrupted, after_request, s};
    bool has_waited = monotonic_ms() - read_ms > FRESH_MS;
    enum apply_result result = changes_apply(changes, has_waited, &hooks, &s->complaints);
    report_complaints(s);
    g_autofree char *undo_command = run_undo_command(s->app.options, &s->app.source);
    replace_draft(s, NULL);
    run_undo_save(&s->app, undo_command, NULL);
    if (result == APPLY_FAILED)
        return REPOSITORY_FAILED;
    return result == APPLY_DONE ? REPOSITORY_EQUAL : REPOSITORY_DIFFERS;
}

/* ---- --save, --diff and --apply ---- */

static int compare(struct command_state *s, const struct comparison_scope *scope, bool is_second)
{
    const struct admin *a = scope->admin;
    struct complaints *c = &s->complaints;
    g_autoptr(GHashTable) current = is_second ? current_reread(scope, NULL, c) : current_read(scope, c);
    int64_t read_ms = monotonic_ms();
    if (!report_complaints(s))
        return REPOSITORY_FAILED;
    g_autoptr(Bytes) node = lookup_data(a->mirror, "/cluster/id");
    g_autofree char *id = NULL;
    __attribute__((cleanup(changes_clear))) struct changes changes = {.scope = *scope,
            .cluster = {cluster_id_decode(node, &id, NULL) ? id : s->app.source.name, a->dialect},
            .will_be_applied = s->app.options->command == COMMAND_APPLY};
    if (!is_second) {
        current_warn_of_hidden(scope, c);
        base_check_configs(&s->base, scope->wanted, current, c);
    }
    changes.differences = differences_find(&changes.cluster, current, scope->wanted);
    changes_preview(&changes, c);
    if (!report_complaints(s))
        return REPOSITORY_FAILED;
    if (changes.will_be_applied)
        return apply(s, &changes, current, read_ms);
    base_mark_drift(&s->base, &a->dialect, changes.differences);
    print_differences(s, changes.differences);
    return changes.differences->len > 0 ? REPOSITORY_DIFFERS : REPOSITORY_EQUAL;
}

static int diff_or_apply(struct command_state *s, const struct admin *a)
{
    g_autoptr(GHashTable) wanted = repository_parse(&s->repository, a->mirror, &s->complaints);
    const struct comparison_scope scope = {.admin = a, .repository = &s->repository, .wanted = wanted};
    if (s->app.options->base)
        base_read(&s->base, s->app.options->base, &scope, &s->complaints);
    int status = report_complaints(s) ? compare(s, &scope, /* is_second= */ false) : REPOSITORY_FAILED;
    bool has_said_yes = s->expected && !s->app.options->expect;
    return has_said_yes ? compare(s, &scope, /* is_second= */ true) : status;
}

static void say_what_is_compared(const struct repository *r, struct complaints *c)
{
    if (access(r->directory, F_OK) != 0)
        complain(c, r->directory, "%s", g_strerror(errno));
    else if (!r->has_topics && !r->has_access)
        complain(
                c, NULL, "%s has neither " TOPICS_FILE " nor " ACCESS_DIRECTORY "/; --save creates them", r->directory);
    else if (!r->has_topics)
        run_say("%s has no " TOPICS_FILE ", so topics are not compared", r->directory);
    else if (!r->has_access)
        run_say("%s has no " ACCESS_DIRECTORY "/, so quotas and ACLs are not compared", r->directory);
}

/* Finds the source, reads the files, and opens the terminal. It runs before there is a connection or a thread. */
static void prepare(struct command_state *s, const struct options *o)
{
    struct complaints *c = &s->complaints;
    g_autofree char *why = NULL, *expected = NULL;
    if (find_source(o, &s->app.source, &why) != 0 ||
            (o->expect && input_read_text(o->expect, INPUT_TEXT, MAX_EXPECTED_BYTES, &expected, &why) != 0)) {
        complain(c, NULL, "%s", why);
        return;
    }
    repository_open(&s->repository, o->directory, c);
    if (o->command != COMMAND_SAVE)
        say_what_is_compared(&s->repository, c);
    if (o->base && !g_file_test(o->base, G_FILE_TEST_IS_DIR))
        complain(c, NULL, "--base=%s: there is no such directory", o->base);
    if (expected) {
        s->expected = expected_parse(o->expect, expected, c);
    } else if (o->command == COMMAND_APPLY) {
        g_autofree char *label = app_label(&s->app), *question = g_strdup_printf("Apply to %s?", label);
        terminal_open(question, &s->terminal);
    }
}

static int connect_and_run(struct command_state *s, const struct options *o)
{
    g_autofree char *why = NULL;
    int rc = o->command == COMMAND_APPLY ? log_begin(!o->foreground) : 0;
    if (rc == 0)
        rc = app_open(&s->app, &why);
    if (rc != 0) {
        daemon_fail(why ? why : strerror(-rc));
        return REPOSITORY_FAILED;
    }
    const struct admin *a = kafka_policy_admin(cluster_policy(s->app.cluster));
    if (o->command != COMMAND_SAVE)
        return diff_or_apply(s, a);
    s->ends_by_itself = true;
    repository_save(a, &s->repository, &s->complaints);
    return report_complaints(s) ? REPOSITORY_EQUAL : REPOSITORY_FAILED;
}

int repository_command(const struct options *o)
{
    struct command_state s = {.app = {.options = o, .echo = print_error}};
    struct scope scope = {0};
    int status = REPOSITORY_FAILED;
    prepare(&s, o);
    signals_block();
    if (s.complaints.errors == 0 && signals_start(on_signal, &s) != 0)
        complain(&s.complaints, NULL, "cannot start a thread");
    if (report_complaints(&s)) {
        scope.parts = current_parts(
                &(struct comparison_scope){.repository = &s.repository, .saves = o->command == COMMAND_SAVE});
        s.app.source.scope = &scope;
        status = connect_and_run(&s, o);
        signals_end();
    }
    if (s.output_error != 0) {
        run_say("cannot write to stdout: %s", strerror(s.output_error));
        status = REPOSITORY_FAILED;
    }
    app_close(&s.app);
    log_end();
    terminal_close(s.terminal);
    repository_clear(&s.repository);
    base_clear(&s.base);
    g_clear_pointer(&s.expected, g_ptr_array_unref);
    return status;
}
