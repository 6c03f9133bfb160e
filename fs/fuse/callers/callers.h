#pragma once
/* Connects the pure rules to a mount: this has the lock of the history, its clock, and the reads of /proc. Any thread.
 */
#include "fs/fuse/callers/rules.h"
#include "fs/fuse/entry.h"

struct callers *callers_new(const struct mount *m);
void callers_free(struct callers *c);

/* ---- describing an operation; the result borrows the path ---- */

struct operand callers_operand(const struct entry *entry);
/* For a request that waits for its reply, and is no FLUSH. */
struct operation callers_describe(fuse_req_t req, enum operation_type type, struct operand file);
/* An operation on an open file belongs to its opener. That process may be in execve(2), so /proc is not read. */
struct operation callers_describe_handle(
        struct mount *m, const struct handle *h, enum operation_type type, const char *path);

/* ---- asking the rules ---- */

/* Logs and frees the reason, unless the ruling is a refusal. */
struct ruling callers_judge(struct mount *m, struct operation *op);
/* Logs why a lookup fails. A change may have been about to follow. */
void callers_note_failed_lookup(fuse_req_t req, int err, const char *path, const char *why);
/* Returns whether the caller is mkdir(1) or install(1). */
bool callers_makes_directories(fuse_req_t req);

struct history *callers_lock(struct mount *m);
/* Also frees the facts that were read for the operation, which may be NULL. */
void callers_unlock(struct mount *m, struct operation *op);
