/* Cuts a connection's input into responses, and gives each to its question or to the greeting. */
#include <errno.h>
#include "controller/remote/client/auto_creation.h"
#include "controller/remote/client/peer_core.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/clock.h"

/* The largest answer that is taken: the metadata of a million partitions is below it. */
#define MAX_MESSAGE (256U << 20)
/* A larger input buffer is given back after its response. */
#define KEPT_INPUT (1U << 20)

/* After a response with ThrottleTimeMs, the broker does not read from the connection for that long. */
static void note_throttle(struct peer *p, const struct wire_struct *type, const void *response)
{
    int32_t ms = 0;
    if (response)
        wire_get(type, response, "ThrottleTimeMs", WIRE_INT32, &ms);
    if (ms <= 0)
        return;
    p->throttled_ms = monotonic_ms() + ms;
    for (const GList *l = p->sent.head; l; l = l->next) {
        struct client_question *q = ((struct sent *)l->data)->question;
        if (q && q->deadline_ms != 0) /* a read: writes are sent behind nothing */
            q->deadline_ms += ms;
    }
}

static void take_answer(struct peer *p, const struct sent *s, int64_t work_us, struct wire_reader *in)
{
    struct client_question *q = s->question;
    int64_t decoding_us = g_get_monotonic_time();
    const void *response = wire_decode(s->header.response, s->header.version, in, q->memory);
    q->work_us = work_us + g_get_monotonic_time() - decoding_us;
    p->used = true;
    p->early.cautious = false;
    p->relogins = 0;
    note_throttle(p, s->header.response->body, response);
    if (response) {
        q->answer(q, auto_creation_response(p->context, q, response), 0, NULL);
        return;
    }
    g_autofree char *why =
            g_strdup_printf("%s:%s: malformed %s: %s", p->host, p->port, s->header.response->name, in->why);
    question_fail(q, EPROTO, why);
}

static void take_greeting(struct peer *p, const struct sent *s, struct wire_reader *in)
{
    const void *response = NULL;
    p->err = greeting_take(&p->greeting, in, &response, &p->why);
    if (p->greeting.uninformed && peer_can_move_on(p))
        peer_give_up(p, ETIMEDOUT, "the broker has no metadata yet");
    if (p->greeting.node.wrong && peer_can_move_on(p))
        peer_give_up(p, ETIMEDOUT, "another broker answers");
    if (p->err != 0)
        return;
    note_throttle(p, s->header.response->body, response);
    enum early_step step = early_continue(&p->early, &p->greeting);
    if (step == EARLY_FAILED)
        peer_give_up(p, ECONNRESET, "the broker is not the expected one");
    else if (step == EARLY_GO_ON)
        peer_continue_greeting(p);
}

/* A broker begins a request when it has arrived and the response before it has left. */
static int64_t measure_work(struct peer *p, const struct sent *s)
{
    int64_t elapsed_us = MAX(p->first_byte_us - s->sent_us, 1);
    if (p->round_trip_us == 0 || elapsed_us < p->round_trip_us)
        p->round_trip_us = elapsed_us;
    int64_t began_us = MAX(s->sent_us + p->round_trip_us, p->last_byte_us);
    return MAX(p->first_byte_us - began_us, 0);
}

/* On a slow link, a read can wait long behind a large response. A read that was sent again does not regain the time
 * that it has used, or the newer reads behind it would time out together with it. */
static void extend_later_reads(const struct peer *p)
{
    for (const GList *l = p->sent.head ? p->sent.head->next : NULL; l; l = l->next) {
        struct client_question *q = ((struct sent *)l->data)->question;
        if (q && q->deadline_ms != 0 && !client_question_has_deadline(q))
            q->deadline_ms = MAX(q->deadline_ms, monotonic_ms() + q->left_ms);
    }
}

static void take_message(struct peer *p, const uint8_t *data, size_t len)
{
    struct wire_reader in = wire_reader_of(data, len);
    g_autofree struct sent *s = g_queue_pop_head(&p->sent);
    if (s && response_header_read(&s->header, &in)) {
        int64_t work_us = measure_work(p, s);
        p->confirmed = true;
        p->answered_ms = monotonic_ms();
        if (s->question)
            take_answer(p, s, work_us, &in);
        else if (!s->abandoned)
            take_greeting(p, s, &in);
        return;
    }
    if (s && s->question)
        g_queue_push_head(&p->waiting, s->question);
    peer_give_up(p, EPROTO, GREETING_NOT_KAFKA);
}

/* An alert of TLS, in answer to plaintext. */
static bool is_tls_alert(const struct peer *p)
{
    return p->phase == PHASE_GREETING && p->in->len >= 2 && p->in->data[0] == 0x15 && p->in->data[1] == 0x03;
}

void peer_take_messages(struct peer *p)
{
    size_t done = 0;
    extend_later_reads(p);
    if (is_tls_alert(p))
        peer_give_up(
                p, EPROTO, "the listener uses TLS: set security.protocol=SSL or SASL_SSL in --command-config=FILE");
    while (p->err == 0 && p->in->len - done >= 4) {
        struct wire_reader in = wire_reader_of(p->in->data + done, 4);
        int64_t len = wire_read_int(&in, 4);
        if (len < 0 || (len > (int64_t)MAX_MESSAGE && p->greeting.request == &ApiVersionsRequest_message)) {
            peer_give_up(p, EPROTO, GREETING_NOT_KAFKA);
        } else if (len > (int64_t)MAX_MESSAGE) {
            peer_give_up(p, EPROTO, "its response has %" G_GINT64_FORMAT " bytes; the limit is %u MiB", len,
                    MAX_MESSAGE >> 20);
        } else if (p->in->len - done - 4 < (size_t)len) {
            break;
        } else {
            take_message(p, p->in->data + done + 4, (size_t)len);
            done += 4 + (size_t)len;
            p->first_byte_us = p->last_byte_us = g_get_monotonic_time();
        }
    }
    if (done > KEPT_INPUT) {
        g_autoptr(GByteArray) large = p->in;
        p->in = g_byte_array_append(g_byte_array_new(), large->data + done, large->len - (guint)done);
    } else if (done > 0) {
        g_byte_array_remove_range(p->in, 0, (guint)done);
    }
}
