#include "controller/program/cluster.h"
#include <errno.h>
#include <pthread.h>
#include "controller/diagnosis/check/check.h"
#include "controller/admin/live_brokers.h"
#include "controller/admin/reassign/mover/mover.h"
#include "controller/brokers/engine/broker_files.h"
#include "controller/brokers/engine/controller_thread.h"
#include "controller/brokers/engine/engine.h"
#include "controller/brokers/engine/known_brokers.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/no_brokers.h"
#include "controller/server/server.h"
#include "fs/base/explain.h"

struct cluster {
    struct dialect dialect;
    struct settle *settle;
    struct full_logs *full_logs;
    struct controller_thread *controller;
    struct brokers_port brokers;
    struct readers *readers;
    struct policy *policy;
    struct engine *engine; /* NULL, like `server` and `faults`, unless brokers are hosted */
    struct server *server;
    struct faults *faults;
    bool needs_all_brokers;
    void (*warn)(const char *text); /* may be NULL */
    gen_t start_gen; /* held from the beginning, because the mount serves requests before the brokers start */
    struct live_brokers remote_brokers;
    pthread_mutex_t lock; /* protects the two flags below; held while threads are started */
    pthread_cond_t changed;
    bool settled, stopping;
};

/* Where real log dirs are hosted, some programs of the admitted users may be looking for
 * the real cluster at this very port. They change nothing unless somebody has opened it to them. */
static const char *refuse_clients(const struct cluster_config *config)
{
    return config->adopt && !config->listen ? "these brokers use adopted log dirs (-o adopt), so clients may change "
                                              "nothing unless you mount with -o listen=ADDRESS"
                                            : NULL;
}

static void host_brokers(struct cluster *c, const struct cluster_config *config, struct known_brokers *known)
{
    c->needs_all_brokers = config->brokers > 0;
    c->warn = config->warn;
    c->start_gen = settle_hold_now(c->settle);
    c->server = server_new(&(struct server_config){
            .store = config->store,
            .mirror = config->mirror,
            .settle = config->settle,
            .events = config->events,
            .errors = config->errors,
            .requests = config->requests,
            .faults = c->faults,
            .address = config->listen,
            .uid = config->uid,
            .warn = config->warn,
            .refusal = refuse_clients(config),
            .autocreate = config->autocreate,
            .is_clone = known_brokers_is_clone(known),
    });
    c->engine = engine_new(&(struct engine_config){
            .store = config->store,
            .mirror = config->mirror,
            .dialect = c->dialect,
            .settle = config->settle,
            .events = config->events,
            .errors = config->errors,
            .requests = config->requests,
            .faults = c->faults,
            .controller = c->controller,
            .full_logs = c->full_logs,
            .raw = config->raw,
            .why_no_start = config->adopt ? NULL : check_why_no_start,
            .known = known,
            .config_change_expiry_ms = config->config_change_expiry_ms,
            .clients = server_port(c->server),
    });
}

/* Takes `known` over; NULL: no broker is hosted. */
static struct cluster *new_cluster(const struct cluster_config *config, struct known_brokers *known)
{
    struct cluster *c = g_new0(struct cluster, 1);
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->changed, NULL);
    c->dialect = dialect_of(config->mirror);
    c->settle = config->settle;
    c->full_logs = full_logs_new(config->adopt, mirror_zxid(config->mirror));
    c->faults = known ? faults_new(server_requests()) : NULL;
    c->controller = controller_thread_new(&(struct controller_thread_config){
            .store = config->store,
            .mirror = config->mirror,
            .dialect = c->dialect,
            .settle = config->settle,
            .events = config->events,
            .errors = config->errors,
            .full_logs = c->full_logs,
            .faults = c->faults,
    });
    if (known)
        host_brokers(c, config, known);
    else
        controller_thread_connect(c->controller, &no_brokers_link);
    c->remote_brokers = (struct live_brokers){config->client, config->mirror};
    if (config->client)
        c->brokers = live_brokers_port(&c->remote_brokers);
    else
        c->brokers = c->engine ? engine_port(c->engine) : no_brokers;
    c->readers = readers_new(&(struct readers_config){
            .tree = config->mirror,
            .brokers = &c->brokers,
            .source = config->source,
            .is_clone = known_brokers_is_clone(known),
            .client = config->client,
            .poller = config->poller,
            .store = config->source.kind.in_zookeeper ? config->store : NULL,
            .settle = config->settle,
            .errors = config->errors,
    });
    c->policy = kafka_policy_new(&(struct kafka_policy_config){
            .mirror = config->mirror,
            .controller = controller_thread_port(c->controller),
            .brokers = c->brokers,
            .readers = c->readers,
            .events = config->events,
            .errors = config->errors,
            .faults = c->faults,
            .executor = config->executor,
            .store = config->store,
            .settle = config->settle,
            .covered = config->covered,
            .ctx = config->ctx,
            .decisions = config->decisions,
            .guards_moves = config->guards_moves,
            .guard = config->guard,
            .confirm = config->confirm,
            .waits = config->waits,
            .health = config->health,
    });
    return c;
}

int cluster_open(const struct cluster_config *config, struct cluster **ret, char **ret_why)
{
    struct known_brokers *known = NULL;
    int rc = config->cluster_dir
                     ? known_brokers_open(config->cluster_dir, config->mirror, config->errors, &known, ret_why)
                     : 0;
    if (rc != 0)
        return rc;
    struct cluster *c = new_cluster(config, known);
    if (c->engine)
        rc = broker_files_read(c->engine, config->broker_files, config->brokers, ret_why);
    if (rc != 0) {
        cluster_free(c);
        return rc;
    }
    *ret = c;
    return 0;
}

const struct policy *cluster_policy(struct cluster *c)
{
    return c->policy;
}

bool cluster_lacks_brokers(const struct cluster *c)
{
    return c->engine && !engine_has_brokers(c->engine);
}

static bool changes_controller(const struct commit *commit)
{
    for (size_t i = 0; i < commit->n_changes; i++) {
        const char *path = commit->changes[i].path;
        if (strcmp(path, "/controller") == 0 || strcmp(path, "/controller_epoch") == 0)
            return true;
    }
    return false;
}

gen_t cluster_hold_cause(struct cluster *c, const struct commit *commit)
{
    /* The controller can drop its work as soon as the mirror shows this commit, even before it gets the event. */
    if (c->engine && changes_controller(commit))
        return settle_hold_oldest(c->settle);
    return mover_hold_cause(kafka_policy_admin(c->policy)->mover);
}

void cluster_feed(struct cluster *c, const struct commit *commit)
{
    kafka_policy_feed(c->policy, commit);
    controller_thread_feed(c->controller, commit);
    if (c->engine) {
        server_feed(c->server, commit);
        engine_feed(c->engine, commit);
    }
}

static void on_settled(void *arg)
{
    struct cluster *c = arg;
    if (!c->needs_all_brokers || !engine_has_failed(c->engine)) /* Otherwise the mount is about to fail. */
        kafka_policy_ready(c->policy);
    pthread_mutex_lock(&c->lock);
    c->settled = true;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
}

/* Returns when the start is done, or cluster_stop() was called. */
static void wait_settled(struct cluster *c, struct settle_waiter *waiter)
{
    pthread_mutex_lock(&c->lock);
    while (!c->settled && !c->stopping)
        pthread_cond_wait(&c->changed, &c->lock);
    pthread_mutex_unlock(&c->lock);
    if (settle_cancel(c->settle, waiter))
        return;
    /* on_settled() is being called, and needs the cluster until it returns. */
    pthread_mutex_lock(&c->lock);
    while (!c->settled)
        pthread_cond_wait(&c->changed, &c->lock);
    pthread_mutex_unlock(&c->lock);
}

static int start_threads(struct cluster *c)
{
    const struct admin *admin = kafka_policy_admin(c->policy);
    int rc = admin_kind(admin).writable ? mover_start(admin->mover) : 0;
    if (rc < 0)
        return rc;
    if (!c->engine) /* the controller thread still answers for `.state` */
        return controller_thread_start(c->controller);
    struct brokers_port brokers = engine_port(c->engine);
    struct controller_port controller = controller_thread_port(c->controller);
    rc = server_start(c->server, kafka_policy_admin(c->policy), &brokers, &controller);
    if (rc == 0)
        rc = controller_thread_start(c->controller);
    return rc < 0 ? rc : engine_start(c->engine, c->start_gen);
}

int cluster_start(struct cluster *c)
{
    pthread_mutex_lock(&c->lock);
    bool stopping = c->stopping;
    int rc = stopping ? 0 : start_threads(c);
    pthread_mutex_unlock(&c->lock);
    if (c->engine)
        settle_release(c->settle, c->start_gen);
    if (rc == 0 && !stopping)
        wait_settled(c, settle_wait(c->settle, settle_begin(c->settle), on_settled, c));
    return rc;
}

static void add_failure(void *lines, const struct hosted_view *b)
{
    if (b->failure)
        g_ptr_array_add(lines, g_strdup_printf("broker %d did not start: %s", b->id, b->failure));
}

int cluster_check_start(struct cluster *c, char **ret_why)
{
    g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
    if (!c->engine)
        return 0;
    c->brokers.inspect(c->brokers.ctx, -1, add_failure, lines);
    g_autofree char *unused_file = c->brokers.unused_file(c->brokers.ctx);
    if (unused_file)
        g_ptr_array_add(lines, g_strconcat("a broker did not start: ", unused_file, NULL));
    for (guint i = 0; c->warn && i + c->needs_all_brokers < lines->len; i++)
        c->warn(lines->pdata[i]);
    if (c->needs_all_brokers && lines->len > 0)
        return explain(-EIO, ret_why, "%s; to mount the cluster all the same, leave out --brokers",
                (char *)lines->pdata[lines->len - 1]);
    return 0;
}

void cluster_stop(struct cluster *c)
{
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
    mover_stop(kafka_policy_admin(c->policy)->mover);
    if (c->server)
        server_stop(c->server);
    /* The controller first: it must not take the brokers' end for their death. */
    controller_thread_stop(c->controller);
    if (c->engine)
        engine_stop(c->engine);
}

void cluster_free(struct cluster *c)
{
    if (!c)
        return;
    kafka_policy_free(c->policy);
    readers_free(c->readers);
    engine_free(c->engine);
    server_free(c->server);
    faults_free(c->faults);
    controller_thread_free(c->controller);
    full_logs_free(c->full_logs);
    pthread_cond_destroy(&c->changed);
    pthread_mutex_destroy(&c->lock);
    g_free(c);
}
