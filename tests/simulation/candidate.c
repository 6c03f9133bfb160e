/* A candidate's thread: its queue of events, and the controller's environment. The thread may be slow, may stand still
 * for a long time in the middle of a handler while the others go on, and may die at any call. */
#include "tests/simulation/sim.h"
#include "controller/kafka/znodes.h"

#include <string.h>

/* ---- standing still and dying ---- */

/* Runs the others for a while; this candidate's own handler is on the stack and waits. */
static void stand_still(struct process *p)
{
    struct sim *s = p->sim;
    int64_t until = s->now_us + sim_latency(s, 200 * s->profile.latency_us);
    uint64_t steps = 1 + sim_below(s, 300);
    s->count.pauses++;
    sim_log(s, "controller %d stands still", p->machine->id);
    s->nesting++;
    p->suspended = true;
    while (steps-- > 0 && s->now_us < until && !s->failed && sim_step(s))
        ;
    p->suspended = false;
    s->nesting--;
    sim_log(s, "controller %d goes on", p->machine->id);
    candidate_wake(p);
}

/* At each call of the environment. */
static void fate(struct process *p)
{
    struct sim *s = p->sim;
    if (s->profile.chaos < 2 || s->healing || s->starting || p->state == PROCESS_DEAD)
        return;
    if (sim_chance(s, 4)) {
        process_kill(p, sim_chance(s, 500) ? 0 : sim_latency(s, 1000000));
        return;
    }
    if (s->profile.pauses && s->nesting < SIM_MAX_NESTING && sim_chance(s, 12))
        stand_still(p);
}

static bool dead(const struct process *p)
{
    return p->state == PROCESS_DEAD || p->sim->failed;
}

/* ---- the environment ---- */

static int env_get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    struct process *p = ctx;
    fate(p);
    return mirror_get(p->sim->tree.mirror, path, ret_data, ret_stat);
}

static GPtrArray *env_children(void *ctx, const char *path)
{
    struct process *p = ctx;
    fate(p);
    return mirror_children(p->sim->tree.mirror, path);
}

static GArray *env_below(void *ctx, const char *path, const char *name)
{
    struct process *p = ctx;
    fate(p);
    return mirror_below(p->sim->tree.mirror, path, name);
}

static GHashTable *env_commits_in(void *ctx, GHashTable *topics)
{
    struct process *p = ctx;
    fate(p);
    return mirror_parents_of(p->sim->tree.mirror, topics);
}

/* A full disk, or a reply that was lost. */
static bool draw_store_fault(struct process *p, struct txn *txn)
{
    struct sim *s = p->sim;
    if (!s->store_faults || s->healing || s->starting || !sim_chance(s, 10))
        return false;
    s->refused_writes++;
    if (sim_chance(s, 500)) {
        sim_log(s, "no space for a transaction of controller %d", p->machine->id);
        tree_refuse(txn, ZSTORENOSPACE);
        return true;
    }
    bool applied = sim_chance(s, 500);
    sim_log(s, "a reply to controller %d is lost, the transaction is %sdone", p->machine->id, applied ? "" : "not ");
    if (applied)
        run_as(s, txn, WRITER_CANDIDATE, p);
    tree_refuse(txn, ZCONNECTIONLOSS);
    return true;
}

/* Only elections and giving /controller back may go without the check of the epoch; Kafka writes /feature so too. */
static bool needs_fence(const struct txn *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        const struct op *op = &txn->ops[i];
        if (strcmp(op->path, "/controller") != 0 && strcmp(op->path, "/controller_epoch") != 0 &&
                strcmp(op->path, "/feature") != 0)
            return true;
    }
    return false;
}

static void check_fence(struct process *p, const struct txn *txn)
{
    if (txn->rc == ZOK && needs_fence(txn) && controller_epoch(p->controller) != history_controller_epoch(p->sim))
        sim_fail(p->sim, "controller %d of epoch %d has written %s although epoch %d is there", p->machine->id,
                controller_epoch(p->controller), txn->ops[txn->n_ops - 1].path, history_controller_epoch(p->sim));
}

static void env_run(void *ctx, struct txn **txns, size_t n)
{
    struct process *p = ctx;
    struct sim *s = p->sim;
    for (size_t i = 0; i < n; i++) {
        fate(p);
        if (dead(p) || !p->session_open) {
            tree_refuse(txns[i], ZSESSIONEXPIRED);
        } else if (!draw_store_fault(p, txns[i])) {
            txns[i]->session = p->session;
            run_as(s, txns[i], WRITER_CANDIDATE, p);
            check_fence(p, txns[i]);
        }
    }
    fate(p);
}

static void env_send(void *ctx, int32_t broker_id, int64_t broker_epoch, struct control_request *request)
{
    struct process *p = ctx;
    fate(p);
    if (!dead(p))
        link_request(p, broker_id, broker_epoch, request);
}

static void env_respond(void *ctx, struct broker_request *request)
{
    link_broker_answer(ctx, request);
}

static int64_t env_now_ms(void *ctx)
{
    struct process *p = ctx;
    return sim_wall_ms(p->sim);
}

static int64_t env_monotonic_us(void *ctx)
{
    struct process *p = ctx;
    return p->sim->now_us;
}

static uint32_t env_random(void *ctx)
{
    struct process *p = ctx;
    return (uint32_t)(sim_random(p->sim) >> 32);
}

static void env_event(void *ctx, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    process_say(ctx, "controller", NULL, 0, fmt, args);
    va_end(args);
}

static void env_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    process_say(ctx, "controller", path, err, fmt, args);
    va_end(args);
}

/* ---- timers ---- */

struct timer {
    struct sim_event event;
    struct process *p;
    uint64_t arming;
};

static void timer_drop(struct sim_event *e)
{
    g_free(e);
}

static void timer_run(struct sim *s, struct sim_event *event)
{
    struct timer *t = (struct timer *)event;
    if (t->p->state != PROCESS_DEAD && t->p->controller_timer == t->arming)
        candidate_push(t->p, controller_event_new(EVENT_TIMER));
    g_free(t);
}

static void env_timer(void *ctx, int64_t delay_ms)
{
    struct process *p = ctx;
    uint64_t arming = ++p->controller_timer;
    if (delay_ms < 0 || dead(p) || p->sim->healing) /* a periodic timer would never let the cluster be quiet */
        return;
    struct timer *t = g_new0(struct timer, 1);
    t->event.run = timer_run;
    t->event.drop = timer_drop;
    t->p = p;
    t->arming = arming;
    sim_post(p->sim, &t->event, p->sim->now_us + delay_ms * 1000);
}

/* ---- the queue ---- */

struct wake {
    struct sim_event event;
    struct process *p;
};

static void wake_drop(struct sim_event *e)
{
    g_free(e);
}

/* The epoch that a candidate acts with only grows (a deposed one never adopts a new one but by winning). */
static void check_epoch(struct process *p)
{
    if (!controller_is_active(p->controller))
        return;
    int32_t epoch = controller_epoch(p->controller);
    if (epoch < p->last_epoch)
        sim_fail(p->sim, "controller %d went from epoch %d to %d", p->machine->id, p->last_epoch, epoch);
    p->sim->count.elections += epoch != p->last_epoch;
    p->last_epoch = epoch;
}

static void end_after_shutdown(struct process *p)
{
    process_kill(p, 0);
    p->machine->wanted = false;
}

static void wake_run(struct sim *s, struct sim_event *event)
{
    struct process *p = ((struct wake *)event)->p;
    g_free(event);
    p->wake_scheduled = false;
    if (p->state == PROCESS_DEAD || p->controller == NULL || p->suspended || p->events.length == 0)
        return;
    if (p->paused_until > s->now_us) {
        candidate_wake(p);
        return;
    }
    struct controller_event *e = g_queue_pop_head(&p->events);
    bool last = e->type == EVENT_SHUTDOWN;
    process_enter(p);
    controller_handle(p->controller, e);
    if (p->state != PROCESS_DEAD) {
        check_epoch(p);
        if (last)
            end_after_shutdown(p);
        else
            candidate_wake(p);
    }
    process_leave(p);
}

void candidate_wake(struct process *p)
{
    struct sim *s = p->sim;
    if (p->wake_scheduled || p->suspended || p->state == PROCESS_DEAD || p->events.length == 0)
        return;
    p->wake_scheduled = true;
    struct wake *w = g_new0(struct wake, 1);
    w->event.run = wake_run;
    w->event.drop = wake_drop;
    w->p = p;
    int64_t at = s->now_us + 1 + (int64_t)sim_below(s, 20);
    sim_post(s, &w->event, MAX(at, p->paused_until));
}

void candidate_pause(struct process *p, int64_t until_us)
{
    p->paused_until = until_us;
}

void candidate_push(struct process *p, struct controller_event *e)
{
    for (GList *l = p->events.head; l != NULL; l = l->next)
        if (controller_event_merge(l->data, e))
            return;
    e->enqueued_us = p->sim->now_us;
    g_queue_push_tail(&p->events, e);
    candidate_wake(p);
}

/* What another hand has done to a node that the controller keeps; its own writes are no news to it. */
static bool own_echo(struct process *p, const struct controller_event *e)
{
    return p->sim->writer == WRITER_CANDIDATE && p->sim->writing == p &&
           (e->type == EVENT_PARTITION_STATE_CHANGE || e->type == EVENT_EPOCH_CHANGE);
}

void candidates_feed(struct sim *s, const struct commit *commit)
{
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct process *p = s->machines[id].process;
        if (p == NULL || p->controller == NULL || p->state == PROCESS_DEAD)
            continue;
        for (size_t i = 0; i < commit->n_changes; i++) {
            struct controller_event *e = controller_event_of_change(&commit->changes[i]);
            if (e != NULL && own_echo(p, e))
                controller_event_free(e);
            else if (e != NULL)
                candidate_push(p, e);
        }
    }
}

/* -1: the node says nothing of it. */
static int unclean_setting(struct process *p, const char *path)
{
    struct bytes *data = NULL;
    GHashTable *config = NULL;
    int setting = -1;
    if (env_get(p, path, &data, NULL) == ZOK && data && config_entity_decode(data, &config, NULL)) {
        const char *value = g_hash_table_lookup(config, "unclean.leader.election.enable");
        setting = value ? strcmp(value, "true") == 0 : -1;
        g_hash_table_unref(config);
    }
    bytes_unref(data);
    return setting;
}

/* Here every broker has in force at once what is written. */
static bool env_unclean_default(void *ctx)
{
    struct process *p = ctx;
    g_autofree char *own = g_strdup_printf("/config/brokers/%d", p->machine->id);
    const char *const paths[] = {own, "/config/brokers/<default>"};
    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++) {
        int setting = unclean_setting(p, paths[i]);
        if (setting >= 0)
            return setting;
    }
    return p->machine->config->unclean_leader_election_enable;
}

static char *env_broker_fault(void *ctx, int32_t broker_id)
{
    return NULL;
}

void candidate_start(struct process *p)
{
    p->controller_env = (struct controller_env){
            .ctx = p,
            .get = env_get,
            .children = env_children,
            .below = env_below,
            .commits_in = env_commits_in,
            .run = env_run,
            .send = env_send,
            .respond = env_respond,
            .broker_fault = env_broker_fault,
            .unclean_default = env_unclean_default,
            .now_ms = env_now_ms,
            .monotonic_us = env_monotonic_us,
            .random = env_random,
            .timer = env_timer,
            .event = env_event,
            .error = env_error,
    };
    p->controller = controller_new(p->machine->id, p->machine->config, &p->controller_env);
    candidate_push(p, controller_event_new(EVENT_STARTUP));
}
