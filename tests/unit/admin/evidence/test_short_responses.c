/* A response that lacks something does not show that it is absent. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define DELETE_ORDERS "/admin/delete_topics/orders"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 2, "12", 100);
    fake_commit("billing", "orders", 0, 100);
    fake_commit("billing", "orders", 1, 40);
    return 0;
}

static struct MetadataResponseTopic *find_orders(const struct fake_call *c)
{
    if (c->request == &MetadataRequest_message)
        WIRE_FOREACH (t, ((struct MetadataResponse *)c->response)->Topics)
            if (strcmp(t->Name, "orders") == 0)
                return t;
    return NULL;
}

static void lack_a_partition(struct fake_call *c)
{
    if (c->broker == 1 && find_orders(c))
        find_orders(c)->Partitions.n = 1;
}

static void test_a_lagging_broker_hides_no_lag(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.after = lack_a_partition;
    assert_string_equal(fs_read("/.state/groups/billing/lag"), "60\n");
}

/* Only the tree asks for all topics, and its broker has caught up with the controller. */
static void lack_a_partition_of_a_named_topic(struct fake_call *c)
{
    if (c->request == &MetadataRequest_message && ((const struct MetadataRequest *)c->body)->Topics.n > 0)
        lack_a_partition(c);
}

static void test_nor_does_it_from_a_tree_without_that_topic(void **state)
{
    fake_mount(MOUNT_FOR_GROUPS);
    assert_string_equal(fs_read("/.state/groups/billing/lag"), "60\n");
    assert_null(strstr(fs_list("/.state/topics"), "orders"));
    fake.after = lack_a_partition_of_a_named_topic;
    assert_string_equal(fs_read("/.state/groups/billing/lag"), "60\n");
}

static void lack_all_topics(struct fake_call *c)
{
    if (c->broker == 1 && c->request == &MetadataRequest_message)
        ((struct MetadataResponse *)c->response)->Topics.n = 0;
}

static void test_a_broker_that_has_just_started_hides_no_topic(void **state)
{
    fake_add_topic("lonely", 1, "1", 10);
    fake_mount(MOUNT_WRITE);
    fake.after = lack_all_topics;
    assert_contains(fs_read("/.state/tables/topics"), "lonely 1000 10 ");
    fake_topic("lonely")->deleted = true;
    assert_null(strstr(fs_read("/.state/tables/topics"), "lonely"));
}

static void lack_all_partitions(struct fake_call *c)
{
    if (find_orders(c))
        find_orders(c)->Partitions.n = 0;
}

static void test_a_topic_without_partitions_is_not_empty(void **state)
{
    fake_group("billing")->deleted = true;
    fake_mount(MOUNT_CONFIRM);
    fake.after = lack_all_partitions;
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EBUSY");
    assert_held(fs_mkdir(DELETE_ORDERS), "an unknown number of messages");
}

static void lack_all_keys(struct fake_call *c)
{
    if (c->request == &DescribeConfigsRequest_message)
        WIRE_FOREACH (result, ((struct DescribeConfigsResponse *)c->response)->Results)
            result->Configs.n = 0;
}

static void test_a_config_without_keys_is_unknown(void **state)
{
    fake_set_config("topics/orders", "retention.ms", "-1");
    fake_mount(MOUNT_CONFIRM);
    fake.after = lack_all_keys;
    assert_refused(fs_append("/config/topics/orders", "-retention.ms\n"), EOPNOTSUPP, "keys could be lost");
}

static void change_leader(struct fake_call *c)
{
    if (c->request == &ListOffsetsRequest_message)
        fake_partition("orders", 0)->leader = 2;
}

static void test_offsets_are_read_again_from_a_new_leader(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.before = change_leader;
    assert_string_equal(fs_read("/.state/groups/billing/lag"), "60\n");
}

static void test_a_count_is_a_lower_bound_only_below_min_isr(void **state)
{
    fake_partition("orders", 0)->isr = "1";
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(DELETE_ORDERS), "with up to 200 messages");
    fake_set_config("topics/orders", "min.insync.replicas", "2");
    assert_held(fs_mkdir(DELETE_ORDERS), "with at least 200 messages");
    assert_held(fs_append("/config/topics/orders", "retention.ms=1\n"), "at least 200 of 200 messages expire");
    assert_held(fs_rmdir("/.state/groups/billing"), "can skip at least 60 messages");
    assert_held(fs_append("/.state/admin/delete_records", "orders 0 7\n"), "up to 7 messages of at least 200");
}

static void test_uncommitted_messages_behind_a_full_isr_are_held(void **state)
{
    struct fake_partition *p = fake_add_topic("fresh", 1, "12", 0)->partitions.items;
    p->uncommitted = 3;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir("/admin/delete_topics/fresh"), "not committed");
    p->uncommitted = 0;
    assert_sends(fs_mkdir("/admin/delete_topics/fresh"), "DeleteTopics [null #3]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_lagging_broker_hides_no_lag),
            FAKE_TEST(test_nor_does_it_from_a_tree_without_that_topic),
            FAKE_TEST(test_a_broker_that_has_just_started_hides_no_topic),
            FAKE_TEST(test_a_topic_without_partitions_is_not_empty),
            FAKE_TEST(test_a_config_without_keys_is_unknown),
            FAKE_TEST(test_offsets_are_read_again_from_a_new_leader),
            FAKE_TEST(test_a_count_is_a_lower_bound_only_below_min_isr),
            FAKE_TEST(test_uncommitted_messages_behind_a_full_isr_are_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
