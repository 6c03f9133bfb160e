#pragma once
/* Records how to undo a change, in two forms. The log gets commands, which an operator can choose to paste. The script
 * `.state/undo` gets steps. The script runs only harmless steps, and only if their conditions still hold. File names
 * are relative to the mount's root. Pure. */
#include "fs/tree/policy.h"

/* Begins the comment of a step that the script leaves out. */
#define UNDO_LEFT_OUT "not undone: "

/* The shell functions that steps use. */
extern const char undo_functions[];

/* Returns a one-line shell command that writes exactly these bytes. `redirection` is ">" or ">>". */
char *undo_write_command(const char *data, size_t len, const char *redirection, const char *file);
/* Adds a call of the shell function `test` to the condition. "has" requires that `file` contains `json`, and "lacks"
 * that it does not. White space is ignored. */
void undo_require(GString *condition, const char *test, const char *file, const char *json);
/* Adds the condition that the topic has not been created, deleted or replaced in the meantime. */
void undo_require_same_topic(GString *condition, struct mirror *m, const char *topic);

/* Records a step that runs `command` if `condition` holds. */
void undo_step(struct plan *plan, const char *condition, const char *command);
/* Makes the script warn at its end if `file` still has a throttle. Call it after the step that removes the throttle. */
void undo_watch_throttle(struct plan *plan, const char *file);
/* Records how to undo a change of the limit `.state/admin/NAME` (throttle or max_moves). The script keeps the new limit
 * until the moves that the script has started are over. */
void undo_limit(struct plan *plan, const char *name, const char *before, const char *after, bool during_moves);
/* Records a change that the script must not or cannot undo. The script gets only a comment with the reason and
 * `command`, which is NULL if the change cannot be undone. */
void undo_comment(struct plan *plan, const char *command, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Returns the lines that undo_comment() adds to the script. */
char *undo_left_out(const char *command, const char *why);
/* Notes why there is nothing to undo. The write is recorded only if it has some other effect (record.h). */
void undo_nothing(struct plan *plan, const char *why);
/* Adds a command for the log and lines for the script, as they are. */
void undo_add(struct plan *plan, const char *command, const char *lines);
/* Returns `text` as one shell comment line. Control characters are escaped, so that they cannot end the comment. */
char *undo_comment_line(const char *text);
