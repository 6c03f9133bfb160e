/* The engine thread: its life, timers, and what the watcher tells. */
#include "controller/brokers/engine/engine_internal.h"
#include <errno.h>
#include "controller/brokers/disk/log_names.h"
#include "controller/brokers/disk/watcher.h"
#include "controller/brokers/engine/clients.h"
#include "controller/brokers/engine/commands.h"
#include "controller/brokers/engine/config_queries.h"
#include "controller/brokers/engine/controller_thread.h"
#include "controller/brokers/engine/jobs.h"
#include "controller/brokers/engine/known_brokers.h"
#include "controller/brokers/engine/registration.h"
#include "controller/brokers/engine/shutdown.h"
#include "controller/brokers/engine/startup.h"
#include "controller/brokers/engine/state.h"
#include "fs/base/clock.h"

#define STOP_PATIENCE_MS 30000

/* ---- the thread ---- */

static int64_t sooner(int64_t a, int64_t b)
{
    return a < 0 ? b : b < 0 ? a : MIN(a, b);
}

/* Nothing tells the engine that a log dir was removed while it was open, so it looks. Kafka notices a lost disk when it
 * writes the high watermarks, and does that as often. */
static void look_now_and_then(struct incarnation *inc, int64_t now, gen_t gen)
{
    if (now < inc->look_ms)
        return;
    inc->look_ms = now + LOOK_PERIOD_MS;
    for (size_t i = 0; i < inc->n_dirs; i++)
        if (g_queue_is_empty(&inc->dirs[i].outstanding))
            inc_look(inc, (int)i, g_ptr_array_new(), gen);
}

static int64_t inc_deadline(const struct incarnation *inc)
{
    int64_t next = -1;

    for (int t = 0; t < BROKER_TIMER_N; t++)
        next = sooner(next, inc->timers[t]);
    return sooner(next, inc->look_ms);
}

/* A timer repeats a request, which can overtake the same request of a change that somebody waits for. */
static void fire_timers(struct incarnation *inc, int64_t now)
{
    for (int t = 0; t < BROKER_TIMER_N && inc->core; t++) {
        if (inc->timers[t] < 0 || now < inc->timers[t])
            continue;
        inc->timers[t] = -1;
        gen_t gen = settle_hold_oldest(inc->engine->config.settle);
        broker_timer(inc->core, t, gen);
        settle_release(inc->engine->config.settle, gen);
    }
}

/* Does everything that is due. Returns when the next thing is, -1: nothing waits. */
static int64_t tick(struct engine *e)
{
    int64_t now = monotonic_ms(), next;

    e->gen = settle_hold_now(e->config.settle);
    for (guint i = 0; i < e->brokers->len; i++) {
        struct incarnation *inc = ((struct hosted_broker *)g_ptr_array_index(e->brokers, i))->now;
        if (!inc || !inc->core)
            continue;
        fire_timers(inc, now);
        look_now_and_then(inc, now, e->gen);
    }
    next = sooner(engine_watch_disks(e, now), startup_tick(e, now));
    for (guint i = 0; i < e->brokers->len; i++) {
        struct incarnation *inc = ((struct hosted_broker *)g_ptr_array_index(e->brokers, i))->now;
        if (inc && inc->core)
            next = sooner(next, inc_deadline(inc));
    }
    if (e->stopping)
        next = sooner(next, e->stop_deadline_ms);
    settle_release(e->config.settle, e->gen);
    return next;
}

static bool parts_left(struct engine *e)
{
    for (guint i = 0; i < e->brokers->len; i++)
        if (((struct hosted_broker *)g_ptr_array_index(e->brokers, i))->old_parts > 0)
            return true;
    return e->txns > 0;
}

static void handle(struct engine *e, struct engine_msg *m)
{
    gen_t gen = m->item.gen;

    e->gen = gen;
    m->run(e, m);
    if (!m->kept)
        engine_msg_free(m);
    queue_done(e->queue, gen);
}

static void drain(struct engine *e)
{
    queue_close(e->queue);
    for (struct engine_msg *m; (m = (struct engine_msg *)queue_pop(e->queue, -1));)
        handle(e, m);
}

static void *run(void *arg)
{
    struct engine *e = arg;

    pthread_setname_np(pthread_self(), "brokers");
    while (!e->stopping || parts_left(e)) {
        int64_t next = tick(e);
        if (e->stopping && monotonic_ms() >= e->stop_deadline_ms) {
            e->hung = true;
            break;
        }
        struct engine_msg *m = (struct engine_msg *)queue_pop(e->queue, next);
        if (m)
            handle(e, m);
    }
    drain(e);
    return NULL;
}

/* ---- start and stop ---- */

/* A clone has brokers that were dead in the original. */
static bool starts_with_mount(const struct engine *e, const struct hosted_broker *h)
{
    return h->config && h->state == HOSTED_STOPPED &&
           !(e->config.known && known_brokers_is_stopped(e->config.known, h->id));
}

static void start_all(struct engine *e, struct engine_msg *m)
{
    g_autoptr(GPtrArray) brokers = g_ptr_array_new();

    for (guint i = 0; i < e->brokers->len; i++) {
        struct hosted_broker *h = g_ptr_array_index(e->brokers, i);
        if (starts_with_mount(e, h))
            g_ptr_array_add(brokers, h);
    }
    struct txn *txn = e->config.known ? registration_zookeeper_roots(e, brokers->len > 0) : NULL;
    if (txn)
        engine_submit(e, txn, 0, m->item.gen, NULL, NULL);
    if (brokers->len > 0)
        startup_begin(e, brokers, m->item.gen);
}

static void stop_all(struct engine *e, struct engine_msg *m)
{
    e->stopping = true;
    e->stop_deadline_ms = monotonic_ms() + STOP_PATIENCE_MS;
    for (guint i = 0; i < e->brokers->len; i++) {
        struct hosted_broker *h = g_ptr_array_index(e->brokers, i);
        h->start_again = false;
        waiters_answer(&h->starters, ESHUTDOWN);
        if (h->now) {
            startup_leave(h->now);
            inc_stop(h->now, m->item.gen);
        }
    }
}

/* ---- watcher ---- */

/* The watcher has seen a change in one log dir. */
struct dir_news {
    struct engine_msg msg; /* first */
    uint64_t key;          /* of the incarnation */
    int dir;
    GPtrArray *removed; /* owned: names of directories in it; NULL: the log dir itself has changed */
};

static void free_dir_news(struct engine_msg *m)
{
    g_clear_pointer(&((struct dir_news *)m)->removed, g_ptr_array_unref);
    g_free(m);
}

/* Leaves the names of those logs that the broker believes to be there: it hears of its own deletions, too. */
static void keep_missed(const struct incarnation *inc, int dir, GPtrArray *names)
{
    char topic[NAME_MAX + 1];
    int32_t partition;

    for (guint i = names->len; i-- > 0;)
        if (log_name_parse(g_ptr_array_index(names, i), topic, &partition) != LOG_CURRENT ||
                !broker_has_log(inc->core, dir, topic, partition))
            g_ptr_array_remove_index_fast(names, i);
}

static void handle_dir_news(struct engine *e, struct engine_msg *m)
{
    struct dir_news *n = (struct dir_news *)m;
    struct incarnation *inc = inc_find(e, n->key);

    if (!inc || !inc->core)
        return;
    if (n->removed)
        keep_missed(inc, n->dir, n->removed);
    if (!n->removed)
        inc_look(inc, n->dir, g_ptr_array_new(), m->item.gen);
    else if (n->removed->len > 0)
        inc_look(inc, n->dir, g_steal_pointer(&n->removed), m->item.gen);
}

/* Watcher's thread. */
static void on_removed(void *ctx, uint64_t key, int dir, GPtrArray *names)
{
    struct dir_news *n = engine_msg_new(sizeof *n, handle_dir_news, free_dir_news);

    n->key = key;
    n->dir = dir;
    n->removed = names;
    engine_post_now(ctx, &n->msg);
}

static void on_changed(void *ctx, uint64_t key, int dir)
{
    on_removed(ctx, key, dir, NULL);
}

struct look {
    struct engine_msg msg; /* first */
    bool lost;             /* the watcher has missed changes: every replica is looked at */
};

static void look_everywhere(struct engine *e, struct engine_msg *m)
{
    for (guint i = 0; i < e->brokers->len; i++) {
        struct incarnation *inc = ((struct hosted_broker *)g_ptr_array_index(e->brokers, i))->now;
        for (size_t k = 0; inc && k < inc->n_dirs; k++)
            if (!inc->dirs[k].silent) /* the look would wait behind the job that hangs */
                inc_look(inc, (int)k, ((struct look *)m)->lost ? NULL : g_ptr_array_new(), m->item.gen);
    }
}

static void on_look_everywhere(void *ctx, bool lost)
{
    struct look *l = engine_msg_new(sizeof *l, look_everywhere, NULL);

    l->lost = lost;
    engine_post_now(ctx, &l->msg);
}

static struct watcher *set_watcher(struct engine *e, struct watcher *watcher)
{
    pthread_mutex_lock(&e->lock);
    struct watcher *was = e->watcher;
    e->watcher = watcher;
    pthread_mutex_unlock(&e->lock);
    return was;
}

static void engine_look(void *ctx)
{
    struct engine *e = ctx;
    pthread_mutex_lock(&e->lock);
    if (e->watcher)
        watcher_read_now(e->watcher);
    pthread_mutex_unlock(&e->lock);
    on_look_everywhere(e, false);
}

static bool has_unsaved_log_dirs(void *engine)
{
    return known_brokers_is_unsaved(((const struct engine *)engine)->config.known);
}

struct brokers_port engine_port(struct engine *e)
{
    return (struct brokers_port){.ctx = e,
            .start = commands_start,
            .kill = commands_kill,
            .inspect = engine_inspect,
            .unused_file = hosted_unused_file,
            .has_unsaved_log_dirs = has_unsaved_log_dirs,
            .command = engine_command,
            .default_int = hosted_default_int,
            .file_value = hosted_file_value,
            .describe = config_queries_describe,
            .validate = config_queries_validate,
            .look = engine_look,
            .visit = clients_visit};
}

/* ---- life ---- */

struct engine *engine_new(const struct engine_config *config)
{
    struct engine *e = g_new0(struct engine, 1);

    e->config = *config;
    e->queue = queue_new(config->settle);
    pthread_mutex_init(&e->lock, NULL);
    e->brokers = g_ptr_array_new();
    e->incs = g_ptr_array_new();
    e->groups = g_ptr_array_new();
    e->part_ended = commands_part_ended;
    controller_thread_connect(config->controller,
            &(struct broker_link){
                    .ctx = e, .request = commands_request, .respond = commands_respond, .fault = hosted_find_fault});
    e->unused = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    e->removing = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GPtrArray) notifications = mirror_children(config->mirror, "/config/changes");
    for (guint i = 0; notifications && i < notifications->len; i++)
        commands_number_above(e, notifications->pdata[i]);
    return e;
}

int engine_start(struct engine *e, gen_t gen)
{
    struct watcher_config watch = {
            .ctx = e, .removed = on_removed, .changed = on_changed, .look_everywhere = on_look_everywhere};
    struct watcher *watcher = NULL;
    int r = watcher_new(&watch, &watcher);

    if (r < 0)
        journal_error(e->config.errors, -r, "/.state/brokers",
                "cannot watch the log dirs, so changes by other programs may go unnoticed");
    set_watcher(e, watcher);
    r = -pthread_create(&e->thread, NULL, run, e);
    e->thread_runs = r == 0;
    if (r == 0)
        engine_post(e, engine_msg_new(sizeof(struct engine_msg), start_all, NULL), gen);
    return r;
}

void engine_stop(struct engine *e)
{
    if (e->thread_runs) {
        engine_post_now(e, engine_msg_new(sizeof(struct engine_msg), stop_all, NULL));
        pthread_join(e->thread, NULL);
        e->thread_runs = false;
    } else {
        e->stopping = true;
        drain(e); /* what came to a thread that could not be started */
    }
    watcher_free(set_watcher(e, NULL));
}

void engine_free(struct engine *e)
{
    if (!e || e->hung) /* a thread that hangs in the kernel may still use all this */
        return;
    startup_free_groups(e);
    while (e->incs->len > 0) {
        struct incarnation *inc = g_ptr_array_index(e->incs, 0);
        inc->refs = 1;
        inc_unref(inc);
    }
    for (guint i = 0; i < e->brokers->len; i++)
        hosted_free(g_ptr_array_index(e->brokers, i));
    g_ptr_array_unref(e->brokers);
    g_ptr_array_unref(e->incs);
    g_ptr_array_unref(e->groups);
    g_hash_table_unref(e->removing);
    g_hash_table_unref(e->unused);
    queue_free(e->queue);
    pthread_mutex_destroy(&e->lock);
    known_brokers_free(e->config.known);
    g_free(e->cluster_id);
    g_free(e);
}
