#pragma once
/*
 * Kafka has no topic without partitions, so `mkdir brokers/topics/T` makes only a directory: a bare topic. It must
 * succeed, because it is the first step of `mkdir -p`, `cp -r` and `rsync`. If no partition follows, its user is
 * warned once, when the writes to topics have paused. Any thread may call these functions.
 */
#include "controller/kafka/cluster_kind.h"
#include "fs/base/journal.h"
#include "fs/tree/policy.h"

struct bare_topics;

/* The warnings go to `errors`. `kind` selects their text, because on kafka:// a bare topic exists only in the mount. */
struct bare_topics *bare_topics_new(struct mirror *mirror, struct journal *errors, struct cluster_kind kind);
/* Logs the pending warnings, and then frees `b`. */
void bare_topics_free(struct bare_topics *b);

/* Call the first function before planning each request, and the second after it. The second schedules the warning for a
 * topic's mkdir. The pause before a warning starts only when all writes to topics have ended. `b` may be NULL. */
void bare_topics_begin_write(struct bare_topics *b, const struct request *r);
void bare_topics_follow_plan(struct bare_topics *b, const struct request *r, struct plan *plan);
/* Cancels the topic's warning. Call this for a write that adds the first partitions, because that write reports its own
 * outcome. `b` may be NULL. */
void bare_topics_forget(struct bare_topics *b, const char *topic);
/* Logs the pending warnings now, without waiting for a pause in the writes. */
void bare_topics_warn(struct bare_topics *b);

/* Appends a line of `.state/lost_writes` for each directory that this mount has made, and that is no whole topic. */
void bare_topics_list(struct bare_topics *b, GString *out);
/* Leaves the topic out of that list, or all present ones if `topic` is NULL. */
void bare_topics_unlist(struct bare_topics *b, const char *topic);
