/* mirror_cover(): the mount sees the cover, and everybody else the znode, whatever the order of their changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include "fs/tree/mirror.h"
#include "tests/fixture/seed.h"

#define FILE_PATH "/admin/plan"

static GRand *dice;

/* 0 stands for a file that does not exist. */
static struct bytes *value_of(int number)
{
    g_autofree char *text = g_strdup_printf("%d", number);
    return number != 0 ? bytes_from_string(text) : NULL;
}

static int number_of(const struct znode *n)
{
    return n ? (int)g_ascii_strtoll(znode_data(n)->data, NULL, 10) : 0;
}

static enum change_type change_between(int before, int after)
{
    if (before == 0)
        return NODE_CREATED;
    return after == 0 ? NODE_DELETED : NODE_DATA_CHANGED;
}

static struct change store(struct mirror *m, const char *path, enum change_type type, int number)
{
    g_autoptr(Bytes) data = value_of(number);
    struct change change = {.type = type, .path = path, .data = data, .stat.version = number};
    mirror_apply(m, &(struct commit){.changes = &change, .n_changes = 1});
    return change;
}

static struct change cover(struct mirror *m, int number)
{
    g_autoptr(Bytes) data = value_of(number);
    struct change change = {.path = FILE_PATH, .data = data};
    mirror_cover(m, &(struct commit){.changes = &change});
    return change;
}

static void assert_views(struct mirror *m, int stored, int shown)
{
    g_autoptr(GPtrArray) names = mirror_children(m, "/admin");
    struct zstat stat = {0};
    assert_int_equal(mirror_get(m, FILE_PATH, NULL, &stat), stored != 0 ? ZOK : ZNONODE);
    assert_int_equal(stat.version, stored);
    assert_int_equal(names->len, stored != 0);
    assert_int_equal(number_of(mirror_find(m, FILE_PATH)), stored);
    assert_int_equal(number_of(mirror_find_shown(m, FILE_PATH)), shown);
    assert_int_equal(number_of(znode_next_child(mirror_find(m, "/admin"), 0)), shown);
}

static void each_side_sees_its_own_value_and_the_kernel_is_told_of_the_shown_one(void **state)
{
    struct mirror *m = mirror_new(NULL, NULL);
    int stored = 0, covering = 0, shown = 0;
    store(m, "/admin", NODE_CREATED, 0);
    for (int step = 1; step < 2000; step++) {
        int number = g_rand_boolean(dice) ? step : 0;
        struct change told = {0};
        if (g_rand_boolean(dice)) {
            told = cover(m, number);
            covering = number;
        } else if (stored != number) {
            told = store(m, FILE_PATH, change_between(stored, number), number);
            stored = number;
        }
        int now = covering != 0 ? covering : stored;
        assert_views(m, stored, now);
        assert_int_equal(told.ino != 0, now != shown);
        if (now != shown)
            assert_int_equal(told.type, change_between(shown, now));
        shown = now;
    }
    mirror_free(m);
}

static void a_cover_gives_way_to_changes_of_the_tree_s_shape(void **state)
{
    struct mirror *m = mirror_new(NULL, NULL);
    assert_int_equal(cover(m, 1).ino, 0);
    store(m, "/admin", NODE_CREATED, 0);
    cover(m, 1);
    store(m, "/admin", NODE_DELETED, 0);
    assert_int_equal(mirror_count(m), 0);
    store(m, "/admin", NODE_CREATED, 0);
    cover(m, 1);
    store(m, FILE_PATH, NODE_CREATED, 2);
    store(m, FILE_PATH "/child", NODE_CREATED, 3);
    assert_int_equal(cover(m, 4).ino, 0);
    assert_views(m, 2, 2);
    mirror_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(each_side_sees_its_own_value_and_the_kernel_is_told_of_the_shown_one),
            cmocka_unit_test(a_cover_gives_way_to_changes_of_the_tree_s_shape),
    };
    dice = g_rand_new_with_seed(test_seed());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(dice);
    return failed;
}
