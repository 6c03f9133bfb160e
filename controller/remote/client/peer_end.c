/* The end of a connection: which questions fail, and which are sent again. */
#include <errno.h>
#include "controller/remote/client/peer_core.h"
#include "fs/base/clock.h"

#define MAX_RELOGINS 3

void peer_give_up(struct peer *p, int err, const char *fmt, ...)
{
    va_list args;
    if (p->err != 0)
        return;
    va_start(args, fmt);
    p->err = err;
    p->why = g_strdup_vprintf(fmt, args);
    va_end(args);
}

void question_fail(struct client_question *q, int err, const char *why)
{
    q->err = err;
    q->answer(q, NULL, err, why);
}

void peer_fail_all(struct peer *p, int err, const char *why)
{
    GQueue all = p->waiting;
    p->waiting = (GQueue)G_QUEUE_INIT;
    for (struct client_question *q; (q = g_queue_pop_head(&all));)
        question_fail(q, err, why);
}

/* What was sent waits again, in its old order. */
static void take_back(struct peer *p)
{
    for (struct sent *s; (s = g_queue_pop_tail(&p->sent));) {
        remote_reads_abandon(p, s);
        if (s->question && !client_question_has_deadline(s->question)) {
            /* its time stands still until the next connection is open */
            s->question->left_ms = s->question->deadline_ms - monotonic_ms();
            s->question->deadline_ms = 0;
        }
        if (s->question)
            g_queue_push_head(&p->waiting, s->question);
        g_free(s);
    }
}

static void forget_connection(struct peer *p)
{
    take_back(p);
    greeting_reset(&p->greeting);
    early_reset(&p->early);
    p->round_trip_us = p->answered_ms = 0;
    g_byte_array_set_size(p->in, 0);
    g_byte_array_set_size(p->out, 0);
    p->used = false;
}

void peer_close(struct peer *p)
{
    forget_connection(p);
    g_clear_pointer(&p->stream, stream_close);
    p->phase = PHASE_CLOSED;
}

/* Until the greeting is over, another address of the name may do better. A refused login would be refused there too. */
bool peer_can_move_on(const struct peer *p)
{
    return (p->phase == PHASE_CONNECTING || p->phase == PHASE_GREETING) && !p->used && p->err != EACCES &&
           stream_has_next(p->stream);
}

void peer_move_on(struct peer *p)
{
    char *token = g_steal_pointer(&p->greeting.token);
    forget_connection(p);
    p->greeting.token = token;
    p->err = 0;
    g_clear_pointer(&p->why, g_free);
    stream_reopen(p->stream, false);
    p->phase = PHASE_CONNECTING;
    p->heard_ms = monotonic_ms();
}

static void fail_sent_writes(struct peer *p, int err, const char *why)
{
    GQueue all = p->waiting;
    p->waiting = (GQueue)G_QUEUE_INIT;
    for (struct client_question *q; (q = g_queue_pop_head(&all));)
        if (q->writes && q->sent)
            question_fail(q, err, why);
        else
            g_queue_push_tail(&p->waiting, q);
}

bool peer_session_is_ending(const struct peer *p)
{
    return p->greeting.renew_ms != 0 && monotonic_ms() >= p->greeting.renew_ms;
}

/* A broker closes connections that are idle or whose session has expired, and a reused token may have expired too. */
static bool should_reconnect(struct peer *p)
{
    if (p->err == ECONNRESET && p->used)
        return true;
    if (p->err == ECONNRESET && p->early.begun) {
        p->early.cautious = true;
        return true;
    }
    if (p->err == ECONNRESET && p->greeting.node.running && !p->greeting.node.wrong && !peer_session_is_ending(p)) {
        p->cut_checks++;
        return true;
    }
    bool expired = p->err == ECONNRESET ? peer_session_is_ending(p) : p->err == EACCES && p->old_token;
    return expired && p->relogins++ < MAX_RELOGINS;
}

char *peer_address(const struct peer *p)
{
    return g_strdup_printf("%s:%s", p->host, p->port);
}

/* An advertised address that has never worked may only be valid in the cluster's own network. */
static bool may_need_detour(const struct peer *p)
{
    const struct client_question *q = p->waiting.head ? p->waiting.head->data : NULL;
    const struct detour *detour = p->context->detour;
    g_autofree char *address = peer_address(p);
    if (!q || !q->names_node || (detour && detour->proxy_host))
        return false;
    return p->phase == PHASE_CONNECTING && stream_stage(p->stream) != STREAM_CONNECTED &&
           !g_hash_table_contains(p->context->greeted, address);
}

/* Returns how many questions a connection had that was closed after the greeting, before any response to them. */
static guint count_suspects(const struct peer *p)
{
    bool was_cut = p->err == ECONNRESET && p->phase == PHASE_OPEN && !p->used && !peer_session_is_ending(p);
    return was_cut ? p->sent.length : 0;
}

/* The request was alone on a new connection, so it says nothing about the questions that wait. */
static void fail_suspect(struct peer *p, const char *why)
{
    g_autofree struct sent *s = g_queue_pop_head(&p->sent);
    g_autofree char *line = g_strdup_printf("%s at %s", why, s->header.request->name);
    remote_reads_abandon(p, s);
    if (s->question)
        question_fail(s->question, ETIMEDOUT, line);
}

void peer_end_connection(struct peer *p, bool silent)
{
    g_autofree char *reason = g_steal_pointer(&p->why), *way = detour_describe(p->context->detour, p->host, p->port);
    g_autofree char *why = g_strdup_printf(
            "%s:%s%s: %s%s", p->host, p->port, way, reason, may_need_detour(p) ? ". " CLIENT_DETOUR_ADVICE : "");
    int err = p->err == ECONNRESET ? ETIMEDOUT : p->err;
    guint suspects = count_suspects(p);
    bool reconnect = suspects > 0 || should_reconnect(p);
    p->sends_singly |= suspects > 0;
    if (suspects == 1)
        fail_suspect(p, why);
    if (err == EACCES)
        p->context->refused = true;
    p->err = 0;
    g_free(p->silent);
    p->silent = silent ? g_strdup(why) : NULL;
    peer_close(p);
    fail_sent_writes(p, err, why);
    if (!reconnect) {
        p->relogins = p->cut_checks = 0;
        peer_fail_all(p, err, why);
    }
}
