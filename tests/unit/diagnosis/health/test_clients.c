/* The rules about consumers, with clients and topics for which an offset is not simply a message. */
#include <errno.h>
#include "controller/admin/readers/unread_offsets.h"
#include "tests/unit/diagnosis/health/problems.h"

#define GROUP_STATUS "/.state/groups/g/status"

static void join(const char *topic, const char *partitions)
{
    fake_group("g")->subscription = topic;
    fake_group("g")->assigned = partitions;
}

/* ---- partitions without an owner ---- */

static void test_an_unowned_partition_without_a_commit_counts_from_its_start(void **state)
{
    fake_commit("g", "t", 0, 100);
    join("t", "0");
    fake_partition("t", 1)->start = 30;
    assert_problems("warning group-unassigned g", "t-1 has 70 unread");
    assert_contains(fs_read(GROUP_STATUS), "1 partition without an owner");
    assert_string_equal(fs_read("/.state/groups/g/offsets"), "t 0 100 100 0\n");
    fake_group("g")->rebalancing = true;
    assert_healthy();
    fake_group("g")->rebalancing = false;
    fake_partition("t", 1)->recent = 70;
    assert_healthy();
    fake_partition("t", 1)->leader = -1;
    assert_contains(fs_read(PROBLEMS), "unknown group-unassigned g t-1: it has no leader");
}

static void test_only_the_topics_of_the_members_need_owners(void **state)
{
    fake_commit("g", "t", 0, 10);
    join("absent", NULL);
    assert_healthy();
    join("t", NULL);
    assert_problems("warning group-unassigned g", "2 partitions affected");
    fake_add_topic("secret", 1, "1", 100)->hidden = true;
    join("secret", NULL);
    assert_contains(fs_read(GROUP_STATUS), "UNKNOWN    group-unassigned");
}

static void test_a_partition_without_a_commit_counts_after_the_members_have_left(void **state)
{
    fake_add_topic("unrelated", 1, "1", 100);
    fake_commit("g", "t", 0, 100);
    fake_commit("console-consumer-1", "t", 0, 100);
    fake_partition("t", 1)->start = 30;
    assert_problems(
            "warning group-unassigned g", "t-1 has 70 unread messages dated over 5 minutes ago; it has no commit");
    assert_string_equal(fs_read("/.state/groups/g/offsets"), "t 0 100 100 0\n");
    assert_string_equal(fs_read("/.state/groups/g/lag"), "ENODATA");
    assert_null(strstr(fs_read(GROUP_STATUS), "drop its offsets"));
    fake_commit("g", "t", 0, 90);
    assert_problems("warning group-unassigned g, warning group-stopped g", "t-0 has 10 unread");
    fake_commit("g", "t", 0, 100);
    fake_partition("t", 1)->recent = 70;
    assert_healthy();
    assert_null(strstr(fs_read(GROUP_STATUS), "drop its offsets"));
    fake_partition("t", 1)->leader = -1;
    assert_contains(fs_read(PROBLEMS), "unknown group-unassigned g t-1: it has no leader");
}

static void test_only_an_idle_consumer_group_awaits_a_consumer(void **state)
{
    assert_true(group_awaits_consumer(&(struct group){.id = "g", .state = "Empty", .type = GROUP_CONSUMER}));
    assert_false(group_awaits_consumer(&(struct group){.id = "g", .state = "Empty", .type = GROUP_SHARE}));
    assert_false(group_awaits_consumer(&(struct group){.id = "g", .state = "PreparingRebalance"}));
}

static void test_a_partition_that_is_handed_over_counts_for_its_last_owner(void **state)
{
    fake_add_topic("wide", 3, "1", 100);
    fake_commit("g", "wide", 0, 100);
    fake_commit("g", "wide", 1, 10);
    join("wide", "0");
    fake_group("g")->owned = "012";
    assert_problems("warning group-behind g", "wide-1 has 90 unread messages dated over 5 minutes ago; its owner is");
    assert_null(strstr(fs_read(GROUP_STATUS), "without an owner"));
    assert_null(strstr(fs_read("/.state/groups/g/members"), "wide-1"));
    fake_commit("g", "wide", 1, 101);
    assert_problems("warning group-ahead g", "wide-1 ends at 100");
    fake_commit("g", "wide", 1, 100);
    assert_healthy();
    fake_group("g")->owned = "01";
    assert_problems("warning group-unassigned g", "wide-2 has 100 unread");
}

/* ---- commits beyond the end ---- */

static void test_a_lag_that_is_unknown_has_a_row(void **state)
{
    fake_commit("g", "t", 0, 100);
    fake_commit("g", "t", 1, 101);
    assert_contains(fs_read(GROUP_STATUS), "lag unknown");
    commit_in_one("other", 1, 50);
    assert_problems("warning group-ahead g, warning group-stopped other", "t-1 ends at 100, but the commit is 101");
    join("t", "0");
    assert_problems("warning group-stopped other, unknown group-unassigned g", "beyond its end");
}

static bool is_about_offsets_of_t(const struct fake_call *c)
{
    const struct ListOffsetsRequest *request = c->body;
    return c->request == &ListOffsetsRequest_message && strcmp(request->Topics.items->Name, "t") == 0;
}

static void reset_commit(struct fake_call *c)
{
    if (is_about_offsets_of_t(c))
        fake_commit("g", "t", 0, 100);
}

static void raise_end(struct fake_call *c)
{
    if (is_about_offsets_of_t(c))
        fake_partition("t", 0)->end = 150;
}

static void lose_second_commits(struct fake_call *c)
{
    if (c->request == &OffsetFetchRequest_message && fake_partition("t", 0)->end == 150)
        c->err = ETIMEDOUT;
}

static void test_a_commit_beyond_the_end_needs_a_second_reading(void **state)
{
    commit_in_one("g", 0, 150);
    fake.after = reset_commit;
    assert_healthy();
    fake_commit("g", "t", 0, 150);
    fake.after = raise_end;
    assert_healthy();
    fake_partition("t", 0)->end = 100;
    fake.before = lose_second_commits;
    assert_contains(fs_read(PROBLEMS), "unknown group-ahead g ");
    fake_partition("t", 0)->end = 100;
    assert_contains(fs_read(GROUP_STATUS), "lag unknown");
}

/* ---- offsets that are no messages ---- */

static void assert_upper_bounds(void)
{
    assert_problems("warning group-overrun g, warning group-stopped g", "up to 10 messages may have been");
    assert_contains(fs_read(PROBLEMS), "up to 80 unread");
    assert_null(strstr(fs_read(STATUS), "missed"));
    assert_null(strstr(fs_read(GROUP_STATUS), "missed"));
}

static void test_with_compaction_or_transactions_no_loss_is_stated(void **state)
{
    commit_in_one("g", 0, 10);
    fake_partition("t", 0)->start = 20;
    assert_null(strstr(fs_read(PROBLEMS), "up to"));
    assert_contains(fs_read(GROUP_STATUS), "has missed messages");
    fake_set_config("topics/t", "cleanup.policy", "delete,compact");
    assert_upper_bounds();
    fake_set_config("topics/t", "cleanup.policy", NULL);
    fake_add_topic("__transaction_state", 1, "123", 0);
    assert_upper_bounds();
}

static void test_offsets_without_a_timestamp_are_not_old(void **state)
{
    struct fake_partition *p = fake_partition("t", 0);
    commit_in_one("g", 0, 10);
    p->first_dated = 100;
    assert_problems("unknown group-stopped g", "no message has a timestamp");
    p->first_dated = p->recent = 50;
    assert_problems("unknown group-stopped g", "no timestamp");
    fake_set_config("topics/t", "cleanup.policy", "compact");
    assert_healthy();
    p->first_dated = 49;
    assert_problems("warning group-stopped g", "up to 40 unread");
}

static int64_t empty_from_ms;

/* Searches for this time or a later one end in an empty segment. */
static void find_nothing(struct fake_call *c)
{
    const struct ListOffsetsRequest *request = c->body;
    const struct ListOffsetsResponse *response = c->response;
    if (is_about_offsets_of_t(c) && request->Topics.items->Partitions.items->Timestamp >= empty_from_ms)
        WIRE_FOREACH (p, response->Topics.items->Partitions)
            p->Offset = p->Timestamp = -1;
}

static void test_a_segment_that_compaction_has_emptied_hides_no_message(void **state)
{
    fake_set_config("topics/t", "cleanup.policy", "compact");
    commit_in_one("g", 0, 10);
    fake.after = find_nothing;
    empty_from_ms = 1;
    assert_problems("warning group-stopped g", "up to 90 unread");
    fake_partition("t", 0)->recent = 100;
    assert_healthy();
    fake_partition("t", 0)->recent = 50;
    empty_from_ms = 2;
    assert_problems("unknown group-stopped g", "segment");
    assert_int_equal(fs_append("/.state/groups/g/offsets", "t 0 2020-01-01T00:00:00Z\n"), 0);
    fake_take_writes();
    assert_int_equal(fake_group("g")->offsets.items->committed, 0);
}

static void test_a_share_group_is_counted_back_from_the_end(void **state)
{
    const struct partition_info log = {.start = 10, .at_time = 10, .time_ms = 1, .oldest_ms = UNKNOWN};
    struct group_partition p = {.committed = 0, .end = 13, .lag = 3, .log = &log};
    assert_int_equal(count_before_start(&p), 0);
    p.lag = 5;
    assert_int_equal(count_before_start(&p), 2);
    p.lag = UNKNOWN;
    assert_int_equal(count_before_start(&p), 10);
}

/* ---- Tiered Storage ---- */

static int most_searches, searches_for_oldest;

static void count_searches(struct fake_call *c)
{
    const struct ListOffsetsRequest *request = c->body;
    int n = 0;
    if (c->request != &ListOffsetsRequest_message)
        return;
    WIRE_FOREACH (t, request->Topics) {
        WIRE_FOREACH (p, t->Partitions) {
            n += p->Timestamp > 0;
            searches_for_oldest += p->Timestamp == 1;
        }
    }
    most_searches = MAX(most_searches, n);
}

static void test_only_tiered_partitions_are_searched_in_small_requests(void **state)
{
    enum { TOPICS = 4 };
    for (int i = 0; i < TOPICS; i++) {
        struct fake_topic *t = fake_add_topic(fake_format("big%d", i), FAKE_ITEMS, "1", 100);
        WIRE_FOREACH (p, t->partitions) {
            p->recent = 1;
            fake_commit("g", t->name, p->index, 10);
        }
    }
    fake.before = count_searches;
    assert_problems("warning group-stopped g", "64 partitions");
    assert_int_equal(most_searches, TOPICS * FAKE_ITEMS);
    most_searches = searches_for_oldest = 0;
    for (int i = 0; i < TOPICS; i++)
        fake_set_config(fake_format("topics/big%d", i), "remote.storage.enable", "true");
    assert_problems("warning group-stopped g", "64 partitions");
    assert_int_equal(searches_for_oldest, TOPICS);
    assert_contains(fs_read(GROUP_STATUS), "WARNING");
    fake.refusal =
            (struct fake_refusal){&DescribeConfigsRequest_message, NULL, KERR_TOPIC_AUTHORIZATION_FAILED, INT_MAX};
    assert_contains(fs_read(PROBLEMS), "64 partitions");
    assert_in_range(most_searches, 1, CLIENT_MAX_REMOTE_READS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_an_unowned_partition_without_a_commit_counts_from_its_start),
            FAKE_TEST(test_only_the_topics_of_the_members_need_owners),
            FAKE_TEST(test_a_partition_without_a_commit_counts_after_the_members_have_left),
            FAKE_TEST(test_only_an_idle_consumer_group_awaits_a_consumer),
            FAKE_TEST(test_a_partition_that_is_handed_over_counts_for_its_last_owner),
            FAKE_TEST(test_a_lag_that_is_unknown_has_a_row),
            FAKE_TEST(test_a_commit_beyond_the_end_needs_a_second_reading),
            FAKE_TEST(test_with_compaction_or_transactions_no_loss_is_stated),
            FAKE_TEST(test_offsets_without_a_timestamp_are_not_old),
            FAKE_TEST(test_a_segment_that_compaction_has_emptied_hides_no_message),
            FAKE_TEST(test_a_share_group_is_counted_back_from_the_end),
            FAKE_TEST(test_only_tiered_partitions_are_searched_in_small_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
