/* For how long, and how many of, the values that other clients have replaced are remembered. */
#include "controller/admin/last_reads.h"
#include "controller/admin/write.h"
#include "tests/unit/mount/namespace/actions_fixture.h"

#define PATH "/config/clients/app"
enum { LIMIT_MS = 15 * 60000 };

static struct last_reads *reads;
static struct bytes *present;
static int64_t clock_ms;

static int64_t now_ms(void)
{
    return clock_ms;
}

static struct bytes *document(int value)
{
    g_autofree char *text = g_strdup_printf("{\"version\":1,\"config\":{\"k\":\"%d\"}}", value);
    return bytes_from_string(text);
}

static void feed(struct bytes *data)
{
    struct change change = {.type = NODE_DATA_CHANGED, .path = PATH, .data = data};
    last_reads_feed(reads, &(struct commit){.changes = &change, .n_changes = 1});
}

static void becomes(int value)
{
    bytes_unref(present);
    present = document(value);
    feed(present);
}

static bool warns(int value)
{
    g_autoptr(Bytes) data = document(value);
    g_autoptr(GHashTable) before = config_pairs(present), after = config_pairs(data);
    g_autoptr(GArray) reverts = last_reads_find_reverts(reads, &(struct file_write){PATH, before, after, false});
    return reverts->len > 0;
}

static void own_write(int value, enum txn_fate fate)
{
    g_autoptr(Bytes) data = document(value);
    g_autoptr(GHashTable) before = config_pairs(present), after = config_pairs(data);
    struct write_context write = {.request = &(struct request){.type = REQ_SET}};
    const struct admin a = {.last_reads = reads, .write = &write};
    struct plan plan = {0};
    last_reads_begin_write(&a, &(struct file_write){PATH, before, after, false}, &plan);
    completions_run(&plan.completions, fate);
}

static int begin(void **state)
{
    setup(state);
    reads = last_reads_new(mirror, now_ms);
    becomes(0);
    return 0;
}

static int end(void **state)
{
    last_reads_free(reads);
    present = bytes_unref(present);
    return teardown(state);
}

static void each_value_expires_by_itself(void **state)
{
    becomes(1);
    clock_ms += LIMIT_MS;
    becomes(2);
    last_reads_note(reads, PATH, present);
    assert_true(warns(0));
    clock_ms++;
    assert_false(warns(0));
    assert_true(warns(1));
    assert_false(warns(2) || warns(3));
}

static void only_the_last_read_outlasts_the_limits(void **state)
{
    last_reads_note(reads, PATH, present);
    for (int value = 1; value <= MAX_OLD_VALUES + 2; value++)
        becomes(value);
    assert_false(warns(1));
    assert_true(warns(2));
    clock_ms += LIMIT_MS + 1;
    feed(&bytes_unreachable);
    feed(present);
    assert_true(warns(0));
    last_reads_note(reads, PATH, present);
    assert_false(warns(0));
}

static void a_late_change_is_the_mounts_own_unless_its_write_has_failed(void **state)
{
    own_write(1, TXN_IN_DOUBT);
    becomes(1);
    assert_false(warns(0));
    own_write(2, TXN_NOT_COMMITTED);
    becomes(2);
    assert_true(warns(1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(each_value_expires_by_itself, begin, end),
            cmocka_unit_test_setup_teardown(only_the_last_read_outlasts_the_limits, begin, end),
            cmocka_unit_test_setup_teardown(a_late_change_is_the_mounts_own_unless_its_write_has_failed, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
