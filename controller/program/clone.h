#pragma once
/* `--clone SOURCE C`. */
#include "controller/program/options.h"

/* Makes the directory, all of it or nothing, and says on stdout what is not as in the original. 0, or -errno with one
 * line. */
int clone_source(const struct options *o, char **ret_why);
