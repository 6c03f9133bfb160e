#pragma once
/* The filesystem over FUSE, from mount to unmount. Everything else in fs/fuse/ is behind this. */
#include <sys/types.h>
#include "fs/base/journal.h"
#include "fs/base/settle.h"
#include "fs/store/store.h"
#include "fs/tree/policy.h"

/* The size of a file in `.state` whose read would fail. It is not 0, which would mean "empty", and wc(1) does not trust
 * a whole page. */
#define UNKNOWN_SIZE 4096

struct mount;
struct notices;  /* notices.h */
struct terminal; /* fs/base/terminal.h */

struct mount_config {
    const char *source;      /* shown in the mount table */
    const char *mountpoint;  /* absolute */
    GPtrArray *fuse_options; /* strings for -o, already without our own */
    bool read_only, raw;
    bool waits;   /* false with --wait=none */
    bool is_live; /* the tree is a running cluster's, so a directory can be unlistable */
    uid_t uid;    /* whose the files are */
    gid_t gid;
    mode_t umask; /* what it takes away, and for others secrets, is allowed to nobody */
    struct store *store;
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct journal *requests; /* NULL: there is no such file */
    const struct policy *policy;
    struct terminal *terminal; /* where plans may ask (PLAN_ASK); NULL: they may not */
    struct notices *notices;   /* NULL: nothing is shown on terminals */
};

/* Mounts, and prepares the session. 0 or -errno with one line. The store's feed must call mount_feed() from here on. */
int mount_open(const struct mount_config *config, struct mount **ret, char **ret_why);
/* The same without a kernel or a mount point. Requests come from `*ret_socket` (browser.h), which the caller closes. */
int mount_open_local(const struct mount_config *config, struct mount **ret, int *ret_socket, char **ret_why);
/* Can this process mount there? It tries, in a child that prints nothing. Before there are threads. */
bool mount_is_possible(const char *mountpoint);
/* Serves until unmounted or mount_stop(). Starts the notify thread. 0 for a clean end. */
int mount_serve(struct mount *m);
/* Ends mount_serve(): refuses new work, answers what is pending. Any thread (not a signal handler). */
void mount_stop(struct mount *m);
/* Store thread, after mirror_apply(), for each commit: queues the kernel notices. */
void mount_feed(struct mount *m, const struct commit *commit);
/* Unmounts if still mounted, frees. */
void mount_close(struct mount *m);
