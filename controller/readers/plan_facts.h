#pragma once
/* What a reassignment plan needs to know beyond a polled tree. */
#include "controller/readers/query.h"

enum { SEARCH_ALL = -1, SEARCH_NONE = -2 }; /* in place of a broker */

/* Reads a polled tree again. Does it have all that a plan needs, and all topics of this broker? Adds the brokers
 * (int32_t) that take no new replicas, unless `cordoned` is NULL. 0, or an errno with a reason. */
int read_plan_facts(struct query *q, int32_t broker, GArray *cordoned, char **ret_why);
