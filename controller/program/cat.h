#pragma once
/* --cat: prints files of a read-only mount that exists only inside this process. */
#include "controller/program/options.h"

/* Returns the exit status. */
int cat_paths(const struct options *o);
