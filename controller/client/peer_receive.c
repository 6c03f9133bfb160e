/* Cuts a connection's input into responses, and gives each to its question or to the greeting. */
#include <errno.h>
#include "controller/client/peer_core.h"
#include "controller/wire/messages.h"

/* The largest answer that is taken: the metadata of a million partitions is below it. */
#define MAX_MESSAGE (256U << 20)

/* After a response with ThrottleTimeMs, the broker does not read from the connection for that long. */
static void note_throttle(struct peer *p, const struct wire_struct *type, const void *response)
{
    int32_t ms = 0;
    if (response)
        wire_get(type, response, "ThrottleTimeMs", WIRE_INT32, &ms);
    if (ms <= 0)
        return;
    p->throttled_ms = now_ms() + ms;
    for (const GList *l = p->sent.head; l; l = l->next) {
        struct client_question *q = ((struct sent *)l->data)->question;
        if (q && q->deadline_ms != 0) /* a read: writes are sent behind nothing */
            q->deadline_ms += ms;
    }
}

static void take_answer(struct peer *p, const struct sent *s, struct wire_reader *in)
{
    struct client_question *q = s->question;
    const void *response = wire_decode(s->header.response, s->header.version, in, q->memory);
    p->used = true;
    p->relogins = 0;
    note_throttle(p, s->header.response->body, response);
    if (response) {
        q->answer(q, response, 0, NULL);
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
    peer_continue_greeting(p);
}

static void take_message(struct peer *p, const uint8_t *data, size_t len)
{
    struct wire_reader in = wire_reader_of(data, len);
    g_autofree struct sent *s = g_queue_pop_head(&p->sent);
    if (s && response_header_read(&s->header, &in)) {
        p->confirmed = true;
        if (s->question)
            take_answer(p, s, &in);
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
        }
    }
    if (done > 0)
        g_byte_array_remove_range(p->in, 0, (guint)done);
}
