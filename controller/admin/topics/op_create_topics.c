/* Creating many topics. Each topic goes through the steps of op_create_topic.c, but they share their requests. */
#include <string.h>
#include "controller/admin/record.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/topics/topic_batch.h"
#include "controller/admin/undo.h"
#include "fs/tree/file_name.h"

struct batch {
    struct creation *topics;
    struct topic_change *changes; /* one for each topic */
    size_t n;
    int32_t default_factor; /* the default replication factor, or 0 if the cluster fills it in */
};

static void for_each_topic(operation_step *step, const struct admin *a, const struct batch *b, struct plan *plan)
{
    for (size_t i = 0; i < b->n && plan->type == PLAN_TXN; i++) {
        step(a, &b->topics[i], plan);
        if (plan->type == PLAN_REFUSE)
            plan_refuse(plan, plan->err, "%s: %s. No topic was created", b->topics[i].op->name, plan->reason);
    }
}

static bool exists_or_collides(const struct admin *a, const char *topic)
{
    g_autofree char *other = topic_index_colliding(a->topics, topic);
    return other || lookup_topic_exists(a->mirror, topic);
}

static void refuse_existing(const struct admin *a, void *state, struct plan *plan)
{
    const char *topic = ((struct creation *)state)->op->name;
    if (admin_kind(a).polled ? topic_count_partitions(a->mirror, topic) > 0 : lookup_topic_is_taken(a->mirror, topic))
        plan_refuse(plan, EEXIST, "the topic already exists");
}

/* Refreshes the topic in the tree to learn whether its name is free, because no ValidateOnly request is sent for a
 * single topic. EACCES is ignored, because Kafka lets a user create a topic that the user may not describe. */
static void reread_single(const struct admin *a, const char *topic, struct plan *plan)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL), *why = NULL;
    int err = query_reread(a->write->query, path, &why);
    if (err != 0 && err != EACCES)
        plan_refuse(plan, err, "nothing was sent, because the current state is unknown: %s", why);
}

void topic_refuse_collision(GHashTable *metric_names, const char *name, struct plan *plan)
{
    char *key = g_strdelimit(g_strdup(name), ".", '_');
    const char *other = g_hash_table_lookup(metric_names, key);
    if (other)
        plan_refuse(plan, EINVAL, "%s collides with %s (`.` and `_` are the same in metric names)", name, other);
    g_hash_table_replace(metric_names, key, (char *)name);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    g_autoptr(GHashTable) metric_names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    bool taken = false;
    for (size_t i = 0; i < b->n && plan->type == PLAN_TXN; i++) {
        const char *name = b->topics[i].op->name;
        topic_refuse_collision(metric_names, name, plan);
        taken = taken || exists_or_collides(a, name);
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
    /* Put the write in no series of similar writes, so that -i asks about each list of topics separately. */
    review_series(a->write->review, NULL, NULL);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    GHashTable *done = plan->record->done;
    g_autoptr(GString) command = g_string_new("mkdir");
    for (size_t i = 0; i < b->n; i++) {
        g_autofree char *word = name_shell_word(b->topics[i].op->name);
        if (g_hash_table_size(done) == 0 || g_hash_table_contains(done, b->topics[i].op->name))
            g_string_append_printf(command, " admin/delete_topics/%s", word);
    }
    undo_comment(plan, command->str, "it would delete topics");
}

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    for_each_topic(topic_creation.znodes.validate, a, state, plan);
}

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    for_each_topic(topic_creation.znodes.execute, a, state, plan);
}

static struct topic_batch batch_of_all_topics(const struct batch *b)
{
    struct topic_batch all = {.default_factor = b->default_factor};
    for (size_t i = 0; i < b->n; i++)
        g_queue_push_tail(&all.waiting, &b->changes[i]);
    return all;
}

static void explain_failure(const struct admin *a, const struct batch *b, struct plan *plan)
{
    const struct record *record = plan->record;
    if (plan->type != PLAN_REFUSE)
        return;
    if (!record || !(record->applied || record->in_doubt))
        plan_refuse(plan, plan->err, "%s. No topic was created", plan->reason);
    if (topic_batch_failed_for_quota(a, plan) && b->n > 1)
        plan_refuse(plan, plan->err,
                "%s. Several topics are validated first, which uses the mutation quota too: write them one at a time",
                plan->reason);
}

static void let_cluster_validate(const struct admin *a, const struct batch *b, struct plan *plan)
{
    AUTO_TOPIC_BATCH all = batch_of_all_topics(b);
    while (all.waiting.length > 0 && plan->type == PLAN_TXN) {
        g_autoptr(GPtrArray) taken = g_ptr_array_new();
        g_autoptr(Request) r = topic_batch_take(a, &all, /* validate_only= */ true, taken);
        writer_validate_each(a, TO_CONTROLLER, r, taken->len, plan);
    }
}

/* Several topics are validated first, because Kafka creates the valid topics of a request even if it refuses others. A
 * single topic is not, because validation also uses up the controller mutation quota. */
static void check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    AUTO_TOPIC_BATCH all = batch_of_all_topics(b);
    b->default_factor = topic_batch_default_factor(a, &all, plan);
    if (b->n > 1)
        let_cluster_validate(a, b, plan);
    explain_failure(a, b, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    const struct batch *b = state;
    if (b->n == 1)
        let_cluster_validate(a, b, plan);
    explain_failure(a, b, plan);
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    AUTO_TOPIC_BATCH all = batch_of_all_topics(state);
    topic_batch_send(a, &all, plan);
    if (all.waiting.length > 0)
        plan_refuse(plan, plan->err, "%s; %u later topics were not sent", plan->reason, all.waiting.length);
    explain_failure(a, state, plan);
}

void admin_create_topics(const struct admin *a, const struct create_topic *ops, size_t n, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes = {.validate = check_for_znodes, .execute = put_znodes},
            .requests = {.validate = check_for_requests, .execute = send_requests, .rehearse = rehearse},
            .undo = undo};
    if (partitions_refuse_excess(a, ops, n, ret))
        return;
    g_autofree struct topic_change *changes = g_new(struct topic_change, n);
    struct batch b = {.topics = g_new(struct creation, n), .changes = changes, .n = n};
    for (size_t i = 0; i < n; i++) {
        creation_init(&b.topics[i], &ops[i]);
        changes[i] = (struct topic_change){.action = TOPIC_CREATE, .topic = ops[i].name, .state = &b.topics[i]};
    }
    admin_run(a, &type, &b, ret);
    for (size_t i = 0; i < n; i++)
        creation_clear(&b.topics[i]);
    g_free(b.topics);
}
