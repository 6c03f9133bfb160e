#pragma once
/* Changes the ACLs of many resources in one request, on a polled cluster. These functions block. */
#include "controller/admin/admin.h"

/* This is the lowest version of the ACL requests to use. Version 0 would take a prefixed pattern for a literal one. */
enum { WITH_PATTERN_TYPES = 1 };

/* A step only adds entries to one resource, or only removes some. */
struct acl_step {
    struct acl_resource resource;
    GArray *before, *after; /* These two hold all entries (struct acl) of the resource. */
    GArray *entries;        /* These are added or removed. */
    guint applied;          /* The cluster has acknowledged this many of them. */
    bool in_doubt;          /* The cluster may have applied more than it has acknowledged. */
};

/* Sends the steps (struct acl_step *), which must all add or all remove, and records each for `user`. Returns NULL, or
 * the first failure, which the caller frees. */
char *acl_batch_send(const struct admin *a, const GPtrArray *steps, uid_t user);
/* Waits until no broker can apply a later change before these steps. Returns NULL, or the reason why it has given up,
 * which the caller frees. */
char *acl_batch_await(const struct admin *a, const GPtrArray *steps);

/* Adds the undo of a step to the plan's record. It is in op_alter_acls.c. */
void acl_add_undo(const struct admin *a, const struct acl_step *step, struct plan *plan);
