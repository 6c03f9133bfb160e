/* Plans and the free space of disks, as live brokers report it. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define PLAN "/admin/reassign_partitions"
#define PLANS "/.state/plans/"
#define SENT(replicas) "AlterPartitionReassignments [orders [0 " replicas "]]\n"

/* Each partition has a tenth of a disk. */
enum { MESSAGES = 100, LOG_BYTES = MESSAGES * FAKE_MESSAGE_BYTES, DISK_BYTES = 10 * LOG_BYTES };

static int64_t free_bytes[FAKE_NODES];
static int64_t copied; /* by broker 4, of each log that it has; -1: all */
static int asked[FAKE_NODES];

static void report_disks(struct fake_call *call)
{
    if (call->request != &DescribeLogDirsRequest_message)
        return;
    struct DescribeLogDirsResponse *response = call->response;
    asked[call->broker]++;
    WIRE_FOREACH (dir, response->Results) {
        dir->UsableBytes = free_bytes[call->broker];
        dir->TotalBytes = free_bytes[call->broker] < 0 ? -1 : DISK_BYTES;
        WIRE_FOREACH (t, dir->Topics)
            WIRE_FOREACH (log, t->Partitions)
                if (call->broker == 4 && copied >= 0)
                    log->PartitionSize = copied;
    }
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 2, "12", MESSAGES);
    fake.after = report_disks;
    copied = -1;
    memset(asked, 0, sizeof asked);
    for (int b = 0; b < FAKE_NODES; b++)
        free_bytes[b] = DISK_BYTES / 2;
    return 0;
}

static int move_to(const char *replicas)
{
    g_autofree char *plan =
            g_strdup_printf("{'version':1,'partitions':[{'topic':'orders','partition':0,'replicas':%s}]}", replicas);
    return fs_write(PLAN, plan);
}

/* ---- written plans ---- */

static void test_copies_that_fit_have_no_warning(void **state)
{
    free_bytes[4] = 2 * LOG_BYTES;
    fake_mount(MOUNT_CONFIRM);
    assert_sends(move_to("[1,4]"), SENT("[1, 4]"));
    assert_string_equal(fs_errors(), "");
    assert_int_equal(asked[3], 0);
}

static void test_a_disk_beyond_the_limit_has_only_a_warning(void **state)
{
    free_bytes[4] = LOG_BYTES;
    fake_mount(MOUNT_CONFIRM);
    assert_sends(move_to("[1,4]"), SENT("[1, 4]"));
    assert_contains(fs_errors(), "take a disk of broker 4 beyond 90 %");
}

static void test_copies_beyond_the_free_bytes_are_held(void **state)
{
    free_bytes[4] = LOG_BYTES - 1;
    fake_mount(MOUNT_CONFIRM);
    assert_held(move_to("[1,4]"), "exceed the free space of broker 4");
    free_bytes[4] -= 50;
    fake_partition("orders", 0)->end++;
    assert_sends(fs_confirm(), SENT("[1, 4]"));
}

static void test_a_confirmation_fails_for_a_disk_that_has_filled_since(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(move_to("[1,4]"), "orders-0");
    free_bytes[4] = 0;
    assert_int_not_equal(fs_confirm(), 0);
    assert_contains(fs_errors(), "whether the copies fit on broker 4");
}

static void test_unknown_free_bytes_hold_nothing(void **state)
{
    free_bytes[4] = -1;
    fake_mount(MOUNT_CONFIRM);
    assert_sends(move_to("[1,4]"), SENT("[1, 4]"));
    assert_contains(fs_errors(), "the free space of some brokers (4) is unknown");
}

static void test_a_silent_receiver_holds_nothing(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    fake.nodes[4] = NODE_SILENT;
    assert_sends(move_to("[1,4]"), SENT("[1, 4]"));
    assert_contains(fs_errors(), "the free space of some brokers (4) is unknown");
}

static void test_a_plan_without_copies_asks_no_broker(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(move_to("[2,1]"), SENT("[2, 1]"));
    assert_int_equal(asked[1] + asked[2] + asked[3] + asked[4], 0);
}

static void test_a_running_move_counts_with_what_it_has_yet_to_copy(void **state)
{
    fake_move(fake_partition("orders", 1), "14");
    fake_mount(MOUNT_CONFIRM);
    free_bytes[4] = LOG_BYTES + 1000;
    copied = LOG_BYTES - 1001;
    assert_held(move_to("[1,4]"), "exceed the free space of broker 4");
    copied++;
    assert_sends(move_to("[1,4]"), SENT("[1, 4]"));
}

/* ---- plans that are read ---- */

static void test_a_drain_asks_each_broker_once_and_avoids_a_full_disk(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_read(PLANS "drain/2"), "[1,4]");
    for (int b = 1; b <= 4; b++)
        assert_int_equal(asked[b], 1);
    free_bytes[4] = LOG_BYTES / 2;
    const char *plan = fs_read(PLANS "drain/2");
    assert_contains(plan, "[1,3]");
    assert_null(strstr(plan, "[1,4]"));
}

static void test_a_broker_that_has_just_crashed_can_be_drained(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.nodes[2] = NODE_SILENT;
    assert_contains(fs_read(PLANS "drain/2"), "orders");
    assert_contains(fs_errors(), "broker 2 does not respond");
    assert_null(strstr(fs_errors(), "may fill a disk"));
    assert_string_equal(fs_read(PLANS "balance_bytes"), "ETIMEDOUT");
    fake_topic("orders")->hidden = true;
    assert_string_equal(fs_read(PLANS "drain/2"), "EACCES");
}

static void test_bytes_are_balanced_on_brokers_that_tell_no_free_space(void **state)
{
    free_bytes[3] = free_bytes[4] = -1;
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_read(PLANS "balance_bytes"), "orders");
    assert_contains(fs_errors(), "the free space of some brokers (3,4) is unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_copies_that_fit_have_no_warning),
            FAKE_TEST(test_a_disk_beyond_the_limit_has_only_a_warning),
            FAKE_TEST(test_copies_beyond_the_free_bytes_are_held),
            FAKE_TEST(test_a_confirmation_fails_for_a_disk_that_has_filled_since),
            FAKE_TEST(test_unknown_free_bytes_hold_nothing),
            FAKE_TEST(test_a_silent_receiver_holds_nothing),
            FAKE_TEST(test_a_plan_without_copies_asks_no_broker),
            FAKE_TEST(test_a_running_move_counts_with_what_it_has_yet_to_copy),
            FAKE_TEST(test_a_drain_asks_each_broker_once_and_avoids_a_full_disk),
            FAKE_TEST(test_a_broker_that_has_just_crashed_can_be_drained),
            FAKE_TEST(test_bytes_are_balanced_on_brokers_that_tell_no_free_space),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
