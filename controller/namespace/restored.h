#pragma once
/* Gives a removed config, quota or ACL file its old value back (CONTEXT_RESTORATION). */
#include "controller/namespace/actions.h"

/* For policy.topic_of. ACLs outlive a topic, so they belong to none. */
uint64_t restored_topic_of(struct mirror *mirror, const char *path);
/* For policy.without_secrets. */
char *restored_without_secrets(const struct admin *a, const char *path, const struct bytes *value);

/* Refuses the request, and returns true, if somebody has written the file or deleted its topic since the removal, or if
 * that is unknown. */
bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret);
/* Call it after the request was planned as an ordinary write. */
void restored_finish_plan(const struct admin *a, const struct request *r, struct plan *ret);
