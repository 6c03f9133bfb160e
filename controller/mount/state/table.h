#pragma once
/* The one list of what `.state` holds. Listings and `.state/README` come from it. */
#include "controller/remote/bootstrap/scope.h"
#include "controller/mount/state/views.h"

/* What a row needs. Without it, the file does not exist. */
enum {
    NEEDS_BROKERS = 1 << 0, /* hosted or remote */
    NEEDS_HOSTED = 1 << 1,
    NEEDS_REMOTE = 1 << 2,
    NEEDS_KRAFT = 1 << 3,
    NEEDS_UNDO = 1 << 4,
    NEEDS_READY = 1 << 5,   /* the start is done */
    NEEDS_TOPIC = 1 << 6,   /* T is more than a delete marker */
    NEEDS_RUNNING = 1 << 7, /* B is not fenced; otherwise the row is not listed, and fails */
    NEEDS_CONFIRM = 1 << 8,
};

/* Beside enum scope_part: the assignment and the partition states of topic T. */
enum { SCOPE_ITS_TOPIC = SCOPE_ALL + 1 };
/* The cheapest scope that tells the brokers and the kind of the cluster. */
enum { SCOPE_LEAST = SCOPE_OFFSETS_TOPIC };

struct state_row {
    /* T, P, B and G stand for a topic, a partition, a broker and a group. A row that ends with one of them and a slash
     * is the directory of that thing. The other directories follow from the rows below them. */
    const char *pattern;
    const char *summary;
    /* A file appends to the query's text. A directory only fails if it does not exist. NULL: fs/ serves the row. */
    file_function *read;
    /* These two apply to remote brokers. `reads_all` says that `read` reads the whole cluster, and so must queue
     * (readers/fetch.h); the pattern may then have no placeholder but B. `sweep` reads the file of all groups, topics
     * or logs at once, and calls keep_swept() for each (readers/series.h). */
    bool reads_all;
    file_function *sweep;
    bool sweeps_hosted; /* `sweep` also applies to hosted brokers, because `read` reads all groups. */
    /* With `reads_all`: the variants that the first stat after a listing reads together (listed.h). Ends with -1. */
    const int *listed_with;
    unsigned needs;
    /* The parts of a kafka:// tree that --cat reads for it, and that it waits for after the start of --run (enum
     * scope_part); 0: all. tests/e2e/program/cat.bats compares each file with that of a mount. */
    unsigned scope;
    bool reports_outage; /* It does not fail if no broker responds to the first reading of those parts. */
    int variant;         /* for a function that serves several rows */
    bool tells_health;   /* from the tree, so it is wrong as soon as the tree stops following the cluster */
    file_function *list; /* of a directory: sets the query's content to the names that its last component can have */
    /* The form of the paths below the pattern, if `read` answers for all of them by setting the query's content. */
    const char *below;
    /* On remote brokers, its stat does not read it, so that `ls -l .state` waits for no broker. */
    bool is_unsized;
    /* No listing shows it, and no stat reads it, so one user's stat cannot leave its content for another's read. */
    bool is_unlisted;
    /* fs/ lists it, and asks for its content only to show progress (fs/fuse/terminal/progress.h). */
    bool is_served_by_fs;
    bool has_operation;      /* its row in namespace/paths.c plans a write to it */
    file_function *write;    /* instead, for a switch of a hosted broker */
    bool planned;            /* instead: admin/confirm/confirm.c plans it */
    const struct view *view; /* of a table, which gets a row in `views/` from it */
};

/* Returns all rows, including those of the views. A row without a pattern ends them. */
const struct state_row *state_rows(void);
