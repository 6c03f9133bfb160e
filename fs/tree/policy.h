#pragma once
/*
 * The namespace policy: all that fs/ does not know, since it knows no Kafka. controller/mount/namespace provides one,
 * app.c wires it. Every function is called on the FUSE thread and must not wait, unless it says otherwise.
 *
 * Paths are znode paths. Virtual paths (the subtree `.state`) start with "/.state". fs/ serves `.state/settled`,
 * `.state/errors`, `.state/events` and `.state/requests` itself and asks the policy for everything else below it.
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

enum path_flag {
    PATH_DIRECTORY = 1 << 0, /* It is shown as a directory even if it has data and no children. */
    PATH_SECRET = 1 << 1,    /* Only the mount's owner may read it. */
    /* plan() never removes it. Where the effects of a write arrive by polling, the kernel may cache only such names. */
    PATH_PERMANENT = 1 << 2,
    /* The cluster makes and writes the node by itself, which matters to a copy (fs/fuse/callers/copy.h). */
    PATH_KEPT = 1 << 3,
    PATH_DATA_KEPT = 1 << 4,  /* The same holds for its `.data`, which is removed only with the directory. */
    PATH_SEQUENTIAL = 1 << 5, /* Creating this name makes the next sequential node. */
    /* Creating it empty is an action, although its format needs a value. So REQ_CREATE comes at the open for touch, and
     * at the close if a value could have followed. For other nodes with a format, it comes with the first whole value.
     * If none comes, an empty one is planned, for the reason of its refusal. */
    PATH_CREATED_EMPTY = 1 << 6,
    /* Creating it deletes data, so a copy must not. It goes when that is done, and a late write to it is no error. */
    PATH_MARKER = 1 << 7,
    PATH_MANAGED = 1 << 8,            /* The cluster reads its directory, so no editor's file may go there. */
    PATH_ENTITY = 1 << 9,             /* A temporary file may be saved over it (fs/fuse/callers/temporary.h). */
    PATH_NEEDS_NAME_IN_USE = 1 << 10, /* The cluster can hold it only while policy.name_in_use is true. */
    /* plan() may wait for a server. It is then called on a thread of its own, and can refuse lines that check_lines()
     * accepts. */
    PATH_BLOCKS = 1 << 11,
    /* Its value asks the cluster to do something, and the cluster removes the znode afterwards. */
    PATH_REQUEST = 1 << 12,
    /* The cluster's work never removes it, except together with a directory above it. So the kernel may cache the name
     * although changes wait for their work. */
    PATH_STABLE = 1 << 13,
    PATH_SETTINGS = 1 << 14, /* It is a config, quota or ACL file, whose removal a replacement must not begin with. */
    PATH_CANCELS = 1 << 15,  /* Its removal cancels running moves, which a replacement must not do. */

    /* ---- in `.state` ---- */
    /* Writes to this file, or changes of this directory and its entries, are requests to plan(), which may block. */
    PATH_PLANNED = 1 << 16,
    /* It takes only finished lines (REQ_APPEND, those of one write together) and JSON objects (REQ_SET). Any other file
     * takes REQ_SET, at a final newline or at the close. */
    PATH_TAKES_LINES = 1 << 17,
    PATH_TAKES_NUMBER = 1 << 18, /* Its one line is a number, which needs no newline and is taken at the close. */
    PATH_REPLACED = 1 << 19,     /* A truncation removes its lines, even if no write follows (request.replace). */

    PATH_POLICY_FLAG = 1 << 20, /* This bit and the higher ones are the policy's own. */
};

/* All that fs/ knows about a path in this mount. */
struct path_traits {
    unsigned flags;
    enum node_format format; /* of the node's data, in a file or in `.data` */
    /* If set, appended text is always taken in batches (policy.needs_batches). It returns the length of the finished
     * part. */
    size_t (*finished_batch)(const char *text, size_t len);
    /* If set, this file with PATH_TAKES_LINES holds a document, which can be large and must not be left empty. It
     * returns what is wrong with the syntax of a text, to be freed, or NULL if it finds nothing. */
    char *(*why_malformed)(const char *text, size_t len);
};

enum request_type {
    REQ_MKDIR,  /* make `path` with null data */
    REQ_CREATE, /* make `path` with `value` (never NULL; empty for an empty file) */
    REQ_SET,    /* new value of an existing `path`; `value` NULL: null data (`rm .data`) */
    REQ_APPEND, /* FORMAT_CONFIG: one finished line (or see policy.holds_writes and needs_batches), `value`, for
                   an existing or new `path` */
    REQ_UNLINK, /* rm of a file */
    REQ_RMDIR,
    REQ_RENAME, /* `path` to `new_path`; `replace`: the target may exist. `value` is set, and `path` NULL, for a private
                   temporary file that is renamed over a name */
    REQ_TOUCH,  /* touch of an existing node (utimensat to now) */
};

/* What a request belongs to. */
enum request_context {
    CONTEXT_TREE,      /* It is an ordinary change of a znode. */
    CONTEXT_STATE,     /* Its path is in `.state`, and is not a znode of that name. */
    CONTEXT_COPY,      /* A program copies a tree, and does not mean to change what the cluster keeps
                          (fs/fuse/callers/copy.h). */
    CONTEXT_TEMPORARY, /* It removes a temporary file, which no guard protects (fs/fuse/callers/temporary.h). */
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
    bool replace;                /* for lines in `.state`: they are the first since the file was truncated */
    bool raw;                    /* the mount is `-o raw` */
    bool dry_run;                /* only a refusal counts: any other plan is dropped */
    enum selection selection;    /* REQ_APPEND: the highest of the earlier plans for this open file */
    bool is_cut;                 /* REQ_APPEND: the writer seems to have more lines */
    bool is_lone_line;           /* the open file has had one write, without a newline, so that text was not cut */
    bool follows_lines;          /* REQ_APPEND in `.state`: earlier lines of this open file have been applied */
    bool appends;                /* the file was opened with O_APPEND */
    bool in_saved_tree;          /* its caller copies a whole tree, and has not asked for this file in particular */
    bool is_named;               /* REQ_MKDIR with CONTEXT_COPY: the caller's command line names the directory */
    size_t stem;                 /* if the name looks like a temporary file of another, the length of that one's path */
    bool can_ask;                /* its caller waits in the foreground of a terminal, so the plan may be PLAN_ASK */
    const struct prompt *agreed; /* of its last plan, if the answer was yes */
    bool interrupted;            /* after the first step: its caller has been told to end */
    mode_t mode;                 /* REQ_MKDIR: as asked for, before the umask */
    uid_t user;                  /* who asks */
    bool by_owner;               /* that is the mount's owner, or root */
    unsigned recursion;          /* of a removal: how many levels above `path` it began (policy.asks_recursion) */
    bool begins_replacement;     /* of a removal: its program is known to write a new file next */
    unsigned step;               /* how many plans with `more` have succeeded for it */
    struct work_report *report;  /* learns whether the cluster drops the work; may be NULL (work_report.h) */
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
    bool of_source; /* of REQ_RENAME: the reason is about `path`, not about `new_path` */
    /* PLAN_TXN: advice for the caller's terminal after a success. It is no warning, so `.state/errors` does not get it.
     * It is printable, and owned by the plan. */
    char *hint;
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
    bool guard;        /* accidents of shell tools are refused */
    bool guards_moves; /* Replacing a file with PATH_CANCELS is refused. That can be so without `guard`. */
    /* plan() may hold a request, which must then be the whole write: the finished lines of one write(2) are one
     * REQ_APPEND, and the output of patch(1) is a private file until its rename. */
    bool holds_writes;
    bool asks_recursion; /* plan() refuses removals, with advice that depends on what the user asked to remove */

    /* With `guard`: permanent nodes that are listed first in their directories, to stop `rm -r`. Ends with NULL. */
    const char *const *sentinels;

    /* ---- paths ---- */
    /* Any thread. For a znode, the caller may hold the mirror's lock. */
    struct path_traits (*describe)(void *ctx, const char *path);
    /* Is this managed path named after something in the cluster, even if it looks like a backup? */
    bool (*name_in_use)(struct mirror *mirror, const char *path);
    /* Returns a number that is never used again for the topic whose config or delete marker this is. Returns 0 for any
     * other path, and if there is no such topic. Any thread. The function may be NULL. */
    uint64_t (*topic_of)(struct mirror *mirror, const char *path);
    /* Does this file with PATH_SETTINGS have a key or an entry? */
    bool (*has_settings)(struct mirror *mirror, const char *path);

    /* ---- changes ---- */
    /* Can the data of `path` be written at all (`creates`: as a new node)? Asked before the first bytes of a value are
     * staged, so that every shell sees it where plan() would refuse at the close. 0, or an errno with a reason to be
     * freed. Not asked in a raw mount. */
    int (*may_write)(const char *path, bool creates, char **ret_reason);
    /* Returns why a new znode, or the `.data` of a directory, cannot be left empty, to be freed. Any thread. */
    char *(*why_needed)(const char *path, bool is_data);
    /* Are these next lines of a FORMAT_CONFIG value good for `path`? `keys` is the set of the keys of the earlier lines
     * (a key twice is refused), to which a success adds those of the finished lines. The last may have no newline: if
     * it has not `ended`, more of it may come, and it is refused only if that cannot make it right. 0, or an errno with
     * a reason to be freed. Also on the store thread. */
    int (*check_lines)(
            void *ctx, const char *path, const char *text, size_t len, GHashTable *keys, bool ended, char **ret_reason);
    /* Must this appended text be taken in batches, with all that follows it in the open file? Then the lines that one
     * write(2) finishes are one REQ_APPEND, an unfinished rest is never applied, and a failure is final. May be NULL.
     */
    bool (*needs_batches)(const char *text, size_t len);
    /* What to do instead of changing a node that the cluster does not describe, or NULL. The function may be NULL. Any
     * thread. */
    const char *(*unsupported_advice)(void *ctx, const char *path);
    /* If this directory exists only because its deletion has not ended, returns the reason for a program that tries to
     * create it, to be freed. Otherwise it returns NULL. The function may be NULL. */
    char *(*why_still_there)(void *ctx, const char *path);
    /* A program has read this data of the node, which may be NULL. The function may be NULL. */
    void (*data_was_read)(void *ctx, const char *path, struct bytes *data);
    /* For a text that is no value of its format: a better reason than the parser's, to be freed, or NULL. The function
     * may be NULL. */
    char *(*why_refused)(const char *text, size_t len);
    /* Judges a request against the tree as the mirror has it now, and says what to do. Fills in `ret`. Whatever has no
     * rule of its own gets plan_default(). Also on the store thread (plan_again). */
    void (*plan)(void *ctx, const struct request *request, struct plan *ret);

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
    /* Why `.state` does not offer this change of the path, and what to do instead; to be freed. Any thread. The
     * function may be NULL. */
    char *(*why_fixed)(const char *path, enum request_type type);
    void (*ask)(void *ctx, struct state_question *q);
    /* A write has failed at the close of its file or after it, which a shell does not notice. Any thread. May be NULL.
     */
    void (*write_was_lost)(void *ctx, const char *path, const char *why);
    /* The private file `ino` has content that is lost unless the file is renamed. If `path` is NULL, the file is gone.
     * Any thread, which may hold locks. May be NULL. */
    void (*private_file_changed)(void *ctx, uint64_t ino, const char *path);
    /* A read of this file has been answered with the content that was computed for a stat. May be NULL. */
    void (*was_read)(void *ctx, const char *path);
};

static inline struct path_traits policy_describe(const struct policy *p, const char *path)
{
    return p->describe(p->ctx, path);
}

/* Does the path have one of these flags? */
static inline bool policy_path_is(const struct policy *p, const char *path, unsigned flags)
{
    return policy_describe(p, path).flags & flags;
}

/* The lines of its value, with an unfinished last one. */
size_t request_count_lines(const struct request *request);

/* Plain ZooKeeper: create, set, delete; a rename is create + delete of a leaf in one transaction (EPERM for a
 * directory; EEXIST, or a set, where the target exists). fs/tree/plan.c. */
void plan_default(struct mirror *m, const struct request *request, struct plan *ret);
/* The same with `stored` in place of the request's value. It keeps the warnings that `ret` has. */
void plan_stored_value(struct mirror *m, const struct request *request, const struct bytes *stored, struct plan *ret);
/* Fills `ret` as a refusal. The second takes the reason over; NULL: the errno says it all. */
void plan_refuse(struct plan *ret, int err, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void plan_refuse_with(struct plan *ret, int err, char *reason);
/* Adds a line to the reason of a plan that succeeds, unless it has that line. */
void plan_warn(struct plan *ret, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Makes `ret` a PLAN_TXN, and returns its transaction, which is still empty. */
struct txn *plan_txn(struct plan *ret, bool plan_again);
void plan_on_end(struct plan *plan, completion_function *function, void *arg);
bool plan_has_completion(const struct plan *plan, completion_function *function);
/* Moves the completions of `from` in front of those of `plan`. */
void plan_take_completions(struct plan *plan, struct plan *from);
/* Calls them in the order in which they were added, and empties the list. */
void completions_run(struct completion **list, enum txn_fate fate);
/* Frees what the plan still owns. Its completions get TXN_NOT_COMMITTED. */
void plan_clear(struct plan *plan);
