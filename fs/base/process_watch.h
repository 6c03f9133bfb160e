#pragma once
/* Waits for the end of a process that is not our child. Linux has pidfds only since 5.3, and a sandbox may forbid them;
 * then this polls /proc. */
#include <stdbool.h>
#include <sys/types.h>

struct process_watch {
    int fd; /* a pidfd, or the process's directory in /proc; neither follows a reused pid */
    bool is_pidfd;
};

/* The system call, for which glibc has a function only since 2.36. A descriptor, or -1 with errno. */
int process_pidfd(pid_t pid, unsigned flags);

/* 0 or -errno; -ESRCH if there is no such process. */
int process_watch_open(pid_t pid, struct process_watch *ret);
/* Waits until all its threads have ended, which means that its files are closed. False if the time ran out. */
bool process_watch_wait(const struct process_watch *w, int timeout_ms);
void process_watch_close(struct process_watch *w);
