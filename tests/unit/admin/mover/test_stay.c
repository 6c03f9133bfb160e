/* The wait of --run for its throttled moves. */
#include "controller/admin/reassign/mover/mover.h"
#include "controller/mount/namespace/policy.h"
#include "fs/base/clock.h"
#include "tests/unit/admin/mover/throttled.h"

static int64_t stay_began_ms;
static void (*at_second)(int second);

static bool pause_for(int64_t ms)
{
    fake_run_for(ms);
    at_second((int)((monotonic_ms() - stay_began_ms) / SECOND));
    return true;
}

/* Waits as --run does while `events` acts on the cluster. The wait must end within ten seconds after `seconds`. */
static void assert_stay(void (*events)(int second), int seconds, const char *reason)
{
    at_second = events;
    stay_began_ms = monotonic_ms();
    g_autofree char *why = mover_await_moves(kafka_policy_admin(fake_policy())->mover, pause_for);
    assert_string_equal(why ?: "", reason);
    assert_in_range((monotonic_ms() - stay_began_ms) / SECOND, seconds, seconds + 10);
}

#define STALLED "the moves have not advanced for 60 seconds"

static void copy_for_100_seconds(int second)
{
    copied = MIN(second, 100);
}

static void fall_behind(int second)
{
    copied++;
    fake_partition("t", 0)->end += 10;
}

static void finish_one_every_50_seconds(int second)
{
    if (second / 50 > 2 - (int)strlen(running()))
        finish("t", *running() - '0');
}

static void stop_broker_1(int second)
{
    if (second >= 20)
        fake_stop_broker(1);
}

static void a_wait_lasts_while_bytes_are_copied_and_a_minute_longer(void **state)
{
    begin("0:2 1:2");
    assert_stay(copy_for_100_seconds, 160, STALLED);
    assert_true(is_throttled("t", 0));
}

static void a_copy_that_falls_behind_does_not_advance(void **state)
{
    begin("0:2");
    assert_stay(fall_behind, 60, STALLED);
}

static void the_end_of_a_move_is_an_advance_and_the_throttle_goes_with_the_last(void **state)
{
    begin("0:2 1:2");
    assert_stay(finish_one_every_50_seconds, 100, "");
    assert_string_equal(throttles(), "");
}

static void a_wait_ends_when_a_needed_broker_stops(void **state)
{
    begin("0:2");
    assert_stay(stop_broker_1, 20, "the moves have not ended, because they wait for brokers that are down (1): t-0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(a_wait_lasts_while_bytes_are_copied_and_a_minute_longer),
            MOVES_TEST(a_copy_that_falls_behind_does_not_advance),
            MOVES_TEST(the_end_of_a_move_is_an_advance_and_the_throttle_goes_with_the_last),
            MOVES_TEST(a_wait_ends_when_a_needed_broker_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
