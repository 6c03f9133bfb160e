/* The controller thread: one queue for all candidates, and the loop that hands each item to its candidate.
 *
 * A watch event waits in the queue at most once for each kind. A later change adds its names to the event that waits,
 * and its generation stays held until that event has been handled. What follows from the event carries the oldest of
 * these generations. */
#include "controller/brokers/engine/controller_thread_core.h"
#include "fs/base/clock.h"

/* What is queued. Each kind embeds this as its first member. */
struct item {
    struct queue_item base;                                      /* first */
    enum controller_event_type type;                             /* what it counts as, for `.state/controller/queue` */
    void (*run)(struct controller_thread *t, struct item *item); /* on the controller thread */
    void (*free)(struct item *item); /* with what it owns; also if it never ran, because the thread has ended */
};

static void *item_new(size_t size, enum controller_event_type type,
        void (*run)(struct controller_thread *t, struct item *item), void (*free)(struct item *item))
{
    struct item *item = g_malloc0(size);
    item->type = type;
    item->run = run;
    item->free = free;
    return item;
}

/* Queues the item and counts it as waiting. False: the queue is closed, and the caller keeps the item. */
static bool push_if_open(struct controller_thread *t, struct item *item, gen_t gen)
{
    atomic_uint *waiting = &t->waiting[item->type];
    atomic_fetch_add(waiting, 1);
    bool open = queue_push(t->queue, &item->base, gen);
    if (!open) {
        atomic_fetch_sub(waiting, 1);
    }
    return open;
}

static void push(struct controller_thread *t, struct item *item, gen_t gen)
{
    if (push_if_open(t, item, gen)) {
        return;
    }
    pthread_mutex_lock(&t->lock);
    bool late = t->stopped;
    if (!late) {
        g_ptr_array_add(t->late, item); /* the thread may still use what `free` gives back */
    }
    pthread_mutex_unlock(&t->lock);
    if (late) {
        item->free(item);
    }
}

/* ---- the candidates ---- */

static struct candidate *find_candidate(const struct controller_thread *t, int32_t broker_id)
{
    for (guint i = 0; i < t->candidates->len; i++) {
        struct candidate *c = t->candidates->pdata[i];
        if (c->broker_id == broker_id) {
            return c;
        }
    }
    return NULL;
}

/* After an election the former controller thinks that it is active until it hears of the new one. */
static struct candidate *active_candidate(const struct controller_thread *t)
{
    struct candidate *active = NULL;
    for (guint i = 0; i < t->candidates->len; i++) {
        struct candidate *c = t->candidates->pdata[i];
        if (controller_is_active(c->controller) &&
                (!active || controller_epoch(c->controller) > controller_epoch(active->controller))) {
            active = c;
        }
    }
    return active;
}

static void free_candidate(gpointer arg)
{
    struct candidate *c = arg;
    controller_free(c->controller);
    g_free(c);
}

struct beginning {
    struct item item; /* first */
    int32_t broker_id;
    int64_t session;
    const struct broker_config *config;
    const atomic_bool *unclean_default;
};

static void begin_candidate(struct controller_thread *t, struct item *item)
{
    const struct beginning *b = (struct beginning *)item;
    struct candidate *c = g_new0(struct candidate, 1);
    c->thread = t;
    c->broker_id = b->broker_id;
    c->session = b->session;
    c->unclean_default = b->unclean_default;
    c->timer_ms = -1;
    struct controller_env env = candidate_env(c);
    c->controller = controller_new(b->broker_id, b->config, &env);
    g_ptr_array_add(t->candidates, c);
    controller_handle(c->controller, controller_event_new(EVENT_STARTUP));
}

static void free_plain(struct item *item)
{
    g_free(item);
}

void controller_thread_candidate(struct controller_thread *t, int32_t broker_id, int64_t session,
        const struct broker_config *config, const atomic_bool *unclean_default, gen_t gen)
{
    struct beginning *b = item_new(sizeof *b, EVENT_STARTUP, begin_candidate, free_plain);
    b->broker_id = broker_id;
    b->session = session;
    b->config = config;
    b->unclean_default = unclean_default;
    push(t, &b->item, gen);
}

/* A candidate ends, or nothing happens; whoever waits for that is told. */
struct passage {
    struct item item;  /* first */
    int32_t broker_id; /* of the candidate, -1: none */
    void (*then)(void *arg);
    void *arg;
};

static void free_passage(struct item *item)
{
    const struct passage *p = (struct passage *)item;
    if (p->then) {
        p->then(p->arg);
    }
    g_free(item);
}

/* There may be no such candidate. */
static void end_candidate(struct controller_thread *t, struct item *item)
{
    struct candidate *c = find_candidate(t, ((struct passage *)item)->broker_id);
    if (c) {
        controller_handle(c->controller, controller_event_new(item->type));
        g_ptr_array_remove(t->candidates, c);
    }
}

static void push_passage(struct controller_thread *t, int32_t broker_id, enum controller_event_type type, gen_t gen,
        void (*then)(void *arg), void *arg)
{
    struct passage *p = item_new(sizeof *p, type, end_candidate, free_passage);
    p->broker_id = broker_id;
    p->then = then;
    p->arg = arg;
    push(t, &p->item, gen);
}

void controller_thread_candidate_end(
        struct controller_thread *t, int32_t broker_id, bool expired, gen_t gen, void (*ended)(void *arg), void *arg)
{
    push_passage(t, broker_id, expired ? EVENT_EXPIRE : EVENT_SHUTDOWN, gen, ended, arg);
}

void controller_thread_pass(struct controller_thread *t, gen_t gen, void (*passed)(void *arg), void *arg)
{
    push_passage(t, /* broker_id= */ -1, EVENT_STARTUP, gen, passed, arg);
}

/* ---- watch events ---- */

struct watch {
    struct item item; /* first */
    struct settle *settle;
    struct controller_event *event; /* owned */
    gen_t oldest;                   /* of its own generation and the merged ones */
    GArray *merged;                 /* gen_t, held beside the item's own; NULL: none */
};

static void free_watch(struct item *item)
{
    struct watch *w = (struct watch *)item;
    controller_event_free(w->event);
    for (guint i = 0; w->merged && i < w->merged->len; i++) {
        settle_release(w->settle, g_array_index(w->merged, gen_t, i));
    }
    g_clear_pointer(&w->merged, g_array_unref);
    g_free(w);
}

static bool is_for_all(enum controller_event_type type)
{
    return type == EVENT_CONTROLLER_CHANGE || type == EVENT_REELECT || type == EVENT_EPOCH_CHANGE;
}

/* If /controller was removed under a running controller, the next broker by id gets the first try, so that clients
 * see the controller move. The former one resigns first, so the two never hold the cluster in memory together. */
static void elect_successor(struct controller_thread *t)
{
    const struct candidate *former = active_candidate(t), *next = former;
    if (!former) {
        return;
    }
    uint32_t first = (uint32_t)former->broker_id + 1; /* The subtractions wrap around, so lower ids come last. */
    for (guint i = 0; i < t->candidates->len; i++) {
        const struct candidate *c = t->candidates->pdata[i];
        next = (uint32_t)c->broker_id - first < (uint32_t)next->broker_id - first ? c : next;
    }
    controller_handle(former->controller, controller_event_new(EVENT_CONTROLLER_CHANGE));
    if (!controller_is_active(former->controller)) {
        controller_handle(next->controller, controller_event_new(EVENT_REELECT));
    }
}

static void handle_watch(struct controller_thread *t, struct item *item)
{
    struct watch *w = (struct watch *)item;
    struct candidate *active = is_for_all(item->type) ? NULL : active_candidate(t);
    pthread_mutex_lock(&t->lock);
    if (t->pending[item->type] == w) { /* the next change makes a new event of this kind */
        t->pending[item->type] = NULL;
    }
    pthread_mutex_unlock(&t->lock);
    t->gen = MIN(t->gen, w->oldest);
    if (t->candidates->len == 0) {
        observer_note(t->observer, w->event);
    } else if (active) {
        controller_handle(active->controller, g_steal_pointer(&w->event));
    } else { /* also a candidate that found the disk full tries again */
        elect_successor(t);
        for (guint i = 0; i < t->candidates->len; i++) {
            const struct candidate *c = t->candidates->pdata[i];
            controller_handle(c->controller, controller_event_new(item->type));
        }
    }
}

static void hold_merged(struct watch *w, gen_t gen)
{
    w->oldest = MIN(w->oldest, gen);
    if (gen == w->item.base.gen) {
        return;
    }
    if (!w->merged) {
        w->merged = g_array_new(FALSE, FALSE, sizeof(gen_t));
    }
    for (guint i = 0; i < w->merged->len; i++) {
        if (g_array_index(w->merged, gen_t, i) == gen) {
            return;
        }
    }
    settle_hold(w->settle, gen);
    g_array_append_val(w->merged, gen);
}

static void push_watch(struct controller_thread *t, struct controller_event *event, gen_t gen)
{
    event->enqueued_us = monotonic_ms() * 1000;
    pthread_mutex_lock(&t->lock);
    struct watch *pending = t->pending[event->type];
    if (pending && controller_event_merge(pending->event, event)) {
        hold_merged(pending, gen);
    } else {
        struct watch *w = item_new(sizeof *w, event->type, handle_watch, free_watch);
        w->settle = t->config.settle;
        w->event = event;
        w->oldest = gen;
        if (push_if_open(t, &w->item, gen)) {
            t->pending[event->type] = w;
        } else {
            free_watch(&w->item);
        }
    }
    pthread_mutex_unlock(&t->lock);
}

/* The controller knows what it wrote itself; only an election concerns the others. */
void controller_thread_feed(struct controller_thread *t, const struct commit *commit)
{
    bool own = thread_owns(t, commit->txn);
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *change = &commit->changes[i];
        bool concerns = !own || strcmp(change->path, "/controller") == 0;
        struct controller_event *event = concerns ? controller_event_of_change(change) : NULL;
        if (event && event->type == EVENT_PARTITION_REASSIGNMENT && commit->txn && commit->txn->is_raw) {
            event->type = EVENT_RAW_REASSIGNMENT;
        }
        if (event) {
            push_watch(t, event, commit->gen);
        }
    }
}

static struct controller_event *named_event(enum controller_event_type type, const char *name)
{
    struct controller_event *event = controller_event_new(type);
    if (name) {
        event->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        g_hash_table_add(event->names, g_strdup(name));
    }
    return event;
}

void controller_thread_unclean_enabled(struct controller_thread *t, const char *topic, gen_t gen)
{
    push_watch(t, named_event(EVENT_UNCLEAN_ELECTION_ENABLE, topic), gen);
}

static void faults_changed(void *t, gen_t gen)
{
    push_watch(t, named_event(EVENT_TOPIC_DELETION_RETRY, ""), gen); /* No topic has this name. */
}

/* ---- what brokers say to one candidate ---- */

struct message {
    struct item item; /* first */
    int32_t controller_id;
    struct controller_event *event; /* owned */
};

static void free_message(struct item *item)
{
    controller_event_free(((struct message *)item)->event);
    g_free(item);
}

static void handle_message(struct controller_thread *t, struct item *item)
{
    struct message *m = (struct message *)item;
    struct candidate *c = find_candidate(t, m->controller_id);
    if (c) {
        controller_handle(c->controller, g_steal_pointer(&m->event));
    } else if (item->type == EVENT_BROKER_REQUEST) {
        struct broker_request *r = g_steal_pointer(&m->event->broker_request);
        r->error = KERR_NOT_CONTROLLER;
        t->link.respond(t->link.ctx, r, t->gen);
    }
}

static void push_message(struct controller_thread *t, int32_t controller_id, struct controller_event *event, gen_t gen)
{
    struct message *m = item_new(sizeof *m, event->type, handle_message, free_message);
    event->enqueued_us = monotonic_ms() * 1000;
    m->controller_id = controller_id;
    m->event = event;
    push(t, &m->item, gen);
}

void controller_thread_response(struct controller_thread *t, int32_t controller_id, int32_t broker_id,
        int64_t broker_epoch, struct control_request *request, struct control_response *response, gen_t gen)
{
    struct controller_event *event = controller_event_new(EVENT_CONTROL_RESPONSE);
    event->broker_id = broker_id;
    event->broker_epoch = broker_epoch;
    event->request = request;
    event->response = response;
    push_message(t, controller_id, event, gen);
}

void controller_thread_broker_request(
        struct controller_thread *t, int32_t controller_id, struct broker_request *request, gen_t gen)
{
    struct controller_event *event = controller_event_new(EVENT_BROKER_REQUEST);
    event->broker_request = request;
    push_message(t, controller_id, event, gen);
}

/* ---- the loop; controller thread ---- */

/* A new controller or leader fences the requests that are under way, and does their work again. */
static bool may_elect(const struct item *item)
{
    switch (item->type) {
    case EVENT_STARTUP:
    case EVENT_BROKER_CHANGE:
    case EVENT_REPLICA_LEADER_ELECTION:
    case EVENT_LOG_DIR_EVENT_NOTIFICATION:
    case EVENT_UNCLEAN_ELECTION:
        return true;
    case EVENT_BROKER_REQUEST:
        return ((const struct message *)item)->event->broker_request->api == API_CONTROLLED_SHUTDOWN;
    default:
        return is_for_all(item->type);
    }
}

static void handle(struct controller_thread *t, struct item *item)
{
    gen_t gen = item->base.gen;
    atomic_fetch_sub(&t->waiting[item->type], 1);
    atomic_store(&t->handling, (int)item->type);
    gen_t oldest = may_elect(item) ? settle_hold_oldest(t->config.settle) : 0;
    t->gen = oldest != 0 ? MIN(oldest, gen) : gen;
    if (item->run != handle_watch || t->candidates->len > 0) {
        observer_forget(t->observer); /* what a candidate writes itself makes no event */
    }
    item->run(t, item);
    item->free(item);
    atomic_store(&t->handling, -1);
    if (oldest != 0) {
        settle_release(t->config.settle, oldest);
    }
    queue_done(t->queue, gen);
}

/* The next moment at which a timer is due, -1: none. */
static int64_t next_deadline(const struct controller_thread *t)
{
    int64_t next = -1;
    for (guint i = 0; i < t->candidates->len; i++) {
        const struct candidate *c = t->candidates->pdata[i];
        if (c->timer_ms >= 0 && (next < 0 || c->timer_ms < next)) {
            next = c->timer_ms;
        }
    }
    return next;
}

/* A timer follows from nothing that somebody waits for, but it elects the preferred leaders. */
static void fire(struct controller_thread *t, struct candidate *c)
{
    c->timer_ms = -1;
    t->gen = settle_hold_oldest(t->config.settle);
    controller_handle(c->controller, controller_event_new(EVENT_TIMER));
    settle_release(t->config.settle, t->gen);
}

static void fire_timers(struct controller_thread *t)
{
    int64_t now = monotonic_ms();
    for (guint i = 0; i < t->candidates->len; i++) {
        struct candidate *c = t->candidates->pdata[i];
        if (c->timer_ms >= 0 && c->timer_ms <= now) {
            fire(t, c);
        }
    }
}

static void *loop(void *arg)
{
    struct controller_thread *t = arg;
    pthread_setname_np(pthread_self(), "controller");
    for (;;) {
        struct item *item = (struct item *)queue_pop(t->queue, next_deadline(t));
        if (item) {
            handle(t, item);
        } else if (queue_ended(t->queue)) {
            return NULL;
        }
        fire_timers(t);
    }
}

/* ---- life ---- */

struct controller_thread *controller_thread_new(const struct controller_thread_config *config)
{
    struct controller_thread *t = g_new0(struct controller_thread, 1);
    t->config = *config;
    t->queue = queue_new(config->settle);
    t->candidates = g_ptr_array_new_with_free_func(free_candidate);
    t->late = g_ptr_array_new();
    t->nobody.thread = t;
    struct controller_env env = candidate_env(&t->nobody);
    t->observer = observer_new(&env);
    atomic_init(&t->handling, -1);
    pthread_mutex_init(&t->lock, NULL);
    sem_init(&t->run_done, 0, 0);
    if (config->faults) {
        faults_observe(config->faults, faults_changed, t);
    }
    return t;
}

void controller_thread_connect(struct controller_thread *t, const struct broker_link *brokers)
{
    t->link = *brokers;
}

int controller_thread_start(struct controller_thread *t)
{
    int err = pthread_create(&t->thread, NULL, loop, t);
    t->started = err == 0;
    return -err;
}

void controller_thread_stop(struct controller_thread *t)
{
    queue_close(t->queue);
    if (t->started) {
        pthread_join(t->thread, NULL);
        t->started = false;
    } else {
        loop(t); /* what came to a thread that could not be started */
    }
    g_ptr_array_set_size(t->candidates, 0);
    pthread_mutex_lock(&t->lock);
    t->stopped = true;
    g_autoptr(GPtrArray) late = t->late;
    t->late = g_ptr_array_new();
    pthread_mutex_unlock(&t->lock);
    for (guint i = 0; i < late->len; i++) {
        struct item *item = late->pdata[i];
        item->free(item);
    }
}

void controller_thread_free(struct controller_thread *t)
{
    if (t) {
        controller_thread_stop(t);
        g_ptr_array_unref(t->candidates);
        g_ptr_array_unref(t->late);
        observer_free(t->observer);
        queue_free(t->queue);
        pthread_mutex_destroy(&t->lock);
        sem_destroy(&t->run_done);
        g_free(t);
    }
}

/* ---- struct controller_port ---- */

struct showing {
    struct controller_thread *thread;
    const struct view_request *request;
    GString *out;
    int err;
    sem_t done;
};

static void show(void *arg)
{
    struct showing *s = arg;
    struct candidate *active = active_candidate(s->thread);
    struct controller *c = active ? active->controller : observer_look(s->thread->observer, s->request->view);
    s->err = controller_show(c, s->request, s->out);
    sem_post(&s->done);
}

/* Says which event is being handled and which ones wait. It answers at once: between two events none is handled. */
static void show_queue(struct controller_thread *t, GString *out)
{
    int handling = atomic_load(&t->handling);
    if (handling >= 0) {
        g_string_append_printf(out, "running %s\n", controller_event_name((enum controller_event_type)handling));
    }
    for (int i = 0; i < EVENT_TYPES; i++) {
        unsigned n = atomic_load(&t->waiting[i]);
        if (n) {
            g_string_append_printf(out, "waiting %s %u\n", controller_event_name((enum controller_event_type)i), n);
        }
    }
}

static int port_show(void *ctx, const struct view_request *request, GString *out)
{
    struct showing s = {.thread = ctx, .request = request, .out = out, .err = ESHUTDOWN};
    if (request->view == VIEW_QUEUE) {
        show_queue(s.thread, out);
        return 0;
    }
    if (atomic_load(&s.thread->running) > 0 && store_hangs(s.thread->config.store)) {
        return ETIMEDOUT;
    }
    sem_init(&s.done, 0, 0);
    if (queue_ask(s.thread->queue, show, &s)) {
        while (sem_wait(&s.done) != 0) {
        }
    }
    sem_destroy(&s.done);
    return s.err;
}

static void port_retry_deletion(void *ctx, const char *topic, gen_t gen)
{
    push_watch(ctx, named_event(EVENT_TOPIC_DELETION_RETRY, topic), gen);
}

static void port_elect_unclean(void *ctx, GHashTable *names, gen_t gen, void (*tried)(void *arg), void *arg)
{
    struct controller_event *event = controller_event_new(EVENT_UNCLEAN_ELECTION);
    event->names = names;
    push_watch(ctx, event, gen);
    controller_thread_pass(ctx, gen, tried, arg);
}

struct controller_port controller_thread_port(struct controller_thread *t)
{
    return (struct controller_port){
            .ctx = t, .show = port_show, .retry_deletion = port_retry_deletion, .elect_unclean = port_elect_unclean};
}
