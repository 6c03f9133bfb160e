#pragma once
/* Changes the ACLs of one or many resources in one request, on a polled cluster. These functions block. */
#include "controller/admin/admin.h"

/* One change of one resource's ACLs. A step that is sent either adds entries or removes entries, never both. */
struct acl_step {
    struct acl_resource resource;
    GArray *before, *after; /* All entries (struct acl) of the resource before and after the step. */
    GArray *entries;        /* The entries that the step adds or removes. */
    bool removes;
    guint applied; /* How many of `entries` the cluster has acknowledged, without those that were taken back. */
    bool in_doubt; /* The cluster may have applied more than that. */
};

/* Sends the steps (struct acl_step *), which must all add or all remove, and reports the outcome to the plan, which
 * needs a record. Each `after` then has only the changes that were or may have been applied.
 *
 * Kafka judges each entry separately, and an Allow without its Deny grants too much. So if Kafka refuses a Deny that is
 * sent with an Allow, this takes back the new entries, and logs that for `user`. Returns true if such a Deny is or may
 * be missing. */
bool acl_batch_send(const struct admin *a, const GPtrArray *steps, uid_t user, struct plan *plan);

/* Returns whether the resource's entries `now` have those of the step's `entries` that `after` has, and lack the rest.
 * Pass `has_numbers` if the cluster may list a name under a number (acl_numbers.h). Otherwise `now` may be NULL. */
bool acl_step_is_shown(const struct acl_step *step, const GArray *now, bool has_numbers);
/* Returns whether the numbered entry `listed` could be one that the step adds by name. */
bool acl_step_adds_by_name(const struct acl_step *step, const struct acl *listed);
/* Waits until the brokers show the steps, so that no broker can apply a later change before them. Returns NULL, or the
 * reason why it has given up, which the caller frees. */
char *acl_batch_await(const struct admin *a, const GPtrArray *steps);

/* Records in the plan how to undo the step (undo.h). This function is defined in op_alter_acls.c. */
void acl_add_undo(const struct admin *a, const struct acl_step *step, struct plan *plan);
