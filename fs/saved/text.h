#pragma once
/* A tree that was saved as text (`--dump`), ephemeral nodes included. */
#include <stdio.h>
#include "fs/saved/data_tree.h"

/* Reads it into a new tree. What makes no sense is left out, as is what lies below it: then -EUCLEAN with the first
 * such line, and how many more there are. -EINVAL: it is no such text; -EFBIG: it is above a limit. */
int saved_text_read_stream(FILE *in, struct data_tree *t, char **ret_why);
