/* One reading of the cluster answers for several files. Each must get what its own reading would have found. */
#include <errno.h>
#include <semaphore.h>
#include "controller/admin/readers/fetch.h"
#include "fs/tree/policy.h"
#include "tests/fixture/fake/mount.h"
#include "tests/fixture/state_text.h"

enum { LS = 100, OTHER = 101, BROKERS = 4 };

static sem_t waits, held, released;
static unsigned log_requests, quorum_requests;
static bool holds_next;
static uint64_t epoch;

/* The cluster counts as so large that one reading runs at a time. */
uint64_t __wrap_mirror_count(struct mirror *m);
uint64_t __wrap_mirror_count(struct mirror *m)
{
    return 1000000;
}

/* These two tell the test when a reader has begun to wait for a reading. */
static _Thread_local bool is_joining;
struct fetch *__real_fetch_join(struct query *q, const char *key, int32_t broker);
struct fetch *__wrap_fetch_join(struct query *q, const char *key, int32_t broker);
struct fetch *__wrap_fetch_join(struct query *q, const char *key, int32_t broker)
{
    is_joining = true;
    struct fetch *f = __real_fetch_join(q, key, broker);
    is_joining = false;
    return f;
}

int __real_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock);
int __wrap_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock);
int __wrap_pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock)
{
    if (is_joining)
        sem_post(&waits);
    is_joining = false;
    return __real_pthread_cond_wait(cond, lock);
}

static void watch(struct fake_call *call)
{
    log_requests += call->request == &DescribeLogDirsRequest_message;
    quorum_requests += call->request == &DescribeQuorumRequest_message;
    if (holds_next && call->request == &DescribeQuorumRequest_message) {
        holds_next = false;
        sem_post(&held);
        sem_wait(&released);
    }
}

static int setup(void **state)
{
    sem_init(&waits, 0, 0); /* a single read may have waited for the one before it to leave */
    fake_begin();
    fake_add_topic("orders", 1, "14", 100);
    fake_add_topic("audit", 2, "23", 100);
    fake_mount(MOUNT_WRITE);
    fake.after = watch;
    log_requests = quorum_requests = 0;
    return 0;
}

struct reader {
    struct state_asked asked; /* first */
    char path[64];
    sem_t answered;
};

static void on_answer(struct state_question *q, const struct state_answer *answer)
{
    state_note_answer(q, answer);
    sem_post(&((struct reader *)q)->answered);
}

static void begin(struct reader *r, struct state_question question)
{
    sem_init(&r->answered, 0, 0);
    question.path = r->path;
    question.epoch = epoch;
    question.answer = on_answer;
    r->asked.question = question;
    fake_policy()->ask(fake_policy()->ctx, &r->asked.question);
}

static const char *end(struct reader *r)
{
    sem_wait(&r->answered);
    g_autofree char *text = r->asked.text;
    return g_intern_string(text);
}

/* ---- safe_to_stop ---- */

static struct reader first, later[BROKERS + 1];

static void begin_verdict(struct reader *r, int32_t broker)
{
    g_snprintf(r->path, sizeof r->path, "/.state/brokers/%d/safe_to_stop", broker);
    begin(r, (struct state_question){.query = STATE_READ});
}

/* The first reader has all its responses, and a reader for each broker waits. */
static void queue_readers(void)
{
    holds_next = true;
    begin_verdict(&first, 1);
    sem_wait(&held);
    for (int32_t b = 1; b <= BROKERS; b++) {
        begin_verdict(&later[b], b);
        sem_wait(&waits);
    }
    log_requests = quorum_requests = 0;
}

/* `expected` has a digit for each broker that may stop. Returns how often their reading has asked for the quorum. */
static unsigned assert_verdicts(const char *expected)
{
    const char *shared[BROKERS + 1];
    sem_post(&released);
    assert_string_equal(end(&first), "yes\n");
    for (int32_t b = 1; b <= BROKERS; b++)
        shared[b] = end(&later[b]);
    assert_in_range(log_requests, 0, BROKERS);
    unsigned looks = quorum_requests;
    for (int32_t b = 1; b <= BROKERS; b++) {
        assert_int_equal(strcmp(shared[b], "yes\n") == 0, strchr(expected, '0' + b) != NULL);
        assert_string_equal(shared[b], fs_read(later[b].path));
    }
    return looks;
}

static void test_all_brokers_share_one_reading(void **state)
{
    queue_readers();
    assert_int_equal(assert_verdicts("1234"), 1);
}

static void test_a_later_reader_gets_nothing_from_earlier_requests(void **state)
{
    queue_readers();
    fake_partition("orders", 0)->isr = "1";
    assert_verdicts("234");
}

static void test_a_broker_dies_before_the_shared_reading(void **state)
{
    queue_readers();
    fake.nodes[4] = NODE_SILENT;
    assert_verdicts("234");
}

static void test_a_refused_config_concerns_only_the_brokers_of_its_topic(void **state)
{
    queue_readers();
    fake.refusal = (struct fake_refusal){
            &DescribeConfigsRequest_message, "orders", KERR_TOPIC_AUTHORIZATION_FAILED, .times = INT_MAX};
    assert_verdicts("23");
}

static void test_each_broker_gets_the_min_isr_of_its_topics(void **state)
{
    queue_readers();
    fake_set_config("topics/audit", "min.insync.replicas", "2");
    assert_verdicts("14");
}

static void test_a_hidden_topic_means_no_for_all(void **state)
{
    queue_readers();
    fake_add_topic("secret", 1, "1", 100)->hidden = true;
    assert_verdicts("");
}

static void lose_quorum(struct fake_call *call)
{
    if (call->request == &DescribeQuorumRequest_message)
        call->err = ETIMEDOUT;
}

static void test_a_lost_quorum_request_means_no_for_all(void **state)
{
    queue_readers();
    fake.before = lose_quorum;
    assert_verdicts("");
}

static void test_the_quorum_is_judged_for_each_broker(void **state)
{
    queue_readers();
    fake.voters = "128";
    fake.nodes[8] = NODE_SILENT;
    assert_verdicts("34");
}

static void test_controllers_are_awaited_once(void **state)
{
    queue_readers();
    fake.voters = "789";
    unsigned looks = assert_verdicts("1234");
    quorum_requests = 0;
    fs_read(later[1].path);
    assert_int_equal(looks, quorum_requests);
}

/* ---- ls -l partitions ---- */

static const char *const lists[] = {"unavailable", "under_replicated", "under_min_isr", "at_min_isr", "reassigning"};

static const char *ask(const char *list, struct state_question question)
{
    struct reader r;
    g_snprintf(r.path, sizeof r.path, "/.state/partitions%s%s", list ? "/" : "", list ?: "");
    begin(&r, question);
    return end(&r);
}

static void list_directory(void)
{
    ask(NULL, (struct state_question){.query = STATE_LIST, .caller = LS});
    log_requests = 0;
}

static const char *stat_as(pid_t caller, const char *list)
{
    return ask(list, (struct state_question){.query = STATE_READ, .caller = caller, .for_size = true});
}

/* Any of the lists may come first. */
static void assert_like_single_reads(const char *list, const char *text)
{
    enum { N = G_N_ELEMENTS(lists) };
    const char *single[N];
    assert_string_equal(stat_as(OTHER, list), text);
    for (size_t k = 0; k < N; k++)
        single[k] = stat_as(OTHER, lists[k]);
    for (size_t start = 0; start < N; start++) {
        list_directory();
        for (size_t k = start; k < start + N; k++)
            assert_string_equal(stat_as(LS, lists[k % N]), single[k % N]);
        assert_in_range(log_requests, 0, BROKERS);
    }
}

static void test_a_long_listing_reads_the_cluster_once(void **state)
{
    assert_like_single_reads("under_replicated", "");
    fake_move(fake_partition("audit", 1), "234");
    assert_like_single_reads("reassigning", "audit-1\n");
    fake_set_config("topics/orders", "min.insync.replicas", "2");
    fake_stop_broker(4);
    assert_like_single_reads("under_min_isr", "orders-0\n");
}

static void test_a_list_that_fails_does_not_look_empty_in_a_listing(void **state)
{
    fake.refusal = (struct fake_refusal){
            &DescribeConfigsRequest_message, "orders", KERR_TOPIC_AUTHORIZATION_FAILED, .times = INT_MAX};
    assert_like_single_reads("at_min_isr", "EACCES");
    fake_add_topic("secret", 1, "1", 100)->hidden = true;
    assert_like_single_reads("unavailable", "EACCES");
    for (int32_t b = 1; b <= BROKERS; b++)
        fake.nodes[b] = NODE_SILENT;
    assert_like_single_reads("reassigning", "ETIMEDOUT");
}

/* A replica falls out of sync after the first stat of a listing. */
static void fall_behind_after_a_stat(void)
{
    fake_partition("orders", 0)->isr = "14";
    list_directory();
    assert_string_equal(stat_as(LS, "unavailable"), "");
    fake_partition("orders", 0)->isr = "1";
}

static void test_a_listing_serves_one_stat_of_its_caller(void **state)
{
    fall_behind_after_a_stat();
    assert_string_equal(stat_as(OTHER, "under_replicated"), "orders-0\n");
    assert_string_equal(stat_as(0, "under_replicated"), "orders-0\n");
    assert_string_equal(stat_as(LS, "under_replicated"), "");
    assert_string_equal(stat_as(LS, "under_replicated"), "orders-0\n");
    fall_behind_after_a_stat();
    assert_string_equal(
            ask("under_replicated", (struct state_question){.query = STATE_READ, .caller = LS}), "orders-0\n");
}

static void test_a_listing_ends_with_a_write_a_second_or_the_next_listing(void **state)
{
    fall_behind_after_a_stat();
    epoch++;
    assert_string_equal(stat_as(LS, "under_replicated"), "orders-0\n");
    fall_behind_after_a_stat();
    g_usleep(SHARE_US);
    assert_string_equal(stat_as(LS, "under_replicated"), "orders-0\n");
    fall_behind_after_a_stat();
    list_directory();
    assert_string_equal(stat_as(LS, "under_replicated"), "orders-0\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_all_brokers_share_one_reading),
            FAKE_TEST(test_a_later_reader_gets_nothing_from_earlier_requests),
            FAKE_TEST(test_a_broker_dies_before_the_shared_reading),
            FAKE_TEST(test_a_refused_config_concerns_only_the_brokers_of_its_topic),
            FAKE_TEST(test_each_broker_gets_the_min_isr_of_its_topics),
            FAKE_TEST(test_a_hidden_topic_means_no_for_all),
            FAKE_TEST(test_a_lost_quorum_request_means_no_for_all),
            FAKE_TEST(test_the_quorum_is_judged_for_each_broker),
            FAKE_TEST(test_controllers_are_awaited_once),
            FAKE_TEST(test_a_long_listing_reads_the_cluster_once),
            FAKE_TEST(test_a_list_that_fails_does_not_look_empty_in_a_listing),
            FAKE_TEST(test_a_listing_serves_one_stat_of_its_caller),
            FAKE_TEST(test_a_listing_ends_with_a_write_a_second_or_the_next_listing),
    };
    sem_init(&held, 0, 0);
    sem_init(&released, 0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
