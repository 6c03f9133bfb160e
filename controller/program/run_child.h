#pragma once
/* The command of --run, and the signals of the process that waits for it. */
#include <signal.h>
#include <stdbool.h>

struct run_signals {
    int fd;          /* a signalfd */
    sigset_t before; /* the caller's mask, which the command gets */
};

struct run_end {
    int status;
    int signal;           /* the signal that has ended the command or kafkafs, or 0 */
    bool was_told_to_end; /* kafkafs has passed a signal on, which the command may have handled */
};

/* Blocks SIGCHLD and the signals that would end or stop this process, and opens a signalfd for them. A signal that was
 * ignored at the start, other than SIGCHLD, stays ignored. Returns 0 or -errno. */
int run_signals_block(struct run_signals *ret);
/* Returns whether the command is a shell on a terminal. `command` ends with NULL, and is empty for the user's shell. */
bool run_child_is_interactive(char *const *command);
/* Runs the command in the mount, and returns when the command has ended or this process is told to end. */
struct run_end run_child(char *const *command, const char *mountpoint, const struct run_signals *signals);
