#pragma once
/*
 * A request about a node that a polled store has never read (`bytes_unread`) waits until the store has tried to read
 * it. The FUSE thread must not wait, so a thread of its own does. The refresher's thread cannot do that, because its
 * opens must not wait as long.
 */
#include "fs/fuse/fusefs.h"

struct first_reads;

/* A request that can be handled later. */
struct gated_request {
    fuse_ino_t ino;
    const char *name; /* of a lookup; otherwise NULL */
    struct fuse_file_info fi;
    void (*handle)(fuse_req_t req, struct gated_request *g);
};

struct first_reads *first_reads_new(struct mount *m);
/* Waits for the thread, so call it after pending_list_close() and before the store is freed. Accepts NULL. */
void first_reads_free(struct first_reads *f);
/* Calls store_read_unread() for `path`, and then `g->handle`, even if the node is still unread. It copies `g`. */
void first_reads_defer(struct first_reads *f, fuse_req_t req, const char *path, const struct gated_request *g);
