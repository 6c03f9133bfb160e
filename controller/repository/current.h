#pragma once
/* Reads the definitions that a polled cluster has now. If a definition may be missing from the result, that is an
 * error, unless it is ignored. These functions block. */
#include "controller/admin/admin.h"
#include "controller/repository/repository.h"

struct comparison_scope {
    const struct admin *admin;
    const struct repository *repository;
    GHashTable *wanted; /* These are the directory's definitions. */
    bool saves;         /* --save reads all parts, even those that the directory lacks. */
};

/* Returns the parts (enum scope_part) that the first poll must read. */
unsigned current_parts(const struct comparison_scope *s);
/* Returns the definitions in the tree, as a table from definitions_new(). */
GHashTable *current_read(const struct comparison_scope *s, struct complaints *c);
/* Like current_read(), but polls the cluster first. */
GHashTable *current_reread(const struct comparison_scope *s, struct complaints *c);
/* Warns and returns true if the cluster may have topics that this user cannot see. */
bool current_warn_of_hidden(const struct comparison_scope *s, struct complaints *c);
