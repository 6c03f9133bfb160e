#pragma once
/*
 * Decides how this mount's moves are carried out. A move is the reassignment of one partition, and a plan is a list of
 * moves that is written to admin/reassign_partitions. The tree is the mount's copy of the cluster's metadata.
 *
 * reconciler_next() compares the plans and limits with what the tree shows, and returns the next step. The caller
 * carries the step out and reports the result. A user's write may come between two steps, but never during one. An
 * event that reconciler_next() has not processed yet is called "news". The reconciler is a deterministic state machine
 * without I/O. admin/reassign/mover/ has the thread and the requests.
 *
 *   pacer.h            when a waiting move starts, and how long `.state/settled` waits for the plan
 *   move_queue.h       the moves that wait under max_moves
 *   started_moves.h    the moves that this mount has requested
 *   throttle.h         when the throttle's configs are updated, and whose moves share them
 *   backlog.h          whether a throttled copy falls behind
 *   throttle_ledger.h  what the moves need in those configs, and what this mount has put there
 *
 * None of this state is saved. If the plan is written again in a later mount, the state is rebuilt from the cluster.
 */
#include "controller/kafka/cluster_kind.h"
#include "controller/admin/moves/move_queue.h"
#include "controller/admin/moves/started_moves.h"
#include "controller/admin/moves/throttle_rate.h"
#include "fs/tree/policy.h"

#define THROTTLE_FILE "/.state/admin/throttle"
#define MAX_MOVES_FILE "/.state/admin/max_moves"
#define NEVER_MS INT64_MAX

/* A request whose outcome is unknown may still take effect for this long. */
enum { LATE_REQUEST_MS = 30000 };

struct move_limits {
    struct throttle_rate rate;
    int32_t max_moves; /* 0 means no limit. */
};

struct reconciler_config {
    struct mirror *tree;
    struct cluster_kind kind; /* Remote brokers take time to copy a replica. Hosted brokers copy at once or never. */
    /* Logs a line in `.state/errors`. An `err` of 0 makes it a warning. */
    void (*report)(void *ctx, int err, const char *path, const char *text);
    void *ctx;
};

/* The state of pacer.c. It is reset when moves are queued while the pacer is inactive. */
struct pacer {
    bool is_active;      /* A move is queued, or `.state/settled` still waits for a plan that had to queue. */
    bool has_news;       /* Something has changed since the last decision. */
    bool is_progressing; /* A move is copying, or a failure is recent enough to be temporary. */
    bool is_blocked;     /* Moves wait although nothing is progressing. */
    int read_err, start_err;
    unsigned failed_starts;
    guint max_batch; /* A refused batch is halved until the refused move is found. 0 means no limit. */
    int64_t read_ms, read_work_ms, started_ms, retry_ms;
    int64_t copying_ms; /* See struct own_moves. */
    int64_t healthy_ms; /* The last time at which nothing was failing, or a move was copying. */
};

/* NEWS_OF_MOVES means that an assignment or the list of moves has changed, so a move may have ended. NEWS_URGENT calls
 * for a cleanup in any case, and resets the backoff. */
enum throttle_news { NEWS_NONE, NEWS_OF_MOVES, NEWS_URGENT };

/* The state of throttle.c. A cleanup brings the throttle's configs in line with the running moves. It consists of a
 * STEP_REFRESH and the STEP_EDITs that follow from it. A long cleanup repeats the refresh. */
struct cleanup {
    enum throttle_news news;
    int64_t wanted_ms;  /* Since when a cleanup has been needed, or 0. */
    int64_t routine_ms; /* When the next periodic cleanup is due, even without news. */
    int64_t rested_ms;  /* News is not processed before this time. */
    int64_t began_ms, refreshed_ms, backoff_ms;
    GPtrArray *paths; /* The config paths that the running cleanup has yet to edit, or NULL if none is running. */
    bool goes_first;  /* The cleanup takes priority over starting the waiting moves. */
    bool has_failed;
    bool is_unfinished; /* The last cleanup has failed, or has left something to edit or to watch. */
};

/* The state of backlog.c. */
struct backlogs {
    GHashTable *trends; /* Maps TOPIC-PARTITION to the struct trend of the last measurement. It may be NULL. */
    int64_t due_ms, began_ms;
};

struct reconciler {
    struct reconciler_config config;
    struct move_limits limits;
    struct move_queue queue;
    struct started_moves started;
    struct throttle_ledger *ledger;
    struct pacer pacer;
    struct cleanup cleanup;
    struct backlogs backlogs;
    GArray *awaited; /* The moves (struct reassignment_entry) that pacer_await_running() has noted. */
    /* The names of the terms (admin/confirm/review.h) that the queued plans had when they were written. */
    GHashTable *reviewed;
    GHashTable *reported; /* The lines that the pacer has already logged for the queued plans. */
    uint64_t skipped;     /* How many waiting moves have been skipped in all. */
};

void reconciler_init(struct reconciler *r, const struct reconciler_config *config);
void reconciler_clear(struct reconciler *r);

/* ---- steps ---- */

enum step_type {
    STEP_WAIT,    /* Wait until `until_ms`, or for an event. */
    STEP_READ,    /* Read the running moves, and call pacer_read(). */
    STEP_START,   /* Start the `items` (struct waiting_move) as a write, and call pacer_started(). */
    STEP_REFRESH, /* Read the running moves and the throttles of other clients, and call throttle_refreshed(). */
    STEP_EDIT,    /* Update the configs of one or more of the first `items` (paths), and call throttle_edited(). */
    STEP_MEASURE, /* Read the sizes of the throttled copies, and call backlog_measured(). */
};

struct step {
    enum step_type type;
    GPtrArray *items; /* The caller gets a reference. */
    int64_t until_ms;
    bool delays_settled; /* `.state/settled` must wait during this STEP_WAIT. It always waits for other steps. */
};

struct step reconciler_next(struct reconciler *r, int64_t now_ms);
/* Returns whether an event has not been processed yet. `.state/settled` must wait for that too. */
bool reconciler_has_news(const struct reconciler *r);

/* ---- events, which may also come during a step ---- */

void reconciler_feed(struct reconciler *r, const struct commit *commit);
/* Retries the failed steps at once. Call it when `.state/settled` is opened, so that its reader does not get an error
 * for a problem that is over. */
void reconciler_retry(struct reconciler *r);

/* ---- writes ---- */

/* Whether a write empties the queue, as a cancellation does. */
enum queue_drop { DROP_NOTHING, DROP_UNLESS_REFUSED, DROP_ALWAYS };

/* The moves that a write cancels, and their throttle as it was before. Afterwards, the mount that has set a rate may
 * already have restored a standing one, which must stay. All members are NULL in any other write. */
struct cancellation {
    GArray *moves;       /* struct reassignment_entry */
    GHashTable *topics;  /* The assignments, as a topic cache. */
    GHashTable *lists;   /* An `all_lists` table (throttle.h). */
    GHashTable *configs; /* Maps the path of each broker's config to its overrides, if they are known. */
    bool is_carried_out; /* Kafka has got the cancels of `moves`, whatever becomes of the write. */
};

/* The changes that reconciler_end_write() applies for one write. The arrays and the set own their items. */
struct move_write {
    GArray *replaced;     /* The partitions (struct reassignment_entry) whose queued move is dropped on success. */
    GArray *sent;         /* The partitions (struct reassignment_entry) whose move starts on success. */
    GPtrArray *added;     /* The moves (struct waiting_move) that are queued on success. */
    GHashTable *reviewed; /* See struct reconciler. */
    enum queue_drop drops;
    struct cancellation cancellation;
    bool in_doubt;      /* The write's moves may still start, although the tree does not show them. */
    GPtrArray *changes; /* The throttle's edits (struct throttle_change) in the write's transaction. */
};

void reconciler_begin_write(struct reconciler *r, struct move_write *w, int64_t now_ms);
/* Applies the write and clears it. */
void reconciler_end_write(struct reconciler *r, struct move_write *w, enum txn_fate fate, int64_t now_ms);
