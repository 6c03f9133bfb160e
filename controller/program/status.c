#include "controller/program/status.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "controller/bootstrap/scope.h"
#include "controller/program/app.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/state/problems.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/fuse/browser.h"
#include "fs/fuse/mountpoint.h"

#define STATUS_FILE "/.state/status"

struct status {
    GString *screen;
    int err;
};

int fail_status(const char *why)
{
    g_autoptr(GString) line = g_string_new("UNKNOWN: ");
    append_ascii(line, why);
    if (!isatty(STDOUT_FILENO)) /* A monitor shows only stdout. */
        puts(line->str);
    daemon_fail(why);
    return VERDICT_UNKNOWN;
}

/* The screen says what could not be read, and cron would mail each line on stderr. */
static bool drop_line(struct app *a, int err, const char *subject, const char *line)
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

/* The brokers of a cluster directory run in the process that has mounted it, so only that one can judge them. */
static int read_from_mount(const struct options *o, const char *mountpoint, GString *screen, char **ret_why)
{
    g_autofree char *path = g_strconcat(mountpoint, STATUS_FILE, NULL), *text = NULL;
    if (o->ignore || o->max_lag_ms >= 0)
        return explain(-EINVAL, ret_why,
                "%s is mounted at %s, and that mount gives the verdict: pass --ignore and -o max_lag to it", o->source,
                mountpoint);
    int rc = input_read_text(path, INPUT_MAX_SETTINGS, &text, ret_why);
    if (rc == 0)
        g_string_assign(screen, text);
    return rc;
}

static int read_from_source(struct app *a, char **ret_why)
{
    struct status *s = a->ctx;
    int rc = app_open(a, ret_why);
    /* The client exists once the user's files have been read, so any later failure but a bad address is the cluster's.
     */
    if (rc < 0 && rc != -EINVAL && a->source.can.live && a->client) {
        append_unreachable_screen(s->screen, a->label, *ret_why ? *ret_why : strerror(-rc), &a->health);
        return 0;
    }
    if (rc == 0)
        rc = app_serve(a, ret_why);
    return rc == 0 ? -s->err : rc;
}

int print_status(const struct options *o)
{
    g_autoptr(GString) screen = g_string_new(NULL);
    g_autofree char *why = NULL;
    struct scope scope = {0};
    struct status status = {.screen = screen};
    struct app a = {.options = o, .echo = drop_line, .ready = read_screen, .ctx = &status};
    signal(SIGPIPE, SIG_IGN); /* A broker may close its connection at any time. */
    state_add_tree_needs(&scope, STATUS_FILE);
    int rc = find_source(o, &a.source, &why);
    a.source.scope = &scope;
    g_autofree char *mountpoint = rc == 0 && source_is_cluster_dir(&a.source) ? mounted_at(a.source.name) : NULL;
    if (mountpoint)
        rc = read_from_mount(o, mountpoint, screen, &why);
    else if (rc == 0)
        rc = read_from_source(&a, &why);
    app_close(&a);
    scope_clear(&scope);
    if (rc != 0)
        return fail_status(why ? why : strerror(-rc));
    if ((fputs(screen->str, stdout) < 0 || fflush(stdout) != 0) && errno != EPIPE)
        return fail_status(strerror(errno));
    return (int)verdict_of_screen(screen->str);
}
