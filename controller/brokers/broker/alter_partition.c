/*
 * Leaders propose new in-sync sets to the controller with AlterPartition (AlterPartitionManager). One request is in
 * flight at a time, with everything that was queued when it was sent. Before inter.broker.protocol.version 2.7-IV2
 * leaders write the sets themselves (isr_write.c).
 */
#include "controller/brokers/broker/isr.h"

#define REQUEST_TIMEOUT_MS 30000

static bool by_request(const struct broker *b)
{
    return broker_config_ibp_at_least(b->config, 2, 7, 2);
}

/* The controller compares the epoch of a follower that is proposed. A leader that writes the state itself has to
 * do it here. */
static bool is_alive(const struct broker *b, const struct isr_follower *f)
{
    return metadata_cache_has_broker(b->metadata, f->id) && (by_request(b) || read_broker_epoch(b, f->id) == f->epoch);
}

static bool is_leaving(const struct isr_upkeep *u, int32_t id)
{
    for (guint i = 0; i < u->followers->len; i++) {
        const struct isr_follower *f = &g_array_index(u->followers, struct isr_follower, i);
        if (f->id == id)
            return f->leaves;
    }
    return false;
}

/* The set that is asked for is the held one, less those that leave, and every follower that is alive. A proposal whose
 * answer was lost is made again as it was, so that the controller can see that it has done it. False: nobody is alive
 * any more. */
static bool make_proposal(const struct broker *b, const struct replica *r)
{
    struct isr_upkeep *u = r->upkeep;
    g_autofree int32_t *ids = NULL;
    uint32_t n = 0;

    if (u->new_isr)
        return true;
    ids = g_new(int32_t, r->isr->n + u->followers->len);
    int64_t *epochs = g_new(int64_t, r->isr->n + u->followers->len);
    for (uint32_t i = 0; i < r->isr->n; i++) {
        if (is_leaving(u, r->isr->id[i]))
            continue;
        ids[n] = r->isr->id[i];
        epochs[n++] = r->isr->id[i] == b->id ? b->epoch : -1;
    }
    uint32_t n_kept = n;
    for (guint i = 0; i < u->followers->len; i++) {
        const struct isr_follower *f = &g_array_index(u->followers, struct isr_follower, i);
        if (f->leaves || !is_alive(b, f))
            continue;
        ids[n] = f->id;
        epochs[n++] = f->epoch;
    }
    if (n == n_kept && n == r->isr->n) {
        g_free(epochs);
        return false;
    }
    u->new_isr = broker_ids_new(ids, n);
    u->new_isr_epochs = epochs;
    return true;
}

static void fill_alter_partition(struct alter_partition *p, const struct replica *r)
{
    const struct isr_upkeep *u = r->upkeep;

    p->topic = topic_ref_ref(r->topic);
    p->partition = r->partition;
    p->leader_epoch = r->leader_epoch;
    p->partition_epoch = r->partition_epoch;
    p->new_isr = broker_ids_ref(u->new_isr);
    p->new_isr_epochs = g_memdup2(u->new_isr_epochs, u->new_isr->n * sizeof *u->new_isr_epochs);
}

/* Sends one request with all that is queued. Its cause is the oldest one among them. */
static void send_alter_partition(struct broker *b, gen_t gen)
{
    struct broker_request *request = g_new0(struct broker_request, 1);
    struct replica *r;

    request->api = API_ALTER_PARTITION;
    request->broker_id = b->id;
    request->broker_epoch = b->epoch;
    request->partitions = g_new0(struct alter_partition, b->isr.leaders[UPKEEP_QUEUED].length);
    for (GList *l = b->isr.leaders[UPKEEP_QUEUED].head; l; l = l->next) {
        const struct isr_upkeep *u = ((struct replica *)l->data)->upkeep;
        if (u->held)
            gen = MIN(gen, u->gen);
    }
    b->isr.in_flight = request;
    b->isr.in_flight_controller_epoch = b->controller_epoch;
    while ((r = g_queue_peek_head(&b->isr.leaders[UPKEEP_QUEUED]))) {
        fill_alter_partition(&request->partitions[request->n_partitions++], r);
        isr_set_state(b, r, UPKEEP_PROPOSED);
    }
    b->env->timer(b->env->ctx, BROKER_TIMER_ALTER_PARTITION, REQUEST_TIMEOUT_MS);
    b->env->ask_controller(b->env->ctx, b->controller_id, request, gen);
    for (GList *l = b->isr.leaders[UPKEEP_PROPOSED].head; l; l = l->next)
        isr_release_cause(b, l->data);
}

void isr_flush(struct broker *b, gen_t gen)
{
    for (GList *l = b->isr.leaders[UPKEEP_QUEUED].head, *next; l; l = next) {
        next = l->next;
        if (!make_proposal(b, l->data))
            isr_put_off(b, l->data);
    }
    if (g_queue_is_empty(&b->isr.leaders[UPKEEP_QUEUED]))
        return;
    if (!by_request(b))
        isr_write_queued(b, gen);
    else if (!b->isr.in_flight && !b->isr.parked && b->controller_id >= 0)
        send_alter_partition(b, gen);
}

/* ---- answers ---- */

/* The replica that this answer is about, if it still leads with that epoch. */
static struct replica *find_proposed(struct broker *b, const char *topic, int32_t partition, int32_t leader_epoch)
{
    struct replica *r = replica_manager_find(&b->rm, topic, partition);

    return r && r->role == REPLICA_LEADER && r->leader_epoch == leader_epoch && r->upkeep &&
                           r->upkeep->state == UPKEEP_PROPOSED
                   ? r
                   : NULL;
}

/* The answer to the proposals in flight is lost. They are sent again when the timer says so, or when another
 * controller is heard of. Nobody waits for them meanwhile. */
static void propose_again(struct broker *b)
{
    struct replica *r;

    while ((r = g_queue_peek_head(&b->isr.leaders[UPKEEP_PROPOSED])))
        isr_set_state(b, r, UPKEEP_QUEUED);
    b->isr.in_flight = NULL;
}

static void park(struct broker *b)
{
    for (GList *l = b->isr.leaders[UPKEEP_QUEUED].head; l; l = l->next)
        isr_release_cause(b, l->data);
    b->isr.parked = true;
    b->isr.parked_ms = broker_backoff_ms(b->isr.parked_ms);
    b->env->timer(b->env->ctx, BROKER_TIMER_ALTER_PARTITION, b->isr.parked_ms);
}

/* After these errors Kafka proposes nothing until the next LeaderAndIsr or fetch. After every other error it tries
 * again. */
static bool is_final(enum kafka_error error)
{
    switch (error) {
    case KERR_OPERATION_NOT_ATTEMPTED:
    case KERR_INELIGIBLE_REPLICA:
    case KERR_UNKNOWN_TOPIC_OR_PARTITION:
    case KERR_UNKNOWN_TOPIC_ID:
    case KERR_INVALID_UPDATE_VERSION:
    case KERR_INVALID_REQUEST:
        return true;
    default:
        return false;
    }
}

static bool partition_answered(struct broker *b, const struct alter_partition *p, gen_t gen)
{
    struct replica *r = find_proposed(b, p->topic->name, p->partition, p->leader_epoch);

    if (!r)
        return true;
    if (p->error == KERR_NONE) {
        isr_committed(b, r, p->result_isr ? p->result_isr : p->new_isr, p->result_partition_epoch, gen);
        return true;
    }
    b->env->event(b->env->ctx, "broker %d %s-%d isr change refused: %s", b->id, r->topic->name, r->partition,
            kafka_error_name(p->error));
    /* No new epoch follows an outdated version, so every further proposal would be refused too. */
    if (p->error == KERR_FENCED_LEADER_EPOCH || p->error == KERR_INVALID_UPDATE_VERSION) {
        isr_fenced(b, r);
        return true;
    }
    if (is_final(p->error)) {
        isr_rejected(b, r, gen);
        return true;
    }
    isr_set_state(b, r, UPKEEP_QUEUED);
    return false;
}

void isr_answered(struct broker *b, struct broker_request *request, gen_t gen)
{
    bool all = true;

    if (request != b->isr.in_flight)
        return; /* given up before */
    b->isr.in_flight = NULL;
    b->env->timer(b->env->ctx, BROKER_TIMER_ALTER_PARTITION, -1);
    if (request->error != KERR_NONE) {
        propose_again(b);
        all = false;
    }
    for (size_t i = 0; request->error == KERR_NONE && i < request->n_partitions; i++)
        all = partition_answered(b, &request->partitions[i], gen) && all;
    if (all)
        b->isr.parked_ms = 0;
    else
        park(b);
    isr_flush(b, gen);
}

void isr_retry(struct broker *b, gen_t gen)
{
    if (b->isr.in_flight) /* its answer is lost */
        propose_again(b);
    b->isr.parked = false;
    isr_flush(b, gen);
}

void isr_controller_heard(struct broker *b, gen_t gen)
{
    /* The controller that has refused a proposal goes on sending requests. Only a new controller is a reason to
     * ask again at once. */
    if (b->controller_epoch > b->isr.in_flight_controller_epoch) {
        if (b->isr.in_flight)
            propose_again(b);
        if (b->isr.parked)
            b->env->timer(b->env->ctx, BROKER_TIMER_ALTER_PARTITION, -1);
        b->isr.parked = false;
        b->isr.parked_ms = 0;
    }
    isr_flush(b, gen);
}
