#pragma once
/*
 * Follows one directory of this process when somebody moves it, as the working directory is followed. A daemon keeps
 * absolute paths into its cluster directory, and would otherwise take a move for the loss of all files in it.
 */

/* `dir` is absolute and has no links. Without /proc, the directory is not followed. */
void relocation_follow(const char *dir);
/* Returns where `path` is now, to be freed. That is a plain copy, unless `path` is in a former place of the directory.
 * Any thread. */
char *relocated_path(const char *path);
struct stat;
/* Describes the directory, and returns its present path, to be freed. That is empty if the directory was removed.
 * Returns NULL if no directory is followed. */
char *relocation_identify(struct stat *ret);
