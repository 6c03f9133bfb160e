#pragma once
/* The state and the steps of a config change, shared by op_alter_config.c, topic creation and their helpers. */
#include "controller/admin/write_polls.h"
#include "controller/admin/runner.h"

/* A change of one entity below /config: a topic, broker, user, client or IP address. */
struct entity_update {
    const struct alter_config *op;
    const char *path;
    struct config_entity entity;
    struct tree_node node;
    GHashTable *before, *after; /* char* -> char* */
    struct bytes *value;        /* `after` as the znode's data; NULL if the znode is removed */
    /* True if `before` comes from a broker's response, and not from a znode. Its values are then valid, and a user's
     * directory disappears with its last key. */
    bool described;
    bool is_accepted; /* live brokers have validated `after` already */
    bool is_part;     /* the change comes from a document of many topics, and not from a write to its own file */
};
void entity_update_clear(struct entity_update *u);

/* The steps of op_alter_config.c that also run for the config of a new topic. Their state is a struct entity_update
 * with `op` set. */
operation_step config_prepare, config_guard, config_check_for_znodes, config_put_znode;
extern const struct operation config_alteration;
/* For a caller that sends the request itself: notes that the coming change is this mount's own (last_reads.h). */
operation_step config_begin_write;
/* Returns whether the tree shows the write, except for the keys that it adds to `unshown` (unshown_keys.h). */
bool config_is_shown(const struct admin *a, const struct entity_update *u, GHashTable *unshown, struct plan *plan);

operation_step config_review;
/* Notes the topics whose messages and groups config_review() will read, so that one read serves many (usage_preview.h).
 */
void config_expect_review(const struct admin *a, const struct entity_update *u);

/* Returns the shell command that sets the key, or removes it if `value` is NULL. The caller frees it. */
char *config_command(const struct entity_update *u, const char *key, const char *value);
operation_step config_undo;
/* Adds the old and the new value of each changed key to the plan's record (record_detail()). */
void config_record_values(const struct entity_update *u, struct plan *plan);
