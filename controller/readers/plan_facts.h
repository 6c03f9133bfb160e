#pragma once
/* What a reassignment plan needs to know beyond the tree. */
#include "controller/plans/plans.h"
#include "controller/readers/query.h"

/* By default, a plan may move any replica. */
struct plan_needs {
    const struct broker_ids *drained; /* only those on these brokers */
    const char *topic;                /* only those of this topic */
    bool places_nothing;
};

/* Reads a polled tree again. Does it have all that the plan needs, and all topics that the plan should cover? Gives the
 * draft the cordoned brokers and the sizes, with one request to each broker. 0, or an errno with the draft's reason. */
int read_plan_facts(struct query *q, struct plan_needs needs, struct draft *d);
