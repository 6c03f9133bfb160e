#pragma once
/* Checks the user's permissions for the changes that Kafka has no request to validate. */
#include "controller/admin/write.h"

/* Returns true if the AuthorizedOperations of a response are known, and lack this ACL operation. */
bool permissions_lack(int32_t authorized, int operation);
/* Returns the AuthorizedOperations of the cluster, or 0 if it does not tell them. Kafka tells them since 2.8, to users
 * who may describe the cluster. It blocks. */
int32_t permissions_on_cluster(const struct admin *a);
