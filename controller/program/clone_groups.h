#pragma once
/* Copies groups and their committed offsets into a clone, for --with-offsets. */
#include "controller/clone/contents.h"
#include "controller/readers/inventory.h"

/* `v` has the topics as the brokers list them, which may be more than the query's tree has. */
void clone_copy_groups(struct query *q, const group_list *groups, const struct inventory *v, struct contents *ret);
