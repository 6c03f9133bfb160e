#pragma once
/*
 * Inodes: what the kernel knows by a number. Five kinds:
 *
 *   INODE_NODE     a znode: a directory, or a file with the znode's data. Number: znode_ino().
 *   INODE_DATA     the file `.data` in a znode's directory. Number: znode_ino() + 1.
 *   INODE_STAGED   a file that has been created but is no znode yet (or is one under another number: a sequential
 *                  node, a value that made a directory). Becomes the way to its znode's data once that is made.
 *   INODE_TEMP     a private temporary file.
 *   INODE_VIRTUAL  something below `.state`.
 *
 * The numbers of the first two come from the mirror, those of the others have the highest bit set; none is ever used
 * twice in a mount. A znode's number is dead once the znode is removed, or has become a directory and so has another
 * number: its inode stays for those who have it open, everybody else is told ESTALE and looks the name up again.
 *
 * An inode is in the table while the kernel counts lookups of it or has it open. The table's lock is a leaf; it
 * protects the table and the members marked so. The mirror's read lock may be held when it is taken.
 */
#include <stdatomic.h>
#include <sys/stat.h>
#include "fs/base/journal.h"
#include "fs/fuse/callers/process.h"
#include "fs/fuse/write/staging.h"
#include "fs/tree/policy.h"

struct inode_table;

enum inode_type { INODE_NODE, INODE_DATA, INODE_STAGED, INODE_TEMP, INODE_VIRTUAL };

/* INODE_STAGED. `path` is the znode that was asked for. */
struct staged {
    char *path;
    bool data;          /* the `.data` of `path` */
    bool exclusive;     /* O_EXCL: it must not exist when the value is whole */
    bool action;        /* to make it empty is an action, which waits for the close: a value may come, and is refused */
    bool refused;       /* a touch has been told why there is no znode */
    bool directory;     /* mkdir succeeded, and the znode is yet to come */
    bool made;          /* its creation has succeeded, and must not be repeated although the znode is not there */
    bool copy;          /* by a program that copies a tree (copy.h) */
    atomic_size_t size; /* of what is staged */
};

/* INODE_TEMP, private until it is unlinked, or its directory removed. All but the first three members are the FUSE
 * thread's. */
struct temp {
    _Atomic uint64_t parent; /* inode of the directory; 0: unlinked, or renamed over a node. Set under the table lock */
    /* The content is the value of a rename that is under way or has succeeded: a write would reach nobody. */
    atomic_bool taken;
    char *name;
    struct staging *content;
    mode_t mode;
    uid_t uid;
    gid_t gid;
    struct timespec atime, mtime, ctime;
    bool dated;             /* it has been given a time of its own */
    bool backup;            /* private because of its name (RULING_PRETEND_BACKUP) */
    struct process creator; /* only with policy.guard, and not of a backup */
};

struct listings;
struct snapshot;

enum virtual_kind {
    VIRTUAL_DIRECTORY,
    VIRTUAL_FILE,
    VIRTUAL_WRITABLE,
    VIRTUAL_LINK,
    VIRTUAL_SETTLED,
    VIRTUAL_JOURNAL,
    VIRTUAL_LAST
};

/* INODE_VIRTUAL. A journal's inode is a view: its file begins with the oldest line kept when it was looked up, and only
 * grows from there, as `tail -f` wants it. A later lookup may give another inode. For any other file, it gives another
 * inode whenever this one may still be in use (snapshot.h). st_ino depends on the path alone. */
struct virtual_file {
    char *path; /* "/.state" or below */
    enum virtual_kind kind;
    char *backing_znode; /* of a directory of policy.backed_dirs; otherwise NULL */
    struct journal *journal;
    struct journal_extent view;
    size_t header_len; /* of its first line, `lost N` */
    uint64_t shown_ino;
    struct listings *listings;  /* VIRTUAL_DIRECTORY, once listed (virtual.h); set by the FUSE thread */
    struct snapshot *snapshot;  /* a file or link that is computed */
    atomic_bool size_is_cached; /* the reply to its lookup let the kernel cache the size */
    bool awaits_open;           /* with `snapshot`: an open may still follow the lookup; table lock */
};

struct inode {
    uint64_t ino;
    atomic_uint refs;
    enum inode_type type : 8;
    enum node_format format : 8; /* of the znode's data */
    bool sensitive;
    bool marker;        /* PATH_MARKER, with policy.guard */
    bool stays;         /* no write removes this name */
    bool is_stable;     /* PATH_STABLE */
    bool is_request;    /* PATH_REQUEST, unless it is a marker */
    uint64_t nlookup;   /* table lock */
    atomic_uint opens;  /* set under the table lock */
    atomic_int creator; /* pid of who has it open since creating it: his `touch` is no second one */
    struct znode *node; /* a reference. NODE, DATA: always; STAGED: once made (table lock) */
    union {
        struct staged *staged;
        struct temp *temp;
        struct virtual_file *virtual_file;
    };
};

/* The root's inode is there from the beginning. `raw`: nothing has a format. */
struct inode_table *inode_table_new(struct mirror *mirror, const struct policy *policy, bool raw);
void inode_table_free(struct inode_table *t);

/* A new reference, or NULL for a number that is not in the table. */
struct inode *inode_get(struct inode_table *t, uint64_t ino);
struct inode *inode_ref(struct inode *i);
struct inode *inode_unref(struct inode *i);

/* The inode of a znode (INODE_NODE, INODE_DATA), entered if need be, with one lookup more. Under the mirror's read
 * lock. `path` may be NULL (then it is found). A new reference. */
struct inode *inode_lookup_node(struct inode_table *t, struct znode *n, enum inode_type type, const char *path);
/* New inodes of the other kinds, with one lookup; the last argument is taken over. A new reference. */
struct inode *inode_new_staged(struct inode_table *t, struct staged *staged);
struct inode *inode_new_temp(struct inode_table *t, struct temp *temp);
void temp_free(struct temp *temp); /* that has not become an inode */
/* Reuses the existing inode for the same directory, the same view of a journal, or a computed file that nobody uses.
 * `caller` is the thread that does the lookup, or 0 if that is unknown. */
struct inode *inode_lookup_virtual(struct inode_table *t, struct virtual_file *v, pid_t caller);
/* Returns the inode number of this virtual path, or 0 if the kernel does not know the path. */
uint64_t inode_number_virtual(struct inode_table *t, const char *path);
/* The next lookup gives another inode: the kernel finds nothing in a directory that it has seen removed. */
void inode_unlink_virtual(struct inode_table *t, const char *path);

/* Returns the paths of the virtual inodes that `matches` accepts. `matches` is called with the table's lock held. */
GPtrArray *inode_find_virtuals(struct inode_table *t, bool (*matches)(const char *path, void *arg), void *arg);

/* One lookup more of an inode that is held. */
void inode_lookup_again(struct inode_table *t, struct inode *i);
/* Takes `n` lookups back. */
void inode_forget(struct inode_table *t, uint64_t ino, uint64_t n);
void inode_opened(struct inode_table *t, struct inode *i);
void inode_closed(struct inode_table *t, struct inode *i);
/* Does the kernel count lookups of this number? */
bool inode_known(struct inode_table *t, uint64_t ino);
/* A staged inode has become the way to `n` (a reference is taken). Under the mirror's read lock or with `n` held. */
void inode_made(struct inode_table *t, struct inode *i, struct znode *n);
/* The znode behind an inode of the first three kinds: a new reference, or NULL. */
struct znode *inode_node(struct inode_table *t, struct inode *i);
bool inode_has_node(struct inode_table *t, struct inode *i);
/* The path of that znode, or of the one that a staged inode may become. To be freed. */
char *inode_path(struct inode_table *t, struct inode *i);
/* Is it the `.data` of a directory? */
bool inode_is_data(const struct inode *i);

/* Is this still the number of a znode that is there (INODE_NODE, INODE_DATA)? Under the mirror's read lock. */
bool inode_alive(const struct inode *i);

/* Private temporary files by name; the caller holds the inode. */
struct inode *inode_find_temp(struct inode_table *t, uint64_t parent, const char *name); /* a new reference */
bool inode_has_temp_of(struct inode_table *t, struct process creator);
void inode_unlink_temp(struct inode_table *t, struct inode *i);
/* All of a directory that has been removed. Any thread. */
void inode_unlink_temps(struct inode_table *t, uint64_t parent);
/* Has it become a node's value? Whoever has it open can read it; its name means the node. */
bool inode_temp_is_replaced(const struct inode *i);
