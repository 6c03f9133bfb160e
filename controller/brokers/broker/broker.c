/* One broker: what comes in, in order. The rules of each request are in files of their own. */
#include "controller/brokers/broker/broker_core.h"

struct broker *broker_new(int32_t id, int64_t epoch, const struct broker_config *config, char *const *dirs,
        size_t n_dirs, const struct broker_env *env)
{
    struct broker *b = g_new0(struct broker, 1);

    b->id = id;
    b->epoch = epoch;
    b->config = config;
    b->dirs = dirs;
    b->env = env;
    b->controller_id = -1;
    /* In Kafka a broker that starts takes requests of any controller until one of a later epoch has reached it, also of
     * a controller that was deposed long ago. */
    b->controller_epoch = read_controller_epoch(b);
    replica_manager_init(&b->rm, n_dirs);
    b->leftovers = g_array_new(FALSE, FALSE, sizeof(struct leftover));
    b->metadata = metadata_cache_new();
    g_queue_init(&b->requests);
    g_queue_init(&b->set_aside);
    g_queue_init(&b->notifications.refused);
    isr_init(b);
    g_queue_init(&b->moves);
    b->fetches = fetch_list_new();
    return b;
}

void broker_free(struct broker *b)
{
    struct pending_request *p;

    if (!b)
        return;
    while ((p = g_queue_pop_head(&b->requests))) {
        b->env->release(b->env->ctx, p->gen);
        pending_request_free(p);
    }
    paused_deletion_clear(b);
    if (b->work && b->work->held)
        b->env->release(b->env->ctx, b->work->gen);
    request_work_free(b, b->work);
    isr_clear(b);
    log_moves_clear(b);
    notifications_clear(b);
    fetch_list_free(b->fetches);
    g_array_unref(b->leftovers);
    metadata_cache_free(b->metadata);
    replica_manager_clear(&b->rm);
    g_free(b);
}

static void respond(struct broker *b, struct pending_request *p, struct control_response *response)
{
    b->env->respond(b->env->ctx, p->controller_id, p->broker_epoch, control_request_ref(p->request), response, p->gen);
}

/* All disk work is done. The first that ends is the start's. */
static void finish_work(struct broker *b)
{
    struct request_work *w = b->work;

    b->work = NULL;
    b->loaded = true;
    if (w->finish)
        w->finish(b, w);
    if (w->cause) {
        respond(b, w->cause, w->response);
        w->response = NULL;
    }
    isr_flush(b, w->gen);
    fetch_flush(b, w->gen);
    if (w->held) /* not earlier: what follows from the request is held by others now */
        b->env->release(b->env->ctx, w->gen);
    request_work_free(b, w);
}

/* ---- fencing (KafkaApis, ReplicaManager) ---- */

/* KERR_NONE, or why the whole request is refused. Accepting it makes its controller the one that is known. */
static enum kafka_error accept_request(struct broker *b, const struct pending_request *p)
{
    if (p->broker_epoch != -1 && p->broker_epoch < b->epoch)
        return KERR_STALE_BROKER_EPOCH;
    if (p->request->controller_epoch < b->controller_epoch)
        return KERR_STALE_CONTROLLER_EPOCH;
    if (p->arrival < b->last_accepted) /* It was set aside, and a later request has named the controller since. */
        return KERR_NONE;
    b->last_accepted = p->arrival;
    b->controller_epoch = p->request->controller_epoch;
    b->controller_id = p->request->controller_id;
    return KERR_NONE;
}

static void start_request(struct broker *b, struct pending_request *p)
{
    enum kafka_error error = accept_request(b, p);

    if (error != KERR_NONE) {
        b->env->event(b->env->ctx, "broker %d refused a request of controller %d: %s", b->id, p->controller_id,
                kafka_error_name(error));
        struct control_response *refusal = control_response_new(error);
        refusal->controller_epoch = b->controller_epoch;
        respond(b, p, refusal);
        b->env->release(b->env->ctx, p->gen);
        pending_request_free(p);
        return;
    }
    isr_controller_heard(b, p->gen);
    if (paused_deletion_set_aside(b, p))
        return;
    b->work = request_work_new(b, p, p->gen);
    switch (p->request->api) {
    case API_LEADER_AND_ISR:
        leader_and_isr_start(b, b->work);
        break;
    case API_STOP_REPLICA:
        stop_replica_start(b, b->work);
        break;
    case API_UPDATE_METADATA:
        b->work->finish = update_metadata_apply;
        break;
    }
    request_work_submit(b, b->work);
}

static void run_next_step(struct broker *b, struct request_work *w)
{
    w->next_step(b, w);
    w->next_step = NULL;
    request_work_submit(b, w);
}

void broker_run(struct broker *b)
{
    while (!b->halted) {
        if (b->work && b->work->batches > 0)
            return;
        if (b->work && b->work->next_step)
            run_next_step(b, b->work);
        else if (b->work)
            finish_work(b);
        else if (b->loaded && !g_queue_is_empty(&b->requests))
            start_request(b, g_queue_pop_head(&b->requests));
        else if (b->loaded && !g_queue_is_empty(&b->moves))
            log_move_start(b);
        else
            return;
    }
}

/* When the last log dir fails during a StopReplica, the broker still answers before it halts, and says which replicas
 * are gone. In Kafka, the handler of the failure waits for ReplicaManager.stopReplicas, whose lock it needs. */
static bool is_answered_at_end(const struct request_work *w)
{
    return w->cause && w->cause->request->api == API_STOP_REPLICA;
}

/* ---- inputs ---- */

void broker_loaded(struct broker *b, gen_t gen)
{
    g_assert(!b->loaded && !b->work);
    b->work = request_work_new(b, NULL, gen);
    loading_start(b, b->work);
    request_work_submit(b, b->work);
    broker_run(b);
}

void broker_pause_deletion(struct broker *b, bool paused, gen_t gen)
{
    paused_deletion_switch(b, paused, gen);
    broker_run(b);
}

void broker_control_request(
        struct broker *b, int32_t controller_id, int64_t epoch, struct control_request *request, gen_t gen)
{
    struct pending_request *p = g_new0(struct pending_request, 1);

    p->controller_id = controller_id;
    p->broker_epoch = epoch;
    p->request = control_request_ref(request);
    p->gen = gen;
    p->arrival = ++b->arrivals;
    b->env->hold(b->env->ctx, gen);
    g_queue_push_tail(&b->requests, p);
    broker_run(b);
}

void broker_disk_done(struct broker *b, struct disk_batch *batch, gen_t gen)
{
    struct request_work *w = b->work;

    g_assert(w && w->batches > 0);
    w->batches--;
    if (batch->failed)
        broker_dir_failed(b, batch->dir, batch->failed, gen);
    for (guint i = 0; i < batch->tasks->len && (!b->halted || is_answered_at_end(w)); i++) {
        const struct log_task *t = &g_array_index(batch->tasks, struct log_task, i);
        w->task_done(b, w, &g_array_index(w->items, struct work_item, t->index), t, batch);
    }
    disk_batch_free(batch);
    if (b->halted && w->batches == 0 && is_answered_at_end(w)) {
        respond(b, w->cause, w->response);
        w->response = NULL;
    }
    if (b->halted)
        return;
    request_work_submit(b, w);
    broker_run(b);
}

void broker_answered(struct broker *b, struct broker_request *request, gen_t gen)
{
    if (request == b->shutdown.in_flight)
        controlled_shutdown_answered(b, request, gen);
    else if (request->api == API_ALTER_PARTITION)
        isr_answered(b, request, gen);
    broker_request_free(request);
}

void broker_timer(struct broker *b, enum broker_timer timer, gen_t gen)
{
    switch (timer) {
    case BROKER_TIMER_ALTER_PARTITION:
        isr_retry(b, gen);
        break;
    case BROKER_TIMER_FETCH:
        fetch_again(b, -1);
        fetch_flush(b, gen);
        break;
    case BROKER_TIMER_CONTROLLED_SHUTDOWN:
        controlled_shutdown_attempt(b, gen);
        break;
    case BROKER_TIMER_NOTIFICATION:
        notifications_retry(b, gen);
        break;
    case BROKER_TIMER_N:
        break;
    }
}

void broker_txn_done(struct broker *b, struct txn *txn, gen_t gen)
{
    if (isr_written(b, txn, gen))
        isr_flush(b, gen);
    else
        notification_written(b, txn);
}

/* ---- views ---- */

int32_t broker_controller_id(const struct broker *b)
{
    return b->controller_id;
}

bool broker_dir_online(const struct broker *b, int dir)
{
    return b->rm.dirs[dir].online;
}

void broker_each_request(const struct broker *b, void (*visit)(void *arg, const struct control_request *r), void *arg)
{
    if (b->work && b->work->cause)
        visit(arg, b->work->cause->request);
    for (const GList *link = b->requests.head; link; link = link->next)
        visit(arg, ((const struct pending_request *)link->data)->request);
}

const struct metadata_cache *broker_metadata(const struct broker *b)
{
    return b->metadata;
}

static void fill_view(const struct replica *r, struct replica_view *ret)
{
    *ret = (struct replica_view){.topic = r->topic,
            .partition = r->partition,
            .role = r->role,
            .dir = r->dir,
            .leader_epoch = r->leader_epoch,
            .partition_epoch = r->partition_epoch,
            .topic_czxid = r->assigned ? r->topic_czxid : 0,
            .isr = r->isr,
            .replicas = r->replicas};
}

bool broker_replica(const struct broker *b, const char *topic, int32_t partition, struct replica_view *ret)
{
    const struct replica *r = replica_manager_find(&b->rm, topic, partition);

    if (!r)
        return false;
    fill_view(r, ret);
    return true;
}

void broker_each_replica(const struct broker *b, bool (*visit)(void *arg, const struct replica_view *view), void *arg)
{
    GHashTableIter it;
    gpointer p;

    g_hash_table_iter_init(&it, b->rm.replicas);
    while (g_hash_table_iter_next(&it, &p, NULL)) {
        struct replica_view view;
        fill_view(p, &view);
        if (!visit(arg, &view))
            return;
    }
}
