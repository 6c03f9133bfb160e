/* The rules about consumers. */
#include <errno.h>
#include "controller/mount/state/health_options.h"
#include "tests/unit/diagnosis/health/problems.h"

/* Ages are measured by the real clock, so this is how long a test may take. */
enum { SLACK_MS = 60000 };

static struct fake_group *join(const char *name, const char *partitions)
{
    struct fake_group *g = fake_group(name);
    g->subscription = "t";
    g->assigned = partitions;
    return g;
}

static void test_one_offset_may_be_a_marker(void **state)
{
    fake_commit("g", "t", 0, 99);
    fake_commit("g", "t", 1, 99);
    assert_healthy();
    fake_commit("g", "t", 1, 98);
    assert_problems("warning group-stopped g", "t-1 has 2 unread messages");
    assert_contains(fs_read(STATUS), "WARNING: brokers are OK; consumers have warnings");
    fake_partition("t", 1)->recent = 1;
    assert_healthy();
}

static void test_only_old_messages_count(void **state)
{
    struct fake_partition *p = fake_partition("t", 0);
    fake_commit("g", "t", 0, 50);
    join("g", "01");
    p->recent = 50;
    p->recent_age_ms = DEFAULT_MAX_LAG_MS - SLACK_MS;
    assert_healthy();
    p->recent_age_ms = DEFAULT_MAX_LAG_MS + 1;
    assert_problems("warning group-behind g", "member-1");
    fake_commit("g", "t", 1, 49);
    assert_problems("warning group-behind g", "t-1 has 51 unread messages");
}

static void test_a_future_timestamp_hides_the_age_of_a_lag(void **state)
{
    struct fake_partition *p = fake_partition("t", 0);
    commit_in_one("g", 0, 60);
    p->recent = 50;
    p->recent_age_ms = -DEFAULT_MAX_LAG_MS;
    assert_healthy();
    p->recent_age_ms -= SLACK_MS;
    assert_problems("unknown group-stopped g", "offset 50 has a timestamp in the future");
    fake_commit("g", "t", 0, 49);
    assert_problems("unknown group-stopped g", "future");
    p->unstable = 10;
    assert_problems("unknown transaction-open t, unknown group-stopped g", "future");
    fake_commit("g", "t", 0, 48);
    assert_problems("warning group-stopped g", "2 unread messages");
    fake_commit("g", "t", 0, 100);
    assert_healthy();
}

static void test_an_unowned_partition_is_behind_in_a_rebalance(void **state)
{
    fake_commit("g", "t", 0, 100);
    fake_commit("g", "t", 1, 10);
    fake_partition("t", 1)->start = 20;
    struct fake_group *g = join("g", "0");
    assert_problems("warning group-unassigned g", "t-1 has 80 unread");
    g->rebalancing = true;
    assert_problems("warning group-overrun g, warning group-behind g", "in a rebalance; t-1 has 80 unread");
    fake_commit("g", "t", 1, 100);
    assert_healthy();
}

static void test_a_console_consumer_counts_only_while_it_runs(void **state)
{
    fake_commit("console-consumer-123", "t", 0, 10);
    assert_healthy();
    join("console-consumer-123", "01");
    commit_in_one("console-consumer-1a", 0, 10);
    assert_problems("warning group-behind console-consumer-123, warning group-stopped console-consumer-1a", "");
}

static void test_a_subject_is_one_field(void **state)
{
    commit_in_one("a b/%\n", 0, 10);
    assert_problems("warning group-stopped a%20b%2F%25%0A", "");
}

static void test_a_partition_without_a_leader_has_an_unknown_lag(void **state)
{
    fake_commit("g", "t", 0, 100);
    fake_commit("other", "t", 1, 10);
    fake_partition("t", 0)->leader = -1;
    const char *table = fs_read(PROBLEMS);
    assert_contains(table, "unknown group-stopped g t-0: it has no leader");
    assert_contains(table, "warning group-stopped other ");
}

static void test_hidden_groups_are_unknown(void **state)
{
    fake_commit("g", "t", 0, 10);
    fake.hides_groups = true;
    assert_contains(fs_read(STATUS), "UNKNOWN: brokers are OK; consumers are not fully checked");
}

/* ---- overruns ---- */

static void test_an_overrun_counts_the_deleted_messages(void **state)
{
    fake_partition("t", 0)->start = 100;
    fake_partition("t", 1)->start = fake_partition("t", 1)->recent = 50;
    fake_commit("g", "t", 0, 99);
    fake_commit("g", "t", 1, 49);
    assert_healthy();
    fake_commit("g", "t", 1, 48);
    assert_problems("warning group-overrun g", " 2 messages were deleted unread, in t-1");
    fake_commit("g", "t", 0, 90);
    assert_problems("warning group-overrun g", "12 messages were deleted unread, mainly in t-0");
}

/* Like Kafka Streams, the group commits and then deletes what it has read. */
static void commit_and_purge(struct fake_call *c)
{
    if (c->request != &ListOffsetsRequest_message)
        return;
    const struct ListOffsetsRequest *request = c->body;
    if (strcmp(request->Topics.items->Name, "t") == 0) {
        fake_commit("g", "t", 0, 50);
        fake_partition("t", 0)->start = 50;
    }
}

static void test_a_second_reading_of_the_commit_refutes_an_overrun(void **state)
{
    fake_partition("t", 0)->recent = 100;
    commit_in_one("g", 0, 10);
    fake.before = commit_and_purge;
    assert_healthy();
    assert_int_equal(fake_partition("t", 0)->start, 50);
}

static void lose_commits_after_purge(struct fake_call *c)
{
    if (c->request == &OffsetFetchRequest_message && fake_partition("t", 0)->start > 0)
        c->err = ETIMEDOUT;
}

static void test_an_overrun_is_unknown_without_the_second_reading(void **state)
{
    fake_partition("t", 0)->recent = 100;
    commit_in_one("g", 0, 10);
    fake.before = commit_and_purge;
    fake.after = lose_commits_after_purge;
    assert_problems("unknown group-overrun g, unknown group-stopped g", g_strerror(ETIMEDOUT));
}

/* ---- transactions ---- */

static void test_a_transaction_counts_once_it_blocks_an_old_message(void **state)
{
    struct fake_partition *p = fake_partition("t", 1);
    fake_commit("g", "t", 1, 60);
    join("g", "01");
    p->unstable = p->recent = 40;
    assert_healthy();
    fake_commit("g", "t", 1, 50);
    assert_problems("warning group-behind g", "");
    p->unstable = 41;
    assert_problems("warning transaction-open t, warning group-behind g", "41 messages of t-1, from offset 59");
    assert_contains(fs_read("/.state/topics/t/status"), "describe-producers --topic t --partition 1\n");
    commit_in_one("h", 1, 50);
    assert_problems("warning transaction-open t, warning group-behind g, warning group-stopped h", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_one_offset_may_be_a_marker),
            FAKE_TEST(test_only_old_messages_count),
            FAKE_TEST(test_a_future_timestamp_hides_the_age_of_a_lag),
            FAKE_TEST(test_an_unowned_partition_is_behind_in_a_rebalance),
            FAKE_TEST(test_a_console_consumer_counts_only_while_it_runs),
            FAKE_TEST(test_a_subject_is_one_field),
            FAKE_TEST(test_a_partition_without_a_leader_has_an_unknown_lag),
            FAKE_TEST(test_hidden_groups_are_unknown),
            FAKE_TEST(test_an_overrun_counts_the_deleted_messages),
            FAKE_TEST(test_a_second_reading_of_the_commit_refutes_an_overrun),
            FAKE_TEST(test_an_overrun_is_unknown_without_the_second_reading),
            FAKE_TEST(test_a_transaction_counts_once_it_blocks_an_old_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
