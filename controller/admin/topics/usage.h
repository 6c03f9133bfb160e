#pragma once
/* Describes the usage of topics (messages, last write, consumer groups) in a review, and binds a review to topics. */
#include "controller/admin/confirm/review.h"
#include "controller/readers/usage.h"

#define CLONE_TIMES "a clone knows at most the last write of each partition"

struct admin;

/* Returns the sum, or -1 for unknown if either number is negative or the sum overflows. */
int64_t usage_sum(int64_t a, int64_t b);
/* Returns a phrase such as "up to N messages" or "at least N messages". A negative `n` is unknown. The caller frees
 * it. */
char *usage_messages(bool uncounted, int64_t n, bool at_least);
/* Returns a phrase such as "read by A, B". `groups` (char*) is NULL if they are unknown. The caller frees it. */
char *usage_readers(const GPtrArray *groups);
/* Like usage_readers(), for one topic. For an internal topic it says who depends on it instead, because no group reads
 * such a topic. */
char *usage_users(const struct topic_usage *t);
/* Returns the clause that says that the sizes leave out Tiered Storage, beginning with its separator. It is empty if
 * the topic has no data there. */
const char *usage_tiering(const struct topic_usage *t);
/* If the topic is internal, adds who depends on it to the review, unless its text already says so. */
void review_internal_topic(struct review *r, const char *topic);
/* Binds that groups use the topic, or may do so. If the preview showed no group, a new one fails the confirmation. */
void review_bind_groups(struct review *r, const struct topic_usage *t);
/* Returns whether the topic's last write is more than an hour old. */
bool usage_is_idle(const struct topic_usage *t);
/* Returns the time of the last write, or "unknown". For an idle topic it adds the age. The caller frees it. */
char *usage_last_write(const struct topic_usage *t);
/* If some of the usage is unknown, adds the reason to the review. */
void usage_explain(const struct usage *u, struct review *r);

/* A write with many operations announces with usage_expect() what each review will read, so that all topics share their
 * requests. Only the first announcement of a topic sets its retention limits. */
struct expected_usage {
    struct usage all;
    GHashTable *indexes; /* topic -> its index in `all`; NULL if nothing was announced */
    bool is_read;
};
void usage_expect(const struct admin *a, const struct usage *u);
/* Works as usage_read() does. The first call for an announced topic reads all announced ones. */
void usage_read_for_review(const struct admin *a, struct usage *u);

/* Returns false if the tree has no such topic, or if the topic is on a live cluster and has no partitions yet. */
bool topic_may_have_messages(const struct admin *a, const char *topic);
/* Binds the topic's identity, so that a confirmation fails if the topic has been deleted and created again. */
void review_bind_topic(const struct admin *a, const char *topic);
