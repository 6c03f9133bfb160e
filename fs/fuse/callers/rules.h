#pragma once
/* The rules that infer what a caller means from its operation and its history. fs/README.md explains each one. Pure. */
#include "fs/fuse/callers/history.h"

enum ruling_type {
    RULING_GO_ON,
    RULING_REFUSE,
    RULING_RESTORE,      /* Removed files get their old values back before the call fails. */
    RULING_REMOVE_FIRST, /* A removal that was only pretended is carried out before the open. */

    RULING_PRETEND_DONE,       /* The operation succeeds without an effect. */
    RULING_PRETEND_IF_REFUSED, /* If a guard refuses the removal, it succeeds with a warning, and the file stays. */
    RULING_PRETEND_ABSENT,     /* The lookup finds nothing, and the kernel may not cache that. */
    RULING_PRETEND_FILE,       /* The lookup finds an empty file, or an empty directory. */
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
    GPtrArray *paths; /* the files to restore for a failed change, its own first; to be freed */

    /* ---- how the operation goes on ---- */
    int flags;          /* in place of those of open(2) */
    bool is_copy;       /* CONTEXT_COPY */
    unsigned recursion; /* request.recursion */
};

struct ruling rules_judge(struct history *h, struct operation *op);
/* Adds a finished change to the history. */
void rules_note(struct history *h, struct operation *op, enum outcome outcome);

/* Returns whether the caller's command line names the file. */
bool rules_names_file(struct history *h, struct operation *op);
/* Returns whether the caller writes the file as a part of a whole tree (request.in_saved_tree). */
bool rules_copies_saved_tree(struct history *h, struct operation *op);

/* Returns what has become of the caller's removal of the file, and REMOVAL_NONE if there was no recent one. */
enum removal_state rules_removal(struct history *h, struct operation *op);

struct removed_file {
    struct bytes *value; /* a reference; NULL if the removal is held */
    uint64_t topic;
};
/* For a path of RULING_RESTORE. Returns true, once, if its removal is to be undone now. */
bool rules_take_removal(struct history *h, struct operation *op, const char *path, struct removed_file *ret);
