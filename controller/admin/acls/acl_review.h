#pragma once
/* Describes, for -o confirm, -i and --diff, who gains and who loses access by a change of one resource's ACLs. */
#include "controller/admin/acls/acl_states.h"

/* Adds the change to `a->write->review`, and may add warnings to the plan. It may send requests to the brokers. */
void acl_review(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
