#pragma once
/* The mount point of --run is a directory with the source's name, inside a new private directory. */
#include <stdbool.h>

/* Returns a short name of the source that is safe in a path and in a shell. The caller frees it. */
char *run_place_name(const char *source);
/* Creates the mount point, named `given_name` unless that is NULL. With `is_shared`, other users can reach it. Returns
 * 0, or -errno with a reason. The caller frees `*ret_mountpoint`, which may be set after a failure too. */
int run_place_make(const char *source, const char *given_name, bool is_shared, char **ret_mountpoint, char **ret_why);
/* Detaches a dead mount, and removes both directories if they are empty. */
void run_place_remove(const char *mountpoint);
