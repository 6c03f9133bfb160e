#pragma once
/*
 * Limits the memory of queries that read the whole cluster. Such a read is called a fetch here, and has nothing to do
 * with Kafka's Fetch request.
 *
 * A fetch takes memory in proportion to the size of the cluster. So only as many run at a time as fit a budget, but at
 * least one, and the others wait in a queue.
 *
 * Callers that wait with the same key share one fetch. The first of them reads, and produces a result for each broker
 * that any of them asks about. Nobody joins a fetch that has begun, so a shared result is as fresh as the caller's own
 * would be.
 */
#include "controller/admin/readers/query.h"
#include "fs/tree/bytes.h"

struct fetch;

struct fetches *fetches_new(struct mirror *tree);
void fetches_free(struct fetches *all);

/* Blocks until the caller may read, or until another caller with the same key has produced the results. If `key` is
 * NULL, the fetch is not shared. `broker` is the broker that the caller asks about, or -1 for none. */
struct fetch *fetch_join(struct query *q, const char *key, int32_t broker);
/* Returns whether the caller has to do the reading. If the fetch has a key, the caller must then call fetch_answer()
 * for each broker that fetch_next() gives. */
bool fetch_must_read(const struct fetch *f);
/* Gets the next broker that has no result yet. Returns false if all have one. */
bool fetch_next(const struct fetch *f, int32_t *ret_broker);
/* Stores that broker's result: `text`, and the query's failure, which it clears. Storing the last result wakes the
 * callers that share the fetch. */
void fetch_answer(struct fetch *f, struct query *q, const GString *text);
/* Returns a new reference to this broker's text. Fails the query if the stored result is a failure. */
struct bytes *fetch_result(const struct fetch *f, struct query *q, int32_t broker);
/* Call this after query_clear(), so that the next fetch starts only when the responses have been freed. `has_read` is
 * what fetch_must_read() returned. `f` may be NULL. */
void fetch_leave(struct fetch *f, bool has_read);
