/* A cancel removes the throttle of its moves, whoever has set it. Topics t and u begin on broker 1. */
#include "tests/unit/admin/mover/moves.h"

enum { MINUTE = 60000 };

#define FOREIGN "1=5 2=5 t=0:1/0:2"

/* Another client moves t-0 to broker 2, at the rate 5. */
static int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    fake_add_topic("t", 2, "1", 1000);
    fake_add_topic("u", 1, "1", 1000);
    move_throttled("t", 0, "2", "5", /* with_star= */ false);
    return 0;
}

static void assert_throttles_become(const char *expected)
{
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), expected);
}

static void the_throttle_of_another_client_goes_and_the_warning_names_its_rate(void **state)
{
    set_list("t", THROTTLE_LEADER, "0:1,1:1");
    set_rate(3, THROTTLE_LEADER, "700");
    fake_mount(MOUNT_WRITE);
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_contains(fs_errors(), "removes the rate 5 from brokers 1, 2");
    assert_int_equal(fs_settle(MINUTE), 0);
    assert_string_equal(throttles(), "3=700/- t=1:1/-");
    assert_int_equal(fake_step(), NEVER_MS);
}

static void a_plan_back_to_the_original_brokers_removes_it_too_but_only_for_its_partitions(void **state)
{
    move_throttled("u", 0, "3", "5", /* with_star= */ false);
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "0:1"));
    assert_throttles_become("1=5 3=5");
    assert_true(is_throttled("u", 0));
}

static void a_plan_that_still_copies_keeps_the_throttle(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "0:23"));
    assert_throttles_become(FOREIGN);
}

static void an_unmount_right_after_the_cancel_removes_it_too(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    fake_stop_mount();
    assert_string_equal(throttles(), "");
}

static void a_star_stays_but_its_rates_go_even_if_this_mount_has_started_the_move(void **state)
{
    move_throttled("t", 0, "2", "5", /* with_star= */ true);
    finish("t", 0);
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "1:2"));
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_throttles_become("t=*/*");
}

static void a_move_without_a_throttle_takes_no_rate_away(void **state)
{
    set_list("t", THROTTLE_LEADER, NULL);
    set_list("t", THROTTLE_FOLLOWER, NULL);
    fake_mount(MOUNT_WRITE);
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_throttles_become("1=5 2=5");
}

static void a_rate_stays_while_another_move_uses_its_broker(void **state)
{
    fake_mount(MOUNT_WRITE);
    move_throttled("u", 0, "3", "5", /* with_star= */ false); /* The file does not show it yet. */
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_throttles_become("1=5 3=5");
    assert_true(is_throttled("u", 0));
    finish("u", 0);
    assert_throttles_become("3=5");
}

static void a_held_or_refused_cancel_changes_no_throttle(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_int_equal(fs_unlink(REASSIGN_PARTITIONS), EPERM);
    assert_contains(fs_held(), "removes the rate 5 from brokers 1, 2");
    assert_throttles_become(FOREIGN);
    fake.refusal =
            (struct fake_refusal){&AlterPartitionReassignmentsRequest_message, "t", KERR_TOPIC_AUTHORIZATION_FAILED, 1};
    assert_int_not_equal(fs_confirm(), 0);
    finish("t", 0);
    assert_throttles_become(FOREIGN);
}

static void a_partly_refused_cancel_removes_only_the_throttle_of_the_cancelled_move(void **state)
{
    move_throttled("u", 0, "3", "5", /* with_star= */ false);
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    fake.refusal =
            (struct fake_refusal){&AlterPartitionReassignmentsRequest_message, "u", KERR_TOPIC_AUTHORIZATION_FAILED, 1};
    assert_int_not_equal(fs_unlink(REASSIGN_PARTITIONS), 0);
    assert_throttles_become("1=5 3=5");
    assert_true(is_throttled("u", 0));
    finish("u", 0);
    assert_throttles_become("3=5");
}

static void lose_cancel(struct fake_call *call)
{
    if (call->request == &AlterPartitionReassignmentsRequest_message)
        call->err = ETIMEDOUT;
}

static void after_an_unknown_outcome_the_throttle_stays_until_the_move_ends(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    fake.before = lose_cancel;
    assert_int_equal(fs_unlink(REASSIGN_PARTITIONS), ETIMEDOUT);
    assert_throttles_become(FOREIGN);
    fake_move(fake_partition("t", 0), NULL);
    assert_throttles_become("");
}

static void a_standing_rate_that_the_other_client_restores_at_once_stays(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    set_rate(1, THROTTLE_LEADER, "700");
    assert_throttles_become("1=700/-");
}

static void an_unreadable_topic_config_gets_a_warning_and_stops_no_cancel(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&DescribeConfigsRequest_message, "t", KERR_TOPIC_AUTHORIZATION_FAILED, 9};
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_contains(fs_errors(), "topic t cannot be read, so a throttle of its moves is not removed");
    assert_string_equal(running(), "");
}

static void hang_broker_2(struct fake_call *call)
{
    if (call->request == &DescribeConfigsRequest_message && call->broker == 2)
        call->err = ETIMEDOUT;
}

static void a_broker_that_does_not_respond_stops_no_cancel_and_loses_its_rate_later(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.before = hang_broker_2;
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
    assert_string_equal(running(), "");
    fake.before = NULL;
    assert_throttles_become("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(the_throttle_of_another_client_goes_and_the_warning_names_its_rate),
            MOVES_TEST(a_plan_back_to_the_original_brokers_removes_it_too_but_only_for_its_partitions),
            MOVES_TEST(a_plan_that_still_copies_keeps_the_throttle),
            MOVES_TEST(an_unmount_right_after_the_cancel_removes_it_too),
            MOVES_TEST(a_star_stays_but_its_rates_go_even_if_this_mount_has_started_the_move),
            MOVES_TEST(a_move_without_a_throttle_takes_no_rate_away),
            MOVES_TEST(a_rate_stays_while_another_move_uses_its_broker),
            MOVES_TEST(a_held_or_refused_cancel_changes_no_throttle),
            MOVES_TEST(a_partly_refused_cancel_removes_only_the_throttle_of_the_cancelled_move),
            MOVES_TEST(after_an_unknown_outcome_the_throttle_stays_until_the_move_ends),
            MOVES_TEST(a_standing_rate_that_the_other_client_restores_at_once_stays),
            MOVES_TEST(an_unreadable_topic_config_gets_a_warning_and_stops_no_cancel),
            MOVES_TEST(a_broker_that_does_not_respond_stops_no_cancel_and_loses_its_rate_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
