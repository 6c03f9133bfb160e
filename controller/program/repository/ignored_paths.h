#pragma once
/* The patterns of `.kafkafsignore`. They match labels, which are the paths that --diff prints. Pure. */
#include <stdbool.h>
#include "controller/program/repository/complaints.h"

#define IGNORE_FILE ".kafkafsignore"

/* Returns the patterns (char *). `file` names the text in complaints, which never quote it. */
GPtrArray *ignored_paths_parse(const char *file, const char *text, struct complaints *c);
bool ignored_paths_match(const GPtrArray *patterns, const char *label);
/* Returns true only if every possible label below this directory is ignored. */
bool ignored_paths_have_all(const GPtrArray *patterns, const char *directory);
