#include "controller/program/cat.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "controller/remote/bootstrap/scope.h"
#include "controller/program/app.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/mount/state/state.h"
#include "fs/base/text.h"
#include "fs/fuse/browser.h"
#include "fs/tree/path.h"

struct cat {
    GPtrArray *paths; /* absolute, in the order of the operands */
    int status;
};

/* Returns whether `subject` is `path`, an ancestor of it, or its child. A final `*` stands for its directory. */
static bool concerns_path(const char *subject, const char *path)
{
    g_autofree char *top = g_str_has_suffix(subject, "/*") ? path_parent(subject) : g_strdup(subject);
    return path_is_under(path, top) || path_child_of(top, path);
}

/* Prints each line of `.state/errors`, but EACCES and EOPNOTSUPP only if they concern a requested path. */
static bool print_relevant_error(struct app *a, int err, const char *subject, const char *line)
{
    const struct cat *c = a->ctx;
    bool is_wanted = err != EACCES && err != EOPNOTSUPP;
    for (guint i = 0; !is_wanted && i < c->paths->len; i++)
        is_wanted = concerns_path(subject, c->paths->pdata[i]);
    if (is_wanted)
        daemon_fail(line);
    return false;
}

static void report_failure(struct cat *c, const char *what, int err)
{
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, what, strlen(what));
    g_string_append_printf(line, ": %s", strerror(err));
    daemon_fail(line->str);
    c->status = 1;
}

/* Returns false if the write has failed, so that nothing more can be printed. */
static bool write_stdout(struct cat *c, const GString *text)
{
    if (fwrite(text->str, 1, text->len, stdout) == text->len && fflush(stdout) == 0)
        return true;
    if (errno == EPIPE) { /* Like cat(1), this dies of SIGPIPE without a message if the reader has gone. */
        signal(SIGPIPE, SIG_DFL);
        raise(SIGPIPE);
    }
    report_failure(c, "write error", errno);
    return false;
}

/* Prints the content of each operand, or its error. `read_path` appends the content, and returns 0 or an errno. */
static void print_each(
        struct cat *c, char **operands, int (*read_path)(void *reader, const char *path, GString *out), void *reader)
{
    for (guint i = 0; operands[i]; i++) {
        const char *typed = operands[i];
        g_autoptr(GString) text = g_string_new(NULL);
        int err = *typed ? read_path(reader, c->paths->pdata[i], text) : ENOENT;
        if (err != 0)
            report_failure(c, *typed ? typed : "''", err);
        if (err == EHOSTDOWN || (err == 0 && !write_stdout(c, text)))
            break;
    }
}

static int read_from_browser(void *browser, const char *path, GString *out)
{
    return browser_read(browser, path, out);
}

static void print_all(struct app *a)
{
    struct browser *browser = browser_new(a->socket);
    print_each(a->ctx, a->options->operands, read_from_browser, browser);
    browser_free(browser);
    app_stop(a);
}

/* Reads a file of a running mount. Only that mount knows why a read failed, so the message names its errors file. */
static int read_from_mount(void *mounted, const char *path, GString *out)
{
    const struct mounted *m = mounted;
    g_autofree char *why = NULL;
    int err = -mounted_file_read(m->mount, path, MOUNTED_PATIENCE_MS, out);
    if (err == EHOSTDOWN)
        mounted_explain(m, path, -err, &why);
    else if (err != 0 && err != ENOENT && err != ENOTDIR && err != EACCES && err != ENOTCONN)
        why = g_strdup_printf("%s/.state/errors may have the reason of this failure", m->mount->mountpoint);
    if (why)
        daemon_fail(why);
    return err;
}

/* Returns whether to read through a running mount. A read-only or dead mount is used only if the user has named its
 * mount point. The store can be opened beside such a mount, and then this command's own options apply. */
static bool needs_mount(const struct mounted *m)
{
    return m->mount && (m->is_named || (!m->mount->is_read_only && m->err != -ENOTCONN));
}

int cat_paths(const struct options *o)
{
    g_autoptr(GPtrArray) paths = g_ptr_array_new_with_free_func(g_free);
    g_autofree char *why = NULL;
    struct scope scope = {0};
    for (char **operand = o->operands; *operand; operand++) {
        g_autofree char *absolute = g_build_filename("/", *operand + strspn(*operand, "/"), NULL);
        char *path = g_canonicalize_filename(absolute, "/");
        g_ptr_array_add(paths, path);
        if (path_is_under(path, "/.state"))
            state_add_tree_needs(&scope, path);
        else
            scope_add_path(&scope, path);
    }
    struct cat cat = {.paths = paths};
    struct app a = {.options = o, .echo = print_relevant_error, .ready = print_all, .ctx = &cat};
    signal(SIGPIPE, SIG_IGN); /* A broker may close its connection at any time. */
    g_auto(Mounted) mounted = {0};
    int rc = find_source_or_mount(o, MOUNTED_PATIENCE_MS, &a.source, &mounted, &why);
    a.source.scope = &scope;
    if (needs_mount(&mounted)) {
        rc = mounted_check_use(&mounted, o, &why);
        if (rc == 0)
            print_each(&cat, o->operands, read_from_mount, &mounted);
    } else if (rc == 0) {
        rc = app_open(&a, &why);
        if (rc == 0)
            rc = app_serve(&a, &why);
    }
    if (rc != 0)
        daemon_fail(why ? why : strerror(-rc));
    app_close(&a);
    scope_clear(&scope);
    return rc == 0 ? cat.status : 1;
}
