#pragma once
/* Opens a snapshot, a transaction log or a dump file. Errors are -errno with one line that does not name the file. */
#include "fs/saved/data_tree.h"
#include "fs/saved/unpack.h"

enum saved_file_type { SAVED_FILE_ONLY, SAVED_FILE_OR_PIPE /* `-` is stdin */ };

/* Refuses devices, archives, files above the limit, and a pipe without a writer. */
int saved_file_open(const char *path, enum saved_file_type type, struct unpack **ret, char **ret_why);
/* Reads a snapshot into a new tree. -EUCLEAN: it is damaged or cut. `*ret_why` must be NULL. */
int saved_file_read_snapshot(struct unpack *in, struct data_tree *t, char **ret_why);
