#pragma once
/* What --run says on stderr, besides the lines of `.state/errors`. */
#include "controller/program/app.h"

/* A line, with control characters escaped. */
void run_say(const char *fmt, ...) G_GNUC_PRINTF(1, 2);
/* When the mount is ready: from now on, a line for each held write that is applied or expires. */
void run_follow_held_writes(struct app *a);
/* One line for an interactive shell. */
void run_greet(const struct app *a);
/* After the unmount: names what is left. */
void run_report_end(const struct app *a);
/* After the unmount: was a waiting move dropped or skipped? */
bool run_has_lost_moves(const struct app *a);
