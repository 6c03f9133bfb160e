#pragma once
/* Checks a change of ACLs against the cluster: its version, its other ACLs and the principal of this connection. These
 * functions may send requests, and block. acl_advice.h has the checks that need only the entries. */
#include "controller/admin/acls/acl_states.h"

/* Follows the result of acl_how_locks_out() in a message. */
#define ACL_LOCKOUT " can lock out the brokers or the administrator. If you mean that, add -o noguard"

/* Refuses the plan and returns true if the entry certainly matches nobody here, or if Kafka would refuse it. */
bool acl_refuse_new_entry(const struct admin *a, const struct acl *acl, struct plan *plan);
/* Returns how adding or removing this entry of the resource Cluster can lock out the brokers or the administrator, or
 * NULL if it cannot. `is_first` says that the file has no entries so far. */
const char *acl_how_locks_out(const struct admin *a, const struct acl *acl, bool adds, bool is_first);
/* Refuses a change of the resource Cluster that can lock out the brokers or the administrator. */
void acl_refuse_lockout(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
/* Warns if the change takes from this connection's principal what kafkafs needs to read the resource, or to take the
 * change back. */
void acl_warn_of_own_loss(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
/* Warns if the change leaves the resource without any entry that applies to it. */
void acl_warn_of_last_entry(const struct admin *a, const struct acl_file_change *change, struct plan *plan);
