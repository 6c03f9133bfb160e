/* Adding partitions to a topic. */
#include "controller/admin/configs/effective.h"
#include "controller/admin/topics/bare_topics.h"
#include "controller/admin/topics/inherited_config.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/topics/topic_readers.h"
#include "controller/admin/topics/topics.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/kafka/znode_edits.h"
#include "fs/tree/path.h"

#define KEYS_MOVE "keys will map to other partitions"
#define FOR_GOOD "this cannot be undone"

static guint count_partitions_after(const struct add_partitions *op)
{
    g_autoptr(TopicAssignment) t = NULL;
    return topic_assignment_decode(op->assignment, &t, NULL) ? t->partitions->len : (guint)op->count;
}

/* Checks the new partitions, and warns of their risks. Like Kafka, it refuses them during a move, because the
 * controller then rewrites the topic's znode and would lose them. */
static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    if (topic_refuse_size(op->assignment, plan) || !a->write->is_strict)
        return;
    g_autoptr(TopicAssignment) old = topic_assignment_read(a->mirror, op->topic, NULL);
    g_autoptr(TopicAssignment) now = NULL;
    if (old && topic_assignment_decode(op->assignment, &now, NULL) && now->partitions->len <= old->partitions->len)
        return; /* the file is written back without new partitions */
    bare_topics_forget(a->bare_topics, op->topic);
    if (lookup_is_internal(op->topic))
        plan_warn(plan,
                "%s is an internal topic. Kafka finds a key's partition by the number of partitions, so after a "
                "restart it may no longer find committed offsets or transactions",
                op->topic);
    bool moving = false, marked = old && lookup_topic_is_marked(a->mirror, op->topic);
    for (guint i = 0; old && i < old->partitions->len; i++)
        moving |= partition_is_moving(&g_array_index(old->partitions, struct partition_assignment, i));
    if (marked)
        plan_refuse(plan, EBUSY, "topic %s is being deleted%s", op->topic, topic_deletion_advice(a));
    else if (moving)
        plan_refuse(plan, EBUSY, "topic %s is being reassigned", op->topic);
    else if (a->decisions.warns) /* A hosted controller warns by itself. */
        topic_warn_of_unregistered(a, op->assignment, old ? old->partitions->len : 0, plan);
}

/* The first partitions of an empty topic directory create the topic. */
static void guard(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    if (lookup_topic_is_bare(a->mirror, op->topic) && count_partitions_after(op) > 0)
        inherited_config_guard(a, op->topic, plan);
}

static void warn_of_readers(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    guint present = topic_count_partitions(a->mirror, op->topic);
    if (present > 0 && count_partitions_after(op) > present)
        topic_readers_warn(a, op->topic, plan);
}

enum compaction { NOT_COMPACTED, MAY_BE_COMPACTED, COMPACTED };

/* Returns the topic's compaction, which is MAY_BE_COMPACTED if its config cannot be read. It also initializes `u`, the
 * topics whose messages and groups the review reads, and adds this topic if the review needs those. */
static enum compaction init_usage(const struct admin *a, const char *topic, struct usage *u)
{
    const struct review *r = a->write->review;
    g_autofree char *path = path_join("/config/topics", topic), *unread = NULL;
    g_autoptr(Effective) e = effective_new(a, NULL, NULL);
    bool is_compacted = query_reread(a->write->query, path, &unread) != 0 || effective_has_policy(e, topic, "compact");
    usage_init(u, is_compacted ? USAGE_READERS : USAGE_MESSAGES);
    if (is_compacted || (review_is_preview(r) && r->mode == CONFIRM_ALL))
        usage_add(u, topic);
    if (!is_compacted)
        return NOT_COMPACTED;
    return unread || effective_unknown(e) ? MAY_BE_COMPACTED : COMPACTED;
}

void partitions_expect_review(const struct admin *a, const char *topic)
{
    __attribute__((cleanup(usage_clear))) struct usage u;
    init_usage(a, topic, &u);
    usage_expect(a, &u);
}

/* Tells the review that keys will map to other partitions. That is a loss only for a compacted topic, where the old
 * value of a key stays in its old partition forever. */
static void review_keys(const struct admin *a, const char *topic)
{
    struct review *r = a->write->review;
    __attribute__((cleanup(usage_clear))) struct usage u;
    enum compaction compaction = init_usage(a, topic, &u);
    if (u.topics->len == 0)
        return;
    usage_read_for_review(a, &u);
    const struct topic_usage *t = &g_array_index(u.topics, struct topic_usage, 0);
    if (t->empty)
        return;
    if (compaction == NOT_COMPACTED) {
        review_result(r, KEYS_MOVE "; " FOR_GOOD);
        return;
    }
    g_autofree char *messages = usage_messages(t->uncounted, t->messages, t->at_least), *readers = usage_users(t);
    review_loss(r, KEYS_MOVE ", and the topic %s compacted and has %s; " FOR_GOOD "; %s",
            compaction == MAY_BE_COMPACTED ? "may be" : "is", messages, readers);
    usage_explain(&u, r);
    review_bind(r, "whether the topic is compacted and has messages", "%s", topic);
}

/* Describes the first partitions of an empty topic directory as the topic's creation, because that is how `cp -r`
 * creates a topic. */
static void review_creation(const struct admin *a, const struct add_partitions *op, guint count)
{
    g_autoptr(TopicAssignment) t = NULL;
    int64_t factor = 0;
    if (topic_assignment_decode(op->assignment, &t, NULL))
        factor = g_array_index(t->partitions, struct partition_assignment, 0).replicas->n;
    g_autoptr(GString) text = topic_creation_words(op->topic, count, factor);
    g_autofree char *term = g_strconcat("the replication factor of ", op->topic, NULL);
    review_bind(a->write->review, term, "%" G_GINT64_FORMAT, factor);
    review_change(a->write->review, "%s", text->str);
    inherited_config_review(a, op->topic);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    guint present = topic_count_partitions(a->mirror, op->topic), count = count_partitions_after(op);
    g_autofree char *path = path_join("/brokers/topics", op->topic);
    g_autofree char *term = g_strconcat("the number of partitions of ", op->topic, NULL);
    review_claim(a->write->review, path, NULL);
    review_bind_topic(a, op->topic);
    review_bind(a->write->review, term, "%u %u", present, count);
    if (count <= present)
        return;
    g_autofree char *series = review_partition_series(op->topic);
    review_series(a->write->review, series, NULL);
    if (present == 0 && lookup_topic_is_bare(a->mirror, op->topic))
        review_creation(a, op, count);
    else
        review_change(a->write->review, "partitions of %s %u -> %u", op->topic, present, count);
    if (present > 0 && lookup_is_internal(op->topic)) /* prepare() has warned of the consequences */
        review_loss(a->write->review, KEYS_MOVE "; " FOR_GOOD);
    else if (present > 0)
        review_keys(a, op->topic);
    review_internal_topic(a->write->review, op->topic);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    guint present = topic_count_partitions(a->mirror, op->topic);
    bool writes_back = plan->type == PLAN_TXN && present > 0 && count_partitions_after(op) <= present;
    if (writes_back)
        return;
    record_detail(plan, "partitions %u -> %u", present, count_partitions_after(op));
    undo_comment(plan, NULL, "partitions cannot be removed");
}

static void put_znode(const struct admin *a, void *state, struct plan *plan)
{
    const struct add_partitions *op = state;
    g_autofree char *path = path_join("/brokers/topics", op->topic);
    write_await(a, "/brokers/topics", op->topic);
    znode_put(plan->txn, path,
            a->decisions.writes_like_kafka ? topic_value_for_controller(a, op->assignment) : bytes_ref(op->assignment),
            op->seen);
}

Request *partitions_request(const struct admin *a, bool apply)
{
    Request *r = request_new(&CreatePartitionsRequest_message, 0);
    struct CreatePartitionsRequest *body = r->body;
    body->TimeoutMs = writer_timeout_ms(a);
    body->ValidateOnly = !apply;
    r->error_if_repeated = apply ? KERR_INVALID_PARTITIONS : KERR_NONE;
    return r;
}

struct CreatePartitionsRequest_CreatePartitionsTopic *partitions_add_to_request(
        Request *r, const char *topic, int32_t count)
{
    struct CreatePartitionsRequest *body = r->body;
    struct CreatePartitionsRequest_CreatePartitionsTopic *added = wire_add(r->memory, body->Topics);
    added->Name = topic;
    added->Count = count;
    added->Assignments.n = -1;
    return added;
}

static void request_partitions(const struct admin *a, const struct add_partitions *op, bool apply, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    guint present = topic_count_partitions(a->mirror, op->topic);
    if (present == 0) { /* create the topic, which so far is only a directory of the mount */
        topic_send_creation(
                a, &(struct create_topic){.name = op->topic, .assignment = op->assignment}, NULL, apply, plan);
        return;
    }
    guint count = topic_assignment_decode(op->assignment, &t, NULL) ? t->partitions->len : (guint)op->count;
    if (count <= present)
        return;
    g_autoptr(Request) r = partitions_request(a, apply);
    struct CreatePartitionsRequest_CreatePartitionsTopic *topic =
            partitions_add_to_request(r, op->topic, (int32_t)count);
    if (t)
        topic->Assignments.n = 0;
    for (guint i = present; t && i < count; i++) {
        struct broker_ids *replicas = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        *wire_add(r->memory, topic->Assignments) = (struct CreatePartitionsRequest_CreatePartitionsAssignment){
                {.items = replicas->id, .n = (int32_t)replicas->n}};
    }
    if (!apply) {
        writer_validate(a, TO_CONTROLLER, r, plan);
        return;
    }
    writer_send(a, TO_CONTROLLER, r, 1, NULL, plan);
    topic_await_partitions(a, op->topic, count, plan);
}

static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    request_partitions(a, state, /* apply= */ true, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    request_partitions(a, state, /* apply= */ false, plan);
}

const struct operation topic_growth = {.prepare = prepare,
        .guard = guard,
        .review = review,
        .znodes = {.validate = warn_of_readers, .execute = put_znode},
        .requests = {.validate = warn_of_readers, .execute = send_request, .rehearse = rehearse},
        .undo = undo};

void admin_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *ret)
{
    const struct create_topic grown = {.name = op->topic, .assignment = op->assignment, .partitions = op->count};
    if (!partitions_refuse_excess(a, &grown, 1, ret))
        admin_run(a, &topic_growth, (void *)op, ret);
}
