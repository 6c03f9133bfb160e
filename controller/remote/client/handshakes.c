#include "controller/remote/client/handshakes.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/peer_core.h"
#include "fs/base/clock.h"
#include "fs/base/time_limit.h"

struct handshake {
    char *host, *port;
    GArray *chain; /* struct certificate */
    struct certificate own;
    int64_t ended_ms; /* of the last attempt; INT64_MIN before the first */
    char *failure;    /* why that has shown no certificate, or NULL */

    GQueue waiting;        /* struct client_question */
    struct stream *stream; /* It is connecting while a question waits, and closing afterwards. */
    int64_t deadline_ms;
};

static void handshake_free(void *handshake)
{
    struct handshake *h = handshake;
    for (struct client_question *q; (q = g_queue_pop_head(&h->waiting));)
        question_fail(q, ESHUTDOWN, "kafkafs is shutting down");
    stream_close(h->stream);
    g_array_unref(h->chain);
    g_free(h->failure);
    g_free(h->host);
    g_free(h->port);
    g_free(h);
}

GHashTable *handshakes_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, handshake_free);
}

static struct handshake *find(struct peer_context *c, const char *host, const char *port)
{
    g_autofree char *address = g_strdup_printf("%s:%s", host, port);
    struct handshake *h = g_hash_table_lookup(c->handshakes, address);
    if (h)
        return h;
    h = g_new(struct handshake, 1);
    *h = (struct handshake){.host = g_strdup(host),
            .port = g_strdup(port),
            .chain = g_array_new(FALSE, FALSE, sizeof(struct certificate)),
            .ended_ms = INT64_MIN};
    g_hash_table_insert(c->handshakes, g_steal_pointer(&address), h);
    return h;
}

bool handshakes_note(struct peer_context *c, const char *host, const char *port, const struct stream *stream)
{
    const SSL *ssl = stream_ssl(stream);
    GArray *chain = ssl ? tls_server_chain(ssl) : NULL;
    if (!chain)
        return false;
    struct handshake *h = find(c, host, port);
    g_array_unref(h->chain);
    h->chain = chain;
    /* A handshake can fail before the client has chosen its certificate. The earlier choice then still holds. */
    if (SSL_get_certificate(ssl) || SSL_is_init_finished(ssl))
        h->own = certificate_read(SSL_get_certificate(ssl));
    h->ended_ms = monotonic_ms();
    g_clear_pointer(&h->failure, g_free);
    return true;
}

/* ---- questions ---- */

static struct certificate first_expiring(const struct handshake *h, int64_t now_ms)
{
    return certificate_first_expiring((const void *)h->chain->data, h->chain->len, now_ms);
}

/* A failed attempt counts too, so that one reading never waits for two timeouts. The client's own certificate needs no
 * confirmation, because the key store is read only once. */
static bool is_current(const struct handshake *h, const struct handshake_request *asked)
{
    struct certificate expiring = first_expiring(h, asked->now_ms);
    return h->ended_ms >= asked->began_ms - (*expiring.name ? 0 : HANDSHAKE_MAX_AGE_MS);
}

static void answer(const struct handshake *h, struct client_question *q)
{
    const struct handshake_request *asked = q->body;
    struct handshake_response *r = arena_alloc(q->memory, sizeof *r);
    *r = (struct handshake_response){.server = first_expiring(h, asked->now_ms),
            .own = certificate_first_expiring(&h->own, 1, asked->now_ms),
            .unconfirmed = h->failure ? arena_text(q->memory, h->failure, strlen(h->failure)) : NULL};
    q->answer(q, r, 0, NULL);
}

static void restart_timeout(const struct peer_context *c, struct handshake *h)
{
    h->deadline_ms = monotonic_ms() + timeouts_silence_ms(&c->timeouts, WAIT_CONNECTION);
    if (time_limit_ms() != 0)
        h->deadline_ms = MIN(h->deadline_ms, time_limit_ms());
}

void handshakes_ask(struct peer_context *c, struct client_question *q, bool is_open)
{
    static const struct handshake_response nothing;
    const struct handshake_request *asked = q->body;
    g_autofree char *port = g_strdup_printf("%d", q->port);
    struct handshake *h = find(c, q->host, port);
    if (is_current(h, asked)) {
        answer(h, q);
        return;
    }
    if (asked->mode == HANDSHAKE_NEVER || (asked->mode == HANDSHAKE_IF_OPEN && !is_open)) {
        q->answer(q, &nothing, 0, NULL);
        return;
    }
    if (h->waiting.length == 0) {
        stream_close(h->stream);
        h->stream = stream_open(h->host, h->port, c->security.tls, c->detour);
        restart_timeout(c, h);
    }
    g_queue_push_tail(&h->waiting, q);
}

/* ---- the connection ---- */

static void note_failure(const struct peer_context *c, struct handshake *h, const char *why)
{
    g_autofree char *way = detour_describe(c->detour, h->host, h->port);
    g_free(h->failure);
    h->failure = g_strdup_printf("%s:%s%s: %s", h->host, h->port, way, why);
    h->ended_ms = monotonic_ms();
}

static void continue_connecting(struct peer_context *c, struct handshake *h)
{
    g_autofree char *why = NULL;
    enum stream_stage before = stream_stage(h->stream);
    int rc = stream_connect(h->stream, &why);
    if (stream_stage(h->stream) != before)
        restart_timeout(c, h);
    if (rc == 0 && monotonic_ms() < h->deadline_ms)
        return;
    restart_timeout(c, h);
    if (rc != 1 && stream_has_next(h->stream)) {
        stream_reopen(h->stream, /* same= */ false);
        return;
    }
    if (rc == 0)
        note_failure(c, h, stream_why_stalled(h->stream) ?: "the new connection timed out");
    else if (!handshakes_note(c, h->host, h->port, h->stream))
        note_failure(c, h, why ?: "the broker closed the new connection");
    if (rc == 1)
        stream_shutdown(h->stream);
    else
        g_clear_pointer(&h->stream, stream_close);
    for (struct client_question *q; (q = g_queue_pop_head(&h->waiting));)
        answer(h, q);
}

/* In TLS 1.3 the broker still sends session tickets. A closed socket would answer them with a reset, and so break the
 * broker's side of the handshake. */
static void continue_closing(struct handshake *h)
{
    g_autoptr(GByteArray) ignored = g_byte_array_new();
    g_autofree char *why = NULL;
    if (stream_read(h->stream, ignored, &why) != 0 || monotonic_ms() >= h->deadline_ms)
        g_clear_pointer(&h->stream, stream_close);
}

void handshakes_work(struct peer_context *c)
{
    GHashTableIter it;
    g_hash_table_iter_init(&it, c->handshakes);
    for (void *value; g_hash_table_iter_next(&it, NULL, &value);) {
        struct handshake *h = value;
        if (h->waiting.length > 0)
            continue_connecting(c, h);
        else if (h->stream)
            continue_closing(h);
    }
}

int handshakes_poll(const struct peer_context *c, GArray *fds)
{
    int64_t wait_ms = INT64_MAX;
    GHashTableIter it;
    g_hash_table_iter_init(&it, c->handshakes);
    for (void *value; g_hash_table_iter_next(&it, NULL, &value);) {
        const struct handshake *h = value;
        if (!h->stream)
            continue;
        struct pollfd fd = {.fd = stream_fd(h->stream), .events = stream_events(h->stream, /* writes= */ false)};
        int64_t ms = fd.fd < 0 ? CHECK_MS : h->deadline_ms - monotonic_ms();
        wait_ms = MIN(wait_ms, ms);
        g_array_append_val(fds, fd);
    }
    return wait_ms == INT64_MAX ? -1 : (int)MAX(wait_ms, 0);
}
