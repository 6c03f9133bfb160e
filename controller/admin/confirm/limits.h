#pragma once
/*
 * Relates a held reassignment plan to held writes of its limits, `throttle` and `max_moves`. The user agrees to a plan
 * with the limits that its preview shows, so the plan must not run with looser ones. Pure.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum limit { LIMIT_THROTTLE, LIMIT_MAX_MOVES, N_LIMITS };
/* A reassignment plan uses the limits, and a write to `throttle` or `max_moves` sets one. */
enum limits_role { LIMITS_UNRELATED, LIMITS_USED, LIMITS_SET };

/* How a reviewed write uses or sets the limits. A value of 0 means no limit. */
struct review_limits {
    enum limits_role role;
    /* These are for LIMITS_USED. */
    int64_t in_force[N_LIMITS];
    int64_t announced[N_LIMITS]; /* The stricter values that held writes had at the time of the preview. */
    int64_t required[N_LIMITS];  /* The confirmation fails if a limit is looser than this. */
    size_t clause_end;           /* The offset in the review's text after the clause about the limits. */
    /* These are for LIMITS_SET. */
    enum limit which;
    int64_t before, after;
    char word[24]; /* The new value as it was written. */
};

/* Returns whether `limit` allows more than `other`. */
bool limit_is_looser(int64_t limit, int64_t other);
const char *limit_name(enum limit which);

struct review;
/* In these functions, `held` has all held writes (struct held_write), and `plan` may be the review of any write. */

/* Stores in `plan->limits.announced` the value of each held write that tightens a limit. */
void limits_note_held(struct review *plan, const GPtrArray *held);
/* Returns the review's text. For a reassignment plan, the text also names the limits that are held now. */
char *limits_text(const struct review *plan, const GPtrArray *held);
/* Returns a text that lists the new or lower limits that are still held and would apply to the plan, or NULL. */
char *limits_still_held(const struct review *plan, const GPtrArray *held);
/* Returns the loosest value of a limit with which the plan may be confirmed. The caller must not enforce that value if
 * the same write to `.state/confirm` has also confirmed a change of the limit. */
int64_t limits_required(const struct review *plan, const GPtrArray *held, enum limit which);
/* Returns the index of the write in `due` that a confirmation applies next. That is the oldest, except that new and
 * lower limits go before any plan. */
guint limits_next_write(const GPtrArray *due);
