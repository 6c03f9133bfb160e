#pragma once
/*
 * The namespace policy: all that fs/ does not know, since it knows no Kafka. controller/namespace provides one, app.c
 * wires it. Every function is called on the FUSE thread and must not wait, unless it says otherwise.
 *
 * Paths are znode paths. Virtual paths (the subtree `.state`) start with "/.state". fs/ serves `.state/settled`,
 * `.state/errors` and `.state/events` itself and asks the policy for everything else below it.
 */
#include <stdbool.h>
#include <sys/types.h>
#include "fs/tree/mirror.h"
#include "fs/tree/state_question.h"
#include "fs/tree/txn.h"

/* What a whole value of a node is, and so when a value that is being written is complete. */
enum node_format {
    FORMAT_OPAQUE, /* exactly the bytes written; each open with truncation, write and truncate is one change */
    FORMAT_JSON,   /* one JSON object; applied at the write that completes it; shown with one final newline */
    FORMAT_NUMBER, /* digits; complete at a newline or at close; shown with one final newline */
    FORMAT_CONFIG, /* a JSON document, or `key=value` lines that are checked one by one and applied together at close;
                      with O_APPEND each finished line is a change of its own */
};

enum request_type {
    REQ_MKDIR,  /* make `path` with null data */
    REQ_CREATE, /* make `path` with `value` (never NULL; empty for an empty file) */
    REQ_SET,    /* new value of an existing `path`; `value` NULL: null data (`rm .data`) */
    REQ_APPEND, /* FORMAT_CONFIG: one finished line (or see policy.holds_writes and appends_batches), `value`, for
                   an existing or new `path` */
    REQ_UNLINK, /* rm of a file */
    REQ_RMDIR,
    REQ_RENAME, /* `path` to `new_path`; `replace`: the target may exist. `value` is set, and `path` NULL, for a private
                   temporary file that is renamed over a name */
    REQ_TOUCH,  /* touch of an existing node (utimensat to now) */
};

/* What a request belongs to. */
enum request_context {
    CONTEXT_TREE,  /* It is an ordinary change of a znode. */
    CONTEXT_STATE, /* Its path is in `.state`, and is not a znode of that name. */
    CONTEXT_COPY,  /* A program copies a tree, and does not mean to change what the cluster keeps (fs/fuse/copy.h). */
    CONTEXT_TEMPORARY, /* It removes a temporary file, which no guard protects (fs/fuse/temporary.h). */
};

/* A file of `.state` can take only its own lines from a text that is meant for several files. */
enum selection { SELECTION_NONE, SELECTION_EMPTY, SELECTION_FOUND };

/* What a person must agree to before a request is carried out (PLAN_ASK). The policy may embed it in a struct of its
 * own. */
struct prompt {
    char *text;   /* whole lines that say what the request would do */
    char *series; /* requests with equal values repeat each other, so one answer can cover them; NULL: it always asks */
    char *sequel; /* another series that such an answer covers; may be NULL */
    int minutes;  /* for how long the text holds */
    void (*free)(struct prompt *p);
};

struct request {
    enum request_type type;
    const char *path;
    const char *new_path;
    const struct bytes *value; /* as written, whole; the policy strips a final newline where the format says so */
    const struct zstat *seen;  /* REQ_SET: `value` was made from this version of the node; NULL: it stands by itself */
    enum request_context context;
    bool replace;
    bool raw;                    /* the mount is `-o raw` */
    bool dry_run;                /* only a refusal counts: any other plan is dropped */
    enum selection selection;    /* REQ_APPEND: the highest of the earlier plans for this open file */
    bool is_cut;                 /* REQ_APPEND: the writer seems to have more lines */
    bool follows_lines;          /* REQ_APPEND in `.state`: earlier lines of this open file have been applied */
    bool appends;                /* the file was opened with O_APPEND */
    bool can_ask;                /* its caller waits in the foreground of a terminal, so the plan may be PLAN_ASK */
    const struct prompt *agreed; /* of its last plan, if the answer was yes */
    bool interrupted;            /* after the first step: its caller has been told to end */
    mode_t mode;                 /* REQ_MKDIR: as asked for, before the umask */
    uid_t user;                  /* who asks */
    bool by_owner;               /* that is the mount's owner, or root */
    unsigned recursion;          /* of a removal: how many levels above `path` it began (policy.asks_recursion) */
    unsigned step;               /* how many plans with `more` have succeeded for it */
    int64_t arrived_ms;          /* CLOCK_MONOTONIC: when it began to wait for its plan */
};

enum plan_type {
    PLAN_REFUSE,  /* fails with `err` (positive errno) */
    PLAN_NOTHING, /* succeeds, nothing is to be done */
    PLAN_TXN,     /* commit `txn`; the request succeeds with it */
    PLAN_COMMAND, /* call `command`; the request succeeds or fails with its answer */
    PLAN_ASK,     /* the request waits for the answer to `prompt`; after a yes it is planned again */
};

enum refusal_kind {
    REFUSAL_PLAIN,
    REFUSAL_FINAL, /* Repeating the write would do harm, so later writes to the open file fail too. */
    REFUSAL_HELD,  /* It is final too, and the policy keeps the request to carry it out later. */
};

enum txn_fate { TXN_COMMITTED, TXN_IN_DOUBT, TXN_NOT_COMMITTED };

/* What the policy does when the outcome of a plan is known. Called once, on any thread, before the request is answered.
 */
typedef void completion_function(void *arg, enum txn_fate fate);
struct completion;
struct record;

struct plan {
    enum plan_type type;
    int err;
    enum refusal_kind refusal; /* of PLAN_REFUSE */
    /* For `.state/errors`: why it is refused, or what is not quite as it was asked for (of PLAN_TXN: said when it is
     * done). Owned by the plan. */
    char *reason;
    bool of_source;  /* of REQ_RENAME: the reason is about `path`, not about `new_path` */
    struct txn *txn; /* taken over by fs/, which sets origin, generation, `done` */
    /* PLAN_TXN: the operation whose result_path is the node that the request has made or set; SIZE_MAX: none is */
    size_t result_op;
    /* The transaction contains checks of what the plan was based on: if one fails, plan again on the new tree. Without
     * this a failure is the result of the request (zerr_errno). */
    bool plan_again;
    /* PLAN_COMMAND: starts it; `path` is the request's. `answer(arg, err)` comes once, from any thread, err 0 or a
     * positive errno (the reason has then been written to `.state/errors`). `gen` is held by the caller until then. */
    void (*command)(void *ctx, const char *path, gen_t gen, void (*answer)(void *arg, int err), void *arg);
    void *command_ctx;
    struct prompt *prompt;          /* PLAN_ASK; owned by the plan */
    bool keeps_all_warnings;        /* plan_warn() leaves none out, however many there are */
    struct completion *completions; /* plan_on_end(); owned by the plan */
    struct record *record;          /* the policy's own: what it keeps of the change, until a completion frees it */
    bool reviewed;                  /* the policy's own: the transaction has met the rules of a live cluster */
    bool carried_out; /* PLAN_TXN: the cluster has the change, so the request succeeds whatever becomes of `txn` */
    enum selection selection; /* a file that is closed with SELECTION_EMPTY fails */
    bool more;                /* when it has succeeded, the request is planned again, for its next step */
};

struct policy {
    void *ctx;
    bool guard; /* accidents of shell tools are refused */
    /* plan() may hold a request, which must then be the whole write: the finished lines of one write(2) are one
     * REQ_APPEND, and the output of patch(1) is a private file until its rename. */
    bool holds_writes;
    bool asks_recursion; /* plan() refuses removals, with advice that depends on what the user asked to remove */

    /* ---- shape; pure functions of the path, any thread ---- */
    bool (*always_directory)(void *ctx, const char *path);
    enum node_format (*format)(void *ctx, const char *path); /* of the node's data, file or `.data` */
    /* Is it an action of its own to create the node empty, although its format needs a value (touch brokers/ids/B)?
     * Then REQ_CREATE comes with an empty value: at the open (touch), or, if it was opened as if a value would follow
     * (`>`, cp), at the close. A value that does come is offered as REQ_CREATE too, to be refused. Otherwise REQ_CREATE
     * comes with the first whole value; where none comes (touch, mknod, `: >`) an empty one is offered, to be refused
     * with the reason. */
    bool (*created_empty)(void *ctx, const char *path);
    /* Is the node, which has no format, a request that goes when it is done? Then what is still written to one that has
     * gone is no error. NULL: no node is. */
    bool (*is_request)(void *ctx, const char *path);
    /* Does the cluster make and write this node (`data`: its data) by itself? Only then `copy` is found out. NULL:
     * none. */
    bool (*kept)(void *ctx, const char *path, bool data);
    /* The prefix whose exact name under `parent` makes the next sequential node ("config_change_"), or NULL. */
    const char *(*sequential_prefix)(void *ctx, const char *parent);
    /* Returns true if no write to the mount can remove this node. With `data`, it returns true if none can remove the
     * node's `.data` without the node. If the effects of a write arrive by polling, the kernel may cache only such
     * names. If this is NULL, any node may be removed. */
    bool (*stays)(const char *path, bool data);
    /* Secrets may be in there: readable by the owner only (0600 and 0700 instead of 0644 and 0755). */
    bool (*sensitive)(void *ctx, const char *path);

    /* ---- shell tools; all are required with `guard` ---- */
    /* Does plan() always refuse to remove this node? */
    bool (*permanent)(const char *path);
    /* Permanent nodes that are listed first in their directories (fs/fuse/removal.h). Ends with NULL. */
    const char *const *sentinels;
    /* Does creating this node delete data? Then a copy must not create it (fs/fuse/copy.h). Any thread. */
    bool (*is_marker)(const char *path);
    /* Is it in a directory that the cluster reads, where editors' files must not go (fs/fuse/editor.h)? NULL: never. */
    bool (*managed)(const char *path);
    /* Is this managed path named after something in the cluster, even if it looks like a backup? */
    bool (*name_in_use)(struct mirror *mirror, const char *path);

    /* Is it a file of a live cluster that a temporary one may be saved over (fs/fuse/temporary.h)? NULL: none is. */
    bool (*is_entity)(const char *path);
    /* Can the cluster hold no file of this name at present? NULL: never known. */
    bool (*is_impossible)(struct mirror *mirror, const char *path);
    /* Is this text, which is being appended, taken in batches, with all that follows it in the open file? Then what
     * one write(2) finishes is one REQ_APPEND, an unfinished rest is never applied, and a failure is final. A node of
     * another format than FORMAT_CONFIG is asked without a text. NULL: none is. */
    bool (*appends_batches)(const char *path, const char *text, size_t len);
    /* The length of the finished part of such a text. */
    size_t (*finished_batch)(const char *path, const char *text, size_t len);

    /* ---- changes ---- */
    /* Can the data of `path` be written at all (`creates`: as a new node)? Asked before the first bytes of a value are
     * staged, so that every shell sees it where plan() would refuse at the close. 0, or an errno with a reason to be
     * freed. Not asked in a raw mount. */
    int (*may_write)(void *ctx, const char *path, bool creates, char **ret_reason);
    /* Are these next lines of a FORMAT_CONFIG value good for `path`? `keys` is the set of the keys of the earlier lines
     * (a key twice is refused), to which a success adds those of the finished lines. The last may have no newline: if
     * it has not `ended`, more of it may come, and it is refused only if that cannot make it right. 0, or an errno with
     * a reason to be freed. Also on the store thread. */
    int (*check_lines)(
            void *ctx, const char *path, const char *text, size_t len, GHashTable *keys, bool ended, char **ret_reason);
    /* What to do instead of changing a node that the cluster does not describe, or NULL. The function may be NULL. Any
     * thread. */
    const char *(*unsupported_advice)(void *ctx, const char *path);
    /* A program has read this data of the node, which may be NULL. The function may be NULL. */
    void (*data_was_read)(void *ctx, const char *path, struct bytes *data);
    /* For a text that is no value of its format: a better reason than the parser's, to be freed, or NULL. The function
     * may be NULL. */
    char *(*why_refused)(const char *text, size_t len);
    /* Judges a request against the tree as the mirror has it now, and says what to do. Fills in `ret`. Whatever has no
     * rule of its own gets plan_default(). Also on the store thread (plan_again). */
    void (*plan)(void *ctx, const struct request *request, struct plan *ret);
    /* May plan() wait for a server when a request names this path? Then it is called on a thread of its own, and can
     * refuse lines that check_lines() accepts. NULL: never. */
    bool (*plan_blocks)(void *ctx, const char *path);

    /* ---- `.state` ---- */
    /* Each child of the znode `tree` backs a directory of the same name in `state`: the directory exists for at least
     * as long as the child. So the kernel may cache the directory until the child is deleted. Both are NULL if there is
     * no such pair. */
    struct {
        const char *tree, *state;
    } backed_dirs;
    /* `settled` is being opened: what has happened outside the tree by now is to be work, and held, when this returns.
     * NULL: nothing does. The result is for the next function. */
    uint64_t (*settling)(void *ctx);
    /* A read of `settled` is about to be answered: 0, or an errno if some of the work was given up. Any thread. May be
     * NULL. */
    int (*settled)(void *ctx, uint64_t at_open);
    /* Are writes to this file of `.state`, or changes of this directory and its entries, requests to plan()? They come
     * on the thread of plan_blocks(). NULL: none are. Any thread. */
    bool (*plans_state)(void *ctx, const char *path);
    /* Does such a file take only finished lines (REQ_APPEND, those of one write together) and JSON objects (REQ_SET)?
     * Any other takes REQ_SET, at a final newline or at the close. NULL: none does. */
    bool (*takes_lines)(void *ctx, const char *path);
    /* Is the one line of such a file a number? Then it needs no newline, and is taken at the close. May be NULL. */
    bool (*takes_number)(const char *path);
    /* Why `.state` does not offer this change of the path, and what to do instead; to be freed. Any thread. The
     * function may be NULL. */
    char *(*why_fixed)(const char *path, enum request_type type);
    void (*ask)(void *ctx, struct state_question *q);
    /* A read of this file has been answered with the content that was computed for a stat. May be NULL. */
    void (*was_read)(void *ctx, const char *path);
};

static inline bool policy_plans_state(const struct policy *p, const char *path)
{
    return p->plans_state && p->plans_state(p->ctx, path);
}

/* The lines of its value, with an unfinished last one. */
size_t request_count_lines(const struct request *request);

/* Plain ZooKeeper: create, set, delete; a rename is create + delete of a leaf in one transaction (EPERM for a
 * directory; EEXIST, or a set, where the target exists). fs/tree/plan.c. */
void plan_default(struct mirror *m, const struct request *request, struct plan *ret);
/* Fills `ret` as a refusal. The second takes the reason over; NULL: the errno says it all. */
void plan_refuse(struct plan *ret, int err, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void plan_refuse_with(struct plan *ret, int err, char *reason);
/* Adds a line to the reason of a plan that succeeds, unless it has that line. */
void plan_warn(struct plan *ret, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Makes `ret` a PLAN_TXN, and returns its transaction, which is still empty. */
struct txn *plan_txn(struct plan *ret, bool plan_again);
void plan_on_end(struct plan *plan, completion_function *function, void *arg);
bool plan_has_completion(const struct plan *plan, completion_function *function);
/* Calls them in the order in which they were added, and empties the list. */
void completions_run(struct completion **list, enum txn_fate fate);
/* Frees what the plan still owns. Its completions get TXN_NOT_COMMITTED. */
void plan_clear(struct plan *plan);
