#pragma once
/* Wires the parts together: store, mirror, cluster, mount. A plain mount, --run and --cat all go through it. Functions
 * that return an int return 0, or -errno with one line. */
#include <pthread.h>
#include "controller/program/options.h"
#include "controller/source/source.h"
#include "controller/state/health_options.h"

struct app {
    /* Set by the caller, before app_open(). */
    const struct options *options;
    struct source source;
    char *mountpoint;          /* absolute, and freed with the app; NULL: there is no kernel, only `socket` */
    struct terminal *terminal; /* as in struct mount_config; closed with the app */
    /* Gets each line of `.state/errors`, and returns whether a terminal may show it too. May be NULL. */
    bool (*echo)(struct app *a, int err, const char *path, const char *line);
    bool stderr_is_terminal; /* for --run: it then shows the lines that no other terminal does */
    /* Called once the cluster has started, on the thread of app_serve(). */
    void (*ready)(struct app *a);
    /* Called on that thread from then on, until the unmount. `ready` may set it. May be NULL. */
    void (*each_second)(struct app *a);
    /* Called after the unmount, while the source is still open. May be NULL. */
    void (*unmounted)(struct app *a);
    void *ctx;

    struct settle *settle;
    struct journal *events, *errors;
    struct notices *notices; /* NULL with -o quiet */
    char *label;
    struct health_options health;
    char *ignored; /* the path or the text in `health` */
    struct mirror *mirror;
    struct client *client; /* NULL: no broker runs elsewhere */
    struct cluster *cluster;
    struct mount *mount;
    int socket; /* for fs/fuse/browser.h */
    pthread_t server, starter;
    int end_event;        /* an eventfd, which is readable when the mount is gone */
    pthread_mutex_t lock; /* protects the members below */
    pthread_cond_t changed;
    bool started, ended;
    int served, begun; /* 0 or -errno: what became of the two threads */
};

/* Returns what people call the cluster: --name, or else its first server or its path. It is printable, and to be
 * freed. */
char *app_label(const struct app *a);

/* Returns whether the log, which gets each line of `.state/errors`, goes to stderr. That is the effect of -f. */
bool app_logs_to_stderr(const struct app *a);

int app_open(struct app *a, char **ret_why);
/* Serves until the mount is gone, or until app_stop(), while the brokers start. */
int app_serve(struct app *a, char **ret_why);
/* Any thread. */
void app_stop(struct app *a);
/* Also after a failure, and without app_open(). */
void app_close(struct app *a);

/* All of these, as the daemon of a mount: with its signals, guardian and log. `unmounts_if_killed` is as for -o
 * auto_unmount. It has said on stderr why it has failed. */
int app_run_daemon(struct app *a, bool unmounts_if_killed);
