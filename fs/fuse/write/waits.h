#pragma once
/*
 * The reply to a change waits until the work that follows from the change is done (fs/base/settle.h), and is an error
 * if that work was dropped. One thread ends all waits: when the work is done, after ten seconds without progress, on a
 * signal to the caller, or at the unmount.
 *
 * The kernel keeps the locks of a request until its reply, and most invalidations need a directory's lock. So a change
 * never waits for the notifier. Instead, the kernel gets nothing to cache that only the notifier could take back:
 *
 *   - It caches no name that the cluster's work can create or remove (mount.longest_name).
 *   - Each commit invalidates attributes and listings at once, which needs no lock (invalidate.c).
 */
#include "fs/fuse/fusefs.h"

struct waits;

/* What decides whether a change's work was dropped. */
struct work_watch {
    struct work_report *report;               /* a reference; NULL if the change is not judged */
    unsigned store_failures, store_shortages; /* the store's counts before the change */
    bool makes_room;                          /* as its transaction does */
};
/* Starts to watch, before a change of generation `gen`. A mount that does not wait, or has -o raw, judges nothing. */
struct work_watch waits_watch(const struct mount *m, gen_t gen);

/* A change that has been made. Its pointers must stay valid until `reply` is called. */
struct waiting_change {
    fuse_req_t req;
    const char *path;
    /* The change's generation, held as background work. The wait releases it, and holds a new one in its place before
     * it calls `reply`. */
    gen_t *gen;
    struct requester requester;
    const struct work_watch *watch;
    /* If `err` is not 0, the change is stored all the same, and `why` is in `.state/errors`. */
    void (*reply)(void *arg, int err, const char *why);
    void *arg;
};

/* Returns 0, or -errno if the thread cannot start. The caller frees `*ret` in both cases. */
int waits_new(struct mount *m, struct waits **ret);
/* Ends every wait, and lets no later change wait. It does not block. Any thread. Both functions accept NULL. */
void waits_close(struct waits *w);
void waits_free(struct waits *w);

/* Calls `reply` once: on this thread if there is no work to wait for, and otherwise later. Any thread. */
void waits_add(struct waits *w, const struct waiting_change *change);
