#pragma once
/* What --run prints about partition reassignments (moves) and their throttles, at its start and at its end. */
#include "controller/program/app.h"

/* Prints the running moves, and what an earlier mount has left unfinished. Call it before an interactive shell. */
void run_moves_greet(const struct app *a);
/* Prints the configs whose throttles no running move uses. It needs all configs of brokers and topics in the tree. */
void run_moves_name_unused_throttles(const struct app *a);
/* After the unmount: waits for the throttled and waiting moves, and says so. Returns false if it has given up. */
bool run_moves_await(const struct app *a);
/* Prints the moves and throttles that are left after the unmount. If moves were dropped or a throttle stays, it also
 * saves the report and a plan of the moves, because the terminal may be gone. `command` is the shell command that
 * mounts the cluster again. Returns true if a waiting move was dropped or skipped, or a throttle stays. If it saves a
 * plan, `*ret_plan` is that file's path, which the caller frees. */
bool run_moves_report(const struct app *a, const char *command, char **ret_plan);
