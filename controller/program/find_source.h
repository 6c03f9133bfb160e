#pragma once
#include "controller/program/options.h"
#include "controller/source/source.h"

/* source_find() for a command line, which must outlive the source. */
int find_source(const struct options *o, struct source *ret, char **ret_why);
