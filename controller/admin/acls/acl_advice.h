#pragma once
/* Finds mistakes in a change of ACLs. The arrays hold struct acl. Pure. */
#include "controller/kafka/acl.h"
#include "fs/tree/policy.h"

/* Returns why the entry matches nobody in any version of Kafka, or NULL if it can match. The caller frees the text. */
char *acl_why_dead(const struct acl *acl);
/* Warns of new entries that probably match nothing. */
void acl_warn_of_unmatched(const struct dialect *d, const struct acl_resource *r, const GArray *before,
        const GArray *after, struct plan *plan);
/* Warns of each entry that is in `before` but not in `after`. */
void acl_warn_of_dropped(const GArray *before, const GArray *after, struct plan *plan);
