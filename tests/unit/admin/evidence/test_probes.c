/* Probes cover every partition, and leave few errors and denials in the brokers' metrics and logs. */
#include "controller/remote/client/results.h"
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define GROUPS "/.state/groups"

static struct {
    bool denies;
    int errors, denials;
} brokers;

static void count_errors(struct fake_call *c)
{
    if (c->request == &DescribeGroupsRequest_message) {
        WIRE_FOREACH (g, ((struct DescribeGroupsResponse *)c->response)->Groups) {
            bool is_denied = brokers.denies && g_str_has_prefix(g->GroupId, "_kafkafs");
            if (is_denied)
                g->ErrorCode = KERR_GROUP_AUTHORIZATION_FAILED;
            brokers.denials += is_denied;
            brokers.errors += g->ErrorCode != KERR_NONE;
        }
    }
    if (c->request == &OffsetFetchRequest_message)
        WIRE_FOREACH (g, ((struct OffsetFetchResponse *)c->response)->Groups)
            brokers.errors += g->ErrorCode != KERR_NONE;
}

static int setup(void **state)
{
    fake_begin();
    memset(&brokers, 0, sizeof brokers);
    fake.after = count_errors;
    fake_add_topic(FAKE_OFFSETS_TOPIC, FAKE_ITEMS, "1234", 0);
    fake_add_topic("orders", 1, "12", 100);
    fake_commit("billing", "orders", 0, 5);
    return 0;
}

/* The first listing of a mount tries one probe at any broker. */
static void assert_quiet_listings(int first_errors)
{
    assert_string_equal(fs_read("/.state/tables/groups"), "billing Empty 0 95\n");
    assert_in_range(brokers.errors, 0, first_errors);
    brokers.errors = 0;
    assert_string_equal(fs_read("/.state/tables/groups"), "billing Empty 0 95\n");
    assert_int_equal(brokers.errors, 0);
}

static void test_a_probe_goes_only_to_its_leader(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_quiet_listings(1);
}

static void test_so_it_does_on_redpanda(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_WRITE);
    assert_quiet_listings(1);
}

static void test_hidden_coordinators_are_looked_for_once(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    assert_quiet_listings(1 + 50 * 3);
}

static void test_a_denied_probe_stays_the_only_one(void **state)
{
    brokers.denies = true;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_list(GROUPS), "billing/");
    assert_int_equal(brokers.denials, 1);
    /* A new permission brings the proof back. */
    brokers.denies = false;
    fake_partition(FAKE_OFFSETS_TOPIC, 0)->leader = 2;
    assert_string_equal(fs_list(GROUPS), "billing/");
    assert_int_not_equal(brokers.errors, 1);
}

static int32_t unloaded;

static void unload(struct fake_call *c)
{
    bool of_groups = c->request != &MetadataRequest_message;
    fake_partition(FAKE_OFFSETS_TOPIC, unloaded)->leader = of_groups ? -1 : unloaded % 4 + 1;
}

/* Metadata names a leader for the partition, but no coordinator has it. */
static void assert_each_partition_is_probed(void)
{
    fake_mount(MOUNT_WRITE);
    for (unloaded = 0; unloaded < FAKE_ITEMS; unloaded++) {
        assert_string_equal(fs_list(GROUPS), "billing/");
        fake.before = unload;
        assert_string_equal(fs_list(GROUPS), "EBUSY");
        fake.before = NULL;
        fake_partition(FAKE_OFFSETS_TOPIC, unloaded)->leader = unloaded % 4 + 1;
    }
}

static void test_every_partition_of_redpanda_is_probed(void **state)
{
    fake.service = fake_redpanda;
    assert_each_partition_is_probed();
}

static void test_that_holds_if_it_has_kafkas_hash_after_all(void **state)
{
    fake.service = fake_redpanda;
    fake.service.hashes_as_redpanda = false;
    assert_each_partition_is_probed();
}

static void test_with_an_unforeseen_hash_all_brokers_are_asked(void **state)
{
    fake.service.hashes_as_redpanda = true;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_list(GROUPS), "billing/");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_probe_goes_only_to_its_leader),
            FAKE_TEST(test_so_it_does_on_redpanda),
            FAKE_TEST(test_hidden_coordinators_are_looked_for_once),
            FAKE_TEST(test_a_denied_probe_stays_the_only_one),
            FAKE_TEST(test_every_partition_of_redpanda_is_probed),
            FAKE_TEST(test_that_holds_if_it_has_kafkas_hash_after_all),
            FAKE_TEST(test_with_an_unforeseen_hash_all_brokers_are_asked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
