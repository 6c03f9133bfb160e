#pragma once
/*
 * The mtimes of computed files: when a path was first seen with its present content. tar needs the same time for the
 * same content, and rsync another second for another content. Any thread; the lock is a leaf.
 */
#include <time.h>
#include "fs/tree/bytes.h"

struct stamps *stamps_new(void);
void stamps_free(struct stamps *s);
struct timespec stamps_get(struct stamps *s, const char *path, const struct bytes *content);
/* The content with this time has been read, so a copy may bear it. */
void stamps_copied(struct stamps *s, const char *path, struct timespec time);
/* Forgets the mtimes of the paths that `is_gone` accepts. It keeps those that were read with an mtime of this second or
 * later: a copy may have that mtime, so new content at the path must get a later one. */
void stamps_forget(struct stamps *s, bool (*is_gone)(const char *path, void *arg), void *arg);
