#pragma once
/* The undo script that --run leaves, and the command that runs it. */
#include "controller/program/app.h"

/* Returns a shell command that mounts the same cluster in the same way, to which `-- COMMAND` can be appended. It makes
 * relative paths absolute, so call this before changing the directory. The caller frees the result. */
char *run_undo_command(const struct options *o, const struct source *source);
/* If the cluster may have been changed, saves the undo script, and prints how to run it with `command`. Call it after
 * the unmount. `plan` is the path of the saved plan of unfinished moves, which the script renames, or NULL. */
void run_undo_save(const struct app *a, const char *command, const char *plan);
/* Saves the script so far, and says nothing. Returns its path, or NULL. */
char *run_undo_save_draft(const struct app *a);
