#pragma once
/* What --run says on stderr, besides the lines of `.state/errors`. */
#include "controller/program/app.h"

/* A line, with control characters escaped. */
void run_say(const char *fmt, ...) G_GNUC_PRINTF(1, 2);
/* When the mount is ready: from now on, a line for each held write that is applied or expires. */
void run_follow_held_writes(struct app *a);
/* One line for an interactive shell. */
void run_greet(const struct app *a);
/* After the unmount: names the writes that are still held. */
void run_report_held_writes(const struct app *a);
