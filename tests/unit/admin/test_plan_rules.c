/* What all plans share, on chosen clusters: space, racks, empty brokers and the spread of topics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include "tests/unit/admin/plans_fixture.h"

/* `want` is a glob for all warnings, or for the reason of a failure. */
#define assert_says(outcome, want) check_says(&(outcome), want, __LINE__)

static void check_says(const struct outcome *o, const char *want, int line)
{
    if (!g_pattern_match_simple(want, o->said))
        fail_msg("line %d: got '%s', want '%s'", line, o->said, want);
}

/* ---- space ---- */

static void a_full_disk_gets_a_replica_only_if_no_other_has_room(void **state)
{
    struct cluster c = {.n_brokers = 3, .disk = {1000, 1000, 1000}};
    ADD(&c, 0, 0)->bytes = 100;
    ADD(&c, 1, 1)->bytes = 800;
    ADD(&c, 1, 2);
    ADD(&c, 1, 2);
    struct outcome o = drain(&c, 1U << 0);
    assert_int_equal(o.after.partitions[0].on[0], 1);
    assert_says(o, "");
    c.partitions[1].bytes++;
    o = drain(&c, 1U << 0);
    assert_int_equal(o.after.partitions[0].on[0], 2);
    assert_says(o, "");
    c.partitions[2].bytes = 850;
    o = drain(&c, 1U << 0);
    assert_says(o, "the copies take a disk of broker 1 beyond 90 %: /logs has 199 of 1000 bytes free, and gets 100");
    c.partitions[0].bytes = 200;
    o = drain(&c, 1U << 0);
    assert_says(o, "the copies exceed the free space of broker 1*");
}

static void a_rack_counts_more_than_the_limit_and_less_than_an_overflow(void **state)
{
    struct cluster c = {.n_brokers = 4, .rack = {1, 2, 2, 1}, .disk = {[2] = 1000}};
    ADD(&c, 0, 0, 1)->bytes = 100;
    ADD(&c, 1, 2, 3)->bytes = 900;
    struct outcome o = drain(&c, 1U << 1);
    assert_int_equal(o.after.partitions[0].on[1], 2);
    assert_says(o, "the copies take a disk of broker 2 beyond 90 %*");
    c.partitions[0].bytes++;
    o = drain(&c, 1U << 1);
    assert_int_equal(o.after.partitions[0].on[1], 3);
    assert_says(o, "some partitions (1) lose a rack, such as t0-0*");
}

static void a_replica_that_leaves_makes_no_room(void **state)
{
    struct cluster c = {.n_brokers = 2, .disk = {1000, 10000}};
    ADD(&c, 0, 0)->bytes = 450;
    ADD(&c, 0, 0)->bytes = 450;
    ADD(&c, 1, 1)->bytes = 300;
    ADD(&c, 1, 1)->bytes = 300;
    assert_int_equal(balance_bytes(&c).entries, 0);
    c.disk[0] = 2000;
    assert_int_equal(balance_bytes(&c).entries, 2);
}

static void balance_leaves_replicas_where_they_are_rather_than_fill_a_disk(void **state)
{
    struct cluster c = {.n_brokers = 2, .disk = {[1] = 250}};
    for (int i = 0; i < 8; i++)
        ADD(&c, 0, 0)->bytes = 100;
    struct outcome o = balance(&c);
    assert_int_equal(o.entries, 2);
    assert_says(o, "more copies would take a disk of broker 1 beyond 90 %*2 to 6 replicas*");
    o = balance_bytes(&c);
    assert_int_equal(o.entries, 2);
    assert_says(o, "more copies would take a disk of broker 1 beyond 90 %*200 to 600 bytes*");

    c = (struct cluster){.n_brokers = 3, .rack = {1, 1, 2}, .disk = {[2] = 100}};
    ADD(&c, 0, 0, 1)->bytes = 95;
    o = balance(&c);
    assert_int_equal(o.entries, 0);
    assert_says(o, "replicas still share a rack, as in t0-0*");
}

static void an_empty_partition_avoids_a_full_disk_unless_all_are_full(void **state)
{
    struct cluster c = {.n_brokers = 2, .disk = {1000, 1000}};
    for (int i = 0; i < 3; i++)
        ADD(&c, 0, 0);
    ADD(&c, 1, 1)->bytes = 950;
    assert_int_equal(balance(&c).entries, 0);
    c.partitions[0].bytes = 950;
    struct outcome o = balance(&c);
    assert_int_equal(o.entries, 1);
    assert_says(o, "");
}

static void a_lagging_replica_counts_with_the_size_of_its_leader(void **state)
{
    struct cluster c = {.n_brokers = 4, .disk = {[2] = 1000}};
    ADD(&c, 0, 0)->bytes = 200;
    struct partition *lagging = ADD(&c, 1, 1, 2);
    lagging->bytes = 800;
    lagging->isr = 1U << 1;
    ADD(&c, 2, 1, 3);
    ADD(&c, 2, 1, 3);
    assert_int_equal(drain(&c, 1U << 0).after.partitions[0].on[0], 3);
    lagging->bytes = 700;
    assert_int_equal(drain(&c, 1U << 0).after.partitions[0].on[0], 2);
}

static void unknown_sizes_fail_only_the_balance_of_bytes(void **state)
{
    struct cluster c = {.n_brokers = 3, .silent = 1U << 0};
    ADD(&c, 0, 0, 1)->bytes = 100;
    ADD(&c, 0, 0, 1)->bytes = 100;
    ADD(&c, 1, 2);
    struct outcome o = drain(&c, 1U << 0);
    assert_says(o, "");
    c.partitions[0].isr = 1U << 0;
    o = drain(&c, 1U << 0);
    assert_int_equal(o.entries, 2);
    assert_says(o, "*the size of some copies (1) is unknown: broker 0: it is silent");
    o = balance_bytes(&c);
    assert_int_equal(o.err, ENODATA);
    assert_says(o, "the sizes of the logs on broker 0 are unknown: it is silent");
    c.partitions[0].isr = 3;
    c.silent = 1U << 2;
    o = resize(&c, 0, 3);
    assert_says(o, "*the free space of some brokers (2) is unknown: broker 2: it is silent");
    c.silent = 0;
    c.condition[1] = DOWN;
    o = balance_bytes(&c);
    assert_says(o, "broker 1 is down*plans/drain/1");
}

/* ---- log dirs ---- */

/* In percent, after `n` copies of 100 bytes to a broker with these two dirs. */
static int fill_after(int n, struct space_dir first, struct space_dir second)
{
    g_autoptr(Space) space = space_new();
    struct space_broker *b = space_broker(space, 1);
    space_add_dir(b, &first);
    space_add_dir(b, &second);
    space_add_copy(b, 5000);
    for (int i = 0; i < n; i++)
        space_add_copy(b, 100);
    space_remove_copy(b, 5000);
    return (int)(space_fill(b) * 100 + 0.5);
}

#define DIR(free_bytes, ...) ((struct space_dir){"/logs", free_bytes, 1000, __VA_ARGS__})

static void copies_go_to_the_log_dirs_with_the_fewest_logs(void **state)
{
    assert_int_equal(fill_after(4, DIR(900, .logs = 5), DIR(500, .logs = 5)), 70);
    assert_int_equal(fill_after(1, DIR(900, .logs = 5), DIR(500, .logs = 5)), 60);
    assert_int_equal(fill_after(4, DIR(900, .logs = 5), DIR(500, .logs = 1)), 90);
    assert_int_equal(fill_after(4, DIR(900, .logs = 5), DIR(0, .logs = 9)), 50);
    assert_int_equal(fill_after(5, DIR(900, .logs = 5), DIR(0, .logs = 9)), 110);
    assert_int_equal(fill_after(4, DIR(900, .logs = 5), DIR(0, .closed = true)), 50);
}

static void a_file_system_counts_once(void **state)
{
    assert_int_equal(fill_after(4, DIR(500, .logs = 5), DIR(500, .logs = 5)), 90);
    assert_int_equal(fill_after(4, DIR(500, .device = 1), DIR(500, .device = 2)), 70);
    g_autoptr(Space) space = space_new();
    for (int32_t id = 1; id <= 3; id++)
        space_add_dir(space_broker(space, id), &DIR(500, .device = id < 3 ? 7 : 8));
    for (int32_t id = 1; id <= 3; id++)
        space_add_copy(space_broker(space, id), 300);
    g_autoptr(GArray) warnings = space_warnings(space);
    assert_int_equal(warnings->len, 1);
    assert_int_equal(g_array_index(warnings, struct space_warning, 0).overflows, 1);
}

/* ---- drains ---- */

static void a_drain_tells_of_racks_empty_brokers_and_lagging_replicas(void **state)
{
    struct cluster c = {.n_brokers = 4, .rack = {1, 2, 1, 2}};
    ADD(&c, 0, 0, 1);
    ADD(&c, 1, 2);
    struct outcome o = drain(&c, 1U << 1);
    assert_says(o, "the plan sends replicas to broker 3, which is empty*.state/plans/drain/1,3");
    o = drain(&c, 1U << 1 | 1U << 3);
    assert_says(o, "some partitions (1) lose a rack, such as t0-0*replica");
    o = drain(&c, 1U << 1 | 1U << 2 | 1U << 3);
    assert_says(o, "t0-0 has no spare broker*or is drained");
    c.condition[1] = c.condition[3] = DOWN;
    o = drain(&c, 1U << 1);
    assert_says(o, "some partitions (1) may lose a rack*");

    c = (struct cluster){.n_brokers = 3};
    ADD(&c, 0, 0, 1)->isr = 1U << 0;
    ADD(&c, 1, 2);
    o = drain(&c, 1U << 0);
    assert_says(o, "a move can wait * t0-0 on broker 1 is not*");

    c = (struct cluster){.n_brokers = 3};
    ADD(&c, 0, 0);
    o = drain(&c, 1U << 0);
    assert_says(o, "*.state/plans/drain/0,1");
    o = drain(&c, 1U << 0 | 1U << 1);
    assert_says(o, "*broker 2, which is empty. No other broker can take them");
}

/* ---- topics ---- */

static void a_new_broker_leads_its_share_of_a_wide_topic(void **state)
{
    struct cluster c = {.n_brokers = 4};
    for (int i = 0; i < 108; i++)
        ADD(&c, MIN(i, 60), i % 3, (i + 1) % 3, (i + 2) % 3)->bytes = i < 60 ? 100 : 110;
    struct outcome by_count = balance(&c), by_bytes = balance_bytes(&c);
    EACH_BROKER (b, &c) {
        assert_in_range(count_on(&by_count.after, 60, b, true), 11, 13);
        assert_in_range(count_on(&by_count.after, 60, b, false), 35, 37);
        assert_in_range(count_on(&by_bytes.after, 60, b, true), 10, 14);
        assert_in_range(count_on(&by_bytes.after, 60, b, false), 35, 37);
    }
}

/* Broker 2 is far behind broker 1, so it would get all of the topic that comes first. */
static void a_drain_spreads_each_topic(void **state)
{
    struct cluster c = {.n_brokers = 3};
    for (int i = 0; i < 32; i++)
        ADD(&c, i / 16, 0);
    for (int i = 0; i < 16; i++)
        ADD(&c, 2, 1);
    struct outcome o = drain(&c, 1U << 0);
    for (int topic = 0; topic < 2; topic++)
        assert_int_equal(count_on(&o.after, topic, 2, true), 12);
}

/* ---- bytes ---- */

static void large_partitions_change_places_with_small_ones(void **state)
{
    struct cluster c = {.n_brokers = 2};
    ADD(&c, 0, 0)->bytes = 1000;
    ADD(&c, 0, 0)->bytes = 1000;
    for (int i = 0; i < 12; i++)
        ADD(&c, 1, 1)->bytes = 100;
    struct outcome o = balance_bytes(&c);
    assert_int_equal(bytes_on(&o.after, 0), 1600);
    assert_says(o, "");
}

static void a_small_gain_is_not_worth_a_move(void **state)
{
    struct cluster c = {.n_brokers = 2};
    for (int i = 0; i < 200; i++)
        ADD(&c, 0, i < 101)->bytes = 100;
    assert_int_equal(balance_bytes(&c).entries, 0);
    c.partitions[0].bytes = 500;
    assert_int_equal(balance_bytes(&c).entries, 2);

    c = (struct cluster){.n_brokers = 2};
    ADD(&c, 0, 0)->bytes = 1000000;
    ADD(&c, 1, 0)->bytes = 10;
    struct outcome o = balance_bytes(&c);
    assert_int_equal(o.entries, 0);
    assert_says(o, "because of large partitions, brokers are left with 0 to 1000010 bytes");
}

static void even_leaders_stay_even(void **state)
{
    struct cluster c = {.n_brokers = 4};
    for (int i = 0; i < 80; i++)
        ADD(&c, i / 8, i % 4, (i + 1 + i / 4 % 3) % 4)->bytes = i % 4 == 0 ? 200 : 100;
    struct outcome o = balance_bytes(&c);
    assert_true(o.entries > 5);
    EACH_BROKER (b, &c)
        assert_in_range(count_on(&o.after, -1, b, true), 19, 21);
}

/* The number that the warning names; 0: there is none. */
static guint count_advised(struct mirror *tree, guint entries, bool is_paced, size_t *ret_len)
{
    AUTO_DRAFT d = draft_new(tree);
    d.is_paced = is_paced;
    g_autoptr(BrokerIds) replicas = broker_ids_new((int32_t[]){1, 2, 3}, 3);
    for (guint i = 0; i < entries; i++)
        reassignment_add(d.entries, "a-topic", (int32_t)i, replicas);
    g_autofree char *text = draft_text(&d, /* election= */ false);
    *ret_len = strlen(text);
    return d.warnings->len > 0 ? (guint)g_ascii_strtoull(strstr(d.warnings->pdata[0], ".[:") + 3, NULL, 10) : 0;
}

static void a_plan_that_no_write_takes_says_how_much_fits(void **state)
{
    g_autoptr(Mirror) tree = tree_of(&(struct cluster){0});
    size_t len;
    guint fitting = count_advised(tree, 20000, /* is_paced= */ false, &len);
    assert_int_equal(count_advised(tree, fitting, /* is_paced= */ false, &len), 0);
    assert_in_range(len, ZNODE_MAX_DATA - 100, ZNODE_MAX_DATA);
    put(tree, NULL, "/kraft");
    assert_int_equal(count_advised(tree, 10001, /* is_paced= */ false, &len), 10000);
    assert_int_equal(count_advised(tree, 10001, /* is_paced= */ true, &len), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_full_disk_gets_a_replica_only_if_no_other_has_room),
            cmocka_unit_test(a_rack_counts_more_than_the_limit_and_less_than_an_overflow),
            cmocka_unit_test(a_replica_that_leaves_makes_no_room),
            cmocka_unit_test(balance_leaves_replicas_where_they_are_rather_than_fill_a_disk),
            cmocka_unit_test(an_empty_partition_avoids_a_full_disk_unless_all_are_full),
            cmocka_unit_test(a_lagging_replica_counts_with_the_size_of_its_leader),
            cmocka_unit_test(unknown_sizes_fail_only_the_balance_of_bytes),
            cmocka_unit_test(copies_go_to_the_log_dirs_with_the_fewest_logs),
            cmocka_unit_test(a_file_system_counts_once),
            cmocka_unit_test(a_drain_tells_of_racks_empty_brokers_and_lagging_replicas),
            cmocka_unit_test(a_new_broker_leads_its_share_of_a_wide_topic),
            cmocka_unit_test(a_drain_spreads_each_topic),
            cmocka_unit_test(large_partitions_change_places_with_small_ones),
            cmocka_unit_test(a_small_gain_is_not_worth_a_move),
            cmocka_unit_test(even_leaders_stay_even),
            cmocka_unit_test(a_plan_that_no_write_takes_says_how_much_fits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
