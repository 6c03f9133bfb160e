#pragma once
/*
 * The content of a computed file of `.state`, which a stat needs for its size and the read after it may reuse.
 *
 * The content is computed in GETATTR, because LOOKUP would hold the directory's lock meanwhile. LOOKUP returns the size
 * only if the content has already been read for a glob.
 *
 * Each lookup of such a file creates a new snapshot, in an inode that nobody else uses. So the size and the pages that
 * the kernel caches belong to one caller. An fstat, which names no handle, therefore shows the size of what that caller
 * reads. Any thread may call these functions.
 */
#include "fs/fuse/fusefs.h"

/* `path` must outlive it. */
struct snapshot *snapshot_new(struct mount *m, const char *path);
void snapshot_free(struct snapshot *s);

/* A write or a read of `settled` is about to be answered: nothing that was asked for until now is reused. */
void snapshots_expire(struct mount *m);
/* Call this before a reply lets the kernel cache the size of this inode. It invalidates the previous such inode, so
 * that snapshots_expire() has at most one to invalidate. */
void snapshots_note_cached(struct mount *m, uint64_t ino);
/* Makes the kernel drop the cached attributes of this inode. It never blocks. */
void snapshots_invalidate(struct mount *m, uint64_t ino);
/* To be taken before the question is asked, and passed on with its answer. */
uint64_t snapshots_epoch(struct mount *m);
#define EXPIRED_EPOCH UINT64_MAX

/* `value`: NULL if it cannot be read; a reference is taken. `read`: the answer to a read, not to a stat. */
void snapshot_set(struct snapshot *s, struct bytes *value, uint64_t epoch, bool read);
/* Does it answer an fstat? What is being read always does, and anything else while it is recent. */
bool snapshot_holds(struct snapshot *s);
/* For a read: a reference to a recent value, or NULL. `again`: even if it has been read before. */
struct bytes *snapshot_take(struct snapshot *s, bool again);
size_t snapshot_size(struct snapshot *s);
/* That of the content (stamps.h); without one, of the lookup. */
struct timespec snapshot_time(struct snapshot *s);
/* For the last close: frees a content that has been read, because the next reader gets a new one. */
void snapshot_drop_if_read(struct snapshot *s);
