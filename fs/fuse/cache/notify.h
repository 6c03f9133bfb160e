#pragma once
/*
 * Telling the kernel what has changed, so that it may keep all else for long.
 *
 * One thread sends the notices. It may have to wait in the kernel for a directory's lock, which is held until a request
 * is answered. So no request may wait for this thread. Only the barrier does: each notice holds the generation of its
 * cause.
 * The kernel gets no notice of what it has asked for itself. Only the attributes are told, at once and before the
 * answer; that never waits (measured on Linux 6.18).
 */
#include "fs/fuse/fusefs.h"

/* No znode has this name. A notice about it only waits for the directory's lock. */
#define NAME_OF_NOTHING "\001"

struct notifier;

struct notifier *notifier_new(struct mount *m);
/* 0 or -errno: no thread. */
int notifier_start(struct notifier *n);
/* Ends the thread, if there is one; what is queued is dropped, and so is what comes later. Any thread, even at once. */
void notifier_stop(struct notifier *n);
void notifier_free(struct notifier *n);

/*
 * A request that waits for a person keeps its locks for minutes. Between these two calls, the notices that need the
 * lock of one of the inodes (uint64_t) are put off, and hold no generation; they then take `gen`. If the thread is
 * waiting for such a lock already, another one takes its place. The array is borrowed until the second call. Any
 * thread.
 */
void notifier_avoid(struct notifier *n, const GArray *inodes);
void notifier_allow(struct notifier *n, const GArray *inodes, gen_t gen);

struct mount *notifier_mount(const struct notifier *n);
/* The kernel keeps a name whose removal has failed. This tells it about one that has gone all the same. */
struct edit;
void notify_failed_edit(struct notifier *n, const struct edit *e);
/* Queues the notices of a commit. Store thread. (invalidate.c) */
void notify_commit(struct notifier *n, const struct commit *commit);

/* ---- what invalidate.c queues; `gen` is held by the caller ---- */
/* `name` in `parent` means something else now than the kernel may think. If `gen` is 0, `settled` does not wait for
 * this notice. */
void notify_entry(struct notifier *n, uint64_t parent, const char *name, gen_t gen);
/* `child` is gone from there: watchers of it are told. */
void notify_deleted(struct notifier *n, uint64_t parent, uint64_t child, const char *name, gen_t gen);
/* Attributes, pages and listing of `ino`, which stands in `parent` (0: it has none). */
void notify_inode(struct notifier *n, uint64_t parent, uint64_t ino, gen_t gen);
/* The attributes alone, at once. Any thread. */
void notify_attr_now(struct notifier *n, uint64_t ino);
/* Drops the attributes and the cached listing of a directory at once. That needs no lock that a request holds. */
void notify_listing_now(struct notifier *n, uint64_t ino);

/* The kernel has dropped the name of a znode that was removed, but somebody still watches it. The notify thread then
 * looks the name up, and is answered with the dying inode: a new reference with one lookup more, or NULL for all
 * others. FUSE thread. */
struct inode *notify_find_dying(struct notifier *n, pid_t pid, uint64_t parent, const char *name);
/* Returns whether that lookup is under way. The kernel must then cache no absence, which would answer it instead. */
bool notifier_is_reviving(struct notifier *n);

/* Keeps a poll handle until the journal of `h` has news, or `h` is closed. FUSE thread. */
void notify_poll(struct notifier *n, struct handle *h, struct fuse_pollhandle *ph);
void notify_poll_end(struct notifier *n, const struct handle *h);
/* A line has come. Any thread. */
void notify_journals(void *notifier);
