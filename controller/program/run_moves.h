#pragma once
/* What --run says about moves and throttles, at its start and at its end. */
#include "controller/program/app.h"

/* For an interactive shell: names the running moves, and what an earlier mount has left unfinished. */
void run_moves_greet(const struct app *a);
/* After the unmount: names what is left. The terminal may be gone, so this also saves the report and a plan if moves
 * were dropped or a throttle stays. `command` is that of run_undo_command(). Returns true if a waiting move was dropped
 * or skipped. If it saves a plan, `*ret_plan` is that file's path, which the caller frees. */
bool run_moves_report(const struct app *a, const char *command, char **ret_plan);
