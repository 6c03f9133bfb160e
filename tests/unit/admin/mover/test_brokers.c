/* Brokers on their way out: cordoned ones, racks, and rmdir. Topic t begins on brokers 1 and 2. */
#include "tests/unit/admin/mover/moves.h"

#define BROKER_4 "/.state/brokers/4"
#define UNREGISTER "UnregisterBroker 4\n"

enum { KAFKA_4_4 = 31, LOG_BYTES = 10 * FAKE_MESSAGE_BYTES };

static const char *cordoned, *racks;
static bool has_second_dir, is_second_dir_cordoned;

/* The first log dir has room for one copy, and the second for many. */
static void describe(struct fake_call *call)
{
    if (call->request == &MetadataRequest_message && racks)
        WIRE_FOREACH (b, ((struct MetadataResponse *)call->response)->Brokers)
            b->Rack = fake_format("%c", racks[b->NodeId - 1]);
    if (call->request != &DescribeLogDirsRequest_message)
        return;
    struct DescribeLogDirsResponse *response = call->response;
    response->Results.items->IsCordoned = fake_has_node(cordoned, call->broker);
    response->Results.items->TotalBytes = 100 * LOG_BYTES;
    response->Results.items->UsableBytes = has_second_dir ? LOG_BYTES : 50 * LOG_BYTES;
    if (has_second_dir)
        *wire_add(call->memory, response->Results) =
                (struct DescribeLogDirsResponse_DescribeLogDirsResult){.LogDir = "/more",
                        .TotalBytes = 100 * LOG_BYTES,
                        .IsCordoned = is_second_dir_cordoned,
                        .UsableBytes = is_second_dir_cordoned ? 90 * LOG_BYTES : LOG_BYTES};
}

static int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    fake.metadata_version = KAFKA_4_4;
    fake.after = describe;
    cordoned = "";
    racks = NULL;
    has_second_dir = is_second_dir_cordoned = false;
    fake_add_topic("t", 2, "12", 10);
    return 0;
}

/* ---- cordons ---- */

static void a_plan_that_names_a_cordoned_broker_sends_nothing(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    cordoned = "2";
    assert_refused(apply("t", "0:13 1:23"), EINVAL, "t-1: broker 2 is cordoned");
    assert_refused(apply("t", "0:21"), EINVAL, "t-0: broker 2 is cordoned");
    assert_string_equal(fs_held(), "");
    assert_held(apply("t", "0:13 1:12"), "reassigns 1 partition");
    cordoned = "3";
    assert_refused(fs_confirm(), EINVAL, "t-0: broker 3 is cordoned");
}

/* Without DescribeLogDirs, only the broker's config shows a cordon, and the tree has an old one. */
static void a_cordon_that_was_lifted_refuses_nothing_and_a_new_one_does(void **state)
{
    fake.after = NULL;
    fake.service.refused_requests = "DescribeLogDirs";
    fake_set_config("brokers/3", "cordoned.log.dirs", "*");
    fake_mount(MOUNT_WRITE);
    fake_set_config("brokers/3", "cordoned.log.dirs", NULL);
    fake_set_config("brokers/4", "cordoned.log.dirs", "*");
    assert_refused(apply("t", "0:14"), EINVAL, "broker 4 is cordoned");
    assert_ok(apply("t", "0:13"));
}

static void a_drain_uses_a_broker_whose_cordon_was_lifted(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_set_config("brokers/3", "cordoned.log.dirs", "*");
    fake_mount(MOUNT_WRITE);
    cordoned = "4";
    assert_int_equal(count_of(fs_read("/.state/plans/drain/1"), "[3,2]"), 2);
}

static void a_move_that_names_a_fenced_broker_goes_first_and_alone(void **state)
{
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    fake.refusal =
            (struct fake_refusal){&AlterPartitionReassignmentsRequest_message, "t", KERR_INVALID_REPLICA_ASSIGNMENT, 1};
    assert_result(apply("t", "0:13 1:14"), EINVAL, "AlterPartitionReassignments [t [1 [1, 4]]]\n");
    assert_contains(fs_errors(), "the other 1 were not sent");
    assert_sends(apply("t", "0:13 1:14"),
            "AlterPartitionReassignments [t [1 [1, 4]]]\nAlterPartitionReassignments [t [0 [1, 3]]]\n");
}

static void a_waiting_move_to_a_broker_that_is_cordoned_later_is_skipped(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_max_moves("1"));
    assert_ok(apply("t", "0:13 1:13"));
    cordoned = "3";
    finish("t", 0);
    assert_int_equal(fs_settle(60000), ECANCELED);
    assert_contains(fs_errors(), "t-1 was skipped: t-1: broker 3 is cordoned");
}

static void a_drain_moves_the_cordoned_replica_too_or_fails(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_mount(MOUNT_WRITE);
    cordoned = "2";
    const char *plan = fs_read("/.state/plans/drain/1");
    assert_int_equal(count_of(plan, "[3,4]") + count_of(plan, "[4,3]"), 2);
    assert_contains(fs_errors(), "the plan also takes some replicas (2) off broker 2");
    cordoned = "23";
    assert_string_equal(fs_read("/.state/plans/drain/1"), "EINVAL");
}

static void the_balance_plans_leave_out_a_partition_on_a_cordoned_broker(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_add_topic("u", 3, "1", 10);
    fake_mount(MOUNT_WRITE);
    cordoned = "2";
    for (int by_bytes = 0; by_bytes < 2; by_bytes++) {
        const char *plan = fs_read(by_bytes ? "/.state/plans/balance_bytes" : "/.state/plans/balance");
        assert_contains(plan, "\"u\"");
        assert_lacks(plan, "\"t\"");
    }
    assert_int_equal(count_of(fs_errors(), "The plan leaves out their partitions (2)"), 2);
}

static void an_uneven_balance_blames_the_cordon_and_no_racks(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_mount(MOUNT_WRITE);
    cordoned = "2";
    fs_read("/.state/plans/balance");
    assert_contains(fs_errors(), "because of a cordoned broker, brokers are left with");
}

static void a_new_replication_factor_drops_or_replaces_the_cordoned_replica(void **state)
{
    fake_mount(MOUNT_WRITE);
    cordoned = "1";
    assert_int_equal(count_of(fs_read("/.state/plans/replicas/t/1"), "[2]"), 2);
    const char *plan = fs_read("/.state/plans/replicas/t/3");
    assert_int_equal(count_of(plan, "[2,3,4]") + count_of(plan, "[2,4,3]"), 2);
    assert_string_equal(fs_read("/.state/plans/replicas/t/4"), "EINVAL");
}

/* ---- space and racks ---- */

static void a_cordoned_log_dir_is_no_free_space(void **state)
{
    has_second_dir = is_second_dir_cordoned = true;
    fake_mount(MOUNT_CONFIRM);
    assert_held(apply("t", "0:14 1:14"), "the copies exceed the free space of broker 4: /logs has 1000 of");
    assert_contains(fs_held(), "(1 kB free, 2 kB to copy)");
    assert_lacks(fs_held(), "counted as one");
}

static void a_warning_says_if_log_dirs_were_counted_as_one(void **state)
{
    has_second_dir = true;
    fake_mount(MOUNT_CONFIRM);
    assert_held(apply("t", "0:14 1:14"), "such as this one and /more, were counted as one disk");
}

static void a_written_plan_warns_of_a_lost_rack(void **state)
{
    racks = "abab";
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(apply("t", "0:14 1:2"), "t-0");
    assert_lacks(fs_held(), "rack");
    assert_held(apply("t", "0:14 1:13"), "would warn: some partitions (1) may lose a rack, such as t-1");
}

/* ---- rmdir ---- */

static void a_fenced_broker_without_replicas_is_held_and_then_unregistered(void **state)
{
    fake_stop_broker(4);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_rmdir(BROKER_4), "unregisters broker 4");
    assert_sends(fs_confirm(), UNREGISTER);
    assert_contains(fs_events(), "removed /.state/brokers/4");
    assert_string_equal(fs_list("/.state/brokers"), "1/ 2/ 3/");
    assert_contains(fs_read("/.state/undo"), "# not undone: only broker 4 itself");
}

static void a_broker_that_runs_or_is_named_stays(void **state)
{
    fake_stop_broker(4);
    fake_mount(MOUNT_CONFIRM);
    assert_refused(fs_rmdir("/.state/brokers/3"), EBUSY, "it is running");
    assert_held(fs_rmdir(BROKER_4), "unregisters");
    fake_move(fake_partition("t", 1), "14");
    assert_refused(fs_confirm(), EBUSY, "running or waiting moves name it: t-1");
    finish("t", 1);
    assert_refused(fs_rmdir(BROKER_4), EBUSY, "it has replicas: t-1");
    fake_topic("t")->hidden = true;
    assert_refused(fs_rmdir(BROKER_4), EBUSY, "topics may be hidden");
    fake.nodes[4] = NODE_RUNNING;
    assert_refused(fs_rmdir(BROKER_4), EBUSY, "it is running");
}

static void a_broker_that_a_waiting_move_names_stays(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_max_moves("1"));
    assert_ok(apply("t", "0:13 1:34"));
    fake_stop_broker(4);
    fake_take_writes();
    assert_refused(fs_rmdir(BROKER_4), EBUSY, "running or waiting moves name it: t-1");
}

static void deny_moves(struct fake_call *call)
{
    if (call->request == &ListPartitionReassignmentsRequest_message)
        ((struct ListPartitionReassignmentsResponse *)call->response)->ErrorCode = KERR_CLUSTER_AUTHORIZATION_FAILED;
}

static void a_broker_stays_while_the_moves_are_unknown(void **state)
{
    fake_stop_broker(4);
    fake.after = deny_moves;
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_rmdir(BROKER_4), EBUSY, "the running moves are unknown");
}

static void a_refusal_is_not_recorded_and_a_timeout_is(void **state)
{
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&UnregisterBrokerRequest_message, NULL, KERR_CLUSTER_AUTHORIZATION_FAILED, 1};
    assert_result(fs_rmdir(BROKER_4), EACCES, UNREGISTER);
    assert_lacks(fs_events(), "removed");
    fake.refusal = (struct fake_refusal){&UnregisterBrokerRequest_message, NULL, KERR_REQUEST_TIMED_OUT, 1};
    assert_result(fs_rmdir(BROKER_4), ETIMEDOUT, UNREGISTER);
    assert_contains(fs_events(), "may have removed /.state/brokers/4");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(a_plan_that_names_a_cordoned_broker_sends_nothing),
            MOVES_TEST(a_cordon_that_was_lifted_refuses_nothing_and_a_new_one_does),
            MOVES_TEST(a_drain_uses_a_broker_whose_cordon_was_lifted),
            MOVES_TEST(a_move_that_names_a_fenced_broker_goes_first_and_alone),
            MOVES_TEST(an_uneven_balance_blames_the_cordon_and_no_racks),
            MOVES_TEST(a_waiting_move_to_a_broker_that_is_cordoned_later_is_skipped),
            MOVES_TEST(a_drain_moves_the_cordoned_replica_too_or_fails),
            MOVES_TEST(the_balance_plans_leave_out_a_partition_on_a_cordoned_broker),
            MOVES_TEST(a_new_replication_factor_drops_or_replaces_the_cordoned_replica),
            MOVES_TEST(a_cordoned_log_dir_is_no_free_space),
            MOVES_TEST(a_warning_says_if_log_dirs_were_counted_as_one),
            MOVES_TEST(a_written_plan_warns_of_a_lost_rack),
            MOVES_TEST(a_fenced_broker_without_replicas_is_held_and_then_unregistered),
            MOVES_TEST(a_broker_that_runs_or_is_named_stays),
            MOVES_TEST(a_broker_that_a_waiting_move_names_stays),
            MOVES_TEST(a_broker_stays_while_the_moves_are_unknown),
            MOVES_TEST(a_refusal_is_not_recorded_and_a_timeout_is),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
