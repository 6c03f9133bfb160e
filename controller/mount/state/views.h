#pragma once
/* How `views/NAME` shows `tables/NAME` to people. Each table has one struct view in its row of table.c. */
#include "controller/mount/state/file.h"

enum column_type {
    COLUMN_END,
    COLUMN_TEXT,
    COLUMN_VERBATIM, /* `-` is a value, and does not mean unknown */
    COLUMN_LEADER,   /* -1 means none */
    COLUMN_COUNT,
    COLUMN_SIZE,
    COLUMN_TIME,
    /* These two have no field in the table, and are computed from the two before them. */
    COLUMN_USED,     /* after the free and the total bytes */
    COLUMN_PROGRESS, /* after the copied and the total bytes */
};

enum { MAX_COLUMNS = 6 };

struct view {
    const char *headers; /* as sheet_new() takes them */
    enum column_type types[MAX_COLUMNS + 1];
    const char *if_empty;
    const char *details;     /* where to go from here; may be NULL */
    const char *why_unknown; /* for a `-` that the table does not explain with a warning; may be NULL */
    /* The columns, as bits, in which the table has `-` without a warning for a value that does not exist. */
    unsigned optional;
    file_function *read; /* gives the rows instead of the table's function; may be NULL */
    const char *summary; /* One view stands for all in `.state/README`, with this text. It is listed first. */
};
