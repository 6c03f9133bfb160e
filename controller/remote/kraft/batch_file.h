#pragma once
/*
 * A file of batches that somebody else may be writing: a segment of the log, or a snapshot. It is read and never
 * mapped, since it can be cut at any time.
 */
#include "controller/remote/kraft/batch.h"

struct batch_file;

/* 0, or -errno with one line that names the file, and the right that is missing. */
int batch_file_open(const char *path, struct batch_file **ret, char **ret_why);
void batch_file_close(struct batch_file *f);
const char *batch_file_path(const struct batch_file *f);
/* The next batch, good until the next call. 1; 0: there is none (yet); -EAGAIN: some of it is missing (yet); -EUCLEAN:
 * it is damaged; -EIO. For all but 0 with one line. */
int batch_file_next(struct batch_file *f, struct batch *ret, char **ret_why);
/* Discards what was buffered beyond the last batch: the writer may have truncated and replaced it since. */
void batch_file_drop_read_ahead(struct batch_file *f);
/* Has the file more than has been read? */
bool batch_file_has_more(const struct batch_file *f);
/* Is what has been read still what the file says? Not so when it was cut, written anew or replaced. */
bool batch_file_is_same(const struct batch_file *f);
/* Has the file lost its name? Then nobody writes it any more. */
bool batch_file_is_gone(const struct batch_file *f);
