/* Creating many topics. Each topic goes through the steps of op_create_topic.c, but they share their requests. */
#include <string.h>
#include "controller/admin/min_isr.h"
#include "controller/admin/record.h"
#include "controller/admin/topics.h"
#include "controller/admin/undo.h"
#include "controller/admin/unshown_keys.h"

/* KRaft refuses a request that needs more metadata records. */
enum { MAX_RECORDS = 10000 };

struct batch {
    struct creation *topics;
    size_t n;
    int32_t default_factor; /* 0 if the cluster fills in the default */
};

static void for_each_topic(operation_step *step, const struct admin *a, const struct batch *b, struct plan *plan)
{
    for (size_t i = 0; i < b->n && plan->type == PLAN_TXN; i++) {
        step(a, &b->topics[i], plan);
        if (plan->type == PLAN_REFUSE)
            plan_refuse(plan, plan->err, "%s: %s. No topic was created", b->topics[i].op->name, plan->reason);
    }
}

static bool is_taken(const struct admin *a, const char *topic)
{
    g_autofree char *other = topic_index_colliding(a->topics, topic);
    return other || lookup_topic_exists(a->mirror, topic);
}

static void refuse_existing(const struct admin *a, void *state, struct plan *plan)
{
    const char *topic = ((struct creation *)state)->op->name;
    if (admin_facts(a).polled ? topic_count_partitions(a->mirror, topic) > 0 : lookup_topic_is_taken(a->mirror, topic))
        plan_refuse(plan, EEXIST, "the topic already exists");
}

/* A single topic is not validated first, so this finds out whether its name is free. EACCES is ignored, because Kafka
 * lets a user create a topic that the user may not describe. */
static void reread_single(const struct admin *a, const char *topic, struct plan *plan)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL), *why = NULL;
    int err = query_reread(a->write->query, path, &why);
    if (err != 0 && err != EACCES)
        plan_refuse(plan, err, "nothing was sent, because the current state is unknown: %s", why);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    g_autoptr(GHashTable) metric_names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    bool taken = false;
    for (size_t i = 0; i < b->n && plan->type == PLAN_TXN; i++) {
        char *name = (char *)b->topics[i].op->name, *key = g_strdelimit(g_strdup(name), ".", '_');
        const char *other = g_hash_table_lookup(metric_names, key);
        if (other)
            plan_refuse(plan, EINVAL, "%s collides with %s (`.` and `_` are the same in metric names)", name, other);
        g_hash_table_replace(metric_names, key, name);
        taken = taken || is_taken(a, name);
    }
    /* Refresh the tree before refusing a name, since the topic may be gone. If the tree lacks an existing topic, the
     * cluster itself refuses the name. */
    if (plan->type == PLAN_TXN && (taken || a->write->review))
        admin_reread(a, "/brokers/topics", plan);
    else if (plan->type == PLAN_TXN && b->n == 1)
        reread_single(a, b->topics->op->name, plan);
    for_each_topic(topic_creation.prepare, a, b, plan);
    for_each_topic(refuse_existing, a, b, plan);
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    for_each_topic(topic_creation.guard, a, state, plan);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    int64_t partitions = 0;
    for_each_topic(topic_creation.review, a, b, plan);
    if (b->n < 2)
        return;
    for (size_t i = 0; i < b->n; i++)
        partitions += b->topics[i].op->partitions;
    review_lead(a->write->review, "creates %zu topics with %" G_GINT64_FORMAT " partitions", b->n, partitions);
    /* With -i, one answer must not confirm further lists of topics, which can have any length. */
    review_series(a->write->review, NULL, NULL);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    GHashTable *done = plan->record->done;
    g_autoptr(GString) command = g_string_new("mkdir");
    for (size_t i = 0; i < b->n; i++)
        if (g_hash_table_size(done) == 0 || g_hash_table_contains(done, b->topics[i].op->name))
            g_string_append_printf(command, " admin/delete_topics/%s", b->topics[i].op->name);
    undo_comment(plan, command->str, "it would delete topics");
}

/* ---- as znodes, in one transaction ---- */

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    for_each_topic(topic_creation.znodes.validate, a, state, plan);
}

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    for_each_topic(topic_creation.znodes.execute, a, state, plan);
}

/* ---- as CreateTopics ---- */

/* Counts KRaft metadata records: one for the topic, and one for each partition and each key. With eligible leader
 * replicas, min.insync.replicas takes a second one. */
static int64_t count_records(const struct creation *c)
{
    GHashTable *config = c->config.after;
    return 1 + (int64_t)c->op->partitions + g_hash_table_size(config) + g_hash_table_contains(config, MIN_ISR);
}

/* Moves as many topics (struct creation) as fit in one request from `waiting` to `taken`, and returns that request. */
static Request *take_request(const struct admin *a, const struct batch *b, GQueue *waiting, GPtrArray *taken)
{
    Request *r = request_new(&CreateTopicsRequest_message, VALIDATE_VERSION);
    int64_t records = 0;
    for (const struct creation *c; (c = g_queue_peek_head(waiting));) {
        struct create_topic op = *c->op;
        records += count_records(c);
        if (records > MAX_RECORDS && taken->len > 0)
            break;
        op.replication_factor = op.replication_factor ?: b->default_factor;
        if (op.replication_factor == 0)
            r->question.min_version = DEFAULT_FACTOR_VERSION;
        topic_add_to_request(r, &op, NULL, c->config.after);
        g_ptr_array_add(taken, g_queue_pop_head(waiting));
    }
    ((struct CreateTopicsRequest *)r->body)->timeoutMs = writer_timeout_ms(a);
    return r;
}

static GQueue *all_waiting(const struct batch *b)
{
    GQueue *waiting = g_queue_new();
    for (size_t i = 0; i < b->n; i++)
        g_queue_push_tail(waiting, &b->topics[i]);
    return waiting;
}

static void explain_failure(const struct batch *b, struct plan *plan)
{
    const struct record *record = plan->record;
    if (plan->type != PLAN_REFUSE)
        return;
    if (!record || !(record->applied || record->in_doubt))
        plan_refuse(plan, plan->err, "%s. No topic was created", plan->reason);
    if (plan->err == EAGAIN && b->n > 1)
        plan_refuse(plan, EAGAIN,
                "%s. Several topics are validated first, which uses the mutation quota too: write them one at a time",
                plan->reason);
}

static void let_cluster_validate(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GQueue) waiting = all_waiting(b);
    while (waiting->length > 0 && plan->type == PLAN_TXN) {
        g_autoptr(GPtrArray) taken = g_ptr_array_new();
        g_autoptr(Request) r = take_request(a, b, waiting, taken);
        ((struct CreateTopicsRequest *)r->body)->validateOnly = true;
        writer_validate_each(a, TO_CONTROLLER, r, taken->len, plan);
    }
}

/* Several topics are validated first, because Kafka creates the valid topics of a request even if it refuses others. A
 * single topic is not, because validation also uses up the controller mutation quota. */
static void check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    bool needs_default = false;
    for (size_t i = 0; i < b->n; i++)
        needs_default |= b->topics[i].op->replication_factor == 0;
    b->default_factor = needs_default ? topic_default_factor(a, plan) : 0;
    if (b->n > 1)
        let_cluster_validate(a, b, plan);
    explain_failure(b, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    if (b->n == 1)
        let_cluster_validate(a, b, plan);
    explain_failure(b, plan);
}

/* The controller mutation quota may let only some topics of a request pass. This waits for the throttle time if the
 * deadline allows, and puts the other topics back into `waiting`. */
static void requeue_throttled(
        const struct admin *a, const Request *r, GArray *results, const GPtrArray *taken, GQueue *waiting)
{
    g_autoptr(GHashTable) throttled = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < results->len; i++)
        if (g_array_index(results, struct result, i).code == KERR_THROTTLING_QUOTA_EXCEEDED)
            g_hash_table_add(throttled, (char *)g_array_index(results, struct result, i).topic);
    if (g_hash_table_size(throttled) == 0 ||
            !request_outwait_throttle(r, query_route(a->write->query, TO_CONTROLLER).deadline_ms))
        return;
    for (guint i = results->len; i-- > 0;)
        if (g_array_index(results, struct result, i).code == KERR_THROTTLING_QUOTA_EXCEEDED)
            g_array_remove_index_fast(results, i);
    for (guint i = taken->len; i-- > 0;)
        if (g_hash_table_contains(throttled, ((const struct creation *)taken->pdata[i])->op->name))
            g_queue_push_head(waiting, taken->pdata[i]);
}

static bool shows_all(struct mirror *m, const void *arg)
{
    const GPtrArray *topics = arg;
    for (guint i = 0; i < topics->len; i++)
        if (topic_count_partitions(m, topics->pdata[i]) == 0)
            return false;
    return true;
}

static void await_created(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GPtrArray) created = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < b->n; i++)
        if (g_hash_table_contains(plan->record->done, b->topics[i].op->name))
            g_ptr_array_add(created, g_strdup(b->topics[i].op->name));
    admin_await_new_topics(a, created, shows_all, plan);
    g_autoptr(GHashTable) unshown = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (size_t i = 0; i < b->n; i++) {
        const struct creation *c = &b->topics[i];
        if (c->config.after && topic_count_partitions(a->mirror, c->op->name) > 0)
            find_unshown_keys(a, &c->config, unshown, plan);
    }
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    static const struct error_advice advice[] = {
            {KERR_TOPIC_AUTHORIZATION_FAILED, "this user needs the Create permission on the topic or the cluster"},
            {0, NULL}};
    const struct batch *b = state;
    g_autoptr(GQueue) waiting = all_waiting(b);
    while (waiting->length > 0 && plan->type == PLAN_TXN) {
        g_autoptr(GPtrArray) taken = g_ptr_array_new(), names = g_ptr_array_new();
        g_autoptr(Request) r = take_request(a, b, waiting, taken);
        for (guint i = 0; i < taken->len; i++)
            g_ptr_array_add(names, (char *)((const struct creation *)taken->pdata[i])->op->name);
        r->error_if_repeated = KERR_TOPIC_ALREADY_EXISTS;
        g_autoptr(GArray) results =
                writer_call(a, TO_CONTROLLER, r, names->len, (const char *const *)names->pdata, plan);
        requeue_throttled(a, r, results, taken, waiting);
        writer_results(a, r, results, advice, plan);
    }
    if (waiting->length > 0)
        plan_refuse(plan, plan->err, "%s; %u later topics were not sent", plan->reason, waiting->length);
    explain_failure(b, plan);
    await_created(a, b, plan);
}

void admin_create_topics(const struct admin *a, const struct create_topic *ops, size_t n, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes = {.validate = check_for_znodes, .execute = put_znodes},
            .requests = {.validate = check_for_requests, .execute = send_requests, .rehearse = rehearse},
            .undo = undo};
    struct batch b = {.topics = g_new(struct creation, n), .n = n};
    for (size_t i = 0; i < n; i++)
        creation_init(&b.topics[i], &ops[i]);
    admin_run(a, &type, &b, ret);
    for (size_t i = 0; i < n; i++)
        creation_clear(&b.topics[i]);
    g_free(b.topics);
}
