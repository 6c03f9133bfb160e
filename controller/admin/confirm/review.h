#pragma once
/* What one request would do, as its operations tell it for -o confirm (confirm.h). Pure. */
#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>
#include "controller/admin/confirm/limits.h"

enum confirm_mode { CONFIRM_NONE, CONFIRM_LOSSES, CONFIRM_ALL };

/* A text names at most so many partitions, and counts the rest. */
enum { REVIEW_MAX_PARTITIONS = 5 };

struct review {
    enum confirm_mode mode;         /* With CONFIRM_NONE it holds nothing, and only collects what it is told. */
    const struct review *confirmed; /* the review that the user has seen; NULL: the request is new */
    uid_t confirmer;

    GString *text;
    GHashTable *clauses; /* the set of those of the text */
    GPtrArray *warnings; /* char*: those that the text lacks so far */
    bool changes, takes; /* it changes something; it takes something away, or that is unknown */
    GHashTable *terms;   /* name -> digest of the facts that the text rests on */
    GHashTable *entities, *keys;
    char *pinned;          /* held instead of the request's value; may be NULL */
    char *doubt;           /* why some of its effect is unknown; NULL: none is */
    unsigned operations;   /* how many have told it something */
    char *series, *sequel; /* as in struct prompt; they count only for a single operation */
    struct review_limits limits;
    bool stopped; /* review_holds() has said yes */
};

void review_init(struct review *r, enum confirm_mode mode);
void review_clear(struct review *r);

/* ---- what an operation tells ---- */

/* It writes this key of an entity, even if the value stays. `key` NULL: the whole entity. */
void review_claim(struct review *r, const char *entity, const char *key);
/* A confirmation fails if this fact is new or different then. `name` is shown in that error; the fact never is. */
void review_bind(struct review *r, const char *name, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* Each adds a clause to the text, which must hold no secret. */
void review_change(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
void review_loss(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* The effect and its totals, as the first clause. It is no reason to hold the write. */
void review_lead(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* A clause that sums the others up. It is no reason to hold the write. */
void review_result(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Keeps the warnings of a plan (lines; may be NULL) for the text. They are no reason to hold the write, and no terms.
 */
void review_keep_warnings(struct review *r, const char *lines);
/* The same write in words whose meaning cannot change, such as a number for `latest`. */
void review_pin(struct review *r, const char *value);
/* A term may be new only because the cluster has not answered. The first reason is kept. */
void review_doubt(struct review *r, const char *why);

/* The write repeats others with the same `series`, which may be NULL. The same answer covers those of `sequel`. */
void review_series(struct review *r, const char *series, const char *sequel);
/* The series of the writes that add partitions to the topic. To be freed. */
char *review_partition_series(const char *topic);
/* Partitions (char*) for the text: "a-0, a-1 and 7 more", with at most `max` names. To be freed. */
char *review_partitions(const GPtrArray *names, guint max);

/* ---- the verdict ---- */

/* Is the request new, so that the user may get to see this review? `r` may be NULL. */
bool review_is_preview(const struct review *r);
/* Is the write held, or does its confirmation fail? Nothing else decides that. A write that is `refused` anyway is not
 * held. Once it has said yes, it goes on saying so, because an operation has been left out. */
bool review_holds(struct review *r, bool refused);
/* Is a new write about to be held? Then the cluster should validate it first. */
bool review_needs_rehearsal(const struct review *r);
/* The first name, in byte order, of a term that `other` lacks or has differently. NULL: there is none. */
const char *review_new_term(const struct review *r, const struct review *other);
/* Does the review have a term of this name? `r` may be NULL. */
bool review_has_term(const struct review *r, const char *name);
bool review_same(const struct review *a, const struct review *b);
/* Do both write the same key, or one of them the whole entity? */
bool review_overlaps(const struct review *a, const struct review *b);
/* Completes the text with the warnings that it does not have yet. */
void review_tell_warnings(struct review *r);
/* An estimate of its memory. */
size_t review_size(const struct review *r);
