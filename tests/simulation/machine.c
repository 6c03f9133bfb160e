/* Machines and what runs on them: start, registration, death, and the broker's environment. */
#include "tests/simulation/sim.h"
#include "controller/kafka/znodes.h"

struct machine_event {
    struct sim_event event;
    struct machine *n;
    struct process *p;
    int64_t session;
    enum broker_timer timer;
    uint64_t arming;
    struct txn *txn;
};

static void machine_event_drop(struct sim_event *e)
{
    txn_free(((struct machine_event *)e)->txn);
    g_free(e);
}

static struct machine_event *machine_event_new(
        struct machine *n, struct process *p, void (*run)(struct sim *, struct sim_event *))
{
    struct machine_event *e = g_new0(struct machine_event, 1);
    e->event.run = run;
    e->event.drop = machine_event_drop;
    e->n = n;
    e->p = p;
    return e;
}

/* ---- the machine ---- */

static struct broker_config *make_config(struct sim *s, int32_t id)
{
    GString *text = g_string_new(NULL);
    g_string_printf(text, "broker.id=%d\nlisteners=PLAINTEXT://localhost:%d\nlog.dirs=/1,/2,/3\n", id, 9090 + id);
    g_string_append_printf(text, "delete.topic.enable=%s\nauto.leader.rebalance.enable=%s\n",
            s->profile.delete_enabled ? "true" : "false", s->profile.auto_rebalance ? "true" : "false");
    g_string_append_printf(text, "unclean.leader.election.enable=%s\nleader.imbalance.check.interval.seconds=10\n",
            s->profile.unclean ? "true" : "false");
    g_string_append_printf(
            text, "controlled.shutdown.retry.backoff.ms=500\ninter.broker.protocol.version=%s\n", s->profile.ibp);
    struct broker_config *config = NULL;
    char *why = NULL;
    if (broker_config_parse("simulation", text->str, text->len, &config, &why) != 0)
        g_error("%s", why);
    g_string_free(text, TRUE);
    return config;
}

void machine_init(struct sim *s, int32_t id)
{
    struct machine *n = &s->machines[id];
    n->sim = s;
    n->id = id;
    n->n_dirs = s->profile.dirs;
    n->wanted = true;
    n->config = make_config(s, id);
    for (size_t i = 0; i < n->n_dirs; i++) {
        n->dirs[i] = g_strdup_printf("/broker-%d/%zu", id, i);
        disk_init(&n->disks[i]);
    }
}

void machine_clear(struct machine *n)
{
    for (size_t i = 0; i < n->n_dirs; i++) {
        g_free(n->dirs[i]);
        disk_clear(&n->disks[i]);
    }
    broker_config_free(n->config);
}

struct process *machine_up(struct sim *s, int32_t id)
{
    struct process *p = id >= 1 && id <= s->profile.nodes ? s->machines[id].process : NULL;
    return p != NULL && p->state == PROCESS_UP && p->broker != NULL ? p : NULL;
}

/* ---- the broker's environment ---- */

static bool dead(const struct process *p)
{
    return p->state == PROCESS_DEAD || p->sim->failed;
}

/* A broker too may die at any call. */
static void fate(struct process *p)
{
    struct sim *s = p->sim;
    if (s->profile.chaos == 2 && !s->healing && !s->starting && p->state != PROCESS_DEAD && sim_chance(s, 1))
        process_kill(p, sim_chance(s, 500) ? 0 : sim_latency(s, 1000000));
}

static void env_disk(void *ctx, struct disk_batch *batch, gen_t gen)
{
    struct process *p = ctx;
    fate(p);
    if (dead(p))
        disk_batch_free(batch);
    else
        disk_submit(p, batch);
}

static void env_respond(void *ctx, int32_t controller_id, int64_t broker_epoch, struct control_request *request,
        struct control_response *response, gen_t gen)
{
    struct process *p = ctx;
    fate(p);
    if (!dead(p)) {
        link_response(p, controller_id, broker_epoch, request, response);
        return;
    }
    control_request_unref(request);
    control_response_free(response);
}

static void env_ask_controller(void *ctx, int32_t controller_id, struct broker_request *request, gen_t gen)
{
    struct process *p = ctx;
    fate(p);
    if (dead(p))
        broker_request_free(request);
    else
        link_broker_request(p, controller_id, request);
}

static void env_fetch(void *ctx, int32_t leader, struct fetch_request *request, gen_t gen)
{
    struct process *p = ctx;
    fate(p);
    if (dead(p))
        fetch_request_free(request);
    else
        link_fetch(p, leader, request);
}

static int env_get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    struct process *p = ctx;
    return mirror_get(p->sim->tree.mirror, path, ret_data, ret_stat);
}

static void txn_result_run(struct sim *s, struct sim_event *event)
{
    struct machine_event *e = (struct machine_event *)event;
    if (e->p->state != PROCESS_DEAD && e->p->broker != NULL) {
        process_enter(e->p);
        broker_txn_done(e->p->broker, g_steal_pointer(&e->txn), 0);
        process_leave(e->p);
    }
    machine_event_drop(event);
}

/* A full disk. The broker has to come back to it by itself: nothing is asked again for its sake (heal.c). */
static bool no_space(struct process *p, struct txn *txn)
{
    struct sim *s = p->sim;
    if (s->profile.chaos < 2 || s->healing || s->starting || !sim_chance(s, 500))
        return false;
    sim_log(s, "no space for a transaction of broker %d: %s", p->machine->id, txn->ops[0].path);
    tree_refuse(txn, ZSTORENOSPACE);
    return true;
}

/* The transaction is done now or a little later, the result comes later still. */
static void txn_run(struct sim *s, struct sim_event *event)
{
    struct machine_event *e = (struct machine_event *)event;
    struct process *p = e->p;
    if (p->state == PROCESS_DEAD) {
        machine_event_drop(event);
        return;
    }
    if (!no_space(p, e->txn)) {
        e->txn->session = p->session;
        void *arg = e->txn->arg;
        run_as(s, e->txn, WRITER_BROKER, p);
        e->txn->arg = arg;
    }
    e->event.run = txn_result_run;
    sim_post(s, &e->event, s->now_us + 1 + (int64_t)sim_below(s, 100));
}

static void env_submit(void *ctx, struct txn *txn, gen_t gen)
{
    struct process *p = ctx;
    fate(p);
    if (dead(p)) {
        txn_free(txn);
        return;
    }
    struct machine_event *e = machine_event_new(p->machine, p, txn_run);
    e->txn = txn;
    struct link *l = &p->sim->links[p->machine->id][0]; /* in order */
    int64_t at = p->sim->now_us + 1 + (int64_t)sim_below(p->sim, 100);
    l->last_us = MAX(at, l->last_us);
    sim_post(p->sim, &e->event, l->last_us);
}

static void timer_run(struct sim *s, struct sim_event *event)
{
    struct machine_event *e = (struct machine_event *)event;
    struct process *p = e->p;
    if (p->state != PROCESS_DEAD && p->broker != NULL && p->broker_timer[e->timer] == e->arming) {
        process_enter(p);
        broker_timer(p->broker, e->timer, 0);
        process_leave(p);
    }
    machine_event_drop(event);
}

static void env_timer(void *ctx, enum broker_timer timer, int64_t delay_ms)
{
    struct process *p = ctx;
    uint64_t arming = ++p->broker_timer[timer];
    if (delay_ms < 0 || dead(p))
        return;
    struct machine_event *e = machine_event_new(p->machine, p, timer_run);
    e->timer = timer;
    e->arming = arming;
    sim_post(p->sim, &e->event, p->sim->now_us + delay_ms * 1000);
}

static int64_t env_now_ms(void *ctx)
{
    struct process *p = ctx;
    return p->sim->now_us / 1000;
}

static void env_hold(void *ctx, gen_t gen)
{
    ((struct process *)ctx)->holds++;
}

static void env_release(void *ctx, gen_t gen)
{
    struct process *p = ctx;
    if (--p->holds < 0 && !dead(p))
        sim_fail(p->sim, "broker %d releases more than it holds", p->machine->id);
}

static void env_topic_created(void *ctx, const char *topic)
{
    config_manager_topic_created(((struct process *)ctx)->configs, topic);
}

static void env_topic_removed(void *ctx, const char *topic)
{
    config_manager_topic_removed(((struct process *)ctx)->configs, topic);
}

static void env_dir_failed(void *ctx, const char *why)
{
}

static void halt_run(struct sim *s, struct sim_event *event)
{
    struct process *p = ((struct machine_event *)event)->p;
    if (p->state != PROCESS_DEAD)
        process_kill(p, 0);
    machine_event_drop(event);
}

static void env_halt(void *ctx, const char *why)
{
    struct process *p = ctx;
    sim_log(p->sim, "broker %d halts: %s", p->machine->id, why);
    sim_post(p->sim, &machine_event_new(p->machine, p, halt_run)->event, p->sim->now_us);
}

static void env_shutdown_done(void *ctx, gen_t gen)
{
    struct process *p = ctx;
    if (!dead(p))
        candidate_push(p, controller_event_new(EVENT_SHUTDOWN));
}

static void env_event(void *ctx, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    process_say(ctx, "broker", NULL, 0, fmt, args);
    va_end(args);
}

static void env_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    process_say(ctx, "broker", path, err, fmt, args);
    va_end(args);
}

static void make_broker(struct process *p)
{
    p->broker_env = (struct broker_env){
            .ctx = p,
            .disk = env_disk,
            .respond = env_respond,
            .ask_controller = env_ask_controller,
            .fetch = env_fetch,
            .get = env_get,
            .submit = env_submit,
            .timer = env_timer,
            .now_ms = env_now_ms,
            .hold = env_hold,
            .release = env_release,
            .topic_created = env_topic_created,
            .topic_removed = env_topic_removed,
            .dir_failed = env_dir_failed,
            .halt = env_halt,
            .shutdown_done = env_shutdown_done,
            .event = env_event,
            .error = env_error,
    };
    struct machine *n = p->machine;
    p->configs = configs_start(p);
    p->broker = broker_new(n->id, p->epoch, n->config, n->dirs, n->n_dirs, &p->broker_env);
}

/* ---- start ---- */

static struct process *process_new(struct machine *n)
{
    struct process *p = g_new0(struct process, 1);
    p->sim = n->sim;
    p->machine = n;
    p->serial = ++n->sim->serial;
    p->session = store_session_open(n->sim->tree.store);
    p->session_open = true;
    p->in_work = g_array_new(FALSE, FALSE, sizeof(struct request_in_work));
    p->epochs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    p->told_to_delete = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_queue_init(&p->events);
    g_ptr_array_add(n->sim->processes, p);
    n->process = p;
    return p;
}

static struct bytes *registration(struct process *p)
{
    const struct broker_config *config = p->machine->config;
    struct broker_registration r = {
            .endpoints = config->endpoints,
            .n_endpoints = config->n_endpoints,
            .jmx_port = -1,
            .timestamp_ms = sim_wall_ms(p->sim),
            .version = 5,
    };
    return broker_registration_encode(&r);
}

/* Created with null data and then set, in one transaction, so a live registration has version 1 (BrokerIdZNode). */
static void add_registration(struct txn *txn, struct process *p)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", p->machine->id);
    size_t op = txn_create(txn, path, NULL, CREATE_EPHEMERAL);
    txn->ops[op].owner = p->session;
    txn_set(txn, path, registration(p), 0);
}

static void load_run(struct sim *s, struct sim_event *event)
{
    struct process *p = ((struct machine_event *)event)->p;
    if (p->state == PROCESS_DEAD) {
        machine_event_drop(event);
        return;
    }
    if (disk_is_busy(p->machine)) { /* the former self's jobs come first */
        sim_post(s, event, s->now_us + 100);
        return;
    }
    machine_event_drop(event);
    process_enter(p);
    disk_load(p);
    p->loaded = true;
    broker_loaded(p->broker, 0);
    process_leave(p);
}

static void registered(struct process *p)
{
    struct sim *s = p->sim;
    struct zstat stat;
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", p->machine->id);
    mirror_get(s->tree.mirror, path, NULL, &stat);
    p->epoch = stat.czxid;
    p->highest_controller_epoch = MAX(history_controller_epoch(s), 0);
    p->state = PROCESS_UP;
    make_broker(p);
    candidate_start(p);
    sim_post(s, &machine_event_new(p->machine, p, load_run)->event, s->now_us + sim_latency(s, s->profile.disk_us));
}

static void start_run(struct sim *s, struct sim_event *event)
{
    struct machine *n = ((struct machine_event *)event)->n;
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", n->id);
    n->start_scheduled = false;
    if (n->process != NULL || !n->wanted) {
        machine_event_drop(event);
        return;
    }
    if (mirror_exists(s->tree.mirror, path)) { /* the former self's session has not ended yet */
        n->start_scheduled = true;
        sim_post(s, event, s->now_us + 50000);
        return;
    }
    machine_event_drop(event);
    sim_log(s, "broker %d starts", n->id);
    n->needs_restart = false;
    struct process *p = process_new(n);
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn->session = p->session;
    add_registration(txn, p);
    int rc = run_as(s, txn, WRITER_BROKER, p);
    txn_free(txn);
    if (rc != ZOK)
        sim_fail(s, "broker %d cannot register", n->id);
    else
        registered(p);
}

void machine_start(struct machine *n, int64_t delay_us)
{
    if (n->start_scheduled || n->process != NULL)
        return;
    n->start_scheduled = true;
    sim_post(n->sim, &machine_event_new(n, NULL, start_run)->event, n->sim->now_us + delay_us);
}

void machines_mount(struct sim *s)
{
    struct txn *txn = txn_new(TXN_INTERNAL);
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        if (s->machines[id].wanted && s->machines[id].process == NULL)
            add_registration(txn, process_new(&s->machines[id]));
    int rc = run_as(s, txn, WRITER_BROKER, NULL);
    txn_free(txn);
    if (rc != ZOK) {
        sim_fail(s, "the brokers cannot register together");
        return;
    }
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        if (s->machines[id].process != NULL && s->machines[id].process->state == PROCESS_STARTING)
            registered(s->machines[id].process);
}

/* ---- end ---- */

static void free_event(gpointer item)
{
    controller_event_free(item);
}

/* What was asked of a candidate that is gone is answered by the breaking connection. */
static void drop_events(struct process *p)
{
    struct controller_event *e;
    while ((e = g_queue_pop_head(&p->events)) != NULL) {
        if (e->broker_request != NULL)
            link_broker_answer(p, g_steal_pointer(&e->broker_request));
        free_event(e);
    }
}

static void reap(struct process *p)
{
    drop_events(p);
    controller_free(p->controller);
    p->controller = NULL;
    broker_free(p->broker);
    p->broker = NULL;
    config_manager_free(g_steal_pointer(&p->configs));
    for (guint i = 0; i < p->in_work->len; i++)
        control_request_unref(g_array_index(p->in_work, struct request_in_work, i).request);
    g_array_set_size(p->in_work, 0);
}

void process_enter(struct process *p)
{
    p->busy++;
}

void process_leave(struct process *p)
{
    if (--p->busy == 0 && p->state == PROCESS_DEAD)
        reap(p);
}

static void session_end_run(struct sim *s, struct sim_event *event)
{
    int64_t session = ((struct machine_event *)event)->session;
    machine_event_drop(event);
    sim_end_session(s, session);
}

static void end_session(struct process *p, int64_t later_us)
{
    if (!p->session_open)
        return;
    p->session_open = false;
    struct machine_event *e = machine_event_new(p->machine, p, session_end_run);
    e->session = p->session;
    sim_post(p->sim, &e->event, p->sim->now_us + later_us);
}

void process_kill(struct process *p, int64_t session_lives_us)
{
    struct sim *s = p->sim;
    sim_log(s, "process %d ends", p->machine->id);
    s->count.kills++;
    p->state = PROCESS_DEAD;
    p->machine->process = NULL;
    end_session(p, session_lives_us);
    if (p->busy == 0)
        reap(p);
    if (p->machine->wanted && !p->stopping && !s->healing && sim_chance(s, 700))
        machine_start(p->machine, sim_latency(s, 500000));
}

/* The registration goes while the process still runs and does not know; it learns it later and starts again. */
static void expiry_noticed_run(struct sim *s, struct sim_event *event)
{
    struct process *p = ((struct machine_event *)event)->p;
    machine_event_drop(event);
    if (p->state == PROCESS_DEAD)
        return;
    process_kill(p, 0);
    machine_start(p->machine, sim_latency(s, 100000));
}

void process_expire(struct process *p)
{
    struct sim *s = p->sim;
    if (!p->session_open)
        return;
    sim_log(s, "session of broker %d expires", p->machine->id);
    p->session_open = false;
    sim_end_session(s, p->session);
    candidate_push(p, controller_event_new(EVENT_EXPIRE));
    sim_post(s, &machine_event_new(p->machine, p, expiry_noticed_run)->event, s->now_us + sim_latency(s, 300000));
}

void process_shutdown(struct process *p)
{
    sim_log(p->sim, "broker %d is asked to stop", p->machine->id);
    p->stopping = true;
    p->machine->wanted = false;
    process_enter(p);
    broker_shutdown(p->broker, 0);
    process_leave(p);
}
