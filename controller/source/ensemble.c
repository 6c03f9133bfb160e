#include "controller/source/ensemble.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include "controller/cluster.h"
#include "controller/namespace/running.h"
#include "fs/base/explain.h"
#include "fs/store/zookeeper/zookeeper.h"
#include "fs/tree/path.h"

#define SCHEME "zk://"
/* Kafka's zookeeper.session.timeout.ms */
#define SESSION_TIMEOUT_MS 18000

/* ---- opening ---- */

bool ensemble_is_source(const char *source)
{
    return g_str_has_prefix(source, SCHEME);
}

int ensemble_check_options(const struct options *o, char **ret_why)
{
    const char *what = o->command == COMMAND_LOAD    ? "--load makes a new cluster"
                       : o->command != COMMAND_MOUNT ? NULL
                       : o->broker_files->len > 0    ? "-b hosts a broker"
                       : o->brokers > 0              ? "--brokers hosts brokers"
                       : o->adopt                    ? "-o adopt is about log dirs"
                                                     : NULL;
    if (!what)
        return 0;
    return explain(-EPERM, ret_why, "%s, and %s is a running cluster that has its own", what, o->source);
}

/* Of a change whose caller got ETIMEDOUT. */
static void note_outcome(void *errors, const char *path, const char *what)
{
    journal_error(errors, ETIMEDOUT, path, "the connection broke while this was changed: %s", what);
}

int ensemble_open(const struct options *o, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why)
{
    const struct zookeeper_config zookeeper = {
            .servers = o->source + strlen(SCHEME),
            .tls_file = o->zk_tls_file,
            .auth_file = o->zk_auth_file,
            .roots = cluster_roots(),
            .needed = "brokers",
            .session_timeout_ms = SESSION_TIMEOUT_MS,
            .read_only = !o->write || o->read_only,
            .mirror = mount->mirror,
            .settle = mount->settle,
            .told = note_outcome,
            .ctx = mount->errors,
    };
    return store_open_zookeeper(&zookeeper, config, ret, ret_why);
}

/* ---- once, without a mount ---- */

struct visitor {
    node_visitor *visit;
    void *arg;
    unsigned denied;
};

static void visit_and_count(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct visitor *v = arg;
    v->denied += data == &bytes_denied;
    v->visit(v->arg, path, data, stat);
}

int ensemble_load(const struct options *o, node_visitor *visit, void *arg, char **ret_why)
{
    const struct store_config config = {0}; /* what changes meanwhile does not matter */
    const struct source_mount nothing = {.mirror = mirror_new(NULL, NULL)};
    struct visitor v = {.visit = visit, .arg = arg};
    struct store *store = NULL;
    int rc = ensemble_open(o, &nothing, &config, &store, ret_why);
    if (rc == 0)
        rc = store_load(store, visit_and_count, &v, ret_why);
    if (rc == 0 && v.denied > 0) {
        *ret_why = g_strdup_printf("%s: %u entries may not be read by this user", o->source, v.denied);
        rc = -EUCLEAN;
    }
    store_close(store);
    mirror_free(nothing.mirror);
    return rc;
}

/* ---- what a mount keeps ---- */

struct ensemble {
    struct source_mount mount;
    GHashTable *requests; /* path -> struct pending; store thread */
    pthread_mutex_t lock; /* protects all below */
    bool connected;
    char *since; /* NULL: nothing is known yet */
    char *why;   /* the server, or why there is no connection */
};

struct ensemble *ensemble_new(const struct source_mount *mount)
{
    struct ensemble *e = g_new0(struct ensemble, 1);
    e->mount = *mount;
    e->requests = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    pthread_mutex_init(&e->lock, NULL);
    return e;
}

void ensemble_state(struct ensemble *e, enum store_state state, const char *why)
{
    bool connected = state == STORE_CONNECTED;
    pthread_mutex_lock(&e->lock);
    bool changed = !e->since || connected != e->connected;
    if (changed) {
        g_autoptr(GDateTime) now = g_date_time_new_now_utc();
        g_free(e->since);
        e->since = g_date_time_format(now, "%Y-%m-%dT%H:%M:%SZ");
    }
    g_free(e->why);
    e->why = g_strdup(why);
    e->connected = connected;
    pthread_mutex_unlock(&e->lock);
    if (changed)
        journal_event(e->mount.events, connected ? "connected to %s" : "disconnected: %s", why);
}

char *ensemble_say(void *ensemble)
{
    struct ensemble *e = ensemble;
    const char *migrating = running_is_migrating(e->mount.mirror) ? "migrating, " : "";
    pthread_mutex_lock(&e->lock);
    char *line = e->connected ? g_strdup_printf("%sconnected %s since %s", migrating, e->why, e->since)
                              : g_strdup_printf("%sdisconnected since %s: %s", migrating, e->since, e->why);
    pthread_mutex_unlock(&e->lock);
    return line;
}

/* ---- requests to the cluster's controller ---- */

/* One that was made through this mount. It is held as work while it can go on. */
struct pending {
    bool held;
    gen_t gen;
};

static void let_go(struct ensemble *e, struct pending *r)
{
    if (r->held)
        settle_release(e->mount.settle, r->gen);
    r->held = false;
}

/* `gen` is held by what has just changed. */
static void judge_request(struct ensemble *e, const char *path, struct pending *r, gen_t gen)
{
    if (!running_can_go_on(e->mount.mirror, path)) {
        let_go(e, r);
    } else if (!r->held) {
        settle_hold(e->mount.settle, gen);
        *r = (struct pending){true, gen};
    }
}

static void judge_requests(struct ensemble *e, gen_t gen)
{
    GHashTableIter it;
    gpointer path, request;
    g_hash_table_iter_init(&it, e->requests);
    while (g_hash_table_iter_next(&it, &path, &request))
        judge_request(e, path, request, gen);
}

void ensemble_free(struct ensemble *e)
{
    if (!e)
        return;
    GHashTableIter it;
    gpointer request;
    g_hash_table_iter_init(&it, e->requests);
    while (g_hash_table_iter_next(&it, NULL, &request))
        let_go(e, request);
    g_hash_table_unref(e->requests);
    pthread_mutex_destroy(&e->lock);
    g_free(e->since);
    g_free(e->why);
    g_free(e);
}

void ensemble_applied(struct ensemble *e, const struct commit *commit)
{
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        struct pending *r = g_hash_table_lookup(e->requests, c->path);
        bool gone = c->type == NODE_DELETED;
        if (r && gone) {
            let_go(e, r);
            g_hash_table_remove(e->requests, c->path);
        } else if (!r && !gone && commit->txn && running_is_request(c->path)) {
            r = g_new0(struct pending, 1);
            g_hash_table_insert(e->requests, g_strdup(c->path), r);
            judge_request(e, c->path, r, commit->gen);
        } else if (path_child_of(c->path, "/brokers/ids") || strcmp(c->path, "/controller") == 0) {
            judge_requests(e, commit->gen);
        }
    }
}
