#pragma once
/*
 * Saving by `> F.new && mv F.new F`, as patch(1) does too. Such a name can be meant, so the file becomes a node. If
 * this mount has made it within the last minute, renaming it over a file beside it is a write to that file. The node
 * then goes whatever becomes of the write.
 */
#include "fs/fuse/entry.h"

/* For mount.temporaries. */
GHashTable *temporaries_new(void);
/* This mount has written the node, and has `created` it. Any thread. */
void temporary_written(struct mount *m, const char *path, bool created);
/* Answers the rename, and returns true, if `from` is such a file. `to` is `name` in `parent`. */
bool temporary_rename(fuse_req_t req, const struct entry *from, const struct entry *to, fuse_ino_t parent,
        const char *name, bool replace);
