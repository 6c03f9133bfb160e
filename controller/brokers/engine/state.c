/* Both run on the engine thread, between two messages, while the caller waits. */
#include "controller/brokers/engine/state.h"
#include <errno.h>
#include <semaphore.h>
#include <string.h>
#include "controller/config/logins.h"
#include "controller/brokers/engine/commands.h"
#include "controller/brokers/engine/jobs.h"

static void wait_for(sem_t *done)
{
    while (sem_wait(done) != 0)
        ;
    sem_destroy(done);
}

/* ---- reading ---- */

struct inspection {
    struct engine *engine;
    int32_t id;
    void (*read)(void *arg, const struct hosted_view *b);
    void *arg;
    bool found;
    sem_t done;
};

/* Returns NULL if the broker can serve. The caller frees the text. */
static char *why_unreachable(const struct incarnation *inc)
{
    for (size_t i = 0; i < inc->n_dirs; i++)
        if (inc->dirs[i].hangs && inc->dirs[i].online)
            return g_strdup_printf("the disk of %s hangs", inc->dirs[i].path);
    for (size_t i = 0; inc->engine->config.clients.listens && i < inc->n_ports; i++)
        if (inc->ports[i].port == 0)
            return g_strdup_printf("its listener %s has no port; restart it", inc->ports[i].listener);
    return inc->has_old_registration ? g_strdup("it could not register its new listeners; restart it") : NULL;
}

/* A client that is given only an address cannot log in, so the endpoint is the first one that needs no login. */
static void describe_listeners(const struct incarnation *inc, struct hosted_view *view)
{
    const char *mechanisms[4];
    view->endpoint = inc->n_endpoints > 0 ? &inc->endpoints[0] : NULL;
    for (size_t k = inc->n_endpoints; k-- > 0;)
        if (!logins_mechanisms(
                    inc->configs, inc->endpoints[k].listener, inc->endpoints[k].security_protocol, mechanisms))
            view->endpoint = &inc->endpoints[k];
    for (size_t k = inc->n_ports; k-- > 0;)
        if (inc->ports[k].port > 0 && strcmp(inc->ports[k].security_protocol, "PLAINTEXT") != 0 &&
                !logins_mechanisms(inc->configs, inc->ports[k].listener, inc->ports[k].security_protocol, mechanisms))
            view->unchecked = &inc->ports[k];
}

static void inspect_one(struct inspection *i, const struct hosted_broker *h)
{
    const struct incarnation *inc = h->now;
    struct hosted_view view = {.id = h->id,
            .state = hosted_state_name(h->state),
            .failure = h->state == HOSTED_FAILED ? h->why : NULL,
            .stop_zxid = h->stop_zxid,
            .log_dirs = h->log_dirs,
            .undeleted = h->undeleted,
            .is_raw = h->engine->config.raw,
            .is_adopted = full_logs_adopt(h->engine->config.full_logs),
            .replication_paused = h->replication_paused};
    g_autofree bool *online = inc ? g_new(bool, inc->n_dirs) : NULL;
    g_autofree char *unreachable = inc && h->state == HOSTED_RUNNING ? why_unreachable(inc) : NULL;

    if (inc) {
        view.why_unreachable = unreachable;
        view.now =
                (struct running_broker){inc->core, inc->configs, inc->paths, inc->n_dirs, h->engine->config.full_logs};
        if (h->state == HOSTED_RUNNING)
            describe_listeners(inc, &view);
        view.online = online;
        view.deletion_paused = inc->core && broker_deletion_paused(inc->core);
        for (size_t k = 0; k < inc->n_dirs; k++)
            online[k] = inc->core ? broker_dir_online(inc->core, (int)k) : inc->dirs[k].online;
    }
    i->found = true;
    if (i->read)
        i->read(i->arg, &view);
}

static void run_inspection(void *arg)
{
    struct inspection *i = arg;

    for (guint k = 0; k < i->engine->brokers->len; k++) {
        const struct hosted_broker *h = g_ptr_array_index(i->engine->brokers, k);
        if (h->id >= 0 && (i->id < 0 || h->id == i->id))
            inspect_one(i, h);
    }
    sem_post(&i->done);
}

int engine_inspect(void *engine, int32_t id, void (*read)(void *arg, const struct hosted_view *b), void *arg)
{
    struct inspection i = {.engine = engine, .id = id, .read = read, .arg = arg};

    sem_init(&i.done, 0, 0);
    bool asked = queue_ask(i.engine->queue, run_inspection, &i);
    if (!asked)
        sem_post(&i.done);
    wait_for(&i.done);
    return !asked ? ESHUTDOWN : i.found || id < 0 ? 0 : ENOENT;
}

/* ---- commands ---- */

struct command {
    struct engine_msg msg; /* first */
    int32_t id;
    enum broker_command what;
    int err;
    sem_t done;
};

static void pause_replication(struct hosted_broker *h, bool paused, gen_t gen)
{
    if (paused == h->replication_paused)
        return;
    h->replication_paused = paused;
    journal_event(h->engine->config.events, "broker %d replication %s", h->id, paused ? "paused" : "running");
    if (h->now && h->now->core)
        broker_pause_replication(h->now->core, paused, gen);
}

/* The pause belongs to one incarnation, so a restart ends it, and a stopped broker cannot be paused. */
static int pause_deletion(struct hosted_broker *h, bool paused, gen_t gen)
{
    if (!h->now || !h->now->core)
        return paused ? EAGAIN : 0;
    if (!paused && broker_deletion_paused(h->now->core))
        inc_need_disks(h->now, gen);
    broker_pause_deletion(h->now->core, paused, gen);
    return 0;
}

static void run_command(struct engine *e, struct engine_msg *m)
{
    struct command *c = (struct command *)m;
    struct hosted_broker *h = hosted_find(e, c->id);

    c->err = !h ? ENOENT : e->stopping ? ESHUTDOWN : 0;
    if (c->err != 0)
        return;
    if (c->what == BROKER_STOP)
        hosted_stop(h, m->item.gen);
    else if (c->what == BROKER_RUN)
        hosted_start(e, h->id, NULL, NULL, m->item.gen);
    else if (c->what == BROKER_PAUSE_DELETION || c->what == BROKER_RUN_DELETION)
        c->err = pause_deletion(h, c->what == BROKER_PAUSE_DELETION, m->item.gen);
    else
        pause_replication(h, c->what == BROKER_PAUSE_REPLICATION, m->item.gen);
}

static void command_ended(struct engine_msg *m)
{
    sem_post(&((struct command *)m)->done);
}

int engine_command(void *engine, int32_t id, enum broker_command command, gen_t gen)
{
    struct command c = {
            .msg = {.run = run_command, .free = command_ended}, .id = id, .what = command, .err = ESHUTDOWN};

    sem_init(&c.done, 0, 0);
    engine_post(engine, &c.msg, gen);
    wait_for(&c.done);
    return c.err;
}
