#pragma once
/* What --run says on stderr, besides the lines of `.state/errors`. */
#include "controller/program/app.h"

/* One line for an interactive shell. */
void run_greet(const struct app *a);
/* After the unmount: names what is left, and saves the undo script if the cluster was changed. */
void run_report_end(const struct app *a);
/* After the unmount: was a waiting move dropped or skipped? */
bool run_has_lost_moves(const struct app *a);
