/* TopicDeletionManager: what is done about the topics that are queued for deletion. It writes and sends through the
 * state machines and the deletion client alone.
 *
 * A topic is looked at when something has happened to it (deletion_note()). So a deletion that waits for a dead broker
 * costs nothing. */
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "controller/core/state_machines.h"

/* ---- the driver ---- */

static void add_replicas_in(const struct topic *t, enum replica_state state, GArray *replicas)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        for (uint32_t r = 0; r < p->n_states; r++) {
            if (p->states[r].state == state) {
                replicas_add(replicas, p, p->states[r].broker);
            }
        }
    }
}

/* Sorts the replicas of a topic: those on dead brokers have to wait, the others are told to go. */
static void sort_replicas(struct controller *c, struct topic *t, GArray *dead, GArray *to_delete, bool *ret_dead)
{
    *ret_dead = false;
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        for (uint32_t r = 0; r < p->n_states; r++) {
            const struct replica *replica = &p->states[r];
            bool online = replica_is_online(&c->ctx, p, replica->broker);
            t->deletion->met_dead_broker |= !online;
            if (replica->state == REPLICA_DELETION_SUCCESSFUL) {
                continue;
            }
            *ret_dead = *ret_dead || !online;
            if (online) {
                replicas_add(to_delete, p, replica->broker);
            } else if (replica->state != REPLICA_DELETION_INELIGIBLE) {
                replicas_add(dead, p, replica->broker);
            }
        }
    }
}

/* Writes into the tree that these deletions have begun, before the first replica goes.
 * Topics for which this fails leave `topics`. */
static void take_marks(struct controller *c, GPtrArray *topics)
{
    g_autofree int *rcs = g_new(int, topics->len);
    deletion_client_take_marks(c, topics, rcs);
    for (guint i = topics->len; i-- > 0 && !c->moved;) {
        struct topic *t = topics->pdata[i];
        if (rcs[i] == ZNONODE || rcs[i] == ZBADVERSION) {
            deletion_note(c, t->deletion); /* the request was taken back: an event follows */
        } else if (rcs[i]) {
            deletion_mark_ineligible(c, t, g_strdup_printf("its mark could not be written: %s", zerr_name(rcs[i])));
        }
        if (rcs[i]) {
            g_ptr_array_remove_index(topics, i);
        }
    }
}

/* When a deletion begins, the partitions become NonExistentPartition, and nothing counts them any more (KAFKA-6753). */
static void start(struct controller *c, GPtrArray *topics)
{
    g_autoptr(GPtrArray) partitions = g_ptr_array_new();
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    for (guint i = 0; i < topics->len; i++) {
        struct topic *t = topics->pdata[i];
        if (!t->deletion->started) {
            t->deletion->started = true;
            emit(c, "topic %s deletion started", t->ref->name);
            g_ptr_array_extend(partitions, t->partitions, NULL, NULL);
            g_ptr_array_add(names, t->ref->name);
        }
    }
    if (names->len > 0) {
        deleted_offsets_remove(c, names, /* is_complete= */ false); /* The deletion's end removes what remains. */
    }
    partitions_change_state(c, partitions, PARTITION_OFFLINE);
    partitions_change_state(c, partitions, PARTITION_NON_EXISTENT);
}

/* If the state of a partition could not be written, its replicas were not told to go, and no answer will come. */
static void mark_those_that_stayed(struct controller *c, const GArray *replicas)
{
    for (guint i = 0; i < replicas->len && !c->moved; i++) {
        const struct replica_of *r = &g_array_index(replicas, struct replica_of, i);
        if (replica_get_state(r->p, r->broker) != REPLICA_DELETION_STARTED) {
            struct topic *t = r->p->topic;
            const char *why = partition_state_is_missing(c, r->p)
                                      ? "was removed, so it takes a new controller (see .state/check)"
                                      : "could not be written";
            deletion_mark_ineligible(c, t, g_strdup_printf("the state of %s-%d %s", t->ref->name, r->p->id, why));
        }
    }
}

/* TopicDeletionManager.onTopicDeletion */
static void delete_topics(struct controller *c, GPtrArray *topics)
{
    take_marks(c, topics);
    if (topics->len == 0 || c->moved) {
        return;
    }
    for (guint i = 0; i < topics->len; i++) {
        ((struct topic *)topics->pdata[i])->deletion->since = c->correlation_id;
    }
    g_autoptr(GArray) dead = replicas_new();
    g_autoptr(GArray) to_delete = replicas_new();
    g_autoptr(GPtrArray) waiting = g_ptr_array_new();
    start(c, topics);
    deletion_client_send_metadata(c, topics);
    for (guint i = 0; i < topics->len; i++) {
        bool has_dead;
        sort_replicas(c, topics->pdata[i], dead, to_delete, &has_dead);
        if (has_dead) {
            g_ptr_array_add(waiting, topics->pdata[i]);
        }
    }
    replicas_change_state(c, dead, REPLICA_DELETION_INELIGIBLE);
    replicas_change_state(c, to_delete, REPLICA_OFFLINE);
    replicas_change_state(c, to_delete, REPLICA_DELETION_STARTED);
    mark_those_that_stayed(c, to_delete);
    for (guint i = 0; i < waiting->len; i++) {
        deletion_mark_ineligible(c, waiting->pdata[i], NULL);
    }
}

/* Removes the nodes of these topics (TopicDeletionManager.completeDeleteTopic). Where that fails, the next event tries
 * again. */
static void complete_topics(struct controller *c, GPtrArray *names)
{
    if (names->len == 0) {
        return;
    }
    g_autofree bool *done = g_new0(bool, names->len);
    g_autoptr(GPtrArray) gone = g_ptr_array_new();
    deletion_client_delete_topics(c, names, done);
    for (guint i = 0; i < names->len && !c->moved; i++) {
        struct deletion *d = deletion_find(c, names->pdata[i]);
        struct topic *t = context_topic(&c->ctx, d->name);
        if (!done[i]) {
            deletion_note(c, d);
            continue;
        }
        emit(c, "topic %s deletion completed", d->name);
        if (t) {
            context_topic_remove(&c->ctx, t);
        }
        deletion_forget(c, d);
        g_ptr_array_add(gone, names->pdata[i]);
    }
    reassignment_node_forget(c, gone);
}

static bool is_done(const struct topic *t)
{
    return !t || topic_replica_count(t) == t->n_replicas[REPLICA_DELETION_SUCCESSFUL];
}

/* Sorts the pending ones by what is to be done (TopicDeletionManager.resumeDeletions). */
static void look_at(struct controller *c, struct deletion *d, GPtrArray *complete, GArray *retry, GPtrArray *begin)
{
    struct topic *t = context_topic(&c->ctx, d->name);
    if (t && !topic_is_there(c, t)) {
        return; /* The TopicChange that follows ends the deletion. The name may belong to a new topic by now. */
    }
    if (is_done(t)) {
        g_ptr_array_add(complete, g_strdup(d->name));
        return;
    }
    if (t->n_replicas[REPLICA_DELETION_STARTED] > 0) {
        return; /* answers are on their way */
    }
    if (t->n_replicas[REPLICA_DELETION_INELIGIBLE] > 0) {
        add_replicas_in(t, REPLICA_DELETION_INELIGIBLE, retry);
    }
    if (!d->ineligible) {
        g_ptr_array_add(begin, t);
    }
}

void deletion_run(struct controller *c)
{
    if (c->pending_deletions->len == 0) {
        return;
    }
    g_autoptr(GPtrArray) complete = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GPtrArray) begin = g_ptr_array_new();
    g_autoptr(GArray) retry = replicas_new();
    for (guint i = 0; i < c->pending_deletions->len; i++) {
        struct deletion *d = c->pending_deletions->pdata[i];
        d->pending = false;
        look_at(c, d, complete, retry, begin);
    }
    g_ptr_array_set_size(c->pending_deletions, 0);
    complete_topics(c, complete);
    replicas_change_state(c, retry, REPLICA_OFFLINE);
    delete_topics(c, begin);
}

/* ---- what brokers answer, and what happens to them ---- */

static void note_topics_of(struct controller *c, const GArray *replicas)
{
    for (guint i = 0; i < replicas->len; i++) {
        deletion_note(c, g_array_index(replicas, struct replica_of, i).p->topic->deletion);
    }
}

void deletion_fail_replicas(struct controller *c, GArray *replicas)
{
    if (replicas->len == 0) {
        return;
    }
    replicas_change_state(c, replicas, REPLICA_DELETION_INELIGIBLE);
    for (guint i = 0; i < replicas->len; i++) {
        struct topic *t = g_array_index(replicas, struct replica_of, i).p->topic;
        deletion_mark_ineligible(c, t, NULL);
    }
    note_topics_of(c, replicas);
}

/* Does this answer belong to the deletion of the topic? A reassignment also asks brokers to delete replicas, and its
 * answer may come when the replica has been made again and the topic is being deleted. */
static bool is_of_deletion(const struct deletion *d, const struct control_request *request)
{
    return d && d->started && request->correlation_id > d->since;
}

static void note_failure(struct partition *p, int32_t broker_id, enum kafka_error error, GHashTable *faults)
{
    struct deletion *d = p->topic->deletion;
    const char *line = faults ? g_hash_table_lookup(faults, d->name) : NULL;
    g_autofree char *what = g_strdup_printf("broker %d could not delete %s-%d", broker_id, d->name, p->id);
    if (line) {
        d->faults = d->faults ? d->faults : g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        g_hash_table_insert(d->faults, g_strdup(line), g_steal_pointer(&what));
    } else {
        g_free(d->failure);
        d->failure = g_strdup_printf("%s: %s", what, kafka_error_name(error));
    }
}

/* Only answers to a delete, for a topic whose deletion has started (KAFKA-9946). */
void stop_replica_response(
        struct controller *c, int32_t broker_id, struct control_request *request, struct control_response *response)
{
    g_autoptr(GArray) failed = replicas_new();
    g_autoptr(GArray) done = replicas_new();
    g_autoptr(GPtrArray) held = g_ptr_array_new();
    for (guint i = 0; i < request->stop_states->len; i++) {
        const struct stop_replica_state *s = &g_array_index(request->stop_states, struct stop_replica_state, i);
        struct partition *p = s->delete_partition ? context_partition(&c->ctx, s->topic->name, s->partition) : NULL;
        if (!p || !is_of_deletion(p->topic->deletion, request) || strcmp(p->topic->ref->id, s->topic->id) != 0 ||
                replica_get_state(p, broker_id) != REPLICA_DELETION_STARTED) {
            continue;
        }
        enum kafka_error error = response->error;
        if (!error && i < response->partition_errors->len) {
            error = g_array_index(response->partition_errors, enum kafka_error, i);
        }
        if (error && (held->len == 0 || held->pdata[held->len - 1] != p->topic->deletion)) {
            note_failure(p, broker_id, error, response->faults);
            g_ptr_array_add(held, p->topic->deletion);
        }
        replicas_add(error ? failed : done, p, broker_id);
    }
    deletion_fail_replicas(c, failed);
    for (guint i = 0; i < held->len; i++) { /* The line may have been removed while the response was on its way. */
        deletion_resume_after_fault(c, held->pdata[i]);
    }
    replicas_change_state(c, done, REPLICA_DELETION_SUCCESSFUL);
    note_topics_of(c, done);
}
