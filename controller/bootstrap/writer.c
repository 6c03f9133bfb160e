#include "controller/bootstrap/writer.h"

#include <errno.h>
#include "controller/kafka/dialect.h"

enum {
    VALIDATE_MS = 10000,
    SHOW_MS = 10000,
    /* A broker applies configs and ACLs just after it reports their offset. A later write may also have replaced ours.
     */
    SHOW_CONFIRMED_MS = 1000,
};

struct writer *writer_of(const struct admin *a)
{
    return a->executor->ctx;
}

bool writer_is_kraft(const struct admin *a)
{
    return mirror_exists(a->mirror, DIALECT_KRAFT);
}

int32_t writer_timeout_ms(const struct admin *a)
{
    return (int32_t)MAX(writer_of(a)->deadline_ms - monotonic_ms(), 1);
}

/* ---- sending ---- */

static void refresh(const void *admin)
{
    g_autofree char *why = NULL;
    const struct admin *a = admin;
    a->executor->polled->reread(a, PART_TOPICS, &why);
}

static const void *call(const struct admin *a, int32_t broker, Request *r, int timeout_ms)
{
    const struct writer *w = writer_of(a);
    return request_call(
            r, &(struct route){w->client, a->mirror, broker, w->broker, monotonic_ms() + timeout_ms, refresh, a});
}

void writer_ask(const struct admin *a, int32_t broker, Request *r, int timeout_ms)
{
    r->question.timeout_ms = timeout_ms;
    request_send_to(r, writer_of(a)->client, a->mirror, broker);
}

void writer_refuse(const struct admin *a, struct plan *plan, int err, const char *fmt, ...)
{
    va_list args;
    if (plan->type == PLAN_REFUSE)
        journal_error(writer_of(a)->errors, plan->err, "/", "%s", plan->reason);
    va_start(args, fmt);
    plan_refuse_with(plan, err, g_strdup_vprintf(fmt, args));
    va_end(args);
}

static void fail(const struct admin *a, const Request *r, bool unknown, const char *subject, struct plan *plan)
{
    writer_of(a)->unknown |= unknown;
    writer_refuse(a, plan, r->err, "%s%s%s%s", subject ? subject : "", subject ? ": " : "",
            unknown ? "the outcome is unknown, and the cluster may still apply it: " : "", r->why);
}

const void *writer_send(const struct admin *a, int32_t broker, Request *r, struct plan *plan)
{
    r->question.writes = true;
    if (!call(a, broker, r, writer_timeout_ms(a)))
        fail(a, r, r->question.sent, r->question.sent ? NULL : "not sent", plan);
    return r->response;
}

const void *writer_validate(const struct admin *a, int32_t broker, Request *r, struct plan *plan)
{
    if (!call(a, broker, r, MIN(writer_timeout_ms(a), VALIDATE_MS)))
        fail(a, r, false, "nothing was changed, because it is unknown whether the value is valid", plan);
    return r->response;
}

/* ---- results ---- */

bool writer_result(
        const struct admin *a, Request *r, int error_code, const char *message, const char *subject, struct plan *plan)
{
    int err = request_check(r, error_code, message);
    bool unknown = error_meaning(error_code).effect == EFFECT_UNKNOWN;
    if (unknown && error_code != KERR_UNKNOWN_SERVER_ERROR)
        r->err = ETIMEDOUT;
    else if (unknown && !r->question.writes) /* a validator has thrown an exception */
        r->err = EINVAL;
    if (err != 0)
        fail(a, r, r->question.writes && unknown, subject, plan);
    else
        writer_of(a)->applied |= r->question.writes;
    return err == 0;
}

bool writer_has_results(const struct admin *a, Request *r, int32_t n, int32_t expected, struct plan *plan)
{
    return n >= expected || writer_result(a, r, KERR_UNKNOWN_SERVER_ERROR, "the response lacks results", NULL, plan);
}

bool writer_outwaits_throttle(const struct admin *a, int error_code, int32_t throttle_ms)
{
    throttle_ms = MAX(throttle_ms, 100);
    if (error_code != KERR_THROTTLING_QUOTA_EXCEEDED || throttle_ms > writer_timeout_ms(a) - 2 * MIN_WRITE_MS)
        return false;
    g_usleep((gulong)throttle_ms * 1000);
    return true;
}

/* ---- the end ---- */

/* Kafka has no event for a broker's having applied a change. */
static void await_shown(
        const struct admin *a, const char *path, writer_shows *shows, const void *arg, struct plan *plan)
{
    const struct writer *w = writer_of(a);
    int64_t start = monotonic_ms(), end = MIN(start + SHOW_MS, w->deadline_ms);
    for (gulong pause_us = 500;; pause_us = MIN(pause_us * 2, 200000)) {
        struct reading r = poller_read(w->poller, path, w->deadline_ms);
        g_autofree char *why = r.why;
        if (shows(a->mirror, arg))
            return;
        if (r.confirmed || plan->type == PLAN_REFUSE)
            end = MIN(end, monotonic_ms() + SHOW_CONFIRMED_MS);
        if (r.err == EACCES || monotonic_ms() >= end) {
            if (plan->type != PLAN_REFUSE)
                plan_warn(plan, "the cluster accepted the change, but does not show it: %s",
                        why ? why : "the broker is behind, or another client has changed it again");
            return;
        }
        g_usleep(pause_us);
    }
}

void writer_finish(const struct admin *a, const char *path, writer_shows *shows, const void *arg, struct plan *plan)
{
    const struct writer *w = writer_of(a);
    if (w->applied)
        await_shown(a, path, shows, arg, plan);
    if (plan->type != PLAN_REFUSE)
        return;
    if (w->applied)
        plan_refuse(plan, plan->err, "%s (a part of the change was applied)", plan->reason);
    else if (!w->unknown)
        g_clear_pointer(&plan->undo, g_free);
}
