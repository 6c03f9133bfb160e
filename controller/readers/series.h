#pragma once
/*
 * A series is a reader who goes from one group, topic or log to the next, as a glob or `ls -l` does. After two things
 * that were read singly, a sweep reads all at once, and keeps one text for each.
 *
 * A text serves until its file has been read, for one second, and only in the sweep's epoch. A thing without a text is
 * read singly. A slow reader gains nothing from sweeps, so the next one comes when the last has paid off, or when
 * single reads have taken as long as it did.
 */
#include "controller/readers/query.h"

struct series;

struct all_series *all_series_new(void);
void all_series_free(struct all_series *all);

/* One question to a series. */
struct series_step {
    struct series *series; /* NULL: it takes no part */
    const char *item;
    GHashTable *texts; /* not NULL: the caller has to sweep */
    int64_t began_us;
};

/* Waits for a sweep that is running. `kind` names the series, and `thing` is borrowed. */
struct series_step series_enter(struct query *q, const char *kind, const char *item);
/* For a sweep: the text of one thing, or instead the failure that it takes out of the query. */
void series_keep(struct series_step *step, struct query *q, const char *item, const char *text);
void series_end_sweep(struct series_step *step);
/* Appends the text of the step's thing, or fails the query as the sweep did. False: read it singly, and then call
 * series_end_single(). */
bool series_answer(struct series_step *step, struct query *q, GString *out);
void series_end_single(struct series_step *step);
/* Appends the thing's text, if the last sweep has one that still serves. Does not block. */
bool series_peek(struct query *q, const char *kind, const char *item, GString *out);
/* The thing's file has been read, so the next question asks the cluster again. Does not block. */
void series_discard(struct readers *readers, const char *kind, const char *item);
