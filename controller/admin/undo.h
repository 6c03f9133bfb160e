#pragma once
/*
 * How a change is undone, in two forms. The plan's record collects commands for the log, which an operator pastes
 * deliberately, and steps for the script `.state/undo`, which only runs harmless ones, and only while
 * their conditions hold. Files are named relative to the mount's root. Pure.
 */
#include "fs/tree/policy.h"

/* Begins the comment of a step that the script leaves out. */
#define UNDO_LEFT_OUT "not undone: "

/* The shell functions that steps use. */
extern const char undo_functions[];

/* A command on one line that writes exactly these bytes. `redirection`: ">" or ">>". */
char *undo_write_command(const char *data, size_t len, const char *redirection, const char *file);
/* Adds `test FILE JSON` to a condition. `test` is "has" or "lacks"; white space does not count. */
void undo_require(GString *condition, const char *test, const char *file, const char *json);
/* Adds that the topic has not been created, deleted or replaced since. */
void undo_require_same_topic(GString *condition, struct mirror *m, const char *topic);

/* The script runs `command` if `condition` holds. */
void undo_step(struct plan *plan, const char *condition, const char *command);
/* For a change of `.state/admin/NAME`. The script keeps the limit until the moves that it has started are over. */
void undo_limit(struct plan *plan, const char *name, const char *before, const char *after, bool during_moves);
/* The script gets a comment with the reason. `command` is NULL if there is no way back. */
void undo_comment(struct plan *plan, const char *command, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* The change had no effect, so there is nothing to undo. */
void undo_nothing(struct plan *plan, const char *why);
/* Adds a command for the log and lines for the script, as they are. */
void undo_add(struct plan *plan, const char *command, const char *lines);
/* The same text as a comment line that nothing in it can end. */
char *undo_comment_line(const char *text);
