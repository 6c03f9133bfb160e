#pragma once
/*
 * `ls -l` lists a directory, and then stats one file after the other. If each of them reads the whole cluster, the
 * first stat reads it for all.
 *
 * That reading begins after the listing, and serves only the thread that has listed: one stat of each file, for one
 * second after its end, and in the same epoch. Only the latest listing counts. Any thread.
 */
#include "controller/state/table.h"

struct listed *listed_new(void);
void listed_free(struct listed *l);

/* The question has listed a directory with such files. */
void listed_begin(struct state_file *f);
/* True: the question is the first stat after that, and has to call listed_read(). */
bool listed_must_read(struct state_file *f);
/* Reads all files of the directory. That of the row sets the question's `shared_text`, or fails its query. */
void listed_read(struct state_file *f, const struct state_row *row);
/* The same from what an earlier stat has read. False: there is nothing. Does not block. */
bool listed_answer(struct state_file *f, const struct state_row *row);
