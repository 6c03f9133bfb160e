#pragma once
/* What --run prints on stderr, besides the lines of `.state/errors`. A held write is one that awaits confirmation. */
#include "controller/program/app.h"

/* Prints one line, with its control characters escaped. */
void run_say(const char *fmt, ...) G_GNUC_PRINTF(1, 2);
/* Call this when the mount is ready. From then on, a line is printed for each held write that is applied or expires. */
void run_follow_held_writes(struct app *a);
/* Call this once a second after that. */
void run_expire_held_writes(const struct app *a);
/* Prints the greeting of an interactive shell, which names the cluster and says whether it is writable. */
void run_greet(const struct app *a);
/* After the unmount: lists the changes of a live cluster, unless -i has shown each of them. */
void run_report_changes(const struct app *a);
/* After the unmount: names the writes that are still held. */
void run_report_held_writes(const struct app *a);
/* Prints the lines of `.state/lost_writes`, and returns whether there are any. */
bool run_report_lost_writes(const struct app *a);
