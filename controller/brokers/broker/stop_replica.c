/* StopReplica: ReplicaManager.stopReplicas, LogManager.asyncDelete. */
#include "controller/brokers/broker/broker_core.h"
#include <errno.h>
#include <string.h>

static const struct stop_replica_state *state_of(const struct request_work *w, uint32_t index)
{
    return &g_array_index(w->cause->request->stop_states, struct stop_replica_state, index);
}

/* `r` is NULL if the broker has no such replica. */
static enum kafka_error refusal_of(const struct broker *b, const struct pending_request *p, const struct replica *r,
        const struct stop_replica_state *s)
{
    /* The request was set aside, and a later one has assigned the replica. It may belong to a new topic by now. */
    if (r && r->assigned_by > p->arrival)
        return KERR_FENCED_LEADER_EPOCH;
    if (r && r->role == REPLICA_OFFLINE)
        return KERR_KAFKA_STORAGE_ERROR; /* and it stays so, however often it is asked for (KAFKA-7313) */
    if (!r && s->delete_partition && replica_manager_any_dir_offline(&b->rm))
        return KERR_KAFKA_STORAGE_ERROR; /* it may live in the dir that is away: nobody may call it deleted */
    if (s->delete_partition && s->leader_epoch != EPOCH_DURING_DELETE &&
            full_logs_seen(b->env->full_logs, s->topic->name, s->partition))
        return KERR_INVALID_REQUEST; /* messages go with their topic alone; no controller here asks for this */
    if (!r || !r->hosted)
        return KERR_NONE;
    if (s->leader_epoch == EPOCH_DURING_DELETE || s->leader_epoch == LEADER_EPOCH_NONE)
        return KERR_NONE;
    /* an equal one is accepted (KAFKA-13972) */
    return s->leader_epoch < r->leader_epoch ? KERR_FENCED_LEADER_EPOCH : KERR_NONE;
}

/* Kafka deletes the directory of this name whatever its id. With -o adopt, the task has the id of the topic that is to
 * go, so that the disk spares the directory of another one. */
static void add_task(const struct broker *b, struct request_work *w, int dir, guint item,
        const struct stop_replica_state *s, bool future)
{
    struct log_task *t = request_work_task(w, DISK_DELETE, dir, item);

    t->future = future;
    t->is_loaded = !future && g_array_index(w->items, struct work_item, item).replica->present;
    if (full_logs_adopt(b->env->full_logs) && *s->topic->id && strcmp(t->topic->id, s->topic->id) != 0) {
        topic_ref_unref(t->topic);
        t->topic = topic_ref_ref(s->topic);
    }
}

static void start_one(struct broker *b, struct request_work *w, uint32_t index)
{
    const struct stop_replica_state *s = state_of(w, index);
    struct replica *r = replica_manager_find(&b->rm, s->topic->name, s->partition);
    enum kafka_error error = refusal_of(b, w->cause, r, s);

    if (error != KERR_NONE) {
        request_work_refuse(w, index, error);
        return;
    }
    if (!r || r->busy) /* busy: named twice in one request */
        return;
    replica_change_role(b, r, REPLICA_NONE);
    if (!s->delete_partition)
        return;
    r->busy = true;
    r->hosted = false;
    r->assigned = false;
    replica_forget_state(r);
    request_work_add(w, index, r, DELETE_LOG);
    if (r->dir >= 0)
        add_task(b, w, r->dir, w->items->len - 1, s, false);
    if (r->future_dir >= 0)
        add_task(b, w, r->future_dir, w->items->len - 1, s, true);
}

static void task_done(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
        const struct disk_batch *batch)
{
    struct replica *r = item->replica;

    if (task->err == 0) {
        if (task->future)
            replica_manager_place_future(&b->rm, r, -1);
        else
            replica_manager_place(&b->rm, r, -1);
        return;
    }
    request_work_refuse(w, item->index, KERR_KAFKA_STORAGE_ERROR);
    if (batch->failed)
        return;
    g_autofree char *path = replica_path(b, batch->dir, r->topic->name, r->partition);
    b->env->error(b->env->ctx, -task->err, path, "the replica's directory could not be removed%s",
            task->err == -EXDEV ? ": something is mounted in it" : "");
}

/* A follower may have fetched before it was deleted as well. That fetch must not count for the next topic of this
 * name, nor a log that was missed. */
static void forget_replicas(struct broker *b, const GArray *states)
{
    for (guint i = 0; i < states->len; i++) {
        const struct stop_replica_state *s = &g_array_index(states, struct stop_replica_state, i);
        if (!s->delete_partition)
            continue;
        isr_forget_early(b, s->topic->name, s->partition, INT32_MAX);
        full_logs_not_missing(b->env->full_logs, b->id, s->topic->name, s->partition);
    }
}

static void finish(struct broker *b, struct request_work *w)
{
    forget_replicas(b, w->cause->request->stop_states);
    for (guint i = 0; i < w->items->len; i++) {
        struct replica *r = g_array_index(w->items, struct work_item, i).replica;
        r->busy = false;
        if (r->dir >= 0 || r->future_dir >= 0 || r->role == REPLICA_OFFLINE)
            continue;
        b->env->event(b->env->ctx, "broker %d log %s-%d deleted", b->id, r->topic->name, r->partition);
        replica_remove(b, r);
    }
}

/* Starts with the last one, as LogManager.asyncDelete does for the first partitions of a topic (their hashes order
 * them so). It decides which logs are gone when the log dir fails in between. */
void stop_replica_start(struct broker *b, struct request_work *w)
{
    guint n = w->cause->request->stop_states->len;

    w->task_done = task_done;
    w->finish = finish;
    g_array_set_size(w->response->partition_errors, n);
    if (b->env->inject_faults)
        b->env->inject_faults(b->env->ctx, w->cause->request, w->response);
    for (guint i = n; i-- > 0;)
        if (g_array_index(w->response->partition_errors, enum kafka_error, i) == KERR_NONE)
            start_one(b, w, i);
}
