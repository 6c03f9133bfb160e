#pragma once
/*
 * `.state/admin/max_moves`. A write starts as many moves of its plan as the limit allows, and queues the others. The
 * pacer starts those as earlier ones end. Pure.
 */
#include "controller/moves/reconciler.h"

/* The queue or the limit has changed. */
void pacer_wake(struct reconciler *r, int64_t now_ms);
/* Makes `.state/settled` wait until the assignments show the end of the moves that run now. */
void pacer_await_running(struct reconciler *r, int64_t now_ms);
/* Returns STEP_READ, STEP_START or STEP_WAIT. */
struct step pacer_next(struct reconciler *r, int64_t now_ms);
/* Until then, the moves that have just started may turn out to be small, so that more can start. */
int64_t pacer_busy_until(const struct reconciler *r);
/* The errno of a lasting failure to start the waiting moves, or 0. */
int pacer_failure(const struct reconciler *r);
/* For a reader of `.state/settled`, who may take its return for the end of the moves. */
void pacer_warn_of_dead_brokers(const struct reconciler *r, int64_t now_ms);
/* The places that this mount's running moves leave free. */
struct places pacer_places(const struct reconciler *r, int64_t now_ms);

struct read_result {
    int err;
    int64_t work_ms; /* What the reading has cost the broker. */
};
void pacer_read(struct reconciler *r, struct read_result result, int64_t now_ms);

enum start_outcome {
    START_DONE,
    START_REFUSED,  /* The refusal would be repeated for at least one of the moves. */
    START_FAILED,   /* The failure may pass. */
    START_CONFLICT, /* The hosted controller has changed the plan's znode meanwhile. */
};
struct start_result {
    enum start_outcome outcome;
    int err;
    const char *text;             /* The reason, or the lines of the warnings. It may be NULL. */
    const char *const *why_stale; /* For each move: NULL, or why it was left out. */
};
void pacer_started(struct reconciler *r, const GPtrArray *moves, const struct start_result *result, int64_t now_ms);
