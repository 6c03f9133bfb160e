#pragma once
/*
 * Signals to a caller whose request waits in the daemon. Such a caller cannot die before it has a reply, and the kernel
 * reports only its first signal, which can be a harmless one. So the kernel is asked to repeat each interrupt until the
 * request has its reply. A request that changes nothing can then simply be refused (pending.h).
 *
 * A change cannot be taken back, and often cannot be stopped. If it is still waiting a second after a fatal signal, the
 * kernel gets its reply early, and the change goes on. The kernel ignores the second reply. The same happens to a
 * change that waits for a store whose disk hangs.
 */
#include <linux/fuse.h>
#include "fs/base/requester.h"
#include "fs/fuse/fusefs.h"

struct early_reply {
    char *path; /* for the warning */
    struct requester requester;
    int64_t due_ms;              /* 0 until a fatal signal is seen */
    _Atomic(const char *) cause; /* why the kernel has got its reply, or NULL; a static text */
    uint64_t unique;             /* the kernel's id of the request; 0 if it is unknown */
    int64_t began_ms;            /* when it was added to mount.watched */
    GList link;                  /* in mount.watched, if its `data` is set */
};

/* Call this on the FUSE thread before libfuse handles a request. */
void request_received(struct mount *m, const struct fuse_in_header *header);
/* The work of `m->interrupts`, for worker_new(). */
void interrupts_repeat(void *mount, GPtrArray *uniques);
/* The same for `m->watchdog`. */
void interrupts_watch_store(void *mount, GPtrArray *unused);

/* `early` must stay valid until early_reply_forbid(), which must come before the real reply. Any thread. */
void early_reply_allow(fuse_req_t req, struct early_reply *early);
void early_reply_forbid(fuse_req_t req);
/* Says whether the change may now be waiting for the store. It must end with false. Any thread. */
void early_reply_watch(struct mount *m, struct early_reply *early, bool needs_store);
