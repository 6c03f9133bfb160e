/* How long each step of a connection is waited for. The clock stands still unless a test moves it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <netinet/in.h>
#include <unistd.h>
#include "controller/remote/client/peer_core.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/properties.h"
#include "tests/fixture/addresses.h"
#include "tests/unit/remote/client/mock_broker.h"

#define SETUP "socket.connection.setup.timeout"
#define PLAIN "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=b\n"

static _Atomic int64_t now_ms = 1;
gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return now_ms * 1000;
}

struct attempt {
    struct client_question q; /* first */
    struct peer_context context;
    struct peer *peer;
    char *said; /* NULL: the question is open */
};

static void note(struct client_question *q, const void *response, int err, const char *why)
{
    ((struct attempt *)q)->said = g_strdup(response ? "a response" : why);
}

static void begin(struct attempt *a, const char *properties, bool patient, const char *host, int32_t port)
{
    g_autoptr(GHashTable) settings = properties_new();
    char *why = NULL;
    *a = (struct attempt){.q = {.request = &MetadataRequest_message, .memory = arena_new(), .answer = note}};
    a->q.body = wire_new(a->q.memory, a->q.request);
    assert_int_equal(properties_parse(properties, strlen(properties), settings, &why), 0);
    const struct client_config config = {.command_config = "file", .settings = settings};
    assert_int_equal(peer_context_read(&a->context, &config, &why), 0);
    a->context.timeouts.patient = patient;
    a->peer = peer_new(&a->context, host, port);
    peer_ask(a->peer, &a->q);
}

static void end(struct attempt *a)
{
    peer_free(a->peer);
    peer_context_clear(&a->context);
    arena_free(a->q.memory);
    g_free(a->said);
}

static void step(struct attempt *a)
{
    struct pollfd fd;
    peer_poll(a->peer, &fd);
    poll(&fd, 1, 1);
    peer_work(a->peer);
}

static void gives_up_after(struct attempt *a, int ms, const char *reason)
{
    now_ms += ms - 1;
    peer_work(a->peer);
    if (a->said)
        fail_msg("before %d ms: %s", ms, a->said);
    now_ms++;
    peer_work(a->peer);
    if (!a->said || !strstr(a->said, reason))
        fail_msg("after %d ms: %s", ms, a->said ? a->said : "it still waits");
}

static void a_broker_that_ignores_a_request(void **state)
{
    static const struct {
        const struct wire_message *ignored;
        const char *properties;
        int ms, patient_ms;
    } cases[] = {
            {&ApiVersionsRequest_message, "", 3000, 10000},
            {&ApiVersionsRequest_message, SETUP ".ms=20000", 3000, 20000},
            {&ApiVersionsRequest_message, "request.timeout.ms=60000", 3000, 60000},
            {&ApiVersionsRequest_message, "request.timeout.ms=500", 500, 500},
            {&SaslHandshakeRequest_message, PLAIN, 30000, 30000},
            {&SaslAuthenticateRequest_message, PLAIN, 30000, 30000},
            {&SaslAuthenticateRequest_message, PLAIN "socket.timeout.ms=7000", 7000, 7000},
            {&MetadataRequest_message, "", 3000, 30000},
            {&MetadataRequest_message, "request.timeout.ms=soon", 3000, 30000},
            {&MetadataRequest_message, "request.timeout.ms=0", 3000, 30000},
    };
    for (size_t i = 0; i < 2 * G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct attempt a;
        broker_start(&b, GOOD);
        b.ignores = cases[i / 2].ignored;
        b.mechanism = strstr(cases[i / 2].properties, "PLAIN") ? "PLAIN" : NULL;
        begin(&a, cases[i / 2].properties, i % 2, "127.0.0.1", b.port);
        while (b.ignored == 0 && !a.said)
            step(&a);
        gives_up_after(&a, i % 2 ? cases[i / 2].patient_ms : cases[i / 2].ms, "does not respond");
        assert_true(a.context.timed_out);
        end(&a);
        broker_stop(&b);
    }
}

static void a_read_ends_with_the_write_that_it_serves(void **state)
{
    struct broker b;
    struct attempt a;
    broker_start(&b, GOOD);
    b.ignores = &MetadataRequest_message;
    begin(&a, "", /* patient= */ true, "127.0.0.1", b.port);
    a.q.cutoff_ms = now_ms + 5000;
    while (b.ignored == 0 && !a.said)
        step(&a);
    gives_up_after(&a, 5000, "the time of this write");
    end(&a);
    broker_stop(&b);
}

/* Asks another question on the connection of `a`, and returns when it has been sent. */
static void send_behind(struct attempt *a, struct attempt *next, const struct wire_message *request, int limit_ms)
{
    *next = (struct attempt){.q = {.request = request, .memory = a->q.memory, .answer = note, .limit_ms = limit_ms}};
    next->q.body = wire_new(a->q.memory, request);
    peer_ask(a->peer, &next->q);
    while (!next->q.sent)
        step(a);
}

/* Without a controller, two requests hang. The second was sent a moment later, so it moves to the next connection. If
 * it got its whole timeout back there, the next request would time out with it, although the broker would answer. */
static void a_read_that_is_sent_again_keeps_only_the_rest_of_its_time(void **state)
{
    enum { LIMIT_MS = 4000, GAP_MS = 3 };
    struct broker b;
    struct attempt a, first, second, next;
    broker_start(&b, GOOD);
    b.ignores = &DescribeClusterRequest_message;
    begin(&a, "", false, "127.0.0.1", b.port);
    while (!a.said)
        step(&a);
    send_behind(&a, &first, &DescribeClusterRequest_message, LIMIT_MS);
    now_ms += GAP_MS;
    send_behind(&a, &second, &DescribeClusterRequest_message, LIMIT_MS);
    now_ms += LIMIT_MS - GAP_MS;
    peer_work(a.peer);
    assert_non_null(first.said);
    while (!peer_is_open(a.peer))
        step(&a);
    send_behind(&a, &next, &MetadataRequest_message, LIMIT_MS);
    second.peer = a.peer;
    gives_up_after(&second, GAP_MS, "got no response");
    while (!next.said)
        step(&a);
    assert_string_equal(next.said, "a response");
    end(&a);
    g_free(first.said);
    g_free(second.said);
    g_free(next.said);
    broker_stop(&b);
}

static void remote_reads_count_until_the_broker_has_given_up(void **state)
{
    enum { SEARCHES = 4, BROKER_TIMEOUT_MS = 30000 };
    struct broker b;
    struct attempt a, searches[SEARCHES];
    broker_start(&b, GOOD);
    begin(&a, "", false, "127.0.0.1", b.port);
    while (!a.said)
        step(&a);
    b.ignores = &MetadataRequest_message;
    for (int i = 0; i < SEARCHES; i++) {
        searches[i] = (struct attempt){.q = a.q};
        searches[i].q.sent = false;
        searches[i].q.limit_ms = 1000;
        searches[i].q.remote_reads = CLIENT_MAX_REMOTE_READS / 2;
    }
    for (int i = 0; i < SEARCHES - 1; i++)
        peer_ask(a.peer, &searches[i].q);
    step(&a);
    assert_true(searches[1].q.sent);
    assert_false(searches[2].q.sent);
    now_ms += 1000;
    while (!searches[2].said && !searches[2].q.sent)
        step(&a);
    assert_false(searches[2].q.sent);
    b.ignores = NULL;
    peer_close(a.peer);
    now_ms += BROKER_TIMEOUT_MS;
    peer_ask(a.peer, &searches[3].q);
    while (!searches[3].said)
        step(&a);
    assert_string_equal(searches[3].said, "a response");
    end(&a);
    for (int i = 0; i < SEARCHES; i++)
        g_free(searches[i].said);
    broker_stop(&b);
}

static void a_connection_that_does_not_open(void **state)
{
    static const struct {
        const char *properties;
        int ms, patient_ms;
    } cases[] = {{"", 3000, 10000}, {SETUP ".ms=500", 500, 500}, {SETUP ".ms=20000", 20000, 20000},
            {SETUP ".max.ms=25000", 3000, 25000}};
    for (size_t i = 0; i < 2 * G_N_ELEMENTS(cases); i++) {
        struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        g_assert(fd >= 0);
        assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at) + listen(fd, 1), 0);
        assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &(socklen_t){sizeof at}), 0);
        g_autofree char *properties = g_strconcat("security.protocol=SSL\n", cases[i / 2].properties, NULL);
        struct attempt a;
        struct pollfd waits = {0};
        begin(&a, properties, i % 2, "127.0.0.1", ntohs(at.sin_port));
        for (; waits.events != POLLIN; peer_poll(a.peer, &waits))
            step(&a);
        gives_up_after(&a, i % 2 ? cases[i / 2].patient_ms : cases[i / 2].ms, "TLS handshake");
        end(&a);
        close(fd);
    }
}

static GMutex name_server; /* it does not respond while the test holds this */

static void await_name_server(void)
{
    g_mutex_lock(&name_server);
    g_mutex_unlock(&name_server);
}

static void a_slow_lookup_is_not_the_brokers_silence(void **state)
{
    struct broker b;
    struct attempt a;
    broker_start(&b, GOOD);
    several_ports[0] = several_ports[1] = b.port;
    several_delay = await_name_server;
    g_mutex_lock(&name_server);
    begin(&a, "", false, SEVERAL, 1);
    peer_work(a.peer);
    now_ms += STREAM_LOOKUP_MS - 1;
    peer_work(a.peer);
    g_mutex_unlock(&name_server);
    while (!a.said)
        step(&a);
    assert_string_equal(a.said, "a response");
    end(&a);

    g_mutex_lock(&name_server); /* control */
    begin(&a, "", false, SEVERAL, 1);
    peer_work(a.peer);
    gives_up_after(&a, STREAM_LOOKUP_MS, "lookup timed out");
    assert_false(a.context.timed_out); /* patience would not help */
    end(&a);
    g_mutex_unlock(&name_server);
    broker_stop(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_slow_lookup_is_not_the_brokers_silence),
            cmocka_unit_test(a_read_ends_with_the_write_that_it_serves),
            cmocka_unit_test(a_read_that_is_sent_again_keeps_only_the_rest_of_its_time),
            cmocka_unit_test(remote_reads_count_until_the_broker_has_given_up),
            cmocka_unit_test(a_broker_that_ignores_a_request), cmocka_unit_test(a_connection_that_does_not_open)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
