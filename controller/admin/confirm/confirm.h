#pragma once
/*
 * Implements -o confirm and -i, which stop a write until the user has agreed to its effect.
 *
 * A file request is planned with a review (review.h), in which its operations describe what they would do. If the
 * review stops the request, the write is held in `.state/held`. A held write stores the file request, not its plan. A
 * confirmation plans the request again, and fails if a fact that the preview depends on is new or has changed.
 *
 * With -i, the request waits for an answer at the terminal instead (PLAN_ASK). A yes plans it again in the same way.
 */
#include "controller/admin/admin.h"

#define CONFIRM_FILE "/.state/confirm"
#define HELD_DIRECTORY "/.state/held"

/* The callbacks that turn a file request into admin operations. */
struct request_planner {
    void *ctx;
    /* Runs the request's operations, which fill in `review` unless it is NULL. */
    void (*plan)(void *ctx, const struct request *request, struct review *review, struct plan *ret);
    bool (*sensitive)(void *ctx, const char *path); /* Returns whether the path has the flag PATH_SECRET. */
};

/* Plans any request of a mount that has `a->held`. That includes a confirmation, and the removal of a held write. */
void confirm_plan(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret);
