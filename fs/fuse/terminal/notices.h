#pragma once
/*
 * Decides on which terminal a line of `.state/errors` is shown. A filesystem can return only an error code, so this is
 * how the reason reaches the person who typed the command. The line goes to the first of these that exists:
 *
 *   1. The requester's stderr, if that is a terminal (fs/base/requester.h). A line without a requester, such as a
 *      warning of the controller, belongs to the last change for five seconds.
 *   2. The terminal of --run.
 *
 * /proc/PID/fd/2 names the terminal only while the caller waits, so a handle remembers its last writer's for the close.
 *
 * Any thread may call these functions. Each accepts NULL for the notices, and then does nothing.
 */
#include "fs/base/requester.h"

struct notices;

enum own_stderr {
    STDERR_UNUSED,
    STDERR_HAS_LOG, /* with -f, the log already shows each line there */
    STDERR_OF_RUN,  /* it gets the lines that no other terminal gets, if it is a terminal */
};

struct notices *notices_new(enum own_stderr own);
void notices_free(struct notices *n);

/* Its arguments are those of journal_echo. */
void notices_show_error(struct notices *n, int err, const char *path, const char *line);
/* Shows a printable line that is not in `.state/errors`, but only if the requester has a terminal. */
void notices_show_hint(struct notices *n, const char *line);
/* Shows a printable line on the terminal of --run. Returns false if there is none. */
bool notices_show_to_run(struct notices *n, const char *line);
/* Call it before and after a question of -i. */
void notices_set_asking(struct notices *n, bool is_asking);
/* Returns the lines that still wait for the terminal of --run, to be freed. Later lines for it are not taken. */
char *notices_end_run(struct notices *n);

/* Returns the requester of this thread, with its terminal. Call it while the requester waits, because /proc can tell
 * the terminal only then. */
struct requester notices_requester(struct notices *n);

/* Call these two when a change of the current requester begins and ends. The second takes the result of the first. */
uint64_t notices_begin_change(struct notices *n);
void notices_end_change(struct notices *n, uint64_t change);

/* Replaces the line of progress on the requester's terminal, or erases it if `text` is NULL. */
void notices_show_progress(struct notices *n, const struct requester *r, const char *text);
