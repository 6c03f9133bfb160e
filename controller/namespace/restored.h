#pragma once
/* Gives a removed config, quota or ACL file its old value back (CONTEXT_RESTORATION). */
#include "controller/namespace/actions.h"

/* Implements policy.topic_of. It returns 0 for an ACL file, because ACLs outlive a topic. */
uint64_t restored_topic_of(struct mirror *mirror, const char *path);
/* Implements policy.without_secrets: returns the value as text for a log, with only the names of secret keys. */
char *restored_without_secrets(const struct admin *a, const char *path, const struct bytes *value);

/* Refuses the request, and returns true, if somebody has written the file or deleted its topic since the removal, or if
 * that is unknown. */
bool restored_refuse_overwrite(const struct admin *a, const struct request *r, struct plan *ret);
/* Call it after planning the request as an ordinary write. It accepts an invalid old value, and checks the topic. */
void restored_finish_plan(const struct admin *a, const struct request *r, struct plan *ret);
