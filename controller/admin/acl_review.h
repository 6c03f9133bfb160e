#pragma once
/* Who gains and who loses by an edit of a resource's ACLs. */
#include "controller/admin/admin.h"

/* Tells `a->write->review`. `r` has the name of the node, and the entries are struct acl. May ask the brokers. */
void acl_review(const struct admin *a, const struct acl_resource *r, const GArray *before, const GArray *after);
