#pragma once
/* The words and the terms that the usage of topics adds to a review. */
#include "controller/admin/confirm/review.h"
#include "controller/readers/usage.h"

#define CLONE_TIMES "a clone knows at most the last write of each partition"

struct admin;

/* Negative, which means unknown, if either is. */
int64_t usage_sum(int64_t a, int64_t b);
/* "up to N messages", "at least N messages", or what is said instead. To be freed. */
char *usage_messages(bool uncounted, int64_t n, bool at_least);
/* "read by A, B", or what is said instead. `groups` (char*) may be NULL. To be freed. */
char *usage_readers(const GPtrArray *groups);
/* Is its last write more than an hour old? */
bool usage_is_idle(const struct topic_usage *t);
/* The time, for an idle topic with its age, or "unknown". To be freed. */
char *usage_last_write(const struct topic_usage *t);
/* Adds the reason for what the text has called unknown. */
void usage_explain(const struct usage *u, struct review *r);

/* False: the tree has no such topic, or a live cluster's has no partitions yet. */
bool topic_may_have_messages(const struct admin *a, const char *topic);
/* Binds the write to the topic that has this name now. */
void review_bind_topic(const struct admin *a, const char *topic);
