#pragma once
/* Checks whether ACLs hide groups from this user. ListGroups omits such groups without an error. */
#include "controller/admin/readers/query.h"

/* Fails the query unless the user may list all groups. `i` is a cluster_operations_request() that has been sent. */
void check_may_list_groups(struct query *q, Request *i);
