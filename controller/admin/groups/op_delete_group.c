/* Creating and deleting a group. */
#include <inttypes.h>
#include "controller/admin/groups/group_change.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/stored_groups.h"

#define HIDDEN "this user cannot describe all topics, so Kafka may hide some of the group's offsets"

struct deletion {
    struct group_change change;
    bool may_hide;
};

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct deletion *d = state;
    struct group_change *c = &d->change;
    position_list positions = {0};
    if (!group_change_begin(c, NULL, plan))
        return;
    if (c->group->is_new) {
        forget_group(a->readers, c->name);
        plan->type = PLAN_NOTHING;
        return;
    }
    WIRE_FOREACH (p, c->group->offsets)
        if (p->committed >= 0)
            *wire_add(c->query->memory, positions) = (struct position){p->topic, p->partition, POSITION_NONE, 0, NULL};
    if (!targets_resolve(a, &positions, c->group, &c->targets, plan))
        return;
    d->may_hide = c->query->kind.remote_brokers && live_hides_topics(c->query);
    refuse_if_query_failed(c->query, plan);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct deletion *d = state;
    const struct group_change *c = &d->change;
    const char *name = query_format(c->query, "the offsets of group %s", c->group->name);
    review_claim(a->write->review, c->directory, NULL);
    review_bind(a->write->review, name, "deleted");
    WIRE_FOREACH (t, c->targets)
        review_bind(a->write->review, name, "%s %" PRId64, target_name(c->query, t), t->committed);
    FOREACH_TOPIC_OF (of_topic, &c->targets)
        review_bind_topic(a, of_topic.items->topic);
    review_loss(a->write->review, "deletes group %s with %d offset%s", c->group->name, c->targets.n,
            c->targets.n == 1 ? "" : "s");
    if (c->targets.n > 0)
        review_loss(a->write->review, "%s; %s", group_change_skips(c), targets_describe(c->query, &c->targets, false));
    const char *rereads = group_change_rereads(c);
    if (rereads)
        review_result(a->write->review, "%s", rereads);
    if (d->may_hide)
        review_change(a->write->review, "not everything is known: " HIDDEN);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct deletion *d = state;
    plan->record->alters_cluster = true;
    if (d->may_hide)
        undo_comment(plan, NULL, HIDDEN);
    else if (d->change.targets.n == 0)
        undo_nothing(plan, "the group had no offsets");
    g_autofree char *id = group_id_of(d->change.group->name);
    if (!id)
        undo_comment(plan, NULL, "mkdir cannot take this shortened name: first create the group %s with Kafka's tools",
                d->change.group->id);
    group_change_undo(&d->change, plan);
}

static void delete_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct group_change *c = &((struct deletion *)state)->change;
    stored_group_delete(a->mirror, c->group->id, plan->txn);
}

static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    static const struct error_advice advice[] = {{KERR_NON_EMPTY_GROUP, ACTIVE_GROUP_ADVICE},
            {KERR_GROUP_AUTHORIZATION_FAILED, "this user needs the Delete permission on the group"}, {0, NULL}};
    const struct group_change *c = &((struct deletion *)state)->change;
    g_autoptr(Request) r = request_new(&DeleteGroupsRequest_message, 0);
    *wire_add(r->memory, ((struct DeleteGroupsRequest *)r->body)->GroupsNames) = c->group->id;
    g_autoptr(GArray) results = writer_call(a, c->group->coordinator, r, 1, NULL, plan);
    writer_results(a, r, results, advice, plan);
    forget_group(a->readers, c->name);
}

void admin_delete_group(const struct admin *a, const char *group, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes = {.execute = delete_znodes},
            .requests = {.execute = send_request},
            .undo = undo,
            .in_brokers = true};
    admin_run(a, &type, &(struct deletion){.change = {.query = a->write->query, .name = group}}, ret);
}

void admin_create_group(const struct admin *a, const char *group, struct plan *ret)
{
    add_new_group(a->write->query, group);
    if (!refuse_if_query_failed(a->write->query, ret))
        ret->type = PLAN_NOTHING;
}
