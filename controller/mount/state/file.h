#pragma once
/* One question about a path of `.state` while it is being answered. */
#include "controller/admin/readers/broker_reads.h"
#include "controller/admin/readers/fetch.h"
#include "controller/admin/readers/series.h"
#include "controller/mount/state/state_core.h"
#include "fs/tree/state_content.h"

struct state_file {
    struct state *state;
    const struct state_question *question;
    struct query *query; /* its failure, if any, is the answer */
    int variant;         /* of the row */

    /* What the path names: NULL or -1 if it does not. */
    const char *topic, *group;
    int32_t partition, broker;
    const char *file; /* the last component of the row's pattern */
    char **names;     /* the `n` components below it */
    guint n;

    GString *text;
    struct state_content content;
    struct bytes *shared_text; /* instead of `text`, to spare a copy; may be NULL */
    struct fetch *fetch;       /* that it has joined; may be NULL */
    bool has_turn;             /* of that fetch */
    struct series_step step;   /* of a row with a sweep */
    /* One read of the cluster can answer several files. The row's function is then called once for each file, and keeps
     * what it has read here, in the query's memory. It is NULL at the first call. */
    void *shared_read;
};

typedef void file_function(struct state_file *f);

void state_file_init(struct state_file *f, struct state *s, const struct state_question *question, struct query *q);
/* Also clears the query. */
void state_file_clear(struct state_file *f);

/* For a sweep: keeps the text, or the failure, as that of this thing, and empties both. */
void keep_swept(struct state_file *f, const char *thing);

/* Waits for a request to the broker of the path. Its response, or NULL after failing the query. */
const void *await_own_broker(struct state_file *f, Request *r);
/* False after failing the query, if that broker returned an error. */
bool check_own_broker(struct state_file *f, int code);

/* Removes the directories that are no topics from a listing of topics, because their files would fail a glob. */
void unlist_bare_topics(struct state_file *f);
