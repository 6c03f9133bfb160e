#pragma once
/* Deletes the topics whose entries have "delete", with the mount's operation. As with -o confirm, the preview is a held
 * write and the deletion is its confirmation, which fails if the topic has got messages or readers in between. These
 * functions block, and `a` is a step (write_begin_step() in admin/write.h) of their own. */
#include "controller/admin/write.h"
#include "controller/program/repository/differences.h"

struct topic_deletion {
    struct difference *difference;
    struct review preview;
    int err; /* The deletion is refused if this is not 0. */
    char *why;
};

/* Returns a struct topic_deletion for each difference that deletes a topic, and completes the IDs of these. */
GPtrArray *deletions_preview(const struct admin *a, const GPtrArray *differences);
/* Looks at the topics again, and deletes in one request those that are as in their previews. Each gets a plan in `ret`.
 */
void deletions_send(const struct admin *a, const GPtrArray *deletions, struct plan *ret);
/* Waits until no broker serves the deleted topics, so that removing their ACLs cannot expose their messages. Returns
 * NULL, or the reason why it has given up, which the caller frees. */
char *deletions_await(const struct admin *a, const GPtrArray *deletions);
