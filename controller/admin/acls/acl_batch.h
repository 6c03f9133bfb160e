#pragma once
/* Changes the ACLs of many resources in one request, on a polled cluster. These functions block. */
#include "controller/admin/admin.h"

/* This is the lowest version of the ACL requests to use. Version 0 would take a prefixed pattern for a literal one. */
enum { WITH_PATTERN_TYPES = 1 };

/* One change of one resource's ACLs. A step either adds entries or removes entries, never both. */
struct acl_step {
    struct acl_resource resource;
    GArray *before, *after; /* All entries (struct acl) of the resource before and after the step. */
    GArray *entries;        /* The entries that the step adds or removes. */
    guint applied;          /* How many of `entries` the cluster has acknowledged. */
    bool in_doubt;          /* The cluster may have applied more than it has acknowledged. */
};

/* Sends the steps (struct acl_step *), which must all add or all remove, and logs each as a change by `user`. Returns
 * NULL, or the first failure, which the caller frees. */
char *acl_batch_send(const struct admin *a, const GPtrArray *steps, uid_t user);
/* Waits until the brokers show the steps, so that no broker can apply a later change before them. Returns NULL, or the
 * reason why it has given up, which the caller frees. */
char *acl_batch_await(const struct admin *a, const GPtrArray *steps);

/* Records in the plan how to undo the step (undo.h). This function is defined in op_alter_acls.c. */
void acl_add_undo(const struct admin *a, const struct acl_step *step, struct plan *plan);
