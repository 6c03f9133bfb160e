#include "controller/remote/client/peer.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/auto_creation.h"
#include "controller/remote/client/handshakes.h"
#include "controller/remote/client/node_check.h"
#include "controller/remote/client/peer_core.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/clock.h"
#include "fs/base/time_limit.h"

/* Kafka itself closes a connection after ten minutes. */
#define IDLE_MS 30000
/* How long after the last question a silent broker is still tried. */
#define WATCH_MS 60000
/* How long a response shows that its connection is open. */
#define RECENT_MS 1000
/* Some servers close the connection at a request that they do not serve. After so many tries, they are believed. */
#define MAX_CUT_CHECKS 3

/* ---- sending ---- */

static void send_request(struct peer *p, const struct wire_message *request, int version, const void *body,
        struct client_question *question)
{
    struct sent *s = g_new0(struct sent, 1);
    s->header = (struct request_header){.key = request->number,
            .version = (int16_t)version,
            .correlation_id = ++p->correlation_id,
            .client_id = p->context->client_id,
            .request = request,
            .response = wire_find(&kafka_responses, request->number)};
    s->question = question;
    s->remote_reads = question ? question->remote_reads : 0;
    s->sent_us = g_get_monotonic_time();
    g_queue_push_tail(&p->sent, s);
    guint start = p->out->len;
    wire_write_int(p->out, 0, 4);
    request_header_write(&s->header, p->out);
    wire_encode(request, version, body, p->out);
    uint32_t len = GUINT32_TO_BE(p->out->len - start - 4);
    memcpy(p->out->data + start, &len, sizeof len);
    if (p->sent.length == 1)
        p->heard_ms = monotonic_ms();
}

void peer_continue_greeting(struct peer *p)
{
    const struct greeting *g = &p->greeting;
    p->phase = g->request ? PHASE_GREETING : PHASE_OPEN;
    if (g->request) {
        send_request(p, g->request, g->version, g->body, NULL);
        return;
    }
    g_clear_pointer(&p->silent, g_free);
    g_hash_table_add(p->context->greeted, peer_address(p));
    p->context->has_greeted = true;
    peer_context_note_login(p->context, p->stream, g->token);
}

static bool needs_node_check(const struct peer *p, const struct client_question *q)
{
    const struct node_check *check = &p->greeting.node;
    return q->names_node && (!check->begun || check->expected != q->node);
}

static void check_node(struct peer *p, int32_t node)
{
    if (p->cut_checks < MAX_CUT_CHECKS)
        node_check_begin(&p->greeting, node);
    else
        p->greeting.node = (struct node_check){.begun = true, .expected = node};
    peer_continue_greeting(p);
}

/* Early KRaft controllers carry out these two requests in spite of ValidateOnly (KAFKA-13324, KAFKA-13861). They do
 * honour the flag for configs and quotas. */
static bool validates_topics_or_partitions(const struct client_question *q)
{
    if (q->request == &CreateTopicsRequest_message)
        return ((const struct CreateTopicsRequest *)q->body)->validateOnly;
    if (q->request == &CreatePartitionsRequest_message)
        return ((const struct CreatePartitionsRequest *)q->body)->ValidateOnly;
    return false;
}

static void send_question(struct peer *p, struct client_question *q)
{
    const char *cluster = p->greeting.cluster_id;
    int version = greeting_version(&p->greeting, q->request, q->min_version);
    if (q->max_version > 0 && version > q->max_version)
        version = MAX(q->max_version, p->greeting.versions[q->request->number].first);
    g_autofree char *why = NULL;
    if (q->names_node && p->phase == PHASE_OPEN)
        p->cut_checks = 0;
    if (q->cluster && cluster && strcmp(q->cluster, cluster) != 0) {
        why = g_strdup_printf(
                "%s:%s: the broker belongs to another cluster (%s, not %s)", p->host, p->port, cluster, q->cluster);
        question_fail(q, ETIMEDOUT, why);
    } else if (q->names_node && p->greeting.node.wrong) {
        g_autofree char *who = node_check_describe(&p->greeting.node);
        why = g_strdup_printf("%s:%s: %s", p->host, p->port, who);
        peer_context_report(p->context, why);
        question_fail(q, ETIMEDOUT, why);
    } else if (version < 0) {
        why = g_strdup_printf(
                "%s:%s: the broker supports no version of %s that kafkafs can use", p->host, p->port, q->request->name);
        question_fail(q, EOPNOTSUPP, why);
    } else if (p->greeting.may_ignore_validate_only && validates_topics_or_partitions(q)) {
        question_fail(q, ECANCELED, "KRaft before metadata.version 3.3 can ignore ValidateOnly");
    } else {
        const void *body = auto_creation_request(p->context, q);
        if (q->asks_for_all && q->limit_ms > 0 && !client_question_has_deadline(q))
            q->limit_ms = timeouts_response_ms(&p->context->timeouts, CLIENT_LARGE_RESPONSE);
        if (!q->sent)
            q->left_ms = q->limit_ms;
        if (q->limit_ms > 0 && !client_question_has_deadline(q))
            q->deadline_ms = monotonic_ms() + q->left_ms;
        q->sent = true;
        q->version = version;
        q->connection = p->connection;
        send_request(p, q->request, version, body, q);
    }
}

static void send_early(struct peer *p, struct client_question *q)
{
    struct greeting check;
    if (early_prepare(&p->early, &p->greeting, q, &check))
        send_request(p, check.request, check.version, check.body, NULL);
    send_question(p, q);
}

static bool is_cut_off(const struct client_question *q)
{
    return q->cutoff_ms != 0 && monotonic_ms() >= q->cutoff_ms;
}

static bool is_late(const struct client_question *q)
{
    return q->deadline_ms != 0 && monotonic_ms() >= q->deadline_ms;
}

static bool can_send(const struct peer *p, const struct client_question *q)
{
    if (!q || p->err != 0 || is_late(q) || is_cut_off(q) || monotonic_ms() < p->throttled_ms)
        return false;
    if (!remote_reads_fit(p, q))
        return false;
    if (p->phase != PHASE_OPEN)
        return p->phase == PHASE_GREETING && !p->sends_singly && (!p->used || p->early.begun) &&
               !peer_session_is_ending(p) && early_admits(&p->early, &p->greeting, q);
    /* A write is not queued behind a request that may hang: the broker could apply it long after its timeout. */
    return p->sent.length == 0 || !(q->writes || p->sends_singly || peer_session_is_ending(p));
}

static void send_waiting(struct peer *p)
{
    for (const struct client_question *q; can_send(p, q = g_queue_peek_head(&p->waiting));) {
        if (p->phase != PHASE_OPEN) {
            send_early(p, g_queue_pop_head(&p->waiting));
        } else if (p->sent.length == 0 && peer_session_is_ending(p)) {
            peer_give_up(p, ECONNRESET,
                    "the SASL session expires right after the login: check the token's lifetime and the broker's "
                    "connections.max.reauth.ms");
        } else if (needs_node_check(p, q)) {
            check_node(p, q->node);
            early_follow_check(&p->early, &p->greeting, q);
        } else if (q->writes && !p->confirmed) {
            /* The broker may have closed the connection. Find out with a request that can be repeated. */
            p->used = p->confirmed = true;
            greeting_ask_cluster(&p->greeting);
            peer_continue_greeting(p);
        } else {
            send_question(p, g_queue_pop_head(&p->waiting));
        }
    }
}

/* ---- the course of things ---- */

/* A tunnel accepts the connection, and closes it if the broker is down. Once the settings have worked with any broker,
 * that is the likely cause. */
static void give_up_closed(struct peer *p, int err, const char *guess)
{
    if (g_hash_table_size(p->context->greeted) > 0)
        peer_give_up(
                p, err, "the connection was closed at once: the broker may be down behind a tunnel or load balancer");
    else
        peer_give_up(p, err, "%s. Behind a tunnel, the broker may also be down", guess);
}

static void transfer(struct peer *p)
{
    g_autofree char *read_why = NULL, *write_why = NULL;
    int got = 1, put = 0;
    while (got == 1) {
        if (put == 0)
            send_waiting(p);
        if (p->err != 0)
            return;
        if (put == 0)
            put = stream_write(p->stream, p->out, &write_why);
        if (p->in->len == 0)
            p->first_byte_us = g_get_monotonic_time();
        /* also after a failed write: a response or a TLS alert may have come first */
        if ((got = stream_read(p->stream, p->in, &read_why)) == 1) {
            p->heard_ms = monotonic_ms();
            peer_take_messages(p);
        }
    }
    if (got >= 0 && put >= 0)
        return;
    const struct greeting *g = &p->greeting;
    if (read_why || write_why)
        peer_give_up(p, ECONNRESET, "%s", read_why ? read_why : write_why);
    else if (p->phase != PHASE_GREETING || p->used)
        peer_give_up(p, ECONNRESET, "the broker closed the connection");
    else if (g->request == &ApiVersionsRequest_message && !g->node.running && !p->context->security.tls)
        give_up_closed(p, ECONNRESET, greeting_why_closed(g));
    else
        peer_give_up(p, ECONNRESET, "%s", greeting_why_closed(g));
}

/* The token comes first, so that a slow command does not keep the broker waiting in the middle of a login. */
static void begin(struct peer *p)
{
    int rc = p->context->security.tokens ? token_get(p->context->security.tokens, &p->greeting.token, &p->why) : 1;
    p->old_token = p->greeting.token && p->phase == PHASE_CLOSED;
    p->heard_ms = monotonic_ms();
    p->phase = rc == 1 ? PHASE_CONNECTING : PHASE_TOKEN;
    if (rc == 1)
        p->stream = stream_open(p->host, p->port, p->context->security.tls, p->context->detour);
    else
        p->err = -rc;
}

static void continue_connecting(struct peer *p)
{
    g_autofree char *why = NULL;
    enum stream_stage before = stream_stage(p->stream);
    int rc = stream_connect(p->stream, &why);
    if (rc == 0 && stream_stage(p->stream) != before)
        p->heard_ms = monotonic_ms();
    if (rc != 0)
        handshakes_note(p->context, p->host, p->port, p->stream);
    if (rc == 1) {
        p->connection = ++p->context->connections;
        greeting_begin(&p->greeting);
        peer_continue_greeting(p);
    } else if (rc < 0 && why) {
        peer_give_up(p, ETIMEDOUT, "cannot connect: %s", why);
    } else if (rc < 0) {
        why = g_strdup_printf("the listener closed the TLS handshake; if it does not use TLS, set security.protocol=%s",
                p->context->security.mechanism ? "SASL_PLAINTEXT" : "PLAINTEXT");
        give_up_closed(p, ETIMEDOUT, why);
    }
}

static void give_up_silent(struct peer *p)
{
    if (p->phase != PHASE_CONNECTING)
        peer_give_up(p, ETIMEDOUT, "the broker does not respond");
    else if (stream_why_stalled(p->stream))
        peer_give_up(p, ETIMEDOUT, "cannot connect: %s", stream_why_stalled(p->stream));
    else if (stream_stage(p->stream) == STREAM_CONNECTED)
        peer_give_up(p, ETIMEDOUT, "the broker does not respond to the TLS handshake");
    else
        peer_give_up(p, ETIMEDOUT,
                "cannot connect: timed out; the host is down or unreachable, or a firewall blocks the port");
}

static bool is_waited_for(const struct peer *p)
{
    return p->phase != PHASE_CLOSED && (p->phase != PHASE_OPEN || p->sent.length > 0);
}

/* A broker responds in order, so the oldest request decides. */
static int timeout_ms(const struct peer *p)
{
    const struct sent *s = p->sent.head ? p->sent.head->data : NULL;
    if (s && s->question && s->question->limit_ms > 0)
        return INT_MAX; /* expire() ends the wait */
    if (s && s->question && s->question->writes)
        return CLIENT_WRITE_MS;
    enum wait wait = stream_stage(p->stream) == STREAM_LOOKUP ? WAIT_LOOKUP : WAIT_CONNECTION;
    int ms = timeouts_silence_ms(
            &p->context->timeouts, p->phase > PHASE_CONNECTING ? greeting_wait(&p->greeting) : wait);
    /* With a time limit, the addresses of a name share the time of two, so that the last one is tried too. */
    if (time_limit_ms() != 0 && peer_can_move_on(p))
        return ms / stream_count_addresses(p->stream) * 2;
    return ms;
}

/* When the connection counts as silent, or as idle. */
static int64_t quiet_until(const struct peer *p)
{
    return MAX(p->heard_ms, p->throttled_ms) + (is_waited_for(p) ? timeout_ms(p) : IDLE_MS);
}

/* True: it cannot be answered in time, and has failed. */
static bool time_out(const struct peer *p, struct client_question *q)
{
    int64_t pause_ms = p->throttled_ms - monotonic_ms();
    g_autofree char *why = NULL;
    if (is_cut_off(q) && time_limit_has_passed()) {
        why = g_strdup_printf("%s:%s: no response came within the time limit", p->host, p->port);
        question_fail(q, ETIME, why);
    } else if (is_cut_off(q)) {
        why = g_strdup_printf(
                "%s:%s: no response to %s came within the time of this write", p->host, p->port, q->request->name);
        question_fail(q, ETIMEDOUT, why);
    } else if (is_late(q)) {
        p->context->timed_out = true;
        why = g_strdup_printf("%s:%s: %s %s within %g s", p->host, p->port, q->request->name,
                q->sent ? "got no response" : "could not be sent", q->limit_ms / 1000.0);
        question_fail(q, ETIMEDOUT, why);
    } else if (pause_ms > CLIENT_THROTTLE_MS || (q->deadline_ms != 0 && q->deadline_ms <= p->throttled_ms)) {
        why = g_strdup_printf("%s:%s: a quota is exceeded: the broker throttles this client for another %.0f s",
                p->host, p->port, (double)pause_ms / 1000);
        question_fail(q, EAGAIN, why);
    } else if (remote_reads_are_blocked(p, q)) {
        why = g_strdup_printf(
                "%s:%s: earlier searches in Tiered Storage may still be running; try again in 30 s", p->host, p->port);
        question_fail(q, ETIMEDOUT, why);
    }
    return why != NULL;
}

/* Fails the questions that are past their deadline. Those stuck behind one move to a new connection. */
static void expire(struct peer *p)
{
    for (GList *l = p->sent.head; l; l = l->next) {
        struct sent *s = l->data;
        if (s->question && time_out(p, s->question)) {
            s->abandoned = true;
            s->question = NULL;
        }
    }
    for (GList *l = p->waiting.head, *next; l; l = next) {
        next = l->next;
        if (time_out(p, l->data))
            g_queue_delete_link(&p->waiting, l);
    }
    const struct sent *oldest = g_queue_peek_head(&p->sent);
    if (oldest && oldest->abandoned && p->err == 0)
        peer_close(p);
}

static int64_t earlier(int64_t due, const struct client_question *q)
{
    if (q && q->cutoff_ms != 0)
        due = MIN(due, q->cutoff_ms);
    return q && q->deadline_ms != 0 ? MIN(due, q->deadline_ms) : due;
}

/* A silent broker is tried again and again, so that questions fail at once only while it really is silent. */
static bool needs_connection(const struct peer *p)
{
    return p->waiting.length > 0 || p->silent;
}

void peer_work(struct peer *p)
{
    if (p->sent.length + p->waiting.length == 0)
        p->sends_singly = false;
    if (p->silent && monotonic_ms() - p->asked_ms >= WATCH_MS)
        g_clear_pointer(&p->silent, g_free);
    if (p->phase == PHASE_TOKEN || (p->phase == PHASE_CLOSED && needs_connection(p)))
        begin(p);
    if (p->phase == PHASE_CONNECTING)
        continue_connecting(p);
    if (p->phase > PHASE_CONNECTING)
        transfer(p);
    expire(p);
    bool quiet = p->stream && p->err == 0 && monotonic_ms() >= quiet_until(p);
    /* A lookup that has failed slowly is not waited for again either. */
    bool slow = p->phase == PHASE_CONNECTING && monotonic_ms() - p->heard_ms >= CLIENT_SILENCE_MS;
    if (quiet && is_waited_for(p)) {
        give_up_silent(p);
        p->context->timed_out |= stream_stage(p->stream) != STREAM_LOOKUP;
    }
    /* The next question gets a new connection, because the address may lead to the right broker by then. */
    bool misled = p->greeting.node.wrong && p->sent.length + p->waiting.length == 0;
    if (p->err != 0 && peer_can_move_on(p))
        peer_move_on(p);
    else if (p->err != 0)
        peer_end_connection(p, quiet || slow);
    else if (quiet || misled)
        peer_close(p);
}

int peer_poll(const struct peer *p, struct pollfd *ret)
{
    *ret = (struct pollfd){.fd = p->stream ? stream_fd(p->stream) : -1};
    if (p->phase == PHASE_CLOSED)
        return needs_connection(p) ? 0 : -1;
    if (ret->fd < 0)
        return CHECK_MS;
    ret->events = stream_events(p->stream, p->out->len > 0);
    int64_t due = monotonic_ms() < p->throttled_ms ? p->throttled_ms : quiet_until(p);
    if (p->waiting.head && can_send(p, p->waiting.head->data))
        return 0;
    for (const GList *l = p->sent.head; l; l = l->next)
        due = earlier(due, ((const struct sent *)l->data)->question);
    for (const GList *l = p->waiting.head; l; l = l->next)
        due = earlier(due, l->data);
    due -= monotonic_ms();
    return (int)CLAMP(due, 0, INT_MAX);
}

bool peer_is_open(const struct peer *p)
{
    return p->phase == PHASE_OPEN;
}

void peer_ask(struct peer *p, struct client_question *q)
{
    bool patient = p->context->timeouts.patient;
    if (q->life != p->life || patient != p->patient) /* it has been started again, or gets more time */
        g_clear_pointer(&p->silent, g_free);
    p->patient = patient;
    p->life = q->life;
    p->asked_ms = monotonic_ms();
    if (p->silent) {
        question_fail(q, ETIMEDOUT, p->silent);
        return;
    }
    bool has_answered = q->began_ms != 0 && p->answered_ms > MAX(q->began_ms, monotonic_ms() - RECENT_MS);
    if (q->writes && !has_answered)
        p->confirmed = false;
    g_queue_push_tail(&p->waiting, q);
}

/* ---- life ---- */

struct peer *peer_new(struct peer_context *context, const char *host, int32_t port)
{
    struct peer *p = g_new0(struct peer, 1);
    p->context = context;
    p->host = g_strdup(host);
    p->port = g_strdup_printf("%d", port);
    p->in = g_byte_array_new();
    p->out = g_byte_array_new();
    p->greeting = (struct greeting){.security = &context->security, .host = p->host, .memory = arena_new()};
    return p;
}

void peer_free(struct peer *p)
{
    peer_close(p);
    peer_fail_all(p, ESHUTDOWN, "kafkafs is shutting down");
    g_byte_array_unref(p->in);
    g_byte_array_unref(p->out);
    arena_free(p->greeting.memory);
    g_free(p->host);
    g_free(p->port);
    g_free(p->silent);
    g_free(p->why);
    g_free(p);
}
