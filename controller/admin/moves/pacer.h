#pragma once
/*
 * Enforces `.state/admin/max_moves`. A write starts as many moves of its plan as the limit allows, and queues the
 * others (move_queue.h). The pacer starts those as earlier ones end. Pure.
 */
#include "controller/admin/moves/reconciler.h"

/* Call it after the queue or the limit has changed. */
void pacer_wake(struct reconciler *r, int64_t now_ms);
/* Makes `.state/settled` wait until the assignments show the end of the moves that run now. */
void pacer_await_running(struct reconciler *r, int64_t now_ms);
/* Returns STEP_READ, STEP_START or STEP_WAIT. */
struct step pacer_next(struct reconciler *r, int64_t now_ms);
/* Returns the time until which a cleanup should be put off, or 0. The moves that have just started may turn out to be
 * small, so that more can start before then. */
int64_t pacer_busy_until(const struct reconciler *r);
/* Returns the errno of a lasting failure to start the waiting moves, or 0. */
int pacer_failure(const struct reconciler *r);
/* Returns a line that names the moves which wait for a broker that is down, or NULL if none does. The caller frees it.
 * `.state/settled` does not wait for these, so its reader could otherwise think that they have ended. */
char *pacer_dead_brokers(const struct reconciler *r, int64_t now_ms);
/* Returns the slots (move_queue.h) that this mount's running moves leave free. */
struct slots pacer_slots(const struct reconciler *r, int64_t now_ms);

struct read_result {
    int err;
    int64_t work_ms; /* How long the broker worked on the read. */
};
/* Takes the result of a STEP_READ. */
void pacer_read(struct reconciler *r, struct read_result result, int64_t now_ms);

enum start_outcome {
    START_DONE,
    START_REFUSED,  /* At least one of the moves would be refused again. */
    START_FAILED,   /* The failure may be temporary. */
    START_CONFLICT, /* The hosted controller has changed the plan's znode meanwhile. */
};
struct start_result {
    enum start_outcome outcome;
    int err;
    const char *text;             /* The reason for a failure, or else warnings, one on each line. It may be NULL. */
    const char *const *why_stale; /* For each move, why it was left out, or NULL. */
};
/* Takes the result of a STEP_START. */
void pacer_started(struct reconciler *r, const GPtrArray *moves, const struct start_result *result, int64_t now_ms);
