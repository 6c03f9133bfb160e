/* A file of `.state` whose writes the policy plans, in several steps. */
#include <errno.h>
#include <fcntl.h>
#include "tests/unit/fs/fuse/kernel_fixture.h"

#define STEPS "/.state/steps"

static void assert_absent(const char *path)
{
    g_autofree char *data = stored(k, path);
    assert_null(data);
}

static void each_step_sees_the_one_before(void **state)
{
    assert_int_equal(sh_write(k, STEPS, "aab\n"), 0);
    assert_stored(k, "/a", "1");
    assert_int_equal(stored_version(k, "/a"), 1);
    assert_stored(k, "/b", "2");
}

static void a_step_may_have_nothing_to_do(void **state)
{
    assert_int_equal(sh_write(k, STEPS, "--a-\n"), 0);
    assert_stored(k, "/a", "2");
}

static void a_refused_step_ends_the_write_and_the_open_file(void **state)
{
    uint64_t ino = k_walk(k, STEPS), fh;
    assert_int_equal(k_open(k, ino, O_WRONLY, &fh), 0);
    assert_int_equal(k_write(k, ino, fh, "a!b\n", 0), -EBUSY);
    assert_last_error(k, "step 1 is refused");
    assert_int_equal(k_write(k, ino, fh, "b\n", 0), -EBUSY);
    k_flush(k, ino, fh);
    assert_int_equal(k_release(k, ino, fh), 0);
    assert_stored(k, "/a", "0");
    assert_absent("/b");
}

static void each_write_begins_at_the_first_step(void **state)
{
    uint64_t ino = k_walk(k, STEPS), fh;
    assert_int_equal(k_open(k, ino, O_WRONLY, &fh), 0);
    assert_int_equal(k_write(k, ino, fh, "ab\n", 0), 3);
    assert_int_equal(k_write(k, ino, fh, "cd", 3), 2);
    assert_absent("/c");
    assert_int_equal(k_flush(k, ino, fh), 0);
    assert_int_equal(k_release(k, ino, fh), 0);
    assert_stored(k, "/c", "0");
    assert_stored(k, "/d", "1");
}

static void only_a_planned_file_can_be_removed(void **state)
{
    uint64_t dir = k_walk(k, "/.state");
    assert_int_equal(k_unlink(k, dir, "steps"), 0);
    assert_int_equal(k_unlink(k, dir, "set"), EPERM);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(each_step_sees_the_one_before),
            TEST(a_step_may_have_nothing_to_do),
            TEST(a_refused_step_ends_the_write_and_the_open_file),
            TEST(each_write_begins_at_the_first_step),
            TEST(only_a_planned_file_can_be_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
