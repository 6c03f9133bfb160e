#pragma once
/*
 * What the kernel does not say of the process behind a request, but /proc does. The process sleeps in the system call
 * that wants the answer. Where /proc says nothing (a caller outside the daemon's PID namespace, no permission) nothing
 * is known.
 *
 * A FLUSH can come from execve(2), where most of these functions would hang the mount (proc_files.h). It may use only
 * those about signals, caller_is(), caller_process_id() and process_may_write_after_close(). The handle has the rest.
 */
#include "fs/fuse/callers/operation.h"
#include "fs/fuse/fusefs.h"

/* Returns whether a signal that it has not blocked is pending, other than SIGCHLD, SIGURG and SIGWINCH. An interrupted
 * caller can have none, because another of its threads has taken the signal. Returns true if /proc does not tell. */
bool caller_has_signal(fuse_req_t req);
/* Does a signal wait for this thread that ends it or asks it to end, such as that of Ctrl-C? A thread that waits for a
 * FUSE request takes no signal, not even SIGKILL, and the kernel reports only the first. `otherwise`: the result if
 * /proc does not tell. */
bool process_is_told_to_end(pid_t pid, bool otherwise);
/* Returns whether the thread is known to die as soon as its request has a reply. */
bool process_has_fatal_signal(pid_t pid);
/* Is it in the foreground process group of this session's terminal? */
bool process_is_in_foreground(pid_t pid, pid_t session);
/* Has it been killed by a signal, and closes its files for that reason? */
bool caller_is_killed(fuse_req_t req);
/* Is `thread` a thread of the calling process? */
bool caller_is(fuse_req_t req, pid_t thread);
/* Has it a file open whose path ends with `suffix`, other than `except`? */
bool caller_has_open(fuse_req_t req, const char *suffix, const char *except);
/* For a FLUSH of `file`: returns whether the process, from caller_process_id(), may still have it open for writing.
 * `otherwise` is the result if /proc does not tell. */
bool process_may_write_after_close(fuse_req_t req, pid_t process, const char *file, bool otherwise);

/* Does it run vim or one of its forks, under whatever name? */
bool process_is_vim(pid_t pid);

/* Returns the id that /proc has for a thread of the daemon's PID namespace, or 0 if that is unknown. */
pid_t process_proc_id(pid_t pid);
/* Returns the id that /proc has for the calling process, which all its threads share, or 0. */
pid_t caller_process_id(fuse_req_t req);
struct process caller_process(fuse_req_t req);
/* This stays false if its id has been used again. */
bool process_has_ended(pid_t process);
/* Its command name, its working directory and its arguments. To be freed; NULL: unknown. */
char *caller_program(fuse_req_t req);
char *caller_directory(fuse_req_t req);
GStrv caller_arguments(fuse_req_t req);
