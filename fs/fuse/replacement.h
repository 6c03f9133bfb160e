#pragma once
/*
 * Remembers which files (PATH_RESTORED) each process has just removed, and which of its saves was refused. Many
 * programs replace a file by removing it and writing a new one. If that write fails, restoration.h puts the old values
 * back.
 *
 * A removal is remembered for five seconds. The time that its process spends waiting for a change does not count, so a
 * slow cluster or a question of -i does not use them up. Any thread may call these functions.
 */
#include "fs/fuse/edit.h"
#include "fs/fuse/entry.h"

enum removal_outcome {
    REMOVAL_NONE,    /* The process has not tried to remove the file. */
    REMOVAL_VOID,    /* It was refused, or the file has been written since. */
    REMOVAL_HELD,    /* The policy keeps the request (REFUSAL_HELD). */
    REMOVAL_SKIPPED, /* It was refused, but the process was told that it succeeded (edit.may_be_skipped). */
    REMOVAL_DONE,
};

struct replacements *replacements_new(void);
void replacements_free(struct replacements *all);

/* ---- for edit.c ---- */

/* Sets e->replacer and e->is_replacement. Call it on the FUSE thread, while the request waits. */
void replacement_begin(struct edit *e);
/* Notes the outcome of one step. */
void replacement_note(const struct edit *e);
void replacement_end(struct edit *e);

/* ---- questions; `process` is from caller_process_id() ---- */

enum removal_outcome replacement_outcome(struct mount *m, pid_t process, const char *path);
enum removal_outcome replacement_outcome_for_caller(fuse_req_t req, const char *path);
/* Returns whether the caller has removed this file, and may create it as new even if the tree has it by then. */
bool replacement_is_expected(fuse_req_t req, const struct entry *entry);
/* Returns whether the file can come back, whoever has removed it. */
bool replacement_is_pending(struct mount *m, const char *path);
/* Returns whether the caller has failed to save this file, in a way after which programs remove a file by themselves:
 * it could not write the old value back either, or it copies like libuv. */
bool replacement_bars_removal(fuse_req_t req, const char *path);

/* ---- for restoration.c ---- */

/* Returns the sorted paths that the process has removed or tried to remove. */
GPtrArray *replacement_paths(struct mount *m, pid_t process);
/* Makes a done or held removal void, and returns true. `*ret_value` is a reference to the old value, or NULL for a held
 * removal. */
bool replacement_take(struct mount *m, pid_t process, const char *path, struct bytes **ret_value);
