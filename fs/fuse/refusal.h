#pragma once
/*
 * A refused change gets a line in `.state/errors` that names its path and its cause. An edit gets one when it concludes
 * (edit.c), and an operation that answers by itself uses one of these functions.
 *
 * A bare fuse_reply_err() is for the rest: a lookup or a read, an ESTALE that makes the kernel look again, a probe that
 * tools make routinely, and the failure of an open file that has its line already or gets it at the last close.
 */
#include "fs/fuse/fusefs.h"

#define TOO_LARGE "a znode holds at most 1000000 bytes"
#define OLD_VALUE_STAYS "an empty value changes nothing: the old value stays"

/* The cause of an error that nobody has explained. */
const char *refusal_words(int err);
/* The reason of refuse_in_state(), to be freed. */
char *refusal_words_in_state(const struct mount *m, int err, enum request_type type, const char *path);

/* Each of these fails the request, with a line. Any thread. */
void refuse(fuse_req_t req, int err, const char *path, const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* With refusal_words(). */
void refuse_plainly(fuse_req_t req, int err, const char *path);
/* For a change that `.state` does not offer at this path. */
void refuse_in_state(fuse_req_t req, int err, enum request_type type, const char *path);
/* For a znode's value that is too large: `err` is EFBIG, or ENOSPC of the memory for what is staged. */
void refuse_size(fuse_req_t req, struct inode *i, int err);
/* FUSE thread. `why` NULL: refusal_words(). */
void refuse_inode(fuse_req_t req, int err, struct inode *i, const char *why);

/* Tells the policy of a failure at a close or after it, which a shell does not notice. Any thread. */
void note_lost_write(const struct mount *m, const char *path, const char *why);

/* The path of any inode, or of `name` in it unless that is NULL. To be freed. FUSE thread. */
char *refusal_path(struct mount *m, fuse_ino_t ino, const char *name);
