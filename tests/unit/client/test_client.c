/* One client, and a broker that does as it is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "controller/client/client.h"
#include "controller/client/peer.h"
#include "controller/wire/header.h"
#include "controller/wire/messages.h"

enum behaviour { GOOD, OLD, SILENT, SPEAKS_TLS, SPEAKS_HTTP, CLOSES_WHEN_IDLE, IGNORES_DELETIONS };

struct broker {
    int listener;
    int32_t port;
    pthread_t thread;
    enum behaviour behaviour;
    const char *mechanism, *token; /* the login that it takes */
    atomic_int connections;
    atomic_int deletions; /* DeleteTopics requests received */
    atomic_int drops;     /* how many of them close the connection instead of getting a response */
    atomic_bool deaf;     /* it answers nothing more, until it is told otherwise */
};

/* ---- the broker ---- */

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
    assert_int_equal(send(fd, out->data, out->len, MSG_NOSIGNAL), out->len);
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
    size_t len = sizeof "anna\0anna"; /* both as in the message, with the NUL behind them */
    bool right = q->AuthBytes.n == (int32_t)(len + strlen(b->token)) &&
                 memcmp(q->AuthBytes.items, "anna\0anna", len) == 0 &&
                 memcmp(q->AuthBytes.items + len, b->token, strlen(b->token)) == 0;
    r->ErrorCode = right ? KERR_NONE : KERR_SASL_AUTHENTICATION_FAILED;
    r->ErrorMessage = right ? NULL : "who are you?";
    write_answer(fd, h, h->version, r);
}

/* False: the connection is closed. */
static bool answer(struct broker *b, int fd, const uint8_t *data, size_t len, int n)
{
    struct arena *memory = arena_new();
    struct wire_reader in = wire_reader_of(data, len);
    struct request_header h;
    assert_true(request_header_read(&h, &in, memory));
    const void *body = wire_decode(h.request, h.version, &in, memory);
    assert_non_null(body);
    bool goes_on = true;
    if (h.request == &ApiVersionsRequest_message) {
        answer_versions(b, fd, &h, memory);
    } else if (h.request == &SaslHandshakeRequest_message || h.request == &SaslAuthenticateRequest_message) {
        answer_login(b, fd, &h, body, memory);
    } else if (b->behaviour == CLOSES_WHEN_IDLE && n > 3 && atomic_load(&b->connections) == 1) {
        goes_on = false;
    } else if (h.request == &DeleteTopicsRequest_message) {
        goes_on = atomic_fetch_add(&b->deletions, 1) >= atomic_load(&b->drops);
        if (goes_on && b->behaviour != IGNORES_DELETIONS)
            write_answer(fd, &h, h.version, wire_new(memory, h.response));
    } else if (!atomic_load(&b->deaf)) {
        struct MetadataResponse *r = wire_new(memory, h.response);
        r->ClusterId = "here";
        r->ControllerId = 7;
        write_answer(fd, &h, h.version, r);
    }
    arena_free(memory);
    return goes_on;
}

static void serve(struct broker *b, int fd)
{
    uint32_t len;
    for (int n = 1; read_all(fd, &len, sizeof len); n++) {
        g_autofree uint8_t *data = g_malloc(GUINT32_FROM_BE(len));
        if (!read_all(fd, data, GUINT32_FROM_BE(len)))
            return;
        if (b->behaviour == SPEAKS_TLS)
            assert_int_equal(send(fd, "\x15\x03\x03\x00\x02\x02\x50", 7, MSG_NOSIGNAL), 7);
        else if (b->behaviour == SPEAKS_HTTP)
            assert_int_equal(send(fd, "HTTP/1.1 400 Bad Request\r\n\r\n", 28, MSG_NOSIGNAL), 28);
        else if (b->behaviour != SILENT && !answer(b, fd, data, GUINT32_FROM_BE(len), n))
            return;
    }
}

static void *run(void *arg)
{
    struct broker *b = arg;
    for (int fd; (fd = accept(b->listener, NULL, NULL)) >= 0; close(fd)) {
        atomic_fetch_add(&b->connections, 1);
        serve(b, fd);
    }
    return NULL;
}

static void broker_start(struct broker *b, enum behaviour behaviour)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    *b = (struct broker){.behaviour = behaviour, .listener = socket(AF_INET, SOCK_STREAM, 0)};
    assert_int_equal(bind(b->listener, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(b->listener, (struct sockaddr *)&at, &len), 0);
    assert_int_equal(listen(b->listener, 8), 0);
    b->port = ntohs(at.sin_port);
    assert_int_equal(pthread_create(&b->thread, NULL, run, b), 0);
}

static void broker_stop(struct broker *b)
{
    shutdown(b->listener, SHUT_RDWR);
    pthread_join(b->thread, NULL);
    close(b->listener);
}

/* ---- the client ---- */

static struct client *new_client(const char *properties)
{
    struct client *c = NULL;
    char *why = NULL;
    g_autofree char *file = NULL;
    if (properties) {
        close(g_file_open_tmp("client.XXXXXX", &file, NULL));
        assert_true(g_file_set_contents(file, properties, -1, NULL));
    }
    if (client_new(&(struct client_config){.command_config = file}, &c, &why) < 0)
        fail_msg("%s", why);
    if (file)
        unlink(file);
    return c;
}

/* The controller's id that the broker tells, or why there is no answer. */
static char *ask(struct client *c, const struct broker *b, const char *cluster)
{
    struct arena *memory = arena_new();
    struct client_question q = {.host = "127.0.0.1", .port = b->port, .cluster = cluster, .memory = memory};
    char *why = NULL;
    q.request = &MetadataRequest_message;
    q.body = wire_new(memory, q.request);
    const struct MetadataResponse *r = client_call(c, &q, &why);
    g_autofree char *host = g_strdup_printf("127.0.0.1:%d: ", b->port);
    char *said = r ? g_strdup_printf("%d", r->ControllerId) : g_strdup(why + strlen(host));
    assert_true(r || g_str_has_prefix(why, host));
    g_free(why);
    arena_free(memory);
    return said;
}

#define assert_says(client, broker, cluster, expected)                                                                 \
    do {                                                                                                               \
        g_autofree char *said = ask(client, broker, cluster);                                                          \
        assert_string_equal(said, expected);                                                                           \
    } while (0)

static void what_answers_there(void **state)
{
    static const struct {
        enum behaviour behaviour;
        const char *cluster, *says;
    } cases[] = {
            {GOOD, NULL, "7"},
            {GOOD, "here", "7"},
            {GOOD, "there", "another cluster answers there (here, not there)"},
            {OLD, "here", "7"},
            {CLOSES_WHEN_IDLE, "here", "7"},
            {SPEAKS_TLS, NULL, "TLS is spoken there: --command-config=FILE with security.protocol=SSL says how"},
            {SPEAKS_HTTP, NULL, "what answers there is no Kafka broker"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct client *c = new_client(NULL);
        broker_start(&b, cases[i].behaviour);
        for (int n = 0; n < 3; n++)
            assert_says(c, &b, cases[i].cluster, cases[i].says);
        if (cases[i].behaviour == CLOSES_WHEN_IDLE)
            assert_int_equal(atomic_load(&b.connections), 2);
        client_free(c);
        broker_stop(&b);
    }
}

static void silence_is_waited_for_once(void **state)
{
    struct broker b;
    struct client *c = new_client(NULL);
    broker_start(&b, GOOD);
    assert_says(c, &b, NULL, "7");
    atomic_store(&b.deaf, true);
    int64_t begun = g_get_monotonic_time();
    assert_says(c, &b, NULL, "it does not answer");
    int64_t first = g_get_monotonic_time() - begun;
    for (int i = 0; i < 100; i++)
        assert_says(c, &b, NULL, "it does not answer");
    int64_t others = g_get_monotonic_time() - begun - first;
    assert_true(first >= CLIENT_SILENCE_MS * 1000 && others < first / 2);
    atomic_store(&b.deaf, false);
    for (bool back = false; !back;) { /* the question after the one that finds it speaking */
        g_autofree char *said = ask(c, &b, NULL);
        back = strcmp(said, "7") == 0;
    }
    client_free(c);
    broker_stop(&b);
}

static void logins(void **state)
{
    static const char *const properties = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
                                          "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
                                          "required \\\n  username=\"anna\" password=\"a \\\\\"b\\\\\"\";\n";
    static const struct {
        const char *mechanism, *token, *says;
    } cases[] = {
            {"PLAIN", "a \"b\"", "7"},
            {"PLAIN", "another", "the login is refused: who are you?"},
            {"SCRAM-SHA-512", "", "its listener takes another sasl.mechanism (SCRAM-SHA-512)"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct client *c = new_client(properties);
        broker_start(&b, GOOD);
        b.mechanism = cases[i].mechanism;
        b.token = cases[i].token;
        assert_says(c, &b, NULL, cases[i].says);
        client_free(c);
        broker_stop(&b);
    }
}

static void files_that_cannot_be_used(void **state)
{
    static const struct {
        const char *properties, *says;
    } cases[] = {
            {"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n",
                    "sasl.mechanism=OAUTHBEARER: only GSSAPI, PLAIN, "},
            {"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n",
                    "sasl.jaas.config does not say who one is to sasl.mechanism=PLAIN"},
            {"security.protocol=SSL\nssl.truststore.location=/missing.p12\n", "/missing.p12"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *file = NULL, *why = NULL;
        struct client *c = NULL;
        close(g_file_open_tmp("client.XXXXXX", &file, NULL));
        assert_true(g_file_set_contents(file, cases[i].properties, -1, NULL));
        assert_true(client_new(&(struct client_config){.command_config = file}, &c, &why) < 0);
        if (!strstr(why, cases[i].says))
            fail_msg("%s", why);
        unlink(file);
    }
}

static void note(struct client_question *q, const void *response, int err, const char *why)
{
    assert_null(response);
    assert_string_equal(why, "the mount is ending");
    q->life = err;
}

static void who_still_asks_is_answered_at_the_end(void **state)
{
    struct broker b;
    struct client *c = new_client(NULL);
    struct arena *memory = arena_new();
    broker_start(&b, SILENT);
    struct client_question q[2];
    for (int i = 0; i < 2; i++) { /* before and after */
        q[i] = (struct client_question){.host = "127.0.0.1", .port = b.port, .memory = memory, .answer = note};
        q[i].request = &MetadataRequest_message;
        q[i].body = wire_new(memory, q[i].request);
        client_ask(c, &q[i]);
        client_stop(c);
        assert_int_equal(q[i].life, ESHUTDOWN);
    }
    client_free(c);
    broker_stop(&b);
    arena_free(memory);
}

static struct client_question deletion(const struct broker *b, bool writes)
{
    static const struct DeleteTopicsRequest body = {0};
    return (struct client_question){.host = "127.0.0.1",
            .port = b->port,
            .request = &DeleteTopicsRequest_message,
            .body = &body,
            .memory = arena_new(),
            .writes = writes};
}

static void a_write_is_sent_at_most_once(void **state)
{
    static const struct {
        enum behaviour behaviour;
        int drops, received;
        bool writes, succeeds;
    } cases[] = {
            {GOOD, .writes = true, .received = 1, .succeeds = true},
            {GOOD, .drops = 1, .writes = true, .received = 1},
            {GOOD, .drops = 1, .received = 2, .succeeds = true}, /* control: a read is repeated */
            {CLOSES_WHEN_IDLE, .writes = true, .received = 1, .succeeds = true},
            {SPEAKS_HTTP, .writes = true, .received = 0},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct client *c = new_client(NULL);
        g_autofree char *why = NULL;
        broker_start(&b, cases[i].behaviour);
        atomic_store(&b.drops, cases[i].drops);
        g_free(ask(c, &b, NULL)); /* opens the connection */
        struct client_question q = deletion(&b, cases[i].writes);
        q.sent = cases[i].received == 0; /* left from an earlier use */
        assert_int_equal(client_call(c, &q, &why) != NULL, cases[i].succeeds);
        assert_int_equal(q.sent, cases[i].received > 0);
        client_free(c);
        broker_stop(&b);
        assert_int_equal(atomic_load(&b.deletions), cases[i].received);
        arena_free(q.memory);
    }
}

static atomic_int skipped_ms;
gint64 __real_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return __real_g_get_monotonic_time() + atomic_load(&skipped_ms) * 1000LL;
}

static void keep_error(struct client_question *q, const void *response, int err, const char *why)
{
    q->life = err;
}

static void a_write_waits_longer_than_a_read(void **state)
{
    for (int writes = 0; writes < 2; writes++) {
        struct broker b;
        const struct security plaintext = {0};
        broker_start(&b, IGNORES_DELETIONS);
        struct client_question q = deletion(&b, writes);
        struct peer *p = peer_new(&plaintext, q.host, q.port);
        q.answer = keep_error;
        peer_ask(p, &q);
        while (!q.sent && q.life == 0) {
            struct pollfd fd;
            int ms = peer_poll(p, &fd);
            poll(&fd, 1, ms);
            peer_work(p);
        }
        atomic_fetch_add(&skipped_ms, CLIENT_SILENCE_MS);
        peer_work(p);
        assert_int_equal(q.life, writes ? 0 : ETIMEDOUT);
        atomic_fetch_add(&skipped_ms, CLIENT_WRITE_MS);
        peer_work(p);
        assert_int_equal(q.life, ETIMEDOUT);
        assert_true(q.sent);
        peer_free(p);
        broker_stop(&b);
        arena_free(q.memory);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(what_answers_there),
            cmocka_unit_test(silence_is_waited_for_once),
            cmocka_unit_test(a_write_is_sent_at_most_once),
            cmocka_unit_test(a_write_waits_longer_than_a_read),
            cmocka_unit_test(logins),
            cmocka_unit_test(files_that_cannot_be_used),
            cmocka_unit_test(who_still_asks_is_answered_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
