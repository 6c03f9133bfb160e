#pragma once
/* Warns of likely mistakes in a change of ACLs. The arrays hold struct acl. Pure. */
#include "controller/kafka/acl.h"
#include "fs/tree/policy.h"

/* Warns of new entries that can match nothing. */
void acl_warn_of_unmatched(const struct dialect *d, const struct acl_resource *r, const GArray *before,
        const GArray *after, struct plan *plan);
/* Warns of each entry that is in `before` but not in `after`. */
void acl_warn_of_dropped(const GArray *before, const GArray *after, struct plan *plan);
