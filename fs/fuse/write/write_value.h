#pragma once
/*
 * What all ways of writing share: the value that is staged in a handle, and how it gets into the tree. On the FUSE
 * thread; value_answer() and value_made() are for the `finish` of an edit, on its thread.
 */
#include "fs/fuse/write/edit.h"

/* What the request wants to hear that applies a value. */
enum answer { ANSWER_WRITE, ANSWER_FLUSH, ANSWER_ATTR, ANSWER_NONE };
enum edit_call value_call(enum answer answer);

/* Makes sure that there is something to write into: the node's value as it is shown, or nothing if the file is new or
 * has been truncated. 0 or -errno. */
int value_stage(struct mount *m, struct handle *h);
/* What is staged has another length: it is the size of a file that is no znode yet. */
void value_resized(struct handle *h);
/* Is JSON being written? The first character tells, where lines are possible too. */
bool value_is_json(const struct handle *h);

/* Is it taken whole at a close (write_at_close.c)? */
bool is_taken_at_close(struct mount *m, const struct handle *h);

/* A write or a truncation is refused, and nothing of it is staged. Without it, what came before may be no value. */
void value_refused(struct mount *m, struct handle *h);
/* Answers with a refusal, which the history of the caller gets too. `why` may be NULL. */
void value_refuse(fuse_req_t req, struct handle *h, enum answer answer, int err, const char *why);
/* Does both where there is no room for it (`rc` is staging.h's). */
void value_refuse_size(fuse_req_t req, struct handle *h, int rc);

/* Replaces the reason why the staged text is refused, if the policy has a better one. */
void value_improve_reason(struct mount *m, const struct handle *h, char **why);

/* Applies what is staged. */
void value_commit(fuse_req_t req, struct handle *h, enum answer answer, size_t count);
/* Plans the finished lines without applying them, and answers the write of `count` bytes. */
void value_dry_run(fuse_req_t req, struct handle *h, size_t count);
/* Applies a write (`data`), or a truncation (NULL), to the node's data as they are then. `offset` -1: the end. */
void value_patch(fuse_req_t req, struct handle *h, const char *data, size_t len, int64_t offset);

/* A change of what the handle stands for. The handle is busy until value_answer(). */
struct edit *value_edit(
        fuse_req_t req, struct handle *h, enum request_type type, void (*finish)(struct edit *e, int err));
/* The edit has succeeded: a new file is the way to its znode now, and readers see the new value. */
void value_made(struct edit *e);
/* Answers (a write: with `e->count`) and frees the edit. */
void value_answer(struct edit *e, enum answer answer, int err);
