#pragma once
/*
 * What `.state/settled` waits for on zk://: the topics, partitions, deletions, reassignments and elections that were
 * requested through this mount. A request holds the barrier until it is done, cannot go on (verdict.h), or has made no
 * progress for AWAITED_TIMEOUT_MS. Thread-safe.
 */
#include "fs/base/journal.h"
#include "fs/base/settle.h"
#include "fs/tree/mirror.h"

#define AWAITED_TIMEOUT_MS 10000
/* Nothing is held after this long without ZooKeeper. It exceeds the session timeout, so readers get ETIMEDOUT. */
#define AWAITED_OUTAGE_MS 45000

struct awaited;

struct awaited_mount {
    struct mirror *mirror;
    struct settle *settle;
    struct journal *errors;
};

/* `now_ms`: a monotonic clock. */
struct awaited *awaited_new(const struct awaited_mount *mount, int64_t (*now_ms)(void));
/* Starts a thread that calls awaited_expire() while a request is held. 0 or -errno. */
int awaited_start(struct awaited *a);
void awaited_stop(struct awaited *a); /* ends that thread; accepts NULL */
void awaited_free(struct awaited *a); /* accepts NULL */

/* As source_feed(). */
gen_t awaited_feed(struct awaited *a, const struct commit *commit);
/* Other clients add their moves to the same znode. From the first call on, only the moves that were named here are
 * waited for (struct move), also if this mount did not have to write the znode for them. */
void awaited_add_moves(struct awaited *a, const GArray *moves);
/* Time without a connection does not count against the controller. */
void awaited_connection(struct awaited *a, bool connected);
/* Releases the requests that have timed out, and logs a warning for each. */
void awaited_expire(struct awaited *a);
