#pragma once
/* Checks the user's permissions for the changes that Kafka has no request to validate. */
#include "controller/admin/write.h"

/* Returns true if the AuthorizedOperations of a response are known, and lack this ACL operation. */
bool permissions_lack(int32_t authorized, int operation);
/* Returns true if the cluster says that the user lacks this operation on it. Kafka tells that since 2.8. It blocks. */
bool permissions_lack_on_cluster(const struct admin *a, int operation);
