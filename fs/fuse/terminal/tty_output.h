#pragma once
/*
 * Writes to people's terminals. No call waits for a terminal that is stopped with Ctrl-S, and nothing is written over a
 * full-screen program. Such lines wait, and a thread writes them later. Any thread may call these functions, and each
 * accepts NO_TTY.
 */
#include <glib.h>
#include "fs/base/requester.h"
#include "fs/fuse/terminal/tty.h"

struct tty_output;

struct tty_output *tty_output_new(void);
/* Drops the lines that still wait. */
void tty_output_free(struct tty_output *o);

/* Takes ownership of the terminal, and returns its id, which is the same each time. */
tty_id tty_output_add(struct tty_output *o, struct tty tty);

/* Shows a line, which must be printable and has no newline. `is_late` means that the command which caused it may have
 * ended, so that the shell may show its prompt. Returns false if the terminal cannot be opened. */
bool tty_output_line(struct tty_output *o, tty_id id, const char *line, bool is_late);
/* Removes the lines that still wait, and returns them as one text, to be freed. */
char *tty_output_take_waiting(struct tty_output *o, tty_id id);

/* A question of -i puts even an editor's terminal into canonical mode. The lines that wait must stay back meanwhile. */
void tty_output_set_asking(struct tty_output *o, tty_id id, bool is_asking);

/* Replaces the line of progress, or erases it if `text` is NULL. The text is skipped if the terminal is busy. */
void tty_output_progress(struct tty_output *o, tty_id id, const char *text);
