#pragma once
/* Describes the usage of topics (messages, last write, consumer groups) for the preview of a write. It also "binds"
 * facts about topics: the write's confirmation fails if a bound fact is new or has changed (confirm/review.h). */
#include "controller/admin/confirm/review.h"
#include "controller/admin/readers/topic_usage.h"

#define CLONE_TIMES "a clone knows at most the last write of each partition"

struct admin;

/* Returns the sum, or -1 for unknown if either number is negative or the sum overflows. */
int64_t usage_sum(int64_t a, int64_t b);
/* Returns a phrase such as "up to N messages" or "at least N messages". A negative `n` is unknown. The caller frees
 * it. */
char *usage_messages(bool uncounted, int64_t n, bool at_least);
/* Returns a phrase such as "read by A, B". `groups` (char*) is NULL if they are unknown. The caller frees it. */
char *usage_readers(const GPtrArray *groups);
/* Returns a phrase that names the groups that read the topic. For an internal topic it says who depends on it instead,
 * because no group reads such a topic. The caller frees it. */
char *usage_users(const struct topic_usage *t);
/* Returns the clause that says that the sizes leave out Tiered Storage, beginning with its separator. It is empty if
 * the topic has no data there. */
const char *usage_tiering(const struct topic_usage *t);
/* If the topic is internal, adds who depends on it to the review, unless its text already says so. */
void review_internal_topic(struct review *r, const char *topic);
/* Makes the confirmation fail if the preview showed no group for the topic, and now a group uses it or may do so. */
void review_bind_groups(struct review *r, const struct topic_usage *t);
/* Returns whether the preview of a deletion has found that the topic has messages, or may have some. This function is
 * in op_delete_topics.c. */
bool review_found_messages(const struct review *r, const char *topic);
/* Returns whether the topic's last write is more than an hour old. */
bool usage_is_idle(const struct topic_usage *t);
/* Returns the time of the last write, or "unknown". For an idle topic it adds the age. The caller frees it. */
char *usage_last_write(const struct topic_usage *t);
/* If some of the usage is unknown, adds the reason to the review. */
void usage_explain(const struct usage *u, struct review *r);

/* The topics whose usage a write will need. Each operation registers its topic with usage_expect(), so that the same
 * requests read all of them. A topic keeps the retention limits from its first registration. */
struct expected_usage {
    struct usage all;
    GHashTable *indexes; /* topic -> its index in `all`; NULL if no topic is registered */
    bool is_read;
};
void usage_expect(const struct admin *a, const struct usage *u);
/* Fills in the usage of the topics of `u`. The first call for a registered topic reads all registered topics. */
void usage_read_for_review(const struct admin *a, struct usage *u);

/* Returns false if the tree has no such topic, or if the topic is on a live cluster and has no partitions yet. */
bool topic_may_have_messages(const struct admin *a, const char *topic);
/* Binds the topic's identity, so that a confirmation fails if the topic has been deleted and created again. */
void review_bind_topic(const struct admin *a, const char *topic);
