#include "controller/program/repository/apply.h"

#include "controller/admin/record.h"
#include "controller/admin/topics/topic_parts.h"
#include "controller/program/repository/deletions.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

enum {
    /* KRaft's controller compares each entry to be removed with all ACLs, and answers no heartbeat meanwhile. So the
     * requests that remove ACLs begin small, and grow only while their responses are quick. */
    FIRST_ENTRIES = 16,
    MAX_ENTRIES = 512,
    QUICK_MS = 200,
    MAX_PARTS = 1000,
    MAX_DELETED_PARTITIONS = 2000, /* In ZooKeeper mode, the response waits until the brokers have deleted them all. */
    SHOW_MS = 10000,
    PAUSE_US = 100000,
};

struct run {
    struct changes *changes;
    const struct apply_hooks *hooks;
    struct complaints *complaints;
    GPtrArray *completed; /* These changes are complete, but have not been passed to hooks->sent() yet. */
    guint steps_left;
    bool has_sent, is_stale;
};

static void count_step(struct run *r, struct difference *d)
{
    d->steps_left++;
    r->steps_left++;
}

static void note_step(struct run *r, struct difference *d, bool is_done, bool in_doubt)
{
    d->in_doubt |= in_doubt;
    if (!is_done)
        return;
    d->is_begun = true;
    r->steps_left--;
    if (--d->steps_left == 0)
        g_ptr_array_add(r->completed, d);
}

static void end_request(struct run *r)
{
    r->has_sent = true;
    r->hooks->sent(r->hooks->ctx, r->completed);
    g_ptr_array_set_size(r->completed, 0);
}

static bool may_continue(struct run *r)
{
    if (r->complaints->errors == 0 && *r->hooks->is_interrupted)
        complain(r->complaints, NULL, "stopped because of the signal");
    return r->complaints->errors == 0;
}

/* A new comparison of the directory with the cluster. The differences borrow `current`. */
struct rereading {
    struct complaints complaints;
    GHashTable *current;
    GPtrArray *differences;
    GHashTable *by_id;
};

static void rereading_clear(struct rereading *now)
{
    complaints_clear(&now->complaints);
    g_hash_table_unref(now->by_id);
    g_ptr_array_unref(now->differences);
    g_hash_table_unref(now->current);
}

/* Compares the directory with the cluster again. After changes were sent, it repeats a reading that fails. The last
 * reading polls only what the changes have affected. It is also repeated while it differs, because brokers learn of a
 * change a moment after it is acknowledged. */
static struct rereading reread(struct run *r, bool is_last)
{
    int64_t end_ms = monotonic_ms() + (r->has_sent ? SHOW_MS : 0);
    for (gulong pause_us = 1000;; pause_us *= 2) {
        struct rereading now = {0};
        now.current = current_reread(&r->changes->scope, is_last ? r->changes->differences : NULL, &now.complaints);
        now.differences = differences_find(&r->changes->cluster, now.current, r->changes->scope.wanted);
        now.by_id = differences_by_id(now.differences);
        bool is_good = now.complaints.errors == 0 && (!is_last || g_hash_table_size(now.by_id) == 0);
        if (is_good || monotonic_ms() + (int64_t)pause_us / 1000 >= end_ms || *r->hooks->is_interrupted)
            return now;
        rereading_clear(&now);
        g_usleep(pause_us);
    }
}

/* Returns why the reading has failed, or NULL. The caller frees it. */
static char *take_failure(struct rereading *now)
{
    g_autoptr(GPtrArray) lines = complaints_take(&now->complaints);
    g_ptr_array_add(lines, NULL);
    return now->complaints.errors > 0 ? g_strjoinv("; ", (char **)lines->pdata) : NULL;
}

/* Complains if another client has changed something since the preview, unless this run has begun to change it too.
 * Kafka has no conditional writes that would detect this. */
static void check_preview_is_current(struct run *r)
{
    __attribute__((cleanup(rereading_clear))) struct rereading now = reread(r, /* is_last= */ false);
    g_autofree char *failure = take_failure(&now);
    if (failure) {
        complain(r->complaints, NULL, "%s", failure);
        return;
    }
    g_autoptr(GHashTable) planned = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) changed = g_ptr_array_new();
    for (guint i = 0; i < r->changes->differences->len; i++) {
        const struct difference *d = r->changes->differences->pdata[i];
        if (d->kind == KIND_MANUAL)
            continue;
        g_hash_table_add(planned, d->subject->path);
        if (!d->is_begun && !g_hash_table_contains(now.by_id, d->id_of_values))
            g_ptr_array_add(changed, d->subject->label);
    }
    for (guint i = 0; i < now.differences->len; i++) {
        const struct difference *d = now.differences->pdata[i];
        if (d->kind != KIND_MANUAL && !g_hash_table_contains(planned, d->subject->path))
            g_ptr_array_add(changed, d->subject->label);
    }
    for (guint i = 0; i < changed->len; i++)
        complain(r->complaints, changed->pdata[i], "another client has changed this in the meantime");
    r->is_stale = changed->len > 0;
}

/* Waits for the mutation quota, and returns whether the next request may be sent. After a wait, here or in the caller
 * (`has_waited`), it checks for other clients' changes. */
static bool wait_until_ready(struct run *r, bool has_waited)
{
    if (may_continue(r) && changes_announce_wait(r->changes) > 0)
        has_waited = true;
    while (may_continue(r) && monotonic_ms() < r->changes->throttled_ms)
        g_usleep(PAUSE_US);
    if (has_waited && may_continue(r))
        check_preview_is_current(r);
    return may_continue(r);
}

/* Complains of each change that the cluster does not show in the end. A failed reading is only a warning, because Kafka
 * has acknowledged the changes, and they may have removed this user's permission to read. */
static void check_result(struct run *r)
{
    __attribute__((cleanup(rereading_clear))) struct rereading now = reread(r, /* is_last= */ true);
    g_autofree char *failure = take_failure(&now);
    if (failure)
        complaints_warn(
                r->complaints, NULL, "Kafka has accepted all changes, but they cannot be read back: %s", failure);
    for (guint i = 0; !failure && i < now.differences->len; i++) {
        const struct difference *d = now.differences->pdata[i];
        if (d->kind != KIND_MANUAL)
            complain(r->complaints, d->subject->label,
                    "this still differs: another client has changed it, or the cluster ignores or hides the value%s",
                    d->subject->type == DEFINES_TOPIC
                            ? ". If the service sets a key by itself, add that key and its value to " TOPICS_FILE
                            : "");
    }
    for (guint i = 0; !failure && i < r->changes->deletions->len; i++) {
        const struct definition *deleted = ((struct topic_deletion *)r->changes->deletions->pdata[i])->difference->old;
        const struct definition *topic = g_hash_table_lookup(now.current, deleted->path);
        if (topic && strcmp(topic->topic_id, deleted->topic_id) != 0)
            complaints_warn(r->complaints, deleted->label, "the topic was deleted, but a client has created it again");
    }
}

/* Sends the steps in one request, and logs what each has or may have changed. Returns NULL, or why it has failed. */
static char *send_acls(struct run *r, const struct admin *a, const GPtrArray *batch)
{
    __attribute__((cleanup(plan_clear))) struct plan whole = {.type = PLAN_TXN};
    record_begin(a, &whole);
    acl_batch_send(a, batch, r->hooks->user, &whole);
    for (guint i = 0; i < batch->len; i++) {
        const struct ordered_step *s = batch->pdata[i];
        bool is_done = s->step.applied == s->step.entries->len;
        s->difference->is_begun |= s->step.applied > 0;
        note_step(r, s->difference, is_done, s->step.in_doubt);
        __attribute__((cleanup(plan_clear))) struct plan plan = {
                .type = is_done ? PLAN_TXN : PLAN_REFUSE, .carried_out = true};
        struct record *record = record_begin(a, &plan);
        record->applied = s->step.applied > 0;
        record->in_doubt = s->step.in_doubt;
        acl_add_undo(a, &s->step, &plan);
        record_close(&(struct request){.type = REQ_SET, .path = s->difference->subject->path, .user = r->hooks->user},
                &plan);
    }
    return g_steal_pointer(&whole.reason);
}

static void apply_acls(struct run *r, enum acl_phase phase)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(r->changes->scope.admin, &write);
    const GPtrArray *steps = r->changes->acls.phases[phase];
    g_autofree char *failure = NULL;
    guint limit = phase == ADD_FIRST_OF_CLUSTER ? G_MAXUINT : phase < REMOVE_ALLOW ? MAX_ENTRIES : FIRST_ENTRIES;
    for (guint next = 0; !failure && next < steps->len && wait_until_ready(r, /* has_waited= */ false);) {
        g_autoptr(GPtrArray) batch = g_ptr_array_new();
        for (guint n = 0; next < steps->len && n < limit; next++) {
            n += ((const struct acl_step *)steps->pdata[next])->entries->len;
            g_ptr_array_add(batch, steps->pdata[next]);
        }
        int64_t sent_ms = monotonic_ms();
        failure = send_acls(r, &a, batch);
        if (limit < MAX_ENTRIES && monotonic_ms() - sent_ms < QUICK_MS)
            limit *= 2;
        end_request(r);
    }
    if (!failure && steps->len > 0 && r->steps_left > 0 && may_continue(r))
        failure = acl_batch_await(&a, steps);
    if (failure)
        complain(r->complaints, NULL, "%s", failure);
}

/* Sends one request for the first topic changes in the queue that have the same action. It puts back those that were
 * not applied, as after a mutation quota error. */
static void send_parts(struct run *r, GQueue *waiting)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(r->changes->scope.admin, &write);
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    g_autoptr(GPtrArray) parts = g_ptr_array_new();
    const enum topic_action action = ((const struct topic_change *)g_queue_peek_head(waiting))->action;
    while (parts->len < MAX_PARTS && waiting->head &&
            ((const struct topic_change *)waiting->head->data)->action == action)
        g_ptr_array_add(parts, g_queue_pop_head(waiting));
    topic_parts_send(&a, parts, r->changes->default_factor, &plan);
    for (guint i = 0, delayed = 0; i < parts->len; i++) {
        struct topic_change *c = parts->pdata[i];
        note_step(r, g_hash_table_lookup(r->changes->by_topic, c->topic), c->is_applied,
                g_hash_table_contains(plan.record->unknown, c->topic));
        if (!c->is_applied)
            g_queue_push_nth(waiting, c, (int)delayed++);
    }
    r->changes->throttled_ms = write.throttled_ms;
    if (plan.type == PLAN_REFUSE && !(plan.err == EAGAIN && write.throttled_ms != 0))
        complain(r->complaints, NULL, "%s", plan.reason);
    else if (plan.type != PLAN_REFUSE && !((const struct topic_change *)parts->pdata[0])->is_applied)
        complain(r->complaints, NULL, "the cluster's response lacks a topic of the request");
    record_close(&(struct request){.type = REQ_SET, .path = "/.state/admin/topics", .user = r->hooks->user}, &plan);
    end_request(r);
}

/* Reports and logs the outcome of one change of a batch, as that of a file operation on `path`. Clears the plan. */
static void end_change(struct run *r, struct difference *d, enum request_type type, const char *path, struct plan *plan)
{
    note_step(r, d, plan->type != PLAN_REFUSE, plan->record && plan->record->in_doubt);
    if (plan->type == PLAN_REFUSE)
        complain(r->complaints, d->subject->label, "%s", plan->reason);
    record_close(&(struct request){.type = type, .path = path, .user = r->hooks->user}, plan);
    plan_clear(plan);
}

static void send_quotas(struct run *r, struct difference *const *quotas, guint n)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(r->changes->scope.admin, &write);
    g_autofree struct alter_config *ops = g_new(struct alter_config, n);
    g_autofree struct plan *plans = g_new0(struct plan, n);
    for (guint i = 0; i < n; i++)
        ops[i] = difference_quota_change(&a.dialect, quotas[i]);
    admin_alter_quotas(&a, ops, NULL, n, plans);
    for (guint i = 0; i < n; i++) {
        end_change(r, quotas[i], REQ_SET, ops[i].path, &plans[i]);
        g_array_unref((GArray *)ops[i].edits);
    }
    end_request(r);
}

/* Sends one request for the first deletions in the queue. It puts back those that the mutation quota has delayed. */
static void send_deletions(struct run *r, GQueue *waiting)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(r->changes->scope.admin, &write);
    g_autoptr(GPtrArray) batch = g_ptr_array_new();
    for (int64_t partitions = 0; waiting->head && batch->len < MAX_BATCH && partitions < MAX_DELETED_PARTITIONS;) {
        partitions += ((const struct topic_deletion *)waiting->head->data)->difference->old->counts.partitions;
        g_ptr_array_add(batch, g_queue_pop_head(waiting));
    }
    g_autofree struct plan *plans = g_new0(struct plan, batch->len);
    deletions_send(&a, batch, plans);
    r->changes->throttled_ms = write.throttled_ms;
    for (guint i = 0, delayed = 0; i < batch->len; i++) {
        struct difference *d = ((struct topic_deletion *)batch->pdata[i])->difference;
        g_autofree char *marker = path_join("/admin/delete_topics", path_name(d->subject->path));
        if (plans[i].type == PLAN_REFUSE && plans[i].err == EAGAIN && write.throttled_ms != 0) {
            g_queue_push_nth(waiting, batch->pdata[i], (int)delayed++);
            plan_clear(&plans[i]);
        } else {
            end_change(r, d, REQ_MKDIR, marker, &plans[i]);
        }
    }
    end_request(r);
}

static void apply_deletions(struct run *r)
{
    const GPtrArray *deletions = r->changes->deletions;
    g_autoptr(GQueue) waiting = g_queue_new();
    for (guint i = 0; i < deletions->len; i++)
        g_queue_push_tail(waiting, deletions->pdata[i]);
    for (guint i = 0; waiting->length > 0 && wait_until_ready(r, i == 0 && r->has_sent); i++)
        send_deletions(r, waiting);
    if (r->steps_left == 0 || !may_continue(r))
        return;
    __attribute__((cleanup(write_end))) struct write_context write;
    const struct admin a = write_begin_step(r->changes->scope.admin, &write);
    g_autofree char *failure = deletions_await(&a, deletions);
    if (failure)
        complain(r->complaints, NULL, "%s", failure);
}

static void report_unapplied(const struct run *r)
{
    guint made = 0, unknown = 0, all = 0;
    for (guint i = 0; i < r->changes->differences->len; i++) {
        const struct difference *d = r->changes->differences->pdata[i];
        all += d->kind != KIND_MANUAL;
        unknown += d->in_doubt;
        if (d->in_doubt)
            complain(r->complaints, d->subject->label, "the outcome is unknown, and the cluster may still apply it");
        else if (d->steps_left > 0)
            complain(r->complaints, d->subject->label, "%s", d->is_begun ? "applied in part" : "not applied");
        else
            made += d->is_begun;
    }
    g_autofree char *count =
            unknown > 0 ? g_strdup_printf("the outcome of %u of %u changes is unknown; %u are known to be applied, and",
                                  unknown, all, made)
                        : g_strdup_printf("%u of %u changes were applied, and", made, all);
    complain(r->complaints, NULL, "%s are on stdout. A new --diff shows the rest", count);
}

enum apply_result changes_apply(
        struct changes *changes, bool has_waited, const struct apply_hooks *hooks, struct complaints *c)
{
    g_autoptr(GPtrArray) completed = g_ptr_array_new();
    const GPtrArray *quotas = changes->quotas;
    struct run r = {.changes = changes, .hooks = hooks, .complaints = c, .completed = completed};
    AUTO_TOPIC_BATCH topics = changes->parts ? topic_parts_batch(changes->parts, TOPIC_GROW) : (struct topic_batch){0};
    for (const GList *l = topics.waiting.head; l; l = l->next)
        count_step(&r, g_hash_table_lookup(changes->by_topic, ((const struct topic_change *)l->data)->topic));
    for (enum acl_phase phase = 0; phase < N_ACL_PHASES; phase++)
        for (guint i = 0; i < changes->acls.phases[phase]->len; i++)
            count_step(&r, ((struct ordered_step *)changes->acls.phases[phase]->pdata[i])->difference);
    for (guint i = 0; i < changes->differences->len; i++) {
        struct difference *d = changes->differences->pdata[i];
        if (d->subject->type == DEFINES_QUOTA || difference_deletes(d))
            count_step(&r, d);
    }

    if (!wait_until_ready(&r, has_waited)) {
        complain(c, NULL, "nothing was changed");
        return r.is_stale ? APPLY_STALE : APPLY_FAILED;
    }
    apply_acls(&r, ADD_DENY);
    apply_acls(&r, ADD_FIRST_OF_CLUSTER);
    apply_acls(&r, ADD_ALLOW);
    for (guint i = 0; topics.waiting.length > 0 && wait_until_ready(&r, i == 0 && r.has_sent); i++)
        send_parts(&r, &topics.waiting);
    for (guint i = 0; i < quotas->len && wait_until_ready(&r, i == 0 && r.has_sent); i += MAX_BATCH)
        send_quotas(&r, (struct difference **)quotas->pdata + i, MIN(quotas->len - i, MAX_BATCH));
    apply_deletions(&r);
    apply_acls(&r, REMOVE_ALLOW);
    apply_acls(&r, REMOVE_DENY);
    if (c->errors == 0)
        check_result(&r);
    if (c->errors == 0)
        return APPLY_DONE;
    report_unapplied(&r);
    return APPLY_FAILED;
}
