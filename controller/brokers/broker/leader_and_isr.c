/* LeaderAndIsr: ReplicaManager.becomeLeaderOrFollower, LogManager.getOrCreateLog. */
#include "controller/brokers/broker/broker_core.h"
#include "controller/kafka/znodes.h"
#include <string.h>

static const struct partition_state *state_of(const struct request_work *w, uint32_t index)
{
    return g_ptr_array_index(w->cause->request->partition_states, index);
}

/* The leader is the same, the leader epoch too, and still the state is another one: it was removed or rewritten by
 * hand. (Or the controller sent it before it did this leader's last change. Then it knows better already.) Only
 * leaders are asked: a follower does not keep the in-sync set. */
static bool is_other_state(const struct replica *r, const struct partition_state *s)
{
    return r->role == REPLICA_LEADER &&
           (s->partition_epoch < r->partition_epoch ||
                   (s->partition_epoch == r->partition_epoch &&
                           (!broker_ids_equal(s->isr, r->isr) || !broker_ids_equal(s->replicas, r->replicas))));
}

/* What the state asks this replica to be, or an error. `r` is NULL if the broker has no such replica. */
static enum kafka_error choose_action(
        const struct broker *b, const struct replica *r, const struct partition_state *s, enum item_action *ret)
{
    int32_t held = r ? r->leader_epoch : LEADER_EPOCH_NONE;

    if (topic_name_why_bad(s->topic->name))
        return KERR_INVALID_TOPIC_EXCEPTION; /* its directory could not be made */
    if (r && r->role == REPLICA_OFFLINE)
        return KERR_KAFKA_STORAGE_ERROR;
    if (r && r->busy) /* named twice in one request */
        return KERR_STALE_CONTROLLER_EPOCH;
    if (r && topic_ids_differ(r->topic->id, s->topic->id)) /* The directory is left over from an earlier topic. */
        return KERR_INCONSISTENT_TOPIC_ID;
    /* Kafka answers as if such a state were known. Another code tells start_one() that this replica cannot follow. */
    if (s->leader_epoch < held || (r && s->leader_epoch == held && (s->leader != r->leader || is_other_state(r, s))))
        return KERR_FENCED_LEADER_EPOCH;
    if (s->leader_epoch == held) {
        if (!r || *r->topic->id || !*s->topic->id)
            return KERR_STALE_CONTROLLER_EPOCH;
        *ret = RECORD_ID;
        return KERR_NONE;
    }
    if (!broker_ids_contain(s->replicas, b->id))
        return KERR_UNKNOWN_TOPIC_OR_PARTITION;
    if (s->leader == b->id)
        *ret = MAKE_LEADER;
    else
        *ret = metadata_cache_has_broker(b->metadata, s->leader) ? MAKE_FOLLOWER : MAKE_LOG_ONLY;
    return KERR_NONE;
}

/* Gives the log a dir, and asks for it there. The replica is offline if there is no dir left. */
static void place_log(struct broker *b, struct request_work *w, guint i)
{
    struct work_item *item = &g_array_index(w->items, struct work_item, i);
    struct replica *r = item->replica;

    if (r->dir < 0) {
        int dir = replica_manager_choose_dir(&b->rm, r);
        if (dir < 0) {
            r->role = REPLICA_OFFLINE;
            return;
        }
        replica_manager_place(&b->rm, r, dir);
    }
    request_work_task(w, DISK_CREATE, r->dir, i);
}

/* The directory of an adopted replica may be missing because its disk is not mounted now. It is not made anew, and what
 * may lie there is not forgotten. */
static bool is_elsewhere(struct broker *b, const struct partition_state *s)
{
    const char *topic = s->topic->name;

    if (s->is_new || !full_logs_adopted(b->env->full_logs, read_topic_czxid(b, topic)))
        return false;
    if (broker_ids_contain(s->isr, b->id) && full_logs_missing(b->env->full_logs, b->id, topic, s->partition)) {
        g_autofree char *path = g_strdup_printf("/brokers/ids/%d", b->id);
        b->env->error(b->env->ctx, ENOENT, path,
                "the broker is in the ISR of %s-%d, but none of its log dirs has the replica: is a disk not mounted? "
                "kafkafs assumes that such partitions hold messages",
                topic, s->partition);
    }
    return true;
}

static void start_one(struct broker *b, struct request_work *w, uint32_t index)
{
    const struct partition_state *s = state_of(w, index);
    struct replica *r = replica_manager_find(&b->rm, s->topic->name, s->partition);
    enum item_action action;
    enum kafka_error error = choose_action(b, r, s, &action);

    if (error == KERR_FENCED_LEADER_EPOCH || error == KERR_INCONSISTENT_TOPIC_ID)
        fetch_add_refusal(b, s);
    if (error != KERR_NONE) {
        /* The state is known here, but the leader may have been restarted since, and then it does not know this
         * follower. (In Kafka a follower fetches all the time.) */
        if (error == KERR_STALE_CONTROLLER_EPOCH && r && r->out_of_sync && !r->busy)
            fetch_add(b, r);
        request_work_refuse(w, index, error);
        return;
    }
    if (!r)
        r = replica_add(b, s->topic, s->partition);
    r->hosted = true;
    r->assigned = true;
    r->assigned_by = w->cause->arrival;
    if (r->dir < 0 && !s->is_new && replica_manager_any_dir_offline(&b->rm)) {
        /* The replica may live in the log dir that is offline. It must not be made a second time. */
        replica_change_role(b, r, REPLICA_OFFLINE);
        request_work_refuse(w, index, KERR_KAFKA_STORAGE_ERROR);
        return;
    }
    if (r->dir < 0)
        r->removed = is_elsewhere(b, s);
    bool had_log = r->dir >= 0;
    struct work_item *item = request_work_add(w, index, r, action);
    item->existing = had_log;
    r->busy = true;
    if (!*r->topic->id && *s->topic->id) { /* The directory lacks the topic's id. */
        topic_ref_unref(r->topic);
        r->topic = topic_ref_ref(s->topic);
        r->present = false;
    }
}

static void place_logs(struct broker *b, struct request_work *w, bool of_leaders)
{
    for (guint i = 0; i < w->items->len; i++) {
        struct work_item *item = &g_array_index(w->items, struct work_item, i);
        const struct replica *r = item->replica;
        if (!r->present && !r->removed && (item->action == MAKE_LEADER) == of_leaders)
            place_log(b, w, i);
    }
}

static void task_done(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
        const struct disk_batch *batch)
{
    struct replica *r = item->replica;

    if (task->err == 0) {
        r->present = true;
        if (!item->existing)
            b->env->event(b->env->ctx, "broker %d log %s-%d created in %s", b->id, r->topic->name, r->partition,
                    b->dirs[batch->dir]);
        return;
    }
    if (batch->failed && !item->existing) {
        /* KAFKA-8526: the next dir is tried */
        r->role = REPLICA_NONE;
        replica_manager_place(&b->rm, r, -1);
        place_log(b, w, task->index);
        return;
    }
    request_work_refuse(w, item->index, KERR_KAFKA_STORAGE_ERROR);
    g_autofree char *path = replica_path(b, batch->dir, r->topic->name, r->partition);
    if (!batch->failed)
        b->env->error(b->env->ctx, -task->err, path, "the replica's directory could not be created");
}

static void apply(
        struct broker *b, struct replica *r, const struct partition_state *s, enum replica_role role, gen_t gen)
{
    replica_change_role(b, r, role);
    broker_ids_unref(r->replicas);
    r->replicas = broker_ids_ref(s->replicas);
    r->leader_epoch = s->leader_epoch;
    r->partition_epoch = s->partition_epoch;
    r->leader = s->leader;
    r->controller_epoch = s->controller_epoch;
    if (role == REPLICA_LEADER) {
        r->isr = broker_ids_ref(s->isr);
        isr_became_leader(b, r, gen);
    } else if (!broker_ids_contain(s->isr, b->id) && !isr_is_kept(b, r)) {
        fetch_set_out_of_sync(b, r, true);
        fetch_add(b, r);
    }
}

static void finish_one(struct broker *b, struct request_work *w, struct work_item *item)
{
    const struct partition_state *s = state_of(w, item->index);
    struct replica *r = item->replica;

    r->busy = false;
    if (r->role == REPLICA_OFFLINE) {
        request_work_refuse(w, item->index, KERR_KAFKA_STORAGE_ERROR);
        return;
    }
    if (!r->present && !r->removed) {
        if (!item->existing) /* its log dir works: the next request tries again */
            replica_remove(b, r);
        return;
    }
    /* This broker has heard of its own change before the request came, or somebody has removed the state, so that its
     * versions began anew. Kafka skips the state in both cases. */
    bool older = s->partition_epoch < r->partition_epoch;
    if (older && s->leader_epoch > r->leader_epoch)
        fetch_add_refusal(b, s);
    if (item->action == RECORD_ID || older)
        return;
    if (item->action == MAKE_LOG_ONLY) {
        replica_change_role(b, r, REPLICA_NONE);
        return;
    }
    apply(b, r, s, item->action == MAKE_LEADER ? REPLICA_LEADER : REPLICA_FOLLOWER, w->gen);
}

static void finish(struct broker *b, struct request_work *w)
{
    for (guint i = 0; i < w->items->len; i++)
        finish_one(b, w, &g_array_index(w->items, struct work_item, i));
}

static void start_all(struct broker *b, struct request_work *w)
{
    guint n = w->cause->request->partition_states->len;

    assignments_begin(b, w);
    w->task_done = task_done;
    w->finish = finish;
    g_array_set_size(w->response->partition_errors, n);
    for (guint i = 0; i < n; i++)
        start_one(b, w, i);
    /* leaders first (makeLeaders, then makeFollowers): where the logs of one request go depends on it */
    place_logs(b, w, true);
    place_logs(b, w, false);
}

void leader_and_isr_start(struct broker *b, struct request_work *w)
{
    assignments_check(b, w);
    w->next_step = start_all;
}
