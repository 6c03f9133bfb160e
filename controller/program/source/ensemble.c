#include "controller/program/source/ensemble.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/remote/client/client.h"
#include "controller/mount/namespace/paths.h"
#include "controller/admin/ensemble/zookeeper_executor.h"
#include "controller/admin/ensemble/awaited.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/store/zookeeper/zookeeper.h"

#define SCHEME "zk://"
/* Kafka's zookeeper.session.timeout.ms */
#define SESSION_TIMEOUT_MS 18000
#define STALE "the server has no quorum and is in read-only mode, so its data may be stale"

/* ---- opening ---- */

static char *probe(const struct source_options *o)
{
    return g_str_has_prefix(o->source, SCHEME) ? g_strdup(o->source) : NULL;
}

int ensemble_check(const struct source *s, char **ret_why)
{
    const struct source_options *o = &s->options;
    const char *what = o->use == SOURCE_LOAD    ? "--load"
                       : o->use != SOURCE_MOUNT ? NULL
                       : o->broker_files        ? "-b"
                       : o->brokers             ? "--brokers"
                       : o->adopt               ? "-o adopt"
                                                : NULL;
    if (!what)
        return 0;
    return explain(-EPERM, ret_why, "%s needs a cluster directory, but %s is a live cluster", what, o->source);
}

/* Of a change whose caller got ETIMEDOUT. */
static void note_outcome(void *errors, const char *path, const char *what)
{
    journal_error(errors, ETIMEDOUT, path, "the connection was lost during this change; outcome: %s", what);
}

static bool is_secret(const char *path)
{
    return path_has(path, PATH_SECRET);
}

static int open_store(const struct source *s, const struct source_mount *mount, const struct store_config *config,
        struct store **ret, char **ret_why)
{
    const struct zookeeper_config zookeeper = {
            .servers = s->name + strlen(SCHEME),
            .tls_file = s->options.zk_tls_file,
            .auth_file = s->options.zk_auth_file,
            .detour = s->options.detour,
            .roots = path_roots(),
            .needed = "brokers",
            .is_secret = is_secret,
            .readers_node = "/controller", /* A running broker has made it, so it shows their zookeeper.set.acl. */
            .session_timeout_ms = SESSION_TIMEOUT_MS,
            .read_only = !s->kind.writable,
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
    bool stale;
};

static void note_stale(void *arg, enum store_state state, const char *why)
{
    ((struct visitor *)arg)->stale = state == STORE_STALE;
}

static void visit_and_count(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct visitor *v = arg;
    v->denied += data == &bytes_denied;
    v->visit(v->arg, path, data, stat);
}

static int read_once(const struct source *s, const struct source_reader *reader, char **ret_why)
{
    const struct source_mount nothing = {.mirror = mirror_new(NULL, NULL)};
    struct visitor v = {.visit = reader->visit, .arg = reader->arg};
    const struct store_config config = {.state = note_stale, .ctx = &v}; /* what changes meanwhile does not matter */
    struct store *store = NULL;
    int rc = open_store(s, &nothing, &config, &store, ret_why);
    if (rc == 0)
        rc = store_load(store, visit_and_count, &v, ret_why);
    if (rc == 0 && v.denied > 0) {
        *ret_why = g_strdup_printf("%s: this user may not read %u znodes", s->name, v.denied);
        rc = -EUCLEAN;
    } else if (rc == 0 && v.stale) {
        rc = explain(-EUCLEAN, ret_why, "%s: " STALE, s->name);
    }
    store_close(store);
    mirror_free(nothing.mirror);
    return rc;
}

/* ---- what a mount keeps ---- */

struct ensemble {
    struct source_mount mount;
    struct executor *executor;
    struct awaited *awaited; /* NULL: read-only */
    pthread_mutex_t lock;    /* protects all below */
    bool connected, stale;
    int64_t lost_us; /* since when it has been disconnected or stale; 0: it is not */
    char *since;     /* NULL: nothing is known yet */
    char *why;       /* the server, or why there is no connection */
};

static int ensemble_open(
        struct source *s, const struct source_mount *mount, const struct store_config *config, char **ret_why)
{
    struct ensemble *e = g_new0(struct ensemble, 1);
    e->mount = *mount;
    pthread_mutex_init(&e->lock, NULL);
    s->state = e;
    const struct awaited_mount awaited = {mount->mirror, mount->settle, mount->errors};
    e->awaited = s->kind.writable ? awaited_new(&awaited, monotonic_ms) : NULL;
    int rc = e->awaited ? awaited_start(e->awaited) : 0;
    if (rc < 0)
        return explain(rc, ret_why, "cannot start a thread: %s", strerror(-rc));
    rc = open_store(s, mount, config, &s->store, ret_why);
    s->executor = e->executor = zookeeper_executor_new(s->store, mount->settle, e->awaited);
    return rc;
}

static void ensemble_state(void *ensemble, enum store_state state, const char *why)
{
    struct ensemble *e = ensemble;
    bool stale = state == STORE_STALE, connected = stale || state == STORE_CONNECTED;
    pthread_mutex_lock(&e->lock);
    bool changed = !e->since || connected != e->connected;
    if (changed) {
        g_autoptr(GDateTime) now = g_date_time_new_now_utc();
        g_free(e->since);
        e->since = g_date_time_format(now, "%Y-%m-%dT%H:%M:%SZ");
    }
    g_free(e->why);
    e->why = g_strdup(why);
    bool warns = stale && !e->stale;
    e->connected = connected;
    if (connected)
        e->stale = stale;
    e->lost_us = state == STORE_CONNECTED ? 0 : e->lost_us ?: g_get_monotonic_time();
    pthread_mutex_unlock(&e->lock);
    if (changed && e->awaited)
        awaited_connection(e->awaited, connected);
    if (changed)
        journal_event(e->mount.events, connected ? "connected to %s" : "disconnected: %s", why);
    if (warns)
        journal_error(e->mount.errors, 0, "/", "%s: " STALE, why);
}

/* Whoever mounts in the background does not see the log. */
static int load_and_warn(struct source *s, const struct source_mount *mount, char **ret_why)
{
    const struct ensemble *e = s->state;
    int rc = store_load(s->store, mirror_load, mount->mirror, ret_why);
    if (rc == 0 && e->stale)
        fprintf(stderr, "kafkafs: %s: " STALE "\n", e->why);
    return rc;
}

char *ensemble_add_user(char *status, const char *words, char *user)
{
    if (!user)
        return status;
    GString *line = g_string_new(status);
    g_string_append_printf(line, "; %s ", words);
    text_append_printable(line, user, strlen(user));
    g_free(status);
    g_free(user);
    return g_string_free(line, FALSE);
}

static char *status(const struct source *s)
{
    struct ensemble *e = s->state;
    const char *migrating = lookup_is_migrating(e->mount.mirror) ? "migrating, " : "";
    pthread_mutex_lock(&e->lock);
    char *line = e->connected ? g_strdup_printf("%sconnected %s since %s%s", migrating, e->why, e->since,
                                        e->stale ? ": " STALE : "")
                              : g_strdup_printf("%sdisconnected since %s: %s", migrating, e->since, e->why);
    pthread_mutex_unlock(&e->lock);
    line = ensemble_add_user(line, "logged in as", store_zookeeper_user(s->store));
    return ensemble_add_user(line, "logged in to the brokers as", client_user(e->mount.client));
}

static struct source_health health(const struct source *s)
{
    struct ensemble *e = s->state;
    pthread_mutex_lock(&e->lock);
    struct source_health h = {.up = e->lost_us == 0};
    h.age_ms = h.up ? 0 : (g_get_monotonic_time() - e->lost_us) / 1000;
    pthread_mutex_unlock(&e->lock);
    return h;
}

static gen_t feed(void *ensemble, const struct commit *commit)
{
    struct ensemble *e = ensemble;
    return e->awaited ? awaited_feed(e->awaited, commit) : 0;
}

static void stop(void *ensemble)
{
    struct ensemble *e = ensemble;
    awaited_stop(e->awaited);
}

static void ensemble_free(void *ensemble)
{
    struct ensemble *e = ensemble;
    awaited_free(e->awaited);
    g_free(e->executor);
    pthread_mutex_destroy(&e->lock);
    g_free(e->since);
    g_free(e->why);
    g_free(e);
}

const struct source_ops ensemble_source_ops = {
        .kind = {.writable = true, .live = true, .remote_brokers = true, .in_zookeeper = true},
        .probe = probe,
        .check = ensemble_check,
        .open = ensemble_open,
        .read = read_once,
        .status = status,
        .health = health,
        .load_mirror = load_and_warn,
        .feed = feed,
        .connection = ensemble_state,
        .stop = stop,
        .free = ensemble_free,
};
