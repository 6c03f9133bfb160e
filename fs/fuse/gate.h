#pragma once
/*
 * Operations that ask for something, behind a question: may it be answered at all? While the store is out of reach for
 * longer than its session, nothing but a few files of `.state` is (ETIMEDOUT); what an ACL hides never is (EACCES).
 * A stat in `.state` always is, so that `test -s` does not take an outage for an empty file. Changes need none of this:
 * the store answers them.
 *
 * A lookup, a stat and an open of a directory also wait for a node that the store has never read (first_read.h). The
 * kernel gets no inode of such a file, so no other operation can meet one.
 */
#include "fs/fuse/fusefs.h"

void gate_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void gate_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void gate_readlink(fuse_req_t req, fuse_ino_t ino);
void gate_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void gate_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void gate_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void gate_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void gate_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void gate_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void gate_statfs(fuse_req_t req, fuse_ino_t ino);
