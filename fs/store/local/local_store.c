/* The store thread: group commit, the feed, the answers. */
#include "fs/store/local/backend.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/store/local/apply.h"
#include "fs/store/local/intake.h"
#include "fs/store/local/tree_walk.h"
#include "fs/store/local/session.h"

#define RETRY_US 1000000       /* a session's end that found no space */
#define CLIENT_RECENT_US 20000 /* how long after a client's transaction another is expected, at least */

struct local_store {
    struct store base;
    struct store_config config;
    struct backend *backend;
    struct intake *intake;
    pthread_t thread;
    bool started;
    atomic_int_fast64_t next_session;
    pthread_mutex_t backend_lock; /* keeps store_probe() away from the backend during a batch */
    _Atomic(char *) failure;      /* why it has failed for good, or NULL */
    bool opened_read_only;
    /* of the store thread */
    struct applier *applier;
    struct sessions *sessions;
    struct store_item *unfinished; /* ends of sessions that found no space; tried again with every group */
    bool read_only;
    int64_t commit_us;      /* moving average of a commit's time */
    int64_t last_client_us; /* CLOCK_MONOTONIC of the last group with a client's transaction */
    size_t clients;         /* at work: they were in the last group, or queued while it was being committed */
};

/* One item in the course of a batch. */
struct work {
    struct store_item *item;
    struct txn *txn; /* the item's, or the store's own that ends a session */
    int64_t time_ms;
    guint first, end; /* its changes, in the batch's array */
};

static int64_t monotonic_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * INT64_C(1000000) + t.tv_nsec / 1000;
}

/* ---- applying and committing ---- */

static bool session_open(void *ctx, int64_t session)
{
    return sessions_is_open(((struct local_store *)ctx)->sessions, session);
}

/* 0, or -errno of the backend. */
static int apply_work(struct local_store *s, struct work *w, GArray *changes)
{
    w->time_ms = s->config.now_ms(s->config.ctx);
    w->first = w->end = changes->len;
    if (w->item->type == ITEM_SESSION_OPEN) {
        sessions_open(s->sessions, w->item->session);
        return 0;
    }
    if (w->item->type == ITEM_SESSION_CLOSE) {
        sessions_end(s->sessions, w->item->session);
        txn_free(w->txn);
        w->txn = txn_new(TXN_INTERNAL);
        sessions_append_deletes(s->sessions, w->item->session, w->txn);
    }
    struct apply_env env = {.time_ms = w->time_ms,
            .session_open = session_open,
            .ctx = s,
            .raised_prefix = s->base.raised_prefix,
            .lowest_number = s->base.lowest_number};
    int err = apply_txn(s->applier, w->txn, &env, changes);
    w->end = changes->len;
    return err;
}

static int timed_commit(struct local_store *s)
{
    int64_t start = monotonic_us();
    int err = apply_commit(s->applier);
    s->commit_us += (monotonic_us() - start - s->commit_us) / 8;
    return err;
}

/* ---- publishing ---- */

/* The item has been dealt with, whatever came out. */
static void finish(struct work *w)
{
    struct store_item *item = w->item;
    if (item->type == ITEM_TXN)
        w->txn->done(w->txn, w->txn->arg);
    else
        txn_free(w->txn);
    if (item->done)
        item->done(item->arg);
    g_free(item);
}

static void publish(struct local_store *s, struct work *w, GArray *changes)
{
    if (w->end > w->first) {
        bool own = w->item->type != ITEM_TXN;
        struct commit commit = {
                .zxid = w->txn->zxid,
                .time_ms = w->time_ms,
                .gen = own ? w->item->gen : w->txn->gen,
                .txn = own ? NULL : w->txn,
                .changes = &g_array_index(changes, struct change, w->first),
                .n_changes = w->end - w->first,
        };
        sessions_follow(s->sessions, &commit);
        s->config.feed(s->config.ctx, &commit);
    }
    finish(w);
}

/* ---- failure ---- */

static const char *why_lost(struct local_store *s)
{
    return s->backend->ops->why_lost ? s->backend->ops->why_lost(s->backend) : NULL;
}

static void fail_for_good(struct local_store *s, const char *cause)
{
    s->failure = g_strdup_printf("%s; writes are disabled until the next mount", cause);
    g_autofree char *why = g_strdup_printf("%s: %s", s->backend->ops->name, s->failure);
    s->read_only = true;
    s->base.failures++;
    s->config.failed(s->config.ctx, why);
}

/* The batch was not committed. A session that could not be ended for want of space is ended later. */
static void refuse(struct local_store *s, struct work *w, int rc)
{
    bool is_internal = w->item->type == ITEM_TXN && w->txn->origin == TXN_INTERNAL;
    if (is_internal && rc == ZSTORENOSPACE)
        s->base.shortages++;
    else if (is_internal)
        s->base.failures++;
    if (w->item->type == ITEM_SESSION_CLOSE && rc == ZSTORENOSPACE) {
        txn_free(w->txn);
        w->item->next = s->unfinished;
        s->unfinished = w->item;
        return;
    }
    if (w->item->type == ITEM_TXN)
        txn_fail(w->txn, rc);
    finish(w);
}

/* ---- batches ---- */

static size_t count_clients(const struct work *works, size_t n)
{
    size_t clients = 0;
    for (size_t i = 0; i < n; i++)
        clients += works[i].item->type == ITEM_TXN && works[i].txn->origin == TXN_CLIENT;
    return clients;
}

static enum last_space last_space_of_txn(const struct txn *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++)
        if (txn->ops[i].type == OP_DELETE)
            return LAST_SPACE_ALL;
    return txn->makes_room ? LAST_SPACE_HALF : LAST_SPACE_NONE;
}

/* The least of what each may take, or something large would take what is kept for others. */
static enum last_space last_space_of(const struct work *works, size_t n)
{
    enum last_space least = LAST_SPACE_ALL;
    for (size_t i = 0; i < n; i++)
        if (works[i].item->type == ITEM_TXN)
            least = MIN(least, last_space_of_txn(works[i].txn));
    return least;
}

/* The first check keeps the batch out of a file that is not the store any more. The second keeps it from being
 * acknowledged if the file has gone during the commit. */
static int commit_batch(struct local_store *s, struct work *works, size_t n, GArray *changes, const char **ret_lost)
{
    *ret_lost = why_lost(s);
    if (*ret_lost)
        return -EIO;
    int err = 0;
    for (size_t i = 0; i < n && err == 0; i++)
        err = apply_work(s, &works[i], changes);
    s->backend->last_space = last_space_of(works, n);
    if (err == 0)
        err = changes->len > 0 ? timed_commit(s) : apply_commit(s->applier);
    if (err == 0)
        *ret_lost = why_lost(s);
    return *ret_lost ? -EIO : err;
}

/* Applies, commits and publishes as one. After an error it is as if nothing had been tried. */
static int try_batch(struct local_store *s, struct work *works, size_t n, const char **ret_lost)
{
    g_autoptr(GArray) changes = g_array_new(FALSE, FALSE, sizeof(struct change));
    s->base.commit_began_ms = monotonic_ms();
    pthread_mutex_lock(&s->backend_lock);
    int err = commit_batch(s, works, n, changes, ret_lost);
    if (err < 0)
        apply_rollback(s->applier);
    pthread_mutex_unlock(&s->backend_lock);
    s->base.commit_began_ms = 0;
    if (err < 0)
        return err;
    s->clients = count_clients(works, n) + intake_clients(s->intake); /* before those in it are answered */
    for (size_t i = 0; i < n; i++)
        publish(s, &works[i], changes);
    return 0;
}

static void run_batch(struct local_store *s, struct work *works, size_t n)
{
    const char *lost = NULL;
    int err = s->read_only ? 0 : try_batch(s, works, n, &lost);
    if (err == -ENOSPC && n > 1) { /* a large one must not fail the others */
        for (size_t i = 0; i < n; i++)
            run_batch(s, &works[i], 1);
        return;
    }
    if (err == 0 && !s->read_only)
        return;
    int rc = s->read_only ? ZNOTREADONLY : err == -ENOSPC ? ZSTORENOSPACE : ZSTOREIO;
    if (rc == ZSTOREIO)
        fail_for_good(s, lost ? lost : g_strerror(-err));
    for (size_t i = 0; i < n; i++)
        refuse(s, &works[i], rc);
}

/* Returns the number of transactions. */
static size_t run_group(struct local_store *s, struct store_item *group)
{
    g_autoptr(GArray) works = g_array_new(FALSE, TRUE, sizeof(struct work));
    struct store_item *lists[] = {s->unfinished, group};
    size_t n_txns = 0;
    s->unfinished = NULL;
    for (size_t i = 0; i < G_N_ELEMENTS(lists); i++) {
        for (struct store_item *item = lists[i]; item; item = item->next) {
            struct work work = {.item = item, .txn = item->txn};
            g_array_append_val(works, work);
            if (item->type == ITEM_TXN && item->txn->origin == TXN_CLIENT)
                s->last_client_us = monotonic_us();
            n_txns += item->type == ITEM_TXN;
        }
    }
    run_batch(s, (struct work *)(void *)works->data, works->len);
    return n_txns;
}

/* Nothing will be tried again. */
static void drop_unfinished(struct local_store *s)
{
    while (s->unfinished) {
        struct work work = {.item = s->unfinished};
        s->unfinished = work.item->next;
        finish(&work);
    }
}

/* How long a group waits for as many clients as are at work, or at least one. Those who were answered together come
 * back together, so one fsync goes on serving all of them, where without it two halves would take turns; and for a
 * client that makes one change after the other, while the controller makes others in consequence, one fsync serves
 * both. A client that does not come back is waited for once. */
static int64_t linger_us(const struct local_store *s)
{
    int64_t recent = MAX(CLIENT_RECENT_US, 4 * s->commit_us);
    return monotonic_us() - s->last_client_us < recent ? s->commit_us / 2 : 0;
}

static void *store_thread(void *arg)
{
    struct local_store *s = arg;
    for (;;) {
        struct store_item *group =
                intake_take(s->intake, s->unfinished ? RETRY_US : -1, MAX(s->clients, 1), linger_us(s));
        if (!group && intake_closed(s->intake))
            return NULL;
        run_group(s, group);
    }
}

static int local_start(struct store *base)
{
    struct local_store *s = (struct local_store *)base;
    int err = pthread_create(&s->thread, NULL, store_thread, s);
    if (err != 0)
        return -err;
    pthread_setname_np(s->thread, "store");
    s->started = true;
    return 0;
}

static size_t local_step(struct store *base)
{
    struct local_store *s = (struct local_store *)base;
    size_t n = 0;
    struct store_item *group;
    while ((group = intake_take(s->intake, 0, 0, 0)))
        n += run_group(s, group);
    return n;
}

/* ---- for other threads ---- */

static void push(struct local_store *s, const struct store_item *item)
{
    struct store_item *copy = g_memdup2(item, sizeof *item);
    if (intake_push(s->intake, copy))
        return;
    if (copy->type == ITEM_TXN)
        txn_fail(copy->txn, ZCONNECTIONLOSS);
    finish(&(struct work){.item = copy, .txn = copy->txn});
}

static void local_submit(struct store *s, struct txn *txn)
{
    push((struct local_store *)s, &(struct store_item){.type = ITEM_TXN, .txn = txn});
}

static int64_t local_session_open(struct store *base)
{
    struct local_store *s = (struct local_store *)base;
    int64_t session = atomic_fetch_add(&s->next_session, 1);
    push(s, &(struct store_item){.type = ITEM_SESSION_OPEN, .session = session});
    return session;
}

static void local_session_close(struct store *s, int64_t session, gen_t gen, void (*done)(void *arg), void *arg)
{
    push((struct local_store *)s,
            &(struct store_item){.type = ITEM_SESSION_CLOSE, .session = session, .gen = gen, .done = done, .arg = arg});
}

static void local_usage(struct store *s, struct store_usage *ret)
{
    struct backend *b = ((struct local_store *)s)->backend;
    b->ops->usage(b, ret);
}

static int local_probe(struct store *base, store_fault *fault, void *arg, char **ret_why)
{
    enum { PATIENCE_SECONDS = 3 };
    struct local_store *s = (struct local_store *)base;
    struct timespec deadline;
    if (s->failure)
        return explain(-EROFS, ret_why, "%s", s->failure);
    if (store_hangs(base))
        return explain(-ETIME, ret_why, STORE_HANGS);
    if (s->opened_read_only || !s->backend->ops->probe)
        return 0;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += PATIENCE_SECONDS;
    if (pthread_mutex_timedlock(&s->backend_lock, &deadline) != 0)
        return explain(-ETIMEDOUT, ret_why, "the store has been committing for %d seconds", PATIENCE_SECONDS);
    const char *lost = why_lost(s);
    struct backend *b = s->backend;
    int err = lost ? -EIO : fault ? b->ops->inspect(b, fault, arg) : b->ops->probe(b);
    pthread_mutex_unlock(&s->backend_lock);
    return err >= 0 ? err : explain(err, ret_why, "%s", lost ? lost : g_strerror(-err));
}

/* ---- opening and closing ---- */

static void note_ephemeral(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    if (stat->ephemeral_owner)
        txn_delete(arg, path, -1);
}

static bool no_session(void *ctx, int64_t session)
{
    return false;
}

/* Begins a new life of the store: all sessions of the former one have ended, and so have their ephemerals. */
static int begin_incarnation(struct local_store *s, char **ret_why)
{
    struct txn *txn = txn_new(TXN_INTERNAL);
    g_autoptr(GArray) changes = g_array_new(FALSE, FALSE, sizeof(struct change));
    struct apply_env env = {.time_ms = s->config.now_ms(s->config.ctx), .session_open = no_session};
    int err = 0;
    s->backend->last_space = LAST_SPACE_ALL;
    if (s->backend->meta.ephemerals > 0)
        err = tree_walk(s->backend, note_ephemeral, txn, ret_why);
    if (err == 0) {
        err = apply_txn(s->applier, txn, &env, changes);
        if (err == 0 && txn->rc != ZOK)
            err = -EUCLEAN;
        if (err == 0)
            err = apply_begin_incarnation(s->applier);
        if (err < 0)
            *ret_why = g_strdup_printf("cannot be written: %s", g_strerror(-err));
    }
    txn_free(txn);
    return err;
}

struct visitor {
    node_visitor *visit;
    void *arg;
};

static void visit_persistent(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    const struct visitor *visitor = arg;
    if (!stat->ephemeral_owner) /* what is left of sessions of a store that may not be written */
        visitor->visit(visitor->arg, path, data, stat);
}

static int local_load(struct store *s, node_visitor *visit, void *arg, char **ret_why)
{
    struct visitor visitor = {.visit = visit, .arg = arg};
    return tree_walk(((struct local_store *)s)->backend, visit_persistent, &visitor, ret_why);
}

static void local_close(struct store *base)
{
    struct local_store *s = (struct local_store *)base;
    intake_close(s->intake);
    if (s->started)
        pthread_join(s->thread, NULL);
    else
        local_step(base);
    drop_unfinished(s);
    applier_free(s->applier);
    sessions_free(s->sessions);
    intake_free(s->intake);
    s->backend->ops->close(s->backend);
    pthread_mutex_destroy(&s->backend_lock);
    g_free(s->failure);
    g_free(s);
}

static const struct store_ops local_ops = {
        .load = local_load,
        .start = local_start,
        .step = local_step,
        .submit = local_submit,
        .usage = local_usage,
        .probe = local_probe,
        .close = local_close,
        .session_open = local_session_open,
        .session_close = local_session_close,
};

int store_open_backend(
        struct backend *b, bool read_only, const struct store_config *config, struct store **ret, char **ret_why)
{
    struct local_store *s = g_new0(struct local_store, 1);
    s->base.ops = &local_ops;
    s->config = *config;
    s->backend = b;
    s->read_only = s->opened_read_only = read_only;
    pthread_mutex_init(&s->backend_lock, NULL);
    s->intake = intake_new();
    s->applier = applier_new(b);
    s->sessions = sessions_new();
    s->last_client_us = INT64_MIN / 2;
    int err = read_only ? 0 : begin_incarnation(s, ret_why);
    if (err < 0) {
        local_close(&s->base);
        return err;
    }
    atomic_init(&s->next_session, (int64_t)b->meta.incarnation << 32 | 1);
    *ret = &s->base;
    return 0;
}
