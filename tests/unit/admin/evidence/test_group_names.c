/* One group is found by its name. Only a complete list shows that it is absent. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define GROUPS "/.state/groups"

static int lists, describes;

static void count(struct fake_call *c)
{
    lists += c->request == &ListGroupsRequest_message;
    describes += c->request == &DescribeGroupsRequest_message;
}

static int setup(void **state)
{
    fake_begin();
    fake.before = count;
    lists = describes = 0;
    fake_add_topic("orders", 1, "12", 100);
    fake_commit("billing", "orders", 0, 5);
    return 0;
}

static void move_coordinators(int32_t broker)
{
    WIRE_FOREACH (p, fake_topic(FAKE_OFFSETS_TOPIC)->partitions)
        p->leader = broker;
}

static void test_only_the_coordinator_is_asked(void **state)
{
    fake_mount(MOUNT_FOR_GROUPS);
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "95\n");
    assert_int_equal(lists, 0);
    assert_int_equal(describes, 2);
}

static void test_a_stale_tree_needs_no_list_either(void **state)
{
    fake_mount(MOUNT_WRITE);
    move_coordinators(4);
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "95\n");
    assert_int_equal(lists, 0);
}

static void test_absence_needs_the_proof(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(GROUPS "/nobody/lag"), "ENOENT");
    assert_int_equal(lists, strlen(fake.brokers));
    fake_partition(FAKE_OFFSETS_TOPIC, 0)->leader = -1;
    assert_string_equal(fs_read(GROUPS "/nobody/lag"), "EIO");
}

/* Broker 1 was cut off. It takes itself for the leader of everything, and still has the group, without lag. */
static void answer_as_former_coordinator(struct fake_call *c)
{
    count(c);
    move_coordinators(c->broker == 1 ? 1 : 2);
}

static void test_a_broker_that_disagrees_makes_the_list_decide(void **state)
{
    move_coordinators(1);
    fake_mount(MOUNT_WRITE);
    fake.before = answer_as_former_coordinator;
    fs_read(GROUPS "/billing/state");
    assert_int_not_equal(lists, 0);
}

static void test_an_idle_group_that_no_list_has_is_read_reset_and_deleted(void **state)
{
    fake.service = fake_event_hubs;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_list(GROUPS), "EOPNOTSUPP");
    assert_string_equal(fs_read(GROUPS "/nobody/lag"), "EOPNOTSUPP");
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "95\n");
    assert_int_equal(fs_append(GROUPS "/billing/offsets", "orders 0 earliest\n"), 0);
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "100\n");
    assert_int_equal(fs_rmdir(GROUPS "/billing"), 0);
    assert_contains(fake_take_writes(), "DeleteGroups");
    assert_null(fake_group("billing"));
}

static void call_every_group_empty(struct fake_call *c)
{
    if (c->request == &DescribeGroupsRequest_message)
        WIRE_FOREACH (g, ((struct DescribeGroupsResponse *)c->response)->Groups)
            *g = (struct DescribeGroupsResponse_DescribedGroup){
                    .GroupId = g->GroupId, .GroupState = "Empty", .ProtocolType = "", .ProtocolData = ""};
}

static void test_a_mistyped_name_has_no_lag_of_zero(void **state)
{
    fake.service = fake_event_hubs;
    move_coordinators(1);
    fake.after = call_every_group_empty;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read(GROUPS "/billing/lag"), "95\n");
    assert_string_equal(fs_read(GROUPS "/biling/lag"), "EOPNOTSUPP");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_only_the_coordinator_is_asked),
            FAKE_TEST(test_a_stale_tree_needs_no_list_either),
            FAKE_TEST(test_absence_needs_the_proof),
            FAKE_TEST(test_a_broker_that_disagrees_makes_the_list_decide),
            FAKE_TEST(test_an_idle_group_that_no_list_has_is_read_reset_and_deleted),
            FAKE_TEST(test_a_mistyped_name_has_no_lag_of_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
