#pragma once
/* Finds the partitions that a stable group should read, but has assigned to no member. In a classic group a client
 * makes the assignment, and some clients miss new partitions, or the topics of the other members. Once such a
 * group has lost its members, the only trace of that is a partition without a commit, beside others that have one. */
#include "controller/admin/readers/inventory.h"

/* Sets `is_unowned` of such partitions, and adds those without a commit to their group's `offsets`. A partition that is
 * being handed over is added to the assignment of the member that still owns it instead. The groups must have their end
 * offsets. `known` has all topics of a live cluster, or is NULL. It fails the query if an offset stays unknown, and
 * sets a group's `why_unowned_unknown` if a topic does. */
void add_unowned_partitions(struct query *q, const group_list *groups, const struct inventory *known);
