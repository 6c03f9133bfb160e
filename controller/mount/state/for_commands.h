#pragma once
/* The files through which the daemon of a cluster directory serves --status, --cat, --dump, --check and --clone
 * (program/mounted.h). No listing shows them. */
#include <sys/stat.h>

/* A line from directory_identity(), and then the directory's present path, which is empty if it was removed. */
#define DIRECTORY_FILE "/.state/.commands/directory"
/* The tree in memory, in the form of a dump. It outlasts a failed or lost store. Only the daemon's own user may read
 * it. */
#define STORE_COPY_FILE "/.state/.commands/store"
/* The findings of `.state/check` and the faults of the store's file, from findings_encode(). */
#define FINDINGS_FILE "/.state/.commands/findings"

/* Returns the device and inode numbers as text, to be freed. */
char *directory_identity(const struct stat *st);
