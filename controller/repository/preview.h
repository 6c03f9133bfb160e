#pragma once
/* Checks each change with the mount's admin operations, and sets its `effect` and `kind`. It does not change the
 * cluster. */
#include "controller/repository/current.h"
#include "controller/repository/order.h"

/* The changes of one comparison. The caller sets the first four members, and changes_preview() the rest. */
struct changes {
    struct comparison_scope scope;
    struct cluster_identity cluster;
    GPtrArray *differences;
    bool will_be_applied; /* A missing permission is then an error. */

    struct acl_order acls;
    GArray *topics;         /* struct create_topic, which `parts` borrow */
    GPtrArray *parts;       /* struct topic_part; NULL if no topic changes */
    GHashTable *by_topic;   /* the name of a topic -> its change */
    int32_t default_factor; /* as in struct topic_batch */
    int64_t throttled_ms;   /* as in struct write_context */
};

/* This blocks. */
void changes_preview(struct changes *changes, struct complaints *c);
void changes_clear(struct changes *changes);
/* Returns how long the mutation quota still delays requests, or 0. It tells the user of a long wait. */
int64_t changes_announce_wait(const struct changes *changes);
