#pragma once
/*
 * The table in paths.c has one row for each pattern of paths, with its format, rules, guards and operations. A row's
 * functions get the path in their request. They must not look up other rows, so that the table depends on them and not
 * the reverse. Pure; any thread.
 */
#include "controller/namespace/actions.h"
#include "controller/namespace/values.h"

/* These continue enum path_flag, and fs/ ignores them. */
enum {
    PATH_MADE_NULL = PATH_POLICY_FLAG,           /* Kafka creates it with null data, so mkdir may too. */
    PATH_EPHEMERAL = PATH_POLICY_FLAG << 1,      /* It belongs to a broker's session. */
    PATH_NAMED_BY_TOPIC = PATH_POLICY_FLAG << 2, /* Its name is that of a topic. */
    PATH_NOT_KAFKAS = PATH_POLICY_FLAG << 3,     /* It is not below one of Kafka's top-level znodes. */
};

enum name_rule { NAME_ANY, NAME_TOPIC, NAME_PARTITION, NAME_BROKER, NAME_BROKER_OR_DEFAULT };

/* When a plain edit, which is no admin operation, may change a znode of zk:// or of a hosted cluster with -o guard
 * (live_rules.c). This enum and the next begin at 1, so that a test can find a row that lacks them. */
enum znode_rule {
    ZNODE_UNREAD = 1, /* always, because neither the brokers nor the controller read the node */
    ZNODE_YES,
    ZNODE_PREFIX,  /* if it is created by its sequential prefix; otherwise as ZNODE_GUARDED */
    ZNODE_MKDIR,   /* as a directory without data; otherwise as ZNODE_GUARDED */
    ZNODE_REPAIR,  /* if the node is missing, or its name or value is invalid; otherwise as ZNODE_GUARDED */
    ZNODE_GUARDED, /* with -o noguard */
    ZNODE_RAW,     /* with -o raw */
};

struct znode_rules {
    enum znode_rule create, set, remove;
    const char *instead; /* the advice in a refusal, in which {} stands for the topic or user in the path */
};

/* Which admin operations apply to the path. On kafka://, nothing else changes the cluster (polled_rules.c). On any
 * source, planning an admin operation can wait for brokers. */
enum admin_area {
    AREA_NONE = 1,
    AREA_OTHER,
    AREA_CONFIG,
    AREA_NOTIFICATION, /* kafka:// accepts a notification and drops it, because its brokers need none. */
    AREA_TOPIC,
    AREA_INSIDE_TOPIC,
};

/* What a request means. Each function may be NULL. If it is, or returns false, the request is a plain change of the
 * znode. actions.c calls them in this order. */
struct path_operations {
    /* Only this function is called with -o raw too. A rename calls the target's first, and then the source's. */
    bool (*always)(const struct actions *a, const struct request *r, struct plan *ret);
    /* Returns true if it has refused the request. It is also asked before a value is written, without the value. */
    bool (*guard)(const struct request *r, struct plan *ret);
    /* With PATH_MARKER, it also plans the creation of a file. */
    void (*mkdir)(const struct actions *a, const struct request *r, struct plan *ret);
    /* Gets a JSON value that the row's check has accepted, as `doc` (which it may change) and as `stored`. */
    bool (*write)(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
    /* For rm, rmdir, and rm of `.data`. */
    bool (*remove)(const struct actions *a, const struct request *r, struct plan *ret);
};

/* What a request in `.state` means. Others are refused. This is a separate struct, as a znode can be named `.state`. */
struct state_operations {
    void (*mkdir)(const struct actions *a, const struct request *r, struct plan *ret);
    bool (*rmdir)(const struct actions *a, const struct request *r, struct plan *ret);
    /* `text` has the finished lines of one write(2), or a JSON object. It has no NUL, byte order mark or CR. */
    void (*lines)(const struct admin *a, const char *text, struct plan *ret);
    char *(*why_malformed)(const char *text, size_t len); /* as in struct path_traits */
};

struct path_row {
    const char *pattern; /* for path_matches() */
    unsigned flags;
    enum admin_area area;
    struct znode_rules znodes;
    bool has_local_directory;          /* kafka:// may make and remove it while it is empty, in the mount only. */
    bool (*only_if)(const char *path); /* The row matches only paths that this accepts. May be NULL. */
    bool (*is_offered)(const struct admin *a); /* If it returns false, PATH_PLANNED is off. May be NULL. */

    enum node_format format;
    value_check check;                                      /* of FORMAT_JSON */
    dialect_check check_in;                                 /* in place of `check` */
    size_t (*finished_batch)(const char *text, size_t len); /* as in struct path_traits */
    enum name_rule name;
    const char *sequential; /* in place of `name`: the prefix before its sequence number */
    const char *example;    /* a value that people write */

    struct path_operations operations;
    struct state_operations state;
};

extern const struct path_row path_rows[];
extern const size_t n_path_rows;

/* Returns the first row that matches. A path that none matches gets a row without a pattern, and never NULL. */
const struct path_row *path_row_of(const char *path);

static inline bool path_has(const char *path, unsigned flag)
{
    return path_row_of(path)->flags & flag;
}

/* Does Kafka give this znode a meaning of its own? */
bool path_is_known(const char *path);
/* Does creating this name make the next sequential node? */
bool path_is_sequential_prefix(const struct path_row *row, const char *path);
/* Returns the names of Kafka's top-level znodes, ended by NULL. */
const char *const *path_roots(void);
/* Returns whether the znode is shown as a directory even without children. It is a callback for mirror_new(). */
bool kafka_always_directory(void *unused, const char *path);
