#pragma once
/*
 * What the kernel does not say of the process behind a request, but /proc does. The process sleeps in the system call
 * that wants the answer. Where /proc says nothing (a caller outside the daemon's PID namespace, no permission) nothing
 * is known.
 */
#include "fs/fuse/fusefs.h"

/* What a name is looked up for: to make it (mkdir, open with O_EXCL), or to use what is there. */
enum purpose { PURPOSE_UNKNOWN, PURPOSE_USE, PURPOSE_MAKE };
enum purpose caller_purpose(fuse_req_t req);
/* Is it in an open(2) for writing only? */
bool caller_opens_to_write(fuse_req_t req);
/* Returns whether it is in mkdir(2), or in an open(2) that may create the file. */
bool caller_creates(fuse_req_t req);
/* Returns whether it is setting the mode, the owner, the times or an extended attribute of a path. */
bool caller_sets_attributes(fuse_req_t req);
/* Are its pending signals all of those that only bring news: SIGCHLD, SIGURG, SIGWINCH? */
bool caller_is_only_notified(fuse_req_t req);
/* Returns whether any other signal waits for it, unless it has blocked that one. Returns true if /proc does not tell.
 */
bool caller_has_signal(fuse_req_t req);
/* Does a signal wait for this thread that ends it or asks it to end, such as that of Ctrl-C? A thread that waits for a
 * FUSE request takes no signal, not even SIGKILL, and the kernel reports only the first. `otherwise`: the result if
 * /proc does not tell. */
bool process_is_told_to_end(pid_t pid, bool otherwise);
/* Is it in the foreground process group of this session's terminal? */
bool process_is_in_foreground(pid_t pid, pid_t session);
/* Has it been killed by a signal, and closes its files for that reason? */
bool caller_is_killed(fuse_req_t req);
/* Is `thread` a thread of the calling process? */
bool caller_is(fuse_req_t req, pid_t thread);
/* Has it a file open whose path ends with `suffix`, other than `except`? */
bool caller_has_open(fuse_req_t req, const char *suffix, const char *except);
/* Has the process this file open for writing? During a FLUSH, the descriptor being closed no longer counts. */
bool process_can_write(pid_t pid, const char *file);

/* Does it run vim or one of its forks, under whatever name? */
bool process_is_vim(pid_t pid);

/* Returns the id that /proc has for a thread of the daemon's PID namespace, or 0 if that is unknown. */
pid_t process_proc_id(pid_t pid);
struct process caller_process(fuse_req_t req);
bool process_has_ended(struct process process);
/* Its command name and its working directory. To be freed; NULL: unknown. */
char *caller_program(fuse_req_t req);
char *caller_directory(fuse_req_t req);
/* The set of the last path components of its arguments. To be freed. */
GHashTable *caller_argument_names(fuse_req_t req);
