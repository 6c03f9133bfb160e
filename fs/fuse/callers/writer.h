#pragma once
/* Who writes to an open file. A close cannot find that out (caller.h), so the handle learns it at the open and at each
 * write. */
#include "fs/fuse/write/edit.h"

void writer_note_open(fuse_req_t req, struct handle *h);
void writer_note_write(fuse_req_t req, struct handle *h);
bool writer_is_vim(const struct edit *e);
/* Returns request.can_ask for a thread that waits for a request other than a FLUSH. */
bool writer_can_be_asked(const struct mount *m, pid_t pid);
/* Returns whether nothing was written through this handle, and its opener has opened and truncated the file again. The
 * cp of Rust's coreutils 0.8 does that, and closes the unused handle last. That close must not mean an empty value. If
 * the file does stay empty, the close of the other handle reports it. */
bool writer_uses_other_handle(const struct handle *h);
