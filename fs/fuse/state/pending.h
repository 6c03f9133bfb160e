#pragma once
/*
 * Requests that wait for an answer which is no change: questions about `.state`, and `settled`. A pending request is
 * answered once: by whoever takes it first, an interrupt of its process (EINTR) or the end of the mount (ESHUTDOWN).
 * Changes do not wait here, since an interrupt must not turn one that was made into an error.
 */
#include "fs/fuse/fusefs.h"

struct pending_list;

/* Embedded as the first member of whatever waits. */
struct pending {
    struct pending_list *list;
    atomic_uint refs;
    void (*free)(struct pending *p);
    void (*interrupted)(struct pending *p, fuse_req_t req); /* answers it; NULL: EINTR */
    bool patient;                                           /* signals such as SIGCHLD do not interrupt it */
    pthread_mutex_t lock;                                   /* protects `req` */
    fuse_req_t req;                                         /* NULL: answered */
    GList link;                                             /* in the list, while `req` is set */
    bool linked;                                            /* the list's lock */
};

struct pending_list *pending_list_new(void);
void pending_list_free(struct pending_list *k);
/* Initialises `p` with one reference, which pending_unref() drops. */
void pending_init(struct pending_list *k, struct pending *p, fuse_req_t req, void (*free)(struct pending *p),
        void (*interrupted)(struct pending *p, fuse_req_t req));
/* From here on an interrupt ends it. FUSE thread. */
void pending_wait(struct pending *p);
/* The request to be answered by the caller, who then calls pending_answered(); or NULL: it has been answered. Any
 * thread.
 */
fuse_req_t pending_take(struct pending *p);
void pending_answered(struct pending *p);
struct pending *pending_ref(struct pending *p);
struct pending *pending_unref(struct pending *p);
/* Answers all that wait, and what comes later at once. When it returns no answer is being given any more. */
void pending_list_close(struct pending_list *k);
