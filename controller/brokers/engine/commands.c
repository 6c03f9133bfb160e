#include "controller/brokers/engine/commands.h"
#include <errno.h>
#include "controller/config/notification.h"
#include "controller/brokers/engine/broker_files.h"
#include "controller/brokers/engine/jobs.h"
#include "controller/brokers/engine/shutdown.h"
#include "controller/brokers/engine/startup.h"
#include "fs/tree/work_report.h"
#include "fs/tree/path.h"

/* ---- the tree ---- */

struct config_change {
    struct engine_msg msg;      /* first */
    GPtrArray *notifications;   /* their names */
    struct work_report *report; /* a reference; may be NULL */
};

static void free_config_change(struct engine_msg *m)
{
    g_ptr_array_unref(((struct config_change *)m)->notifications);
    work_report_unref(((struct config_change *)m)->report);
    g_free(m);
}

static void handle_config_change(struct engine *e, struct engine_msg *m)
{
    const GPtrArray *notifications = ((struct config_change *)m)->notifications;

    e->report = ((struct config_change *)m)->report;
    for (guint i = 0; i < e->brokers->len; i++) {
        struct incarnation *inc = ((struct hosted_broker *)g_ptr_array_index(e->brokers, i))->now;
        for (guint k = 0; inc && inc->configs && k < notifications->len; k++)
            config_manager_change_created(inc->configs, notifications->pdata[k]);
    }
    e->report = NULL;
}

void commands_number_above(struct engine *e, const char *notification)
{
    if (!e->config.raw)
        store_number_above(e->config.store, "/config/changes/config_change_", notification_number(notification));
}

void engine_feed(struct engine *e, const struct commit *commit)
{
    struct config_change *m = NULL;

    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        const char *name = c->type == NODE_CREATED ? path_child_of(c->path, "/config/changes") : NULL;
        if (!name)
            continue;
        if (!m) {
            m = engine_msg_new(sizeof *m, handle_config_change, free_config_change);
            m->notifications = g_ptr_array_new_with_free_func(g_free);
            m->report = commit->txn ? work_report_ref(commit->txn->report) : NULL;
        }
        g_ptr_array_add(m->notifications, g_strdup(name));
        commands_number_above(e, name);
    }
    if (m)
        engine_post(e, &m->msg, commit->gen);
}

/* ---- the controller ---- */

struct request_msg {
    struct engine_msg msg; /* first */
    int32_t controller_id, broker_id;
    int64_t broker_epoch;
    struct control_request *request; /* a reference */
};

static void free_request(struct engine_msg *m)
{
    control_request_unref(((struct request_msg *)m)->request);
    g_free(m);
}

static void handle_request(struct engine *e, struct engine_msg *m)
{
    const struct request_msg *r = (struct request_msg *)m;
    struct hosted_broker *h = hosted_find(e, r->broker_id);
    struct broker *core = hosted_core(h, m);

    if (core && r->request->api != API_UPDATE_METADATA)
        inc_need_disks(h->now, m->item.gen);
    if (core)
        broker_control_request(core, r->controller_id, r->broker_epoch, r->request, m->item.gen);
}

void commands_request(void *engine, int32_t controller_id, int32_t broker_id, int64_t broker_epoch,
        struct control_request *request, gen_t gen)
{
    struct request_msg *r = engine_msg_new(sizeof *r, handle_request, free_request);

    r->controller_id = controller_id;
    r->broker_id = broker_id;
    r->broker_epoch = broker_epoch;
    r->request = control_request_ref(request);
    engine_post(engine, &r->msg, gen);
}

struct response_msg {
    struct engine_msg msg;          /* first */
    struct broker_request *request; /* owned; answered */
};

static void free_response(struct engine_msg *m)
{
    struct response_msg *r = (struct response_msg *)m;

    if (r->request)
        broker_request_free(r->request);
    g_free(r);
}

static void handle_response(struct engine *e, struct engine_msg *m)
{
    struct response_msg *r = (struct response_msg *)m;
    const struct hosted_broker *h = hosted_find(e, r->request->broker_id);

    if (h && h->now && h->now->core && h->now->epoch == r->request->broker_epoch)
        broker_answered(h->now->core, g_steal_pointer(&r->request), m->item.gen);
}

void commands_respond(void *engine, struct broker_request *request, gen_t gen)
{
    struct response_msg *r = engine_msg_new(sizeof *r, handle_response, free_response);

    r->request = request;
    engine_post(engine, &r->msg, gen);
}

/* ---- start and stop ---- */

static bool has_failed_dir(const struct hosted_broker *h)
{
    for (size_t i = 0; i < h->now->n_dirs; i++)
        if (!broker_dir_online(h->now->core, (int)i))
            return true;
    return false;
}

void hosted_start(struct engine *e, int32_t id, void (*answer)(void *arg, int err), void *arg, gen_t gen)
{
    struct hosted_broker *h = hosted_find(e, id);
    struct broker_config *config;
    char *why;

    if (h && (h->state == HOSTED_STOPPING || (answer && h->state == HOSTED_STARTING))) {
        h->start_again = h->start_again || h->state == HOSTED_STOPPING;
        if (answer)
            waiters_add(h->starters, answer, arg);
        return;
    }
    if (h && h->now) {
        if (h->state == HOSTED_RUNNING && has_failed_dir(h)) { /* a broker opens its log dirs when it starts */
            hosted_stop(h, gen);
            h->start_again = true;
        }
        if (answer)
            answer(arg, 0);
        return;
    }
    int r = broker_file_find(&e->config.dialect, e->config.known, id, h ? h->file : NULL, &config, &why);
    if (r == 0 && e->config.why_no_start && (why = e->config.why_no_start(e->config.mirror, &e->config.dialect))) {
        broker_config_free(config);
        r = -EINVAL;
    }
    if (r < 0) {
        if (h) {
            hosted_fail(h, -r, why);
            waiters_answer(&h->starters, -r);
        } else {
            g_autofree char *path = g_strdup_printf("/brokers/ids/%d", id);
            journal_error(e->config.errors, -r, path, "%s", why);
            g_free(why);
        }
        if (answer)
            answer(arg, -r);
        return;
    }
    broker_file_warn(e, config);
    if (!h)
        h = hosted_new(e, id, config->file);
    config->broker_id = id;
    hosted_set_config(h, config);
    if (answer)
        waiters_add(h->starters, answer, arg);
    g_autoptr(GPtrArray) brokers = g_ptr_array_new();
    g_ptr_array_add(brokers, h);
    startup_begin(e, brokers, gen);
}

void hosted_stop(struct hosted_broker *h, gen_t gen)
{
    h->start_again = false;
    waiters_answer(&h->starters, ECANCELED);
    if (h->state == HOSTED_RUNNING) {
        hosted_set_state(h, HOSTED_STOPPING);
        inc_need_disks(h->now, gen);
        inc_hold(h->now, gen); /* This lasts until its end, and so covers the pauses between its attempts. */
        broker_shutdown(h->now->core, gen);
    } else if (h->state == HOSTED_STARTING) {
        hosted_set_state(h, HOSTED_STOPPING);
        startup_leave(h->now);
        inc_end(h->now, /* abrupt= */ true, gen, NULL, NULL);
    }
}

void commands_part_ended(struct hosted_broker *h, gen_t gen)
{
    startup_part_ended(h);
    if (!h->start_again || h->now || h->sessions > 0)
        return;
    h->start_again = false;
    hosted_start(h->engine, h->id, NULL, NULL, gen);
}

/* ---- commands of the shell ---- */

struct command {
    struct engine_msg msg; /* first */
    int32_t broker_id;
    void (*answer)(void *arg, int err);
    void *arg;
};

static void handle_start(struct engine *e, struct engine_msg *m)
{
    const struct command *c = (struct command *)m;

    if (e->stopping)
        c->answer(c->arg, ESHUTDOWN);
    else
        hosted_start(e, c->broker_id, c->answer, c->arg, m->item.gen);
}

static void handle_kill(struct engine *e, struct engine_msg *m)
{
    const struct command *c = (struct command *)m;
    struct hosted_broker *h = hosted_find(e, c->broker_id);

    if (e->stopping) {
        c->answer(c->arg, ESHUTDOWN);
    } else if (h && h->now) {
        h->start_again = false;
        hosted_set_state(h, HOSTED_STOPPING);
        waiters_answer(&h->starters, ECANCELED);
        startup_leave(h->now);
        inc_end(h->now, /* abrupt= */ true, m->item.gen, c->answer, c->arg);
    } else if (h && h->sessions > 0) { /* it is dying already: answered when it is gone */
        waiters_add(h->mourners, c->answer, c->arg);
    } else {
        c->answer(c->arg, ENOENT);
    }
}

static void post_command(struct engine *e, void (*run)(struct engine *e, struct engine_msg *m), int32_t broker_id,
        gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    struct command *c = engine_msg_new(sizeof *c, run, NULL);

    c->broker_id = broker_id;
    c->answer = answer;
    c->arg = arg;
    if (!engine_post(e, &c->msg, gen))
        answer(arg, ESHUTDOWN);
}

void commands_start(void *engine, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    post_command(engine, handle_start, id, gen, answer, arg);
}

void commands_kill(void *engine, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg)
{
    post_command(engine, handle_kill, id, gen, answer, arg);
}
