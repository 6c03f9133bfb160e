/*
 * A replica is assigned to a broker that has had an earlier one of the same name.
 *
 * The earlier replica left its directory behind if it moved away while the broker was down, or if its topic's znode was
 * removed by hand. People remove such leftovers, and the broker may not have noticed that yet. If it trusted its
 * memory, it would join the ISR without a log, and a reassignment would then delete the other copies.
 *
 * So the broker checks the disk before it applies a LeaderAndIsr request that begins an assignment.
 */
#include <errno.h>
#include "controller/brokers/broker/broker_core.h"

static bool begins_assignment(const struct replica *r, const struct partition_state *s)
{
    if (!r->assigned || s->topic->czxid > r->topic_czxid || topic_ids_differ(r->topic->id, s->topic->id))
        return true;
    /* The requests that ended the earlier assignment may have been lost with their controller. */
    return s->is_new && s->leader_epoch > r->leader_epoch;
}

/* The request then creates or completes the directory, whatever leader epoch the earlier replica had reached. */
static void start_afresh(struct broker *b, struct replica *r, const struct partition_state *s)
{
    replica_change_role(b, r, REPLICA_NONE);
    replica_forget_state(r);
    r->present = false;
    r->removed = false;
    if (r->dir < 0) {
        topic_ref_unref(r->topic);
        r->topic = topic_ref_ref(s->topic);
    }
}

static void check_done(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
        const struct disk_batch *batch)
{
    /* A log dir that has failed proves nothing about its logs. */
    if (task->err == -ENOENT && b->rm.dirs[batch->dir].online)
        replica_manager_place(&b->rm, item->replica, -1);
}

void assignments_check(struct broker *b, struct request_work *w)
{
    const GPtrArray *states = w->cause->request->partition_states;

    w->task_done = check_done;
    for (guint i = 0; i < states->len; i++) {
        const struct partition_state *s = states->pdata[i];
        if (!broker_ids_contain(s->replicas, b->id))
            continue;
        if (replica_manager_renew_topic(&b->rm, s->topic))
            b->env->topic_created(b->env->ctx, s->topic->name);
        struct replica *r = replica_manager_find(&b->rm, s->topic->name, s->partition);
        if (!r || r->role == REPLICA_OFFLINE || !begins_assignment(r, s))
            continue;
        /* Kafka goes on refusing the new topic until it restarts, even if the old directory was removed meanwhile. */
        if (r->dir >= 0 && topic_ids_differ(r->topic->id, s->topic->id))
            continue;
        r->topic_czxid = s->topic->czxid;
        /* An empty directory must never take the place of one with messages, which may only have been renamed. */
        if (full_logs_seen(b->env->full_logs, s->topic->name, s->partition))
            continue;
        request_work_add(w, i, r, CHECK_LOG);
        if (r->dir >= 0)
            request_work_task(w, DISK_CHECK, r->dir, w->items->len - 1);
    }
}

void assignments_begin(struct broker *b, struct request_work *w)
{
    for (guint i = 0; i < w->items->len; i++) {
        const struct work_item *item = &g_array_index(w->items, struct work_item, i);
        const struct partition_state *s = w->cause->request->partition_states->pdata[item->index];
        struct replica *r = item->replica;
        if (r->role == REPLICA_OFFLINE)
            continue;
        /* A leftover that is still there may have lost some of its files. */
        bool reuses_leftover = s->is_new && !r->hosted;
        if (r->dir < 0 || r->removed || reuses_leftover)
            start_afresh(b, r, s);
    }
    g_array_set_size(w->items, 0);
}
