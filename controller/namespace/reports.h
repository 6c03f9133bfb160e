#pragma once
/* The views that are computed from the whole tree, for worker_new(). `view` is the struct state_view. */
#include <glib.h>

#define STATE_PLANS "/.state/plans"

/* Reads of `.state/check`. */
void reports_answer_check(void *view, GPtrArray *questions);
/* Everything below STATE_PLANS. */
void reports_answer_plans(void *view, GPtrArray *questions);
