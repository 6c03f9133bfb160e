/* A request that a service has switched off is not a missing permission. */
#include <string.h>
#include "controller/remote/client/messages.h"
#include "tests/fixture/fake/mount.h"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "12", 100);
    return 0;
}

static void test_a_permitted_request_that_is_refused_is_not_offered(void **state)
{
    fake.service = fake_confluent_cloud;
    fake.service.refused_requests = "DescribeQuorum DescribeLogDirs ListPartitionReassignments DescribeClientQuotas";
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read("/.state/tables/quorum"), "EOPNOTSUPP");
    assert_string_equal(fs_read("/.state/controller/epoch"), "EOPNOTSUPP");
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EOPNOTSUPP");
    assert_string_equal(fs_read("/.state/partitions/reassigning"), "EOPNOTSUPP");
    assert_string_equal(fs_list("/.state/brokers/1/logs"), "EOPNOTSUPP");
    assert_contains(fs_read("/.state/brokers/3/safe_to_stop"), "no: ");
    assert_contains(fs_errors(), "EOPNOTSUPP /config/users: ");
    assert_null(strstr(fs_errors(), "permission"));
    assert_null(strstr(fs_errors(), "EACCES"));
}

static void test_a_missing_permission_stays_one(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EOPNOTSUPP");
    fake.hides_groups = true;
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EACCES");
    assert_string_equal(fs_read("/.state/tables/quorum"), "EACCES");
    assert_contains(fs_errors(), "needs the Describe permission on the cluster");
}

static void test_metadata_tells_the_permissions_without_describe_cluster(void **state)
{
    fake.service = (struct fake_service){.missing_requests = "DescribeCluster", .refused_requests = "DescribeLogDirs"};
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EOPNOTSUPP");
    fake.hides_groups = true;
    assert_string_equal(fs_read("/.state/topics/orders/size"), "EACCES");
}

static void permit_only_describe(struct fake_call *c)
{
    if (c->request == &DescribeClusterRequest_message)
        ((struct DescribeClusterResponse *)c->response)->ClusterAuthorizedOperations = 1 << 8;
}

static void test_broker_configs_need_their_own_permission(void **state)
{
    fake.service.broker_config_error = KERR_CLUSTER_AUTHORIZATION_FAILED;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read("/.state/brokers/1/config/brokers/1"), "EOPNOTSUPP");
    fake.after = permit_only_describe;
    assert_string_equal(fs_read("/.state/brokers/1/config/brokers/1"), "EACCES");
}

static int cluster_operations;

static void permit_chosen_operations(struct fake_call *c)
{
    if (c->request == &DescribeClusterRequest_message)
        ((struct DescribeClusterResponse *)c->response)->ClusterAuthorizedOperations = cluster_operations;
}

static void assert_users_fail(const char *refused, int permitted_operation, const char *line)
{
    fake.service.refused_requests = refused;
    fake.after = permit_chosen_operations;
    cluster_operations = 1 << permitted_operation;
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_errors(), line);
    fake_unmount();
}

static void test_quotas_and_credentials_need_their_own_permissions(void **state)
{
    assert_users_fail("DescribeClientQuotas", OPERATION_DESCRIBE, "EACCES /config/users: ");
    assert_users_fail("DescribeClientQuotas", OPERATION_DESCRIBE_CONFIGS, "EOPNOTSUPP /config/users: ");
    assert_users_fail("DescribeUserScramCredentials", OPERATION_DESCRIBE_CONFIGS, "EACCES /config/users: ");
}

static void test_a_broker_without_a_config_is_not_absent(void **state)
{
    fake.service = fake_event_hubs;
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_errors(), "EOPNOTSUPP /config/brokers/1: ");
    assert_null(strstr(fs_errors(), "ETIMEDOUT"));
    assert_string_equal(fs_read("/.state/brokers/1/config/brokers/1"), "EOPNOTSUPP");
}

static int count_warnings(void)
{
    g_auto(GStrv) parts = g_strsplit(fs_errors(), "WARN", -1);
    return (int)g_strv_length(parts) - 1;
}

static void test_what_is_never_told_has_one_warning(void **state)
{
    fake.service = fake_confluent_cloud;
    fake_mount(MOUNT_WRITE);
    for (int i = 0; i < 2; i++) {
        assert_contains(fs_read("/.state/tables/topics"), "orders - 100 ");
        assert_contains(fs_read("/.state/tables/disks"), "4 - - - -\n");
    }
    assert_int_equal(count_warnings(), 1);
}

static void test_control_a_silent_broker_has_a_warning_each_time(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.nodes[4] = NODE_SILENT;
    for (int i = 0; i < 2; i++)
        assert_contains(fs_read("/.state/tables/disks"), "4 - - - -\n");
    assert_int_equal(count_warnings(), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_permitted_request_that_is_refused_is_not_offered),
            FAKE_TEST(test_a_missing_permission_stays_one),
            FAKE_TEST(test_metadata_tells_the_permissions_without_describe_cluster),
            FAKE_TEST(test_broker_configs_need_their_own_permission),
            FAKE_TEST(test_quotas_and_credentials_need_their_own_permissions),
            FAKE_TEST(test_a_broker_without_a_config_is_not_absent),
            FAKE_TEST(test_what_is_never_told_has_one_warning),
            FAKE_TEST(test_control_a_silent_broker_has_a_warning_each_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
