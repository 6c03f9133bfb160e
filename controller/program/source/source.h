#pragma once
/*
 * SOURCE on the command line: what it names, and how its tree is read. Callers test the flags in `kind`, and never
 * `ops`. To add a source, see ops.h.
 *
 * Functions that return an int return 0, or -errno with one line in `*ret_why` (to be freed).
 */
#include <glib.h>
#include <stdatomic.h>
#include "controller/kafka/ports.h"
#include "fs/base/journal.h"
#include "fs/store/store.h"
#include "fs/tree/mirror.h"

struct client; /* controller/remote/client/client.h */
struct scope;  /* controller/remote/bootstrap/scope.h */
struct detour; /* fs/net/detour.h */

enum source_use { SOURCE_MOUNT, SOURCE_READ, SOURCE_LOAD };

/* The strings are borrowed, and NULL if not given. */
struct source_options {
    const char *source; /* as typed */
    enum source_use use;
    bool read_only, write, adopt, raw; /* -o */
    bool noautocreate;
    bool broker_files;             /* -b */
    bool brokers;                  /* --brokers */
    const GPtrArray *broker_paths; /* char *, those of -b */
    const char *chroot;            /* a valid znode path */
    const char *zk_tls_file, *zk_auth_file, *command_config, *listener, *token_command, *cluster_id;
    const struct detour *detour;
    int64_t refresh_ms; /* -1: not given */
    /* Returns the mount point of a cluster directory, to be freed, or NULL. */
    char *(*find_mount)(const char *directory);
    /* Visits the tree that the daemon of a cluster directory has in memory. Returns -ENOTCONN if there is none. */
    int (*read_mount)(const char *directory, node_visitor *visit, void *arg, char **ret_why);
};

struct source_mount {
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct client *client; /* NULL without remote brokers */
};

struct source {
    const struct source_ops *ops;
    struct source_options options;
    struct cluster_kind kind;        /* that of `ops`, narrowed by the options */
    char *name;                      /* as the mount table shows it: a URL, or an absolute path without links */
    GHashTable *client_settings;     /* of --command-config, if the name needed them; else NULL */
    char *origin;                    /* "KEY in FILE", if the name is from there; else NULL */
    const char *cluster_dir;         /* has the brokers' properties files; NULL unless it hosts brokers */
    const struct scope *scope;       /* may be set before source_open(): only this is needed, and only once */
    bool defers_settings;            /* may be set likewise: kafka:// reads configs, quotas and ACLs after the start */
    bool polls_at_once;              /* with `defers_settings`: it begins to read them before anybody asks */
    struct store *store;             /* set by source_open() */
    const struct executor *executor; /* set by source_open() for zk:// (controller/admin/executor.h) */
    struct poller *poller;           /* set by source_open() for kafka:// */
    struct journal *errors;          /* of the mount */
    atomic_bool incomplete;          /* after source_open(): a part of its files could not be read */
    void *state;                     /* belongs to `ops` */
};

/* Recognizes the source and checks the options. Call source_clear() even after a failure. */
int source_find(const struct source_options *o, struct source *ret, char **ret_why);
/* The members of the source_mount must still exist. */
void source_clear(struct source *s);

/* A client for its brokers. `*ret` stays NULL if they do not run elsewhere. */
int source_client_new(const struct source *s, struct client **ret, char **ret_why);

/* ---- mounted ---- */
/* Opens `s->store` and loads it into the mirror. */
int source_open(struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why);
/* Closes the store, also after a failed source_open(). */
void source_close(struct source *s);
/* Store thread, for each commit, after mirror_apply(). A commit by another client may follow from an earlier request of
 * this mount. Returns the generation that the commit's consequences take, which the caller releases; 0: its own. */
gen_t source_feed(struct source *s, const struct commit *commit);
/* Store thread: store_config's `state`. */
void source_connection(struct source *s, enum store_state state, const char *why);
/* After source_open(). */
struct source_port source_port(struct source *s, const char *label);

/* ---- offline ---- */
struct source_reader {
    node_visitor *visit;
    void *arg;
    void (*fault)(void *arg, const char *where, const char *what); /* as in store_check() */
    void *fault_arg;
    bool is_repeated; /* the user has already been told what the source leaves out */
    bool *is_mounted; /* is set if the daemon of a cluster directory has given the tree; may be NULL */
};
/* Visits all that can be read of the cluster. -EUCLEAN: something is missing, and no fault says so. -ENOENT: the tree
 * holds no cluster, or several. */
int source_read(const struct source *s, const struct source_reader *reader, char **ret_why);
/* Visits what `--dump` prints. It needs no cluster, and returns -EUCLEAN if something is missing. */
int source_dump(const struct source *s, node_visitor *visit, void *arg, char **ret_why);
/* `--load` from stdin. */
int source_load(const struct source *s, char **ret_why);
