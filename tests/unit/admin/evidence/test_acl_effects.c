/* What a change of ACLs says where that depends on the cluster's version, or on a request that can fail. */
#include "tests/fixture/fake/mount.h"
#include "controller/kafka/acl.h"

#define ORDERS "/kafka-acl/Topic/orders"
#define ACCESS "/.state/topics/orders/access"
#define NETWORK "Deny Read 10.0.0.0/8 User:bob\n"
#define SENDS_NETWORK "CreateAcls [2 orders 3 User:bob 10.0.0.0/8 3 2]\n"

enum { KAFKA_4_3 = 30, KAFKA_4_4 = 33 };
static int supported_version;

static void add_acl(const char *name, int8_t pattern, const char *host, int8_t permission)
{
    *wire_add(fake.memory, fake.acls) = (struct CreateAclsRequest_AclCreation){
            ACL_RESOURCE_TOPIC, name, pattern, "User:bob", host, OPERATION_READ, permission};
}

static void tell_supported_version(struct fake_call *call)
{
    if (call->request != &ApiVersionsRequest_message)
        return;
    __auto_type feature = wire_add(call->memory, ((struct ApiVersionsResponse *)call->response)->SupportedFeatures);
    feature->Name = "metadata.version";
    feature->MaxVersion = (int16_t)supported_version;
}

static void run_versions(int of_brokers, int of_metadata)
{
    supported_version = of_brokers;
    fake.metadata_version = of_metadata;
    fake.after = tell_supported_version;
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "12", 100);
    add_acl("orders", PATTERN_LITERAL, "*", ACL_ALLOW);
    return 0;
}

static void test_old_brokers_ignore_a_network_so_a_new_one_is_refused(void **state)
{
    run_versions(KAFKA_4_3, KAFKA_4_3);
    add_acl("orders", PATTERN_LITERAL, "192.0.2.0/24", ACL_DENY);
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_append(ORDERS, NETWORK), EINVAL, "matches no client: brokers before Kafka 4.4");
    assert_string_equal(fs_read(ACCESS), "kafka-acl/Topic/orders Allow Read * User:bob\n"
                                         "kafka-acl/Topic/orders Allow Describe * User:bob\n");
}

static void test_new_brokers_match_a_stored_network_before_the_metadata_allows_a_new_one(void **state)
{
    run_versions(KAFKA_4_4, KAFKA_4_3);
    add_acl("o", PATTERN_PREFIXED, "192.0.2.0/24", ACL_DENY);
    fake_mount(MOUNT_WRITE);
    assert_contains(fs_read(ACCESS), "kafka-acl-extended/prefixed/Topic/o Deny Read 192.0.2.0/24 User:bob\n");
    assert_refused(fs_append(ORDERS, "Allow Read * User:*\n" NETWORK), EOPNOTSUPP, "needs metadata.version 4.4-IV1");
}

static void test_an_upgrade_counts_before_the_next_poll(void **state)
{
    run_versions(KAFKA_4_4, KAFKA_4_3);
    fake_mount(MOUNT_WRITE);
    fake.metadata_version = KAFKA_4_4;
    assert_sends(fs_append(ORDERS, NETWORK), SENDS_NETWORK);
    assert_null(strstr(fs_errors(), "matches no client"));
}

static void test_a_host_that_kafka_refuses_is_not_held(void **state)
{
    run_versions(KAFKA_4_4, KAFKA_4_4);
    fake_mount(MOUNT_CONFIRM);
    assert_refused(fs_append(ORDERS, "Deny Read 10.0.0.0/33 User:bob\n"), EINVAL, "is not a network");
    assert_refused(fs_append(ORDERS, "{'version':1,'acls':[{'principal':'User:bob','permissionType':'Deny',"
                                     "'operation':'Read','host':''}]}\n"),
            EINVAL, "it is empty");
    assert_held(fs_append(ORDERS, NETWORK), "User:bob is denied Read from host 10.0.0.0/8; afterwards");
}

static void fail_versions(struct fake_call *call)
{
    if (call->request == &ApiVersionsRequest_message)
        call->err = ETIMEDOUT;
}

static void test_access_fails_if_it_is_unknown_whether_a_network_matches(void **state)
{
    run_versions(KAFKA_4_4, KAFKA_4_3);
    add_acl("o", PATTERN_PREFIXED, "192.0.2.0/24", ACL_DENY);
    fake_mount(MOUNT_WRITE);
    fake.before = fail_versions;
    assert_string_equal(fs_read(ACCESS), "ETIMEDOUT");
}

static void fail_reading_all_acls(struct fake_call *call)
{
    if (call->request == &DescribeAclsRequest_message &&
            !((const struct DescribeAclsRequest *)call->body)->ResourceNameFilter)
        call->err = ETIMEDOUT;
}

static void test_a_preview_says_if_the_other_files_are_unknown(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    add_acl("o", PATTERN_PREFIXED, "*", ACL_ALLOW);
    fake.before = fail_reading_all_acls;
    assert_held(fs_append(ORDERS, "-Allow Read * User:bob\n"), "it is unknown whether other entries still allow");
    assert_null(strstr(fs_held(), "no entry allows"));
}

static void test_a_deny_for_all_warns_if_the_own_principal_is_unknown(void **state)
{
    fake.service.cluster_id = "lkc-abc123"; /* This service gives the connection a number that it does not tell. */
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_append(ORDERS, "Deny Read * User:*\n"), "CreateAcls [2 orders 3 User:* * 3 2]\n");
    assert_null(strstr(fs_errors(), "this connection"));
    assert_sends(fs_append(ORDERS, "Deny Describe * User:*\n"), "CreateAcls [2 orders 3 User:* * 8 2]\n");
    assert_contains(fs_errors(), "also applies to the principal of this connection, which loses Describe.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_old_brokers_ignore_a_network_so_a_new_one_is_refused),
            FAKE_TEST(test_new_brokers_match_a_stored_network_before_the_metadata_allows_a_new_one),
            FAKE_TEST(test_an_upgrade_counts_before_the_next_poll),
            FAKE_TEST(test_a_host_that_kafka_refuses_is_not_held),
            FAKE_TEST(test_access_fails_if_it_is_unknown_whether_a_network_matches),
            FAKE_TEST(test_a_preview_says_if_the_other_files_are_unknown),
            FAKE_TEST(test_a_deny_for_all_warns_if_the_own_principal_is_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
