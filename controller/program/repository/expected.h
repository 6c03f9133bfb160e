#pragma once
/* Compares the changes with those in the file of --expect, which is the output of an earlier --diff. Pure. */
#include "controller/program/repository/differences.h"
#include "controller/program/repository/repository.h"

/* Returns the changes that the text lists, for the functions below. `file` names the text in complaints. */
GPtrArray *expected_parse(const char *file, const char *text, struct complaints *c);
/* Returns a line (char *) for each change that is in only one of the two lists, or that has become risky. */
GPtrArray *expected_mismatches(const GPtrArray *expected, const GPtrArray *differences);
/* Returns whether `current` has the result of each expected change, as when a pipeline is repeated. A path that was not
 * read has no result. No change may be left between `current` and `wanted`. */
bool expected_are_applied(const GPtrArray *expected, const struct repository *r, const struct cluster_identity *cluster,
        GHashTable *current, GHashTable *wanted);
