/* What the line of a held plan says, and how its confirmation keeps the limits. Topic t begins on broker 1. */
#include "controller/admin/confirm/held_writes.h"
#include "tests/unit/admin/mover/moves.h"

#define PLAN "0:2 1:2 2:2"

static int setup(void **state)
{
    fake_begin();
    fake.omits_defaults = true;
    fake_add_topic("t", 3, "1", 10);
    return 0;
}

/* Returns the id of the write that has just been held. */
static const char *held(int err)
{
    assert_int_equal(err, EPERM);
    const char *at = strstr(fs_errors(), "held as ");
    assert_non_null(at);
    return fake_format("%.*s ", HELD_ID_LEN, at + strlen("held as "));
}

static int confirm(const char *one, const char *other)
{
    return fs_write("/.state/confirm", fake_format("%s%s", one, other));
}

static const char *line_of(const char *id)
{
    return fs_read(fake_format("/.state/held/%.*s", HELD_ID_LEN, id));
}

static void discard(const char *id)
{
    assert_ok(fs_unlink(fake_format("/.state/held/%.*s", HELD_ID_LEN, id)));
}

static void mount_with_limits(void)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    const char *throttle = held(set_throttle("10K"));
    assert_ok(confirm(throttle, held(set_max_moves("2"))));
}

/* ---- the line ---- */

static void the_line_begins_with_the_totals_and_the_limits(void **state)
{
    fake_add_topic("t", 3, "12", 10);
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_contains(line_of(held(apply("t", "0:13 1:23 2:123"))),
            "partitions: reassigns 3 partitions; copies 3 replicas (3 kB); no throttle, no max_moves; broker 1 loses 1 "
            "replica (1 kB), broker 2 loses 1 replica (1 kB), broker 3 gains 3 replicas (3 kB); t-0 ");
    assert_contains(line_of(held(apply("t", "0:21"))), "1 partition; copies nothing; no throttle, no max_moves; t-0 ");
    const char *throttle = held(set_throttle("50M"));
    assert_ok(confirm(throttle, held(set_max_moves("5"))));
    assert_contains(line_of(held(apply("t", "0:13"))), "; throttle 50M (50 MB/s), max_moves 5; broker 2 loses");
}

static void unknown_sizes_are_not_zero(void **state)
{
    fake_add_topic("t", 2, "12", 10);
    fake_partition("t", 0)->isr = fake_partition("t", 0)->replicas = "4";
    fake_partition("t", 0)->leader = 4;
    fake_mount(MOUNT_CONFIRM_ALL);
    fake.nodes[4] = NODE_SILENT;
    assert_contains(line_of(held(apply("t", "0:3"))), "copies 1 replica of unknown size; no throttle, no max_moves; "
                                                      "broker 3 gains 1 replica, broker 4 loses 1 replica;");
    assert_contains(line_of(held(apply("t", "0:1 1:23"))),
            "copies 2 replicas (1 kB, and 1 of unknown size); no throttle, no "
            "max_moves; broker 1 gains 1 replica and loses 1 replica (1 kB),");
}

static void a_new_target_counts_only_what_is_not_being_copied_yet(void **state)
{
    fake_move(fake_partition("t", 0), "2");
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_contains(line_of(held(apply("t", "0:123"))),
            "copies 1 replica (1 kB); no throttle, no max_moves; broker 1 gains 1 replica (1 kB), broker 3 gains");
}

static void the_line_names_the_limits_that_are_held_now(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    const char *throttle = held(set_throttle("10K")), *plan = held(apply("t", PLAN));
    assert_contains(fs_errors(), "no throttle, no max_moves; still held, and not in force: throttle 10K; broker 1");
    held(set_max_moves("1"));
    assert_contains(line_of(plan), "; still held, and not in force: throttle 10K and max_moves 1; ");
    assert_lacks(line_of(throttle), "still held");
    discard(throttle);
    assert_contains(line_of(plan), "; still held, and not in force: max_moves 1; ");
}

/* ---- the confirmation ---- */

static void new_limits_are_applied_before_an_older_plan(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    held(apply("t", PLAN));
    held(set_throttle("10K"));
    held(set_max_moves("1"));
    assert_ok(fs_confirm());
    assert_lacks(fs_errors(), "still held");
    assert_string_equal(running(), "0");
    assert_true(is_throttled("t", 0));
}

static void a_lower_limit_comes_first_and_a_higher_one_keeps_its_place(void **state)
{
    mount_with_limits();
    held(apply("t", PLAN));
    held(set_max_moves("3"));
    held(set_throttle("1K"));
    assert_ok(fs_confirm());
    assert_lacks(fs_errors(), "still held");
    assert_string_equal(running(), "01");
    assert_lacks(fake_take_writes(), " 10000");
}

static void a_plan_stays_held_if_its_limit_fails(void **state)
{
    mount_with_limits();
    assert_ok(confirm(held(apply("t", "0:3")), ""));
    const char *plan = held(apply("t", "1:2"));
    held(set_throttle("1K"));
    fake.refusal =
            (struct fake_refusal){&IncrementalAlterConfigsRequest_message, NULL, KERR_CLUSTER_AUTHORIZATION_FAILED, 1};
    assert_int_equal(fs_confirm(), EACCES);
    assert_contains(fs_errors(), "later writes stay held: 1");
    assert_contains(line_of(plan), "reassigns 1 partition");
    assert_string_equal(running(), "0");
}

static void a_plan_is_stale_after_a_limit_was_removed_or_raised(void **state)
{
    static const struct {
        int (*set)(const char *value);
        const char *looser, *original, *name;
    } cases[] = {{set_throttle, "none", "10K", "throttle"}, {set_throttle, "10001", "10K", "throttle"},
            {set_max_moves, "none", "2", "max_moves"}, {set_max_moves, "3", "2", "max_moves"}};
    mount_with_limits();
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        const char *plan = held(apply("t", PLAN));
        assert_ok(confirm(held(cases[i].set(cases[i].looser)), ""));
        assert_int_equal(confirm(plan, ""), EBUSY);
        assert_contains(
                fs_errors(), fake_format("the limit in .state/admin/%s, which was removed or raised", cases[i].name));
        assert_string_equal(running(), "");
        assert_ok(confirm(held(cases[i].set(cases[i].original)), ""));
    }
}

static void an_equal_or_lower_limit_leaves_a_plan_valid(void **state)
{
    mount_with_limits();
    const char *plan = held(apply("t", PLAN));
    assert_ok(confirm(held(set_max_moves("1")), ""));
    assert_ok(confirm(held(set_throttle("10000")), ""));
    assert_ok(confirm(plan, ""));
    assert_string_equal(running(), "0");
}

static void a_plan_without_copies_needs_no_limit(void **state)
{
    fake_add_topic("t", 1, "12", 10);
    mount_with_limits();
    const char *plan = held(apply("t", "0:21"));
    assert_ok(confirm(held(set_throttle("none")), ""));
    assert_ok(confirm(plan, ""));
}

static void the_same_confirmation_may_remove_a_limit_but_only_that_one(void **state)
{
    mount_with_limits();
    const char *throttle = held(set_throttle("none")), *plan = held(apply("t", "0:3"));
    assert_contains(line_of(plan), "not in force: throttle none");
    assert_ok(confirm(throttle, plan));
    assert_string_equal(running(), "0");
    throttle = held(set_throttle("5K"));
    plan = held(apply("t", "1:2"));
    assert_ok(confirm(held(set_max_moves("none")), ""));
    assert_int_equal(confirm(throttle, plan), EBUSY);
    assert_contains(fs_errors(), "(earlier writes were applied: 1)");
}

static void a_plan_is_stale_if_a_held_limit_that_it_named_has_gone(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    const char *throttle = held(set_throttle("10K")), *plan = held(apply("t", PLAN));
    discard(throttle);
    assert_int_equal(confirm(plan, ""), EBUSY);
    throttle = held(set_throttle("10K"));
    plan = held(apply("t", PLAN));
    assert_ok(confirm(throttle, ""));
    assert_ok(confirm(plan, ""));
    assert_true(is_throttled("t", 0));
}

static void a_plan_that_is_confirmed_before_its_limit_stays_held(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    const char *throttle = held(set_throttle("10K")), *plan = held(apply("t", PLAN));
    assert_int_equal(confirm(plan, ""), EBUSY);
    assert_contains(fs_errors(), "its limits are still held: throttle 10K.");
    assert_string_equal(running(), "");
    assert_ok(confirm(plan, throttle));
    assert_true(is_throttled("t", 0));
}

static void a_repeated_plan_keeps_its_id_only_under_the_same_limits(void **state)
{
    mount_with_limits();
    const char *plan = held(apply("t", PLAN));
    assert_string_equal(held(apply("t", PLAN)), plan);
    assert_ok(confirm(held(set_throttle("none")), ""));
    assert_string_not_equal(held(apply("t", PLAN)), plan);
    assert_int_equal(confirm(plan, ""), ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(the_line_begins_with_the_totals_and_the_limits),
            MOVES_TEST(unknown_sizes_are_not_zero),
            MOVES_TEST(a_new_target_counts_only_what_is_not_being_copied_yet),
            MOVES_TEST(the_line_names_the_limits_that_are_held_now),
            MOVES_TEST(new_limits_are_applied_before_an_older_plan),
            MOVES_TEST(a_lower_limit_comes_first_and_a_higher_one_keeps_its_place),
            MOVES_TEST(a_plan_stays_held_if_its_limit_fails),
            MOVES_TEST(a_plan_is_stale_after_a_limit_was_removed_or_raised),
            MOVES_TEST(an_equal_or_lower_limit_leaves_a_plan_valid),
            MOVES_TEST(a_plan_without_copies_needs_no_limit),
            MOVES_TEST(the_same_confirmation_may_remove_a_limit_but_only_that_one),
            MOVES_TEST(a_plan_is_stale_if_a_held_limit_that_it_named_has_gone),
            MOVES_TEST(a_plan_that_is_confirmed_before_its_limit_stays_held),
            MOVES_TEST(a_repeated_plan_keeps_its_id_only_under_the_same_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
