#include "controller/source/ensemble.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include "controller/namespace/running.h"
#include "controller/namespace/schema.h"
#include "fs/base/explain.h"
#include "fs/store/zookeeper/zookeeper.h"
#include "fs/tree/path.h"

#define SCHEME "zk://"
/* Kafka's zookeeper.session.timeout.ms */
#define SESSION_TIMEOUT_MS 18000

/* ---- opening ---- */

static char *probe(const struct source_options *o)
{
    return g_str_has_prefix(o->source, SCHEME) ? g_strdup(o->source) : NULL;
}

static int check(const struct source *s, char **ret_why)
{
    const struct source_options *o = &s->options;
    const char *what = o->use == SOURCE_LOAD    ? "--load makes a new cluster"
                       : o->use != SOURCE_MOUNT ? NULL
                       : o->broker_files        ? "-b hosts a broker"
                       : o->brokers             ? "--brokers hosts brokers"
                       : o->adopt               ? "-o adopt is about log dirs"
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

static int open_store(const struct source *s, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why)
{
    const struct zookeeper_config zookeeper = {
            .servers = s->name + strlen(SCHEME),
            .tls_file = s->options.zk_tls_file,
            .auth_file = s->options.zk_auth_file,
            .roots = schema_roots(),
            .needed = "brokers",
            .session_timeout_ms = SESSION_TIMEOUT_MS,
            .read_only = !s->can.writable,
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

static int read_once(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    const struct store_config config = {0}; /* what changes meanwhile does not matter */
    const struct source_mount nothing = {.mirror = mirror_new(NULL, NULL)};
    struct visitor v = {.visit = reader->visit, .arg = reader->arg};
    struct store *store = NULL;
    int rc = open_store(s, &nothing, &config, &store, ret_why);
    if (rc == 0)
        rc = store_load(store, visit_and_count, &v, ret_why);
    if (rc == 0 && v.denied > 0) {
        *ret_why = g_strdup_printf("%s: %u entries may not be read by this user", s->name, v.denied);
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

static int ensemble_open(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    struct ensemble *e = g_new0(struct ensemble, 1);
    e->mount = *mount;
    e->requests = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    pthread_mutex_init(&e->lock, NULL);
    s->state = e;
    return open_store(s, mount, config, &s->store, ret_why);
}

static void ensemble_state(void *ensemble, enum store_state state, const char *why)
{
    struct ensemble *e = ensemble;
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

static char *status(const struct source *s)
{
    struct ensemble *e = s->state;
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

static void ensemble_free(void *ensemble)
{
    struct ensemble *e = ensemble;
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

static void ensemble_applied(void *ensemble, const struct commit *commit)
{
    struct ensemble *e = ensemble;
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

const struct source_kind ensemble_kind = {
        .can = {.writable = true, .live = true, .remote_brokers = true},
        .probe = probe,
        .check = check,
        .open = ensemble_open,
        .read = read_once,
        .status = status,
        .feed = ensemble_applied,
        .connection = ensemble_state,
        .free = ensemble_free,
};
