#pragma once
/* Describes, for -o confirm, -i and --diff, who gains and who loses access by a change of one resource's ACLs. */
#include "controller/admin/acls/acl_states.h"

/* Returns true only if allow.everyone.if.no.acl.found is known to be false on all running brokers. It asks them.
 * With `may_be_copy`, hosted brokers stand for others whose setting is unknown, unless their files have the key. */
bool acl_cluster_denies_by_default(const struct admin *a, bool may_be_copy);
/* Adds the change to `a->write->review`, and may add warnings to the plan. It may send requests to the brokers. A
 * change `by_lines` names single entries, so it can still be confirmed after other entries of the file have changed. */
void acl_review(const struct admin *a, const struct acl_file_change *change, bool by_lines, struct plan *plan);
/* Notes that the request writes this entry of the file (review_claim()). */
void acl_review_claim(struct review *review, const char *path, const struct acl *acl);
