#pragma once
/*
 * --run: a mount that lasts as long as one command. The caller's process starts the daemon and the command, and waits.
 * The daemon has a session of its own, so the terminal's signals do not reach it. The daemon also cleans up at the
 * end, because the caller's process may be killed.
 *
 *   run_place.h      the private directory
 *   run_namespace.h  the right to mount on it
 *   run_child.h      the command
 *   run_report.h     what the user is told at the start and at the end
 *   run_undo.h       the undo script
 *   run_moves.h      the moves that are unfinished at the end
 *   run_saved.h      the files that are kept after the run
 *
 * With -i, a third process asks at the terminal for the daemon (fs/base/terminal.h).
 */
#include "controller/program/options.h"

/* The exit statuses of env(1). */
enum { RUN_FAILED = 125, RUN_CANNOT_EXECUTE = 126, RUN_NOT_FOUND = 127, RUN_SIGNALED = 128 };

/* Returns the exit status. */
int run_command(const struct options *o);
