/* Lets libfuse run FUSE 2's fusermount on a machine without fusermount3. Both take the same arguments, and pass the
 * device back in the same way. libfuse starts it with execvp() or, since 3.17, with posix_spawnp(). */
#include <spawn.h>
#include <string.h>
#include <unistd.h>
#include "fs/fuse/mountpoint.h"

int __real_execvp(const char *file, char *const argv[]);
int __wrap_execvp(const char *file, char *const argv[]);
int __real_posix_spawnp(pid_t *pid, const char *file, const posix_spawn_file_actions_t *actions,
        const posix_spawnattr_t *attributes, char *const argv[], char *const envp[]);
int __wrap_posix_spawnp(pid_t *pid, const char *file, const posix_spawn_file_actions_t *actions,
        const posix_spawnattr_t *attributes, char *const argv[], char *const envp[]);

static const char *program_for(const char *file)
{
    return strcmp(file, "fusermount3") == 0 ? mountpoint_helper() : file;
}

int __wrap_execvp(const char *file, char *const argv[])
{
    return __real_execvp(program_for(file), argv);
}

int __wrap_posix_spawnp(pid_t *pid, const char *file, const posix_spawn_file_actions_t *actions,
        const posix_spawnattr_t *attributes, char *const argv[], char *const envp[])
{
    return __real_posix_spawnp(pid, program_for(file), actions, attributes, argv, envp);
}
