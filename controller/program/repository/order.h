#pragma once
/*
 * Orders the changes of ACLs, so that nobody ever has an access that neither the old nor the new state gives. Pure.
 *
 * Deny entries are added before Allow entries, and removed after them. Additions precede removals, so a resource loses
 * its last entry only if the new state has none for it. Within a phase, any order of the entries is safe.
 */
#include "controller/admin/acls/acl_batch.h"
#include "controller/program/repository/differences.h"

/* --apply runs the phases in this order. Between the additions and the removals, it changes topics and quotas,
 * and deletes topics. */
enum acl_phase {
    ADD_DENY,
    /* If the resource Cluster has no entries yet, one request adds all of them, because a single entry can lock out
     * everybody else. */
    ADD_FIRST_OF_CLUSTER,
    ADD_ALLOW,
    REMOVE_ALLOW,
    REMOVE_DENY,
    N_ACL_PHASES
};

struct ordered_step {
    struct acl_step step; /* It comes first, so that a pointer to it can be cast back. */
    struct difference *difference;
};

struct acl_order {
    GPtrArray *phases[N_ACL_PHASES]; /* struct ordered_step */
};

void acl_order_init(struct acl_order *order, const GPtrArray *differences);
void acl_order_clear(struct acl_order *order);
