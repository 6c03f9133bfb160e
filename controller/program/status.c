#include "controller/program/status.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "controller/remote/bootstrap/scope.h"
#include "controller/program/app.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/mount/state/problems.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/time_limit.h"
#include "fs/fuse/browser.h"
#include "fs/net/shortage.h"

#define STATUS_FILE "/.state/status"

/* --status must end within 25 s. Requests fail after TIME_LIMIT_MS, and JUDGING_MS remains to evaluate the results. */
enum { TIME_LIMIT_MS = 22500, JUDGING_MS = 1500, NO_VERDICT = -1 };

/* The main thread and exit_when_late() hold this lock while they print a result, so that only one is printed. */
static pthread_mutex_t printing = PTHREAD_MUTEX_INITIALIZER;
static int printed_verdict = NO_VERDICT;

struct status {
    GString *screen;
    int err;
};

int fail_status(const char *why)
{
    g_autoptr(GString) line = g_string_new("UNKNOWN: ");
    append_ascii(line, why);
    if (!isatty(STDOUT_FILENO)) /* Print the reason on stdout too, because a monitoring system shows only that. */
        puts(line->str);
    daemon_fail(why);
    return VERDICT_UNKNOWN;
}

/* Hides each line of `.state/errors`. The status says what could not be read, and cron would mail stderr's lines. */
static bool suppress_error(struct app *a, int err, const char *subject, const char *line)
{
    return false;
}

static void read_screen(struct app *a)
{
    struct status *s = a->ctx;
    struct browser *browser = browser_new(a->socket);
    s->err = browser_read(browser, STATUS_FILE, s->screen);
    browser_free(browser);
    app_stop(a);
}

/* Reads the status from a running mount, because only the daemon that hosts the brokers can judge them. */
static int read_from_mount(const struct options *o, const struct mounted *m, GString *screen, char **ret_why)
{
    int rc = mounted_check_use(m, o, ret_why);
    if (rc == 0 && (rc = mounted_file_read(m->mount, STATUS_FILE, TIME_LIMIT_MS, screen)) < 0)
        mounted_explain(m, STATUS_FILE, rc, ret_why);
    if (rc != -EHOSTDOWN)
        return rc;
    append_unreachable_screen(screen, o->name ? o->name : o->source, *ret_why, &(struct health_options){0});
    return 0;
}

static int read_from_source(struct app *a, char **ret_why)
{
    struct status *s = a->ctx;
    int rc = app_open(a, ret_why);
    /* If a live cluster is unreachable, show a status screen that says so. A mistake in the user's files is an error
     * instead. `a->client` is set once those files have been read, and `a->cluster` once the source has opened. */
    bool is_of_cluster = rc < 0 && rc != -EINVAL && a->source.kind.live && a->client && !a->cluster;
    if (is_of_cluster && time_limit_has_passed() && client_has_reached_a_broker(a->client))
        return rc;
    if (is_of_cluster) {
        shortage_note(-rc);
        append_unreachable_screen(s->screen, a->label, *ret_why ? *ret_why : strerror(-rc), &a->health);
        return 0;
    }
    if (rc == 0)
        rc = app_serve(a, ret_why);
    return rc == 0 ? -s->err : rc;
}

/* Ends the process after the time limit, because no request's timeout covers a wait for a disk or a name server. */
static void *exit_when_late(void *unused)
{
    for (int64_t left_ms; (left_ms = time_limit_ms() + JUDGING_MS - monotonic_ms()) > 0;)
        g_usleep((gulong)MIN(left_ms, TIME_LIMIT_MS) * 1000);
    pthread_mutex_lock(&printing);
    if (printed_verdict == NO_VERDICT)
        printed_verdict = fail_status("the cluster was not read within the time limit");
    fflush(stdout);
    _exit(printed_verdict);
}

static int start_time_limit(char **ret_why)
{
    pthread_t thread;
    time_limit_begin(TIME_LIMIT_MS);
    int err = pthread_create(&thread, NULL, exit_when_late, NULL);
    if (err != 0)
        return explain(-err, ret_why, "cannot start a thread: %s", strerror(err));
    pthread_detach(thread);
    return 0;
}

static int print_screen(const char *screen)
{
    enum verdict verdict = verdict_of_screen(screen);
    if (verdict != VERDICT_HEALTHY && shortage_last() != 0) {
        g_autofree char *why = g_strdup_printf(
                "kafkafs lacks the descriptors, threads or memory to read the cluster: %s", strerror(shortage_last()));
        return fail_status(why);
    }
    if ((fputs(screen, stdout) < 0 || fflush(stdout) != 0) && errno != EPIPE)
        return fail_status(strerror(errno));
    return (int)verdict;
}

int print_status(const struct options *o)
{
    g_autoptr(GString) screen = g_string_new(NULL);
    g_autofree char *why = NULL;
    g_auto(Mounted) mounted = {0};
    struct scope scope = {0};
    struct status status = {.screen = screen};
    struct app a = {.options = o, .echo = suppress_error, .ready = read_screen, .ctx = &status};
    signal(SIGPIPE, SIG_IGN); /* A broker may close its connection at any time. */
    state_add_tree_needs(&scope, STATUS_FILE);
    int rc = start_time_limit(&why);
    if (rc == 0)
        rc = find_source_or_mount(o, TIME_LIMIT_MS, &a.source, &mounted, &why);
    a.source.scope = &scope;
    if (mounted.mount)
        rc = read_from_mount(o, &mounted, screen, &why);
    else if (rc == 0)
        rc = read_from_source(&a, &why);
    pthread_mutex_lock(&printing);
    int verdict = printed_verdict = rc == 0 ? print_screen(screen->str) : fail_status(why ? why : strerror(-rc));
    pthread_mutex_unlock(&printing);
    app_close(&a);
    scope_clear(&scope);
    return verdict;
}
