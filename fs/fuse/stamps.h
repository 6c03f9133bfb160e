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
/* Drops the times of the paths that are gone, except those that a copy of this second may bear. */
void stamps_forget(struct stamps *s, bool (*is_gone)(const char *path, void *arg), void *arg);
