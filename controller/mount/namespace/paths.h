#pragma once
/*
 * The table in paths.c has one row for each pattern of paths, with its format, rules, guards and operations. A row's
 * functions get the path in their request. They must not look up other rows, so that the table depends on them and not
 * the reverse. Pure; any thread.
 */
#include "controller/mount/namespace/actions.h"
#include "controller/mount/namespace/values.h"

/* Further flags of a path. They continue enum path_flag (fs/tree/policy.h), and fs/ ignores them. */
enum {
    PATH_MADE_NULL = PATH_POLICY_FLAG,           /* Kafka creates it with null data, so mkdir may too. */
    PATH_EPHEMERAL = PATH_POLICY_FLAG << 1,      /* It belongs to a broker's session. */
    PATH_NAMED_BY_TOPIC = PATH_POLICY_FLAG << 2, /* Its name is that of a topic. */
    PATH_NOT_KAFKAS = PATH_POLICY_FLAG << 3,     /* It is not below one of Kafka's top-level znodes. */
};

enum name_rule { NAME_ANY, NAME_TOPIC, NAME_PARTITION, NAME_BROKER, NAME_BROKER_OR_DEFAULT };

/* When a plain edit, meaning one that no admin operation has made, may change a znode (live_rules.c). ZNODE_NEVER
 * applies to every source, and the others to zk:// and to a hosted cluster with -o guard. This enum and the next begin
 * at 1, so that a test finds unset fields. */
enum znode_rule {
    ZNODE_UNREAD = 1, /* always, because neither the brokers nor the controller read the node */
    ZNODE_YES,
    ZNODE_PREFIX,  /* if it is created as a sequential znode; otherwise as ZNODE_GUARDED */
    ZNODE_MKDIR,   /* as a directory without data; otherwise as ZNODE_GUARDED */
    ZNODE_REPAIR,  /* if the node is missing, or its name or value is invalid; otherwise as ZNODE_GUARDED */
    ZNODE_GUARDED, /* with -o noguard */
    ZNODE_RAW,     /* with -o raw */
    ZNODE_NEVER,   /* never, because it has no effect; a temporary file of a known znode, as ZNODE_GUARDED */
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

/* The functions that plan a file operation on the path. If one is NULL or returns false, the operation is a plain
 * change of the znode. actions.c calls them in this order. */
struct path_operations {
    /* Plans any file operation, even with -o raw. For a rename, the new path's function runs before the old path's. */
    bool (*always)(const struct actions *a, const struct request *r, struct plan *ret);
    /* Returns true if it has refused the request. It is also called ahead of a write, when there is no value yet. */
    bool (*guard)(const struct request *r, struct plan *ret);
    /* Plans mkdir. With PATH_MARKER, it also plans the creation of a file. */
    void (*mkdir)(const struct actions *a, const struct request *r, struct plan *ret);
    /* Plans a write of JSON that passed the row's check. It gets the value as `stored`, and as a mutable `doc`. */
    bool (*write)(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
    /* Plans rm, rmdir, and rm of `.data`. */
    bool (*remove)(const struct actions *a, const struct request *r, struct plan *ret);
};

/* The functions that plan a file operation in `.state`. An operation without one is refused. They are apart from struct
 * path_operations, because a znode can be named `.state` too. */
struct state_operations {
    void (*mkdir)(const struct actions *a, const struct request *r, struct plan *ret);
    bool (*rmdir)(const struct actions *a, const struct request *r, struct plan *ret);
    /* Plans the complete lines of one write(2), or a JSON object. `text` has no NUL, byte order mark or CR. */
    void (*lines)(const struct admin *a, const char *text, struct plan *ret);
    char *(*why_malformed)(const char *text, size_t len); /* returns a document's syntax error, or NULL */
};

struct path_row {
    const char *pattern; /* the paths of this row; `*` matches one name, and a final `**` one or more */
    unsigned flags;
    enum admin_area area;
    struct znode_rules znodes;
    bool has_local_directory;                  /* On kafka://, it may be an empty directory that only the mount has. */
    bool (*only_if)(const char *path);         /* The row matches only paths that this accepts. May be NULL. */
    bool (*is_offered)(const struct admin *a); /* Whether this mount lets users write it. NULL means yes. */

    enum node_format format;
    const struct json_field *fields;                        /* of a document in FORMAT_JSON or FORMAT_CONFIG */
    value_check check;                                      /* validates a value of FORMAT_JSON */
    dialect_check check_in;                                 /* replaces `check` if Kafka's version matters */
    size_t (*finished_batch)(const char *text, size_t len); /* returns the length of the complete lines or documents */
    enum name_rule name;
    const char *sequential; /* if set, a name must be this prefix, alone or with a sequence number */
    const char *example;    /* a valid value, which the refusal of an empty one suggests */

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
