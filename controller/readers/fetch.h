#pragma once
/*
 * A reading of the whole cluster takes memory in proportion to the cluster. So only as many run at a time as fit a
 * budget, and at least one. Those who wait with the same key share one reading, which has a result for each broker that
 * one of them asks about. It begins after each of them has asked, so a shared result is as fresh as one's own.
 */
#include "controller/readers/query.h"
#include "fs/tree/bytes.h"

struct fetch;

struct fetches *fetches_new(struct mirror *tree);
void fetches_free(struct fetches *all);

/* Blocks until it is the caller's turn, or another caller with the same key has got the result. `key` NULL: nobody
 * shares the reading. `broker` -1: the question is about none. */
struct fetch *fetch_join(struct query *q, const char *key, int32_t broker);
/* True: the caller has to read. With a key, it then answers for each of fetch_next(). */
bool fetch_must_read(const struct fetch *f);
/* The next broker that lacks its result. False: none does. */
bool fetch_next(const struct fetch *f, int32_t *ret_broker);
/* Sets that result: the text, and the failure that it takes out of the query. The last one wakes all who have joined.
 */
void fetch_answer(struct fetch *f, struct query *q, const GString *text);
/* Returns a reference to the text, and fails the query if the reading has failed for this broker. */
struct bytes *fetch_result(const struct fetch *f, struct query *q, int32_t broker);
/* Call it after query_clear(): the turn lasts until the responses have been freed. Accepts NULL. */
void fetch_leave(struct fetch *f, bool has_read);
