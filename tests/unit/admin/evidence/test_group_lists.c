/* A list of groups is complete, or it fails. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define READERS "/.state/topics/orders/groups"
#define TRIM "/.state/admin/delete_records"

/* The coordinator of `billing` lacks that group's partition from its request number `from` until before `to`. */
static struct {
    int from, to, requests;
    bool denies_probes;
    int denied;
} gap;

static int setup(void **state)
{
    fake_begin();
    memset(&gap, 0, sizeof gap);
    fake_add_topic("orders", 1, "12", 100);
    fake_commit("billing", "orders", 0, 5);
    return 0;
}

static void lose_partition(struct fake_call *c)
{
    bool lists = c->request == &ListGroupsRequest_message, lost = false;
    if (!lists && c->request != &DescribeGroupsRequest_message)
        return;
    if (c->broker == fake_coordinator("billing")) {
        lost = gap.from <= gap.requests && gap.requests < gap.to;
        gap.requests++;
    }
    if (lists) {
        if (lost)
            ((struct ListGroupsResponse *)c->response)->Groups.n = 0;
        return;
    }
    WIRE_FOREACH (g, ((struct DescribeGroupsResponse *)c->response)->Groups) {
        if (gap.denies_probes && strcmp(g->GroupId, "billing") != 0) {
            g->ErrorCode = KERR_GROUP_AUTHORIZATION_FAILED;
            gap.denied++;
        } else if (lost) {
            g->ErrorCode = KERR_NOT_COORDINATOR;
        }
    }
}

static void open_gap(int from, int to)
{
    gap.from = from;
    gap.to = to;
    gap.requests = 0;
    fake.after = lose_partition;
}

static void test_a_short_gap_is_waited_for(void **state)
{
    fake_mount(MOUNT_WRITE);
    for (int from = 0; from < 3; from++) {
        for (int length = 2; length < 6; length++) {
            open_gap(from, from + length);
            assert_string_equal(fs_read(READERS), "billing\n");
        }
    }
}

static void test_a_long_gap_fails_the_list_and_the_guard(void **state)
{
    fake_mount(MOUNT_WRITE);
    open_gap(0, INT_MAX);
    assert_string_equal(fs_list("/.state/groups"), "EBUSY");
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "has no loaded coordinator");
}

static void test_every_partition_is_probed(void **state)
{
    fake_mount(MOUNT_WRITE);
    for (int32_t partitions = 3; partitions <= 12; partitions++) {
        struct fake_topic *offsets = fake_add_topic(FAKE_OFFSETS_TOPIC, partitions, "12", 0);
        /* Only the partition of `billing` stays on broker 2. */
        WIRE_FOREACH (p, offsets->partitions)
            p->leader = 2;
        WIRE_FOREACH (p, offsets->partitions) {
            p->leader = 1;
            if (fake_coordinator("billing") == 1)
                p->leader = 2;
        }
        open_gap(0, 0);
        assert_string_equal(fs_read(READERS), "billing\n");
        open_gap(0, INT_MAX);
        assert_string_equal(fs_read(READERS), "EBUSY");
    }
}

static void test_a_hidden_offsets_topic_is_probed_too(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->hidden = true;
    fake_mount(MOUNT_WRITE);
    open_gap(0, INT_MAX);
    assert_string_equal(fs_read(READERS), "EBUSY");
    open_gap(0, 0);
    assert_string_equal(fs_read(READERS), "billing\n");
}

static void test_without_an_offsets_topic_there_are_no_groups(void **state)
{
    fake_group("billing")->deleted = fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(READERS), "");
}

static void test_a_user_who_may_not_probe_compares_lists(void **state)
{
    fake_mount(MOUNT_WRITE);
    gap.denies_probes = true;
    open_gap(0, fake_coordinator("billing") == 1 ? 2 : 1); /* Broker 1 gets the one probe before the first list. */
    assert_string_equal(fs_read(READERS), "billing\n");
    open_gap(0, INT_MAX);
    assert_string_equal(fs_read(READERS), "EBUSY");
    open_gap(0, 0);
    fake_group("billing")->deleted = true;
    assert_string_equal(fs_read(READERS), "");
    /* Brokers log each denial, so only one probe is tried. */
    gap.denied = 0;
    assert_string_equal(fs_read(READERS), "");
    assert_int_equal(gap.denied, 1);
}

static void test_only_a_silent_coordinator_fails_the_list(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.nodes[4] = NODE_SILENT;
    assert_string_equal(fs_read(READERS), "billing\n");
    fake.nodes[fake_coordinator("billing")] = NODE_SILENT;
    assert_string_equal(fs_read(READERS), "ETIMEDOUT");
}

static void test_a_rebalance_makes_only_no_group_unknown(void **state)
{
    fake_add_topic("unused", 1, "12", 0);
    fake_group("billing")->subscription = "unused";
    fake_group("billing")->rebalancing = true;
    fake_mount(MOUNT_CONFIRM);
    assert_string_equal(fs_read(READERS), "billing\n");
    assert_contains(fs_read("/.state/tables/topics"), "Z 1\nunused 0 0 - -\n");
    assert_held(fs_mkdir("/admin/delete_topics/unused"), "groups unknown");
}

static void claim_all_partitions(struct fake_call *c)
{
    if (c->request == &MetadataRequest_message)
        WIRE_FOREACH (t, ((struct MetadataResponse *)c->response)->Topics)
            WIRE_FOREACH (p, t->Partitions)
                p->LeaderId = c->broker;
}

static void test_two_leaders_of_one_partition_prove_nothing(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.after = claim_all_partitions;
    assert_string_equal(fs_list("/.state/groups"), "EBUSY");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_short_gap_is_waited_for),
            FAKE_TEST(test_a_long_gap_fails_the_list_and_the_guard),
            FAKE_TEST(test_every_partition_is_probed),
            FAKE_TEST(test_a_hidden_offsets_topic_is_probed_too),
            FAKE_TEST(test_without_an_offsets_topic_there_are_no_groups),
            FAKE_TEST(test_a_user_who_may_not_probe_compares_lists),
            FAKE_TEST(test_only_a_silent_coordinator_fails_the_list),
            FAKE_TEST(test_a_rebalance_makes_only_no_group_unknown),
            FAKE_TEST(test_two_leaders_of_one_partition_prove_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
