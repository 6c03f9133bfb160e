/* Setting and deleting offsets, and deleting groups. */
#include "tests/fixture/fake/mount.h"

#define BILLING "/.state/groups/billing"
/* The request names no generation, member or instance. A topic reads: TOPIC [PARTITION OFFSET EPOCH METADATA]. */
#define COMMIT(group, topics) "OffsetCommit " group " -1 '' null [" topics "]\n"

static int set_offsets(const char *lines)
{
    return fs_append(BILLING "/offsets", lines);
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 3, "12", 100);
    fake_add_topic("audit", 1, "12", 50);
    fake_partition("orders", 0)->start = 10;
    fake_commit("billing", "orders", 0, 40);
    fake_commit("billing", "orders", 1, 100);
    fake_commit("shipping", "orders", 0, 20);
    return 0;
}

static void test_only_changed_offsets_are_sent(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(set_offsets("orders 2 0\naudit,0,7\norders 1 100\norders 0 55\n"),
            COMMIT("billing", "audit [0 7 -1 ''], orders [0 55 -1 '', 2 0 -1 '']"));
    assert_sends(set_offsets(fs_read(BILLING "/offsets")), "");
}

static void test_the_ends_are_sent_as_numbers(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(set_offsets("orders * earliest\n"), COMMIT("billing", "orders [0 10 -1 '', 1 0 -1 '', 2 0 -1 '']"));
    assert_sends(set_offsets("audit 0 latest\n"), COMMIT("billing", "audit [0 50 -1 '']"));
}

static void test_an_offset_out_of_range_stops_all_lines(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_refused(set_offsets("audit 0 1\norders 0 9\n"), ERANGE, "from 10 to 100");
    assert_refused(set_offsets("audit 0 1\norders 0 101\n"), ERANGE, "from 10 to 100");
}

static void test_none_deletes_only_that_offset(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(set_offsets("orders 0 30\norders 1 none\norders 2 none\n"),
            COMMIT("billing", "orders [0 30 -1 '']") "OffsetDelete billing [orders [1]]\n");
}

static void test_a_refused_commit_stops_the_deletion(void **state)
{
    fake.refusal =
            (struct fake_refusal){&OffsetCommitRequest_message, NULL, KERR_GROUP_AUTHORIZATION_FAILED, .times = 1};
    fake_mount(MOUNT_WRITE);
    assert_result(set_offsets("orders 0 30\norders 1 none\n"), EACCES, COMMIT("billing", "orders [0 30 -1 '']"));
    assert_string_equal(fs_events(), "");
}

static void test_a_new_group_begins_with_its_first_offset(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_result(fs_append("/.state/groups/new/offsets", "audit 0 5\n"), ENOENT, "");
    assert_sends(fs_mkdir("/.state/groups/new"), "");
    assert_sends(fs_append("/.state/groups/new/offsets", "audit 0 5\n"), COMMIT("new", "audit [0 5 -1 '']"));
}

static void test_a_group_with_members_is_not_changed(void **state)
{
    fake_group("billing")->subscription = "orders";
    fake_mount(MOUNT_NOGUARD);
    assert_refused(set_offsets("orders 0 30\n"), EBUSY, "has 1 member");
    assert_refused(fs_rmdir(BILLING), EBUSY, "has 1 member");
}

static void test_an_active_group_drops_only_a_topic_that_it_does_not_read(void **state)
{
    fake_commit("billing", "audit", 0, 7);
    fake_group("billing")->subscription = "orders";
    fake_mount(MOUNT_WRITE);
    assert_refused(set_offsets("audit 0 none\norders 1 none\n"), EBUSY, "subscribes to topic orders");
    assert_refused(set_offsets("audit 0 none\norders 1 5\n"), EBUSY, "has 1 member: stop");
    assert_refused(set_offsets("audit 0 5\n"), EBUSY, "has 1 member: stop");
    assert_sends(set_offsets("audit * none\n"), "OffsetDelete billing [audit [0]]\n");
}

static void test_a_group_whose_topics_are_unknown_drops_none(void **state)
{
    fake_group("billing")->subscription = "orders";
    fake_group("billing")->rebalancing = true;
    fake_group("shipping")->subscription = "audit";
    fake_group("shipping")->is_connect = true;
    fake_mount(MOUNT_WRITE);
    assert_refused(set_offsets("orders 0 none\n"), EBUSY, "is rebalancing");
    assert_refused(fs_append("/.state/groups/shipping/offsets", "orders 0 none\n"), EBUSY, "has 1 member: stop");
}

static void test_confirming_fails_if_the_group_has_subscribed_since(void **state)
{
    fake_group("billing")->subscription = "audit";
    fake_mount(MOUNT_CONFIRM);
    assert_held(set_offsets("orders 0 none\n"), "only after its consumers stop");
    fake_group("billing")->subscription = "orders";
    assert_refused(fs_confirm(), EBUSY, "subscribes to topic orders");
}

static void test_an_export_may_have_only_topics_with_numbers_as_names(void **state)
{
    fake_add_topic("7", 1, "12", 50);
    fake_mount(MOUNT_WRITE);
    assert_sends(set_offsets("billing,7,0,5\nshipping,7,0,6\n"), COMMIT("billing", "7 [0 5 -1 '']"));
}

static void test_a_skip_is_held_and_a_rewind_is_not(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_sends(set_offsets("orders 0 30\n"), COMMIT("billing", "orders [0 30 -1 '']"));
    assert_held(set_offsets("orders 0 latest\norders 1 0\n"), "can skip up to 70 messages");
    fake_partition("orders", 0)->end = 150;
    assert_sends(fs_confirm(), COMMIT("billing", "orders [0 100 -1 '', 1 0 -1 '']"));
}

static void test_without_a_valid_offset_a_skip_counts_from_the_start(void **state)
{
    fake_commit("billing", "orders", 0, 500);
    fake_mount(MOUNT_CONFIRM);
    assert_held(set_offsets("orders 0 60\n"), "can skip up to 50 messages");
    assert_held(set_offsets("orders 2 25\n"), "can skip up to 25 messages");
}

static void test_deleting_an_offset_at_the_end_is_held(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(set_offsets("orders 1 none\n"), "those that arrive before it starts");
    assert_sends(fs_confirm(), "OffsetDelete billing [orders [1]]\n");
}

static void test_confirming_fails_after_another_commit(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(set_offsets("orders 0 41\n"), "can skip up to 1 message");
    fake_commit("billing", "orders", 0, 15);
    assert_refused(fs_confirm(), EBUSY, "the offset of group billing");
    assert_held(fs_rmdir(BILLING), "deletes group billing");
    fake_commit("billing", "orders", 0, 16);
    assert_refused(fs_confirm(), EBUSY, "the offsets of group billing");
}

static void test_rmdir_deletes_one_group_and_saves_its_offsets(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_rmdir(BILLING), "DeleteGroups [billing]\n");
    assert_contains(fs_read("/.state/undo"), "'orders 0 40' 'orders 1 100' >> .state/groups/billing/offsets");
}

static void test_deleting_a_group_is_held(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_rmdir(BILLING), "with 2 offsets; billing can skip up to 60 messages");
    assert_sends(fs_confirm(), "DeleteGroups [billing]\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_only_changed_offsets_are_sent),
            FAKE_TEST(test_the_ends_are_sent_as_numbers),
            FAKE_TEST(test_an_offset_out_of_range_stops_all_lines),
            FAKE_TEST(test_none_deletes_only_that_offset),
            FAKE_TEST(test_a_refused_commit_stops_the_deletion),
            FAKE_TEST(test_a_new_group_begins_with_its_first_offset),
            FAKE_TEST(test_a_group_with_members_is_not_changed),
            FAKE_TEST(test_an_active_group_drops_only_a_topic_that_it_does_not_read),
            FAKE_TEST(test_a_group_whose_topics_are_unknown_drops_none),
            FAKE_TEST(test_confirming_fails_if_the_group_has_subscribed_since),
            FAKE_TEST(test_an_export_may_have_only_topics_with_numbers_as_names),
            FAKE_TEST(test_a_skip_is_held_and_a_rewind_is_not),
            FAKE_TEST(test_without_a_valid_offset_a_skip_counts_from_the_start),
            FAKE_TEST(test_deleting_an_offset_at_the_end_is_held),
            FAKE_TEST(test_confirming_fails_after_another_commit),
            FAKE_TEST(test_rmdir_deletes_one_group_and_saves_its_offsets),
            FAKE_TEST(test_deleting_a_group_is_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
