#pragma once
/*
 * Speeds up a program that reads the same file of one group, topic or log after another, as a glob or `ls -l` does.
 * Each such group, topic or log is an item, and the run of reads is a series.
 *
 * The first two items are read singly. The third starts a sweep: one bulk read of all items, which stores the text of
 * each item's file. A stored text answers queries of the same epoch for one second, or until its file has been read. An
 * item without a stored text is read singly.
 *
 * A slow program gains nothing from sweeps, because the texts expire unused. So another sweep starts only if the last
 * one saved more time than it took, or when the single reads since then have taken as long as it did.
 */
#include "controller/admin/readers/query.h"

struct series;

struct all_series *all_series_new(void);
void all_series_free(struct all_series *all);

/* The state of one query while it takes part in a series. */
struct series_step {
    struct series *series; /* NULL if the query takes no part */
    const char *item;
    GHashTable *texts; /* if not NULL, the caller has to do the sweep */
    int64_t began_us;
};

/* Begins a step, after waiting for any running sweep of the same epoch. `kind` names the series. `item` is borrowed. */
struct series_step series_enter(struct query *q, const char *kind, const char *item);
/* During a sweep, stores the text of one item. If the query has failed, it stores and clears the failure instead. */
void series_keep(struct series_step *step, struct query *q, const char *item, const char *text);
void series_end_sweep(struct series_step *step);
/* Appends the stored text of the step's item, or fails the query with the stored failure. If nothing is stored, it
 * returns false: the caller then reads the item singly, and calls series_end_single(). */
bool series_answer(struct series_step *step, struct query *q, GString *out);
void series_end_single(struct series_step *step);
/* Appends the item's stored text and returns true, if the last sweep has left one that is still valid. Does not
 * block. */
bool series_peek(struct query *q, const char *kind, const char *item, GString *out);
/* Discards the item's text once its file has been read, so that the next read asks the cluster again. Does not
 * block. */
void series_discard(struct readers *readers, const char *kind, const char *item);
