/* --run starts without the configs, quotas and ACLs. What has not been read must never count as absent. */
#include "controller/admin/write.h"
#include "controller/remote/bootstrap/update.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/policy.h"
#include "tests/fixture/fake/mount.h"

#define MOVE "{\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[3,2]}]}"
#define MOVE_REQUEST "AlterPartitionReassignments [orders [0 [3, 2]]]\n"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("audit", 1, "12", 100);
    fake_add_topic("orders", 1, "12", 100);
    return 0;
}

static bool is_unread(const char *path)
{
    return tree_is_unread(kafka_policy_admin(fake_policy())->mirror, path);
}

static void mount_for_run(void)
{
    fake_mount(MOUNT_FOR_RUN);
    assert_true(is_unread("/config/topics/audit") && is_unread("/config/topics/orders"));
    assert_true(is_unread("/config/brokers/1"));
}

static void test_a_deletion_reads_the_configs_of_its_topic_and_the_brokers(void **state)
{
    mount_for_run();
    assert_held(fs_mkdir("/admin/delete_topics/orders"), "deletes orders");
    assert_false(is_unread("/config/topics/orders"));
    assert_false(is_unread("/config/brokers/1"));
}

/* Any topic can have a throttle that uses the same brokers. */
static void test_a_move_reads_the_configs_of_all_topics_and_brokers(void **state)
{
    mount_for_run();
    assert_sends(fs_write(REASSIGN_PARTITIONS, MOVE), MOVE_REQUEST);
    assert_false(is_unread("/config/topics/audit"));
    assert_false(is_unread("/config/brokers/4"));
}

static int move_without_a_path(void)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    const struct admin a = write_begin(kafka_policy_admin(fake_policy()), &write, NULL, NULL);
    g_autoptr(Bytes) text = bytes_from_string(MOVE);
    g_autoptr(GArray) entries = reassignment_entries(text);
    admin_reassign(&a, entries, &plan);
    return plan.type == PLAN_REFUSE ? plan.err : 0;
}

static void test_so_does_a_move_that_is_no_write_of_the_plan(void **state)
{
    mount_for_run();
    assert_sends(move_without_a_path(), MOVE_REQUEST);
    assert_false(is_unread("/config/topics/audit"));
}

/* With allow.everyone.if.no.acl.found, a made-up name is not denied, and only the ACLs tell of hidden topics. */
static void lose_acls(struct fake_call *call)
{
    if (call->request == &DescribeAclsRequest_message)
        call->err = ETIMEDOUT;
}

static void test_unread_acls_may_hide_a_topic(void **state)
{
    fake_stop_broker(4);
    fake.before = lose_acls;
    fake_mount(MOUNT_FOR_RUN);
    assert_string_equal(fs_read("/.state/plans/drain/4"), "ETIMEDOUT");
    assert_contains(fs_errors(), "topics may be hidden, and their ACLs could not be read");
    fake.before = NULL;
    assert_string_not_equal(fs_read("/.state/plans/drain/4"), "ETIMEDOUT");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_deletion_reads_the_configs_of_its_topic_and_the_brokers),
            FAKE_TEST(test_a_move_reads_the_configs_of_all_topics_and_brokers),
            FAKE_TEST(test_so_does_a_move_that_is_no_write_of_the_plan),
            FAKE_TEST(test_unread_acls_may_hide_a_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
