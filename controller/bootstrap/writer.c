#include "controller/bootstrap/writer.h"

#include <errno.h>
#include "controller/client/address.h"
#include "controller/kafka/dialect.h"

enum {
    MIN_WRITE_MS = 2000, /* a write with less time left would only have an unknown outcome */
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

/* Any KRaft broker forwards to the controller. */
static int32_t resolve(const struct admin *a, int32_t broker)
{
    if (broker != TO_CONTROLLER)
        return broker;
    broker = writer_is_kraft(a) ? writer_of(a)->broker : lookup_controller(a->mirror);
    g_autoptr(GArray) live = lookup_brokers(a->mirror);
    return lookup_is_registered(a->mirror, broker) || live->len == 0 ? broker : g_array_index(live, int32_t, 0);
}

static void send_on(const struct admin *a, int32_t broker, Request *r, enum client_channel channel, int timeout_ms)
{
    struct client *client = writer_of(a)->client;
    g_autofree char *why = NULL;
    r->response = NULL;
    r->question.sent = false;
    if (address_find(client, a->mirror, broker, &r->question, &why) == 0)
        request_send(r, client, channel, timeout_ms);
    else
        request_check(r, KERR_BROKER_NOT_AVAILABLE, why);
}

void writer_ask(const struct admin *a, int32_t broker, Request *r, int timeout_ms)
{
    send_on(a, broker, r, CHANNEL_STATE, timeout_ms);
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
    if (writer_timeout_ms(a) < MIN_WRITE_MS) {
        writer_refuse(
                a, plan, ETIMEDOUT, "%s was not sent: earlier requests used up the timeout", r->question.request->name);
        return NULL;
    }
    r->question.writes = true;
    send_on(a, resolve(a, broker), r, CHANNEL_ADMIN, writer_timeout_ms(a));
    if (!request_wait(r))
        fail(a, r, r->question.sent, r->question.sent ? NULL : "not sent", plan);
    return r->response;
}

const void *writer_validate(const struct admin *a, int32_t broker, Request *r, struct plan *plan)
{
    send_on(a, resolve(a, broker), r, CHANNEL_ADMIN, MIN(writer_timeout_ms(a), VALIDATE_MS));
    if (!request_wait(r))
        fail(a, r, false, "nothing was changed, because it is unknown whether the value is valid", plan);
    return r->response;
}

/* ---- results ---- */

bool writer_result(
        const struct admin *a, Request *r, int error_code, const char *message, const char *subject, struct plan *plan)
{
    int err = request_check(r, error_code, message);
    if (err == EIO && !r->question.writes) /* a validator has thrown an exception */
        r->err = EINVAL;
    if (err != 0)
        fail(a, r, r->question.writes && (err == ETIMEDOUT || err == EIO), subject, plan);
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
