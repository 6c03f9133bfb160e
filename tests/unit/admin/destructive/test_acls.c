/* Changing ACLs, and removing credentials. */
#include "tests/fixture/fake/mount.h"
#include "controller/kafka/acl.h"

#define ORDERS "/kafka-acl/Topic/orders"
#define ONLY_CAROL                                                                                                     \
    "{'version':1,'acls':[{'principal':'User:carol','permissionType':'Allow','operation':'Read','host':'*'}]}"

/* An entry in a request reads: TYPE NAME PATTERN PRINCIPAL HOST OPERATION PERMISSION, with Kafka's numbers. */
#define TOPIC_ORDERS "2 orders 3 "
#define GROUP_PREFIX "3 app- 4 "
#define ALLOW_READ " 3 3"
#define DENY_READ " 3 2"
#define DENY_WRITE " 4 2"

static void add_read_acl(const char *principal, const char *host, int8_t permission)
{
    *wire_add(fake.memory, fake.acls) = (struct CreateAclsRequest_AclCreation){
            ACL_RESOURCE_TOPIC, "orders", PATTERN_LITERAL, principal, host, acl_operation_number("Read"), permission};
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 1, "12", 100);
    add_read_acl("User:alice", "*", ACL_ALLOW);
    return 0;
}

static void test_a_filter_matches_one_entry(void **state)
{
    add_read_acl("User:alice", "192.0.2.1", ACL_ALLOW);
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_append(ORDERS, "-Allow Read 192.0.2.2 User:alice\n"), ENOENT, "has no entry");
    assert_sends(fs_append(ORDERS, "-Allow Read * User:alice\n"),
            "DeleteAcls [" TOPIC_ORDERS "User:alice *" ALLOW_READ "]\n");
}

static void test_a_prefix_is_sent_as_a_prefix(void **state)
{
    const char *path = "/kafka-acl-extended/prefixed/Group/app-";
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_mkdir("/kafka-acl-extended/prefixed/Group"), "");
    assert_sends(fs_append(path, "Deny Read * User:bob\n"), "CreateAcls [" GROUP_PREFIX "User:bob *" DENY_READ "]\n");
    assert_sends(fs_append(path, "-Deny Read * User:bob\n"), "DeleteAcls [" GROUP_PREFIX "User:bob *" DENY_READ "]\n");
}

/* A resource without entries may be open to everyone. */
static void test_old_entries_go_only_after_the_new_ones_exist(void **state)
{
    fake.refusal = (struct fake_refusal){&CreateAclsRequest_message, NULL, KERR_INVALID_REQUEST, .times = 1};
    fake_mount(MOUNT_WRITE);
    assert_result(fs_write(ORDERS, ONLY_CAROL), EINVAL, "CreateAcls [" TOPIC_ORDERS "User:carol *" ALLOW_READ "]\n");
    assert_sends(fs_write(ORDERS, ONLY_CAROL), "CreateAcls [" TOPIC_ORDERS "User:carol *" ALLOW_READ "]\n"
                                               "DeleteAcls [" TOPIC_ORDERS "User:alice *" ALLOW_READ "]\n");
}

static void test_widening_access_by_omission_is_guarded(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_unlink(ORDERS), EPERM, "drop the last entry");
    add_read_acl("User:bob", "*", ACL_DENY);
    assert_refused(fs_write(ORDERS, ONLY_CAROL), EPERM, "drop a Deny entry");
}

static void test_an_entry_that_the_mount_has_not_shown_stays(void **state)
{
    fake_mount(MOUNT_WRITE);
    add_read_acl("User:bob", "*", ACL_ALLOW);
    assert_refused(fs_write(ORDERS, ONLY_CAROL), EBUSY, "another client");
}

static void test_a_deny_is_held_and_an_allow_is_not(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_sends(
            fs_append(ORDERS, "Allow Read * User:bob\n"), "CreateAcls [" TOPIC_ORDERS "User:bob *" ALLOW_READ "]\n");
    assert_held(fs_append(ORDERS, "Deny Write 192.0.2.1 User:bob\n"), "User:bob is denied Write from host 192.0.2.1");
    assert_sends(fs_confirm(), "CreateAcls [" TOPIC_ORDERS "User:bob 192.0.2.1" DENY_WRITE "]\n");
}

static void test_a_removal_is_held(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "-Allow Read * User:alice\n"), "User:alice loses Read");
    assert_sends(fs_confirm(), "DeleteAcls [" TOPIC_ORDERS "User:alice *" ALLOW_READ "]\n");
}

#define REVOKES(user) "DeleteAcls [" TOPIC_ORDERS "User:" user " *" ALLOW_READ "]\n"

static void test_only_a_write_of_the_same_entry_replaces_a_held_one(void **state)
{
    add_read_acl("User:bob", "*", ACL_ALLOW);
    add_read_acl("User:carol", "*", ACL_ALLOW);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "-Allow Read * User:alice\n"), "User:alice loses Read");
    assert_held(fs_append(ORDERS, "-Allow Read * User:bob\n"), "User:bob loses Read");
    assert_held(fs_append(ORDERS, "-Allow Read * User:carol\n"), "User:carol loses Read");
    assert_refused(fs_append(ORDERS, "-Allow Read * User:typo\n"), ENOENT, "has no entry");
    assert_sends(fs_append(ORDERS, "allow READ * User:bob\n"), "");
    assert_sends(fs_confirm(), REVOKES("alice") REVOKES("carol"));
}

static void hold_both_removals(void)
{
    add_read_acl("User:bob", "*", ACL_ALLOW);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "-Allow Read * User:alice\n"), "User:alice loses Read");
    assert_held(fs_append(ORDERS, "-Allow Read * User:bob\n"), "User:bob loses Read");
}

static void test_held_removals_can_empty_a_file(void **state)
{
    hold_both_removals();
    assert_sends(fs_confirm(), REVOKES("alice") REVOKES("bob"));
}

/* Neither preview has said that the resource may become open to everyone. */
static void test_held_removals_do_not_open_a_resource(void **state)
{
    fake_set_config("files/4", "authorizer.class.name", "com.example.Authorizer");
    hold_both_removals();
    assert_result(fs_confirm(), EBUSY, REVOKES("alice"));
    assert_contains(fs_errors(), "whether it removes the last entry");
}

static void test_a_first_entry_is_held_if_it_may_lock_others_out(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_sends(fs_append("/kafka-acl/Topic/a", "Allow Read * User:bob\n"),
            "CreateAcls [2 a 3 User:bob *" ALLOW_READ "]\n");
    fake_set_config("files/4", "authorizer.class.name", "com.example.Authorizer");
    assert_held(fs_append("/kafka-acl/Topic/b", "Allow Read * User:bob\n"), "locks all other users out");
}

static void test_removing_a_credential_is_held(void **state)
{
    fake.scram_user = "alice";
    fake_mount(MOUNT_CONFIRM);
    assert_refused(fs_append("/config/users/alice", "SCRAM-SHA-512=\n"), EINVAL, "echo -SCRAM-SHA-512 >>");
    assert_refused(fs_append("/config/users/alice", "-SCRAM-SHA-256\n"), ENOENT, "SCRAM-SHA-256 is not set");
    assert_held(fs_append("/config/users/alice", "-SCRAM-SHA-512\n"), "user alice loses its credential");
    assert_sends(fs_confirm(), "AlterUserScramCredentials [alice 2] []\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_filter_matches_one_entry),
            FAKE_TEST(test_a_prefix_is_sent_as_a_prefix),
            FAKE_TEST(test_old_entries_go_only_after_the_new_ones_exist),
            FAKE_TEST(test_widening_access_by_omission_is_guarded),
            FAKE_TEST(test_an_entry_that_the_mount_has_not_shown_stays),
            FAKE_TEST(test_a_deny_is_held_and_an_allow_is_not),
            FAKE_TEST(test_a_removal_is_held),
            FAKE_TEST(test_only_a_write_of_the_same_entry_replaces_a_held_one),
            FAKE_TEST(test_held_removals_can_empty_a_file),
            FAKE_TEST(test_held_removals_do_not_open_a_resource),
            FAKE_TEST(test_a_first_entry_is_held_if_it_may_lock_others_out),
            FAKE_TEST(test_removing_a_credential_is_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
