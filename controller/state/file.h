#pragma once
/* One question about a path of `.state` while it is being answered. */
#include "controller/readers/query.h"
#include "controller/state/state_core.h"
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
};

typedef void file_function(struct state_file *f);

void state_file_init(struct state_file *f, struct state *s, const struct state_question *question, struct query *q);
void state_file_clear(struct state_file *f);

/* A request to the broker of the path. Its response, or NULL after failing the query. */
const void *ask_own_broker(struct state_file *f, Request *r);
/* False after failing the query, if that broker returned an error. */
bool check_own_broker(struct state_file *f, int code);
