#pragma once
/* The documents that are written to `admin/create_topics` and `admin/topics`. */
#include "controller/admin/admin.h"

void plan_create_topics(const struct admin *a, const char *text, struct plan *ret);
void plan_topics(const struct admin *a, const char *text, struct plan *ret);
/* Returns the text's JSON syntax error, to be freed, or NULL. It names the topic in or after which the error is. */
char *topics_why_malformed(const char *written, size_t len);

/* Turns the counts of one topic into numbers, if they are in quotes. */
void topic_unquote_counts(cJSON *topic);

/* Parses a document for either file. Returns its topics (struct create_topic) in the order of the text, or NULL with
 * a reason that has the position. The array owns their names and configs. Pure.
 *
 * `"delete":false` means nothing. Any other value of that field is an error if `deletions` is NULL. Otherwise that
 * table gets a copy of the topic's name and of the value, which is empty unless it is a string. */
GArray *topics_parse(const char *text, GHashTable *deletions, char **ret_why);
