#include "controller/brokers/engine/shutdown.h"
#include <errno.h>
#include "controller/brokers/engine/clients.h"
#include "controller/brokers/engine/controller_thread.h"
#include "controller/brokers/engine/jobs.h"

/* ---- session ---- */

struct closing {
    struct engine_msg msg; /* first */
    struct incarnation *inc;
    void (*answer)(void *arg, int err);
    void *arg;
    gen_t gen;
};

/* Returns 0, or an errno if the registration has outlasted its session, as it does in a store that has failed. */
static int check_unregistered(const struct incarnation *inc)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", inc->broker->id);
    struct zstat stat;

    if (mirror_get(inc->engine->config.mirror, path, NULL, &stat) != ZOK || stat.ephemeral_owner != inc->session)
        return 0;
    journal_error(inc->engine->config.errors, EROFS, path,
            "the broker has stopped, but it stays registered, because the store cannot be written");
    return EROFS;
}

static void handle_closed(struct engine *e, struct engine_msg *m)
{
    const struct closing *c = (struct closing *)m;
    struct hosted_broker *h = c->inc->broker;
    int err = check_unregistered(c->inc);

    if (c->answer)
        c->answer(c->arg, err);
    waiters_answer(&h->mourners, err);
    h->sessions--;
    h->old_parts--;
    if (!h->now && h->state == HOSTED_STOPPING)
        hosted_set_state(h, HOSTED_STOPPED);
    e->part_ended(h, m->item.gen);
    inc_unref(c->inc);
}

/* Store thread. */
static void session_closed(void *arg)
{
    struct closing *c = arg;
    struct engine *e = c->inc->engine;
    gen_t gen = c->gen;

    struct settle *settle = e->config.settle; /* the engine may be freed once it has the message */
    engine_post(e, &c->msg, gen);
    settle_release(settle, gen);
}

static void close_session(struct incarnation *inc, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    struct closing *c = engine_msg_new(sizeof *c, handle_closed, NULL);

    c->inc = inc_ref(inc);
    c->answer = answer;
    c->arg = arg;
    c->gen = gen;
    inc->broker->sessions++;
    inc->broker->old_parts++;
    settle_hold(inc->engine->config.settle, gen);
    store_session_close(inc->engine->config.store, inc->session, gen, session_closed, c);
}

/* ---- candidate ---- */

struct candidate_end {
    struct engine_msg msg; /* first */
    struct incarnation *inc;
};

static void handle_candidate_ended(struct engine *e, struct engine_msg *m)
{
    inc_unref(((struct candidate_end *)m)->inc);
}

/* Controller thread. The candidate has used the configuration of this life until now. */
static void candidate_ended(void *arg)
{
    struct candidate_end *c = arg;

    engine_post_now(c->inc->engine, &c->msg);
}

static void end_candidate(struct incarnation *inc, bool abrupt, gen_t gen)
{
    struct candidate_end *c = engine_msg_new(sizeof *c, handle_candidate_ended, NULL);

    c->inc = inc_ref(inc);
    controller_thread_candidate_end(inc->engine->config.controller, inc->broker->id, abrupt, gen, candidate_ended, c);
}

/* ---- the whole ---- */

/* What all ends have in common. */
static void die(struct incarnation *inc, bool abrupt, gen_t gen)
{
    g_assert(!inc->dead && !inc->group);
    inc->dead = true;
    inc->broker->now = NULL;
    clients_close(inc);
    inc_empty_early(inc, false);
    broker_free(g_steal_pointer(&inc->core));
    config_manager_free(g_steal_pointer(&inc->configs));
    inc_drop_holds(inc);
    for (int i = 0; i < BROKER_TIMER_N; i++)
        inc->timers[i] = -1;
    inc->look_ms = -1;
    for (size_t i = 0; i < inc->n_dirs; i++)
        inc_end_worker(inc, (int)i, abrupt, gen);
}

void inc_end(struct incarnation *inc, bool abrupt, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    /* The broker's requests are lost. Other leaders, and perhaps another controller, take over their work. */
    struct settle *settle = inc->engine->config.settle;
    gen_t oldest = settle_hold_oldest(settle);

    gen = MIN(gen, oldest);
    die(inc, abrupt, gen);
    if (inc->candidate)
        end_candidate(inc, abrupt, gen);
    if (inc->session) {
        close_session(inc, gen, answer, arg);
    } else {
        if (inc->broker->state == HOSTED_STOPPING)
            hosted_set_state(inc->broker, HOSTED_STOPPED);
        if (answer)
            answer(arg, 0);
    }
    inc_unref(inc);
    settle_release(settle, oldest);
}

void inc_fail(struct incarnation *inc, int err, char *why, gen_t gen)
{
    struct hosted_broker *h = inc->broker;

    hosted_fail(h, err, why);
    inc_end(inc, /* abrupt= */ true, gen, NULL, NULL);
    waiters_answer(&h->starters, err);
}

void inc_stop(struct incarnation *inc, gen_t gen)
{
    die(inc, /* abrupt= */ false, gen);
    inc_unref(inc);
}
