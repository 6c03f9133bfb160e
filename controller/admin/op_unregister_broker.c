/* Unregisters a KRaft broker. It refuses a broker that runs or has replicas, because Kafka unregisters even a broker
 * that holds the only replica of a partition. */
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/admin/readers/live.h"
#include "fs/base/text.h"

#define STAYS "broker %d stays registered, because "

struct unregistration {
    int32_t broker;
    enum topic_access access;
};

/* Adds the partitions that have a replica on the broker to `names`. Returns false if it has refused the plan. */
static bool add_assigned_partitions(const struct admin *a, int32_t broker, GHashTable *names, struct plan *plan)
{
    g_autoptr(GPtrArray) topics = mirror_children(a->mirror, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, topics->pdata[i], NULL);
        bool is_known = t && t->partitions->len > 0;
        for (guint k = 0; t && k < t->partitions->len; k++) {
            const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, k);
            is_known &= p->replicas->n > 0;
            if (broker_ids_contain(p->replicas, broker))
                g_hash_table_add(names, partition_name(topics->pdata[i], p->partition));
        }
        if (!is_known) {
            plan_refuse(plan, EBUSY, STAYS "the replicas of topic %s are unknown", broker, (char *)topics->pdata[i]);
            return false;
        }
    }
    return true;
}

static void add_moving_partitions(const GArray *moves, int32_t broker, GHashTable *names)
{
    for (guint i = 0; i < moves->len; i++) {
        const struct reassignment_entry *e = &g_array_index(moves, struct reassignment_entry, i);
        if (broker_ids_contain(e->replicas, broker))
            g_hash_table_add(names, partition_name(e->topic, e->partition));
    }
}

static void refuse_if_has_replicas_or_moves(const struct admin *a, int32_t broker, struct plan *plan)
{
    g_autoptr(GHashTable) moving = text_set_new(), assigned = text_set_new();
    g_autoptr(Bytes) listing = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    g_autoptr(GArray) running = reassignment_entries(listing), waiting = mover_queued_moves(a->mover);
    add_moving_partitions(running, broker, moving);
    add_moving_partitions(waiting, broker, moving);
    if (!add_assigned_partitions(a, broker, assigned, plan))
        return;
    bool has_moves = g_hash_table_size(moving) > 0;
    g_autoptr(GPtrArray) names = text_sorted_keys(has_moves ? moving : assigned);
    g_autofree char *list = text_list(names, REVIEW_MAX_PARTITIONS);
    if (has_moves)
        plan_refuse(plan, EBUSY, STAYS "running or waiting moves name it: %s", broker, list);
    else if (names->len > 0)
        plan_refuse(plan, EBUSY, STAYS "it has replicas: %s. To move them, use .state/plans/drain/%d", broker, list,
                broker);
}

static void refuse_if_topics_are_hidden(struct query *q, struct unregistration *op, struct plan *plan)
{
    op->access = check_none_hidden(q);
    if (q->failure.err == EACCES)
        plan_refuse(plan, EBUSY, STAYS "%s", op->broker, query_take_failure(q).why);
    else
        refuse_if_query_failed(q, plan);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct unregistration *op = state;
    int32_t broker = op->broker;
    g_autofree char *why = NULL;
    mover_begin_write(a->mover, plan); /* Keep queued moves from starting until this write has ended. */
    if (!admin_reread(a, "/brokers/topics", plan))
        return;
    if (lookup_is_registered(a->mirror, broker))
        plan_refuse(plan, EBUSY, STAYS "it is running. Drain it and stop it first", broker);
    else if (!broker_is_fenced(a->write->query, broker))
        plan_refuse(plan, ENOENT, "broker %d is not registered", broker);
    else if (tree_unreadable(a->mirror, "/brokers/topics", "topics", &why) != 0 ||
             tree_unreadable(a->mirror, REASSIGN_PARTITIONS, "moves", NULL) != 0)
        plan_refuse(plan, EBUSY, STAYS "%s", broker, why ? why : "the running moves are unknown");
    else
        refuse_if_has_replicas_or_moves(a, broker, plan);
    if (plan->type == PLAN_TXN)
        refuse_if_topics_are_hidden(a->write->query, op, plan);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct unregistration *op = state;
    review_claim(a->write->review, a->write->request->path, NULL);
    review_bind(a->write->review, "the broker to unregister", "%d", op->broker);
    review_loss(a->write->review, "unregisters broker %d, which is fenced and has no replicas%s", op->broker,
            topic_access_words(op->access));
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct unregistration *op = state;
    undo_comment(plan, NULL, "only broker %d itself can register again, when it starts", op->broker);
}

static bool is_unregistered(struct mirror *tree, const void *broker)
{
    g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", *(const int32_t *)broker);
    return !mirror_exists(tree, path);
}

/* Sends UnregisterBroker and records its outcome. writer_call() would not, because the response lists no items. */
static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    const struct unregistration *op = state;
    g_autoptr(Request) r = request_new(&UnregisterBrokerRequest_message, 0);
    ((struct UnregisterBrokerRequest *)r->body)->BrokerId = op->broker;
    g_array_unref(writer_call(a, TO_CONTROLLER, r, 0, NULL, plan));
    const struct UnregisterBrokerResponse *response = r->response;
    if (plan->type == PLAN_TXN)
        outcome_done(plan, NULL);
    else if (response ? error_meaning(response->ErrorCode).effect == EFFECT_UNKNOWN : r->question.sent)
        outcome_unknown(plan, NULL);
    admin_await_shown(a, "/brokers/topics", is_unregistered, &op->broker, plan);
    /* Read the brokers' configs again, so that the tree drops the unreadable config of the fenced broker. */
    if (plan->type == PLAN_TXN)
        query_reread(a->write->query, "/config/brokers", NULL);
}

void admin_unregister_broker(const struct admin *a, int32_t broker, struct plan *ret)
{
    static const struct operation type = {
            .prepare = prepare, .review = review, .requests.execute = send_request, .undo = undo};
    admin_run(a, &type, &(struct unregistration){.broker = broker}, ret);
}
