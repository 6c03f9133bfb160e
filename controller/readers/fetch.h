#pragma once
/*
 * A reading of the whole cluster takes memory in proportion to the cluster. So only as many run at a time as fit a
 * budget, and at least one. Those who wait for the same result share one reading. It begins after each of them has
 * asked, so a shared result is as fresh as one's own.
 */
#include "controller/readers/query.h"
#include "fs/tree/bytes.h"

struct fetch;

struct fetches *fetches_new(struct mirror *tree);
void fetches_free(struct fetches *all);

/* Blocks until it is the caller's turn, or another caller with the same key has got the result. `key` NULL: the result
 * is not shared. */
struct fetch *fetch_join(struct query *q, const char *key);
/* True: the caller has to read, and to call fetch_publish(). */
bool fetch_is_due(const struct fetch *f);
/* Gives the text, which may be NULL, and the query's failure to all who have joined. */
void fetch_publish(struct fetch *f, const struct query *q, struct bytes *text);
/* Returns a reference to the text, and fails the query if the reading has failed. */
struct bytes *fetch_result(const struct fetch *f, struct query *q);
/* Call it after query_clear(): the turn lasts until the responses have been freed. Accepts NULL. */
void fetch_leave(struct fetch *f, bool was_due);
