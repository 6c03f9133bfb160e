#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include "fs/base/errno_name.h"

static void agrees_with_glibc(void **state)
{
    for (int err = 1; err <= EHWPOISON; err++) {
        const char *expected = strerrorname_np(err);
        if (expected)
            assert_string_equal(errno_name(err), expected);
        else
            assert_null(errno_name(err));
    }
    assert_null(errno_name(-1));
    assert_null(errno_name(0));
    assert_null(errno_name(EHWPOISON + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(agrees_with_glibc)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
