#pragma once
/*
 * An edit is a change on its way from a request of the kernel to its one reply.
 *
 * A FUSE handler makes the edit, fills in what is asked for, and submits it. The policy turns it into a plan, and
 * edit.c carries that out. `finish` then gets the outcome, replies, and frees the edit. An edit has no thread of its
 * own: whichever thread wakes it runs it until it waits again, so `finish` can run on any of them.
 */
#include <string.h>
#include "fs/fuse/callers/rules.h"
#include "fs/fuse/interrupts.h"
#include "fs/fuse/write/waits.h"

/*
 * NEW -> READY -> [AWAITS_PLANNER] -> PLANNING -> [AWAITS_STORE or AWAITS_COMMAND] -> DECIDED -> [AWAITS_WORK] -> DONE
 *
 * A failure passes through FAILED before DECIDED.
 *
 * These are all the places where an edit waits. advance() in edit.c makes every transition.
 *
 *   state               woken by             on the thread   and becomes
 *   AWAITS_PLANNER      edits_plan()         planner         PLANNING
 *   AWAITS_STORE        committed()          store           DECIDED, or READY if the tree has changed since the plan
 *   AWAITS_COMMAND      command_answered()   any             DECIDED
 *   AWAITS_ANSWER       edit_go_on()         ask             READY
 *                       edit_decline()       ask             DECIDED
 *   AWAITS_WORK         work_ended()         wait, or any    DONE
 */
enum edit_state {
    EDIT_NEW,
    EDIT_READY,          /* It needs a plan. */
    EDIT_AWAITS_PLANNER, /* Its plan may block, which the FUSE thread and the store thread must not. */
    EDIT_PLANNING,
    EDIT_AWAITS_STORE,
    EDIT_AWAITS_COMMAND,
    EDIT_AWAITS_ANSWER, /* A person is asked at the terminal (prompts.h). */
    EDIT_FAILED,        /* Its reason has not been logged yet. */
    EDIT_DECIDED,       /* It has its outcome, or becomes READY for its next step or request. */
    EDIT_AWAITS_WORK,   /* The cluster acts on the change (waits.h). */
    EDIT_DONE,
};

/* The system call that waits for the edit, where that matters. */
enum edit_call {
    CALL_OTHER,
    CALL_NAME_CHANGE, /* After a success, the kernel itself makes, removes or renames the name in its cache. */
    CALL_CREATE,      /* The edit has a handle, but the kernel has locked the directory too. */
    CALL_CLOSE,       /* A shell ignores its error. */
    CALL_LAST_CLOSE,  /* It has returned already, or there is none, so nobody can be asked. */
};

/* What to do if the node is missing. With the last two, each plan sets `type` to REQ_SET or REQ_CREATE. */
enum edit_creation { CREATION_AS_TYPE_SAYS, CREATION_IF_MISSING, CREATION_EXCLUSIVE };

/* With the last two, each plan makes the new value from the node's present one. */
enum edit_extent {
    EXTENT_WHOLE,      /* `value` is the new value. */
    EXTENT_AT_OFFSET,  /* `value` is written at `offset`, or at the end if that is -1. */
    EXTENT_TRUNCATION, /* The value ends at `offset`. */
};

struct edit {
    struct mount *mount;
    fuse_req_t req;

    /* ---- what is asked for; edit_free() frees the paths and drops the references ---- */
    enum request_type type;
    char *path, *new_path;
    struct bytes *value;
    struct request request; /* the rest of what the policy is told; edit.c adds what it knows itself */
    enum edit_call call;
    enum edit_creation creation;
    enum edit_extent extent;
    int64_t offset;
    struct znode *node; /* If `path` names another znode by now, the edit fails with ESTALE. May be NULL. */

    /* ---- what happens after the outcome ---- */
    /* May be NULL. Returns true if it has filled in another request, which is then planned in place of finishing. */
    bool (*next)(struct edit *e, int err);
    void (*finish)(struct edit *e, int err);
    char *result_path; /* the node that was made or set */
    struct inode *inode;
    struct handle *handle;
    size_t count;
    void *arg;

    /* ---- set by prompts.c ---- */
    struct prompt *agreed;
    bool has_left_foreground;

    /* ---- set by the files of callers/ ---- */
    uint64_t topic; /* as in struct operation */

    /* ---- set by edit.c ---- */
    enum edit_state state;
    struct plan plan;     /* the latest */
    int err;              /* the outcome, in EDIT_DECIDED */
    char *reason;         /* of a failure */
    bool is_reason_known; /* the user needs no line on the terminal */
    bool has_changed;     /* one of its steps has succeeded, even if a later one has failed */
    unsigned rounds;      /* how often this step has been planned */
    pid_t pid;            /* `req` does not last, if it is a last close */
    struct requester requester;
    uint64_t change; /* from notices_begin_change() */
    gen_t gen;
    struct bytes *patched; /* the new value, unless the extent is EXTENT_WHOLE */
    struct bytes *shown;   /* the value in the tree before the latest plan; may be NULL */
    struct zstat seen;     /* of the node that the latest plan was made from */
    struct work_watch watch;
    struct early_reply early;
    bool was_dropped;    /* It has failed although its change is stored. */
    uint64_t errors_end; /* the end of `.state/errors` when the command began */
};

static inline const char *edit_target(const struct edit *e)
{
    return e->new_path ? e->new_path : e->path;
}

/* Holds the present generation until it is freed, as background work: an edit that waits for a silent broker must not
 * delay another one. `path` is copied. */
struct edit *edit_new(
        fuse_req_t req, enum request_type type, const char *path, void (*finish)(struct edit *e, int err));
void edit_free(struct edit *e);
void edit_submit(struct edit *e);
/* Submits an edit that is refused without a plan. */
void edit_submit_refusal(struct edit *e, int err, const char *why);
/* Asks the rules about a request for a change. If they refuse it, this has replied. */
struct ruling edit_judge(fuse_req_t req, struct operation *op);
/* The planner's work, for worker_new(). */
void edits_plan(void *unused, GPtrArray *edits);
/* For struct prompts_config. */
void edit_go_on(struct edit *e);
void edit_decline(struct edit *e, const char *why);
/* May the plan for this path, which may be NULL, wait for a server? */
bool edit_plan_blocks(const struct mount *m, const char *path);

/* The edit behind a commit, or NULL if it is not one of this mount's. Store thread. */
const struct edit *edit_of_commit(const struct commit *c);
/* Waits until the handle's edit has been answered; for a store that can be out of reach, at most one second, and
 * otherwise until the store counts as hanging. */
void edit_wait(struct mount *m, struct handle *h);
/* Waits until no edit is on its way. */
void edits_drain(struct mount *m);

/* `finish` for those who want no more than the errno. */
void edit_reply_err(struct edit *e, int err);
