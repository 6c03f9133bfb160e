/* Setting and deleting the committed offsets of a group. */
#include <inttypes.h>
#include "controller/admin/groups/group_change.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/stored_groups.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

struct setting {
    struct group_change change; /* `change.targets` has only the partitions whose offset changes */
    const char *text;
    target_list named;
};

/* Parses this group's lines. Returns false if it has refused the plan or there is nothing to do. An export of several
 * groups can arrive in several writes, so a write without a line for this group is not always an error. */
static bool parse(const struct admin *a, const struct setting *s, position_list *ret, struct plan *plan)
{
    struct query *q = a->write->query;
    const struct request *request = a->write->request;
    char *why = NULL;
    g_autofree char *own = NULL;
    if (!positions_select_group(s->text, s->change.name, request->selection != SELECTION_NONE, &own, &why)) {
        plan_refuse_with(plan, EINVAL, why);
        return false;
    }
    if (own)
        plan->selection = *own ? SELECTION_FOUND : SELECTION_EMPTY;
    if (own && !*own && (request->is_cut || request->selection == SELECTION_FOUND))
        plan->type = PLAN_NOTHING;
    else if (own && !*own)
        plan_refuse(plan, EINVAL, "these lines have the form GROUP,TOPIC,PARTITION,OFFSET, and none is for group %s",
                s->change.name);
    else if (!positions_of_group(q->memory, own ? own : s->text, ret, &why))
        plan_refuse_with(plan, EINVAL, why);
    return plan->type == PLAN_TXN;
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    struct group_change *c = &s->change;
    position_list positions = {0};
    int32_t cleared = 0;
    if (!parse(a, s, &positions, plan))
        return;
    if (!group_change_begin(c, &positions, plan) || !targets_resolve(a, &positions, c->group, &s->named, plan))
        return;
    WIRE_FOREACH (t, s->named) {
        bool unchanged = t->unchanged && c->group->view != VIEW_MAY_BE_STALE;
        if (unchanged || writer_refuse_overlong(t->position->metadata, "the metadata", plan))
            continue;
        *wire_add(c->query->memory, c->targets) = *t;
        cleared += t->committed_metadata && *t->committed_metadata && !t->position->metadata;
    }
    /* The metadata string is cleared because it describes the old offset, and could make a consumer skip messages after
     * the new one. */
    if (cleared > 0 && plan->type == PLAN_TXN)
        plan_warn(plan, "the metadata string of %d offset%s was cleared; .state/undo has it", cleared,
                cleared == 1 ? "" : "s");
    bool records_undo = a->decisions.records_undo && c->targets.n > 0 && plan->type == PLAN_TXN;
    if (records_undo && c->group->members.n > 0)
        plan_warn(plan, "group %s has members, so .state/undo can restore these offsets only after its consumers stop",
                c->group->name);
}

static void skip_if_unchanged(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    if (s->change.targets.n == 0)
        plan->type = PLAN_NOTHING;
}

/* Tells the preview which offsets of the group stay unchanged. A write that needs a confirmation fails at first, so the
 * writing program may have stopped before it wrote the lines for the other partitions. */
static void review_remaining_offsets(const struct group_change *c, struct review *review)
{
    g_autoptr(GHashTable) changed = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) others = g_ptr_array_new_with_free_func(g_free);
    WIRE_FOREACH (t, c->targets)
        g_hash_table_add(changed, (char *)target_name(c->query, t));
    WIRE_FOREACH (p, c->group->offsets) {
        g_autofree char *name = partition_name(p->topic, p->partition);
        if (p->committed >= 0 && !g_hash_table_contains(changed, name))
            g_ptr_array_add(others, g_strdup_printf("%s at %" PRId64, name, p->committed));
    }
    g_autofree char *list = review_partitions(others, REVIEW_MAX_PARTITIONS);
    if (others->len == 0)
        review_result(review, "afterwards the file has no other offset");
    else if (others->len + (guint)c->targets.n > REVIEW_MAX_PARTITIONS)
        review_result(
                review, "afterwards the file still has %u other offset%s", others->len, others->len == 1 ? "" : "s");
    else
        review_result(review, "afterwards the file still has %s", list);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    struct setting *s = state;
    struct group_change *c = &s->change;
    struct query *q = c->query;
    WIRE_FOREACH (t, s->named)
        review_claim(a->write->review, c->directory, target_name(q, t));
    if (c->targets.n == 0)
        return;
    WIRE_FOREACH (t, c->targets)
        review_bind(a->write->review,
                query_format(q, "the offset of group %s in %s", c->group->name, target_name(q, t)),
                "%" PRId64 " %" PRId64 " %s", t->committed, t->offset, t->position->metadata ?: "");
    targets_pin(a, &c->targets);
    const char *skips = group_change_skips(c), *rereads = group_change_rereads(c);
    if (skips)
        review_loss(a->write->review, "%s", skips);
    if (rereads)
        review_result(a->write->review, "%s", rereads);
    review_change(a->write->review, "%s", targets_describe(q, &c->targets, /* from_start= */ false));
    int32_t annotated = 0;
    WIRE_FOREACH (t, c->targets)
        annotated += t->position->metadata && *t->position->metadata;
    if (annotated > 0)
        review_change(
                a->write->review, "sets the metadata string of %d offset%s", annotated, annotated == 1 ? "" : "s");
    if (!skips && !rereads && c->targets.n > 1)
        review_lead(a->write->review, "sets %d offsets of %s", c->targets.n, c->group->name);
    if (!a->write->request->appends || request_count_lines(a->write->request) > 1)
        review_remaining_offsets(c, a->write->review);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct setting *s = state;
    group_change_undo(&s->change, plan);
    if (!s->change.group->is_new)
        return;
    g_autofree char *directory = text_shell_word(s->change.directory);
    const char *command = query_format(s->change.query, "rmdir %s", directory);
    undo_add(
            plan, command, query_format(s->change.query, "remove_empty_group %s || failed %s\n", directory, directory));
}

/* ---- as znodes ---- */

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct group_change *c = &((struct setting *)state)->change;
    AUTO_TREE_EDIT edit = tree_edit_begin(a->mirror, plan->txn);
    WIRE_FOREACH (t, c->targets) {
        const struct group_partition commit = {.topic = t->topic,
                .partition = t->partition,
                .committed = t->offset,
                .metadata = t->position->metadata};
        stored_offset_commit(&edit, c->group->id, &commit);
    }
    group_change_stores(a, c->name, plan);
}

/* ---- as OffsetCommit and OffsetDelete ---- */

/* Repeats FindCoordinator until the new group has a coordinator. Returns false if it has refused the plan. The first
 * such request on a cluster creates __consumer_offsets, whose leaders need a moment to become ready. */
static bool await_coordinator(const struct admin *a, const struct group_change *c, struct plan *plan)
{
    enum { PAUSE_US = 50000 };
    struct query *q = c->query;
    int64_t end_ms = query_route(a->write->query, TO_CONTROLLER).deadline_ms - 3L * MIN_WRITE_MS;
    struct group probe = *c->group;
    while (!live_find_coordinator(q, &probe) && q->failure.err == EBUSY && monotonic_ms() < end_ms) {
        query_take_failure(q);
        g_usleep(PAUSE_US);
    }
    c->group->coordinator = probe.coordinator;
    if (probe.offsets.n > 0)
        query_fail(q, EBUSY, "another client has just created group %s; try again", probe.name);
    return !refuse_if_query_failed(q, plan);
}

static void add_commit(Request *r, const struct target *t)
{
    struct OffsetCommitRequest *body = r->body;
    if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != t->topic)
        wire_add(r->memory, body->Topics)->Name = t->topic;
    struct OffsetCommitRequestPartition *p = wire_add(r->memory, body->Topics.items[body->Topics.n - 1].Partitions);
    p->PartitionIndex = t->partition;
    p->CommittedOffset = t->offset;
    p->CommittedMetadata = t->position->metadata ?: "";
}

static void add_deletion(Request *r, const struct target *t)
{
    struct OffsetDeleteRequest *body = r->body;
    if (body->Topics.n == 0 || body->Topics.items[body->Topics.n - 1].Name != t->topic)
        wire_add(r->memory, body->Topics)->Name = t->topic;
    wire_add(r->memory, body->Topics.items[body->Topics.n - 1].Partitions)->PartitionIndex = t->partition;
}

static void send_to_coordinator(const struct admin *a, const struct group_change *c, Request *r, const GPtrArray *names,
        const char *denied, struct plan *plan)
{
    const struct error_advice advice[] = {{KERR_UNKNOWN_MEMBER_ID, ACTIVE_GROUP_ADVICE},
            {KERR_GROUP_SUBSCRIBED_TO_TOPIC, ACTIVE_GROUP_ADVICE}, {KERR_GROUP_AUTHORIZATION_FAILED, denied},
            {KERR_TOPIC_AUTHORIZATION_FAILED, "this user needs the Read permission on the topic"}, {0, NULL}};
    if (names->len == 0 || plan->type != PLAN_TXN)
        return;
    g_autoptr(GArray) results =
            writer_call(a, c->group->coordinator, r, names->len, (const char *const *)names->pdata, plan);
    writer_results(a, r, results, advice, plan);
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct group_change *c = &((struct setting *)state)->change;
    /* Use at least version 2 of OffsetCommit. With older versions, the offsets expire or go to ZooKeeper. */
    g_autoptr(Request) commit = request_new(&OffsetCommitRequest_message, 2);
    g_autoptr(Request) deletion = request_new(&OffsetDeleteRequest_message, 0);
    g_autoptr(GPtrArray) committed = g_ptr_array_new(), deleted = g_ptr_array_new();
    if (c->group->is_new && !await_coordinator(a, c, plan))
        return;
    ((struct OffsetCommitRequest *)commit->body)->GroupId = c->group->id;
    ((struct OffsetDeleteRequest *)deletion->body)->GroupId = c->group->id;
    WIRE_FOREACH (t, c->targets) {
        t->offset >= 0 ? add_commit(commit, t) : add_deletion(deletion, t);
        g_ptr_array_add(t->offset >= 0 ? committed : deleted, (char *)target_name(c->query, t));
    }
    send_to_coordinator(a, c, commit, committed, "this user needs the Read permission on the group", plan);
    send_to_coordinator(a, c, deletion, deleted, "this user needs the Delete permission on the group", plan);
    /* Drop what the mount remembers of the group. A new group now exists in the cluster. Before Kafka 4, deleting a
     * group's last offset also deletes the group. */
    if ((c->group->is_new || deleted->len > 0) && plan->record->applied)
        forget_group(a->readers, c->name);
}

void admin_set_offsets(const struct admin *a, const char *group, const char *text, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes = {.validate = skip_if_unchanged, .execute = put_znodes},
            .requests = {.validate = skip_if_unchanged, .execute = send_requests},
            .undo = undo,
            .in_brokers = true};
    admin_run(a, &type, &(struct setting){.change = {.query = a->write->query, .name = group}, .text = text}, ret);
    /* Say so if earlier lines were applied. A shell writes each line by itself, so one command can fail halfway. */
    if (ret->type == PLAN_REFUSE && ret->err != EPERM && a->write->request->follows_lines)
        plan_refuse(ret, ret->err, "stopped after earlier lines were applied: %s", ret->reason);
}
