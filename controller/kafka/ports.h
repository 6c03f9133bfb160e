#pragma once
/*
 * What a mount asks of the cluster behind it: tables of functions, since who answers may be another one in every mount.
 * Any thread may call them, and none blocks unless it says so. `gen` is held by the caller until the answer.
 */
#include <glib.h>
#include "controller/kafka/controller_view.h"
#include "controller/kafka/requests.h"
#include "fs/base/settle.h"

struct bytes;         /* fs/tree/bytes.h */
struct config_entity; /* controller/config/entity.h */

/* What there is to be read of a broker that runs. */
struct running_broker {
    struct broker *core;            /* controller/brokers/broker/broker.h */
    struct config_manager *configs; /* controller/config/manager.h */
    char *const *log_dirs;          /* n_log_dirs; the core knows them by their index */
    size_t n_log_dirs;
    struct full_logs *full_logs; /* NULL: no log holds messages */
};

/* A hosted broker, whether it runs or not. */
struct hosted_view {
    int32_t id;
    const char *state;
    const char *failure; /* why the state is `failed`, else NULL */
    int64_t stop_zxid;   /* of the last change before it last began to stop; 0 if it never has */
    bool replication_paused, deletion_paused;
    bool is_raw, is_adopted;                /* the mount has -o raw, or -o adopt */
    const struct broker_endpoint *endpoint; /* where it serves clients; NULL: nowhere */
    /* Its first listener that would require TLS or a login in Kafka, but admits every client here; or NULL. */
    const struct broker_endpoint *unchecked;
    GPtrArray *log_dirs;       /* char *: those of its properties file, as last read; never changed, and may be NULL */
    struct running_broker now; /* all zero while it is stopped; `core` is NULL until it has started */
    const bool *online;        /* for each of its log dirs */
    /* The path of each `-delete` directory that it has failed to remove -> a static reason. It may have gone since. */
    GHashTable *undeleted;
    const char *why_unreachable; /* why it cannot serve although it runs, or NULL */
};

enum broker_command {
    BROKER_STOP,
    BROKER_RUN,
    BROKER_PAUSE_REPLICATION,
    BROKER_RUN_REPLICATION,
    BROKER_PAUSE_DELETION,
    BROKER_RUN_DELETION,
};

/* The brokers: hosted (controller/brokers/engine/engine.h) or live (controller/admin/live_brokers.h). */
struct brokers_port {
    void *ctx;
    /* Both call `answer(arg, err)` once, with 0 or a positive errno, whose reason is in `.state/errors` then.
     *
     * touch brokers/ids/B: the properties file is read anew and the broker starts; answered when it has registered or
     * cannot. Running already: 0 at once; with a failed log dir it is shut down in order first, and starts again. In a
     * cluster directory an id that nobody knows gets a file with defaults. */
    void (*start)(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg);
    /* rm brokers/ids/B: dies, nothing is tidied up; answered when its ephemerals are gone. */
    void (*kill)(void *ctx, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg);
    /* Hosted only; both block. 0, ENOENT or ESHUTDOWN. The first calls `read` (may be NULL) for broker `id`, or for
     * each if that is -1, on the thread that owns them. The second returns when the command has begun; it
     * returns EAGAIN if the command needs a running broker. */
    int (*inspect)(void *ctx, int32_t id, void (*read)(void *arg, const struct hosted_view *b), void *arg);
    int (*command)(void *ctx, int32_t id, enum broker_command command, gen_t gen);
    /* The integer that the broker of the lowest id has for a broker-level key (`default.replication.factor`). Hosted
     * only. */
    int64_t (*default_int)(void *ctx, const char *key, int64_t fallback);
    /* What the properties file of broker `id`, as last read, says for a key. Newly allocated; NULL: nothing. */
    char *(*file_value)(void *ctx, int32_t id, const char *key);
    /* Blocks. Returns why a properties file has no broker that `inspect` could show, to be freed; or NULL if all
     * have one. Hosted only. */
    char *(*unused_file)(void *ctx);
    /* Returns whether the locations of the log dirs could not be saved. Hosted only. */
    bool (*has_unsaved_log_dirs)(void *ctx);
    /* Blocks. Adds what broker `id` uses for `keys` (ended by NULL), and what its properties file sets of them, to two
     * tables (char* -> char*). 0, or an errno with a reason; ETIMEDOUT: the broker is unreachable now. */
    int (*describe)(
            void *ctx, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why);
    /* Blocks. Would the brokers accept `config` for the entity, in which the keys `changed` are set or removed? 0;
     * EINVAL with a broker's message; or another errno with the reason why they could not be asked. */
    int (*validate)(
            void *ctx, const struct config_entity *e, const GPtrArray *changed, GHashTable *config, char **ret_why);
    /* A barrier begins: what others have done to the log dirs by now is work, and held, when this returns. Does not
     * wait for the disks. Hosted only, like `visit`. */
    void (*look)(void *ctx);
    /* Calls `read` once, soon, with broker `id` as it is then, for as long as the call takes; NULL: it does not run.
     * Also on the thread that owns the brokers. */
    void (*visit)(void *ctx, int32_t id, void (*read)(void *arg, const struct running_broker *b), void *arg);
};

/* Where a broker's clients reach it (controller/server/server.h). */
struct clients_port {
    void *ctx;
    /* The broker opens these listeners and closes its others. Each gets the host and port that were bound; port 0 if
     * none was. A port other than the configured one is reported in `.state/errors`. */
    void (*open)(void *ctx, int32_t id, const char *rack, struct broker_endpoint *listeners, size_t n);
    /* Its ports refuse connections when this returns. */
    void (*close)(void *ctx, int32_t id);
    /* The metadata cache of a broker has been updated. */
    void (*updated)(void *ctx);
    bool listens; /* false with -o listen=none */
};

/* The controller (controller/brokers/engine/controller_thread.h). */
struct controller_port {
    void *ctx;
    /* Blocks. Appends the view. 0, ENOENT, or the errno of a node that it depends on. */
    int (*show)(void *ctx, const struct view_request *request, GString *out);
    /* `touch` of an existing marker in /admin/delete_topics. */
    void (*retry_deletion)(void *ctx, const char *topic, gen_t gen);
    /* Partitions that no live broker leads get a leader that is not in sync, if need be. `names`: a set of char*
     * "topic/partition", taken over. `tried(arg)` is called once: what the tree says of them then came of it. */
    void (*elect_unclean)(void *ctx, GHashTable *names, gen_t gen, void (*tried)(void *arg), void *arg);
};

/* How well the tree follows its source. */
struct source_health {
    bool up;           /* no poll has failed, no connection is lost, no log has gone silent */
    bool hides_topics; /* it may have topics that this user cannot see */
    int64_t age_ms;    /* since the tree was last known to be current; -1: unknown */
};

/* What is mounted (controller/program/source/source.h). */
struct source_port {
    void *ctx;
    const char *label;          /* what people call the cluster; may be NULL */
    char *(*status)(void *ctx); /* the line of `.state/source`, to be freed */
    struct source_health (*health)(void *ctx);
    int (*probe_store)(void *ctx, char **ret_why); /* store_probe(); may be NULL */
    int (*inspect_store)(
            void *ctx, void (*fault)(void *arg, const char *where, const char *what), void *arg, char **ret_why);
    bool incomplete; /* a part of it could not be read */
    struct cluster_kind kind;
};
