#pragma once
/* What a program does by itself right after a change, and its user does not see. Any thread. */
#include "fs/fuse/edit.h"

/* A write was refused because e->shown was stale. */
void aftermath_stale(const struct edit *e);
/* After a failed write, vim opens the file again and restores its backup, which holds the stale value. True, once, if
 * this is that write. */
bool aftermath_restores_stale(const struct edit *e);

/* A write was held (struct plan), or declined at the terminal. */
void aftermath_held(const struct edit *e);
/* Is this vim restoring its backup after that? It is no new write, which would replace the held one. True once. */
bool aftermath_restores_held(const struct edit *e);

/* mkdir(2) has made a marker (PATH_MARKER). */
void aftermath_marker_made(const struct edit *e);
/* The caller has not found `path`. `mkdir -p MARKER/x` then says that it cannot create the marker, so this logs that it
 * has. */
void aftermath_not_found(fuse_req_t req, const char *path);

void aftermath_clear(struct aftermath *a);
