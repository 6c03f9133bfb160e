/* Whether broker 1 can stop. Each test starts from a yes, and takes one thing away. */
#include "tests/fixture/fake/mount.h"

static const char *verdict(void)
{
    return fs_read("/.state/brokers/1/safe_to_stop");
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "14", 100);
    fake_mount(MOUNT_WRITE);
    assert_string_equal(verdict(), "yes\n");
    return 0;
}

static void test_a_replica_out_of_sync_does_not_count(void **state)
{
    fake_partition("orders", 0)->isr = "1";
    assert_string_equal(verdict(), "no: orders-0 would have no leader\n");
    assert_string_equal(fs_read("/.state/brokers/4/safe_to_stop"), "yes\n");
}

static void test_a_silent_broker_does_not_count(void **state)
{
    fake.nodes[4] = NODE_SILENT;
    assert_string_equal(verdict(), "no: orders-0 would have no leader\n");
}

static void lose_logs_of_broker_4(struct fake_call *call)
{
    if (call->request != &DescribeLogDirsRequest_message || call->broker != 4)
        return;
    struct DescribeLogDirsResponse *response = call->response;
    response->Results.items->ErrorCode = KERR_KAFKA_STORAGE_ERROR;
    response->Results.items->Topics.n = 0;
}

static void test_a_replica_on_a_failed_disk_does_not_count(void **state)
{
    fake.after = lose_logs_of_broker_4;
    assert_string_equal(verdict(), "no: orders-0 would have no leader\n");
}

static void test_min_insync_replicas_must_remain(void **state)
{
    fake_add_topic("audit", 1, "214", 100);
    fake_set_config("topics/audit", "min.insync.replicas", "2");
    assert_string_equal(verdict(), "yes\n");
    fake_partition("audit", 0)->isr = "21";
    assert_string_equal(verdict(), "no: audit-0 would have 1 in-sync replica, and min.insync.replicas is 2\n");
}

static void test_the_default_of_the_leader_applies(void **state)
{
    fake_partition("orders", 0)->leader = 4;
    fake_set_config("files/4", "min.insync.replicas", "2");
    assert_contains(verdict(), "no: orders-0 would have 1 in-sync replica");
}

static void test_an_unreadable_config_means_no(void **state)
{
    fake.refusal = (struct fake_refusal){
            &DescribeConfigsRequest_message, "orders", KERR_TOPIC_AUTHORIZATION_FAILED, .times = INT_MAX};
    assert_contains(verdict(), "no: this user needs the DescribeConfigs permission");
}

static void test_a_hidden_topic_means_no(void **state)
{
    fake_add_topic("secret", 1, "1", 100)->hidden = true;
    assert_contains(verdict(), "no: ");
    assert_contains(verdict(), "secret");
}

static void test_the_quorum_needs_a_majority(void **state)
{
    fake.nodes[3] = NODE_SILENT;
    assert_string_equal(verdict(), "no: the quorum would have 1 of its 3 voters, and needs 2\n");
    fake.voters = "1234";
    assert_string_equal(verdict(), "no: the quorum would have 2 of its 4 voters, and needs 3\n");
}

static void test_waiting_does_not_help_a_quorum_that_is_too_small(void **state)
{
    fake.voters = "12";
    assert_string_equal(verdict(), "no: the quorum would have 1 of its 2 voters, and needs 2; waiting does not help\n");
    /* This broker is no voter, and the silent voter can return. */
    fake.voters = "78";
    fake.nodes[8] = NODE_SILENT;
    assert_string_equal(verdict(), "no: the quorum would have 1 of its 2 voters, and needs 2\n");
}

static void test_a_controller_counts_only_if_it_fetches_again(void **state)
{
    fake.voters = "178";
    fake.nodes[8] = NODE_SILENT;
    assert_string_equal(verdict(), "no: the quorum would have 1 of its 3 voters, and needs 2\n");
    fake.nodes[8] = NODE_RUNNING;
    assert_string_equal(verdict(), "yes\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_replica_out_of_sync_does_not_count),
            FAKE_TEST(test_a_silent_broker_does_not_count),
            FAKE_TEST(test_a_replica_on_a_failed_disk_does_not_count),
            FAKE_TEST(test_min_insync_replicas_must_remain),
            FAKE_TEST(test_the_default_of_the_leader_applies),
            FAKE_TEST(test_an_unreadable_config_means_no),
            FAKE_TEST(test_a_hidden_topic_means_no),
            FAKE_TEST(test_the_quorum_needs_a_majority),
            FAKE_TEST(test_waiting_does_not_help_a_quorum_that_is_too_small),
            FAKE_TEST(test_a_controller_counts_only_if_it_fetches_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
