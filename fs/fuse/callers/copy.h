#pragma once
/*
 * Trees that are copied into the mount: cp -r, tar, rsync, shutil.copytree.
 *
 * Such a program makes a directory and then all that belongs in it, while the cluster makes some of the same nodes as
 * soon as it can (a topic's partitions). For what the cluster keeps by itself (PATH_KEPT) there are these rules:
 *
 *   - The copier that has made a directory can make in it, once, what the cluster has made there meanwhile. All others
 *     get EEXIST.
 *   - tar removes a file that it could not create, and creates it again. So a copier's removal does nothing, and its
 *     creation succeeds.
 *   - The policy is told that a value is a copy (CONTEXT_COPY), and keeps the cluster's own.
 *
 * Before mkdir(2) and an exclusive open(2) the kernel looks the name up, and goes no further if it is there. This
 * request is the same as stat(2) causes, so a program that does not copy must be shown the name.
 *
 * callers/rules_copies.c applies the first two. A raw mount has none of these rules.
 */
#include "fs/fuse/entry.h"

/* The caller has made this directory. Any thread; all others are for the FUSE thread. */
void copy_made(fuse_req_t req, struct inode *directory);
/* Explains in `.state/errors` that these rules cannot work, if the caller that copies `directory` has no process id. */
void copy_warn_if_unseen(fuse_req_t req, const struct entry *directory, mode_t mode);
/* Can the caller make `entry`, whether it is there or not? */
bool copy_makes(fuse_req_t req, const struct entry *entry);
/* The caller has given this inode the time of another file. */
void copy_note_mtime(fuse_req_t req, struct inode *i);
/* Is the value that the caller writes to the znode `path` (`data`: a directory's) read from a file of the same name? */
bool copy_has_source(fuse_req_t req, const char *path, bool data);
/* Returns whether the caller has another file open whose last two names are those of `path`. */
bool copy_has_original_open(fuse_req_t req, const char *path);
