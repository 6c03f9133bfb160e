#pragma once
/*
 * Shows that a coordinator's answers include every commit that was acknowledged.
 *
 * Kafka 4 answers reads from the state at the high watermark of __consumer_offsets. A follower learns the high
 * watermark late, so a new coordinator omits the last commits and their groups, although it answers as loaded. That
 * usually lasts up to a second. If it misses the rise of the high watermark while it loads, it lasts until the
 * partition's next commit, and ListOffsets does not show it.
 *
 * A barrier is an OffsetFetch with RequireStable and no topics. The coordinator holds it until all that it has loaded
 * or written is visible. It changes nothing, and needs only Describe on the group. A read that follows it on the same
 * connection is current. Older coordinators show their whole log, and answer at once.
 *
 * A barrier also waits for newer commits, so it stalls while those cannot be replicated. After a stall, the log is
 * asked first: a coordinator that has completed a write in its own leader epoch shows all earlier ones, and is sent no
 * barrier. Only that choice of method is remembered. The evidence is read anew each time.
 */
#include "controller/kafka/znodes.h"
#include "controller/admin/readers/inventory.h"

/* A format string that takes the broker's id. */
#define STALE_COORDINATOR                                                                                              \
    "coordinator %d has not confirmed that it shows the latest commits. Try again; if this lasts, see "                \
    "whether " OFFSETS_TOPIC " is under-replicated"

struct offsets_partition {
    int32_t leader;
    enum group_view view; /* VIEW_UNCHECKED if only a barrier can tell */
};

/* The bypass is the method after a stall: what the logs of the offsets topic show about each coordinator. */
struct barrier_bypass {
    bool was_read;                                   /* the bypass is in use, because a barrier has stalled lately */
    WIRE_ARRAY(struct offsets_partition) partitions; /* by partition index; empty if the logs show nothing */
};

struct barrier {
    int32_t broker;
    bool follows_bypass; /* the bypass was in use when this barrier was sent */
    Request *request;    /* NULL if no group needed a request */
    group_ids bypassed;  /* the groups that the bypass shows to be current */
};

/* Reads the bypass if a barrier has stalled lately. It does not fail the query. */
struct barrier_bypass barrier_read_bypass(struct query *q);
/* Sends a barrier for these groups, and does not wait. Send the reads that it protects afterwards. */
struct barrier barrier_send(struct query *q, const struct barrier_bypass *bypass, int32_t broker, const group_ids *ids);
/* Waits, and returns the set of the ids for which this broker is current. An id that the user may not ask about is in
 * the set too, so that the caller's own request reports the refusal. */
GHashTable *barrier_passed(const struct barrier *b);
/* Returns the errno to report for a stall, which is a barrier that a loaded coordinator has not passed. */
int barrier_errno(const struct barrier *b);
/* Records a stall, so that queries use the bypass for the next minute. */
void barrier_note_stall(struct query *q, const struct barrier *b);

/* ---- for groups whose coordinators are known ---- */

typedef WIRE_ARRAY(struct barrier) barrier_list;

/* Sends one barrier to each coordinator of a group whose view is unchecked. */
barrier_list barriers_send(struct query *q, const group_list *groups);
/* Waits for the barriers, and sets each group's `view`. Call it after the reads. It does nothing once the query has
 * failed. */
void barriers_set_views(struct query *q, const barrier_list *barriers, const group_list *groups);
