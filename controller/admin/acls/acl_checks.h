#pragma once
/* Checks a change of ACLs against the cluster: its version, its other ACLs and the principal of this connection. These
 * functions may send requests, and block. acl_advice.h has the checks that need only the entries. */
#include "controller/admin/acls/acl_states.h"

/* Refuses a new entry whose host Kafka would refuse, and warns of a network that the brokers would ignore. */
void acl_check_hosts(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
/* Warns if the change takes from this connection's principal what kafkafs needs to read the resource, or to take the
 * change back. */
void acl_warn_of_own_loss(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
/* Warns if the change leaves the resource without any entry that applies to it. */
void acl_warn_of_last_entry(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
