#pragma once
/*
 * How the limits of moves tie held writes together. A plan is agreed to with the limits that its line shows, so it must
 * not run with looser ones. Pure.
 */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

enum limit { LIMIT_THROTTLE, LIMIT_MAX_MOVES, N_LIMITS };
enum limits_role { LIMITS_UNRELATED, LIMITS_USED, LIMITS_SET };

/* A part of a review. A value of 0 means no limit. */
struct review_limits {
    enum limits_role role;
    /* A plan has these. */
    int64_t in_force[N_LIMITS];
    int64_t announced[N_LIMITS]; /* The stricter values that were held when its line was made. */
    int64_t required[N_LIMITS];  /* Its confirmation fails with looser values than these. */
    size_t clause_end;           /* Where its text has named the limits. */
    /* A write to a limit has these. */
    enum limit which;
    int64_t before, after;
    char word[24]; /* The new value as it was written. */
};

/* Does `limit` allow more than `other`? */
bool limit_is_looser(int64_t limit, int64_t other);
const char *limit_name(enum limit which);

struct review;
/* In these functions, `held` has all held writes (struct held_write), and `plan` may be the review of any write. */

/* Sets `announced`. */
void limits_note_held(struct review *plan, const GPtrArray *held);
/* Returns the review's text. That of a plan names the limits that are held now. */
char *limits_text(const struct review *plan, const GPtrArray *held);
/* Returns the new or lower limits that are still held and would apply to the plan, or NULL. */
char *limits_still_held(const struct review *plan, const GPtrArray *held);
/* Returns what a confirmation of the plan requires of a limit that the same confirmation has not changed. */
int64_t limits_required(const struct review *plan, const GPtrArray *held, enum limit which);
/* Returns the index of the write that a confirmation applies next. New and lower limits go before any plan. */
guint limits_next_write(const GPtrArray *due);
