#pragma once
/* The base is the directory of --base: the repository as it was last applied. It tells the changes that the later
 * commits make from drift, which is a difference that something else has caused. */
#include "controller/program/repository/current.h"
#include "controller/program/repository/differences.h"

/* A zeroed struct means that there is no base. */
struct base {
    GHashTable *definitions; /* NULL unless the base is valid */
    bool is_invalid;
};

/* Reads the base. An invalid one gives only a warning, so that the commit that repairs it can be applied. */
void base_read(struct base *b, const char *directory, const struct comparison_scope *s, struct complaints *c);
void base_clear(struct base *b);
/* Complains of the overrides that the base manages, and that would stay because a topic's entry lacks "config". */
void base_check_configs(const struct base *b, GHashTable *wanted, GHashTable *current, struct complaints *c);
/* Makes each change risky that may revert something other than the base. Call it after the preview. */
void base_mark_drift(const struct base *b, const struct dialect *dialect, GPtrArray *differences);
