/* Deleting the messages before an offset or a time. This cannot be undone, and Kafka does not check whether groups have
 * read the messages. So guard() refuses to delete unread messages. */
#include <inttypes.h>
#include <string.h>
#include "controller/admin/configs/effective.h"
#include "controller/admin/targets.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/kafka/staged.h"
#include "controller/admin/readers/groups.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

#define CLEANUP_POLICY "cleanup.policy"
#define WRONG_POLICY "Kafka deletes no records of topic %s, which has " CLEANUP_POLICY "=%s"

struct trimming {
    const char *text;
    struct query *query;
    target_list named, targets; /* `named` has all partitions in the text, `targets` those that lose messages */
};

static bool parse(struct query *q, const char *text, position_list *ret, struct plan *plan)
{
    char *why = NULL;
    bool is_json = text[strspn(text, " \t\n")] == '{';
    if (!(is_json ? positions_from_json : positions_from_lines)(q->memory, text, ret, &why)) {
        plan_refuse_with(plan, EINVAL, why);
        return false;
    }
    WIRE_FOREACH (p, *ret) {
        if (p->kind == POSITION_NONE)
            query_fail(q, EINVAL, "none is a position only for a group's offsets; - changes nothing");
        else if (p->kind == POSITION_TIME && p->value > wall_time_ms())
            query_fail(q, ERANGE, "the time for %s is in the future. To delete all messages, write latest", p->topic);
        else if (lookup_is_internal(p->topic))
            query_fail(q, EINVAL, "%s is one of Kafka's internal topics", p->topic);
    }
    return !refuse_if_query_failed(q, plan);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct trimming *op = state;
    position_list positions;
    if (!parse(op->query, op->text, &positions, plan))
        return;
    if (targets_resolve(a, &positions, NULL, &op->named, plan)) {
        WIRE_FOREACH (t, op->named)
            if (!t->unchanged)
                *wire_add(op->query->memory, op->targets) = *t;
    } else if (plan->err == ENODATA && !op->query->kind.remote_brokers) {
        plan_refuse(plan, EPERM, "hosted brokers delete no message: %s", plan->reason);
    }
}

/* ---- the guard ---- */

static void check_group_has_read(struct query *q, struct group *g, const struct target *t)
{
    const struct group_partition *p = group_find_offset(g, t->topic, t->partition);
    int64_t committed = p ? p->committed : UNKNOWN;
    bool valid = committed >= 0 && (committed <= t->end || t->uncounted);
    int64_t new_start = target_highest(t);
    if (new_start <= t->start || (valid && committed >= new_start))
        return;
    /* Allow the deletion if a share group has processed every message, although its start offset can stay behind. Its
     * lag was read after the partition's end, so a lag of 0 includes the messages to be deleted. */
    if (p && group_partition_is_processed(p))
        return;
    g_autofree char *file = text_shell_word(query_format(q, ".state/groups/%s/offsets", g->name));
    query_fail(q, EBUSY,
            "group %s has not read up to %" PRId64 " of these messages in %s. Wait for it, delete less, or mount with "
            "-o noguard. The count includes transaction markers, which some consumers never commit: then delete only "
            "up to "
            "the group's offset. To see its offsets: cat %s",
            g->name, new_start - (valid ? MAX(committed, t->start) : t->start), target_name(q, t), file);
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    struct query *q = op->query;
    group_list groups = {0};
    if (op->targets.n > 0)
        read_all_groups(q, &groups);
    for (int32_t k = 0; k < groups.n && q->failure.err == 0; k++) {
        struct group *g = &groups.items[k];
        g_autoptr(GHashTable) topics = group_topics(g);
        group_merge_assignments(q->memory, g);
        WIRE_FOREACH (t, op->targets)
            if (g_hash_table_contains(topics, t->topic))
                check_group_has_read(q, g, t);
        if (refuse_if_query_failed(q, plan))
            return;
        check_topics_known(q, g);
        FOREACH_TOPIC_OF (of_topic, &op->targets)
            if (!g_hash_table_contains(topics, of_topic.items->topic))
                check_subscriptions_known(q, &(group_list){.items = g, .n = 1});
    }
    struct failure failure = query_take_failure(q);
    if (failure.err != 0)
        plan_refuse(plan, EBUSY,
                "it is unknown whether all groups have read these messages: %s. To delete them anyway, mount with "
                "-o noguard",
                failure.why);
}

/* ---- validation ---- */

static void check_hosted_policies(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    g_autoptr(Effective) effective = effective_new(a, NULL, NULL);
    if (op->targets.n == 0)
        plan->type = PLAN_NOTHING;
    FOREACH_TOPIC_OF (of_topic, &op->targets) {
        const char *topic = of_topic.items->topic;
        if (!of_topic.items->uncounted && !effective_has_policy(effective, topic, "delete"))
            plan_refuse(plan, EINVAL, WRONG_POLICY, topic, "compact");
    }
}

/* Refuses the whole write if a topic is only compacted. Kafka would refuse only that topic, and delete from the others.
 * If the policy cannot be read, the check is left to Kafka. */
static void check_policies(const struct admin *a, void *state, struct plan *plan)
{
    static const char *const keys[] = {CLEANUP_POLICY, NULL};
    const struct trimming *op = state;
    if (op->targets.n == 0) {
        plan->type = PLAN_NOTHING;
        return;
    }
    Request *r = describe_configs_request();
    FOREACH_TOPIC_OF (of_topic, &op->targets)
        describe_configs_add(r, RESOURCE_TOPIC, of_topic.items->topic, keys);
    const struct DescribeConfigsResponse *response = query_ask_any(op->query, r, -1);
    query_take_failure(op->query);
    for (int32_t k = 0; response && k < response->Results.n; k++)
        WIRE_FOREACH (e, response->Results.items[k].Configs)
            if (e->Value && strcmp(e->Name, CLEANUP_POLICY) == 0 && strstr(e->Value, "compact") &&
                    !strstr(e->Value, "delete"))
                plan_refuse(plan, EINVAL, WRONG_POLICY, response->Results.items[k].ResourceName, text_clip(e->Value));
}

/* ---- for -o confirm, and the record ---- */

/* Adds the topic's loss to the preview. Returns the number of messages that it loses, or -1 if that is unknown. */
static int64_t review_topic(
        const struct admin *a, struct query *q, const target_list *targets, const struct topic_usage *topic)
{
    int64_t sum = 0;
    WIRE_FOREACH (t, *targets)
        sum = add_saturating(sum, target_highest(t) - t->start);
    g_autofree char *messages = usage_messages(topic->uncounted, topic->uncounted ? -1 : sum, /* at_least= */ false);
    g_autofree char *readers = usage_users(topic);
    const char *of = topic->at_least ? "of at least" : "of";
    const char *all = topic->messages < 0 ? "" : query_format(q, " %s %" PRId64, of, topic->messages);
    g_autofree char *size = topic->bytes < 0 ? g_strdup("an unknown size") : units_bytes(topic->bytes);
    g_autofree char *last_write = usage_last_write(topic);
    review_loss(a->write->review, "deletes %s%s from topic %s, which has %s in all replicas, last write %s; %s%s",
            messages, all, topic->name, size, last_write, readers, usage_tiering(topic));
    review_bind_groups(a->write->review, topic);
    return topic->uncounted ? -1 : sum;
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    struct query *q = op->query;
    __attribute__((cleanup(usage_clear))) struct usage usage;
    usage_init(&usage, USAGE_ALL);
    WIRE_FOREACH (t, op->named)
        review_claim(a->write->review, a->write->request->path, target_name(q, t));
    if (op->targets.n == 0)
        return;
    WIRE_FOREACH (t, op->targets)
        review_bind(a->write->review, query_format(q, "the new start of %s", target_name(q, t)), "%" PRId64, t->offset);
    targets_pin(a, &op->targets);
    FOREACH_TOPIC_OF (of_topic, &op->targets)
        usage_add(&usage, of_topic.items->topic);
    usage_read(a->write->query, &usage);
    guint k = 0;
    int64_t total = 0;
    FOREACH_TOPIC_OF (of_topic, &op->targets)
        total = usage_sum(total, review_topic(a, q, &of_topic, &g_array_index(usage.topics, struct topic_usage, k++)));
    g_autofree char *messages = usage_messages(usage.uncounted, total, /* at_least= */ false);
    if (k > 1)
        review_lead(a->write->review, "deletes %s from %u topics", messages, k);
    review_result(a->write->review, "start %s", targets_describe(q, &op->targets, /* from_start= */ true));
    usage_explain(&usage, a->write->review);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    bool deletes = false;
    WIRE_FOREACH (t, op->targets)
        deletes |= !t->uncounted;
    if (!deletes)
        return;
    const char *starts = targets_describe(op->query, &op->targets, /* from_start= */ true);
    record_detail(plan, "start %s", starts);
    undo_comment(plan, NULL, "deleted messages cannot be restored. The write asked for the start %s", starts);
}

/* ---- as znodes ---- */

/* Raises the start offsets that a hosted cluster reports (kafka/staged.h). No log changes, because prepare() has
 * refused the hosted partitions that may hold real messages. */
static void raise_starts(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    WIRE_FOREACH (t, op->targets)
        staged_raise_start(a->mirror, t->topic, t->partition, t->offset, plan);
}

/* ---- as DeleteRecords ---- */

static void add_target(Request *r, const struct target *t)
{
    struct DeleteRecordsRequest *body = r->body;
    if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != t->topic)
        wire_add(r->memory, body->Topics)->Name = t->topic;
    *wire_add(r->memory, body->Topics.items[body->Topics.n - 1].Partitions) =
            (struct DeleteRecordsRequest_DeleteRecordsPartition){t->partition, t->offset};
}

/* The leader deletes at once and then waits for its followers, so it may report an error after the deletion. For such
 * an error this reads the start offset again, and counts the partition as done if it has reached the target. */
static void resolve_unknown_results(struct query *q, target_list *sent, GArray *results, struct plan *plan)
{
    bool reread = false;
    for (guint k = 0; k < results->len; k++) {
        struct result *result = &g_array_index(results, struct result, k);
        if (error_meaning(result->code).effect != EFFECT_UNKNOWN)
            continue;
        if (!reread)
            targets_reread_starts(q, sent);
        reread = true;
        WIRE_FOREACH (t, *sent)
            if (t->partition == result->partition && g_strcmp0(t->topic, result->topic) == 0 && t->start >= t->offset)
                result->code = KERR_NONE;
        if (result->code == KERR_NONE && plan->type == PLAN_TXN)
            plan_warn(plan, "broker %d has deleted the messages of %s, but not every follower has confirmed it",
                    sent->items->leader, result->topic);
    }
}

static void send_to_leader(const struct admin *a, const struct trimming *op, int32_t leader, struct plan *plan)
{
    enum { FOLLOWERS_MS = 3000 };
    static const struct error_advice advice[] = {
            {KERR_TOPIC_AUTHORIZATION_FAILED, "this user needs the Delete permission on the topic"},
            {KERR_POLICY_VIOLATION, "its " CLEANUP_POLICY " must include delete"}, {0, NULL}};
    g_autoptr(Request) r = request_new(&DeleteRecordsRequest_message, 0);
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    target_list sent = {0};
    WIRE_FOREACH (t, op->targets) {
        if (t->leader != leader)
            continue;
        add_target(r, t);
        *wire_add(op->query->memory, sent) = *t;
        g_ptr_array_add(names, (char *)target_name(op->query, t));
    }
    /* A dead follower delays the response of each of its leaders. The timeout is short, to leave time for the other
     * leaders. */
    ((struct DeleteRecordsRequest *)r->body)->TimeoutMs = MIN(FOLLOWERS_MS, writer_timeout_ms(a) / 8);
    g_autoptr(GArray) results = writer_call(a, leader, r, names->len, (const char *const *)names->pdata, plan);
    resolve_unknown_results(op->query, &sent, results, plan);
    writer_results(a, r, results, advice, plan);
}

/* Sends one request to each leader in turn, and stops at the first failure. */
static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct trimming *op = state;
    g_autoptr(GHashTable) asked = g_hash_table_new(NULL, NULL);
    WIRE_FOREACH (t, op->targets)
        if (plan->type == PLAN_TXN && g_hash_table_add(asked, GINT_TO_POINTER(t->leader)))
            send_to_leader(a, op, t->leader, plan);
}

void admin_delete_records(const struct admin *a, const char *text, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes = {.validate = check_hosted_policies, .execute = raise_starts},
            .requests = {.validate = check_policies, .execute = send_requests},
            .undo = undo,
            .in_brokers = true};
    admin_run(a, &type, &(struct trimming){.text = text, .query = a->write->query}, ret);
}
