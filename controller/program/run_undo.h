#pragma once
/* The undo script that --run leaves, and the command that runs it. */
#include "controller/program/app.h"

/* Returns a command that mounts the same cluster in the same way, up to the `--`. It has absolute paths, so call this
 * before changing the directory. The caller frees it. */
char *run_undo_command(const struct options *o, const struct source *source);
/* After the unmount: if the cluster may have been changed, saves the script, and says how to run it with that command.
 * `plan` is the file from run_moves_report(), or NULL. */
void run_undo_save(const struct app *a, const char *command, const char *plan);
/* Saves the script so far, and says nothing. Returns its path, or NULL. */
char *run_undo_save_draft(const struct app *a);
