/* The store thread: one loop for the connection, what is read, and what is to be written. */
#include "fs/store/zookeeper/zookeeper.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/net/settings.h"
#include "fs/store/zookeeper/transactions.h"

/* The audit (follower.h) reads a slice in each such part of the session's timeout. */
#define AUDIT_PART 18

struct zookeeper_store {
    struct store base;
    struct store_config config;
    struct mirror *mirror;
    struct settle *settle;
    const char *const *roots;
    const char *needed;
    struct servers servers;
    struct tls *tls;
    struct login *login;
    pthread_t thread;
    bool started;
    atomic_int_fast64_t fresh_ms; /* CLOCK_MONOTONIC: at that time the mirror was as the ensemble said */
    atomic_int timeout_ms;        /* of the session */
    /* of the store thread */
    struct session *session;
    struct follower *follower;
    struct transactions *transactions;
    bool connected;       /* as the state function was told */
    GPtrArray *causes;    /* while it loads: why each server has failed */
    size_t taken;         /* transactions, ever */
    size_t answered;      /* rounds through transactions_work() */
    int wake;             /* eventfd */
    pthread_mutex_t lock; /* protects the members below */
    char *user;
    GPtrArray *submitted; /* struct txn */
    bool closing;
};

static void tell_state(struct zookeeper_store *s, enum store_state state, const char *why)
{
    s->connected = state == STORE_CONNECTED || state == STORE_STALE;
    if (s->config.state)
        s->config.state(s->config.ctx, state, why);
}

/* ---- what the parts tell ---- */

static void on_connected(void *ctx)
{
    struct zookeeper_store *s = ctx;
    atomic_store(&s->timeout_ms, session_timeout(s->session));
    pthread_mutex_lock(&s->lock);
    g_free(s->user);
    s->user = session_user(s->session);
    pthread_mutex_unlock(&s->lock);
    transactions_connected(s->transactions);
    follower_connected(s->follower);
}

static void on_disconnected(void *ctx, const char *why)
{
    struct zookeeper_store *s = ctx;
    if (follower_disconnected(s->follower)) {
        session_same_again(s->session);
        return;
    }
    if (s->causes && !g_ptr_array_find_with_equal_func(s->causes, why, g_str_equal, NULL))
        g_ptr_array_add(s->causes, g_strdup(why));
    tell_state(s, STORE_DISCONNECTED, why);
}

static void on_expired(void *ctx)
{
    tell_state(ctx, STORE_EXPIRED, "the session has expired");
}

static void on_event(void *ctx, enum zookeeper_event type, const char *path, int64_t zxid)
{
    struct zookeeper_store *s = ctx;
    follower_event(s->follower, type, path, zxid);
}

static int64_t now_ms(void *ctx)
{
    struct zookeeper_store *s = ctx;
    return s->config.now_ms(s->config.ctx);
}

/* What others did is work, too. A barrier that has begun waits for what is published until its transaction is answered,
 * so this is work of the oldest of them, or else of its own time. */
static gen_t hold_others(struct zookeeper_store *s)
{
    gen_t now = settle_hold_now(s->settle), gen = now;
    pthread_mutex_lock(&s->lock);
    const struct txn *oldest = transactions_oldest(s->transactions);
    if (!oldest && s->submitted->len > 0)
        oldest = s->submitted->pdata[0];
    if (oldest)
        gen = MIN(now, oldest->gen);
    pthread_mutex_unlock(&s->lock);
    settle_hold(s->settle, gen);
    settle_release(s->settle, now);
    return gen;
}

static void on_publish(void *ctx, struct commit *commit)
{
    struct zookeeper_store *s = ctx;
    struct txn *txn = transactions_find(s->transactions, commit->zxid);
    bool others = !txn && s->settle;
    commit->txn = txn;
    commit->gen = txn ? txn->gen : others ? hold_others(s) : 0;
    s->config.feed(s->config.ctx, commit);
    if (others)
        settle_release(s->settle, commit->gen);
    transactions_published(s->transactions, commit->zxid);
}

/* Also of a connection that ends at once: what was read until then is as good as ever. */
static void note_fresh(struct zookeeper_store *s)
{
    if (follower_is_current(s->follower))
        atomic_store(&s->fresh_ms, session_heard_ms(s->session));
}

static void on_round(void *ctx)
{
    struct zookeeper_store *s = ctx;
    note_fresh(s);
    transactions_round(s->transactions);
    if (!s->connected)
        tell_state(s, session_is_stale(s->session) ? STORE_STALE : STORE_CONNECTED, session_server(s->session));
}

/* ---- the loop ---- */

static int sooner(int a, int b)
{
    return a < 0 ? b : b < 0 ? a : MIN(a, b);
}

/* For how long the mirror may still be shown if nothing more is heard; negative: not any more. */
static int64_t fresh_for_ms(struct zookeeper_store *s)
{
    return atomic_load(&s->fresh_ms) + atomic_load(&s->timeout_ms) - monotonic_ms();
}

static void take_submitted(struct zookeeper_store *s)
{
    pthread_mutex_lock(&s->lock);
    g_autoptr(GPtrArray) txns = s->submitted;
    s->submitted = g_ptr_array_new();
    pthread_mutex_unlock(&s->lock);
    int wait_ms = (int)MAX(fresh_for_ms(s), 0);
    for (guint i = 0; i < txns->len; i++)
        transactions_add(s->transactions, txns->pdata[i], wait_ms);
    s->taken += txns->len;
}

/* Begins and ends all that needs nothing more from the network. The time in ms until there is more to do; -1: not
 * before something comes. */
static int work(struct zookeeper_store *s)
{
    take_submitted(s);
    return sooner(transactions_work(s->transactions), follower_work(s->follower));
}

/* Waits so long (-1: for as long as it takes) for something to come, and deals with it. */
static void await(struct zookeeper_store *s, int most_ms)
{
    struct pollfd fds[2] = {{0}, {.fd = s->wake, .events = POLLIN}};
    int ms = sooner(most_ms, session_poll(s->session, &fds[0]));
    uint64_t n;
    if (poll(fds, G_N_ELEMENTS(fds), ms) > 0 && fds[1].revents)
        (void)!read(s->wake, &n, sizeof n);
    session_work(s->session);
    note_fresh(s);
}

/* Is there a transaction that has not been answered? */
static bool has_work(struct zookeeper_store *s, bool *ret_closing)
{
    pthread_mutex_lock(&s->lock);
    bool submitted = s->submitted->len > 0;
    *ret_closing = s->closing;
    pthread_mutex_unlock(&s->lock);
    return submitted || transactions_count(s->transactions) > 0;
}

/* What has been submitted is still answered, if the ensemble is there to do it. */
static void *store_thread(void *arg)
{
    struct zookeeper_store *s = arg;
    bool closing;
    for (int ms = work(s); (has_work(s, &closing) && follower_is_current(s->follower)) || !closing; ms = work(s))
        await(s, ms);
    return NULL;
}

/* ---- the port ---- */

static char *list_names(const GPtrArray *names)
{
    GString *out = g_string_new(NULL);
    for (guint i = 0; i < names->len && i < 10; i++)
        g_string_append_printf(out, "%s/%s", i > 0 ? " " : "", (const char *)names->pdata[i]);
    return g_string_free(out, FALSE);
}

static int check_loaded(const struct zookeeper_store *s, char **ret_why)
{
    const char *chroot = s->servers.chroot, *refused = follower_load_refused(s->follower);
    if (refused)
        return explain(-EACCES, ret_why, "cannot read %s in that ensemble: %s", *chroot ? chroot : "/", refused);
    GPtrArray *names = follower_names(s->follower);
    if (names && (!s->needed || g_ptr_array_find_with_equal_func(names, s->needed, g_str_equal, NULL)))
        return 0;
    if (!names) {
        *ret_why = g_strdup_printf("%s does not exist in that ensemble; use the chroot at the end of zookeeper.connect "
                                   "in a broker's server.properties",
                *chroot ? chroot : "/");
    } else {
        g_autofree char *list = list_names(names);
        *ret_why = g_strdup_printf(
                "found no cluster in %s of that ensemble, which contains %s; append the chroot: zk://%s/CHROOT",
                *chroot ? chroot : "/", names->len > 0 ? list : "nothing", session_server(s->session));
    }
    return -ENOENT;
}

/* The first connection has to come within one round through the servers. */
static int zookeeper_load(struct store *base, node_visitor *visit, void *arg, char **ret_why)
{
    struct zookeeper_store *s = (struct zookeeper_store *)base;
    g_autoptr(GPtrArray) causes = s->causes = g_ptr_array_new_with_free_func(g_free);
    follower_load(s->follower, visit, arg);
    while (!follower_is_current(s->follower)) {
        await(s, work(s));
        bool broken = follower_is_loading(s->follower) && !session_is_connected(s->session);
        if (broken || session_rounds(s->session) > 0) {
            bool nobody = session_heard_ms(s->session) == 0 && !s->tls;
            if (nobody)
                g_ptr_array_add(causes,
                        g_strdup("check the servers against zookeeper.connect in a broker's server.properties"));
            g_ptr_array_add(causes, NULL);
            *ret_why = g_strjoinv("; ", (char **)causes->pdata);
            s->causes = NULL;
            return -EHOSTUNREACH;
        }
    }
    s->causes = NULL;
    return check_loaded(s, ret_why);
}

static int zookeeper_start(struct store *base)
{
    struct zookeeper_store *s = (struct zookeeper_store *)base;
    int err = pthread_create(&s->thread, NULL, store_thread, s);
    if (err == 0)
        pthread_setname_np(s->thread, "store");
    s->started = err == 0;
    return -err;
}

static size_t zookeeper_step(struct store *base)
{
    struct zookeeper_store *s = (struct zookeeper_store *)base;
    size_t before = s->taken;
    bool closing;
    await(s, 0);
    for (int ms = work(s); has_work(s, &closing) || follower_is_reading(s->follower); ms = work(s))
        await(s, ms);
    return s->taken - before;
}

static void wake(struct zookeeper_store *s)
{
    const uint64_t one = 1;
    (void)!write(s->wake, &one, sizeof one);
}

static void zookeeper_submit(struct store *base, struct txn *txn)
{
    struct zookeeper_store *s = (struct zookeeper_store *)base;
    pthread_mutex_lock(&s->lock);
    g_ptr_array_add(s->submitted, txn);
    pthread_mutex_unlock(&s->lock);
    wake(s);
}

/* Nobody says how much room an ensemble has. */
static void zookeeper_usage(struct store *base, struct store_usage *ret)
{
    *ret = (struct store_usage){0};
}

static bool zookeeper_in_reach(struct store *base)
{
    return fresh_for_ms((struct zookeeper_store *)base) >= 0;
}

static void zookeeper_close(struct store *base)
{
    struct zookeeper_store *s = (struct zookeeper_store *)base;
    pthread_mutex_lock(&s->lock);
    s->closing = true;
    pthread_mutex_unlock(&s->lock);
    wake(s);
    if (s->started)
        pthread_join(s->thread, NULL);
    take_submitted(s);
    session_free(s->session); /* answers what is under way */
    transactions_give_up(s->transactions);
    transactions_free(s->transactions);
    follower_free(s->follower);
    servers_clear(&s->servers);
    tls_free(s->tls);
    login_free(s->login);
    g_free(s->user);
    g_ptr_array_unref(s->submitted);
    pthread_mutex_destroy(&s->lock);
    close(s->wake);
    g_free(s);
}

static const struct store_ops zookeeper_ops = {
        .load = zookeeper_load,
        .start = zookeeper_start,
        .step = zookeeper_step,
        .submit = zookeeper_submit,
        .usage = zookeeper_usage,
        .in_reach = zookeeper_in_reach,
        .close = zookeeper_close,
};

static void make_parts(struct zookeeper_store *s, const struct zookeeper_config *zookeeper)
{
    s->session = session_new(&(struct session_config){
            .servers = &s->servers,
            .tls = s->tls,
            .detour = zookeeper->detour,
            .login = s->login,
            .timeout_ms = zookeeper->session_timeout_ms,
            .read_only = zookeeper->read_only,
            .ctx = s,
            .connected = on_connected,
            .disconnected = on_disconnected,
            .expired = on_expired,
            .event = on_event,
    });
    s->follower = follower_new(&(struct follower_config){
            .session = s->session,
            .chroot = s->servers.chroot,
            .roots = s->roots,
            .mirror = s->mirror,
            .audit_ms = zookeeper->session_timeout_ms / AUDIT_PART,
            .ctx = s,
            .now_ms = now_ms,
            .publish = on_publish,
            .round = on_round,
    });
    s->transactions = transactions_new(&(struct transactions_config){
            .session = s->session,
            .follower = s->follower,
            .mirror = s->mirror,
            .read_only = zookeeper->read_only,
            .has_login = s->login != NULL,
            .is_secret = zookeeper->is_secret,
            .readers_node = zookeeper->readers_node,
            .told = zookeeper->told,
            .ctx = zookeeper->ctx,
    });
}

static int read_tls(const char *file, struct tls **ret, char **ret_why)
{
    g_autoptr(GHashTable) settings = NULL;
    int rc = settings_read(file, &settings, ret_why);
    const char *enabled = rc == 0 ? g_hash_table_lookup(settings, "zookeeper.ssl.client.enable") : NULL;
    if (rc < 0 || (enabled && g_ascii_strcasecmp(enabled, "true") == 0))
        return rc < 0 ? rc : tls_new(settings, "zookeeper.ssl.", ret, ret_why);
    return explain(-EINVAL, ret_why, "%s: zookeeper.ssl.client.enable=true is missing", file);
}

int store_open_zookeeper(
        const struct zookeeper_config *zookeeper, const struct store_config *config, struct store **ret, char **ret_why)
{
    struct zookeeper_store *s = g_new0(struct zookeeper_store, 1);
    int rc = servers_parse(zookeeper->servers, &s->servers, ret_why);
    if (rc == 0 && zookeeper->tls_file)
        rc = read_tls(zookeeper->tls_file, &s->tls, ret_why);
    if (rc == 0 && zookeeper->auth_file)
        rc = login_new(zookeeper->auth_file, &s->login, ret_why);
    if (rc < 0) {
        tls_free(s->tls);
        servers_clear(&s->servers);
        g_free(s);
        return rc;
    }
    s->base.ops = &zookeeper_ops;
    s->config = *config;
    s->mirror = zookeeper->mirror;
    s->settle = zookeeper->settle;
    s->roots = zookeeper->roots;
    s->needed = zookeeper->needed;
    s->submitted = g_ptr_array_new();
    s->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    pthread_mutex_init(&s->lock, NULL);
    atomic_init(&s->timeout_ms, zookeeper->session_timeout_ms);
    make_parts(s, zookeeper);
    *ret = &s->base;
    return 0;
}

char *store_zookeeper_user(struct store *store)
{
    struct zookeeper_store *s = (struct zookeeper_store *)store;
    pthread_mutex_lock(&s->lock);
    char *user = g_strdup(s->user);
    pthread_mutex_unlock(&s->lock);
    return user;
}
