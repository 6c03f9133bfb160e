#pragma once
/*
 * Speeds up `ls -l` of a directory whose files each need a read of the whole cluster. `ls -l` lists the directory, and
 * then stats one file after the other. The first stat reads the cluster once, and stores the contents of the other
 * files.
 *
 * That read begins after the listing. Its results answer only the thread that listed the directory, and only one stat
 * of each file. They expire one second after the read, or with the epoch (readers/readers.h). Only the latest listing
 * counts. Any thread may call these functions.
 */
#include "controller/mount/state/table.h"

struct listed *listed_new(void);
void listed_free(struct listed *l);

/* Records that the caller has listed a directory with such files. */
void listed_begin(struct state_file *f);
/* Returns true if this is the first stat after the listing. The caller must then call listed_read(). */
bool listed_must_read(struct state_file *f);
/* Reads all files of the directory, and stores the others' results. The file of `row` sets `f->shared_text`, or fails
 * the query. */
void listed_read(struct state_file *f, const struct state_row *row);
/* Sets `f->shared_text`, or fails the query, from the result that an earlier stat has stored. Returns false if there is
 * none. Does not block. */
bool listed_answer(struct state_file *f, const struct state_row *row);
