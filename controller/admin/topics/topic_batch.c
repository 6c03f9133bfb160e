#include "controller/admin/topics/topic_batch.h"

#include "controller/admin/configs/config_requests.h"
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/configs/unshown_keys.h"
#include "controller/remote/bootstrap/reader.h"
#include "fs/base/text.h"

/* ---- building requests ---- */

int32_t topic_batch_default_factor(const struct admin *a, const struct topic_batch *b, struct plan *plan)
{
    for (const GList *l = b->waiting.head; l; l = l->next) {
        const struct topic_change *c = l->data;
        if (c->action == TOPIC_CREATE && ((const struct creation *)c->state)->op->replication_factor == 0)
            return topic_default_factor(a, plan);
    }
    return 0;
}

/* Each key takes one metadata record. With eligible leader replicas, min.insync.replicas takes a second one. */
static int64_t count_key_records(const GPtrArray *keys)
{
    return keys->len + g_ptr_array_find_with_equal_func((GPtrArray *)keys, MIN_ISR, g_str_equal, NULL);
}

/* KRaft needs a metadata record for each new topic, each new partition and each changed key. */
static int64_t count_records(const struct admin *a, const struct topic_change *c)
{
    if (c->action == TOPIC_GROW) {
        const struct add_partitions *op = c->state;
        return op->count - (int64_t)topic_count_partitions(a->mirror, c->topic);
    }
    if (c->action == TOPIC_CONFIGURE) {
        const struct entity_update *u = c->state;
        g_autoptr(GPtrArray) changed = config_changed_keys(u->before, u->after);
        return count_key_records(changed);
    }
    const struct creation *creation = c->state;
    g_autoptr(GPtrArray) keys = text_sorted_keys(creation->config.after);
    return 1 + (int64_t)creation->op->partitions + count_key_records(keys);
}

static Request *creation_request(const struct admin *a, const GPtrArray *changes, int32_t default_factor, bool apply)
{
    Request *r = request_new(&CreateTopicsRequest_message, VALIDATE_VERSION);
    struct CreateTopicsRequest *body = r->body;
    for (guint i = 0; i < changes->len; i++) {
        const struct creation *c = ((const struct topic_change *)changes->pdata[i])->state;
        struct create_topic op = *c->op;
        op.replication_factor = op.replication_factor ?: default_factor;
        if (op.replication_factor == 0)
            r->question.min_version = DEFAULT_FACTOR_VERSION;
        topic_add_to_request(r, &op, NULL, c->config.after);
    }
    body->timeoutMs = writer_timeout_ms(a);
    body->validateOnly = !apply;
    r->error_if_repeated = apply ? KERR_TOPIC_ALREADY_EXISTS : KERR_NONE;
    return r;
}

static Request *config_request(const GPtrArray *changes, bool apply)
{
    Request *r = request_new(&IncrementalAlterConfigsRequest_message, 0);
    for (guint i = 0; i < changes->len; i++) {
        const struct entity_update *u = ((const struct topic_change *)changes->pdata[i])->state;
        g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
        proposal_add_configs(r, &(struct proposal){&u->entity, keys, u->after, apply});
    }
    return r;
}

static Request *growth_request(const struct admin *a, const GPtrArray *changes, bool apply)
{
    Request *r = partitions_request(a, apply);
    for (guint i = 0; i < changes->len; i++) {
        const struct add_partitions *op = ((const struct topic_change *)changes->pdata[i])->state;
        partitions_add_to_request(r, op->topic, op->count);
    }
    return r;
}

/* Moves as many waiting changes as fit in one request to `taken`, and returns that request. */
static Request *take_request(const struct admin *a, struct topic_batch *b, bool validate_only, GPtrArray *taken)
{
    const enum topic_action action = ((const struct topic_change *)g_queue_peek_head(&b->waiting))->action;
    int64_t records = 0;
    for (const struct topic_change *c; (c = g_queue_peek_head(&b->waiting)) && c->action == action;) {
        records += count_records(a, c);
        if (records > KRAFT_MAX_PARTITIONS && taken->len > 0)
            break;
        g_ptr_array_add(taken, g_queue_pop_head(&b->waiting));
    }
    if (action == TOPIC_CREATE)
        return creation_request(a, taken, b->default_factor, !validate_only);
    return action == TOPIC_CONFIGURE ? config_request(taken, !validate_only) : growth_request(a, taken, !validate_only);
}

static GHashTable *results_by_topic(const GArray *results)
{
    GHashTable *by_topic = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < results->len; i++) {
        struct result *result = &g_array_index(results, struct result, i);
        if (result->topic)
            g_hash_table_insert(by_topic, (char *)result->topic, result);
    }
    return by_topic;
}

/* ---- the controller mutation quota ---- */

bool topic_batch_failed_for_quota(const struct admin *a, const struct plan *plan)
{
    if (plan->type != PLAN_REFUSE || !admin_kind(a).polled)
        return false;
    return plan->err == EAGAIN || (plan->err == ETIMEDOUT && a->write->throttled_ms != 0);
}

/* ---- validating ---- */

static void report_verdicts(const struct admin *a, Request *r, const GPtrArray *changes, topic_verdict *take)
{
    g_autoptr(GArray) results = request_results(r);
    writer_note_throttle(a, r, results);
    g_autoptr(GHashTable) by_topic = results_by_topic(results);
    for (guint i = 0; i < changes->len; i++) {
        struct topic_change *c = changes->pdata[i];
        __attribute__((cleanup(plan_clear))) struct plan verdict = {.type = PLAN_TXN};
        const struct result *result = g_hash_table_lookup(by_topic, c->topic);
        /* Report no result for a throttled validation, because it does not tell whether the change is valid. */
        if (result && result->code == KERR_THROTTLING_QUOTA_EXCEEDED)
            continue;
        writer_judge_validation(a, r, result, &verdict);
        take(c, &verdict);
    }
}

static void report_own_verdicts(const struct admin *a, const Request *r, const GPtrArray *changes, topic_verdict *take)
{
    for (guint i = 0; i < changes->len; i++) {
        __attribute__((cleanup(plan_clear))) struct plan verdict = {.type = PLAN_TXN};
        writer_check_skipped(a, r, i, &verdict);
        take(changes->pdata[i], &verdict);
    }
}

static void validate_together(
        const struct admin *a, struct topic_batch *b, guint max_requests, topic_verdict *take, struct plan *plan)
{
    g_autoptr(GPtrArray) requests = request_list_new();
    g_autoptr(GPtrArray) changes = g_ptr_array_new_with_free_func((GDestroyNotify)g_ptr_array_unref);
    const struct route route = writer_validation_route(a, TO_CONTROLLER);
    for (guint i = 0; i < max_requests && b->waiting.length > 0; i++) {
        g_ptr_array_add(changes, g_ptr_array_new());
        g_ptr_array_add(requests, take_request(a, b, /* validate_only= */ true, changes->pdata[i]));
        request_begin_call(requests->pdata[i], &route);
    }
    for (guint i = 0; i < requests->len; i++) {
        if (writer_end_validation(a, requests->pdata[i], &route))
            report_verdicts(a, requests->pdata[i], changes->pdata[i], take);
        else if (plan->type == PLAN_TXN && writer_skipped_validation(a, requests->pdata[i], plan))
            report_own_verdicts(a, requests->pdata[i], changes->pdata[i], take);
        else if (plan->type == PLAN_TXN)
            writer_refuse_unvalidated(a, requests->pdata[i], plan);
    }
}

void topic_batch_validate_next(const struct admin *a, struct topic_batch *b, topic_verdict *take, struct plan *plan)
{
    validate_together(a, b, 1, take, plan);
}

/* Sends up to N_TOPIC_ACTIONS requests in one round trip, because validations do not depend on each other. */
void topic_batch_validate(const struct admin *a, struct topic_batch *b, topic_verdict *take, struct plan *plan)
{
    while (b->waiting.length > 0 && plan->type == PLAN_TXN)
        validate_together(a, b, N_TOPIC_ACTIONS, take, plan);
}

/* ---- waiting for the tree ---- */

struct awaited {
    const struct admin *admin;
    GQueue *changes;     /* those that the tree does not show yet */
    GHashTable *unshown; /* the config keys that the cluster accepts but never shows, which are not waited for */
    struct plan *plan;
};

static bool shows_change(const struct awaited *w, const struct topic_change *c)
{
    if (c->action == TOPIC_CONFIGURE)
        return config_is_shown(w->admin, c->state, w->unshown, w->plan);
    guint partitions = topic_count_partitions(w->admin->mirror, c->topic);
    if (c->action == TOPIC_GROW)
        return partitions >= (guint)((const struct add_partitions *)c->state)->count;
    if (partitions > 0)
        find_unshown_keys(w->admin, &((const struct creation *)c->state)->config, w->unshown, w->plan);
    return partitions > 0;
}

static bool shows_all(struct mirror *m, const void *awaited)
{
    const struct awaited *w = awaited;
    while (w->changes->head && shows_change(w, w->changes->head->data))
        g_queue_pop_head(w->changes);
    return w->changes->length == 0;
}

static void await_applied(const struct admin *a, const GList *all, bool of_configs, struct plan *plan)
{
    g_autoptr(GQueue) changes = g_queue_new();
    g_autoptr(GHashTable) unshown = text_set_new();
    g_autoptr(GPtrArray) topics = g_ptr_array_new_with_free_func(g_free);
    for (const GList *l = all; l; l = l->next) {
        struct topic_change *c = l->data;
        if (c->is_applied && (c->action == TOPIC_CONFIGURE) == of_configs) {
            g_queue_push_tail(changes, c);
            g_ptr_array_add(topics, g_strdup(c->topic));
        }
    }
    if (topics->len > 0)
        admin_await_topics(a, of_configs ? PART_TOPIC_CONFIGS : PART_TOPICS, topics, shows_all,
                &(struct awaited){a, changes, unshown, plan}, plan);
}

/* ---- sending ---- */

/* Moves the topics that the controller mutation quota or an unfinished deletion has delayed from `results` back into
 * `waiting`. It first waits for the delay to end, and leaves them in `results` if the deadline does not allow that.
 * Under --apply (`is_step`), the caller waits for the quota instead. */
static void requeue_delayed(
        const struct admin *a, const Request *r, GArray *results, const GPtrArray *taken, GQueue *waiting)
{
    g_autoptr(GHashTable) delayed = g_hash_table_new(g_str_hash, g_str_equal);
    bool repeats_throttled = writer_outwait_quota(a, r, results);
    bool repeats_deleted = writer_outwait_deletion(a, r);
    for (guint i = results->len; i-- > 0;) {
        const struct result *result = &g_array_index(results, struct result, i);
        if ((repeats_throttled && result->code == KERR_THROTTLING_QUOTA_EXCEEDED) ||
                (repeats_deleted && writer_suspects_deletion(a, result))) {
            g_hash_table_add(delayed, (char *)result->topic);
            g_array_remove_index_fast(results, i);
        }
    }
    for (guint i = taken->len; i-- > 0;)
        if (g_hash_table_contains(delayed, ((const struct topic_change *)taken->pdata[i])->topic))
            g_queue_push_head(waiting, taken->pdata[i]);
}

static void send_next(const struct admin *a, struct topic_batch *b, struct plan *plan)
{
    static const char *const permissions[] = {
            [TOPIC_CREATE] = "this user needs the Create permission on the topic or the cluster",
            [TOPIC_CONFIGURE] = "this user needs the AlterConfigs permission on the topic",
            [TOPIC_GROW] = "this user needs the Alter permission on the topic"};
    const struct topic_change *first = g_queue_peek_head(&b->waiting);
    const struct error_advice advice[] = {{KERR_TOPIC_AUTHORIZATION_FAILED, permissions[first->action]}, {0, NULL}};
    g_autoptr(GPtrArray) taken = g_ptr_array_new(), names = g_ptr_array_new();
    g_autoptr(Request) r = take_request(a, b, /* validate_only= */ false, taken);
    for (guint i = 0; i < taken->len; i++)
        g_ptr_array_add(names, (char *)((const struct topic_change *)taken->pdata[i])->topic);
    g_autoptr(GArray) results = writer_call(a, TO_CONTROLLER, r, names->len, (const char *const *)names->pdata, plan);
    requeue_delayed(a, r, results, taken, &b->waiting);
    g_autoptr(GHashTable) by_topic = results_by_topic(results);
    for (guint i = 0; i < taken->len; i++) {
        struct topic_change *c = taken->pdata[i];
        const struct result *result = g_hash_table_lookup(by_topic, c->topic);
        c->is_applied = result && result->code == KERR_NONE;
    }
    writer_results(a, r, results, advice, plan);
    if (a->write->is_step && a->write->throttled_ms != 0 && b->waiting.length > 0 && plan->type == PLAN_TXN)
        plan_refuse(plan, EAGAIN, "the controller mutation quota is exceeded");
}

void topic_batch_send(const struct admin *a, struct topic_batch *b, struct plan *plan)
{
    g_autoptr(GList) all = g_list_copy(b->waiting.head);
    while (b->waiting.length > 0 && plan->type == PLAN_TXN)
        send_next(a, b, plan);
    await_applied(a, all, /* of_configs= */ false, plan);
    await_applied(a, all, /* of_configs= */ true, plan);
}
