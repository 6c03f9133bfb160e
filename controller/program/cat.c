#include "controller/program/cat.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "controller/bootstrap/scope.h"
#include "controller/program/app.h"
#include "controller/program/daemon.h"
#include "controller/program/find_source.h"
#include "controller/state/state.h"
#include "fs/base/text.h"
#include "fs/fuse/browser.h"
#include "fs/tree/path.h"

struct cat {
    GPtrArray *paths; /* absolute, in the order of the operands */
    int status;
};

/* The subject of a line may stand for all entries of a directory. */
static bool concerns(const char *subject, const char *path)
{
    g_autofree char *top = g_str_has_suffix(subject, "/*") ? path_parent(subject) : g_strdup(subject);
    return path_is_under(path, top) || path_child_of(top, path);
}

/* That this user or cluster cannot show some other part of the tree is no news to whoever has not asked for it. */
static bool echo(struct app *a, int err, const char *subject, const char *line)
{
    const struct cat *c = a->ctx;
    bool is_wanted = err != EACCES && err != EOPNOTSUPP;
    for (guint i = 0; !is_wanted && i < c->paths->len; i++)
        is_wanted = concerns(subject, c->paths->pdata[i]);
    if (is_wanted)
        daemon_fail(line);
    return false;
}

static void fail(struct cat *c, const char *what, int err)
{
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, what, strlen(what));
    g_string_append_printf(line, ": %s", strerror(err));
    daemon_fail(line->str);
    c->status = 1;
}

/* False: nothing more can be printed. */
static bool print(struct cat *c, const GString *text)
{
    if (fwrite(text->str, 1, text->len, stdout) == text->len && fflush(stdout) == 0)
        return true;
    if (errno == EPIPE) { /* The reader has had enough, which ends cat without a word too. */
        signal(SIGPIPE, SIG_DFL);
        raise(SIGPIPE);
    }
    fail(c, "write error", errno);
    return false;
}

static void print_all(struct app *a)
{
    struct cat *c = a->ctx;
    struct browser *browser = browser_new(a->socket);
    for (guint i = 0; i < c->paths->len; i++) {
        const char *typed = a->options->operands[i];
        g_autoptr(GString) text = g_string_new(NULL);
        int err = *typed ? browser_read(browser, c->paths->pdata[i], text) : ENOENT;
        if (err != 0)
            fail(c, *typed ? typed : "''", err);
        else if (!print(c, text))
            break;
    }
    browser_free(browser);
    app_stop(a);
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
    struct app a = {.options = o, .echo = echo, .ready = print_all, .ctx = &cat};
    signal(SIGPIPE, SIG_IGN); /* A broker may close its connection at any time. */
    int rc = find_source(o, &a.source, &why);
    a.source.scope = &scope;
    if (rc == 0)
        rc = app_open(&a, &why);
    if (rc == 0)
        rc = app_serve(&a, &why);
    if (rc != 0)
        daemon_fail(why ? why : strerror(-rc));
    app_close(&a);
    scope_clear(&scope);
    return rc == 0 ? cat.status : 1;
}
