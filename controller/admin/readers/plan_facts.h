#pragma once
/* Reads what a reassignment plan needs to know beyond the tree: hidden topics, cordoned brokers and sizes. */
#include "controller/admin/plans/plans.h"
#include "controller/admin/readers/query.h"

/* Which replicas the plan may move. If all fields are zero, it may move any. */
struct plan_needs {
    const struct broker_ids *drained; /* only those on these brokers */
    const char *topic;                /* only those of this topic */
    bool places_nothing;
};

/* Polls a polled tree again, and checks that it has the running reassignments and every topic that the plan should
 * include. Adds the cordoned brokers and the sizes to the draft, with one request to each broker. Returns 0, or an
 * errno with the reason in `d->why`. */
int read_plan_facts(struct query *q, struct plan_needs needs, struct draft *d);
