#pragma once
/* Reads the definitions (definitions.h) that a kafka:// cluster has now. It reports an error for each that it may have
 * missed, unless .kafkafsignore lists it. These functions block. */
#include "controller/admin/admin.h"
#include "controller/program/repository/repository.h"

struct comparison_scope {
    const struct admin *admin;
    const struct repository *repository;
    GHashTable *wanted; /* These are the directory's definitions. */
    bool saves;         /* True for --save, which reads topics, quotas and ACLs even if the directory has none. */
};

/* Returns which of topics, topic configs, quotas and ACLs the first poll must read, as bits of enum scope_part. */
unsigned current_parts(const struct comparison_scope *s);
/* Returns a table from the path of each definition in the cluster's tree to its struct definition. */
GHashTable *current_read(const struct comparison_scope *s, struct complaints *c);
/* Like current_read(), but polls the cluster first. If `changes` (struct difference) is not NULL, it polls only what
 * they can have affected. */
GHashTable *current_reread(const struct comparison_scope *s, const GPtrArray *changes, struct complaints *c);
/* Warns and returns true if the cluster may have topics that this user cannot see. */
bool current_warn_of_hidden(const struct comparison_scope *s, struct complaints *c);
