#pragma once
/* Matches ACL entries on a Kafka service that accepts a principal by name, such as User:sa-abc123, but lists its ACLs
 * under a number, such as User:100001. The list does not show which name belongs to a number. Pure. */
#include "controller/kafka/acl.h"

/* Returns whether the principal is a user's name, which the service may list under a number. */
bool acl_is_named(const struct acl *acl);
/* Returns whether the entries are equal except that `named` has a name and `listed` has a number. */
bool acl_may_be_listed_as(const struct acl *named, const struct acl *listed);
/* Counts the entries of `acls` (struct acl) that could be `named`, listed under a number. */
guint acls_count_numbered(const GArray *acls, const struct acl *named);
/* Adds `named` to `acls`. If exactly one numbered entry could be the same ACL, `named` replaces it. */
void acls_assume_named(GArray *acls, const struct acl *named);
