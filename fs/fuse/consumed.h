#pragma once
/*
 * The cluster consumes some znodes, such as a delete marker or a plan: it removes them when it has acted on them. With
 * --wait, such a znode is gone before the call that made it returns. But a program that copies files goes on to set
 * the mode and the times of what it has made, and would fail.
 *
 * So the thread that has made the znode still finds it, empty, if it runs a copier (PROGRAM_COPIER) or is setting
 * attributes. Nobody else does, because the kernel does not cache the name.
 */
#include "fs/fuse/edit.h"

/* Returns an empty table for mount.consumed. */
GHashTable *consumed_table_new(void);
/* Remembers the znode that this edit has made, if it is gone already. Any thread. */
void consumed_note(const struct edit *e);
/* For the lookup of a znode that does not exist. Returns an inode with one lookup, or NULL if the caller must not find
 * the name. */
struct inode *consumed_find(fuse_req_t req, const char *path);
