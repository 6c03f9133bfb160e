#pragma once
/* Checks each change with the mount's admin operations, and sets its `effect` and `kind`. It does not change the
 * cluster. */
#include "controller/program/repository/current.h"
#include "controller/program/repository/order.h"

/* A request has at most this many quotas or deletions. In ZooKeeper mode, each is a separate write of a znode. */
enum { MAX_BATCH = 500 };

/* The changes of one comparison. The caller sets the first four members, and changes_preview() the rest. */
struct changes {
    struct comparison_scope scope;
    struct cluster_identity cluster;
    GPtrArray *differences;
    bool will_be_applied; /* True for --apply. A missing permission is then an error instead of a warning. */

    struct acl_order acls;
    GArray *topics;         /* struct create_topic: the wanted state of each changed topic; `parts` borrows these */
    GPtrArray *parts;       /* struct topic_part: each creation, config change or growth; NULL if no topic changes */
    GPtrArray *quotas;      /* struct difference */
    GPtrArray *deletions;   /* struct topic_deletion */
    GHashTable *by_topic;   /* the name of a topic -> its struct difference */
    int32_t default_factor; /* the replication factor for new topics without one; 0 if the cluster fills it in */
    int64_t throttled_ms;   /* until when the controller mutation quota delays requests, or 0 if it never has */
};

/* Sets each change's `effect` and `kind`, complains of invalid changes, and sorts them by kind. It blocks. */
void changes_preview(struct changes *changes, struct complaints *c);
void changes_clear(struct changes *changes);
/* Returns how long the mutation quota still delays requests, or 0. It tells the user of a long wait. */
int64_t changes_announce_wait(const struct changes *changes);
