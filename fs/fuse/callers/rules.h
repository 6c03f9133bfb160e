#pragma once
/* The rules that infer what a caller means from its operation and its history. fs/README.md explains each one. Pure. */
#include "fs/fuse/callers/history.h"

enum ruling_type {
    RULING_GO_ON,
    RULING_REFUSE,

    RULING_PRETEND_DONE,   /* The operation succeeds without an effect. */
    RULING_PRETEND_ABSENT, /* The lookup finds nothing, and the kernel may not cache that. */
    RULING_PRETEND_FILE,   /* The lookup finds an empty file, or an empty directory. */
    RULING_PRETEND_DIRECTORY,
    RULING_PRETEND_TEMPORARY, /* The new name becomes a private file, which is about to be renamed. */
    RULING_PRETEND_BACKUP,    /* The same, but for a backup. After a rename, the source stays. */
};

struct ruling {
    enum ruling_type type;
    int err;
    /* A line for `.state/errors`, about the path `subject`. Any ruling can have one. A refusal has none if its caller
     * goes on and succeeds. To be freed. */
    char *reason;
    const char *subject;
    bool is_quiet; /* The terminal does not get the line. */

    /* ---- how the operation goes on ---- */
    int flags;               /* in place of those of open(2) */
    bool is_copy;            /* CONTEXT_COPY */
    unsigned recursion;      /* request.recursion */
    bool begins_replacement; /* as in struct request */
};

struct ruling rules_judge(struct history *h, struct operation *op);
/* Adds a finished change to the history. */
void rules_note(struct history *h, struct operation *op, enum outcome outcome);

/* Returns whether the caller's command line names the file. */
bool rules_names_file(struct history *h, struct operation *op);
/* Returns whether the caller writes the file as a part of a whole tree (request.in_saved_tree). */
bool rules_copies_saved_tree(struct history *h, struct operation *op);
/* Returns whether the caller has just removed the file (PATH_SETTINGS), and has not written it since. */
bool rules_replaces_removed_file(struct history *h, struct operation *op);
