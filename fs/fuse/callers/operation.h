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
    OPERATION_MKNOD,
    OPERATION_MKDIR,
    OPERATION_WRITE,     /* any change that gives the path a value */
    OPERATION_SET_MTIME, /* to another time than the present */
    OPERATION_UNLINK,
    OPERATION_RMDIR,
    OPERATION_RENAME,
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

enum fact {
    FACT_STARTED = 1 << 0,
    FACT_PROGRAM = 1 << 1,
    FACT_ARGUMENTS = 1 << 2,
    FACT_DIRECTORY = 1 << 3,
    FACT_VIM = 1 << 4,
    FACT_ORIGINAL = 1 << 5,
    FACT_PROCESS = 1 << 6,
};

/* What /proc tells about a caller. Each member is 0, NULL or false if it is unknown. */
struct proc_facts {
    uint64_t started; /* clock ticks since boot */
    char *program;
    GStrv arguments;
    char *directory;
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
    int err;         /* of a failed lookup */
    const char *why; /* A mkdir that follows this lookup would fail for this reason. May be NULL. */

    /* ---- of a write; the values are borrowed, and may be NULL ---- */
    struct bytes *value, *old_value;
    uint64_t handle; /* 0 if no file is open */
    bool has_created, has_emptied;
    uint64_t topic; /* policy.topic_of when the change began */
    bool is_dry_run;

    /* ---- the caller ---- */
    pid_t thread; /* 0 if it cannot be identified */
    uid_t user;
    bool copies_tree;      /* copy_makes(), or for OPERATION_SET_MTIME: it has made the directories above */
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
