/* A setting is read where it is applied, and min.insync.replicas does not strand an offline partition. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define UNCLEAN "unclean.leader.election.enable"
#define DEFAULTS "/config/brokers/<default>"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "4", 100);
    fake_set_config("brokers/", "min.insync.replicas", "1");
    return 0;
}

static int move_to_broker_2(void)
{
    return fs_write("/admin/reassign_partitions",
            "{'version':1,'partitions':[{'topic':'orders','partition':0,'replicas':[2]}]}");
}

static void assert_passes(int err)
{
    assert_int_equal(err, 0);
    assert_string_not_equal(fake_take_writes(), "");
}

static void test_unclean_elections_on_any_voter_count(void **state)
{
    fake_set_config("files/3", UNCLEAN, "true");
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    assert_refused(move_to_broker_2(), EBUSY, "an unclean election");
    fake.voters = "12";
    assert_passes(move_to_broker_2());
    assert_null(strstr(fs_errors(), UNCLEAN));
}

static void test_a_broker_stands_in_for_an_unreadable_voter(void **state)
{
    fake.voters = "239";
    fake_set_config("files/1", UNCLEAN, "true");
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    assert_refused(move_to_broker_2(), EBUSY, "an unclean election");
    fake_set_config("files/1", UNCLEAN, "false");
    assert_passes(move_to_broker_2());
    assert_contains(fs_errors(), "node 9 can become the controller");
}

static void test_a_leader_that_has_just_died_counts_as_offline(void **state)
{
    fake_set_config("topics/orders", UNCLEAN, "true");
    fake_mount(MOUNT_CONFIRM);
    fake.nodes[4] = NODE_SILENT;
    assert_held(move_to_broker_2(), "no in-sync replica of orders-0 responds");
    fake.nodes[4] = NODE_RUNNING;
    assert_passes(move_to_broker_2());
}

static void test_a_voters_value_concerns_the_topics_of_other_brokers(void **state)
{
    fake.voters = "12";
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append("/config/brokers/2", UNCLEAN "=true\n"), "for orders");
    assert_passes(fs_append("/config/brokers/3", UNCLEAN "=true\n"));
}

static void test_a_move_to_a_shorter_retention_is_held(void **state)
{
    fake_set_config("files/2", "log.retention.ms", "1000");
    fake_mount(MOUNT_CONFIRM);
    assert_held(move_to_broker_2(), "broker 2, retention.ms 604800000 -> 1000, which puts up to 100 messages at risk");
    fake_set_config("topics/orders", "retention.ms", "-1");
    assert_passes(move_to_broker_2());
}

static void test_an_empty_topic_moves_to_a_shorter_retention(void **state)
{
    fake_set_config("files/2", "log.retention.ms", "1000");
    fake_partition("orders", 0)->end = 0;
    fake_mount(MOUNT_CONFIRM);
    assert_passes(move_to_broker_2());
    assert_string_equal(fs_errors(), "");
}

static void test_the_same_min_isr_is_not_sent(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_append(DEFAULTS, "min.insync.replicas=1\n"), "");
    assert_sends(fs_append(DEFAULTS, "min.insync.replicas=01\n"), "");
    fake_set_config("brokers/", "min.insync.replicas", "2");
    assert_passes(fs_append(DEFAULTS, "min.insync.replicas=1\n"));
}

static void test_another_min_isr_is_held_while_a_partition_can_recover(void **state)
{
    fake_add_topic("other", 1, "12", 100);
    fake_mount(MOUNT_CONFIRM);
    fake_stop_broker(4);
    fake_partition("orders", 0)->eligible = "4";
    assert_held(fs_append(DEFAULTS, "min.insync.replicas=2\n"), "the offline partition orders-0");
    assert_refused(fs_append("/config/topics/orders", "min.insync.replicas=1\n"), EPERM, "partition orders-0");
    assert_contains(fs_read("/.state/check"), "recovers when an eligible");
    assert_passes(fs_append("/config/topics/other", "min.insync.replicas=2\n"));
    fake_partition("orders", 0)->eligible = "";
    assert_refused(fs_append(DEFAULTS, "min.insync.replicas=2\n"), EPERM, "broker 4 has not told its settings");
    assert_null(strstr(fs_errors(), "eligible"));
}

static void test_the_check_promises_no_recovery_without_an_eligible_replica(void **state)
{
    fake_stop_broker(4);
    fake_partition("orders", 0)->eligible = "";
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_read("/.state/check"), "stays offline when its brokers return");
}

static void lose_eligible_leaders(struct fake_call *c)
{
    if (c->request == &DescribeTopicPartitionsRequest_message)
        c->err = ETIMEDOUT;
}

static void test_unknown_eligible_leaders_count(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    fake_stop_broker(4);
    fake.before = lose_eligible_leaders;
    assert_held(fs_append(DEFAULTS, "min.insync.replicas=2\n"), "the offline partition orders-0");
}

static int descriptions_of_broker_4;

static void count_descriptions(struct fake_call *c)
{
    if (c->request != &DescribeConfigsRequest_message)
        return;
    WIRE_FOREACH (resource, ((const struct DescribeConfigsRequest *)c->body)->Resources)
        descriptions_of_broker_4 += strcmp(resource->ResourceName, "4") == 0;
}

/* One description is for the tree, and one for the broker's properties file. */
static void test_a_write_reads_settings_once_and_the_next_reads_them_again(void **state)
{
    fake_set_config("files/4", "log.retention.ms", "1000");
    fake_set_config("files/4", "log.retention.bytes", "1000");
    fake_mount(MOUNT_CONFIRM);
    fake.before = count_descriptions;
    assert_passes(fs_append("/config/topics/orders", "retention.ms=5000\n"));
    assert_int_equal(descriptions_of_broker_4, 2);
    fake_set_config("files/4", "log.retention.bytes", "9000");
    assert_held(fs_append("/config/topics/orders", "retention.bytes=5000\n"), "9000");
    assert_int_equal(descriptions_of_broker_4, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_write_reads_settings_once_and_the_next_reads_them_again),
            FAKE_TEST(test_unclean_elections_on_any_voter_count),
            FAKE_TEST(test_a_broker_stands_in_for_an_unreadable_voter),
            FAKE_TEST(test_a_leader_that_has_just_died_counts_as_offline),
            FAKE_TEST(test_a_voters_value_concerns_the_topics_of_other_brokers),
            FAKE_TEST(test_a_move_to_a_shorter_retention_is_held),
            FAKE_TEST(test_an_empty_topic_moves_to_a_shorter_retention),
            FAKE_TEST(test_the_same_min_isr_is_not_sent),
            FAKE_TEST(test_another_min_isr_is_held_while_a_partition_can_recover),
            FAKE_TEST(test_the_check_promises_no_recovery_without_an_eligible_replica),
            FAKE_TEST(test_unknown_eligible_leaders_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
