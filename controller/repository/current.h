#pragma once
/* Reads the definitions that a polled cluster has now. It is an error if one that is not ignored may be missing. These
 * functions block. */
#include "controller/admin/admin.h"
#include "controller/repository/repository.h"

struct comparison_scope {
    const struct admin *admin;
    const struct repository *repository;
    GHashTable *wanted; /* These are the directory's definitions. */
    bool saves;         /* Everything is needed, whatever the directory has. */
};

/* Returns the parts (enum scope_part) that the first poll must read. */
unsigned current_parts(const struct comparison_scope *s);
/* Takes the definitions from the tree. */
GHashTable *current_read(const struct comparison_scope *s, struct complaints *c);
/* The same after another poll. */
GHashTable *current_reread(const struct comparison_scope *s, struct complaints *c);
/* Warns and returns true if the cluster may have topics that this user cannot see. */
bool current_warn_of_hidden(const struct comparison_scope *s, struct complaints *c);
