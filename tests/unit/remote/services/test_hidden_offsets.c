/* An offsets topic that is called unknown may be hidden, and then no reader may be overlooked. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define GROUPS "/.state/groups"
#define READERS "/.state/topics/orders/groups"
#define TRIM "/.state/admin/delete_records"

/* Broker 4 has all partitions of the offsets topic, and no other replica. */
static int setup(void **state)
{
    fake_begin();
    fake_add_topic(FAKE_OFFSETS_TOPIC, 3, "4", 0);
    fake_add_topic("orders", 1, "12", 100);
    fake_commit("billing", "orders", 0, 5);
    return 0;
}

static void remove_offsets_topic(void)
{
    fake_group("billing")->deleted = fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
}

static void test_a_dead_coordinator_stops_a_deletion(void **state)
{
    static const int errors[] = {KERR_UNKNOWN_TOPIC_OR_PARTITION, KERR_TOPIC_AUTHORIZATION_FAILED};
    const struct fake_service services[] = {fake_confluent_cloud, fake_msk_serverless, {0}};
    fake_stop_broker(4);
    for (size_t i = 0; i < G_N_ELEMENTS(services) * G_N_ELEMENTS(errors); i++) {
        if (i > 0)
            fake_unmount();
        fake.service = services[i / G_N_ELEMENTS(errors)];
        fake.service.offsets_topic_error = errors[i % G_N_ELEMENTS(errors)];
        fake_mount(MOUNT_WRITE);
        assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "whether all groups have read");
        assert_int_equal(fake_partition("orders", 0)->start, 0);
    }
}

static void test_control_running_coordinators_are_listed(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "billing\n");
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "group billing has not read");
    assert_int_equal(fs_append(TRIM, "orders 0 5\n"), 0);
    assert_contains(fake_take_writes(), "DeleteRecords");
}

static void test_a_list_fails_while_a_broker_is_down(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_stop_broker(2);
    fake_mount(MOUNT_CONFIRM);
    assert_string_equal(fs_list(GROUPS), "ETIMEDOUT");
    assert_contains(fs_errors(), "broker 2 is down and may hold groups: the cluster does not show");
    assert_held(fs_mkdir("/admin/delete_topics/orders"), "groups unknown");
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "95\n");
}

static void test_a_partition_without_a_coordinator_is_found_by_the_probes(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    for (int32_t k = 0; k < 3; k++) {
        fake_partition(FAKE_OFFSETS_TOPIC, k)->leader = -1;
        assert_string_equal(fs_list(GROUPS), "EBUSY");
        fake_partition(FAKE_OFFSETS_TOPIC, k)->leader = 4;
    }
}

static void hide_config(struct fake_call *c)
{
    if (c->request == &DescribeConfigsRequest_message)
        WIRE_FOREACH (result, ((struct DescribeConfigsResponse *)c->response)->Results)
            if (strcmp(result->ResourceName, FAKE_OFFSETS_TOPIC) == 0)
                result->ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

static void test_a_topic_that_was_in_use_does_not_become_unused(void **state)
{
    fake.service = fake_confluent_cloud;
    fake.after = hide_config;
    fake_group("billing")->deleted = true;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "");
    WIRE_FOREACH (p, fake_topic(FAKE_OFFSETS_TOPIC)->partitions)
        p->leader = -1;
    assert_string_equal(fs_read(READERS), "EBUSY");
}

static void test_coordinators_that_move_are_followed(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    for (int32_t broker = 4; broker > 0; broker--) {
        WIRE_FOREACH (p, fake_topic(FAKE_OFFSETS_TOPIC)->partitions)
            p->leader = broker;
        assert_string_equal(fs_read(READERS), "billing\n");
    }
}

static void test_a_service_without_groups_has_an_empty_list(void **state)
{
    fake.service = fake_confluent_cloud;
    remove_offsets_topic();
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "");
}

static void test_on_kafka_only_a_broker_with_a_replica_is_missed(void **state)
{
    remove_offsets_topic();
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "");
    fake_unmount();
    fake_stop_broker(2);
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "ETIMEDOUT");
}

static void test_event_hubs_has_no_list_even_if_it_tells_the_permissions(void **state)
{
    fake.service = fake_event_hubs;
    fake.service.missing_requests = "DescribeQuorum DescribeLogDirs";
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "EOPNOTSUPP");
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "its lists may omit groups");
}

static void take_no_messages(struct fake_call *c)
{
    if (c->request == &ApiVersionsRequest_message)
        ((struct ApiVersionsResponse *)c->response)->ApiKeys.items[0].ApiKey = -1;
}

static void test_hosted_brokers_need_no_offsets_topic(void **state)
{
    fake.service.offsets_topic_error = KERR_UNKNOWN_TOPIC_OR_PARTITION;
    fake.after = take_no_messages;
    fake_stop_broker(2);
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "billing\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_dead_coordinator_stops_a_deletion),
            FAKE_TEST(test_control_running_coordinators_are_listed),
            FAKE_TEST(test_a_list_fails_while_a_broker_is_down),
            FAKE_TEST(test_a_partition_without_a_coordinator_is_found_by_the_probes),
            FAKE_TEST(test_a_topic_that_was_in_use_does_not_become_unused),
            FAKE_TEST(test_coordinators_that_move_are_followed),
            FAKE_TEST(test_a_service_without_groups_has_an_empty_list),
            FAKE_TEST(test_on_kafka_only_a_broker_with_a_replica_is_missed),
            FAKE_TEST(test_event_hubs_has_no_list_even_if_it_tells_the_permissions),
            FAKE_TEST(test_hosted_brokers_need_no_offsets_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
