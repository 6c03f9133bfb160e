#pragma once
/* A request as the rules see it. It names nothing of FUSE, so a test can fill one in by hand. Pure. */
#include "fs/tree/policy.h"

enum operation_type {
    OPERATION_NONE,
    OPERATION_LOOKUP,
    OPERATION_FAILED_LOOKUP,
    OPERATION_LIST,
    OPERATION_REFRESH, /* An open is about to fetch an outdated file from the cluster. */
    OPERATION_READ,
    OPERATION_OPEN, /* for writing */
    OPERATION_CREATE,
    OPERATION_FAILED_CREATE, /* of a file, a directory, a link or a special file */
    OPERATION_MKNOD,
    OPERATION_MKDIR,
    OPERATION_WRITE, /* any change that gives the path a value */
    OPERATION_FAILED_WRITE,
    OPERATION_CLOSE,
    OPERATION_UNLINK,
    OPERATION_RMDIR,
    OPERATION_RENAME,
    OPERATION_OTHER_CHANGE,
};

/* What is the same for all operations of a mount. */
struct mount_facts {
    const struct policy *policy;
    struct mirror *mirror;
    const char *mountpoint;
    bool is_raw, is_polled;
};

static inline uint64_t mount_topic_of(const struct mount_facts *m, const char *path)
{
    return m->policy->topic_of ? m->policy->topic_of(m->mirror, path) : 0;
}

enum operand_type { OPERAND_ZNODE, OPERAND_DATA, OPERAND_PRIVATE, OPERAND_STATE };

struct operand {
    enum operand_type type;
    const char *path; /* For `.data`, this is the path of the directory. */
    bool exists, is_directory;
    uint64_t ino; /* 0 if there is no znode */
};

/* The kernel sends the same lookup for each of these. */
enum system_call {
    SYSCALL_UNKNOWN,
    SYSCALL_OTHER,
    SYSCALL_CREATE,           /* open(2) with O_CREAT */
    SYSCALL_CREATE_EXCLUSIVE, /* with O_EXCL too, or mkdir(2), mknod(2) or symlink(2) */
    SYSCALL_LINK,             /* link(2), for the new name */
    SYSCALL_TOUCH,            /* It sets the times to the present. */
    SYSCALL_SET_ATTRIBUTES,
};

enum fact {
    FACT_STARTED = 1 << 0,
    FACT_PROGRAM = 1 << 1,
    FACT_ARGUMENTS = 1 << 2,
    FACT_DIRECTORY = 1 << 3,
    FACT_SYSCALL = 1 << 4,
    FACT_VIM = 1 << 5,
    FACT_ORIGINAL = 1 << 6,
    FACT_PROCESS = 1 << 7,
};

/* What /proc tells about a caller. Each member is 0, NULL or false if it is unknown. */
struct proc_facts {
    uint64_t started; /* clock ticks since boot */
    char *program;
    GStrv arguments;
    char *directory;
    enum system_call syscall;
    bool is_vim;
    bool has_original_open; /* It has another file open whose path ends like that of the operand. */
    pid_t process;          /* It is known without /proc, unless the caller is outside the PID namespace. */
};

struct operation {
    enum operation_type type;
    const struct mount_facts *mount;
    struct operand file;
    struct operand target; /* of a rename */
    int flags;             /* of open(2) */
    mode_t mode;
    const char *name; /* of a lookup, as the caller has spelled it */
    int err;          /* of a failed lookup */
    const char *why;  /* A change that follows this lookup would fail for this reason. May be NULL. */

    /* ---- of a write or a removal; the values are borrowed, and may be NULL ---- */
    struct bytes *value, *old_value;
    uint64_t handle; /* 0 if no file is open */
    bool has_created, has_emptied;
    bool is_redirection; /* A duplicate of the descriptor was closed before a write, as a shell does it. */
    uint64_t topic;      /* policy.topic_of when the change began */
    int64_t began_ms;    /* history_real_clock() when the change began, or 0 */
    bool is_dry_run;
    bool was_skipped; /* See RULING_PRETEND_IF_REFUSED. */

    /* ---- the caller ---- */
    pid_t thread; /* 0 if it cannot be identified */
    uid_t user;
    bool copies_tree;      /* copy_makes() */
    bool has_private_file; /* only for a rename */

    /* A read of /proc costs as much as a request, so each fact is read when a rule first asks for it. */
    struct proc_facts facts;
    unsigned unread_facts;
    void (*read_fact)(struct operation *op, enum fact fact);
    void *source; /* for `read_fact` */
};

static inline const struct proc_facts *operation_fact(struct operation *op, enum fact fact)
{
    if (op->unread_facts & fact) {
        op->unread_facts &= ~fact;
        op->read_fact(op, fact);
    }
    return &op->facts;
}

static inline pid_t operation_process(struct operation *op)
{
    return operation_fact(op, FACT_PROCESS)->process;
}

/* Returns whether the path of the operation has one of these flags (enum path_flag). */
static inline bool operation_is_on(const struct operation *op, unsigned flags)
{
    return policy_path_is(op->mount->policy, op->file.path, flags);
}
