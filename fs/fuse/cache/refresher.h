#pragma once
/* An open for reading waits while a polled store reads an outdated node again (store_refresh()). The FUSE thread must
 * not wait, so a thread of its own does. */
#include "fs/fuse/fusefs.h"

struct refresher;

typedef void open_function(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

struct refresher *refresher_new(struct mount *m);
/* Waits for the thread, so call it after pending_list_close() and before the store is freed. Accepts NULL. */
void refresher_free(struct refresher *r);
/* Calls `open` at once, or on the refresher's thread when the node has been read again. `r` may be NULL. */
void refresher_open(
        struct refresher *r, fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, open_function *open);
