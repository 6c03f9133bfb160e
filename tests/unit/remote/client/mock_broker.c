#include "tests/unit/remote/client/mock_broker.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <arpa/inet.h>
#include <string.h>
#include <unistd.h>
#include "controller/kafka/requests.h"
#include "controller/kafka/wire/header.h"
#include "controller/kafka/wire/messages.h"

struct connection {
    struct broker *broker;
    int fd;
    int64_t expires_us; /* 0: never */
    bool stuck;         /* behind a request that gets no response */
};

static bool read_all(int fd, void *data, size_t len)
{
    return recv(fd, data, len, MSG_WAITALL) == (ssize_t)len;
}

static void write_answer(int fd, const struct request_header *h, int version, const void *body)
{
    g_autoptr(GByteArray) out = g_byte_array_new();
    wire_write_int(out, 0, 4);
    response_header_write(h, out);
    wire_encode(h->response, version, body, out);
    uint32_t len = GUINT32_TO_BE(out->len - 4);
    memcpy(out->data, &len, sizeof len);
    send(fd, out->data, out->len, MSG_NOSIGNAL); /* the client may have given up */
}

static void answer_versions(const struct broker *b, int fd, const struct request_header *h, struct arena *memory)
{
    static const int16_t known[][2] = {{3, 9}, {17, 1}, {18, 3}, {20, 1}, {36, 2}, {60, 0}};
    struct ApiVersionsResponse *r = wire_new(memory, h->response);
    bool refused = b->behaviour == OLD && h->version > 0;
    r->ErrorCode = refused ? KERR_UNSUPPORTED_VERSION : KERR_NONE;
    for (size_t i = 0; i < G_N_ELEMENTS(known) && !refused; i++) {
        struct ApiVersionsResponse_ApiVersion *v = wire_add(memory, r->ApiKeys);
        v->ApiKey = known[i][0];
        v->MaxVersion = known[i][1];
    }
    write_answer(fd, h, refused ? 0 : h->version, r);
}

static void answer_login(
        const struct broker *b, int fd, const struct request_header *h, const void *body, struct arena *memory)
{
    if (h->request == &SaslHandshakeRequest_message) {
        struct SaslHandshakeResponse *r = wire_new(memory, h->response);
        r->ErrorCode = strcmp(((const struct SaslHandshakeRequest *)body)->Mechanism, b->mechanism) == 0
                               ? KERR_NONE
                               : KERR_UNSUPPORTED_SASL_MECHANISM;
        *(const char **)wire_array_add(memory, &r->Mechanisms, sizeof(char *)) = b->mechanism;
        write_answer(fd, h, h->version, r);
        return;
    }
    const struct SaslAuthenticateRequest *q = body;
    struct SaslAuthenticateResponse *r = wire_new(memory, h->response);
    char *login = arena_text(memory, (const char *)q->AuthBytes.items, (size_t)q->AuthBytes.n);
    for (int32_t i = 0; i < q->AuthBytes.n; i++)
        if (g_ascii_iscntrl(login[i]))
            login[i] = '|';
    bool right = strcmp(login, b->login) == 0;
    r->SessionLifetimeMs = b->session_ms;
    r->ErrorCode = right ? KERR_NONE : KERR_SASL_AUTHENTICATION_FAILED;
    r->ErrorMessage = right ? NULL : "who are you?";
    write_answer(fd, h, h->version, r);
}

/* False: the connection is closed. */
static bool answer(struct connection *c, const uint8_t *data, size_t len, int n)
{
    struct broker *b = c->broker;
    int fd = c->fd;
    struct arena *memory = arena_new();
    struct wire_reader in = wire_reader_of(data, len);
    struct request_header h;
    assert_true(request_header_read(&h, &in, memory));
    const void *body = wire_decode(h.request, h.version, &in, memory);
    assert_non_null(body);
    bool goes_on = true;
    if (h.request == b->ignores) {
        b->ignored++;
        c->stuck = true;
    } else if (h.request == &ApiVersionsRequest_message) {
        answer_versions(b, fd, &h, memory);
    } else if (h.request == &SaslHandshakeRequest_message || h.request == &SaslAuthenticateRequest_message) {
        c->expires_us = b->session_ms ? g_get_monotonic_time() + b->session_ms * 1000LL : 0;
        answer_login(b, fd, &h, body, memory);
    } else if (c->expires_us != 0 && g_get_monotonic_time() > c->expires_us) {
        b->expired++;
        goes_on = false;
    } else if ((b->mechanism && n == 2 /* no login */) ||
               (b->behaviour == CLOSES_WHEN_IDLE && n > 3 && b->connections == 1)) {
        goes_on = false;
    } else if (h.request == &DeleteTopicsRequest_message) {
        goes_on = atomic_fetch_add(&b->deletions, 1) >= atomic_load(&b->drops);
        c->stuck = b->behaviour == IGNORES_DELETIONS;
        if (goes_on && !c->stuck)
            write_answer(fd, &h, h.version, &(struct DeleteTopicsResponse){.ThrottleTimeMs = b->throttle_ms});
    } else if (b->behaviour == BOASTS) {
        send(fd, "\x40\0\0\0", 4, MSG_NOSIGNAL);
    } else if (!b->deaf && !c->stuck) {
        struct MetadataResponse *r = wire_new(memory, h.response);
        r->ClusterId = "here";
        r->ControllerId = b->behaviour == UNINFORMED ? -1 : 7;
        if (b->behaviour != UNINFORMED)
            wire_add(memory, r->Brokers)->Host = "127.0.0.1";
        write_answer(fd, &h, h.version, r);
    }
    arena_free(memory);
    return goes_on;
}

static void *serve(void *arg)
{
    g_autofree struct connection *c = arg;
    const struct broker *b = c->broker;
    int fd = c->fd;
    uint32_t len;
    for (int n = 1; read_all(fd, &len, sizeof len); n++) {
        g_autofree uint8_t *data = g_malloc(GUINT32_FROM_BE(len));
        if (!read_all(fd, data, GUINT32_FROM_BE(len)) || b->behaviour == CLOSES)
            break;
        if (b->behaviour == SPEAKS_TLS)
            assert_int_equal(send(fd, "\x15\x03\x03\x00\x02\x02\x50", 7, MSG_NOSIGNAL), 7);
        else if (b->behaviour == SPEAKS_HTTP)
            assert_int_equal(send(fd, "HTTP/1.1 400 Bad Request\r\n\r\n", 28, MSG_NOSIGNAL), 28);
        else if (b->behaviour != SILENT && !answer(c, data, GUINT32_FROM_BE(len), n))
            break;
    }
    close(fd);
    return NULL;
}

static void *run(void *arg)
{
    struct broker *b = arg;
    g_autoptr(GArray) threads = g_array_new(FALSE, FALSE, sizeof(pthread_t));
    for (int fd; (fd = accept(b->listener, NULL, NULL)) >= 0;) {
        struct connection *c = g_new(struct connection, 1);
        pthread_t thread;
        *c = (struct connection){.broker = b, .fd = fd};
        b->connections++;
        assert_int_equal(pthread_create(&thread, NULL, serve, c), 0);
        g_array_append_val(threads, thread);
    }
    for (guint i = 0; i < threads->len; i++)
        pthread_join(g_array_index(threads, pthread_t, i), NULL);
    return NULL;
}

void broker_start(struct broker *b, enum behaviour behaviour)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    *b = (struct broker){.behaviour = behaviour, .listener = socket(AF_INET, SOCK_STREAM, 0)};
    g_assert(b->listener >= 0);
    assert_int_equal(bind(b->listener, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(b->listener, (struct sockaddr *)&at, &len), 0);
    assert_int_equal(listen(b->listener, 8), 0);
    b->port = ntohs(at.sin_port);
    assert_int_equal(pthread_create(&b->thread, NULL, run, b), 0);
}

void broker_stop(struct broker *b)
{
    shutdown(b->listener, SHUT_RDWR);
    pthread_join(b->thread, NULL);
    close(b->listener);
}

const void *ask_and_wait(struct client *c, struct client_question *q, char **ret_why)
{
    g_autoptr(Request) r = request_new(q->request, 0);
    r->question = *q;
    request_send(r, c);
    const void *response = request_wait(r);
    *q = r->question;
    *ret_why = g_steal_pointer(&r->why);
    return response;
}
