/* What the quorum has confirmed: the answers of its brokers are scripted here. */
#include "tests/unit/remote/kraft/kraft_fixture.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include "controller/remote/client/client.h"
#include "controller/kafka/wire/messages.h"
#include "tests/fixture/store_step.h"

static struct client_question *question; /* the open one */
static char *asked_host;

void __wrap_client_ask(struct client *c, struct client_question *q);
void __wrap_client_ask(struct client *c, struct client_question *q)
{
    const struct DescribeQuorumRequest *r = q->body;
    assert_null(question);
    assert_string_equal(r->Topics.items[0].TopicName, "__cluster_metadata");
    assert_int_equal(q->channel, CHANNEL_FORWARDED);
    question = q;
    g_free(asked_host);
    asked_host = g_strdup(q->host);
}

/* The clock runs ahead, when a test has to wait. */
static int64_t ahead_us;
gint64 __real_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return __real_g_get_monotonic_time() + ahead_us;
}

gint64 __real_g_get_real_time(void);
gint64 __wrap_g_get_real_time(void);
gint64 __wrap_g_get_real_time(void)
{
    return __real_g_get_real_time() + ahead_us;
}

struct quorum_world {
    struct follower *f;
    struct log_writer *log;
    struct client *client;
};

static void register_broker(struct log_writer *w, int32_t id, const char *host)
{
    struct RegisterBrokerRecord *r = wire_new(w->memory, &RegisterBrokerRecord_message);
    struct RegisterBrokerRecord_BrokerEndpoint *e = wire_add(w->memory, r->EndPoints);
    r->BrokerId = id;
    r->Fenced = false;
    e->Name = "PLAINTEXT";
    e->Host = host;
    e->Port = 9092;
    log_writer_add(w, &RegisterBrokerRecord_message, r);
}

static void write_value(struct quorum_world *w, const char *key)
{
    log_writer_add(w->log, &ConfigRecord_message,
            &(struct ConfigRecord){.ResourceType = 4, .ResourceName = "1", .Name = key, .Value = "1"});
    log_writer_flush(w->log);
}

/* Three controllers, two brokers, and a value that was there at the mount. */
static int setup(void **state)
{
    struct quorum_world *w = g_new0(struct quorum_world, 1);
    w->f = follower_new();
    g_autofree char *path = follower_file(w->f, "00000000000000000000.log");
    char *why = NULL;
    assert_int_equal(client_new(&(struct client_config){0}, &w->client, &why), 0);
    w->log = log_writer_new(path, 0);
    log_writer_lead(w->log, 1, 1, 3);
    register_broker(w->log, 1, "one");
    register_broker(w->log, 2, "two");
    write_value(w, "first");
    w->f->client = w->client;
    follow(w->f);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct quorum_world *w = *state;
    question = NULL;
    client_stop(w->client);
    log_writer_free(w->log);
    follower_free(w->f);
    client_free(w->client);
    g_free(w);
    return 0;
}

static void answer(int64_t high_watermark, int16_t error)
{
    struct arena *memory = arena_new();
    struct client_question *q = question;
    struct DescribeQuorumResponse *r = wire_new(memory, &DescribeQuorumResponse_message);
    struct DescribeQuorumResponse_TopicData *topic = wire_add(memory, r->Topics);
    struct DescribeQuorumResponse_PartitionData *p = wire_add(memory, topic->Partitions);
    p->HighWatermark = high_watermark;
    p->LeaderEpoch = 2;
    p->ErrorCode = error;
    question = NULL;
    q->answer(q, r, 0, NULL);
    arena_free(memory);
}

static void be_silent(void)
{
    struct client_question *q = question;
    question = NULL;
    q->answer(q, NULL, ETIMEDOUT, "it does not answer");
}

/* The next question comes when the last answer has had time to become old. */
static void await_question(struct quorum_world *w)
{
    for (int64_t end = g_get_monotonic_time() + 10 * G_USEC_PER_SEC; !question; g_thread_yield()) {
        assert_true(g_get_monotonic_time() < end);
        store_step(w->f->store);
    }
}

static bool shows(struct quorum_world *w, const char *key)
{
    store_step(w->f->store);
    g_autofree char *config = value_of(w->f, "/config/brokers/1");
    return config && strstr(config, key);
}

static void assert_source_ends(struct quorum_world *w, const char *word)
{
    g_autofree char *source = kraft_source(w->f->store), *end = g_strconcat(", ", word, NULL);
    assert_true(g_str_has_suffix(source, end));
}

static void test_a_deposed_leader_is_not_confirmed_by_its_successor(void **state)
{
    struct quorum_world *w = *state;
    g_autofree char *epochs = follower_file(w->f, "leader-epoch-checkpoint");
    assert_true(shows(w, "first"));
    answer(w->log->next, 0);
    assert_true(g_file_set_contents(epochs, "0\n1\n1 0\n", -1, NULL));
    write_value(w, "second");
    await_question(w);
    answer(w->log->next + 5, 0);
    assert_false(shows(w, "second"));

    assert_true(g_file_set_contents(epochs, "0\n2\n1 0\n2 9\n", -1, NULL));
    await_question(w);
    answer(w->log->next + 5, 0);
    assert_true(shows(w, "second"));
}

static void test_what_is_confirmed_is_shown(void **state)
{
    struct quorum_world *w = *state;
    assert_true(shows(w, "first"));
    assert_source_ends(w, "unconfirmed");
    answer(w->log->next, 0);
    store_step(w->f->store);
    assert_source_ends(w, "confirmed");
    assert_null(question);

    int64_t before = w->log->next;
    write_value(w, "second");
    assert_false(shows(w, "second"));
    answer(before, 0); /* the followers have not fetched it yet */
    assert_false(shows(w, "second"));
    await_question(w);
    answer(w->log->next, 0);
    assert_true(shows(w, "second"));
    assert_source_ends(w, "confirmed");
}

static void test_nobody_says_it(void **state)
{
    struct quorum_world *w = *state;
    be_silent();
    be_silent(); /* the other broker */
    assert_null(question);
    write_value(w, "second");
    assert_true(shows(w, "second"));
    assert_source_ends(w, "unconfirmed");
    g_autofree char *errors = journal_text(w->f->errors);
    assert_string_equal(errors, "");
    await_question(w); /* they may be back */
    answer(w->log->next, 0);
    store_step(w->f->store);
    assert_source_ends(w, "confirmed");
}

/* In an election nobody knows it for a moment, and that is when something may be withdrawn. */
static void test_an_election(void **state)
{
    struct quorum_world *w = *state;
    answer(w->log->next, 0);
    write_value(w, "second");
    assert_false(shows(w, "second"));
    be_silent();
    be_silent();
    assert_false(shows(w, "second"));
    assert_source_ends(w, "confirmed");
    ahead_us += 10 * G_USEC_PER_SEC; /* it was none */
    await_question(w);
    be_silent();
    be_silent();
    assert_true(shows(w, "second"));
    assert_source_ends(w, "unconfirmed; stale: no controller is writing to this log");
    assert_false(kraft_health(w->f->store).up);
    write_value(w, "third"); /* the control: what is new is a sign of life */
    assert_true(shows(w, "third"));
    assert_true(kraft_health(w->f->store).up);
}

/* The withdrawn batch lies right behind a confirmed one, so one read of the file returns both. */
static void test_a_withdrawn_batch_is_never_shown(void **state)
{
    struct quorum_world *w = *state;
    answer(w->log->next, 0);
    write_value(w, "second");
    int64_t confirmed = w->log->next;
    off_t size = lseek(w->log->fd, 0, SEEK_END);
    write_value(w, "withdrawn");
    await_question(w);
    answer(confirmed, 0);
    assert_true(shows(w, "second") && !shows(w, "withdrawn"));

    assert_int_equal(ftruncate(w->log->fd, size), 0);
    w->log->next = confirmed;
    w->log->epoch++;
    write_value(w, "its.replacement");
    await_question(w);
    answer(w->log->next, 0);
    assert_false(shows(w, "withdrawn"));
    assert_true(shows(w, "its.replacement"));
    assert_source_ends(w, "confirmed");
}

/* A controller that was away goes on behind the leader's snapshot, with what the others may not have yet. */
static void test_a_log_that_begins_anew(void **state)
{
    struct quorum_world *w = *state;
    answer(w->log->next, 0);
    g_autofree char *old = follower_file(w->f, "00000000000000000000.log");
    g_autofree char *new = follower_file(w->f, "00000000000000000100.log");
    g_autofree char *snapshot = follower_file(w->f, "00000000000000000100-0000000001.checkpoint");
    log_writer_free(w->log);
    w->log = log_writer_new(snapshot, 0);
    log_writer_begin_snapshot(w->log);
    register_broker(w->log, 2, "two");
    write_value(w, "second");
    log_writer_end_snapshot(w->log);
    log_writer_free(w->log);
    w->log = log_writer_new(new, 100);
    write_value(w, "third");
    assert_int_equal(unlink(old), 0);
    assert_true(shows(w, "second") && !shows(w, "third"));
    await_question(w);
    answer(w->log->next, 0);
    assert_true(shows(w, "third"));
}

/* What was confirmed before says nothing about it. */
static void test_a_cluster_that_is_formatted_anew(void **state)
{
    struct quorum_world *w = *state;
    answer(w->log->next, 0);
    g_autofree char *path = follower_file(w->f, "00000000000000000000.log");
    log_writer_free(w->log);
    assert_int_equal(unlink(path), 0);
    w->log = log_writer_new(path, 0);
    log_writer_lead(w->log, 1, 1, 3);
    register_broker(w->log, 1, "one");
    log_writer_flush(w->log);
    assert_false(shows(w, "first"));
    assert_source_ends(w, "unconfirmed");
    await_question(w);
    answer(w->log->next, 0);
    store_step(w->f->store);
    assert_source_ends(w, "confirmed");
}

static void test_a_broker_that_refuses(void **state)
{
    enum { CLUSTER_AUTHORIZATION_FAILED = 31 };
    struct quorum_world *w = *state;
    g_autofree char *first = g_strdup(asked_host);
    answer(0, CLUSTER_AUTHORIZATION_FAILED);
    assert_string_not_equal(asked_host, first);
    answer(0, CLUSTER_AUTHORIZATION_FAILED);
    store_step(w->f->store);
    assert_source_ends(w, "unconfirmed");
    g_autofree char *errors = journal_text(w->f->errors);
    assert_non_null(strstr(errors, ": CLUSTER_AUTHORIZATION_FAILED\n"));
    assert_non_null(strstr(errors, "cannot get the quorum's committed offset from broker"));
}

static void note_done(struct txn *txn, void *done)
{
    *(bool *)done = true;
    txn_free(txn);
}

/* `settled` returns when all is shown that was confirmed at its beginning. */
static void test_the_barrier_waits_for_the_answer(void **state)
{
    struct quorum_world *w = *state;
    bool done = false;
    answer(w->log->next, 0);
    write_value(w, "second");
    store_step(w->f->store); /* asks before the barrier begins: that answer says too little */
    struct txn *txn = txn_new(TXN_CLIENT);
    txn->done = note_done;
    txn->arg = &done;
    store_submit(w->f->store, txn);
    store_step(w->f->store);
    answer(w->log->next - 1, 0);
    await_question(w);
    assert_false(done);
    answer(w->log->next, 0);
    assert_true(shows(w, "second"));
    assert_true(done);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_what_is_confirmed_is_shown), TEST(test_nobody_says_it),
            TEST(test_an_election), TEST(test_a_deposed_leader_is_not_confirmed_by_its_successor),
            TEST(test_a_withdrawn_batch_is_never_shown), TEST(test_a_log_that_begins_anew),
            TEST(test_a_cluster_that_is_formatted_anew), TEST(test_a_broker_that_refuses),
            TEST(test_the_barrier_waits_for_the_answer)};
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_free(asked_host);
    return failed;
}
