#pragma once
/*
 * Where records lie: the seam between the store, which knows ZooKeeper's rules, and a file or memory, which knows
 * none. One thread at a time. A backend sees batches: reads of what is durable, then one commit.
 */
#include "fs/store/local/record.h"
#include "fs/store/store.h"

/* One record to be written. */
struct record_write {
    uint64_t parent_id;
    const char *name;
    const struct node *node; /* NULL: removed */
};

/* One record, or a damaged place, as walk() finds it. */
struct record_view {
    int err;          /* 0; -EUCLEAN, -EPROTO: see record_decode(); -EIO: records from about this key on are lost */
    const char *what; /* the error in words */
    const void *key;
    size_t key_len;
    uint64_t parent_id;      /* of the key, with `name` */
    const char *name;        /* NULL: no znode has such a key */
    struct node node;        /* valid if err is 0; borrowed */
    const struct meta *meta; /* not NULL: this is the meta record, and no node; valid if err is 0 */
};

struct backend;
struct backend_ops {
    const char *name; /* for messages */
    /* 0 with a reference to the data; -ENOENT; -EUCLEAN; any other error is one of the disk. */
    int (*get)(struct backend *b, uint64_t parent_id, const char *name, struct node *ret);
    /* Makes all writes and `meta` durable, or none of them. -ENOSPC: nothing happened, and it may be tried again. After
     * any other error nobody knows what the disk holds. Removals come first in the array. */
    int (*commit)(struct backend *b, const struct record_write *writes, size_t n, const struct meta *meta);
    /* These two may be NULL, and are called between the batches of a store that may be written. The first returns NULL,
     * or a static text that says why a commit would be lost. The second returns the error that a commit must expect,
     * such as -EROFS or -ENOSPC, or 0. */
    const char *(*why_lost)(struct backend *b);
    int (*probe)(struct backend *b);
    /* Does store_check_file() between two batches. A backend that has `probe` must have this too. */
    int (*inspect)(struct backend *b, store_fault *fault, void *arg);
    /* The batch ends without a commit. */
    void (*reset)(struct backend *b);
    /* Visits every record in the order of keys until `visit` returns non-zero; returns that, or -errno. The meta
     * record, if it is among them, comes first. */
    int (*walk)(struct backend *b, int (*visit)(void *arg, const struct record_view *view), void *arg);
    void (*usage)(struct backend *b, struct store_usage *ret); /* any thread */
    void (*close)(struct backend *b);
};

/* What a batch may take of the space that is kept for removals. All of it is theirs alone, so they always end well. */
enum last_space { LAST_SPACE_NONE, LAST_SPACE_HALF, LAST_SPACE_ALL };

struct backend {
    const struct backend_ops *ops;
    struct meta meta;           /* as committed */
    enum last_space last_space; /* for the next commit */
};

/* Puts a store on top of a backend, which it then owns, also after an error. `read_only`: nothing is written, and the
 * ephemerals that are left in it are hidden. */
int store_open_backend(
        struct backend *b, bool read_only, const struct store_config *config, struct store **ret, char **ret_why);

/* The two records that a new tree begins with. */
#define ROOT_OF_NEW_TREE ((struct node){.id = ROOT_ID})
#define META_OF_NEW_TREE ((struct meta){.zxid = 0, .next_id = ROOT_ID + 1})
