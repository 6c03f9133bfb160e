#pragma once
/* Opens, runs and closes the parts of a mount: the store that holds the tree of znodes, the tree's copy in memory (the
 * mirror), the cluster, and the FUSE server. A plain mount, --run and --cat all use this. Functions that return an int
 * return 0, or -errno with a reason. */
#include <pthread.h>
#include "controller/program/options.h"
#include "controller/program/source/source.h"
#include "controller/mount/state/health_options.h"

struct app {
    /* Set by the caller, before app_open(). */
    const struct options *options;
    struct source source;
    char *mountpoint;          /* absolute, and freed by app_close(); NULL if FUSE requests come from `socket` */
    struct terminal *terminal; /* where -i asks its questions, or NULL; closed by app_close() */
    /* Gets each line of `.state/errors`, and returns whether a terminal may show it too. May be NULL. */
    bool (*echo)(struct app *a, int err, const char *path, const char *line);
    bool stderr_is_terminal; /* Set by --run. stderr then shows the errors that no other terminal shows. */
    bool exits_at_close;     /* The user waits for the exit, so app_close() spends no time on freeing the mirror. */
    /* Called once the cluster has started, on the thread of app_serve(). */
    void (*ready)(struct app *a);
    /* Called once a second after `ready`, on the same thread, until the unmount. May be NULL. */
    void (*each_second)(struct app *a);
    /* Called after the unmount, while the cluster still runs. May be NULL. */
    void (*before_stop)(struct app *a);
    /* Called after the cluster has stopped, while the source is still open. May be NULL. */
    void (*unmounted)(struct app *a);
    void *ctx;

    struct settle *settle;
    struct journal *events, *errors, *requests;
    struct notices *notices; /* NULL with -o quiet */
    char *label;
    struct health_options health;
    char *ignored; /* owns the ignore file's path or text, which `health` points to */
    struct mirror *mirror;
    struct client *client; /* NULL unless the cluster has remote brokers */
    struct cluster *cluster;
    struct mount *mount;
    int socket; /* carries the FUSE requests if there is no kernel (fs/fuse/browser.h) */
    pthread_t server, starter;
    int end_event;        /* an eventfd, which is readable when the mount is gone */
    pthread_mutex_t lock; /* protects the members below */
    pthread_cond_t changed;
    bool started, ended;
    int served, begun; /* the results of mount_serve() and cluster_start() */
};

/* Returns a printable name for the cluster: --name, or else its first server or its path. The caller frees it. */
char *app_label(const struct app *a);

/* Returns whether the log, which gets each line of `.state/errors`, goes to stderr. That is the effect of -f. */
bool app_logs_to_stderr(const struct app *a);

int app_open(struct app *a, char **ret_why);
/* Serves FUSE requests until the unmount or app_stop(). Meanwhile, it starts the cluster on another thread. */
int app_serve(struct app *a, char **ret_why);
/* Makes app_serve() return. Any thread may call it. */
void app_stop(struct app *a);
/* Frees all parts. It is also safe after a failed app_open(), or without one. */
void app_close(struct app *a);

/* Opens, serves and closes the app as the daemon of a mount, with its signal thread, guardian and log.
 * `unmounts_if_killed` acts like -o auto_unmount. If it fails, it prints why on stderr. */
int app_run_daemon(struct app *a, bool unmounts_if_killed);
