#pragma once
/*
 * Kafka has no topic without partitions, so `mkdir brokers/topics/T` makes a directory in the mount only. It must
 * succeed, because it is the first step of `mkdir -p` and of `cp -r`. If no further step follows, its user is warned,
 * once. Any thread.
 */
#include "fs/base/journal.h"
#include "fs/tree/mirror.h"
#include "fs/tree/txn.h"

struct bare_topics;

struct bare_topics *bare_topics_new(struct mirror *mirror, struct journal *errors);
void bare_topics_free(struct bare_topics *b);

/* Notes the directories of topics that the transaction has made. */
void bare_topics_note(struct bare_topics *b, const struct txn *txn, int64_t now_ms);
/* A write is still at work on this path, so the time of its topic begins again. */
void bare_topics_defer(struct bare_topics *b, const char *path, int64_t now_ms);
/* Somebody has asked for the topic itself, and is told the outcome. */
void bare_topics_forget(struct bare_topics *b, const char *topic);

/* When the next warning is due; INT64_MAX: none is. */
int64_t bare_topics_due(struct bare_topics *b);
/* Gives the warnings that are due by then. */
void bare_topics_warn(struct bare_topics *b, int64_t until_ms);
