#pragma once
/* What the files of this directory share about configurations. */
#include "controller/admin/reread.h"
#include "controller/admin/runner.h"

struct entity_update {
    const struct alter_config *op;
    const char *path;
    struct config_entity entity;
    struct tree_node node;
    GHashTable *before, *after; /* char* -> char* */
    struct bytes *value;        /* `after` as the node's data; NULL: the node is removed */
    bool described;             /* a broker has described `before`: it is valid, and a user goes with its last key */
};
void entity_update_clear(struct entity_update *u);

/* The steps of op_alter_config.c that a new topic's configuration takes too. The state is a struct entity_update with
 * `op` set. */
operation_step config_prepare, config_guard, config_check_for_znodes, config_put_znode;

/* ---- config_review.c ---- */

operation_step config_review;

/* ---- config_undo.c ---- */

/* The shell command that sets the key, or removes it (`value` NULL). */
char *config_command(const struct entity_update *u, const char *key, const char *value);
operation_step config_undo;
