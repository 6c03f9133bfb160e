#pragma once
/*
 * What the files of fs/fuse/ share: the mount, and the ways to answer. Nobody else includes this.
 *
 * Threads: every op_*() runs on the FUSE thread, one at a time, and never waits. Changes are answered by the store
 * thread (edit.h), questions about `.state` by whoever knows (question.c). Only the notify thread and, for attributes
 * of its own client's change, the store thread tell the kernel something unasked (notify.h).
 * Locks: mirror's read lock, then the inode table's or the notifier's; each is held for moments, and no reply is sent
 * under one.
 */
#include <fuse_lowlevel.h>
#include "fs/base/worker.h"
#include "fs/fuse/handle.h"
#include "fs/fuse/inode.h"
#include "fs/fuse/mount.h"
#include "fs/tree/mirror.h"

struct callers;
struct first_reads;
struct notifier;
struct pending_list;
struct progress;
struct prompts;
struct refresher;
struct stamps;
struct waits;

/* The kernel keeps what it knows of a znode until it is told otherwise (notify.h). */
#define LONG_TIMEOUT 3600.0
/* But of a store that can be out of reach no longer than that may go unnoticed. */
#define AWAY_TIMEOUT 1.0
/* A value as it may be written: a whole one, and a newline that is not stored. */
#define MAX_STAGED (ZNODE_MAX_DATA + 1)
/* A private temporary file. In bytes, as are the next two. */
#define MAX_TEMP (16u << 20)
/* All values that are being written, together; and all private files, which may be left behind by their makers and must
 * not be in the way of the others. */
#define MAX_ALL_STAGED (128u << 20)
#define MAX_ALL_TEMPS (128u << 20)

struct mount {
    struct mount_config config; /* its strings are the mount's own */
    const struct policy *policy;
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    bool raw;
    struct worker *last; /* of `.state/last`; NULL: there is none */
    double longest;      /* that the kernel may keep anything, in seconds */
    double longest_name; /* the same for a negative entry, and for a name that a write can remove */
    struct timespec started;
    struct fuse_session *session;
    bool mounted;
    dev_t device;
    atomic_bool serving;                /* the kernel has said hello */
    bool kernel_opens_directories;      /* ops_dir.c */
    _Atomic uint64_t epoch, cached_ino; /* snapshot.h */
    struct stamps *stamps;
    struct inode_table *inodes;
    struct handle_table *handles;
    struct staging_budget budget, temps_budget;
    struct callers *callers;
    struct notifier *notifier;
    /* A second notifier, for unlisted.c. Its invalidations can block behind a request to a silent broker, and must not
     * delay those of `notifier`. */
    struct notifier *unlisted_notifier;
    struct worker *planner;          /* for plans that wait for a server */
    struct worker *interrupts;       /* interrupts.h */
    struct worker *watchdog;         /* likewise */
    uint64_t interrupted;            /* the request that the FUSE thread's latest interrupt names */
    struct refresher *refresher;     /* NULL unless the store is polled */
    struct first_reads *first_reads; /* likewise */
    struct pending_list *pending;
    struct progress *progress;
    struct prompts *prompts; /* NULL without config.terminal */
    struct waits *waits;     /* NULL if no change waits for its work */
    pthread_mutex_t feeding; /* held by mount_feed(); protects the end of `serving` */
    pthread_mutex_t
            handling;     /* held while a request is handled, so that first_read.c can stand in for the FUSE thread */
    pthread_t loop;       /* in mount_serve() */
    pthread_mutex_t lock; /* protects the members below */
    pthread_cond_t changed;
    bool stopping, looping;
    GHashTable *temporaries; /* temporary.h */
    int edits;               /* that have been submitted and have not finished */
    GQueue watched;          /* struct early_reply (interrupts.h) */
    bool is_watchdog_awake;
};

static inline struct mount *mount_of(fuse_req_t req)
{
    return fuse_req_userdata(req);
}

/* ---- attr.c ---- */
/* What stat(2) shows of an inode; 0 or ESTALE. Takes the mirror's read lock. `*ret_timeout`: for how long the kernel
 * may keep it. */
int attr_get(struct mount *m, struct inode *i, struct stat *ret, double *ret_timeout);
/* The same for INODE_NODE and INODE_DATA under the read lock. */
void attr_of_node(const struct mount *m, const struct inode *i, const struct znode *n, struct stat *ret);
/* Returns whether the inode is a directory of policy.backed_dirs whose znode does not exist. Only the policy then knows
 * whether the directory exists. */
bool attr_lacks_backing_znode(struct mount *m, const struct inode *i);
/* The znode's data as `cat` prints it (one final newline where the format says so). Never NULL; a new reference. Under
 * the read lock. */
struct bytes *shown_value(const struct inode *i, const struct znode *n);
/* Returns for how long the kernel may cache the name of this inode at most, in seconds. */
double longest_name_of(const struct mount *m, const struct inode *i);
/* Fills in the reply to a lookup of this inode. Returns 0 or ESTALE. */
int fill_entry(struct mount *m, struct inode *i, double entry_timeout, struct fuse_entry_param *e);
/* Answers with an inode (lookup, mkdir, ...), whose last lookup goes with the answer. */
void reply_inode(fuse_req_t req, struct inode *i, double entry_timeout);
/* The same for create: opens a handle, which goes with the answer. */
void reply_created(fuse_req_t req, struct inode *i, double entry_timeout, struct handle *h);
/* Answers an open: `h` goes with the answer. */
void reply_opened(fuse_req_t req, struct handle *h);
/* "No such name", which the kernel may keep if `keep`. */
void reply_no_entry(fuse_req_t req, bool keep);
void reply_attr(fuse_req_t req, struct inode *i);
/* A slice of `value`. */
void reply_slice(fuse_req_t req, const void *data, size_t len, size_t size, off_t off);

/* ---- operations ---- */
void op_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void op_forget(fuse_req_t req, fuse_ino_t ino, uint64_t n);
void op_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *forgets);
void op_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void op_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void op_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void op_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);

void op_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void op_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void op_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void op_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t new_parent, const char *new_name,
        unsigned flags);
void op_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t device);
void op_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);
void op_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name);

void op_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void op_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, struct fuse_file_info *fi);
void op_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void op_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t len, off_t off, struct fuse_file_info *fi);
void op_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void op_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void op_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
void op_poll(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct fuse_pollhandle *ph);

void op_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void op_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set, struct fuse_file_info *fi);
void op_readlink(fuse_req_t req, fuse_ino_t ino);
void op_statfs(fuse_req_t req, fuse_ino_t ino);
void op_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void op_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size);
void op_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value, size_t size, int flags);
void op_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name);

/* ---- mount.c, for tests: a mount without a kernel; `args` are libfuse's ---- */
int mount_new(const struct mount_config *config, const char *const *options, size_t n_options, struct mount **ret,
        char **ret_why);
