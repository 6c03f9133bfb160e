#pragma once
/* Where --run mounts: a directory with the source's name, inside a new private one. */
#include <stdbool.h>

/* A short name of the source that is safe in a path and in a shell. To be freed. */
char *run_place_name(const char *source);
/* Makes the directory, with `given_name` unless that is NULL. `is_shared`: other users may pass through. 0, or -errno
 * with one line. `*ret_mountpoint` is to be freed, and may be set after a failure too. */
int run_place_make(const char *source, const char *given_name, bool is_shared, char **ret_mountpoint, char **ret_why);
/* Detaches a dead mount, and removes both directories if they are empty. */
void run_place_remove(const char *mountpoint);
