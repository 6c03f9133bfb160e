#pragma once
/*
 * A review describes what one request would do. The request's operations fill it in, and confirm.h uses it to decide
 * whether to hold the request. Pure.
 *
 * Its text is the preview that the user sees, and consists of clauses separated by semicolons.
 *
 * A "term" is a named fact that the preview depends on, such as a key's old value. The cluster can change while a write
 * is held, so a confirmation reviews the request again. It fails if the new review has a term that is new or different.
 *
 * A "claim" names something that the request writes. A newer write discards the held writes whose claims overlap its
 * own.
 *
 * A "series" is a group of similar writes, such as the creation of one topic after another. Under -i, the answer `a`
 * approves the rest of the series.
 */
#include <glib.h>
#include <stdbool.h>
#include <sys/types.h>
#include "controller/admin/confirm/limits.h"

enum confirm_mode { CONFIRM_NONE, CONFIRM_LOSSES, CONFIRM_ALL };

/* A text names at most this many partitions, and counts the rest. */
enum { REVIEW_MAX_PARTITIONS = 5 };

struct review {
    enum confirm_mode mode;         /* With CONFIRM_NONE, the review is filled in, but the write is never held. */
    const struct review *confirmed; /* The review that the user has agreed to, or NULL if the request is new. */
    uid_t confirmer;

    GString *text;
    GArray *line_ends;   /* The offsets (size_t) of the semicolons at which a prompt begins a new line. */
    GHashTable *clauses; /* The set of the clauses in `text`. */
    GPtrArray *warnings; /* The warnings (char *) that are not in `text` yet. */
    /* `changes` means that the request changes something. `takes` means that it takes something away, or may do so. */
    bool changes, takes;
    bool is_risky;               /* The request can harm clients, which is no reason to hold it. --diff shows this. */
    GHashTable *terms;           /* Maps the name of each term to a digest of its facts. */
    GHashTable *entities, *keys; /* The claimed entities, and the claimed keys as "ENTITY\nKEY". */
    char *pinned;                /* The value to hold instead of the request's own, or NULL. */
    char *doubt;                 /* Why a part of the effect is unknown, or NULL. */
    unsigned operations;         /* How many operations have contributed to the review. */
    char *series, *sequel;       /* See review_series(). A request with several operations is in no series. */
    bool always_asks;            /* The answer `a` of -i never approves the request, even if `series` is set. */
    struct review_limits limits;
    bool stopped; /* review_holds() has returned true. */
};

void review_init(struct review *r, enum confirm_mode mode);
void review_clear(struct review *r);

/* Notes that the request writes this key of an entity, even if the value stays the same. A NULL `key` claims the whole
 * entity. */
void review_claim(struct review *r, const char *entity, const char *key);
/* Adds a fact to the term `name`. A confirmation fails if the term is new or different by then. That error shows
 * `name`, but never the fact. `r` may be NULL. */
void review_bind(struct review *r, const char *name, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* These two add a clause to the text, which must contain no secret. CONFIRM_ALL holds a write that has a change or a
 * loss, and CONFIRM_LOSSES only one that has a loss. */
void review_change(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
void review_loss(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Saves a warning, and marks the request as risky. */
void review_risk(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Adds a clause at the start of the text, for the overall effect and its totals. It is no reason to hold the write. */
void review_lead(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Appends a clause that sums up the others. It is no reason to hold the write. */
void review_result(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Like review_result(), but a prompt of -i shows the clause on a new line. The clause cannot be the first one, and
 * review_lead() must not be called after it. */
void review_line(struct review *r, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Saves a plan's warnings for review_tell_warnings(). `lines` may be NULL. Warnings are not terms, and are no reason to
 * hold the write. */
void review_keep_warnings(struct review *r, const char *lines);
/* Sets a value to hold instead of the written one, in a form whose meaning cannot change, such as a number for
 * `latest`. */
void review_pin(struct review *r, const char *value);
/* Notes why a part of the effect is unknown, and keeps only the first reason. If a confirmation fails with a reason
 * that the preview did not have, the write stays held, because a term may differ only for lack of a response. */
void review_doubt(struct review *r, const char *why);

/* Puts the write in a series, or in none if `series` is NULL. An answer that approves this series also approves the
 * series `sequel`, which may be NULL. */
void review_series(struct review *r, const char *series, const char *sequel);
/* Returns the series of the writes that add partitions to the topic. The caller frees it. */
char *review_partition_series(const char *topic);
/* Formats partition names (char *) like "a-0, a-1 and 7 more", with at most `max` names. The caller frees the
 * result. */
char *review_partitions(const GPtrArray *names, guint max);

/* Returns whether the user may see this review: the request is new, and the mode can hold it. `r` may be NULL. */
bool review_is_preview(const struct review *r);
/* Returns whether to stop the write: a new write is then held, and a confirmation fails. Nothing else decides this. A
 * write that is `refused` anyway is not held. Once the result is true it stays true, because an operation has then been
 * skipped. */
bool review_holds(struct review *r, bool refused);
/* Returns whether a new write is about to be held. The cluster should then validate it first. */
bool review_is_about_to_hold(const struct review *r);
/* Returns the name of a term of `r` that `other` lacks or has with other facts, or NULL if there is none. Of several,
 * it returns the first in byte order. */
const char *review_new_term(const struct review *r, const struct review *other);
/* Returns whether the review has a term of this name. `r` may be NULL. */
bool review_has_term(const struct review *r, const char *name);
/* Returns whether both have the same terms. */
bool review_same(const struct review *a, const struct review *b);
/* Returns whether both claim the same key, or one claims all of an entity that the other writes to. */
bool review_overlaps(const struct review *a, const struct review *b);
/* Appends the saved warnings to the text, except those that it already has. */
void review_tell_warnings(struct review *r);
/* Appends the lines of a prompt of -i: `effect`, which is the finished text, and then each saved warning. */
void review_append_question(const struct review *r, const char *effect, GString *out);
/* Returns an estimate of the review's memory use in bytes. */
size_t review_size(const struct review *r);
