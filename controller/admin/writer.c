#include "controller/admin/writer.h"

#include <string.h>
#include "controller/admin/old_kafka.h"
#include "controller/admin/record.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

enum { VALIDATE_MS = 10000 };

bool writer_refuse_overlong(const char *text, const char *what, struct plan *plan)
{
    size_t len = text ? strlen(text) : 0;
    if (len > MAX_PROTOCOL_STRING)
        plan_refuse(
                plan, EINVAL, "%s has %zu bytes; Kafka's protocol carries at most %d", what, len, MAX_PROTOCOL_STRING);
    return len > MAX_PROTOCOL_STRING;
}

/* Leaves a margin before the write's deadline. In ZooKeeper mode, a broker can miss the metadata update that completes
 * a request. It then reports success only when the request's timeout expires, and the write must still be waiting. */
int32_t writer_timeout_ms(const struct admin *a)
{
    enum { MAX_MARGIN_MS = 2000 };
    int64_t left_ms = query_route(a->write->query, TO_CONTROLLER).deadline_ms - monotonic_ms();
    int64_t margin_ms = MIN(left_ms / 10, MAX_MARGIN_MS);
    return (int32_t)MAX(left_ms - margin_ms, 1);
}

Request *writer_api_versions(const struct admin *a)
{
    g_autoptr(Request) r = api_versions_request();
    query_send_now(a->write->query, query_route(a->write->query, TO_CONTROLLER).forwarder, r, 0);
    const struct ApiVersionsResponse *response = request_wait(r);
    return response && response->ErrorCode == KERR_NONE ? g_steal_pointer(&r) : NULL;
}

static void report_failure(
        const struct admin *a, const Request *r, bool unknown, const char *subject, struct plan *plan)
{
    const char *uncertainty = "";
    if (unknown && r->err == error_meaning(r->error_if_repeated).err) {
        uncertainty = "the outcome is unknown, because either this write or another client has just made the change: ";
        plan->record->contradicted = true;
    } else if (unknown) {
        uncertainty = "the outcome is unknown, and the cluster may still apply it: ";
    }
    bool is_missing = r->err == EOPNOTSUPP && !r->question.sent;
    g_autofree char *why = g_strjoin("; ", r->why, is_missing ? old_kafka_advice(a, r->question.request) : NULL, NULL);
    outcome_failed(a, plan, r->err, "%s%s%s%s", subject ? subject : "", subject ? ": " : "", uncertainty, why);
}

/* Returns whether the error may come from a second delivery of this request, after the first has succeeded. "Marked for
 * deletion" does not count, because it comes from an older topic of that name whose deletion is unfinished. */
static bool may_answer_repetition(const Request *r, const struct result *result)
{
    bool awaits_deletion = result->message && strstr(result->message, "marked for deletion");
    return result->code != KERR_NONE && result->code == r->error_if_repeated && !awaits_deletion;
}

/* Stores the result's error in `r`, and returns true if the change may have been applied despite the error. If such an
 * error is transient, it is stored as ETIMEDOUT. */
static bool take_error(Request *r, const struct result *result)
{
    request_check(r, result->code, result->message);
    bool unknown = error_meaning(result->code).effect == EFFECT_UNKNOWN;
    if (unknown && result->code != KERR_UNKNOWN_SERVER_ERROR)
        r->err = ETIMEDOUT;
    return unknown || may_answer_repetition(r, result);
}

static const struct result incomplete = {.code = KERR_UNKNOWN_SERVER_ERROR, .message = "the response lacks results"};

GArray *writer_call_each(const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names,
        struct plan *const *plans)
{
    const struct route route = query_route(a->write->query, broker);
    r->question.writes = true;
    for (size_t i = 0; i < MAX(n, 1); i++)
        plans[i]->record->sent = true;
    query_forget_facts(a->write->query);
    GArray *results = request_call(r, &route) ? request_results(r) : g_array_new(FALSE, FALSE, sizeof(struct result));
    const struct result *first = results->len > 0 ? &g_array_index(results, struct result, 0) : NULL;
    bool of_whole = first && !first->item;
    if (r->response && !of_whole && results->len >= n)
        return results;
    bool unknown = r->response ? take_error(r, of_whole ? first : &incomplete) : r->question.sent;
    for (size_t i = 0; unknown && i < n; i++)
        outcome_unknown(plans[i], names ? names[i] : NULL);
    for (size_t i = 0; i < MAX(n, 1); i++)
        if (i == 0 || plans[i] != plans[i - 1])
            report_failure(a, r, unknown, r->question.sent || r->response ? NULL : "not sent", plans[i]);
    return g_array_set_size(results, 0);
}

GArray *writer_call(
        const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names, struct plan *plan)
{
    g_autofree struct plan **plans = g_new(struct plan *, MAX(n, 1));
    for (size_t i = 0; i < MAX(n, 1); i++)
        plans[i] = plan;
    return writer_call_each(a, broker, r, n, names, plans);
}

bool writer_result(const struct admin *a, Request *r, const struct result *result, const char *name, struct plan *plan)
{
    result = result ? result : &incomplete;
    bool unknown = take_error(r, result);
    const char *hint = error_meaning(result->code).hint;
    if (unknown)
        outcome_unknown(plan, name);
    if (r->err != 0)
        report_failure(a, r, unknown, name, plan);
    else if (result->code == KERR_NONE)
        outcome_done(plan, name);
    else if (hint)
        journal_error(a->errors, 0, REASSIGN_PARTITIONS, "%s: %s", name, hint);
    return r->err == 0;
}

static char *result_name(const struct result *result)
{
    return result->partition >= 0 ? partition_name(result->topic, result->partition) : g_strdup(result->topic);
}

static void report_failures_with_code(const struct admin *a, Request *r, const GArray *results,
        const struct result *first, const struct error_advice *advice, struct plan *plan)
{
    enum { MAX_NAMED = 10 };
    bool unknown = take_error(r, first);
    g_autoptr(GString) subject = g_string_new(NULL);
    guint n = 0;
    for (const struct result *result = first; result < &g_array_index(results, struct result, results->len); result++) {
        g_autofree char *name = result->code == first->code ? result_name(result) : NULL;
        if (unknown && result->code == first->code)
            outcome_unknown(plan, name);
        if (name && n++ < MAX_NAMED)
            g_string_append_printf(subject, "%s%s", n > 1 ? ", " : "", name);
    }
    if (n > MAX_NAMED)
        g_string_append_printf(subject, " and %u more", n - MAX_NAMED);
    while (advice->text && advice->code != first->code)
        advice++;
    g_autofree char *why = r->why;
    r->why = g_strconcat(why, advice->text ? ": " : NULL, advice->text, NULL);
    report_failure(a, r, unknown, n == 1 ? subject->str : NULL, plan);
    if (n > 1) /* A list comes last, so that it does not push the reason out of sight. */
        plan_refuse(plan, plan->err, "%s (for %s)", plan->reason, subject->str);
}

void writer_results(
        const struct admin *a, Request *r, const GArray *results, const struct error_advice *advice, struct plan *plan)
{
    g_autoptr(GHashTable) codes = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < results->len; i++) {
        const struct result *result = &g_array_index(results, struct result, i);
        g_autofree char *name = result_name(result);
        if (result->code == KERR_NONE)
            outcome_done(plan, name);
        else if (g_hash_table_add(codes, GINT_TO_POINTER(result->code)))
            report_failures_with_code(a, r, results, result, advice, plan);
    }
}

void writer_send(
        const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names, struct plan *plan)
{
    g_autoptr(GArray) results = writer_call(a, broker, r, n, names, plan);
    for (guint i = 0; i < results->len; i++) {
        const struct result *result = &g_array_index(results, struct result, i);
        g_autofree char *name = result->partition >= 0 ? partition_name(result->topic, result->partition) : NULL;
        writer_result(a, r, result, name, plan);
    }
}

/* The throttle time can be 0 although items were refused. If all were, request_call() has repeated the request until
 * its deadline, so only a throttle time is a reason to wait longer. */
bool writer_note_throttle(const struct admin *a, const Request *r, const GArray *results)
{
    enum { MIN_PAUSE_MS = 100 };
    guint refused = 0;
    for (guint i = 0; i < results->len; i++)
        refused += g_array_index(results, struct result, i).code == KERR_THROTTLING_QUOTA_EXCEEDED;
    int32_t ms = MAX(request_throttle_ms(r), refused > 0 && refused < results->len ? MIN_PAUSE_MS : 0);
    if (ms > 0)
        a->write->throttled_ms = monotonic_ms() + ms;
    return refused > 0;
}

bool writer_outwait_quota(const struct admin *a, const Request *r, const GArray *results)
{
    if (!writer_note_throttle(a, r, results))
        return false;
    int64_t deadline_ms = query_route(a->write->query, TO_CONTROLLER).deadline_ms;
    return a->write->is_step ? a->write->throttled_ms != 0 : request_outwait_throttle(r, deadline_ms);
}

bool writer_suspects_deletion(const struct admin *a, const struct result *result)
{
    if (result->code != KERR_TOPIC_ALREADY_EXISTS || !result->topic)
        return false;
    return admin_kind(a).polled && !admin_is_kraft(a) && !lookup_topic_is_taken(a->mirror, result->topic);
}

bool writer_outwait_deletion(const struct admin *a, const Request *r)
{
    enum { MAX_PAUSES = 30, PAUSE_US = 100000 };
    if (!r->response || a->write->deletion_pauses == MAX_PAUSES)
        return false;
    g_autoptr(GArray) results = request_results(r);
    for (guint i = 0; i < results->len; i++) {
        if (writer_suspects_deletion(a, &g_array_index(results, struct result, i))) {
            a->write->deletion_pauses++;
            g_usleep(PAUSE_US);
            return true;
        }
    }
    return false;
}

bool writer_end_validation(const struct admin *a, Request *r, const struct route *route)
{
    bool has_response = request_end_call(r, route);
    while (has_response && writer_outwait_deletion(a, r))
        has_response = request_call(r, route);
    return has_response;
}

struct route writer_validation_route(const struct admin *a, int32_t broker)
{
    struct route route = query_route(a->write->query, broker);
    route.deadline_ms = MIN(route.deadline_ms, monotonic_ms() + VALIDATE_MS);
    return route;
}

void writer_refuse_unvalidated(const struct admin *a, const Request *r, struct plan *plan)
{
    report_failure(a, r, false, "nothing was changed, because it is unknown whether the value is valid", plan);
}

void writer_judge_validation(const struct admin *a, Request *r, const struct result *result, struct plan *plan)
{
    take_error(r, result ? result : &incomplete);
    if (r->err == EIO) /* a validator has thrown an exception */
        r->err = EINVAL;
    if (r->err != 0)
        report_failure(a, r, false, NULL, plan);
}

/* Adds a warning to the plan and to the preview. --diff and --apply show neither here, so they print it. */
static void warn_of_skipped(const struct admin *a, const char *text, struct plan *plan)
{
    if (a->write->is_step)
        journal_error(a->errors, 0, "/", "%s", text);
    else if (a->write->review)
        review_keep_warnings(a->write->review, text);
    plan_warn(plan, "%s", text);
}

/* This is only a warning, because KRaft also places replicas on fenced brokers, which early KRaft does not list. */
static void warn_of_missing_brokers(const struct admin *a, const struct CreateTopicsRequest *body, struct plan *plan)
{
    enum { MAX_NAMES = 10 };
    g_autoptr(GArray) running = lookup_brokers(a->mirror);
    g_autoptr(GPtrArray) topics = g_ptr_array_new();
    WIRE_FOREACH (t, body->Topics)
        if (t->ReplicationFactor > (int)running->len)
            g_ptr_array_add(topics, (char *)t->Name);
    if (topics->len == 0)
        return;
    g_autofree char *names = text_list(topics, MAX_NAMES);
    g_autofree char *text = g_strdup_printf("the replication factor of %s is above the number of running brokers (%u), "
                                            "so Kafka refuses it unless enough others are registered",
            names, running->len);
    warn_of_skipped(a, text, plan);
}

bool writer_skipped_validation(const struct admin *a, const Request *r, struct plan *plan)
{
    if (r->question.err != ECANCELED)
        return false;
    g_autofree char *text = g_strconcat("Kafka has not validated the new topics or partitions, because ", r->why, NULL);
    if (!a->write->is_step || !a->write->has_skipped_validation)
        warn_of_skipped(a, text, plan);
    a->write->has_skipped_validation = true;
    if (r->question.request == &CreateTopicsRequest_message)
        warn_of_missing_brokers(a, r->body, plan);
    return true;
}

/* Only a new topic needs a check, because the operations have already compared new partitions with the tree. */
void writer_check_skipped(const struct admin *a, const Request *r, size_t index, struct plan *plan)
{
    if (r->question.request != &CreateTopicsRequest_message)
        return;
    const char *name = ((struct CreateTopicsRequest *)r->body)->Topics.items[index].Name;
    if (lookup_topic_is_taken(a->mirror, name))
        plan_refuse(plan, EEXIST, "topic %s already exists", name);
}

void writer_validate(const struct admin *a, int32_t broker, Request *r, struct plan *plan)
{
    const struct route route = writer_validation_route(a, broker);
    request_begin_call(r, &route);
    g_autoptr(GArray) results = writer_end_validation(a, r, &route) ? request_results(r) : NULL;
    if (writer_skipped_validation(a, r, plan))
        writer_check_skipped(a, r, 0, plan);
    else if (!results)
        writer_refuse_unvalidated(a, r, plan);
    else
        writer_judge_validation(a, r, results->len > 0 ? &g_array_index(results, struct result, 0) : NULL, plan);
}
