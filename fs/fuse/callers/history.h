#pragma once
/*
 * What each process has done lately. For each type of operation and each path, it has the latest one that a rule may
 * need. An entry ends:
 *
 *   - after HISTORY_RECENT_MS, unless it is lasting;
 *   - with its process;
 *   - with its topic, and when a topic of that name is created;
 *   - when the history is full, oldest first.
 *
 * One user's callers that cannot be identified count as one process, and get no lasting entry.
 *
 * Pure. The caller provides the lock.
 */
#include "fs/fuse/callers/operation.h"
#include "fs/fuse/callers/programs.h"

enum { HISTORY_RECENT_MS = 5000, HISTORY_MAX_ENTRIES = 100000, HISTORY_MAX_BYTES = 128 << 20 };

enum outcome {
    OUTCOME_VOID, /* It was refused, or has no effect any more. */
    OUTCOME_DONE,
    OUTCOME_HELD,      /* The policy keeps the request. For a write, a person may also have declined it. */
    OUTCOME_STALE,     /* It was refused, because another client had changed the file. */
    OUTCOME_CONSUMED,  /* The cluster has acted on the new znode, and has removed it. */
    OUTCOME_PRETENDED, /* The process was told that its removal has succeeded, but the file stays. */
};

struct history_entry {
    enum operation_type type;
    char *path;
    enum outcome outcome;
    bool is_lasting;
    struct bytes *value; /* what the file had; see history_set_value() */
    uint64_t ino, handle;
    bool bars_removal; /* of a write */
    uint64_t topic;    /* history_add() sets the present one. */

    /* ---- set by history.c ---- */
    struct process_history *process;
    int64_t at_ms;
    GList link;
};

enum recursion { RECURSION_UNCHECKED, RECURSION_NOT_SEEN, RECURSION_SEEN };

/* A command line can name thousands of files, so it is parsed once. */
struct command {
    char *program;
    GHashTable *names; /* the set of the last components of the arguments */
    bool is_git_update;
};

struct process_history {
    enum recursion recursion; /* whether it removes the whole mount */

    /* ---- set by history.c ---- */
    int64_t key;
    uint64_t started;
    struct command command;
    GHashTable *entries; /* a set of struct history_entry */
    int64_t active_ms, verified_ms;
};

struct history;

struct history *history_new(const struct mount_facts *mount, bool (*has_ended)(pid_t process));
void history_free(struct history *h);
/* Sets the monotonic time for the calls that follow, and frees what has ended. */
void history_set_time(struct history *h, int64_t now_ms);

/* ---- the caller of an operation ---- */

/* Returns NULL if the history has nothing about it. */
struct process_history *history_find_process(struct history *h, struct operation *op);
struct process_history *history_process(struct history *h, struct operation *op);
const struct command *history_command(struct history *h, struct operation *op);

/* ---- entries; a pointer is valid until the next history_set_time() ---- */

/* Returns the caller's entry, or NULL. */
struct history_entry *history_find(struct history *h, struct operation *op, enum operation_type type, const char *path);
/* Returns the caller's entry with the present time. It keeps its other members if it has not ended. */
struct history_entry *history_add(struct history *h, struct operation *op, enum operation_type type, const char *path);
/* Takes a reference. The value may be NULL. */
void history_set_value(struct history *h, struct history_entry *e, struct bytes *value);
int64_t history_age_ms(const struct history *h, const struct history_entry *e);
