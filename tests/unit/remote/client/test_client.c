/* One client, and a broker that does as it is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "controller/remote/client/client.h"
#include "controller/remote/client/peer.h"
#include "controller/kafka/wire/messages.h"
#include "tests/unit/remote/client/mock_broker.h"

#define SASL "security.protocol=SASL_PLAINTEXT\n"
#define PLAIN SASL "sasl.mechanisms=PLAIN\nsasl.username=anna\nsasl.password=x\n"
#define OAUTH SASL "sasl.mechanism=OAUTHBEARER\n"

static atomic_int skipped_ms; /* added to the clock */

static struct client *new_client(const char *properties, const char *token_command)
{
    struct client *c = NULL;
    char *why = NULL;
    g_autofree char *file = NULL;
    if (properties) {
        close(g_file_open_tmp("client.XXXXXX", &file, NULL));
        assert_true(g_file_set_contents(file, properties, -1, NULL));
    }
    if (client_new(&(struct client_config){.command_config = file, .token_command = token_command}, &c, &why) < 0)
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
    const struct MetadataResponse *r = ask_and_wait(c, &q, &why);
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
            {GOOD, "there", "the broker belongs to another cluster (here, not there)"},
            {OLD, "here", "7"},
            {CLOSES_WHEN_IDLE, "here", "7"},
            {SPEAKS_TLS, NULL, "the listener uses TLS: set security.protocol=SSL or SASL_SSL in --command-config=FILE"},
            {SPEAKS_HTTP, NULL, "the server is not a Kafka broker"},
            {BOASTS, NULL, "its response has 1073741824 bytes; the limit is 256 MiB"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct client *c = new_client(NULL, NULL);
        broker_start(&b, cases[i].behaviour);
        for (int n = 0; n < 3; n++)
            assert_says(c, &b, cases[i].cluster, cases[i].says);
        if (cases[i].behaviour == CLOSES_WHEN_IDLE)
            assert_int_equal(atomic_load(&b.connections), 2);
        client_free(c);
        broker_stop(&b);
    }
}

/* Whole milliseconds, as the client counts them: in microseconds its wait can be almost 1 ms short. */
static int64_t now_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

static void silence_is_waited_for_once(void **state)
{
    struct broker b;
    struct client *c = new_client(NULL, NULL);
    broker_start(&b, GOOD);
    assert_says(c, &b, NULL, "7");
    atomic_store(&b.deaf, true);
    int64_t begun = now_ms();
    assert_says(c, &b, NULL, "the broker does not respond");
    int64_t first = now_ms() - begun;
    for (int i = 0; i < 100; i++)
        assert_says(c, &b, NULL, "the broker does not respond");
    int64_t others = now_ms() - begun - first;
    assert_true(first >= CLIENT_SILENCE_MS);
    assert_true(others < 10 * first); /* 100 times, if each waited */
    atomic_store(&b.deaf, false);
    skipped_ms += CLIENT_SILENCE_MS;  /* ends the attempt that the broker ignored */
    for (bool back = false; !back;) { /* the question after the one that finds it speaking */
        g_autofree char *said = ask(c, &b, NULL);
        back = strcmp(said, "7") == 0;
    }
    client_free(c);
    broker_stop(&b);
}

static void logins(void **state)
{
    static const char jaas[] = SASL "sasl.mechanism=PLAIN\n"
                                    "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
                                    "required \\\n  username=\"anna\" password=\"a \\\\\"b\\\\\"\";\n";
    static const struct {
        const char *properties, *token_command, *mechanism, *login, *says;
    } cases[] = {
            {jaas, NULL, "PLAIN", "anna|anna|a \"b\"", "7"},
            {"\xEF\xBB\xBF" PLAIN, NULL, "PLAIN", "anna|anna|x", "7"},
            {PLAIN, NULL, "PLAIN", "", "the broker rejected the login: who are you?; check the user name and password"},
            {PLAIN, NULL, "SCRAM-SHA-512", "", "the listener does not offer sasl.mechanism=PLAIN, only SCRAM-SHA-512"},
            {NULL, NULL, "PLAIN", "",
                    "the connection was closed; the listener probably requires a SASL login: set "
                    "security.protocol=SASL_PLAINTEXT in --command-config=FILE"},
            {SASL "sasl.mechanism=AWS_MSK_IAM", "echo t", "OAUTHBEARER", "n,,|auth=Bearer t||", "7"},
            {OAUTH "sasl.jaas.config=M required extension_a='1' extension_b=\"2\" extension_c=3;", "echo t",
                    "OAUTHBEARER", "n,,|auth=Bearer t|a=1|b=2|c=3||", "7"},
            {OAUTH "sasl.oauthbearer.extensions=a=1, b=2", "echo t", "OAUTHBEARER", "n,,|auth=Bearer t|a=1|b=2||", "7"},
            {OAUTH, "echo you", "OAUTHBEARER", "",
                    "the broker rejected the login: who are [hidden]?; check the token that --token-command prints"},
            {OAUTH, "false", "OAUTHBEARER", "", "--token-command failed with exit status 1"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct broker b;
        struct client *c = new_client(cases[i].properties, cases[i].token_command);
        broker_start(&b, GOOD);
        b.mechanism = cases[i].mechanism;
        b.login = cases[i].login;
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
            {OAUTH, "sasl.mechanism=OAUTHBEARER: add --token-command"},
            {SASL "sasl.mechanism=AWS_MSK_IAM", "sasl.mechanism=AWS_MSK_IAM: add --token-command"},
            {SASL "sasl.mechanism=SCRAM", "expected PLAIN, SCRAM-SHA-256"},
            {SASL "sasl.mechanism=PLAIN", "needs sasl.jaas.config, or sasl.username and sasl.password"},
            {SASL "sasl.mechanism=PLAIN\nsasl.jaas.config=M required username=a password='b;",
                    "sasl.jaas.config: a closing quote is missing"},
            {SASL "sasl.mechanism=PLAIN\nsasl.jaas.config=M required username=a password 'b';",
                    "sasl.jaas.config: expected KEY=VALUE"},
            {SASL "sasl.username=anna\nsasl.password=x", "set sasl.mechanism"},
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
    assert_string_equal(why, "kafkafs is shutting down");
    q->life = err;
}

static void who_still_asks_is_answered_at_the_end(void **state)
{
    struct broker b;
    struct client *c = new_client(NULL, NULL);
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
        struct client *c = new_client(NULL, NULL);
        g_autofree char *why = NULL;
        broker_start(&b, cases[i].behaviour);
        atomic_store(&b.drops, cases[i].drops);
        g_free(ask(c, &b, NULL)); /* opens the connection */
        struct client_question q = deletion(&b, cases[i].writes);
        q.sent = cases[i].received == 0; /* left from an earlier use */
        assert_int_equal(ask_and_wait(c, &q, &why) != NULL, cases[i].succeeds);
        assert_int_equal(q.sent, cases[i].received > 0);
        client_free(c);
        broker_stop(&b);
        assert_int_equal(atomic_load(&b.deletions), cases[i].received);
        arena_free(q.memory);
    }
}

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
        struct peer_context plaintext = {0};
        assert_int_equal(peer_context_read(&plaintext, &(struct client_config){0}, NULL), 0);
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
        peer_context_clear(&plaintext);
        broker_stop(&b);
        arena_free(q.memory);
    }
}

/* A broker and a client. Timeouts are long, and tests move the clock. */
struct world {
    struct broker broker;
    struct client *client;
    struct arena *memory;
};

struct pending {
    struct client_question q; /* first */
    sem_t answered;
};

static void world_start(struct world *w, enum behaviour behaviour, const char *properties, const char *token_command)
{
    broker_start(&w->broker, behaviour);
    g_autofree char *all = g_strconcat("request.timeout.ms=99999999\n", properties, NULL);
    w->client = new_client(all, token_command);
    w->memory = arena_new();
}

static void world_stop(struct world *w)
{
    client_free(w->client);
    broker_stop(&w->broker);
    arena_free(w->memory);
}

static void post(struct client_question *q, const void *response, int err, const char *why)
{
    sem_post(&((struct pending *)q)->answered);
}

enum kind { READ, HANGING_READ, WRITE };

static void submit(struct world *w, struct pending *p, enum kind kind, int timeout_ms)
{
    const struct wire_message *request = kind == READ ? &MetadataRequest_message : &DeleteTopicsRequest_message;
    p->q = (struct client_question){.host = "127.0.0.1",
            .port = w->broker.port,
            .request = request,
            .body = request->body->defaults,
            .memory = w->memory,
            .answer = post,
            .writes = kind == WRITE,
            .channel = CHANNEL_ADMIN,
            .timeout_ms = timeout_ms};
    sem_init(&p->answered, 0, 0);
    client_ask(w->client, &p->q);
}

static int result(struct pending *p)
{
    assert_int_equal(sem_wait(&p->answered), 0);
    return p->q.err;
}

static int call(struct world *w, enum kind kind, int timeout_ms)
{
    struct pending p;
    submit(w, &p, kind, timeout_ms);
    return result(&p);
}

/* The requests go through another channel. They make the client's thread see the time before and after. */
static void pass_time(struct world *w, int ms)
{
    assert_says(w->client, &w->broker, NULL, "7");
    skipped_ms += ms;
    assert_says(w->client, &w->broker, NULL, "7");
}

static void a_timeout_fails_only_its_request(void **state)
{
    struct world w;
    struct pending hanging, behind;
    world_start(&w, IGNORES_DELETIONS, NULL, NULL);
    assert_int_equal(call(&w, READ, 0), 0);
    submit(&w, &hanging, HANGING_READ, 60000);
    submit(&w, &behind, READ, 120000);
    pass_time(&w, 2 * CLIENT_SILENCE_MS);
    assert_int_equal(sem_trywait(&hanging.answered), -1);
    pass_time(&w, 60000);
    assert_int_equal(result(&hanging), ETIMEDOUT);
    assert_int_equal(result(&behind), 0);
    assert_int_equal(behind.q.version, 9);
    world_stop(&w);
}

static void a_write_that_times_out_unsent_stays_unsent(void **state)
{
    struct world w;
    struct pending hanging, behind;
    world_start(&w, IGNORES_DELETIONS, NULL, NULL);
    assert_int_equal(call(&w, READ, 0), 0);
    submit(&w, &hanging, HANGING_READ, 60000);
    submit(&w, &behind, WRITE, 20000);
    pass_time(&w, 20000);
    assert_int_equal(result(&behind), ETIMEDOUT);
    assert_false(behind.q.sent);
    pass_time(&w, 40000);
    assert_int_equal(call(&w, READ, 0), 0);
    world_stop(&w);
    assert_int_equal(w.broker.deletions, 1);
}

/* The broker answers no Metadata, so no greeting ends. */
static void only_harmless_reads_precede_the_end_of_the_greeting(void **state)
{
    for (enum kind kind = READ; kind <= WRITE; kind++) {
        struct world w;
        struct pending p;
        world_start(&w, GOOD, NULL, NULL);
        w.broker.ignores = &MetadataRequest_message;
        submit(&w, &p, kind, 60000);
        while (w.broker.ignored < (kind == READ ? 2 : 1))
            g_thread_yield();
        world_stop(&w);
        assert_int_equal(result(&p), ESHUTDOWN);
        assert_int_equal(p.q.sent, kind == READ);
        assert_int_equal(w.broker.deletions, 0);
    }
}

static void only_a_recent_response_spares_a_write_its_check(void **state)
{
    static const struct {
        int began_ms, pause_ms; /* before the response; after it */
        bool checks;
    } cases[] = {{10, 0, false}, {-60000, 0, true}, {10, 1000, true}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct world w;
        g_autofree char *why = NULL;
        world_start(&w, GOOD, NULL, NULL);
        struct client_question q = deletion(&w.broker, true);
        q.channel = CHANNEL_ADMIN;
        q.began_ms = now_ms() - cases[i].began_ms;
        q.timeout_ms = cases[i].checks ? 50 : 60000;
        assert_int_equal(call(&w, READ, 0), 0);
        skipped_ms += cases[i].pause_ms;
        w.broker.ignores = &MetadataRequest_message;
        ask_and_wait(w.client, &q, &why);
        assert_int_equal(q.sent, !cases[i].checks);
        arena_free(q.memory);
        world_stop(&w);
    }
}

static void a_deadline_includes_the_login(void **state)
{
    struct world w;
    struct pending p = {.q = {.host = "127.0.0.1", .request = &MetadataRequest_message, .answer = post}};
    world_start(&w, GOOD, PLAIN, NULL);
    w.broker.mechanism = "PLAIN";
    w.broker.ignores = &SaslAuthenticateRequest_message;
    p.q.port = w.broker.port;
    p.q.timeout_ms = 50;
    p.q.fixed_timeout = true;
    sem_init(&p.answered, 0, 0);
    client_ask(w.client, &p.q);
    assert_int_equal(result(&p), ETIMEDOUT);
    assert_false(p.q.sent);
    world_stop(&w);
}

static void a_throttle_is_waited_out(void **state)
{
    struct world w;
    struct pending next;
    world_start(&w, GOOD, NULL, NULL);
    w.broker.throttle_ms = CLIENT_THROTTLE_MS;
    assert_int_equal(call(&w, WRITE, 0), 0);
    assert_int_equal(call(&w, WRITE, CLIENT_THROTTLE_MS / 2), EAGAIN);
    submit(&w, &next, READ, CLIENT_SILENCE_MS);
    pass_time(&w, 2 * CLIENT_SILENCE_MS);
    assert_int_equal(sem_trywait(&next.answered), -1);
    pass_time(&w, CLIENT_THROTTLE_MS);
    assert_int_equal(result(&next), 0);

    w.broker.throttle_ms = INT32_MAX;
    assert_int_equal(call(&w, WRITE, 0), 0);
    assert_int_equal(call(&w, READ, 0), EAGAIN);
    world_stop(&w);
    assert_int_equal(w.broker.deletions, 2);
}

static void sessions_are_replaced_before_they_expire(void **state)
{
    struct world w;
    world_start(&w, GOOD, PLAIN, NULL);
    w.broker.mechanism = "PLAIN";
    w.broker.login = "anna|anna|x";
    w.broker.session_ms = 60000;
    for (int i = 0; i < 12; i++) {
        assert_int_equal(call(&w, i % 3 ? WRITE : READ, 0), 0);
        skipped_ms += 20000;
    }
    assert_int_equal(w.broker.expired, 0);
    assert_int_equal(w.broker.connections, 6);

    w.broker.session_ms = -1; /* no endless logins */
    assert_int_equal(call(&w, WRITE, 0), ETIMEDOUT);
    world_stop(&w);
    assert_int_equal(w.broker.deletions, 8);
}

static void a_refused_token_is_replaced(void **state)
{
    struct world w;
    g_autofree char *runs = NULL;
    close(g_file_open_tmp("runs.XXXXXX", &runs, NULL));
    g_autofree char *command = g_strdup_printf("echo >>'%s'; wc -l <'%s'", runs, runs);
    world_start(&w, GOOD, OAUTH, command);
    w.broker.mechanism = "OAUTHBEARER";
    w.broker.login = "n,,|auth=Bearer 1||";
    assert_says(w.client, &w.broker, NULL, "7");
    w.broker.login = "n,,|auth=Bearer 2||";
    assert_int_equal(call(&w, WRITE, 0), 0);
    assert_int_equal(w.broker.connections, 3); /* the first token was tried */
    world_stop(&w);
    unlink(runs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(what_answers_there),
            cmocka_unit_test(silence_is_waited_for_once),
            cmocka_unit_test(a_write_is_sent_at_most_once),
            cmocka_unit_test(a_write_waits_longer_than_a_read),
            cmocka_unit_test(logins),
            cmocka_unit_test(a_timeout_fails_only_its_request),
            cmocka_unit_test(a_write_that_times_out_unsent_stays_unsent),
            cmocka_unit_test(only_harmless_reads_precede_the_end_of_the_greeting),
            cmocka_unit_test(only_a_recent_response_spares_a_write_its_check),
            cmocka_unit_test(a_deadline_includes_the_login),
            cmocka_unit_test(a_throttle_is_waited_out),
            cmocka_unit_test(sessions_are_replaced_before_they_expire),
            cmocka_unit_test(a_refused_token_is_replaced),
            cmocka_unit_test(files_that_cannot_be_used),
            cmocka_unit_test(who_still_asks_is_answered_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
