#pragma once
/* Restores a config, quota or ACL file that a program such as mv has removed and then failed to replace. */
#include "controller/namespace/actions.h"

/* Returns a unique number for the topic that the file is named after, or 0. ACLs outlive a topic, so they get 0. */
uint64_t restored_topic_of(struct mirror *mirror, const char *path);
/* Implements policy.without_secrets: returns the value as text for a log, with only the names of secret keys. */
char *restored_without_secrets(const struct admin *a, const char *path, const struct bytes *value);

/* Refuses the request, and returns true, if somebody has written the file or deleted its topic since the removal, or if
 * that is unknown. */
bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret);
/* Call it after planning the request as an ordinary write. It lets the plan restore even an invalid old value, and
 * makes the commit fail if the topic has been deleted or replaced. */
void restored_finish_plan(const struct admin *a, const struct request *r, struct plan *ret);
