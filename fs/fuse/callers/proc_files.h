#pragma once
/*
 * Reads the files of /proc/PID without hanging the mount. Each process id here is one of /proc.
 *
 * execve(2) closes files, and so waits for this mount to answer a FLUSH. Meanwhile it holds a lock that some kernels,
 * such as Linux 6.12.107, also take to read `stat`, `exe`, `cwd` and the links in `fd`. These files may
 * therefore be read only while their process is known not to be in execve(2), as when it waits for another request.
 * `status`, `comm` and `children` do not take the lock.
 *
 * Later kernels, such as Linux 6.12.117, close the files before they take the lock, while `status` still shows the old
 * program. The process then counts as running, its files can be read, and the FLUSH is treated like that of close(2).
 */
#include <stddef.h>
#include <sys/types.h>

/* Returns the text, to be freed, or NULL if it cannot be read. `ret_len` may be NULL. */
char *proc_read(pid_t pid, const char *file, size_t *ret_len);
/* Returns the id after `key` in the text of a `status` or `fdinfo` file, or 0. The text may be NULL. */
pid_t proc_id_after(const char *text, const char *key);

enum process_phase { PHASE_UNKNOWN, PHASE_RUNNING, PHASE_EXEC, PHASE_EXIT };
enum process_phase proc_phase(pid_t pid);

/* Reads `stat` of a process that can call execve(2) at any moment. Returns NULL instead of waiting for that. */
char *proc_try_read_stat(pid_t pid);
