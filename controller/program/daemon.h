#pragma once
/* The process: background, readiness, signals. */
#include <stdbool.h>
#include <sys/types.h>

/* Fills those of stdin, stdout and stderr that the caller has closed, so that no file of ours gets their numbers, and
 * notes which other descriptors are the caller's. First of all. 0 or -errno. */
int daemon_take_descriptors(void);
/* Goes to the background: the parent waits until daemon_ready(), or the child's end, and exits with 0 or 1; only the
 * child returns. Before there are threads. 0 or -errno. */
int daemon_begin(void);
/* The same, but the parent returns too, with the child's pid. It can read one byte from `*ret_ready` after
 * daemon_ready(), and none if the child has ended. */
pid_t daemon_fork(int *ret_ready);
/* Tells the parent, if there is one, that all is well; gives up every inherited descriptor, so that no pipe
 * or lock of the caller stays open. */
void daemon_ready(bool keeps_stderr);
/* Goes to the caller's stderr until daemon_ready(). Any thread. */
void daemon_warn(const char *what);
/* One line on stderr, which is the parent's too: "kafkafs: <why>". */
void daemon_fail(const char *why);
/* Under `ulimit -v` or `-d`, makes a failed allocation end the process with an error that names the limit. */
void daemon_catch_memory_limits(int exit_status);
extern const char *daemon_unfinished; /* Such an end removes this directory if it is empty. It may be "". */

/* Blocks all signals that would end the process, in this thread and those it starts. */
void signals_block(void);
/* --run sends this to its daemon when the command has ended by itself. */
#define SIGNAL_COMMAND_ENDED SIGRTMIN
/* A thread that calls `stop(arg)` at each SIGTERM, SIGINT, SIGHUP, SIGQUIT or SIGNAL_COMMAND_ENDED. */
int signals_start(void (*stop)(void *arg), void *arg);
/* Sleeps. Returns false as soon as that thread has got a signal other than SIGNAL_COMMAND_ENDED, also an earlier one.
 */
bool signals_sleep(int64_t ms);
/* Ends the thread; no call of `stop` is under way afterwards. */
void signals_end(void);
