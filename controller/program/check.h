#pragma once
/* `--check SOURCE`. */
#include "controller/program/options.h"

/* Prints what is wrong. Returns the exit status: 0; 1: there is a finding of a level that counts; 2: a part of the
 * source could not be read. Or -errno: nothing could (-EBUSY: the cluster directory is in use). With the last two, one
 * line in `*ret_why`. */
int check_source(const struct options *o, char **ret_why);
