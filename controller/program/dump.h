#pragma once
/* --dump. */
#include "controller/program/source/source.h"

/* Prints the tree on stdout. If it has secrets and stdout is the user's regular file, that file first becomes private.
 * Returns 0, or -errno with a reason. After -EUCLEAN, the readable part has been printed. */
int dump_source(const struct source *s, char **ret_why);
