#pragma once
/* Reads a file of a mount whose daemon may never respond. */
#include <glib.h>
#include "fs/fuse/mountpoint.h"

/* Returns a descriptor of a copy of the file in memory, or -errno. A link gives its target, and a directory its sorted
 * names, as lines. `path` is absolute within the mount.
 *
 * -EHOSTDOWN means that the daemon has not responded for `patience_ms`, or not at all before the time limit
 * (fs/base/time_limit.h). -ETIME means that it responds, but has not given the file before that limit. */
int mounted_file_copy(const struct mount_line *mount, const char *path, int64_t patience_ms);
/* Reads the file as mounted_file_copy() does, but appends the content to `out`. Returns 0 or -errno. */
int mounted_file_read(const struct mount_line *mount, const char *path, int64_t patience_ms, GString *out);
