#pragma once
/*
 * A change on its way from a request of the kernel to its one answer:
 *
 *   op       op_*() (ops_*.c) or a write (write*.c) makes an edit, fills in what is asked for, and submits it;
 *   plan     the policy says what that means for the tree as it is now: a transaction, a command, a refusal;
 *   ask      a plan may need a person's yes first (prompts.h); the edit is then planned again;
 *   submit   the transaction goes to the store. If the tree has changed since, a new plan is made, on the store thread;
 *   reply    `finish`, which stands right above the function that made the edit, gets the outcome. It answers the
 *            request and frees the edit, or submits it again.
 *
 * `finish` is called once for each submission: on the FUSE thread (refused, nothing to do), the store thread
 * (committed, failed), the planner, or the thread that answers a command.
 */
#include "fs/fuse/fusefs.h"

struct edit;

struct edit {
    struct mount *mount;
    fuse_req_t req;
    enum request_type type;
    char *path, *new_path; /* owned */
    struct bytes *value;   /* a reference */
    bool in_state, replace, copy, temporary;
    int64_t arrived_ms;
    bool dry_run;       /* only planned: the outcome is a refusal or 0 */
    bool is_cut;        /* as in struct request */
    unsigned recursion; /* likewise */
    mode_t mode;
    /* Set if the node is there, else create (`type` follows). With `exclusive` it must not be there. */
    bool set_or_create, exclusive;
    /* A reference: `path` must still be this node, or else it is ESTALE; another one by that name is another file. */
    struct znode *node;
    /* The value is made from the node's present one, for each plan: the bytes `value` (NULL: none) at `offset`
     * (-1: at the end), or a cut at `offset` if `truncate`. */
    bool patch, truncate;
    int64_t offset;
    /* The kernel does to `path` (and `new_path`) what the request asks for by itself, once it has succeeded. */
    bool kernel_knows;
    bool in_create;        /* it has a handle, but its request is a create, for which the kernel locks the directory */
    bool at_close;         /* its request is a close, whose error a shell ignores */
    bool cannot_ask;       /* nobody waits for its outcome, or its caller has left the foreground */
    struct prompt *agreed; /* prompts.c's */

    void (*finish)(struct edit *e, int err);
    /* ---- for `finish`; references are dropped by edit_free() ---- */
    char *result_path; /* the node that was made or set */
    bool changes;      /* its last plan was a transaction */
    struct inode *inode;
    struct handle *handle;
    size_t count;
    void *arg;

    /* ---- edit.c's own ---- */
    uid_t user; /* who asks; the request of a last close is answered before its edit */
    pid_t pid;
    struct requester requester;
    uint64_t change; /* from notices_begin_change() */
    gen_t gen;
    struct bytes *patched;
    struct zstat seen;   /* of the node that was looked at */
    bool plan_again;     /* if a check of the transaction fails */
    bool *again;         /* while `finish` runs: set if that submits it again */
    bool explained;      /* its failure has a line in `.state/errors` */
    uint64_t errors_end; /* of that log, when its command began */
    unsigned rounds;
    size_t result_op;
    char *warning;                  /* to be said when it is done */
    struct completion *completions; /* while its transaction is in the store */
    bool carried_out, more;         /* as in struct plan */
    unsigned step;
};

/* Holds the present generation until it is freed. `path` is copied. */
struct edit *edit_new(
        fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err));
void edit_free(struct edit *e);
void edit_submit(struct edit *e);
/* The planner's work, for worker_new(). */
void edits_plan(void *unused, GPtrArray *edits);
/* For struct prompts_config. */
void edit_go_on(struct edit *e);
void edit_decline(struct edit *e, const char *why);
/* request.can_ask for this caller. */
bool edit_can_ask(const struct mount *m, pid_t pid);
/* policy.plan_blocks or plans_state; `path` may be NULL. */
bool edit_plan_blocks(const struct mount *m, const char *path);

/* The edit behind a commit, or NULL if it is not one of this mount's. Store thread. */
const struct edit *edit_of_commit(const struct commit *c);
/* Waits until the handle's edit has been answered; for a store that can be out of reach, at most one second. */
void edit_wait(struct mount *m, struct handle *h);
/* Waits until no edit is on its way. */
void edits_drain(struct mount *m);

/* `finish` for those who want no more than the errno. */
void edit_reply_err(struct edit *e, int err);
