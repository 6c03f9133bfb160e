/* max_moves on a live cluster, and how long `.state/settled` waits. The six partitions of t begin on broker 1. */
#include "controller/admin/reassign/mover/mover.h"
#include "controller/mount/namespace/policy.h"
#include "tests/unit/admin/mover/moves.h"

#define ALL "0:2 1:2 2:2 3:2 4:2 5:2"
enum { SECOND = 1000, MINUTE = 60000 };

static unsigned reads, starts;
static int start_error, read_error;

static void watch(struct fake_call *call)
{
    reads += call->request == &ListPartitionReassignmentsRequest_message;
    starts += call->request == &AlterPartitionReassignmentsRequest_message;
    if (call->request == &AlterPartitionReassignmentsRequest_message)
        call->err = start_error;
}

static void spoil_reads(struct fake_call *call)
{
    if (call->request == &ListPartitionReassignmentsRequest_message)
        ((struct ListPartitionReassignmentsResponse *)call->response)->ErrorCode = (int16_t)read_error;
}

static void hide_moves(struct fake_call *call)
{
    if (call->request == &AlterPartitionReassignmentsRequest_message)
        fake_move(fake_partition("t", 0), NULL);
}

static int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    fake.before = watch;
    fake.after = spoil_reads;
    reads = starts = start_error = read_error = 0;
    fake_add_topic("t", 6, "1", 10);
    fake_add_topic("u", 1, "1", 10);
    return 0;
}

static void begin(const char *max_moves, const char *plan)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_max_moves(max_moves));
    assert_ok(apply("t", plan));
}

static void finish_running(void)
{
    for (int i = 0; i < 6; i++)
        finish("t", i);
}

static void each_broker_has_its_own_limit_and_a_free_place_is_used_within_half_a_second(void **state)
{
    begin("2", "0:2 1:2 2:2 3:3 4:23 5:3");
    assert_string_equal(running(), "0135");
    fake_run_for(MINUTE);
    assert_string_equal(running(), "0135");
    finish("t", 0);
    fake_run_for(SECOND / 2 + 10);
    assert_string_equal(running(), "1235");
    finish("t", 1);
    fake_run_for(SECOND / 5);
    assert_string_equal(running(), "235");
    finish("t", 5);
    fake_run_for(SECOND / 5);
    assert_string_equal(running(), "234");
}

static void delay_starts(struct fake_call *call)
{
    if (call->request == &AlterPartitionReassignmentsRequest_message)
        g_usleep(G_USEC_PER_SEC / 5);
}

static void small_moves_stay_in_one_batch_after_a_slow_start(void **state)
{
    begin("2", ALL);
    fake.after = delay_starts;
    finish_running();
    for (int i = 0; i < SECOND && starts < 2; i++)
        g_usleep(fake_step() == 0 ? 0 : 1000);
    finish("t", 2);
    fake_run_for(SECOND / 20);
    finish("t", 3);
    fake_run_for(SECOND);
    assert_string_equal(running(), "45");
    assert_int_equal(starts, 3);
}

static void settled_waits_for_the_last_move_and_the_polls_end_with_it(void **state)
{
    begin("3", ALL);
    assert_int_equal(fs_settle(MINUTE), EINPROGRESS);
    assert_in_range(reads, 120, 220);
    finish_running();
    assert_int_equal(fs_settle(MINUTE), EINPROGRESS);
    assert_string_equal(running(), "345");
    reads = 0;
    fake_run_for(MINUTE);
    assert_in_range(reads, 25, 35); /* Nothing waits any more. */
    finish_running();
    assert_int_equal(fs_settle(3 * SECOND), 0);
    assert_lacks(fs_errors(), "waiting");
    assert_int_equal(fake_step(), NEVER_MS);
}

static void settled_waits_until_the_brokers_show_the_end_of_the_last_move(void **state)
{
    begin("1", "0:2 1:2");
    finish("t", 0);
    fake_run_for(SECOND);
    struct fake_partition *last = fake_partition("t", 1);
    last->adding = ""; /* The controller no longer lists the move, but Metadata still has both replicas. */
    assert_int_equal(fs_settle(5 * SECOND), EINPROGRESS);
    fake_finish_move(last);
    assert_int_equal(fs_settle(3 * SECOND), 0);
}

static void a_move_that_is_accepted_but_not_shown_keeps_its_throttle(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    fake.after = hide_moves;
    assert_ok(apply("t", "0:2"));
    assert_contains(fs_errors(), "does not show it");
    fake_run_for(10 * SECOND);
    assert_string_equal(throttles(), "1=1000 2=1000 t=0:1/0:2");
}

static void a_new_limit_applies_to_the_waiting_moves(void **state)
{
    begin("1", ALL);
    fake_run_for(SECOND);
    assert_ok(set_max_moves("3"));
    fake_run_for(0);
    assert_string_equal(running(), "012");
    assert_ok(set_max_moves("none"));
    fake_run_for(0);
    assert_string_equal(running(), "012345");
}

static void a_second_plan_replaces_waiting_moves_and_a_cancel_drops_them(void **state)
{
    begin("1", "0:2 1:2 2:2");
    assert_ok(apply("t", "1:1 2:3"));
    finish("t", 0);
    fake_run_for(SECOND);
    assert_string_equal(running(), "2");
    assert_ok(apply("t", "3:3 4:3"));
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_int_equal(fs_settle(MINUTE), 0);
    assert_string_equal(running(), "");
    assert_ok(apply("t", "3:3 4:3"));
    finish("t", 3);
    fake_run_for(SECOND);
    assert_string_equal(running(), "4");
}

static void the_running_moves_of_an_earlier_mount_count_when_the_plan_is_written_again(void **state)
{
    fake_move(fake_partition("t", 4), "2");
    begin("2", ALL);
    fake_run_for(SECOND);
    assert_string_equal(running(), "04");
}

static void settled_fails_while_no_move_can_start_and_recovers_at_once(void **state)
{
    begin("1", ALL);
    finish("t", 0);
    start_error = ETIMEDOUT;
    assert_int_equal(fs_settle(15 * SECOND), EINPROGRESS);
    assert_int_equal(fs_settle(15 * SECOND), ETIMEDOUT);
    assert_in_range(starts, 6, 12);
    assert_int_equal(count_of(fs_errors(), "cannot start the waiting moves, and will try again"), 1);
    assert_int_equal(count_of(fs_errors(), "5 moves are still waiting, because they cannot be started now"), 1);
    assert_int_equal(fs_settle(SECOND), ETIMEDOUT);
    start_error = 0;
    assert_int_equal(fs_settle(0), EINPROGRESS);
    assert_string_equal(running(), "1");
}

static void settled_fails_while_the_moves_are_unknown(void **state)
{
    begin("1", ALL);
    finish("t", 0);
    read_error = KERR_CLUSTER_AUTHORIZATION_FAILED;
    fake.hides_groups = true; /* The user really lacks Describe on the cluster. */
    assert_int_equal(fs_settle(15 * SECOND), EINPROGRESS);
    assert_int_equal(fs_settle(15 * SECOND), EACCES);
    assert_string_equal(running(), "");
    read_error = 0;
    assert_int_equal(fs_settle(0), EINPROGRESS);
    assert_string_equal(running(), "1");
}

static void lose_response(struct fake_call *call)
{
    if (call->request == &AlterPartitionReassignmentsRequest_message)
        call->err = ETIMEDOUT;
}

static void a_cancel_with_an_unknown_outcome_drops_the_waiting_moves(void **state)
{
    begin("1", "0:2 1:2 2:2");
    fake.before = lose_response;
    assert_int_equal(fs_unlink(REASSIGN_PARTITIONS), ETIMEDOUT);
    assert_contains(fs_errors(), "the 2 waiting moves were dropped all the same");
    fake.before = NULL;
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(running(), "");
}

static guint waiting_after_cancel(struct mover *mover, enum txn_fate fate)
{
    struct plan plan = {0};
    mover_begin_write(mover, &plan)->drops = DROP_UNLESS_REFUSED;
    completions_run(&plan.completions, fate);
    g_autoptr(GArray) waiting = mover_queued_moves(mover);
    return waiting->len;
}

/* In ZooKeeper, the cancel is a transaction, whose outcome is known only after the write has been planned. */
static void so_does_a_transaction_with_an_unknown_outcome(void **state)
{
    begin("1", "0:2 1:2 2:2");
    struct mover *mover = kafka_policy_admin(fake_policy())->mover;
    assert_int_equal(waiting_after_cancel(mover, TXN_NOT_COMMITTED), 2);
    assert_int_equal(waiting_after_cancel(mover, TXN_IN_DOUBT), 0);
}

static void a_cancel_ends_the_failure_of_settled(void **state)
{
    begin("1", ALL);
    finish("t", 0);
    start_error = ETIMEDOUT;
    assert_int_equal(fs_settle(MINUTE), ETIMEDOUT);
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_int_equal(fs_settle(MINUTE), 0);
}

static void a_refused_move_is_skipped_and_the_others_of_its_batch_start(void **state)
{
    begin("4", ALL);
    assert_ok(apply("u", "0:2"));
    fake.refusal = (struct fake_refusal){&AlterPartitionReassignmentsRequest_message, "u", KERR_POLICY_VIOLATION, 100};
    finish_running();
    fake_run_for(SECOND);
    assert_string_equal(running(), "45");
    assert_int_equal(count_of(fs_errors(), "was skipped"), 1);
    assert_contains(fs_errors(), "the waiting move of u-0 was skipped");
    finish_running();
    assert_int_equal(fs_settle(MINUTE), ECANCELED);
    assert_int_equal(fs_settle(MINUTE), 0);
}

static void a_move_whose_partition_has_changed_is_skipped(void **state)
{
    begin("1", "0:2 1:2 2:2");
    assert_ok(apply("u", "0:2"));
    fake_move(fake_partition("t", 1), "3");
    fake_add_topic("u", 1, "1", 10);
    finish_running();
    fake_run_for(SECOND);
    assert_string_equal(running(), "2");
    finish_running();
    assert_int_equal(fs_settle(MINUTE), ECANCELED);
    assert_contains(fs_errors(), "t-1 was skipped: its assignment has changed");
    assert_contains(fs_errors(), "u-0 was skipped: its topic was deleted and created again");
}

static void settled_warns_each_time_of_a_dead_broker_and_the_plan_goes_on_when_it_returns(void **state)
{
    begin("1", "0:4 1:4 2:2");
    fake_stop_broker(4);
    finish("t", 2);
    assert_int_equal(fs_settle(MINUTE), 0);
    assert_int_equal(fs_settle(MINUTE), 0);
    assert_int_equal(count_of(fs_errors(), "WARN /.state/settled: the moves have not ended, because they wait for "
                                           "brokers that are down (4): t-0, t-1\n"),
            2);
    assert_int_equal(count_of(fs_errors(), "1 moves are still waiting, because their brokers are down"), 1);
    fake.nodes[4] = NODE_RUNNING;
    finish("t", 0);
    fake_run_for(3 * SECOND);
    assert_string_equal(running(), "1");
}

static void settled_warns_of_a_move_without_a_leader_even_without_a_limit(void **state)
{
    begin("none", "0:2");
    assert_int_equal(fs_settle(0), 0);
    assert_lacks(fs_errors(), "have not ended");
    fake_stop_broker(1);
    assert_ok(set_throttle("none")); /* It reads the cluster again. */
    assert_int_equal(fs_settle(0), 0);
    assert_contains(fs_errors(), "wait for brokers that are down (1): t-0\n");
}

static void a_deletion_skips_a_move_that_waits_behind_a_blocked_one(void **state)
{
    begin("1", "0:4");
    assert_ok(apply("u", "0:4"));
    fake_stop_broker(4);
    assert_int_equal(fs_settle(MINUTE), 0);
    fake_topic("u")->deleted = true;
    fake_run_for(3 * SECOND);
    assert_int_equal(fs_settle(MINUTE), ECANCELED);
    assert_contains(fs_errors(), "u-0 was skipped: it no longer exists");
}

static void a_request_with_an_unknown_outcome_keeps_its_place_for_a_while(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_max_moves("1"));
    start_error = ETIMEDOUT;
    assert_int_equal(apply("u", "0:2"), ETIMEDOUT);
    start_error = 0;
    assert_ok(apply("t", "0:2"));
    fake_run_for(LATE_REQUEST_MS - SECOND);
    assert_string_equal(running(), "");
    fake_run_for(3 * SECOND);
    assert_string_equal(running(), "0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(each_broker_has_its_own_limit_and_a_free_place_is_used_within_half_a_second),
            MOVES_TEST(small_moves_stay_in_one_batch_after_a_slow_start),
            MOVES_TEST(settled_waits_for_the_last_move_and_the_polls_end_with_it),
            MOVES_TEST(settled_waits_until_the_brokers_show_the_end_of_the_last_move),
            MOVES_TEST(a_move_that_is_accepted_but_not_shown_keeps_its_throttle),
            MOVES_TEST(a_new_limit_applies_to_the_waiting_moves),
            MOVES_TEST(a_second_plan_replaces_waiting_moves_and_a_cancel_drops_them),
            MOVES_TEST(the_running_moves_of_an_earlier_mount_count_when_the_plan_is_written_again),
            MOVES_TEST(settled_fails_while_no_move_can_start_and_recovers_at_once),
            MOVES_TEST(settled_fails_while_the_moves_are_unknown),
            MOVES_TEST(a_cancel_with_an_unknown_outcome_drops_the_waiting_moves),
            MOVES_TEST(so_does_a_transaction_with_an_unknown_outcome),
            MOVES_TEST(a_cancel_ends_the_failure_of_settled),
            MOVES_TEST(a_refused_move_is_skipped_and_the_others_of_its_batch_start),
            MOVES_TEST(a_move_whose_partition_has_changed_is_skipped),
            MOVES_TEST(settled_warns_each_time_of_a_dead_broker_and_the_plan_goes_on_when_it_returns),
            MOVES_TEST(settled_warns_of_a_move_without_a_leader_even_without_a_limit),
            MOVES_TEST(a_deletion_skips_a_move_that_waits_behind_a_blocked_one),
            MOVES_TEST(a_request_with_an_unknown_outcome_keeps_its_place_for_a_while),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
