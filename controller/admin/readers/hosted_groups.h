#pragma once
/* The group functions of hosted_reader (inventory.h). They read the groups' znodes through stored_groups.h. */
#include "controller/admin/readers/inventory.h"

void hosted_list_groups(struct query *q, const char *wanted, group_list *groups);
void hosted_describe_groups(struct query *q, group_list *groups, bool offsets);
