#pragma once
/*
 * What each process has done lately. For each type of operation and each path, it has the latest one that a rule may
 * need. An entry ends:
 *
 *   - after HISTORY_RECENT_MS, unless it is lasting or REMOVAL_KEPT;
 *   - with its process;
 *   - with its topic, and when a topic of that name is created;
 *   - when the history is full, oldest first.
 *
 * Each process has a clock of its own, which stands still while it waits for a change. So a slow cluster, or a question
 * of -i, does not use the time up. Its threads can keep that clock stopped for ever, so it also has a real clock, which
 * stands still only while it waits at a question. One user's callers that cannot be identified count as one process,
 * and get no lasting entry.
 *
 * Pure. The caller provides the lock.
 */
#include "fs/fuse/callers/operation.h"
#include "fs/fuse/callers/programs.h"
#include "fs/fuse/callers/removal.h"

enum { HISTORY_RECENT_MS = 5000, HISTORY_MAX_ENTRIES = 100000, HISTORY_MAX_BYTES = 128 << 20 };

enum outcome {
    OUTCOME_VOID, /* It was refused, or has no effect any more. */
    OUTCOME_DONE,
    OUTCOME_HELD,     /* The policy keeps the request. For a write, a person may also have declined it. */
    OUTCOME_STALE,    /* It was refused, because another client had changed the file. */
    OUTCOME_CONSUMED, /* The cluster has acted on the new znode, and has removed it. */
};

struct history_entry {
    enum operation_type type;
    char *path;
    enum outcome outcome; /* of a write or a creation */
    bool is_lasting;
    struct bytes *value; /* what the file had; see history_set_value() */
    uint64_t ino, handle;
    bool bars_removal; /* of a write */
    pid_t thread;      /* of a restored removal: the thread that has failed */
    uint64_t changes;  /* the number of changes that its process had made by then */
    uint64_t topic;    /* history_add() sets the present one. */

    /* ---- set by history.c ---- */
    struct process_history *process;
    int64_t at_ms;            /* on the clock of the process */
    int64_t real_at_ms;       /* on its real clock */
    enum removal_state state; /* of an unlink */
    GList link;
};

struct thread_history {
    unsigned lookups;     /* of files that the cluster keeps, since the thread last created or removed one */
    uint64_t refused_ino; /* Its last exclusive creation has failed, because this file exists. */
    uint64_t last_change; /* the value of `changes` in its process after that change */
};

enum recursion { RECURSION_UNCHECKED, RECURSION_NOT_SEEN, RECURSION_SEEN };

/* A command line can name thousands of files, so it is parsed once. */
struct command {
    char *program;
    GHashTable *names; /* the set of the last components of the arguments */
    enum git_command git;
};

struct process_history {
    enum recursion recursion; /* whether it removes the whole mount */
    bool touches_first;       /* It has tried to touch a delete marker before it created one. */
    uint64_t changes;

    /* ---- set by history.c ---- */
    int64_t key;
    uint64_t started;
    struct command command;
    GHashTable *entries; /* a set of struct history_entry */
    GHashTable *threads; /* thread id -> struct thread_history */
    unsigned waits, questions;
    int64_t clock_ms, real_clock_ms; /* the times on its clocks at `active_ms` */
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
struct thread_history *history_thread(struct history *h, struct operation *op);
const struct command *history_command(struct history *h, struct operation *op);
/* Between these two calls, the clock of the process stands still and the pointer stays valid. */
void history_begin_wait(struct history *h, struct process_history *p);
void history_end_wait(struct history *h, struct process_history *p);
/* During a wait, adds 1 or -1 to the number of its changes that wait at a question. */
void history_count_question(struct history *h, struct process_history *p, int difference);
int64_t history_real_clock(const struct history *h, const struct process_history *p);

/* ---- entries; a pointer is valid until the next history_set_time() ---- */

/* Returns the caller's entry, or NULL. */
struct history_entry *history_find(struct history *h, struct operation *op, enum operation_type type, const char *path);
/* Returns the newest entry of any process, or NULL. */
struct history_entry *history_latest(struct history *h, enum operation_type type, const char *path);
/* Returns the caller's entry with the present time. It keeps its other members if it has not ended. */
struct history_entry *history_add(struct history *h, struct operation *op, enum operation_type type, const char *path);
/* Gives the entry the present time, without making it the result of history_latest(). */
void history_renew(struct history *h, struct history_entry *e);
/* Takes a reference. The value may be NULL. */
void history_set_value(struct history *h, struct history_entry *e, struct bytes *value);
int64_t history_age_ms(const struct history *h, const struct history_entry *e);
/* Returns the sorted paths of the caller's entries of this type, to be freed. */
GPtrArray *history_paths(struct history *h, struct operation *op, enum operation_type type);

/* Takes the entry of an unlink to its next state. No other function changes that state. */
void history_note_removal(struct history *h, struct history_entry *e, enum removal_event event);
unsigned history_count_kept(const struct history *h); /* the entries that have REMOVAL_KEPT, or have ended with it */
