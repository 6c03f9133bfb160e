#pragma once
/* The groups of a hosted cluster, as stored_groups.h reads them, for struct cluster_reader. */
#include "controller/readers/inventory.h"

void hosted_list_groups(struct query *q, const char *wanted, group_list *groups);
void hosted_describe_groups(struct query *q, group_list *groups, bool offsets);
