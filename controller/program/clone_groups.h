#pragma once
/* Copies groups and their committed offsets into a clone, for --with-offsets. */
#include "controller/program/clone/contents.h"
#include "controller/admin/readers/inventory.h"

/* Adds the groups and their offsets to `ret`. `v` has the brokers' topics, which may be more than `q->tree` has. */
void clone_copy_groups(struct query *q, const group_list *groups, const struct inventory *v, struct contents *ret);
