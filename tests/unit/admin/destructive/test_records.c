/* Deleting records. A request reads: DeleteRecords [TOPIC [PARTITION OFFSET]]. */
#include "tests/fixture/fake/mount.h"

#define DELETE_RECORDS "/.state/admin/delete_records"

static int trim(const char *lines)
{
    return fs_append(DELETE_RECORDS, lines);
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 3, "12", 100);
    fake_add_topic("audit", 1, "12", 50);
    return 0;
}

static void test_each_leader_gets_its_own_partitions(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(trim("orders 2 30\norders 1 20\naudit 0 5\norders 0 10\n"),
            "DeleteRecords [audit [0 5], orders [0 10, 2 30]]\n"
            "DeleteRecords [orders [1 20]]\n");
    assert_contains(fs_events(), "audit-0, orders-0, orders-1, orders-2");
}

/* With -1, Kafka would also delete the messages that arrive after the guard has run. */
static void test_the_end_is_sent_as_a_number(void **state)
{
    fake_partition("orders", 1)->end = 70;
    fake_mount(MOUNT_WRITE);
    assert_sends(trim("orders * latest\n"), "DeleteRecords [orders [0 100, 2 100]]\n"
                                            "DeleteRecords [orders [1 70]]\n");
    assert_sends(fs_write(DELETE_RECORDS, "{'version':1,'partitions':[{'topic':'audit','partition':0,'offset':-1}]}"),
            "DeleteRecords [audit [0 50]]\n");
}

static int trim_before_message(int64_t offset, int minutes)
{
    int64_t seconds = fake_message_time_ms(fake_partition("orders", 0), offset) / 1000 - minutes * 60;
    g_autoptr(GDateTime) time = g_date_time_new_from_unix_utc(seconds);
    g_autofree char *line = g_date_time_format(time, "orders 0 %Y-%m-%dT%H:%M:%SZ\n");
    return trim(line);
}

static void test_a_time_keeps_later_messages(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(trim_before_message(40, 1), "DeleteRecords [orders [0 40]]\n");
    assert_refused(trim_before_message(200, 0), ERANGE, "in the future");
    assert_sends(trim_before_message(100, 45), "DeleteRecords [orders [0 100]]\n");
}

/* Kafka responds like this while a segment before the start still has a later message. */
static void find_nothing_by_time(struct fake_call *call)
{
    const struct ListOffsetsRequest *request = call->body;
    struct ListOffsetsResponse *response = call->response;
    if (call->request == &ListOffsetsRequest_message && request->Topics.items->Partitions.items->Timestamp > 0)
        WIRE_FOREACH (p, response->Topics.items->Partitions)
            p->Offset = p->Timestamp = -1;
}

static void test_an_empty_search_deletes_no_later_message(void **state)
{
    fake_partition("orders", 0)->start = 50;
    fake_mount(MOUNT_WRITE);
    fake.after = find_nothing_by_time;
    assert_sends(trim_before_message(40, 1), "");
    assert_sends(trim_before_message(100, 45), "DeleteRecords [orders [0 100]]\n");
}

/* Kafka hides the newest timestamp from a consumer here, and only that timestamp shows that the search has missed. */
static void test_an_empty_search_deletes_no_later_message_of_a_busy_partition(void **state)
{
    fake_partition("orders", 0)->start = 50;
    fake_partition("orders", 0)->uncommitted = 3;
    fake_mount(MOUNT_WRITE);
    fake.after = find_nothing_by_time;
    assert_sends(trim_before_message(40, 1), "");
}

static void test_a_search_has_not_missed_if_only_uncommitted_messages_are_later(void **state)
{
    fake_partition("orders", 0)->uncommitted = 3;
    fake_mount(MOUNT_WRITE);
    assert_sends(trim_before_message(100, 45), "DeleteRecords [orders [0 100]]\n");
}

static void test_one_bad_line_stops_all_lines(void **state)
{
    fake_set_config("topics/audit", "cleanup.policy", "compact");
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 10\norders 1 101\n"), ERANGE, "outside orders-1");
    assert_refused(trim("orders 0 10\norders 3 1\n"), ENOENT, "no partition 3");
    assert_refused(trim("orders 0 10\naudit 0 1\n"), EINVAL, "cleanup.policy=compact");
    assert_refused(trim("orders 0 10\n" FAKE_OFFSETS_TOPIC " 0 latest\n"), EINVAL, "internal");
}

static void test_a_position_up_to_the_start_sends_nothing(void **state)
{
    fake_partition("orders", 0)->start = 20;
    fake_mount(MOUNT_WRITE);
    assert_sends(trim("orders 0 20\norders 1 earliest\norders 2 -\n"), "");
}

static void test_the_slowest_group_sets_the_limit(void **state)
{
    fake_commit("archive", "orders", 0, 100);
    fake_commit("billing", "orders", 0, 40);
    fake_commit("other", "audit", 0, 0);
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 41\n"), EBUSY, "group billing has not read");
    assert_sends(trim("orders 0 40\n"), "DeleteRecords [orders [0 40]]\n");
}

static void test_a_group_without_a_valid_offset_has_read_nothing(void **state)
{
    fake_commit("billing", "orders", 0, 101);
    fake_add_group("starting")->subscription = "audit";
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 10\n"), EBUSY, "group billing has not read");
    assert_refused(trim("orders 1 10\n"), EBUSY, "group billing has not read");
    assert_refused(trim("audit 0 10\n"), EBUSY, "group starting has not read");
}

static void test_a_rebalancing_group_may_read_any_topic(void **state)
{
    struct fake_group *group = fake_add_group("billing");
    group->subscription = "orders";
    group->rebalancing = true;
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 10\n"), EBUSY, "rebalancing");
    fake_add_topic("elsewhere", 1, "12", 0);
    fake_commit("billing", "elsewhere", 0, 0);
    assert_refused(trim("orders 0 10\n"), EBUSY, "rebalancing");
    assert_string_equal(fs_read("/.state/topics/orders/groups"), "EBUSY");
}

static void test_hidden_groups_stop_it(void **state)
{
    fake.hides_groups = true;
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 10\n"), EBUSY, "unknown whether all groups");
}

static void test_a_missing_coordinator_stops_it(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.nodes[3] = NODE_SILENT;
    assert_refused(trim("orders 0 10\n"), EBUSY, "unknown whether all groups");
    fake.nodes[3] = NODE_RUNNING;
    fake_partition(FAKE_OFFSETS_TOPIC, 2)->leader = -1;
    assert_refused(trim("orders 0 10\n"), EBUSY, "unknown whether all groups");
}

static void omit_offsets(struct fake_call *call)
{
    if (call->request != &OffsetFetchRequest_message)
        return;
    struct OffsetFetchResponse *response = call->response;
    if (response->Groups.n == 1 && fake_group(response->Groups.items->GroupId))
        response->Groups.n = 0;
}

static void test_a_response_without_the_group_stops_it(void **state)
{
    fake_commit("billing", "orders", 0, 5);
    fake.after = omit_offsets;
    fake_mount(MOUNT_WRITE);
    assert_refused(trim("orders 0 10\n"), EBUSY, "unknown whether all groups");
}

static void test_noguard_deletes_unread_messages(void **state)
{
    fake_commit("billing", "orders", 0, 5);
    fake_mount(MOUNT_NOGUARD);
    assert_sends(trim("orders 0 10\n"), "DeleteRecords [orders [0 10]]\n");
}

static void test_confirming_spares_newer_messages(void **state)
{
    fake_partition("audit", 0)->start = 20;
    fake_mount(MOUNT_CONFIRM);
    assert_held(trim("audit 0 latest\n"), "deletes up to 30 messages");
    fake_partition("audit", 0)->end = 80;
    assert_sends(fs_confirm(), "DeleteRecords [audit [0 50]]\n");
}

static void test_confirming_spares_a_new_topic_of_the_same_name(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(trim("audit 0 10\n"), "audit-0 0 -> 10");
    fake_add_topic("audit", 1, "12", 50);
    assert_refused(fs_confirm(), EBUSY, "the id of topic audit");
}

static void test_confirming_runs_the_guard_again(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(trim("audit 0 10\n"), "read by no group");
    fake_commit("billing", "audit", 0, 5);
    assert_refused(fs_confirm(), EBUSY, "group billing has not read");
}

static void test_a_timeout_is_unknown_and_spares_later_leaders(void **state)
{
    fake.refusal = (struct fake_refusal){&DeleteRecordsRequest_message, NULL, KERR_REQUEST_TIMED_OUT, .times = 1};
    fake_mount(MOUNT_WRITE);
    assert_result(trim("orders 0 10\norders 1 10\n"), ETIMEDOUT, "DeleteRecords [orders [0 10]]\n");
    assert_contains(fs_events(), "unknown");
}

static void time_out_after_deleting(struct fake_call *call)
{
    if (call->request != &DeleteRecordsRequest_message)
        return;
    struct DeleteRecordsResponse *response = call->response;
    response->Topics.items->Partitions.items->ErrorCode = KERR_REQUEST_TIMED_OUT;
}

static void test_a_timeout_is_done_if_the_start_has_moved(void **state)
{
    fake.after = time_out_after_deleting;
    fake_mount(MOUNT_WRITE);
    assert_sends(trim("orders 0 10\n"), "DeleteRecords [orders [0 10]]\n");
    assert_contains(fs_errors(), "not every follower");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_each_leader_gets_its_own_partitions),
            FAKE_TEST(test_the_end_is_sent_as_a_number),
            FAKE_TEST(test_a_time_keeps_later_messages),
            FAKE_TEST(test_an_empty_search_deletes_no_later_message),
            FAKE_TEST(test_an_empty_search_deletes_no_later_message_of_a_busy_partition),
            FAKE_TEST(test_a_search_has_not_missed_if_only_uncommitted_messages_are_later),
            FAKE_TEST(test_one_bad_line_stops_all_lines),
            FAKE_TEST(test_a_position_up_to_the_start_sends_nothing),
            FAKE_TEST(test_the_slowest_group_sets_the_limit),
            FAKE_TEST(test_a_group_without_a_valid_offset_has_read_nothing),
            FAKE_TEST(test_a_rebalancing_group_may_read_any_topic),
            FAKE_TEST(test_hidden_groups_stop_it),
            FAKE_TEST(test_a_missing_coordinator_stops_it),
            FAKE_TEST(test_a_response_without_the_group_stops_it),
            FAKE_TEST(test_noguard_deletes_unread_messages),
            FAKE_TEST(test_confirming_spares_newer_messages),
            FAKE_TEST(test_confirming_spares_a_new_topic_of_the_same_name),
            FAKE_TEST(test_confirming_runs_the_guard_again),
            FAKE_TEST(test_a_timeout_is_unknown_and_spares_later_leaders),
            FAKE_TEST(test_a_timeout_is_done_if_the_start_has_moved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
