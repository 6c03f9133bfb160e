#pragma once
/*
 * The process whose request the current thread is working on. A line of `.state/errors` is shown on that process's
 * terminal. Such lines are written deep in code that knows no request, so each thread keeps its requester here.
 */
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Names a terminal (fs/fuse/terminal/tty_output.h). */
typedef uint32_t tty_id;
enum { NO_TTY = 0 };

struct requester {
    bool exists; /* false for work that nobody has requested, such as the controller's */
    pid_t pid;   /* as FUSE names it; 0 if it is unknown */
    uid_t uid;
    pid_t process;   /* of the thread `pid`; 0 until it is needed (fs/fuse/callers/caller.h) */
    bool knows_tty;  /* `tty` has been looked up */
    tty_id tty;      /* its stderr */
    bool is_closing; /* it waits for a FLUSH, which can come from execve(2) (fs/fuse/callers/proc_files.h) */
    bool has_left;   /* it does not wait for this work, as after the last close of a file */
};

/* Returns the requester of this thread, which the caller may change. */
struct requester *requester_current(void);
/* Sets it, and returns the previous one. */
struct requester requester_swap(struct requester next);
void requester_restore(const struct requester *previous);

/* Sets the requester until the end of the enclosing block. */
#define WORK_FOR(next)                                                                                                 \
    __attribute__((cleanup(requester_restore), unused)) const struct requester outer_requester = requester_swap(next)
