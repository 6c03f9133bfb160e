/* Applies a document that lists topics: `.state/admin/topics` or `create_topics`. Each difference from the cluster is a
 * "part": an operation on one topic (topic_parts.h). Each step here (runner.h) runs the same step of every part, so the
 * parts keep their own guards, previews and undo commands, but share requests. */
#include <string.h>
#include "controller/admin/last_reads.h"
#include "controller/admin/record.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/topics/topic_parts.h"
#include "controller/config/notifications.h"
#include "fs/base/text.h"

struct document {
    const struct create_topic *wanted;
    size_t n;
    bool only_creates; /* A topic that exists is refused. */
    GPtrArray *parts;
    int32_t default_factor; /* the default replication factor, or 0 if the cluster fills it in */
    guint warnings;
};

#define FOREACH_PART(p, d)                                                                                             \
    for (struct topic_part * (p), **at = (struct topic_part **)(d)->parts->pdata, **end = at + (d)->parts->len;        \
            at < end && ((p) = *at); at++)

/* ---- one step of one part ---- */

/* Copies a part's warnings to the plan, prefixed with the topic, which the written path does not name. A warning that
 * is also a clause of the preview gets no prefix, so that the user sees it only once. */
static void copy_warnings(
        const struct admin *a, struct document *d, const char *topic, const char *lines, struct plan *plan)
{
    enum { MAX_WARNINGS = 1000 };
    g_auto(GStrv) warnings = g_strsplit(lines, "\n", -1);
    for (char **line = warnings; *line && d->warnings <= MAX_WARNINGS; line++) {
        if (d->warnings++ == MAX_WARNINGS)
            plan_warn(plan, "more warnings were left out");
        else if (a->write->review && g_hash_table_contains(a->write->review->clauses, *line))
            plan_warn(plan, "%s", *line);
        else
            plan_warn(plan, "%s: %s", topic, *line);
    }
}

/* Swaps the review's text with the part's, so that a step writes to the part's preview. A second call swaps back. */
static void swap_preview(struct review *r, struct topic_part *p)
{
    if (!r)
        return;
    GString *text = r->text;
    bool takes = r->takes;
    r->text = p->preview;
    r->takes = p->takes;
    p->preview = text;
    p->takes = takes;
}

/* Runs `step`, which may be NULL, on one part. A refusal is stored in the part, so that the user sees all faults. */
static void run_part_step(
        operation_step *step, const struct admin *a, struct document *d, struct topic_part *p, struct plan *plan)
{
    if (!step || p->err != 0)
        return;
    __attribute__((cleanup(plan_clear))) struct plan own = {
            .type = PLAN_TXN, .txn = plan->txn, .carried_out = plan->carried_out};
    swap_preview(a->write->review, p);
    step(a, p->change.state, &own);
    swap_preview(a->write->review, p);
    topic_part_copy_refusal(&p->change, &own);
    if (p->err == 0 && own.reason)
        copy_warnings(a, d, p->change.topic, own.reason, plan);
    plan_take_completions(plan, &own);
    own.txn = NULL;
}

/* Refuses the write if any part is refused. The reason must fit in a line of `.state/errors`, which has 64 KiB. */
static void gather_refusals(const struct document *d, struct plan *plan)
{
    enum { MAX_TEXT = 32000, MAX_OTHERS = 100 };
    g_autoptr(GString) text = g_string_new(NULL);
    g_autoptr(GPtrArray) others = g_ptr_array_new();
    int err = 0;
    FOREACH_PART (p, d) {
        if (p->err == 0)
            continue;
        if (text->len < MAX_TEXT)
            g_string_append_printf(text, "%stopic %s: %s", err != 0 ? "; " : "", p->change.topic, p->why);
        else
            g_ptr_array_add(others, (char *)p->change.topic);
        err = err != 0 ? err : p->err;
    }
    g_autofree char *names = text_list(others, MAX_OTHERS);
    if (others->len > 0)
        g_string_append_printf(text, "; also refused: %s", names);
    if (err != 0)
        plan_refuse(plan, err, "nothing was changed: %s", text->str);
}

static struct topic_batch batch_of(const struct document *d, enum topic_action last)
{
    struct topic_batch b = topic_parts_batch(d->parts, last);
    b.default_factor = d->default_factor;
    return b;
}

/* ---- the steps of every cluster ---- */

static void refuse_existing(const struct admin *a, void *state, struct plan *plan)
{
    const char *topic = ((struct creation *)state)->op->name;
    if (admin_kind(a).polled ? topic_count_partitions(a->mirror, topic) > 0 : lookup_topic_is_taken(a->mirror, topic))
        plan_refuse(plan, EEXIST, "the topic already exists");
}

/* A document that only creates topics is refused before the cluster validates it, which would use up the controller
 * mutation quota. Any other goes on, so that the user sees all its faults at once. */
static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    d->parts = (d->only_creates ? topic_parts_create : topic_parts_find)(a, d->wanted, d->n, plan);
    if (plan->type == PLAN_TXN && d->parts->len == 0)
        plan->type = PLAN_NOTHING;
    if (plan->type != PLAN_TXN)
        return;
    FOREACH_PART (p, d)
        if (p->change.action != TOPIC_CONFIGURE)
            run_part_step(p->type->prepare, a, d, p, plan);
    if (!d->only_creates)
        return;
    FOREACH_PART (p, d)
        run_part_step(refuse_existing, a, d, p, plan);
    gather_refusals(d, plan);
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    FOREACH_PART (p, d)
        run_part_step(p->type->guard, a, d, p, plan);
    if (d->only_creates)
        gather_refusals(d, plan);
}

static void review_totals(const struct document *d, struct review *r)
{
    static const char *const verbs[] = {
            [TOPIC_CREATE] = "creates", [TOPIC_CONFIGURE] = "configures", [TOPIC_GROW] = "adds partitions to"};
    guint counts[N_TOPIC_ACTIONS] = {0};
    g_autoptr(GHashTable) losing = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GString) text = g_string_new(NULL);
    FOREACH_PART (p, d) {
        counts[p->change.action]++;
        if (p->takes)
            g_hash_table_add(losing, (char *)p->change.topic);
    }
    for (size_t i = 0; i < N_TOPIC_ACTIONS; i++)
        if (counts[i] > 0)
            g_string_append_printf(
                    text, "%s%s %u topic%s", text->len > 0 ? ", " : "", verbs[i], counts[i], counts[i] == 1 ? "" : "s");
    review_change(r, "%s", text->str);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(losing);
    g_autofree char *names = text_list(sorted, 10);
    if (sorted->len > 0)
        review_loss(r, "takes something away from %s", names);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    struct review *r = a->write->review;
    if (d->only_creates && d->n == 1) { /* With -i, one answer can approve this write and other creations like it. */
        topic_creation.review(a, &((struct topic_part *)d->parts->pdata[0])->creation, plan);
        return;
    }
    topic_parts_expect_review(a, d->parts);
    FOREACH_PART (p, d)
        run_part_step(p->type->review, a, d, p, plan);
    review_totals(d, r);
    const char *previous = "";
    FOREACH_PART (p, d) {
        g_autofree char *term = g_strconcat("the difference between the file and topic ", p->change.topic, NULL);
        review_bind(r, term, "%d", p->change.action);
        if (strcmp(previous, p->change.topic) != 0)
            review_line(r, "%s: %s", p->change.topic, p->preview->str);
        else
            review_result(r, "%s", p->preview->str);
        previous = p->change.topic;
    }
    /* NULL, NULL puts the write in no series of similar writes, so -i asks about each document separately. */
    review_series(r, NULL, NULL);
    gather_refusals(d, plan);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct document *d = state;
    bool is_partly_done = plan->record->applied;
    FOREACH_PART (p, d) {
        __attribute__((cleanup(record_forget_undo))) struct record own = {0};
        if (is_partly_done && !p->change.is_applied)
            continue;
        /* Pass the plan's type, so that after a partial failure the new partitions are not mistaken for old ones. */
        p->type->undo(a, p->change.state, &(struct plan){.type = plan->type, .record = &own});
        record_add_part(plan, p->change.topic, &own);
    }
}

/* ---- as znodes, in one transaction ---- */

static void note_acceptance(struct topic_change *change, const struct plan *verdict)
{
    struct topic_part *p = (struct topic_part *)change;
    struct entity_update *u = change->action == TOPIC_CREATE ? &p->creation.config : &p->update;
    u->is_accepted = verdict->type == PLAN_TXN;
}

/* Validates each part. Live brokers first check all configs in bulk, so only a rejected one needs its own request. */
static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    __attribute__((cleanup(plan_clear))) struct plan ignored = {.type = PLAN_TXN};
    AUTO_TOPIC_BATCH b = batch_of(d, TOPIC_CONFIGURE);
    if (admin_kind(a).remote_brokers && !d->only_creates && b.waiting.length > 1)
        topic_batch_validate(a, &b, note_acceptance, &ignored);
    FOREACH_PART (p, d)
        run_part_step(p->type->znodes.validate, a, d, p, plan);
    gather_refusals(d, plan);
}

static void foresee_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    FOREACH_PART (p, d)
        run_part_step(p->type->znodes.foresee, a, d, p, plan);
}

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    enum { BYTES_PER_OPERATION = 50 }; /* the header and a usual ACL of one operation in a ZooKeeper multi */
    struct document *d = state;
    FOREACH_PART (p, d)
        if (p->change.action == TOPIC_CONFIGURE)
            run_part_step(p->type->znodes.execute, a, d, p, plan);
    /* Notify brokers only of the configs above. They read a new topic's config when they create its logs. */
    notifications_add(plan->txn, /* encode= */ false);
    a->write->has_notifications = true;
    FOREACH_PART (p, d)
        if (p->change.action != TOPIC_CONFIGURE)
            run_part_step(p->type->znodes.execute, a, d, p, plan);
    gather_refusals(d, plan);
    size_t size = txn_size(plan->txn) + plan->txn->n_ops * BYTES_PER_OPERATION;
    if (admin_kind(a).remote_brokers && size > ZNODE_MAX_DATA)
        plan_refuse(plan, EFBIG,
                "nothing was changed: the changes need %zu bytes, and ZooKeeper takes %d in one transaction. Write "
                "fewer topics at a time, or use a kafka:// mount",
                size, ZNODE_MAX_DATA);
}

/* ---- as requests ---- */

static void explain_quota(const struct admin *a, const struct document *d, struct plan *plan)
{
    if (d->parts->len > 1 && topic_batch_failed_for_quota(a, plan))
        plan_refuse(plan, plan->err,
                "%s. Several topics are validated first, which uses the mutation quota too: write fewer topics at a "
                "time, or use kafkafs --apply, which waits for the quota",
                plan->reason);
}

/* Lets the cluster validate several changes first, because Kafka applies the valid changes of a request even if it
 * refuses others. A single change is not validated, because a validation also uses up the controller mutation quota. */
static void check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    FOREACH_PART (p, d)
        run_part_step(p->type->requests.validate, a, d, p, plan);
    AUTO_TOPIC_BATCH b = batch_of(d, TOPIC_GROW);
    d->default_factor = b.default_factor = topic_batch_default_factor(a, &b, plan);
    if (d->parts->len > 1)
        topic_batch_validate(a, &b, topic_part_copy_refusal, plan);
    explain_quota(a, d, plan);
    gather_refusals(d, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    const struct document *d = state;
    AUTO_TOPIC_BATCH b = batch_of(d, TOPIC_GROW);
    if (d->parts->len == 1)
        topic_batch_validate(a, &b, topic_part_copy_refusal, plan);
    gather_refusals(d, plan);
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct document *d = state;
    AUTO_TOPIC_BATCH b = batch_of(d, TOPIC_GROW);
    FOREACH_PART (p, d)
        if (p->change.action == TOPIC_CONFIGURE)
            run_part_step(config_begin_write, a, d, p, plan);
    topic_batch_send(a, &b, plan);
    FOREACH_PART (p, d) {
        struct record outcome = {.applied = p->change.is_applied, .in_doubt = plan->record->in_doubt};
        if (p->change.action == TOPIC_CONFIGURE)
            last_reads_end_requests(a, p->update.path, &(struct plan){.record = &outcome});
    }
    if (a->write->is_step) /* --apply itself reports the changes that were not made. */
        return;
    if (b.waiting.length > 0)
        plan_refuse(plan, plan->err, "%s; later changes that were not sent: %u", plan->reason, b.waiting.length);
    if (plan->type == PLAN_REFUSE && !d->only_creates && (plan->record->applied || plan->record->in_doubt))
        plan_refuse(plan, plan->err, "%s. The same write can be repeated", plan->reason);
    explain_quota(a, d, plan);
}

void admin_apply_topics(
        const struct admin *a, const struct create_topic *wanted, size_t n, enum if_existing mode, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .guard = guard,
            .review = review,
            .znodes = {.validate = check_for_znodes, .execute = put_znodes, .foresee = foresee_for_znodes},
            .requests = {.validate = check_for_requests, .execute = send_requests, .rehearse = rehearse},
            .undo = undo};
    if (partitions_refuse_excess(a, wanted, n, ret))
        return;
    struct document d = {.wanted = wanted, .n = n, .only_creates = mode == EXISTING_IS_REFUSED};
    admin_run(a, &type, &d, ret);
    g_clear_pointer(&d.parts, g_ptr_array_unref);
}

void topic_parts_send(const struct admin *a, GPtrArray *parts, int32_t default_factor, struct plan *ret)
{
    static const struct operation type = {.review = review, .requests.execute = send_requests, .undo = undo};
    admin_run(a, &type, &(struct document){.parts = parts, .default_factor = default_factor}, ret);
}
