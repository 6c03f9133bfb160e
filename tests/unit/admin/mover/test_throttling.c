/* The throttle of a live cluster, beside other clients and in time. */
#include "tests/unit/admin/mover/throttled.h"

static void set_rates(int broker, const char *rate)
{
    for (int side = 0; side < THROTTLE_SIDES; side++)
        set_rate(broker, side, rate);
}

/* ---- one mount ---- */

static void each_move_loses_its_throttle_when_it_ends_and_then_the_mount_is_idle(void **state)
{
    begin("0:2 1:3");
    assert_string_equal(throttles(), "1=1000 2=1000 3=1000 t=0:1,1:1/0:2,1:3");
    assert_int_equal(fs_settle(SECOND), 0);
    reads = edits = 0;
    fake_run_for(MINUTE);
    assert_in_range(reads, 28, 32);
    assert_int_equal(edits, 0);
    finish("t", 0);
    fake_run_for(2 * SECOND + 100);
    assert_string_equal(throttles(), "1=1000 3=1000 t=1:1/1:3");
    assert_ok(set_throttle("2K"));
    assert_string_equal(throttles(), "1=2000 3=2000 t=1:1/1:3");
    finish("t", 1);
    fake_run_for(2 * SECOND + 100);
    assert_string_equal(throttles(), "");
    assert_lacks(fs_errors(), "restored");
    assert_int_equal(fake_step(), NEVER_MS);
}

static void read_slowly(struct fake_call *call)
{
    watch(call);
    if (call->request == &ListPartitionReassignmentsRequest_message)
        g_usleep(G_USEC_PER_SEC / 2);
}

static void a_large_cluster_is_read_rarely_except_while_a_rate_is_contested(void **state)
{
    set_rates(1, "700");
    begin("0:2");
    fake.before = read_slowly;
    fake_run_for(SECOND);
    set_rates(1, NULL);
    fake_run_for(2 * SECOND);
    assert_true(is_throttled("t", 0));
    fake_run_for(MINUTE);
    reads = 0;
    fake_run_for(5 * MINUTE);
    assert_in_range(reads, 10, 14);
}

static void a_rate_applies_to_a_running_move_and_none_lifts_it(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "0:2 1:2"));
    finish("t", 1);
    assert_ok(set_throttle("1K"));
    assert_string_equal(throttles(), "1=1000 2=1000 t=0:1/0:2");
    assert_ok(set_throttle("none"));
    assert_string_equal(throttles(), "");
}

static void a_restored_rate_gets_a_warning(void **state)
{
    set_rate(1, THROTTLE_LEADER, "700");
    begin("0:2");
    finish("t", 0);
    fake_run_for(3 * SECOND);
    assert_string_equal(throttles(), "1=700/-");
    assert_int_equal(count_of(fs_errors(), "was restored"), 1);
    assert_contains(fs_errors(),
            "WARN /config/brokers/1: the earlier rate 700 was restored, although no move uses it. If an "
            "earlier plan has left it: echo -leader.replication.throttled.rate >> config/brokers/1");
}

static void small_moves_keep_the_rates_between_them_but_the_lists_do_not_fill_up(void **state)
{
    fake_add_topic("t", FAKE_ITEMS, "1", 1);
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    assert_ok(set_max_moves("1"));
    assert_ok(apply("t", "0:2 1:2 2:2 3:2 4:2 5:2 6:2 7:2 8:2 9:2 10:2 11:2 12:2 13:2 14:2 15:2"));
    for (int i = 0; i < 14; i++) {
        fake_run_for(SECOND * 8 / 10);
        if (i == 5)
            assert_string_equal(list_of("t", THROTTLE_FOLLOWER), "0:2,1:2,2:2,3:2,4:2,5:2");
        finish("t", i);
    }
    assert_lacks(fake_format(",%s", list_of("t", THROTTLE_FOLLOWER)), ",5:2");
    assert_int_equal(count_of(fake_take_writes(), "follower.replication.throttled.rate"), 2);
}

static void a_failed_removal_is_repeated_ever_more_slowly_and_at_once_for_settled(void **state)
{
    begin("0:2");
    finish("t", 0);
    fake.refusal =
            (struct fake_refusal){&IncrementalAlterConfigsRequest_message, "2", KERR_CLUSTER_AUTHORIZATION_FAILED, 100};
    fake_run_for(3 * MINUTE);
    assert_in_range(100 - fake.refusal.times, 6, 8);
    assert_int_equal(
            count_of(fs_errors(), "EACCES /config/brokers/2: cannot update the throttle, and will try again"), 1);
    assert_string_equal(throttles(), "2=1000");
    fake.refusal.times = 0;
    assert_int_equal(fs_settle(SECOND), 0);
    assert_string_equal(throttles(), "");
}

static void a_dead_broker_stops_no_move_and_is_cleaned_when_it_returns(void **state)
{
    fake_add_topic("t", 1, "14", 10);
    begin("0:12");
    fake_stop_broker(4);
    assert_ok(apply("t", "0:13"));
    assert_int_equal(count_of(fs_errors(), "WARN /config/brokers/4: broker 4 is not running, so its throttle"), 1);
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), "4=1000");
    assert_int_equal(count_of(fs_errors(), "is not running, so"), 1);
    fake.nodes[4] = NODE_RUNNING;
    fake_run_for(3 * SECOND);
    assert_string_equal(throttles(), "");
}

static void a_removal_that_arrives_after_the_next_start_is_repaired(void **state)
{
    begin("0:2");
    finish("t", 0);
    edit_error = ETIMEDOUT;
    fake_run_for(3 * SECOND);
    edit_error = 0;
    assert_string_equal(list_of("t", THROTTLE_FOLLOWER), "0:2"); /* It tells the next mount of the rates. */
    assert_ok(apply("t", "1:2"));
    fake_run_for(20 * SECOND);
    fake_handler_of(lost_edit.request)->respond(&lost_edit);
    assert_false(is_throttled("t", 1));
    fake_run_for(3 * SECOND);
    assert_true(is_throttled("t", 1));
}

static void an_unmount_removes_the_throttle_of_ended_moves_only(void **state)
{
    begin("0:2 1:3");
    finish("t", 0);
    fake_stop_mount();
    assert_string_equal(throttles(), "1=1000 3=1000 t=1:1/1:3");
}

static void delay_edits(struct fake_call *call)
{
    if (call->request == &IncrementalAlterConfigsRequest_message)
        g_usleep(6L * G_USEC_PER_SEC);
}

static void an_unmount_begins_no_edit_after_five_seconds(void **state)
{
    begin("0:2");
    finish("t", 0);
    fake.after = delay_edits;
    edits = 0;
    fake_stop_mount();
    assert_int_equal(edits, 1);
    assert_string_equal(throttles(), "2=1000 t=0:1/0:2");
    assert_lacks(fs_errors(), "will try again");
}

/* ---- other clients ---- */

static void a_foreign_move_keeps_its_rate_whether_it_is_listed_or_under_a_star(void **state)
{
    begin("0:2");
    for (int with_star = 0; with_star < 2; with_star++) {
        fake_add_topic("u", 1, "1", 1000);
        move_throttled("u", 0, "3", "1000", with_star);
        finish("t", with_star);
        fake_run_for(MINUTE);
        assert_string_equal(rate_of(1, THROTTLE_LEADER), "1000");
        assert_true(is_throttled("u", 0));
        finish("u", 0);
        fake_run_for(3 * SECOND);
        assert_null(rate_of(1, THROTTLE_LEADER));
        assert_ok(apply("t", "1:2"));
    }
}

static void a_long_cleanup_reads_the_moves_again_before_it_removes_a_rate(void **state)
{
    begin("0:2");
    finish("t", 0);
    g_usleep(3 * G_USEC_PER_SEC);
    while (rate_of(1, THROTTLE_LEADER))
        assert_int_equal(fake_step(), 0);
    fake_add_topic("u", 1, "3", 1000);
    move_throttled("u", 0, "2", "1000", /* with_star= */ false);
    g_usleep(2 * G_USEC_PER_SEC);
    fake_run_for(MINUTE);
    assert_true(is_throttled("u", 0));
    assert_null(list_of("t", THROTTLE_LEADER));
}

static void a_plan_and_a_new_rate_name_both_rates_of_a_shared_broker(void **state)
{
    move_throttled("u", 0, "3", "10000", /* with_star= */ false);
    fake_add_topic("v", 1, "2", 10);
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("900M"));
    assert_lacks(fs_errors(), "does not apply");
    assert_lacks(fs_errors(), "replaces");
    assert_contains(fs_errors(), "this also applies to the throttled moves that this mount did not start: u-0");
    assert_ok(apply("v", "0:4"));
    assert_lacks(fs_errors(), "replaces");
    assert_ok(apply("t", "0:2"));
    assert_contains(fs_errors(), "this replaces the rate 10K (10000 bytes a second) with 900M (900000000 bytes a "
                                 "second) on broker 1, also for the running moves of other clients: u-0\n");
    assert_ok(apply("t", "1:2"));
    assert_lacks(fs_errors(), "replaces");
    assert_ok(set_throttle("1500"));
    assert_contains(
            fs_errors(), "replaces the rate 900M (900000000 bytes a second) with 1500 (bytes a second) on broker 1,");
    assert_ok(set_throttle("none"));
    assert_contains(fs_errors(), "this does not apply to the running moves that this mount did not start: u-0");
}

static void an_unthrottled_foreign_move_is_out_of_reach(void **state)
{
    fake_move(fake_partition("u", 0), "3");
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    assert_contains(fs_errors(), "this does not apply to the running moves that this mount did not start: u-0");
    assert_ok(apply("t", "0:2"));
    assert_lacks(fs_errors(), "other clients");
    assert_ok(set_throttle("none"));
    assert_string_equal(fs_errors(), "");
    assert_string_equal(throttles(), "");
}

static void a_rate_that_vanishes_as_a_move_starts_is_set_again_but_not_later(void **state)
{
    move_throttled("u", 0, "3", "5", /* with_star= */ false);
    begin("0:2");
    fake_run_for(SECOND);
    set_rates(1, NULL);
    fake_run_for(2 * SECOND);
    assert_true(is_throttled("t", 0));
    fake_run_for(10 * SECOND);
    set_rates(1, NULL);
    fake_run_for(MINUTE);
    assert_false(is_throttled("t", 0));
}

static void a_rate_that_an_operator_has_chosen_stays(void **state)
{
    begin("0:2");
    fake_run_for(10 * SECOND);
    set_rates(1, "5");
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), "1=5");
    assert_int_equal(fake_step(), NEVER_MS);
}

static void a_mount_that_ends_returns_the_rate_of_the_running_move(void **state)
{
    move_throttled("u", 0, "3", "5", /* with_star= */ false);
    begin("0:2");
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), "1=1000 3=5");
    fake_stop_mount();
    assert_string_equal(throttles(), "1=5 3=5");
}

/* ---- a plan that is written again ---- */

static void a_takeover_keeps_the_rate_without_one_and_removes_it_at_the_end(void **state)
{
    move_throttled("t", 0, "2", "5", /* with_star= */ false);
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_int_equal(apply("t", "0:2 1:3"), EPERM);
    assert_contains(fs_held(), "takes over the running moves of t-0");
    assert_contains(fs_held(), "it removes the rate 5 from brokers 1, 2");
    assert_contains(fs_held(), "its other moves start without one");
    assert_int_equal(fake_step(), NEVER_MS);
    assert_ok(fs_confirm());
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), "1=5 2=5 t=0:1/0:2");
    finish("t", 0);
    fake_run_for(3 * SECOND);
    assert_string_equal(throttles(), "");
}

static void a_takeover_under_a_star_removes_the_rates_and_keeps_the_star(void **state)
{
    move_throttled("t", 0, "2", "5", /* with_star= */ true);
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "0:2"));
    assert_contains(fs_errors(), "it removes the rate 5 from brokers 1, 2");
    assert_lacks(fs_errors(), "start without one");
    assert_ok(apply("t", "0:2"));
    assert_lacks(fs_errors(), "takes over");
    finish("t", 0);
    fake_run_for(3 * SECOND);
    assert_string_equal(throttles(), "t=*/*");
}

static void a_standing_throttle_is_not_taken_over(void **state)
{
    static const char *const lists[][THROTTLE_SIDES] = {{"0:1", "0:1"}, {NULL, "0:1"}, {"0:1", "*"}, {"0:2", "0:3"}};
    set_rates(1, "5");
    fake_mount(MOUNT_WRITE);
    for (size_t i = 0; i < G_N_ELEMENTS(lists); i++) {
        for (int side = 0; side < THROTTLE_SIDES; side++)
            set_list("t", side, lists[i][side]);
        const char *before = throttles();
        assert_ok(apply("t", "0:1"));
        fake_run_for(3 * SECOND);
        assert_string_equal(throttles(), before);
    }
    set_list("t", THROTTLE_FOLLOWER, "0:1"); /* This is the trace of a move from 2 to 1. */
    assert_ok(apply("t", "0:1"));
    fake_run_for(3 * SECOND);
    assert_string_equal(throttles(), "");
}

/* ---- the backlog ---- */

/* Each second, producers add `written` bytes to t-0, and its new replica copies `rate`. */
static void produce_for(int seconds, int written, int rate)
{
    for (int i = 0; i < seconds; i++) {
        fake_partition("t", 0)->end += written / FAKE_MESSAGE_BYTES;
        copied += rate;
        fake_run_for(SECOND);
    }
}

static void a_backlog_that_grows_for_a_minute_gets_one_warning_for_each_rate(void **state)
{
    begin("0:2 1:2");
    produce_for(65, 300, 100);
    assert_lacks(fs_errors(), "backlog");
    produce_for(10, 300, 100);
    assert_contains(fs_errors(), "WARN /.state/admin/throttle: the backlog of these moves has grown for a minute, by "
                                 "12 kB, so at this rate they never end: t-0. A leader charges all its followers");
    produce_for(120, 300, 100);
    assert_int_equal(count_of(fs_errors(), "backlog"), 1);
    assert_ok(set_throttle("2K"));
    produce_for(75, 300, 200);
    assert_int_equal(count_of(fs_errors(), "backlog"), 1);
}

static void a_warning_names_all_growing_backlogs_in_order(void **state)
{
    begin("2:2 0:2 1:2");
    for (int second = 0; second < 75; second++) {
        fake_partition("t", 1)->end++;
        fake_partition("t", 2)->end++;
        produce_for(1, 100, 0);
    }
    assert_contains(fs_errors(), "by 18 kB, so at this rate they never end: t-0, t-1, t-2.");
}

static void a_copy_that_gains_in_bursts_or_stands_still_gets_no_warning(void **state)
{
    begin("0:2");
    for (int burst = 0; burst < 4; burst++) {
        produce_for(40, 100, 0);
        copied += 5000;
    }
    produce_for(90, 0, 0);
    assert_lacks(fs_errors(), "backlog");
}

/* ---- what the status says ---- */

#define STATUS "/.state/status"

static void assert_throttle(const char *rate, const char *unthrottled)
{
    const char *status = fs_read(STATUS);
    assert_contains(status, fake_format("  %s  ", rate));
    assert_contains(status, unthrottled);
    assert_int_equal(count_of(status, "unthrottled"), *unthrottled ? 1 : 0);
}

static void a_move_whose_lists_were_dropped_is_unthrottled(void **state)
{
    begin("0:2");
    assert_throttle("throttle 1 kB/s", "");
    set_list("t", THROTTLE_LEADER, NULL);
    assert_throttle("throttle 1 kB/s", "unthrottled on the leader: t-0\n");
    set_list("t", THROTTLE_FOLLOWER, NULL);
    assert_throttle("no throttle", "unthrottled: t-0\n");
    set_list("t", THROTTLE_LEADER, "*");
    assert_throttle("throttle 1 kB/s", "unthrottled on a new replica: t-0\n");
    assert_ok(set_throttle("1K"));
    assert_throttle("throttle 1 kB/s", "");
}

static void a_throttle_counts_only_for_its_own_replicas_and_brokers(void **state)
{
    begin("0:2");
    set_rates(4, "5");
    fake_move(fake_partition("t", 1), "2");
    fake_move(fake_partition("u", 0), "2");
    assert_throttle("throttle 1 kB/s", "unthrottled: 2 moves, such as t-1\n");
    set_rate(1, THROTTLE_LEADER, NULL);
    set_rate(2, THROTTLE_FOLLOWER, "9223372036854775807");
    assert_throttle("no throttle", "unthrottled: 3 moves, such as t-0\n");
}

static void a_move_that_waits_is_not_called_unthrottled(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(set_throttle("1K"));
    assert_ok(set_max_moves("1"));
    assert_ok(apply("t", "0:4 1:4"));
    assert_throttle("throttle 1 kB/s", "");
    fake_stop_broker(4);
    assert_throttle("throttle 1 kB/s", "");
}

static void a_rate_of_0_is_a_throttle(void **state)
{
    move_throttled("u", 0, "3", "0", /* with_star= */ false);
    set_rates(2, "0");
    fake_mount(MOUNT_WRITE);
    assert_throttle("throttle 0 bytes/s", "");
    assert_ok(set_throttle("1K"));
    assert_ok(apply("t", "0:2"));
    assert_contains(fs_errors(), "replaces the rate 0 (bytes a second) with 1K");
    assert_throttle("throttle 0 bytes/s to 1 kB/s", "");
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(rate_of(2, THROTTLE_FOLLOWER), "0");
}

static void hide_rates_of_broker_2(struct fake_call *call)
{
    if (call->request != &DescribeConfigsRequest_message || call->broker != 2)
        return;
    WIRE_FOREACH (result, ((struct DescribeConfigsResponse *)call->response)->Results) {
        WIRE_FOREACH (e, result->Configs) {
            if (!g_strv_contains(throttle_rate_keys, e->Name))
                continue;
            e->Value = NULL;
            WIRE_FOREACH (synonym, e->Synonyms)
                synonym->Value = NULL;
        }
    }
}

static void a_hidden_rate_is_unknown(void **state)
{
    move_throttled("t", 0, "2", "1000", /* with_star= */ false);
    fake.after = hide_rates_of_broker_2;
    fake_mount(MOUNT_WRITE);
    assert_throttle("throttle unknown", "");
    assert_ok(apply("t", "0:2"));
    assert_contains(fs_errors(), "the rate of broker 2 is unknown");
    finish("t", 0);
    fake_run_for(MINUTE);
    assert_string_equal(throttles(), "2=1000");
}

static void lose_lists(struct fake_call *call)
{
    const struct DescribeConfigsRequest *body = call->body;
    if (call->request != &DescribeConfigsRequest_message || body->Resources.items->ConfigurationKeys.n <= 0)
        return;
    if (g_strv_contains(throttle_list_keys, body->Resources.items->ConfigurationKeys.items[0]))
        call->err = ETIMEDOUT;
}

static void a_config_that_cannot_be_read_leaves_the_throttle_unknown(void **state)
{
    begin("0:2");
    fake.refusal = (struct fake_refusal){&DescribeConfigsRequest_message, "t", KERR_TOPIC_AUTHORIZATION_FAILED, 1};
    assert_throttle("throttle unknown", "");
    fake.refusal = (struct fake_refusal){&DescribeConfigsRequest_message, "2", KERR_CLUSTER_AUTHORIZATION_FAILED, 9};
    assert_throttle("throttle unknown", "");
    fake.refusal.times = 0;
    assert_throttle("throttle 1 kB/s", "");
    fake.before = lose_lists;
    assert_throttle("throttle unknown", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(each_move_loses_its_throttle_when_it_ends_and_then_the_mount_is_idle),
            MOVES_TEST(a_large_cluster_is_read_rarely_except_while_a_rate_is_contested),
            MOVES_TEST(a_rate_applies_to_a_running_move_and_none_lifts_it),
            MOVES_TEST(a_restored_rate_gets_a_warning),
            MOVES_TEST(small_moves_keep_the_rates_between_them_but_the_lists_do_not_fill_up),
            MOVES_TEST(a_failed_removal_is_repeated_ever_more_slowly_and_at_once_for_settled),
            MOVES_TEST(a_dead_broker_stops_no_move_and_is_cleaned_when_it_returns),
            MOVES_TEST(a_removal_that_arrives_after_the_next_start_is_repaired),
            MOVES_TEST(an_unmount_removes_the_throttle_of_ended_moves_only),
            MOVES_TEST(an_unmount_begins_no_edit_after_five_seconds),
            MOVES_TEST(a_foreign_move_keeps_its_rate_whether_it_is_listed_or_under_a_star),
            MOVES_TEST(a_long_cleanup_reads_the_moves_again_before_it_removes_a_rate),
            MOVES_TEST(a_plan_and_a_new_rate_name_both_rates_of_a_shared_broker),
            MOVES_TEST(an_unthrottled_foreign_move_is_out_of_reach),
            MOVES_TEST(a_rate_that_vanishes_as_a_move_starts_is_set_again_but_not_later),
            MOVES_TEST(a_rate_that_an_operator_has_chosen_stays),
            MOVES_TEST(a_mount_that_ends_returns_the_rate_of_the_running_move),
            MOVES_TEST(a_takeover_keeps_the_rate_without_one_and_removes_it_at_the_end),
            MOVES_TEST(a_takeover_under_a_star_removes_the_rates_and_keeps_the_star),
            MOVES_TEST(a_standing_throttle_is_not_taken_over),
            MOVES_TEST(a_backlog_that_grows_for_a_minute_gets_one_warning_for_each_rate),
            MOVES_TEST(a_warning_names_all_growing_backlogs_in_order),
            MOVES_TEST(a_copy_that_gains_in_bursts_or_stands_still_gets_no_warning),
            MOVES_TEST(a_move_whose_lists_were_dropped_is_unthrottled),
            MOVES_TEST(a_throttle_counts_only_for_its_own_replicas_and_brokers),
            MOVES_TEST(a_move_that_waits_is_not_called_unthrottled),
            MOVES_TEST(a_rate_of_0_is_a_throttle),
            MOVES_TEST(a_hidden_rate_is_unknown),
            MOVES_TEST(a_config_that_cannot_be_read_leaves_the_throttle_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
