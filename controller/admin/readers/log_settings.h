#pragma once
/* Reads whether topics are compacted, and whether they use Tiered Storage. */
#include "controller/admin/readers/inventory.h"

#define CLEANUP_POLICY "cleanup.policy"
#define REMOTE_STORAGE_ENABLE "remote.storage.enable"

/* Sets `settings` of the topics for which they have not been requested yet. It does not fail the query. */
void read_log_settings(struct query *q, const struct inventory *v);
/* Sets them from the response to a request that has named both keys. It accepts NULL. */
void set_log_settings(const struct inventory *v, const struct DescribeConfigsResponse *response);
