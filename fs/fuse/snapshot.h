#pragma once
/*
 * The content of a computed file of `.state`, which a stat needs for its size and the read after it may reuse.
 *
 * Each lookup of such a file gives a new snapshot, in an inode that nobody else uses. So the kernel's size and pages of
 * it belong to one caller, and an fstat, which names no handle, still shows what that caller reads. Any thread.
 */
#include "fs/fuse/fusefs.h"

/* The size where there is no content. Never 0, which would mean "empty"; and wc(1) does not trust a whole page. */
#define UNKNOWN_SIZE 4096

/* `path` must outlive it. */
struct snapshot *snapshot_new(struct mount *m, const char *path);
void snapshot_free(struct snapshot *s);

/* A write or a read of `settled` is about to be answered: nothing that was asked for until now is reused. */
void snapshots_expire(struct mount *m);
/* The kernel is about to keep the size of this inode. It has to drop that of the one before, so that
 * snapshots_expire() has only one to take back. */
void snapshots_note_cached(struct mount *m, uint64_t ino);
/* Makes the kernel drop the attributes of this inode. It never waits. */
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
