/* The rules about brokers, their disks and the quorum. */
#include <errno.h>
#include "tests/unit/diagnosis/health/problems.h"

static void test_a_disk_is_full_at_90_percent(void **state)
{
    fake.disks[2][0].used = 899;
    assert_healthy();
    assert_contains(fs_read(STATUS), "Healthy:");
    fake.disks[2][0].used = 900;
    assert_problems("warning disk-full 2", "90 % full: /logs");
    fake.disks[2][1].total = 100000;
    assert_problems("warning disk-full 2", "90 % full: /logs");
}

static void test_a_second_disk_counts_by_itself(void **state)
{
    fake.disks[2][1] = (struct fake_disk){.total = 100, .used = 89};
    assert_healthy();
    fake.disks[2][1].used = 90;
    assert_problems("warning disk-full 2", "90 % full: /second");
    assert_contains(fs_read(STATUS), "WARNING: brokers have warnings; consumers are OK");
    fake.disks[2][1].offline = true;
    assert_problems("critical log-dir-offline 2", "/second");
}

static void test_one_measured_disk_does_not_vouch_for_another(void **state)
{
    fake.disks[2][0].total = 0;
    fake.disks[2][1].total = 100;
    assert_problems("unknown disk-full 2", "/logs");
    memset(fake.disks, 0, sizeof fake.disks);
    assert_problems("unknown disk-full -", "free space");
}

static void test_a_silent_broker_is_worse_than_a_fenced_one(void **state)
{
    fake.nodes[4] = NODE_SILENT;
    const char *table = fs_read(PROBLEMS);
    assert_contains(table, "critical broker-unreachable 4 ");
    assert_contains(table, g_strerror(ETIMEDOUT));
    fake.nodes[4] = NODE_FENCED;
    assert_problems("warning broker-down 4", "");
    fake.nodes[4] = NODE_RUNNING;
    assert_healthy();
}

static void test_a_silent_coordinator_leaves_the_consumers_unchecked(void **state)
{
    fake.nodes[2] = NODE_SILENT;
    assert_contains(fs_read(STATUS), "CRITICAL: brokers have critical problems; consumers are not fully checked");
}

static void test_no_broker_responds(void **state)
{
    for (int node = 1; node <= 4; node++)
        fake.nodes[node] = NODE_SILENT;
    assert_contains(rows_of(fs_read(PROBLEMS)), "critical cluster-unreachable -, unknown no-controller -");
    for (int node = 1; node <= 4; node++)
        fake.nodes[node] = NODE_RUNNING;
    assert_healthy();
}

/* ---- the quorum ---- */

static struct quorum_change {
    int64_t third_voter_lag_ms;
    bool lacks_leader, lacks_times;
} change;

static void alter_quorum(struct fake_call *c)
{
    if (c->request != &DescribeQuorumRequest_message)
        return;
    __auto_type quorum = ((struct DescribeQuorumResponse *)c->response)->Topics.items->Partitions.items;
    quorum->CurrentVoters.items[2].LastFetchTimestamp -= change.third_voter_lag_ms;
    if (change.lacks_leader)
        quorum->LeaderId = -1;
    if (change.lacks_times)
        WIRE_FOREACH (voter, quorum->CurrentVoters)
            voter->LastFetchTimestamp = -1;
}

static void test_a_voter_is_absent_after_three_seconds(void **state)
{
    fake.after = alter_quorum;
    change = (struct quorum_change){.third_voter_lag_ms = 3000};
    assert_healthy();
    change.third_voter_lag_ms++;
    assert_problems("warning voter-absent 3", "");
    change.lacks_times = true;
    assert_problems("unknown voter-absent -", "");
}

static void test_a_leader_without_a_majority_is_no_controller(void **state)
{
    fake.nodes[5] = fake.nodes[6] = NODE_FENCED;
    fake.voters = "12356";
    assert_problems("warning voter-absent 5, warning voter-absent 6", "");
    fake.voters = "1256";
    assert_problems("critical no-controller -, warning voter-absent 5, warning voter-absent 6", "majority");
}

static void hold_forwarded_requests(struct fake_call *c)
{
    if (c->request == &DescribeQuorumRequest_message || c->request == &ListPartitionReassignmentsRequest_message)
        c->err = ETIMEDOUT;
}

static void test_a_lost_quorum_is_critical(void **state)
{
    fake.after = hold_forwarded_requests;
    assert_problems("critical no-controller -, unknown voter-absent -, unknown move-stuck -", "does not respond");
    fake.after = alter_quorum;
    change = (struct quorum_change){.lacks_leader = true};
    assert_problems("critical no-controller -", "no leader");
    fake.after = NULL;
    assert_healthy();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_disk_is_full_at_90_percent),
            FAKE_TEST(test_a_second_disk_counts_by_itself),
            FAKE_TEST(test_one_measured_disk_does_not_vouch_for_another),
            FAKE_TEST(test_a_silent_broker_is_worse_than_a_fenced_one),
            FAKE_TEST(test_a_silent_coordinator_leaves_the_consumers_unchecked),
            FAKE_TEST(test_no_broker_responds),
            FAKE_TEST(test_a_voter_is_absent_after_three_seconds),
            FAKE_TEST(test_a_leader_without_a_majority_is_no_controller),
            FAKE_TEST(test_a_lost_quorum_is_critical),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
