/* Messages between processes. A link keeps the order of what is sent on it; different links do not. A cut link delivers
 * later, or, what nobody sends again, not at all. */
#include "tests/simulation/sim.h"

enum message { REQUEST, RESPONSE, BROKER_REQUEST, BROKER_ANSWER, FETCH };

struct delivery {
    struct sim_event event;
    enum message kind;
    struct process *from, *to; /* `to`: only where the incarnation matters */
    int32_t to_id;
    int64_t broker_epoch;
    struct control_request *request;   /* owned reference */
    struct control_response *response; /* owned */
    struct broker_request *broker_request;
    struct fetch_request *fetch;
};

static void delivery_free(struct delivery *d)
{
    control_request_unref(d->request);
    control_response_free(d->response);
    broker_request_free(d->broker_request);
    if (d->fetch != NULL)
        fetch_request_free(d->fetch);
    g_free(d);
}

static void delivery_drop(struct sim_event *e)
{
    delivery_free((struct delivery *)e);
}

static void deliver(struct sim *s, struct sim_event *e);

static struct delivery *delivery_new(enum message kind, struct process *from, int32_t to_id)
{
    struct delivery *d = g_new0(struct delivery, 1);
    d->event.run = deliver;
    d->event.drop = delivery_drop;
    d->kind = kind;
    d->from = from;
    d->to_id = to_id;
    return d;
}

static void send_on_link(struct sim *s, struct link *l, struct delivery *d)
{
    int64_t at = sim_latency(s, s->profile.latency_us);
    at += MAX(s->now_us, l->cut_until_us);
    l->last_us = MAX(at, l->last_us);
    sim_post(s, &d->event, l->last_us);
}

static void send_to(struct delivery *d)
{
    struct sim *s = d->from->sim;
    int32_t from = d->kind == REQUEST && s->profile.one_daemon ? 0 : d->from->machine->id;
    send_on_link(s, &s->links[from][d->to_id], d);
}

static bool link_is_cut(struct sim *s, int32_t from, int32_t to)
{
    return s->links[from][to].cut_until_us > s->now_us;
}

/* ---- control requests ---- */

void link_request(struct process *from, int32_t broker_id, int64_t broker_epoch, struct control_request *request)
{
    struct sim *s = from->sim;
    if (broker_id < 1 || broker_id > SIM_MAX_NODES)
        return;
    struct delivery *d = delivery_new(REQUEST, from, broker_id);
    d->broker_epoch = broker_epoch;
    d->request = control_request_ref(request);
    s->count.requests++;
    history_delete_asked(s, request, broker_id);
    send_to(d);
}

static void log_request(struct sim *s, struct delivery *d)
{
    static const char *const names[] = {[4] = "LeaderAndIsr", [5] = "StopReplica", [6] = "UpdateMetadata"};
    const struct control_request *r = d->request;
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < r->partition_states->len; i++) {
        const struct partition_state *p = r->partition_states->pdata[i];
        g_string_append_printf(text, " %s-%d(leader %d epoch %d.%d)", p->topic->name, p->partition, p->leader,
                p->leader_epoch, p->partition_epoch);
    }
    for (guint i = 0; i < r->stop_states->len; i++) {
        const struct stop_replica_state *p = &g_array_index(r->stop_states, struct stop_replica_state, i);
        g_string_append_printf(text, " %s-%d%s", p->topic->name, p->partition, p->delete_partition ? "(delete)" : "");
    }
    sim_log(s, "%s from controller %d epoch %d to broker %d:%s", names[r->api], r->controller_id, r->controller_epoch,
            d->to_id, text->str);
    g_string_free(text, TRUE);
}

static void note_deletions(struct process *to, const struct control_request *r)
{
    for (guint i = 0; i < r->stop_states->len; i++) {
        const struct stop_replica_state *p = &g_array_index(r->stop_states, struct stop_replica_state, i);
        if (p->delete_partition)
            g_hash_table_insert(to->told_to_delete, g_strdup_printf("%s-%d", p->topic->name, p->partition),
                    GINT_TO_POINTER(p->leader_epoch));
    }
}

static void deliver_request(struct sim *s, struct delivery *d)
{
    struct process *to = machine_up(s, d->to_id);
    if (to == NULL)
        return;
    if (s->verbose)
        log_request(s, d);
    bool of_former = d->broker_epoch != -1 && d->broker_epoch < to->epoch;
    struct request_in_work w = {control_request_ref(d->request), d->from,
            of_former || d->request->controller_epoch < to->highest_controller_epoch};
    g_array_append_val(to->in_work, w);
    note_deletions(to, d->request);
    if (!of_former)
        to->highest_controller_epoch = MAX(to->highest_controller_epoch, d->request->controller_epoch);
    process_enter(to);
    broker_control_request(to->broker, d->from->machine->id, d->broker_epoch, d->request, 0);
    process_leave(to);
}

/* ---- and their answers ---- */

static char *replica_name(const struct topic_ref *topic, int32_t partition)
{
    return g_strdup_printf("%s-%d %s", topic->name, partition, topic->id);
}

/* Leader epochs that a broker accepts only grow, until it has deleted the replica. */
static void check_partition(struct process *from, const struct control_request *request, guint i)
{
    gpointer held;
    if (request->api == API_STOP_REPLICA) {
        const struct stop_replica_state *stop = &g_array_index(request->stop_states, struct stop_replica_state, i);
        g_autofree char *name = replica_name(stop->topic, stop->partition);
        if (stop->delete_partition)
            g_hash_table_remove(from->epochs, name);
        return;
    }
    const struct partition_state *p = request->partition_states->pdata[i];
    g_autofree char *name = replica_name(p->topic, p->partition);
    const struct topic_history *t = history_topic(from->sim, p->topic->name);
    bool judged = t != NULL && !t->by_hand && !t->after_hand;
    if (judged && g_hash_table_lookup_extended(from->epochs, name, NULL, &held) &&
            GPOINTER_TO_INT(held) > p->leader_epoch)
        sim_fail(from->sim, "broker %d takes leader epoch %d of %s after %d", from->machine->id, p->leader_epoch, name,
                GPOINTER_TO_INT(held));
    g_hash_table_insert(from->epochs, g_steal_pointer(&name), GINT_TO_POINTER(p->leader_epoch));
}

static void check_response(
        struct process *from, const struct request_in_work *w, const struct control_response *response)
{
    struct sim *s = from->sim;
    const struct control_request *request = w->request;
    guint entries = request->api == API_LEADER_AND_ISR ? request->partition_states->len : request->stop_states->len;
    if (response->error != KERR_NONE)
        return;
    if (w->stale)
        sim_fail(s, "broker %d accepts a stale request of controller %d", from->machine->id, request->controller_id);
    if (response->partition_errors->len != entries) {
        sim_fail(s, "broker %d answers %u of %u partitions", from->machine->id, response->partition_errors->len,
                entries);
        return;
    }
    for (guint i = 0; i < entries; i++)
        if (g_array_index(response->partition_errors, enum kafka_error, i) == KERR_NONE)
            check_partition(from, request, i);
}

void link_response(struct process *from, int32_t controller_id, int64_t broker_epoch, struct control_request *request,
        struct control_response *response)
{
    struct sim *s = from->sim;
    guint i = 0;
    while (i < from->in_work->len && g_array_index(from->in_work, struct request_in_work, i).request != request)
        i++;
    if (i == from->in_work->len) {
        sim_fail(s, "broker %d answers a request that it does not have", from->machine->id);
        control_request_unref(request);
        control_response_free(response);
        return;
    }
    for (guint k = 0; k < i; k++) {
        const struct control_request *earlier = g_array_index(from->in_work, struct request_in_work, k).request;
        bool may_be_set_aside = s->profile.pauses_deletions && earlier->deletes_topics;
        if (!may_be_set_aside)
            sim_fail(s, "broker %d answers requests out of order", from->machine->id);
    }
    struct request_in_work w = g_array_index(from->in_work, struct request_in_work, i);
    g_array_remove_index(from->in_work, i);
    check_response(from, &w, response);
    control_request_unref(w.request);

    struct delivery *d = delivery_new(RESPONSE, from, controller_id);
    d->to = w.controller;
    d->broker_epoch = broker_epoch;
    d->request = request;
    d->response = response;
    send_to(d);
}

static void deliver_response(struct sim *s, struct delivery *d)
{
    if (d->to->state == PROCESS_DEAD)
        return;
    struct controller_event *e = controller_event_new(EVENT_CONTROL_RESPONSE);
    e->broker_id = d->from->machine->id;
    e->broker_epoch = d->broker_epoch;
    e->request = g_steal_pointer(&d->request);
    e->response = g_steal_pointer(&d->response);
    candidate_push(d->to, e);
}

/* ---- from a broker to the controller ---- */

void link_broker_request(struct process *from, int32_t controller_id, struct broker_request *request)
{
    from->unanswered++;
    struct delivery *d = delivery_new(BROKER_REQUEST, from, CLAMP(controller_id, 1, SIM_MAX_NODES));
    d->broker_request = request;
    send_to(d);
}

static void answer_on_link(struct sim *s, struct process *asker, int32_t controller_id, struct broker_request *request)
{
    struct delivery *d = delivery_new(BROKER_ANSWER, asker, asker->machine->id);
    d->to = asker;
    d->broker_request = request;
    send_on_link(s, &s->links[controller_id][asker->machine->id], d);
}

static void deliver_broker_request(struct sim *s, struct delivery *d)
{
    struct process *to = s->machines[d->to_id].process;
    if (to == NULL || to->controller == NULL || to->state == PROCESS_DEAD) {
        d->broker_request->error = KERR_NOT_CONTROLLER;
        answer_on_link(s, d->from, d->to_id, g_steal_pointer(&d->broker_request));
        return;
    }
    struct controller_event *e = controller_event_new(EVENT_BROKER_REQUEST);
    e->broker_id = d->from->machine->id;
    e->broker_epoch = d->from->epoch;
    e->broker_request = g_steal_pointer(&d->broker_request);
    g_hash_table_insert(s->askers, e->broker_request, d->from);
    candidate_push(to, e);
}

void link_broker_answer(struct process *from, struct broker_request *request)
{
    struct sim *s = from->sim;
    struct process *asker = g_hash_table_lookup(s->askers, request);
    if (from->state == PROCESS_DEAD) /* the connection breaks */
        request->error = KERR_NOT_CONTROLLER;
    if (asker == NULL) {
        sim_fail(s, "controller %d answers a request that nobody has made", from->machine->id);
        broker_request_free(request);
        return;
    }
    g_hash_table_remove(s->askers, request);
    answer_on_link(s, asker, from->machine->id, request);
}

static void deliver_broker_answer(struct sim *s, struct delivery *d)
{
    struct process *to = d->to;
    if (to->state == PROCESS_DEAD || to->broker == NULL)
        return;
    to->unanswered--;
    process_enter(to);
    broker_answered(to->broker, g_steal_pointer(&d->broker_request), 0);
    process_leave(to);
}

/* ---- fetches ---- */

void link_fetch(struct process *from, int32_t leader, struct fetch_request *request)
{
    struct sim *s = from->sim;
    if (leader < 1 || leader > SIM_MAX_NODES || (link_is_cut(s, from->machine->id, leader) && sim_chance(s, 500))) {
        fetch_request_free(request);
        return;
    }
    struct delivery *d = delivery_new(FETCH, from, leader);
    d->fetch = request;
    send_to(d);
}

static void deliver_fetch(struct sim *s, struct delivery *d)
{
    struct process *to = machine_up(s, d->to_id);
    if (to == NULL || !to->loaded)
        return;
    for (guint i = 0; s->verbose && i < d->fetch->partitions->len; i++) {
        const struct fetch_partition *p = &g_array_index(d->fetch->partitions, struct fetch_partition, i);
        sim_log(s, "fetch of %s-%d epoch %d from broker %d to %d", p->topic->name, p->partition, p->leader_epoch,
                d->from->machine->id, d->to_id);
    }
    process_enter(to);
    broker_fetch(to->broker, d->fetch, 0);
    process_leave(to);
}

static void deliver(struct sim *s, struct sim_event *e)
{
    struct delivery *d = (struct delivery *)e;
    switch (d->kind) {
    case REQUEST:
        deliver_request(s, d);
        break;
    case RESPONSE:
        deliver_response(s, d);
        break;
    case BROKER_REQUEST:
        deliver_broker_request(s, d);
        break;
    case BROKER_ANSWER:
        deliver_broker_answer(s, d);
        break;
    case FETCH:
        deliver_fetch(s, d);
        break;
    }
    delivery_free(d);
}
