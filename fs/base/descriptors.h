#pragma once
/* Closes the descriptors that a child must not inherit, also before Linux 5.9 and glibc 2.34. */
#include <spawn.h>

/* Closes `first` and all above it. It may allocate memory, so do not call it after a fork() with several threads. */
void descriptors_close_from(int first);
/* Makes posix_spawn() do the same in the child, after the actions that were added before. */
void descriptors_close_in_child(posix_spawn_file_actions_t *actions, int first);
