/* ACLs on a service that lists a principal under a number. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define FILE_OF_T "/kafka-acl/Topic/t"

static int setup(void **state)
{
    fake_begin();
    fake.service = fake_confluent_cloud;
    return 0;
}

static void assert_applies(const char *line)
{
    assert_int_equal(fs_append(FILE_OF_T, line), 0);
    assert_null(strstr(fs_errors(), "does not show it"));
    assert_contains(fake_take_writes(), "Acls");
}

static void test_an_entry_is_removed_by_its_name(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\nAllow Read * User:sa-2\nAllow Write * User:sa-2\n");
    assert_applies("-Allow Read * User:sa-2\n");
    assert_string_equal(fs_read("/.state/tables/acls"),
            "kafka-acl/Topic/t Allow Read * User:1\nkafka-acl/Topic/t Allow Write * User:2\n");
    assert_applies("-Allow Read * User:sa-1\n");
    assert_applies("-Allow Write * User:2\n");
    assert_int_equal(fake.acls.n, 0);
}

static void test_a_mistyped_name_fails_and_changes_nothing(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\n");
    assert_int_equal(fs_append(FILE_OF_T, "-Allow Read * User:sa-7\n"), ENOENT);
    assert_contains(fs_errors(), "also not under a number");
    assert_null(strstr(fs_errors(), "was applied"));
    assert_string_equal(fs_events(), "");
    assert_contains(fake_take_writes(), "User:sa-7");
    assert_refused(fs_append(FILE_OF_T, "-Allow Write * User:sa-1\n"), ENOENT, "nothing was changed");
    assert_int_equal(fake.acls.n, 1);
}

static void test_a_removal_by_name_is_held(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\n");
    fake_unmount();
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(FILE_OF_T, "-Allow Read * User:sa-1\n"), "User:sa-1 loses Read");
    assert_contains(fs_held(), "the last entry");
    assert_int_equal(fs_confirm(), 0);
    assert_contains(fake_take_writes(), "DeleteAcls");
    assert_int_equal(fake.acls.n, 0);
}

static void test_a_document_with_the_name_keeps_the_access(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\n");
    assert_int_equal(fs_write(FILE_OF_T, "{'version':1,'acls':[{'principal':'User:sa-1','permissionType':'Allow','"
                                         "operation':'Read','host':'*'}]}"),
            0);
    assert_contains(fake_take_writes(), "DeleteAcls");
    assert_int_equal(fake.acls.n, 1);
    assert_null(strstr(fs_errors(), "does not show it"));
}

/* The entry may have existed under its number, so undo could remove older access. */
static void test_undo_leaves_a_name_to_the_user(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\nAllow Read * User:*\n");
    assert_contains(fs_read("/.state/undo"), "# not undone: the cluster lists principals under numbers");
}

static void test_a_refused_deny_takes_back_no_entry_that_may_have_had_a_number(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\n");
    fake.refusal = (struct fake_refusal){&CreateAclsRequest_message, "User:9", KERR_INVALID_REQUEST, .times = 1};
    assert_result(fs_append(FILE_OF_T, "Allow Read * User:sa-1\nAllow Write * User:sa-2\nDeny Read * User:sa-9\n"),
            EINVAL,
            "CreateAcls [2 t 3 User:sa-1 * 3 3, 2 t 3 User:sa-2 * 4 3, 2 t 3 User:sa-9 * 3 2]\n"
            "DeleteAcls [2 t 3 User:sa-2 * 4 3]\n");
    assert_contains(
            fs_errors(), "under a number, is not taken back; these entries remain in effect: Allow Read * User:sa-1;");
    assert_string_equal(fs_read("/.state/tables/acls"), "kafka-acl/Topic/t Allow Read * User:1\n");
}

static void refuse_deny_after_deletion(struct fake_call *c)
{
    if (c->request == &DeleteAclsRequest_message)
        fake.refusal = (struct fake_refusal){&CreateAclsRequest_message, "User:9", KERR_INVALID_REQUEST, .times = 1};
}

/* The old entry is gone by then, so taking back the others could leave the resource without entries. */
static void test_entries_that_are_sent_again_are_not_taken_back(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:sa-1\n");
    fake.after = refuse_deny_after_deletion;
    assert_int_equal(fs_append(FILE_OF_T, "-Allow Read * User:1\nAllow Read * User:sa-1\nAllow Write * User:sa-2\n"
                                          "Deny Read * User:sa-9\n"),
            EINVAL);
    assert_true(g_str_has_suffix(fake_take_writes(), "User:sa-9 * 3 2]\n"));
    assert_int_equal(fake.acls.n, 3);
}

static void test_control_kafka_takes_a_number_literally(void **state)
{
    fake.service = (struct fake_service){0};
    fake_mount(MOUNT_WRITE);
    assert_applies("Allow Read * User:1\n");
    assert_refused(fs_append(FILE_OF_T, "-Allow Read * User:sa-1\n"), ENOENT, "nothing was changed");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_an_entry_is_removed_by_its_name),
            FAKE_TEST(test_a_mistyped_name_fails_and_changes_nothing),
            FAKE_TEST(test_a_removal_by_name_is_held),
            FAKE_TEST(test_a_document_with_the_name_keeps_the_access),
            FAKE_TEST(test_undo_leaves_a_name_to_the_user),
            FAKE_TEST(test_a_refused_deny_takes_back_no_entry_that_may_have_had_a_number),
            FAKE_TEST(test_entries_that_are_sent_again_are_not_taken_back),
            FAKE_TEST(test_control_kafka_takes_a_number_literally),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
