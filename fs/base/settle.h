#pragma once
/*
 * The barrier behind `.state/settled`: is everything that follows from earlier changes done?
 *
 * Work carries the generation of its cause: a client's request takes the current one, and every event, transaction,
 * request, disk job and kernel notice that follows from it takes the same. Opening `settled` starts a new generation;
 * its read returns when no piece of work of an older one is outstanding. So it ends even while others keep the system
 * busy. A cause is released only after its consequences are held. All functions may be called by any thread.
 */
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>

typedef uint64_t gen_t;
struct settle;

struct settle *settle_new(void);
void settle_free(struct settle *s);

/* Work from outside arrives: holds the current generation and returns it. */
gen_t settle_hold_now(struct settle *s);
/* One more piece of work of generation `gen`, which the caller knows to be held now. */
void settle_hold(struct settle *s, gen_t gen);
void settle_release(struct settle *s, gen_t gen);
/* Some work takes over what earlier changes have left to do, as a new controller does. Their waits must then cover it.
 * This holds and returns the oldest generation whose work is neither background nor overdue, or else the current one.
 */
gen_t settle_hold_oldest(struct settle *s);

/* Starts a new generation; the wait is for all that is older than the value returned. */
gen_t settle_begin(struct settle *s);
/* Calls `settled(arg)` once, as soon as nothing older than `bound` is held: at once on the caller's thread, or later on
 * the thread of the last release; it must not block. */
struct settle_waiter;
struct settle_waiter *settle_wait(struct settle *s, gen_t bound, void (*settled)(void *arg), void *arg);
/* Takes a waiter back. True: it will not be called any more. False: it has been, or is being, called. Either way the
 * waiter is gone afterwards; call exactly once for each settle_wait(), also after `settled`. */
int settle_cancel(struct settle *s, struct settle_waiter *w);

/*
 * A change waits behind the same barrier. Only `settled` waits for these two kinds of work:
 *
 *   - Background work, which can take any time or may need the change's reply, such as a move on a live cluster.
 *   - Overdue work, which has made no progress for OVERDUE_MS.
 */
enum { OVERDUE_MS = 10000 };

/* Returns the value with which background work of `gen` is held and released. It is valid for nothing else, so the
 * consequences of background work are ordinary work again. */
gen_t settle_background(gen_t gen);
/* Like settle_hold_now(), for background work. It returns the plain generation. */
gen_t settle_hold_background_now(struct settle *s);
/* Returns whether a change of generation `own`, which waits for the work older than `bound`, may return. */
bool settle_change_is_done(struct settle *s, gen_t own, gen_t bound);
/* Posts the semaphore whenever a release may have made that true. NULL stops it. */
void settle_post_progress_to(struct settle *s, sem_t *progress);
/* Returns a number that grows whenever work older than `bound` gets further. Each release counts as progress. */
uint64_t settle_progress(struct settle *s, gen_t bound);
/* Reports progress within one long piece of work. `gen` need not be held. */
void settle_note_progress(struct settle *s, gen_t gen);
/* Makes each generation that has work now overdue, until that work is done. */
void settle_mark_overdue(struct settle *s);
/* Blocks until the work that has begun is done, except for background work, such as the caller's own read of `.state`.
 * Returns false after a timeout. */
bool settle_await_foreground(struct settle *s, int seconds);
