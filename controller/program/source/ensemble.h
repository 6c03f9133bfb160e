#pragma once
/* A running cluster, `zk://...`, as SOURCE. */
#include "controller/program/source/ops.h"

extern const struct source_ops ensemble_source_ops;
/* Refuses the options that would host a cluster that is running elsewhere. */
int ensemble_check(const struct source *s, char **ret_why);
/* Adds `; WORDS USER` to a status, unless `user` is NULL. Takes both strings over. */
char *ensemble_add_user(char *status, const char *words, char *user);
