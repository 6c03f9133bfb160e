#pragma once
/* How the files that live brokers fill share responses. */
#include "controller/mount/state/table.h"

/* Calls the row's `read`, unless a response to another question answers this one. */
void read_or_share(struct state_file *f, const struct state_row *row);
/* Fills the file's text from the last sweep (readers/series.h) and returns true, if the sweep has it. Does not
 * block. */
bool find_swept_text(struct state_file *f, const struct state_row *row);
/* The file's content has reached its reader. Does not block. */
void note_read(struct state_file *f, const struct state_row *row);
