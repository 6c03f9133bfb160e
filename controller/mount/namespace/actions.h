#pragma once
/*
 * What a request on a path of Kafka's tree means: an admin operation, a plain transaction, a command to brokers or
 * controller, or a refusal with its reason. actions.c has the rules for all paths, and calls the operations in the
 * path's row (paths.h). Reads the mirror; any thread that may block if the path has PATH_BLOCKS.
 */
#include "controller/kafka/ports.h"
#include "controller/mount/namespace/topic_value.h"
#include "fs/tree/path.h"
#include "fs/tree/policy.h"

struct actions {
    struct admin admin;
    struct controller_port controller;
};

void actions_plan(const struct actions *a, const struct request *request, struct plan *ret);
/* For -o confirm. */
void actions_plan_reviewed(
        const struct actions *shared, const struct request *request, struct review *review, struct plan *ret);
/* Can `path` be written at all, or be created? 0, or an errno with a reason to be freed. Pure. */
int actions_may_write(const char *path, bool creates, char **ret_why);
/* Implements policy.has_settings. A value that cannot be decoded may have some. */
bool actions_has_settings(struct mirror *mirror, const char *path);
