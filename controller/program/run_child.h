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
    int signal; /* not 0: this has ended the command, or kafkafs */
};

/* Blocks the signals that would end or stop this process, unless the caller ignores them. 0 or -errno. */
int run_signals_take(struct run_signals *ret);
/* `command` is ended by NULL. If it is empty, it stands for the user's shell. */
bool run_child_is_interactive(char *const *command);
/* Runs it in the mount, and returns when it has ended or this process is told to end. */
struct run_end run_child(char *const *command, const char *mountpoint, const struct run_signals *signals);
