#pragma once
/* Turns the files of a repository into definitions, with the parsers of the mount. */
#include "controller/program/repository/repository.h"

/* Returns the definitions of all files. `tree` is the cluster's, which decides what is valid. */
GHashTable *repository_parse(const struct repository *r, struct mirror *tree, struct complaints *c);
/* Returns only the definitions of TOPICS_FILE. Unlike repository_parse(), it accepts topics that are ignored. */
GHashTable *repository_parse_topics(const struct repository *r, struct complaints *c);
