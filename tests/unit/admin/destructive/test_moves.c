/* Starting, changing and cancelling moves. */
#include "tests/fixture/fake/mount.h"

#define PLAN "/admin/reassign_partitions"
#define UNCLEAN "unclean.leader.election.enable"
/* A partition reads: INDEX [REPLICAS]. With null for the replicas, it cancels a move. */
#define REASSIGN(partitions) "AlterPartitionReassignments [orders [" partitions "]]\n"

static struct fake_partition *partition;

static int move_to(const char *replicas)
{
    g_autofree char *plan =
            g_strdup_printf("{'version':1,'partitions':[{'topic':'orders','partition':1,'replicas':%s}]}", replicas);
    return fs_write(PLAN, plan);
}

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 2, "12", 100);
    partition = fake_partition("orders", 1);
    return 0;
}

static void test_a_plan_is_sent_in_its_order_of_replicas(void **state)
{
    fake_add_topic("audit", 1, "12", 100);
    fake_mount(MOUNT_CONFIRM);
    assert_sends(fs_write(PLAN, "{'version':1,'partitions':[{'topic':'audit','partition':0,'replicas':[4,1]},"
                                "{'topic':'orders','partition':1,'replicas':[3,2,4]}]}"),
            "AlterPartitionReassignments [audit [0 [4, 1]], orders [1 [3, 2, 4]]]\n");
}

static void test_an_unknown_broker_is_refused(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_refused(move_to("[1,9]"), EINVAL, "broker 9");
}

static void test_a_lower_replication_factor_is_held(void **state)
{
    fake_set_config("topics/orders", "min.insync.replicas", "2");
    fake_mount(MOUNT_CONFIRM);
    assert_held(move_to("[2]"), "replication factor 2 -> 1, min.insync.replicas 2");
    assert_sends(fs_confirm(), REASSIGN("1 [2]"));
}

static void test_rm_cancels_only_the_moves_that_were_shown(void **state)
{
    fake_move(partition, "34");
    fake_mount(MOUNT_WRITE);
    fake_move(fake_partition("orders", 0), "34");
    assert_sends(fs_unlink(PLAN), REASSIGN("1 null"));
}

static void test_the_last_in_sync_replica_is_not_dropped(void **state)
{
    fake_move(partition, "34");
    fake_mount(MOUNT_WRITE);
    partition->isr = "3";
    partition->leader = 3;
    assert_refused(fs_unlink(PLAN), EBUSY, "the last in-sync replica");
    assert_refused(move_to("[1,4]"), EBUSY, "the last in-sync replica");
    partition->isr = "32";
    assert_sends(fs_unlink(PLAN), REASSIGN("1 null"));
}

static void test_a_dead_broker_in_the_isr_does_not_allow_a_cancel(void **state)
{
    fake_move(partition, "34");
    fake_stop_broker(2);
    partition->isr = "32";
    partition->leader = 3;
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_unlink(PLAN), EBUSY, "the last in-sync replica");
}

static void test_a_new_target_cancels_first(void **state)
{
    fake_move(partition, "13");
    fake_mount(MOUNT_WRITE);
    assert_sends(move_to("[1,3]"), "");
    assert_sends(move_to("[1,4]"), REASSIGN("1 null") REASSIGN("1 [1, 4]"));
}

/* The target keeps broker 3, but the cancel that KRaft needs first would delete its replica. */
static void test_a_new_target_never_cancels_the_only_copy(void **state)
{
    fake_move(partition, "34");
    partition->isr = "3";
    partition->leader = 3;
    fake_mount(MOUNT_WRITE);
    assert_refused(move_to("[3,1]"), EBUSY, "could lose messages");
}

static void test_an_offline_partition_moves_only_without_unclean_elections(void **state)
{
    fake_add_topic("orders", 2, "4", 100);
    fake_stop_broker(4);
    fake_set_config("brokers/", UNCLEAN, "true");
    fake_mount(MOUNT_WRITE);
    assert_refused(move_to("[1]"), EBUSY, "unclean election");
    fake_set_config("brokers/", UNCLEAN, NULL);
    fake_set_config("topics/orders", UNCLEAN, "true");
    assert_refused(move_to("[1]"), EBUSY, "unclean election");
    fake_set_config("topics/orders", UNCLEAN, "false");
    assert_sends(move_to("[1]"), REASSIGN("1 [1]"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_plan_is_sent_in_its_order_of_replicas),
            FAKE_TEST(test_an_unknown_broker_is_refused),
            FAKE_TEST(test_a_lower_replication_factor_is_held),
            FAKE_TEST(test_rm_cancels_only_the_moves_that_were_shown),
            FAKE_TEST(test_the_last_in_sync_replica_is_not_dropped),
            FAKE_TEST(test_a_dead_broker_in_the_isr_does_not_allow_a_cancel),
            FAKE_TEST(test_a_new_target_cancels_first),
            FAKE_TEST(test_a_new_target_never_cancels_the_only_copy),
            FAKE_TEST(test_an_offline_partition_moves_only_without_unclean_elections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
