/* What `settled` waits for on zk://. The test plays the controller and the clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <semaphore.h>
#include "controller/admin/ensemble/awaited.h"
#include "tests/fixture/memory_tree.h"

#define T "/brokers/topics/t"
#define NEW "/brokers/topics/new"
#define MARKER "/admin/delete_topics/t"
#define PLAN "/admin/reassign_partitions"
#define ONE_PARTITION "{'version':2,'partitions':{'0':[1]}}"
#define MOVING                                                                                                         \
    "{'version':2,'partitions':{'0':[2,1],'1':[1]},'adding_replicas':{'0':[2]},'removing_replicas':{'0':[1]}}"
#define ENTRY "{'topic':'t','partition':0,'replicas':[2]}"
#define BLOCKED_ENTRY "{'topic':'t','partition':1,'replicas':[9]}"
#define MOVE "{'partitions':[" ENTRY "]}"
#define HOUR_MS 3600000

static enum writer { OTHER, OWN } writer;
static struct memory_tree tree;
static struct awaited_mount mount;
static struct awaited *awaited;
static _Atomic int64_t clock_ms;
static gen_t cause; /* of the last commit */
static uint64_t errors_read;

static int64_t now_ms(void)
{
    return clock_ms;
}

static int64_t wall_ms(void *ctx)
{
    return 1;
}

static void feed(void *ctx, struct commit *commit)
{
    mirror_apply(tree.mirror, commit);
    if (!awaited)
        return;
    struct commit c = *commit;
    c.txn = writer == OWN ? c.txn : NULL;
    c.gen = settle_hold_now(mount.settle);
    cause = awaited_feed(awaited, &c);
    settle_release(mount.settle, cause);
    settle_release(mount.settle, c.gen);
}

static void put(enum writer by, const char *path, const char *text)
{
    g_autofree char *json = g_strdelimit(g_strdup(text), "'", '"');
    writer = by;
    assert_int_equal(tree_put(&tree, path, bytes_from_string(json)), ZOK);
    writer = OTHER;
}

static void drop(const char *path)
{
    assert_int_equal(tree_delete(&tree, path), ZOK);
}

static void put_state(const char *topic, int partition, int leader, const char *isr)
{
    g_autofree char *all = g_strdup_printf("%s/partitions", topic), *one = g_strdup_printf("%s/%d", all, partition);
    g_autofree char *path = g_strdup_printf("%s/state", one);
    g_autofree char *text =
            g_strdup_printf("{'controller_epoch':1,'leader':%d,'version':1,'leader_epoch':0,'isr':[%s]}", leader, isr);
    tree_create(&tree, all, NULL, 0);
    tree_create(&tree, one, NULL, 0);
    put(OTHER, path, text);
}

static void pass(int64_t ms)
{
    awaited_expire(awaited);
    clock_ms += ms;
    awaited_expire(awaited);
}

static void post(void *done)
{
    if (done)
        sem_post(done);
}

static bool waits(void)
{
    return settle_cancel(mount.settle, settle_wait(mount.settle, settle_begin(mount.settle), post, NULL));
}

/* Since the last call. */
static bool warned(void)
{
    char text[1024];
    return journal_read(mount.errors, &errors_read, text, sizeof text) > 0;
}

static int setup(void **state)
{
    tree_open(&tree, &(struct store_config){.now_ms = wall_ms, .feed = feed});
    mount = (struct awaited_mount){.mirror = tree.mirror, .settle = settle_new(), .errors = journal_new(1 << 16)};
    errors_read = 0;
    awaited = awaited_new(&mount, now_ms);
    put(OTHER, "/controller", "{}");
    put(OTHER, "/brokers/ids/1", "{}");
    put(OTHER, "/brokers/ids/2", "{}");
    put(OTHER, T, ONE_PARTITION);
    put_state(T, 0, 1, "1");
    return 0;
}

static int teardown(void **state)
{
    awaited_free(awaited);
    awaited = NULL;
    assert_false(waits());
    tree_close(&tree);
    journal_free(mount.errors);
    settle_free(mount.settle);
    return 0;
}

static void a_topic_is_awaited_until_its_states_exist(void **state)
{
    put(OTHER, T, "{'version':2,'partitions':{'0':[1],'1':[1],'2':[1]}}");
    assert_false(waits());
    put(OWN, NEW, "{'version':2,'partitions':{'0':[1],'1':[9,2],'2':[9]}}");
    put_state(NEW, 0, 1, "1");
    assert_true(waits());
    put_state(NEW, 1, 2, "2");
    assert_false(waits());
    put(OTHER, "/brokers/ids/9", "{}");
    assert_true(waits());
    put_state(NEW, 2, 9, "9");
    assert_false(waits());
    assert_false(warned());
}

static void the_election_after_rm_controller_is_awaited(void **state)
{
    writer = OWN;
    drop("/controller");
    assert_true(waits());
    put(OTHER, "/controller", "{}");
    assert_false(waits());
    drop("/controller");
    assert_false(waits());
}

static void a_topic_is_not_awaited_without_a_controller_or_when_marked(void **state)
{
    put(OWN, NEW, ONE_PARTITION);
    drop("/controller");
    assert_false(waits());
    put(OTHER, "/controller", "{}");
    assert_true(waits());
    put(OTHER, "/admin/delete_topics/new", "");
    assert_false(waits());
}

static void an_ignored_request_times_out_with_one_warning(void **state)
{
    static const char *const requests[][2] = {
            {NEW, ONE_PARTITION},
            {MARKER, ""},
            {PLAN, MOVE},
            {PLAN, "not JSON"},
            {PLAN, "{'partitions':[]}"},
            {"/admin/preferred_replica_election", "{'partitions':[{'topic':'t','partition':0}]}"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(requests); i++) {
        put(OWN, requests[i][0], requests[i][1]);
        pass(AWAITED_TIMEOUT_MS - 1);
        assert_true(waits());
        assert_false(warned());
        pass(1);
        assert_false(waits());
        assert_true(warned());
        pass(AWAITED_TIMEOUT_MS);
        assert_false(warned());
    }
}

static void a_move_in_progress_is_awaited_beside_a_blocked_one(void **state)
{
    put(OTHER, T, MOVING);
    put(OWN, PLAN, "{'partitions':[]}");
    put(OWN, PLAN, "{'partitions':[" BLOCKED_ENTRY "," ENTRY "]}");
    pass(HOUR_MS);
    assert_true(waits());
    put_state(T, 0, -1, "1");
    assert_false(waits());
    put_state(T, 0, 1, "1");
    assert_true(waits());
    drop("/brokers/ids/2");
    assert_false(waits());
    put(OTHER, "/brokers/ids/2", "{}");
    assert_true(waits());
    put(OTHER, PLAN, "{'partitions':[" BLOCKED_ENTRY "]}");
    assert_false(waits());
    assert_false(warned());
}

static void a_move_that_starts_late_is_awaited_again(void **state)
{
    static const char *const started[] = {MOVING, "{'version':1,'partitions':{'0':[2,1]}}"};
    put(OWN, PLAN, MOVE);
    for (size_t i = 0; i < G_N_ELEMENTS(started); i++) {
        put(OTHER, T, ONE_PARTITION);
        pass(AWAITED_TIMEOUT_MS);
        assert_false(waits());
        put(OTHER, T, started[i]);
        pass(HOUR_MS);
        assert_true(waits());
    }
}

static void a_flapping_isr_counts_as_progress_once(void **state)
{
    put(OWN, MARKER, "");
    for (int i = 0; i < 2; i++) {
        pass(AWAITED_TIMEOUT_MS - 1);
        assert_true(waits());
        put_state(T, 0, 1, "1");
    }
    pass(1);
    assert_false(waits());
}

static void only_requests_of_the_same_time_extend_the_timeout(void **state)
{
    put(OWN, PLAN, MOVE);
    for (int i = 0; i < 2; i++) {
        put(OWN, "/admin/delete_topics/other", "");
        pass(AWAITED_TIMEOUT_MS - 1);
        drop("/admin/delete_topics/other");
        pass(1);
        assert_int_equal(waits(), i == 0);
    }
}

static void an_outage_does_not_count_against_the_controller(void **state)
{
    put(OWN, MARKER, "");
    awaited_connection(awaited, false);
    pass(AWAITED_OUTAGE_MS - 1);
    assert_true(waits());
    pass(1);
    assert_false(waits());
    awaited_connection(awaited, true);
    pass(AWAITED_TIMEOUT_MS - 1);
    assert_true(waits());
    assert_false(warned());
}

static void the_finishing_commit_takes_the_generation_of_the_request(void **state)
{
    put(OWN, MARKER, "");
    gen_t requested = cause;
    assert_true(waits());
    put(OTHER, NEW, ONE_PARTITION);
    assert_true(cause > requested);
    drop(MARKER);
    assert_int_equal(cause, requested);
    assert_false(waits());
}

static void the_thread_times_requests_out(void **state)
{
    sem_t done;
    sem_init(&done, 0, 0);
    assert_int_equal(awaited_start(awaited), 0);
    put(OWN, MARKER, "");
    struct settle_waiter *w = settle_wait(mount.settle, settle_begin(mount.settle), post, &done);
    clock_ms += AWAITED_TIMEOUT_MS;
    sem_wait(&done);
    awaited_stop(awaited);
    settle_cancel(mount.settle, w);
    assert_true(warned());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(a_topic_is_awaited_until_its_states_exist),
            TEST(the_election_after_rm_controller_is_awaited),
            TEST(a_topic_is_not_awaited_without_a_controller_or_when_marked),
            TEST(an_ignored_request_times_out_with_one_warning),
            TEST(a_move_in_progress_is_awaited_beside_a_blocked_one),
            TEST(a_move_that_starts_late_is_awaited_again),
            TEST(a_flapping_isr_counts_as_progress_once),
            TEST(only_requests_of_the_same_time_extend_the_timeout),
            TEST(an_outage_does_not_count_against_the_controller),
            TEST(the_finishing_commit_takes_the_generation_of_the_request),
            TEST(the_thread_times_requests_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
