#pragma once
/* A commit and the bounds of its partition come from different responses. So a commit that lies outside them counts
 * only if a second reading shows the same. If that reading fails, so does the query, and the bound becomes unknown. */
#include "controller/admin/readers/inventory.h"

/* The groups must have their end offsets. */
void confirm_commits_beyond_end(struct query *q, const group_list *groups);
/* Call this after read_message_ages(), which reads the starts. */
void confirm_commits_before_start(struct query *q, const group_list *groups);
