#include "controller/brokers/engine/environment.h"
#include <errno.h>
#include <stdarg.h>
#include "controller/brokers/engine/control_requests.h"
#include "controller/brokers/engine/controller_thread.h"
#include "controller/brokers/engine/jobs.h"
#include "controller/brokers/engine/registration.h"
#include "controller/brokers/engine/shutdown.h"
#include "fs/base/clock.h"
#include "fs/tree/work_report.h"

/* ---- struct broker_env ---- */

/* Must be done before the broker tells the controller: from then on a topic of the same name can be made. */
static void note_deleted(struct incarnation *inc, const struct disk_batch *batch)
{
    for (guint i = 0; batch->work == DISK_DELETE && i < batch->tasks->len; i++) {
        const struct log_task *t = &g_array_index(batch->tasks, struct log_task, i);
        if (t->err == 0 && !t->aside)
            full_logs_deleted(inc->engine->config.full_logs, inc->dirs[batch->dir].path, t->topic->name, t->partition);
    }
}

static void batch_done(struct incarnation *inc, struct disk_job *job, gen_t gen)
{
    note_deleted(inc, job->batch);
    broker_disk_done(inc->core, g_steal_pointer(&job->batch), gen);
}

static void env_disk(void *ctx, struct disk_batch *batch, gen_t gen)
{
    struct incarnation *inc = ctx;
    struct disk_job *job = disk_job_new(JOB_BATCH);

    job->batch = batch;
    inc_submit_job(inc, batch->dir, job, batch_done, inc_gen(inc, gen));
}

static void env_inject_faults(void *ctx, const struct control_request *request, struct control_response *response)
{
    const struct incarnation *inc = ctx;

    control_requests_inject(inc->engine->config.faults, inc->broker->id, request, response);
}

/* Fails the writers whose new partitions this broker could not create. Without a response, the broker has halted. */
static void fail_creators(
        const struct incarnation *inc, const struct control_request *request, const struct control_response *response)
{
    const char *fault = inc->broker->fault;

    for (guint i = 0; request->api == API_LEADER_AND_ISR && i < request->partition_states->len; i++) {
        const struct partition_state *s = request->partition_states->pdata[i];
        enum kafka_error error = response ? response->error : KERR_KAFKA_STORAGE_ERROR;
        if (!error)
            error = g_array_index(response->partition_errors, enum kafka_error, i);
        bool has_leftover = error == KERR_INCONSISTENT_TOPIC_ID;
        if (!s->is_new || (error != KERR_KAFKA_STORAGE_ERROR && !has_leftover))
            continue;
        const char *cause = has_leftover ? "it still has a replica of an earlier topic of this name" : fault;
        g_autofree char *why = g_strdup_printf("the change stays stored, but broker %d could not create %s-%d: %s",
                inc->broker->id, s->topic->name, s->partition, cause ? cause : kafka_error_name(error));
        work_report_fail(has_leftover ? EINVAL : EIO, "/brokers/topics", s->topic->name, why);
    }
}

static void fail_unanswered(void *inc, const struct control_request *request)
{
    fail_creators(inc, request, NULL);
}

static void env_respond(void *ctx, int32_t controller_id, int64_t broker_epoch, struct control_request *request,
        struct control_response *response, gen_t gen)
{
    struct incarnation *inc = ctx;
    const struct clients_port *clients = &inc->engine->config.clients;

    control_requests_log(inc->engine->config.requests, inc->broker->id, request, response);
    fail_creators(inc, request, response);
    if (request->api == API_UPDATE_METADATA)
        clients->updated(clients->ctx);
    controller_thread_response(inc->engine->config.controller, controller_id, inc->broker->id, broker_epoch, request,
            response, inc_gen(inc, gen));
}

static void env_ask_controller(void *ctx, int32_t controller_id, struct broker_request *request, gen_t gen)
{
    struct incarnation *inc = ctx;

    controller_thread_broker_request(inc->engine->config.controller, controller_id, request, inc_gen(inc, gen));
}

struct fetch {
    struct engine_msg msg; /* first */
    int32_t leader;
    struct fetch_request *request; /* owned */
};

static void free_fetch(struct engine_msg *m)
{
    fetch_request_free(((struct fetch *)m)->request);
    g_free(m);
}

static void deliver_fetch(struct engine *e, struct engine_msg *m)
{
    const struct fetch *f = (struct fetch *)m;
    struct broker *core = hosted_core(hosted_find(e, f->leader), m);

    if (core)
        broker_fetch(core, f->request, m->item.gen);
}

static void env_fetch(void *ctx, int32_t leader, struct fetch_request *request, gen_t gen)
{
    struct incarnation *inc = ctx;
    struct fetch *f = engine_msg_new(sizeof *f, deliver_fetch, free_fetch);

    f->leader = leader;
    f->request = request;
    engine_post(inc->engine, &f->msg, inc_gen(inc, gen));
}

static int env_get(void *ctx, const char *path, struct bytes **ret_data, struct zstat *ret_stat)
{
    struct incarnation *inc = ctx;

    return mirror_get(inc->engine->config.mirror, path, ret_data, ret_stat);
}

static void core_txn_done(struct engine_txn *t)
{
    struct incarnation *inc = t->arg;

    if (inc->core)
        broker_txn_done(inc->core, g_steal_pointer(&t->txn), t->msg.item.gen);
    inc_unref(inc);
}

static void env_submit(void *ctx, struct txn *txn, gen_t gen)
{
    struct incarnation *inc = ctx;

    engine_submit(inc->engine, txn, inc->session, inc_gen(inc, gen), core_txn_done, inc_ref(inc));
}

static void env_timer(void *ctx, enum broker_timer timer, int64_t delay_ms)
{
    struct incarnation *inc = ctx;

    inc->timers[timer] = delay_ms < 0 ? -1 : monotonic_ms() + delay_ms;
}

static int64_t env_now_ms(void *ctx)
{
    return monotonic_ms();
}

static void env_topic_created(void *ctx, const char *topic)
{
    struct incarnation *inc = ctx;

    config_manager_topic_created(inc->configs, topic);
}

static void env_topic_removed(void *ctx, const char *topic)
{
    struct incarnation *inc = ctx;

    if (inc->configs)
        config_manager_topic_removed(inc->configs, topic);
}

static void env_dir_failed(void *ctx, const char *why)
{
    struct hosted_broker *h = ((struct incarnation *)ctx)->broker;
    g_autofree char *all = h->fault ? g_strdup_printf("%s, and %s", h->fault, why) : g_strdup(why);

    hosted_set_fault(h, all);
}

/* The core asks to be ended. It is still running then, so its end is a message. */
struct end {
    struct engine_msg msg; /* first */
    struct incarnation *inc;
    char *why; /* owned; NULL: a controlled shutdown is done */
};

static void free_end(struct engine_msg *m)
{
    g_free(((struct end *)m)->why);
    g_free(m);
}

static void handle_end(struct engine *e, struct engine_msg *m)
{
    struct end *end = (struct end *)m;

    if (!end->inc->dead && end->why) {
        broker_each_request(end->inc->core, fail_unanswered, end->inc);
        inc_fail(end->inc, EIO, g_steal_pointer(&end->why), m->item.gen);
    } else if (!end->inc->dead) {
        inc_end(end->inc, /* abrupt= */ false, m->item.gen, NULL, NULL);
    }
    inc_unref(end->inc);
}

static void post_end(struct incarnation *inc, const char *why, gen_t gen)
{
    struct end *end = engine_msg_new(sizeof *end, handle_end, free_end);

    end->inc = inc_ref(inc);
    end->why = g_strdup(why);
    engine_post(inc->engine, &end->msg, gen);
}

static void env_halt(void *ctx, const char *why)
{
    struct incarnation *inc = ctx;

    post_end(inc, why, inc->engine->gen);
}

static void env_shutdown_done(void *ctx, gen_t gen)
{
    post_end(ctx, NULL, inc_gen(ctx, gen));
}

static void env_event(void *ctx, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static void env_event(void *ctx, const char *fmt, ...)
{
    struct incarnation *inc = ctx;
    va_list ap;

    va_start(ap, fmt);
    journal_event_va(inc->engine->config.events, fmt, ap);
    va_end(ap);
}

static void env_error(void *ctx, int err, const char *path, const char *fmt, ...) __attribute__((format(printf, 4, 5)));
static void env_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
    struct incarnation *inc = ctx;
    va_list ap;

    va_start(ap, fmt);
    journal_error_va(inc->engine->config.errors, err, path, fmt, ap);
    va_end(ap);
}

static struct broker_env broker_env(struct incarnation *inc)
{
    return (struct broker_env){.ctx = inc,
            .full_logs = inc->engine->config.full_logs,
            .disk = env_disk,
            .inject_faults = inc->engine->config.faults ? env_inject_faults : NULL,
            .respond = env_respond,
            .ask_controller = env_ask_controller,
            .fetch = env_fetch,
            .get = env_get,
            .submit = env_submit,
            .timer = env_timer,
            .now_ms = env_now_ms,
            .hold = inc_hold,
            .release = inc_release,
            .topic_created = env_topic_created,
            .topic_removed = env_topic_removed,
            .dir_failed = env_dir_failed,
            .halt = env_halt,
            .shutdown_done = env_shutdown_done,
            .event = env_event,
            .error = env_error};
}

/* ---- struct config_manager_env ---- */

static GPtrArray *config_children(void *ctx, const char *path)
{
    struct incarnation *inc = ctx;

    return mirror_children(inc->engine->config.mirror, path);
}

static int64_t config_now_ms(void *ctx)
{
    return wall_time_ms();
}

static void removed(struct engine_txn *t)
{
    const char *path = t->txn->ops[0].path;
    int rc = t->txn->rc;

    g_hash_table_remove(t->engine->removing, path);
    if (rc != ZOK && rc != ZNONODE)
        journal_error(t->engine->config.errors, zerr_errno(rc), path,
                "cannot remove the expired notification: %s; retrying at a later notification", zerr_name(rc));
}

/* Each in a transaction of its own: another process may be faster, and the store commits them together anyway. All
 * brokers of this one come to remove the same nodes at the same time: the first does it for the others, and so without
 * its session. */
static void config_remove(void *ctx, GPtrArray *paths)
{
    struct engine *e = ((struct incarnation *)ctx)->engine;

    for (guint i = 0; i < paths->len; i++) {
        const char *path = g_ptr_array_index(paths, i);
        if (!mirror_exists(e->config.mirror, path) || !g_hash_table_add(e->removing, g_strdup(path)))
            continue;
        struct txn *txn = txn_new(TXN_INTERNAL);
        txn_delete(txn, path, -1);
        engine_submit(e, txn, /* session= */ 0, e->gen, removed, NULL);
    }
    g_ptr_array_unref(paths);
}

static void config_unclean_enabled(void *ctx, const char *topic)
{
    struct incarnation *inc = ctx;

    controller_thread_unclean_enabled(inc->engine->config.controller, topic, inc->engine->gen);
}

/* The engine takes from the configuration in force: listeners, the delay of deletions (LogManager.deleteLogs), and what
 * this broker's controller elects by. */
static void config_broker_changed(void *ctx)
{
    struct incarnation *inc = ctx;
    g_autofree char *text = config_manager_broker_value(inc->configs, "log.segment.delete.delay.ms");
    g_autofree char *unclean = config_manager_broker_value(inc->configs, "unclean.leader.election.enable");
    gint64 delay;

    atomic_store(&inc->unclean_default, g_strcmp0(unclean, "true") == 0);
    registration_update_listeners(inc, inc->engine->gen);
    if (!text || !g_ascii_string_to_signed(text, 10, 0, INT64_MAX, &delay, NULL))
        return;
    for (size_t i = 0; i < inc->n_dirs; i++)
        if (inc->dirs[i].worker)
            disk_worker_set_delay(inc->dirs[i].worker, delay);
}

static void config_processed(void *ctx, const char *path, const char *why)
{
    const struct incarnation *inc = ctx;
    g_autofree char *part = g_strdup_printf("%d %s", inc->broker->id, path);
    g_autofree char *text =
            why ? g_strdup_printf("the change stays stored, but broker %d %s", inc->broker->id, why) : NULL;

    work_report_note(inc->engine->report, part, text);
}

static struct config_manager *new_configs(struct incarnation *inc)
{
    struct config_manager_env env = {.ctx = inc,
            .dialect = inc->engine->config.dialect,
            .get = env_get,
            .children = config_children,
            .now_ms = config_now_ms,
            .remove = config_remove,
            .event = env_event,
            .error = env_error,
            .unclean_enabled = config_unclean_enabled,
            .broker_changed = config_broker_changed,
            .processed = config_processed};

    return config_manager_new(inc->config, inc->engine->config.config_change_expiry_ms, &env);
}

/* ---- the core begins ---- */

static bool meta_is_complete(GHashTable *meta)
{
    return meta && g_hash_table_contains(meta, "broker.id") && g_hash_table_contains(meta, "cluster.id");
}

static void take_done(struct incarnation *inc, struct disk_job *job, gen_t gen)
{
    if (job->err && job->failed)
        broker_dir_failed(inc->core, job->dir, job->why, gen);
}

static void take_dir(struct incarnation *inc, int dir, gen_t gen)
{
    struct disk_job *job = disk_job_new(JOB_TAKE);

    job->broker_id = inc->broker->id;
    if (!meta_is_complete(inc->dirs[dir].meta) && !full_logs_adopt(inc->engine->config.full_logs))
        job->cluster_id = g_strdup(inc->engine->cluster_id);
    inc_submit_job(inc, dir, job, take_done, gen);
}

static void tell_found(struct incarnation *inc, int dir)
{
    GArray *found = g_steal_pointer(&inc->dirs[dir].found);
    int other;

    for (guint i = 0; i < found->len; i++) {
        const struct found_log *log = &g_array_index(found, struct found_log, i);
        if (log->future)
            broker_future_found(inc->core, dir, log->topic, log->partition);
        else /* startup.c refuses a log that is there twice */
            broker_log_found(inc->core, dir, log->topic, log->partition, log->topic_id, log->torn, &other);
    }
    found_logs_free(found);
}

void inc_registered(struct incarnation *inc, gen_t gen)
{
    inc->configs = new_configs(inc);
    atomic_store(&inc->unclean_default, inc->config->unclean_leader_election_enable);
    inc->env = broker_env(inc);
    inc->core = broker_new(inc->broker->id, inc->epoch, inc->config, inc->paths, inc->n_dirs, &inc->env);
    config_manager_startup(inc->configs);
    journal_event(
            inc->engine->config.events, "broker %d registered, epoch %" G_GINT64_FORMAT, inc->broker->id, inc->epoch);
    for (size_t i = 0; i < inc->n_dirs; i++) {
        struct inc_dir *d = &inc->dirs[i];
        if (!d->online) {
            broker_dir_failed(inc->core, (int)i, d->why, gen);
            continue;
        }
        take_dir(inc, (int)i, gen);
        tell_found(inc, (int)i);
    }
    if (!broker_config_ibp_at_least(inc->config, 3, 0, 0))
        registration_take_producer_ids(inc, gen);
    inc->look_ms = monotonic_ms() + LOOK_PERIOD_MS;
    broker_loaded(inc->core, gen);
    hosted_set_state(inc->broker, HOSTED_RUNNING);
}
