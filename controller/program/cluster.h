#pragma once
/* A whole cluster in this process: controller thread, engine and namespace policy, made from a cluster directory or a
 * list of broker files. app.c wires it between store and mount. */
#include "controller/admin/confirm/review.h"
#include "controller/admin/decisions.h"
#include "controller/kafka/ports.h"
#include "controller/mount/state/health_options.h"
#include "fs/base/journal.h"
#include "fs/tree/policy.h"
#include "fs/base/settle.h"
#include "fs/store/store.h"

struct cluster;
struct client;

struct cluster_config {
    struct store *store;
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors;
    struct journal *requests;       /* only needed with cluster_dir */
    const char *cluster_dir;        /* brokers from its *.properties; NULL: no engine and no server */
    GPtrArray *broker_files;        /* char*, -b; only with cluster_dir */
    int brokers;                    /* --brokers=N, 0: not given; writes server-N.properties where there is none */
    const char *listen;             /* the IP address at which brokers listen, or "none"; NULL: loopback */
    uid_t uid;                      /* server_config.uid */
    void (*warn)(const char *what); /* server_config.warn */
    int64_t config_change_expiry_ms;
    struct source_port source;
    const struct executor *executor; /* these two as in struct source */
    struct poller *poller;
    struct decisions decisions;
    bool guard, guards_moves; /* controller/mount/namespace/policy.h */
    enum confirm_mode confirm;
    bool adopt; /* host log dirs that hold messages */
    bool raw;
    bool autocreate; /* controller/server/auto_creation.h */
    /* How its brokers are asked, which run elsewhere (controller/remote/client/client.h); stopped before
     * cluster_free(). NULL: those that there are run here. */
    struct client *client;
    struct health_options health;
    bool waits; /* false with --wait=none */
    /* Gets the result of each mirror_cover(), on any thread. */
    void (*covered)(void *ctx, const struct commit *commit);
    void *ctx;
};

/* Reads the broker files. 0 or -errno with one line. */
int cluster_open(const struct cluster_config *config, struct cluster **ret, char **ret_why);
/* Returns whether this is a hosted cluster without any broker. Call it before cluster_start(). */
bool cluster_lacks_brokers(const struct cluster *c);
const struct policy *cluster_policy(struct cluster *c);
/* Store thread, before mirror_apply(): holds and returns the generation of earlier work that the commit may continue
 * or take over. Returns 0 if there is none. */
gen_t cluster_hold_cause(struct cluster *c, const struct commit *commit);
/* Store thread, for each commit, after mirror_apply(). */
void cluster_feed(struct cluster *c, const struct commit *commit);
/* Starts threads and brokers; returns when every broker has started or failed, and a controller, if there can be one,
 * has done all of its start-up. 0 or -errno: no thread; cluster_stop() is needed all the same. */
int cluster_start(struct cluster *c);
/* After cluster_start(), this warns of each broker that has failed. With --brokers, it returns -EIO for the last
 * one instead. */
int cluster_check_start(struct cluster *c, char **ret_why);
/* Stops brokers and controller; blocks. The store must still run. Another thread may be in cluster_start(), which then
 * returns soon, or has still to begin it: then nothing is started any more. */
void cluster_stop(struct cluster *c);
void cluster_free(struct cluster *c);
