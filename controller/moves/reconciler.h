#pragma once
/*
 * Decides how this mount's moves are carried out. reconciler_next() compares what is wanted (plans and limits) with
 * what the tree shows, and returns the next step. The caller carries the step out and reports the result. A user's
 * write may come between two steps, but never during one. Pure: admin/mover/ has the thread and the requests.
 *
 *   pacer.h            when a waiting move starts, and how long `.state/settled` waits for the plan
 *   move_queue.h       the moves that wait under max_moves
 *   started_moves.h    the moves that this mount has requested
 *   throttle.h         when the throttle's configs are updated, and whose moves share them
 *   backlog.h          whether a throttled copy falls behind
 *   throttle_ledger.h  what the moves need in those configs, and what this mount has put there
 *
 * Nothing of this is stored. A plan that is written again finds the same state in the cluster.
 */
#include "controller/moves/move_queue.h"
#include "controller/moves/started_moves.h"
#include "controller/moves/throttle_rate.h"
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
    bool is_live;   /* The brokers run elsewhere, so copies take time. Hosted brokers copy at once or never. */
    bool is_polled; /* The tree changes only when it is read. */
    /* Gets a line for `.state/errors`. An `err` of 0 makes it a warning. */
    void (*report)(void *ctx, int err, const char *path, const char *text);
    void *ctx;
};

/* The state of pacer.c. It is reset when a plan has to wait and no other does. */
struct pacer {
    bool is_active;      /* A move waits, or `.state/settled` waits for one that did. */
    bool has_news;       /* Something has changed since the last decision. */
    bool is_progressing; /* A move is copying, or a failure may still pass. */
    bool is_blocked;     /* Moves wait although nothing is progressing. */
    int read_err, start_err;
    unsigned failed_starts;
    guint max_batch; /* A refused batch is halved until the refused move is found. 0 means no limit. */
    int64_t read_ms, read_work_ms, started_ms, retry_ms;
    int64_t copying_ms; /* See struct own_moves. */
    int64_t healthy_ms; /* When there was last no failure. */
};

enum throttle_news { NEWS_NONE, NEWS_OF_MOVES, NEWS_URGENT };

/* The state of throttle.c. A cleanup is a STEP_SURVEY and the STEP_EDITs that follow from it. A long one repeats the
 * survey. */
struct cleanup {
    enum throttle_news news;
    int64_t wanted_ms;  /* Since when a cleanup has been needed, or 0. */
    int64_t routine_ms; /* When one is made without any news. */
    int64_t rested_ms;  /* No news is looked at before then. */
    int64_t began_ms, surveyed_ms, backoff_ms;
    GPtrArray *paths; /* The entities that the running cleanup has yet to edit. NULL if none is running. */
    bool goes_first;  /* Waiting moves do not interrupt it. */
    bool has_failed;
    bool is_unfinished; /* The last one has left something to do or to watch. */
};

/* The state of backlog.c. */
struct backlogs {
    GHashTable *trends; /* One for each copy of the last measurement, or NULL. */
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
    GArray *awaited;      /* See pacer_await_running(). It has struct reassignment_entry. */
    GHashTable *reviewed; /* The names of the facts that -o confirm has seen of the waiting moves' plans. */
    GHashTable *reported; /* The lines that the pacer has logged for these plans. */
    uint64_t skipped;     /* How many waiting moves have been skipped in all. */
};

void reconciler_init(struct reconciler *r, const struct reconciler_config *config);
void reconciler_clear(struct reconciler *r);

/* ---- steps ---- */

enum step_type {
    STEP_WAIT,    /* Until `until_ms`, or an event. */
    STEP_READ,    /* Read the running moves, and call pacer_read(). */
    STEP_START,   /* Start the `items` (struct waiting_move) as a write, and call pacer_started(). */
    STEP_SURVEY,  /* Read the running moves and the throttles of other clients, and call throttle_surveyed(). */
    STEP_EDIT,    /* Update the configs of some of the first `items` (paths), and call throttle_edited(). */
    STEP_MEASURE, /* Read the sizes of the throttled copies, and call backlog_measured(). */
};

struct step {
    enum step_type type;
    GPtrArray *items; /* The caller gets a reference. */
    int64_t until_ms;
    bool delays_settled; /* For STEP_WAIT. `.state/settled` waits for any other step. */
};

struct step reconciler_next(struct reconciler *r, int64_t now_ms);
/* Has an event not been looked at yet? `.state/settled` must wait for that too. */
bool reconciler_has_news(const struct reconciler *r);

/* ---- events, which may also come during a step ---- */

void reconciler_feed(struct reconciler *r, const struct commit *commit);
/* `.state/settled` is being opened. Its reader must not fail for trouble that is over, so failed steps are repeated. */
void reconciler_retry(struct reconciler *r);

/* ---- writes ---- */

enum queue_drop { DROP_NOTHING, DROP_UNLESS_REFUSED, DROP_ALWAYS };

/* What a write changes when it ends. The arrays and the set own their items. */
struct move_write {
    GArray *replaced;     /* The partitions (struct reassignment_entry) whose waiting move ends if it succeeds. */
    GPtrArray *added;     /* The moves (struct waiting_move) that wait if it succeeds. */
    GHashTable *reviewed; /* See struct reconciler. */
    enum queue_drop drops;
    bool in_doubt;      /* Its moves may start although the tree does not show them. */
    GPtrArray *changes; /* The throttle's edits (struct throttle_change) in its transaction. */
};

void reconciler_begin_write(struct reconciler *r, struct move_write *w, int64_t now_ms);
/* Applies the write and clears it. */
void reconciler_end_write(struct reconciler *r, struct move_write *w, enum txn_fate fate, int64_t now_ms);
