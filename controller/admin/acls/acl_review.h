#pragma once
/* Describes, for -o confirm, who gains and who loses access by a change of one resource's ACLs. */
#include "controller/admin/admin.h"

/* Adds the change to `a->write->review`. `r->name` is the name of the znode, and the arrays hold struct acl. It may
 * send requests to the brokers. */
void acl_review(const struct admin *a, const struct acl_resource *r, const GArray *before, const GArray *after);
