#pragma once
/*
 * -o confirm. A request is planned with a review, in which its operations say what they would do. If that stops it, the
 * request itself is kept. A confirmation plans it again, and lets it through only if the new review has no new term.
 *
 * With -i, the request waits for an answer instead (PLAN_ASK). A yes plans it again in the same way.
 */
#include "controller/admin/admin.h"

#define CONFIRM_FILE "/.state/confirm"
#define HELD_DIRECTORY "/.state/held"

/* What requests mean. */
struct request_planner {
    void *ctx;
    /* Runs the request's operations in a write context with this review, which may be NULL. */
    void (*plan)(void *ctx, const struct request *request, struct review *review, struct plan *ret);
    bool (*sensitive)(void *ctx, const char *path); /* as in struct policy */
};

/* Plans any request of a mount that has `a->held`, also a confirmation or the removal of a held write. */
void confirm_plan(
        const struct admin *a, const struct request_planner *planner, const struct request *request, struct plan *ret);
