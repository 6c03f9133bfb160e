/* A service that hides faults in its Metadata must not look healthy. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define LIST "/.state/partitions/"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "12", 100);
    fake_add_topic("solo", 1, "4", 100);
    return 0;
}

static void test_redpanda_never_has_an_empty_list_of_lagging_replicas(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(LIST "under_replicated"), "EOPNOTSUPP");
    assert_string_equal(fs_read(LIST "under_min_isr"), "EOPNOTSUPP");
    assert_string_equal(fs_read(LIST "at_min_isr"), "EOPNOTSUPP");
    assert_string_equal(fs_read(LIST "unavailable"), "");
    assert_contains(fs_read("/.state/brokers/3/safe_to_stop"),
            "in sync: its ISR always has all of them; waiting does not help\n");
    assert_null(strstr(fs_read("/.state/metrics"), "underreplicatedpartitions"));
    assert_contains(fs_read("/.state/check"), "which replicas are in sync");
}

static void test_a_leader_that_is_not_listed_is_no_leader(void **state)
{
    fake.service = fake_redpanda;
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(LIST "unavailable"), "solo-0\n");
    assert_contains(fs_read("/.state/tables/partitions"), "orders 0 1 1,2 -\nsolo 0 -1 4 -\n");
    assert_contains(fs_read("/.state/metrics"), "offlinepartitionscount 1\n");
}

/* This cluster id gives nothing away, so only the list of brokers can. */
static void test_a_replica_that_is_not_listed_is_not_in_sync(void **state)
{
    fake.service.lists_all_in_sync = true;
    fake_stop_broker(2);
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_read(LIST "under_replicated"), "orders-0\n");
    assert_contains(fs_read("/.state/metrics"), "underreplicatedpartitions 4\n");
    assert_contains(fs_read("/.state/brokers/1/safe_to_stop"), "no: orders-0 would have no leader");
}

static void guess_leaders(struct fake_call *c)
{
    if (c->request == &MetadataRequest_message)
        WIRE_FOREACH (t, ((struct MetadataResponse *)c->response)->Topics)
            if (strcmp(t->Name, "solo") == 0)
                t->Partitions.items->ErrorCode = KERR_LEADER_NOT_AVAILABLE;
}

static void test_a_leader_beside_an_error_is_only_a_guess(void **state)
{
    fake.service = fake_redpanda;
    fake.after = guess_leaders;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(LIST "unavailable"), "solo-0\n");
    assert_contains(fs_read("/.state/metrics"), "offlinepartitionscount 1\n");
}

static void test_control_kafka_is_healthy(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(LIST "under_replicated"), "");
    assert_contains(fs_read("/.state/metrics"), "underreplicatedpartitions 0\n");
    assert_null(strstr(fs_read("/.state/brokers/4/safe_to_stop"), "waiting does not help"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_redpanda_never_has_an_empty_list_of_lagging_replicas),
            FAKE_TEST(test_a_leader_that_is_not_listed_is_no_leader),
            FAKE_TEST(test_a_replica_that_is_not_listed_is_not_in_sync),
            FAKE_TEST(test_a_leader_beside_an_error_is_only_a_guess),
            FAKE_TEST(test_control_kafka_is_healthy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
