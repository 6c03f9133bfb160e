/* A write is sent again only if the cluster has said that it did nothing. */
#include "tests/fixture/fake/mount.h"

#define DELETE_BOTH "DeleteTopics [null #2, null #3]\n"

static int delete_both(void)
{
    return fs_write("/admin/delete_topics", "{'version':1,'topics':['audit','orders']}");
}

static void refuse(const char *topic, int code, int times)
{
    fake.refusal = (struct fake_refusal){&DeleteTopicsRequest_message, topic, code, times};
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("audit", 1, "12", 100);
    fake_add_topic("orders", 1, "12", 100);
    fake_commit("billing", "orders", 0, 40);
    fake_mount(MOUNT_WRITE);
    return 0;
}

static void test_a_request_to_the_wrong_controller_is_repeated(void **state)
{
    refuse(NULL, KERR_NOT_CONTROLLER, 2);
    assert_sends(delete_both(), DELETE_BOTH DELETE_BOTH);
}

static void test_a_fully_throttled_request_is_repeated(void **state)
{
    refuse(NULL, KERR_THROTTLING_QUOTA_EXCEEDED, 2);
    assert_sends(delete_both(), DELETE_BOTH DELETE_BOTH);
}

static void test_a_throttled_first_part_is_repeated_alone(void **state)
{
    refuse("audit", KERR_THROTTLING_QUOTA_EXCEEDED, 1);
    assert_sends(delete_both(), DELETE_BOTH "DeleteTopics [null #2]\n");
}

static void test_a_throttled_last_part_is_repeated_alone(void **state)
{
    refuse("orders", KERR_THROTTLING_QUOTA_EXCEEDED, 1);
    assert_sends(delete_both(), DELETE_BOTH "DeleteTopics [null #3]\n");
}

static void throttle_for_an_hour(struct fake_call *call)
{
    if (call->request == &DeleteTopicsRequest_message)
        ((struct DeleteTopicsResponse *)call->response)->ThrottleTimeMs = FAKE_HOUR_MS;
}

static void test_a_quota_beyond_the_deadline_is_a_refusal(void **state)
{
    refuse(NULL, KERR_THROTTLING_QUOTA_EXCEEDED, 2);
    fake.after = throttle_for_an_hour;
    assert_result(delete_both(), EAGAIN, DELETE_BOTH);
    assert_string_equal(fs_events(), "");
}

static void test_a_partly_applied_request_is_not_repeated(void **state)
{
    refuse("orders", KERR_NOT_CONTROLLER, 1);
    assert_result(delete_both(), EBUSY, DELETE_BOTH);
    assert_contains(fs_events(), "audit");
}

static void test_a_timeout_is_unknown_and_not_repeated(void **state)
{
    refuse(NULL, KERR_REQUEST_TIMED_OUT, 2);
    assert_result(delete_both(), ETIMEDOUT, DELETE_BOTH);
    assert_contains(fs_events(), "unknown");
}

static void lose_writes(struct fake_call *call)
{
    if (call->writes)
        call->err = ETIMEDOUT;
}

static void test_a_lost_request_is_unknown_and_not_repeated(void **state)
{
    fake.before = lose_writes;
    assert_result(delete_both(), ETIMEDOUT, DELETE_BOTH);
    assert_contains(fs_events(), "unknown");
}

static void test_a_lost_response_is_unknown_and_not_repeated(void **state)
{
    fake.after = lose_writes;
    assert_result(
            fs_append("/.state/admin/delete_records", "audit 0 10\n"), ETIMEDOUT, "DeleteRecords [audit [0 10]]\n");
    assert_contains(fs_events(), "unknown");
    assert_result(fs_append("/.state/groups/billing/offsets", "orders 0 5\n"), ETIMEDOUT,
            "OffsetCommit billing -1 '' null [orders [0 5 -1 '']]\n");
    assert_contains(fs_events(), "unknown");
    assert_result(fs_rmdir("/.state/groups/billing"), ETIMEDOUT, "DeleteGroups [billing]\n");
    assert_contains(fs_events(), "unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_request_to_the_wrong_controller_is_repeated),
            FAKE_TEST(test_a_fully_throttled_request_is_repeated),
            FAKE_TEST(test_a_throttled_first_part_is_repeated_alone),
            FAKE_TEST(test_a_throttled_last_part_is_repeated_alone),
            FAKE_TEST(test_a_quota_beyond_the_deadline_is_a_refusal),
            FAKE_TEST(test_a_partly_applied_request_is_not_repeated),
            FAKE_TEST(test_a_timeout_is_unknown_and_not_repeated),
            FAKE_TEST(test_a_lost_request_is_unknown_and_not_repeated),
            FAKE_TEST(test_a_lost_response_is_unknown_and_not_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
