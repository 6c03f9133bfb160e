/* The preview of a new topic on KRaft, which also places replicas on fenced brokers. */
#include <string.h>
#include "tests/fixture/fake/handlers.h"
#include "tests/fixture/fake/mount.h"

#define TOPIC "/brokers/topics/new"
#define NEEDS_TWO(factor) "{'partitions':1,'replication_factor':" #factor ",'config':{'min.insync.replicas':'2'}}"

static const char *racks[FAKE_NODES], *cordoned;

static void describe_brokers(struct fake_call *call)
{
    if (call->request == &MetadataRequest_message)
        WIRE_FOREACH (b, ((struct MetadataResponse *)call->response)->Brokers)
            b->Rack = racks[b->NodeId];
    if (call->request == &DescribeClusterRequest_message)
        WIRE_FOREACH (b, ((struct DescribeClusterResponse *)call->response)->Brokers)
            b->Rack = racks[b->BrokerId];
    if (call->request == &DescribeLogDirsRequest_message)
        ((struct DescribeLogDirsResponse *)call->response)->Results.items->IsCordoned =
                fake_has_node(cordoned, call->broker);
}

/* Brokers 1 to 3 run in rack a, and broker 4 is fenced in rack b. */
static int setup(void **state)
{
    fake_begin();
    racks[1] = racks[2] = racks[3] = "a";
    racks[4] = "b";
    cordoned = "";
    fake.after = describe_brokers;
    fake_stop_broker(4);
    return 0;
}

static void assert_no_risk(const char *value)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_write(TOPIC, value), "creates topic new");
    assert_null(strstr(fs_held(), "acks=all"));
}

static void test_a_rack_without_a_running_broker_takes_a_replica(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_write(TOPIC, NEEDS_TWO(2)), "a partition of new may get only 1 running broker,");
}

static void test_a_third_replica_goes_to_a_running_broker_again(void **state)
{
    assert_no_risk(NEEDS_TWO(3));
}

static void test_a_fenced_broker_is_passed_over_for_a_running_one_of_its_rack(void **state)
{
    racks[3] = "b";
    assert_no_risk(NEEDS_TWO(2));
}

static void test_without_racks_the_running_brokers_come_first(void **state)
{
    memset((void *)racks, 0, sizeof racks);
    assert_no_risk(NEEDS_TWO(2));
}

static void test_a_cordoned_broker_leaves_its_replica_to_a_fenced_one(void **state)
{
    memset((void *)racks, 0, sizeof racks);
    cordoned = "23";
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_write(TOPIC, NEEDS_TWO(2)), "a partition of new may get only 1 running broker,");
}

static void test_a_cordon_is_no_risk_while_enough_other_brokers_run(void **state)
{
    memset((void *)racks, 0, sizeof racks);
    cordoned = "3";
    assert_no_risk(NEEDS_TWO(2));
}

static void test_the_risk_is_no_reason_to_hold_the_write(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_int_equal(fs_write(TOPIC, NEEDS_TWO(2)), 0);
    assert_contains(fake_take_writes(), "CreateTopics");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_rack_without_a_running_broker_takes_a_replica),
            FAKE_TEST(test_a_third_replica_goes_to_a_running_broker_again),
            FAKE_TEST(test_a_fenced_broker_is_passed_over_for_a_running_one_of_its_rack),
            FAKE_TEST(test_without_racks_the_running_brokers_come_first),
            FAKE_TEST(test_a_cordoned_broker_leaves_its_replica_to_a_fenced_one),
            FAKE_TEST(test_a_cordon_is_no_risk_while_enough_other_brokers_run),
            FAKE_TEST(test_the_risk_is_no_reason_to_hold_the_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
