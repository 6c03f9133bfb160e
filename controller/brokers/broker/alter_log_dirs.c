/* A replica's log moves to another log dir (ReplicaManager.alterReplicaLogDirs, LogManager.maybeUpdatePreferredLogDir).
 * It is empty here, so nothing is copied: the directory goes, and is made anew in the other log dir. In this order, or
 * a death in between would leave it in two, and the broker would not start. */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include "controller/brokers/broker/broker_core.h"
#include "controller/kafka/znodes.h"

struct log_move {
    struct topic_ref *topic; /* owned reference */
    int32_t partition;
    int dir;
    gen_t gen; /* held */
};

static void free_move(struct log_move *m)
{
    topic_ref_unref(m->topic);
    g_free(m);
}

void log_moves_clear(struct broker *b)
{
    struct log_move *m;

    while ((m = g_queue_pop_head(&b->moves))) {
        b->env->release(b->env->ctx, m->gen);
        free_move(m);
    }
}

/* ---- the request ---- */

static int find_dir(const struct broker *b, const char *path)
{
    for (size_t i = 0; i < b->rm.n_dirs; i++)
        if (strcmp(b->dirs[i], path) == 0)
            return (int)i;
    return -1;
}

enum kafka_error broker_alter_log_dir(
        struct broker *b, const char *topic, int32_t partition, const char *path, gen_t gen)
{
    const struct replica *r = replica_manager_find(&b->rm, topic, partition);
    int dir = find_dir(b, path);

    if (snprintf(NULL, 0, "%s-%d.%032d-future", topic, partition, 0) > NAME_MAX) /* Kafka's name for what is moving */
        return KERR_INVALID_TOPIC_EXCEPTION;
    if (dir < 0)
        return KERR_LOG_DIR_NOT_FOUND;
    if (!b->rm.dirs[dir].online || (r && r->role == REPLICA_OFFLINE))
        return KERR_KAFKA_STORAGE_ERROR;
    if (!r || !r->hosted || (r->dir < 0 && !r->busy)) {
        replica_manager_prefer_dir(&b->rm, topic, partition, dir);
        return KERR_REPLICA_NOT_AVAILABLE;
    }
    /* it may be on its way to another one, so this one waits for its turn even if the log is there */
    if (r->dir >= 0 && r->dir != dir && full_logs_possible(b->env->full_logs, topic, partition, r->replicas)) {
        g_autofree char *log = replica_path(b, r->dir, topic, partition);
        b->env->error(b->env->ctx, EPERM, log, "cannot be moved to another log dir: it may hold messages");
        return KERR_POLICY_VIOLATION;
    }
    struct log_move *m = g_new0(struct log_move, 1);
    *m = (struct log_move){topic_ref_ref(r->topic), partition, dir, gen};
    b->env->hold(b->env->ctx, gen);
    g_queue_push_tail(&b->moves, m);
    broker_run(b);
    return KERR_NONE;
}

/* ---- the move ---- */

/* If the new directory cannot be made, it is made where the old one was. */
static void task_done(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
        const struct disk_batch *batch)
{
    struct replica *r = item->replica;
    uint32_t next = item->index;

    if (task->err) {
        g_autofree char *log = replica_path(b, batch->dir, r->topic->name, r->partition);
        b->env->error(b->env->ctx, -task->err, log, "a replica could not be moved %s this log dir",
                batch->work == DISK_DELETE ? "from" : "to");
        if (batch->work == DISK_DELETE)
            r->present = true;
        else if (batch->dir != (int)next)
            request_work_task(w, DISK_CREATE, (int)next, task->index);
    } else if (batch->work == DISK_DELETE) {
        replica_manager_place(&b->rm, r, -1);
        item->index = (uint32_t)batch->dir;
        request_work_task(w, DISK_CREATE, (int)next, task->index);
    } else {
        replica_manager_place(&b->rm, r, batch->dir);
        r->present = true;
        b->env->event(
                b->env->ctx, "broker %d log %s-%d is in %s", b->id, r->topic->name, r->partition, b->dirs[batch->dir]);
    }
}

static void finish(struct broker *b, struct request_work *w)
{
    for (guint i = 0; i < w->items->len; i++)
        g_array_index(w->items, struct work_item, i).replica->busy = false;
}

/* Since it was asked for, the replica may have gone, or its log dir may have failed. */
void log_move_start(struct broker *b)
{
    struct log_move *m = g_queue_pop_head(&b->moves);
    struct replica *r = replica_manager_find(&b->rm, m->topic->name, m->partition);

    b->work = request_work_new(b, NULL, m->gen);
    b->work->held = true;
    b->work->task_done = task_done;
    b->work->finish = finish;
    if (r && r->present && r->role != REPLICA_OFFLINE && r->dir != m->dir &&
            !topic_ids_differ(r->topic->id, m->topic->id)) {
        request_work_add(b->work, (uint32_t)m->dir, r, MOVE_LOG);
        request_work_task(b->work, DISK_DELETE, r->dir, 0);
        r->busy = true;
        r->present = false; /* nobody else has removed it */
    }
    request_work_submit(b, b->work);
    free_move(m);
}
