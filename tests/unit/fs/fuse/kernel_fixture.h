#pragma once
/* cmocka, and one kernel for each test of a file: TEST(f), or TEST_RAW(f) for a raw mount. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/fs/fuse/kernel.h"

#define TEST(f) cmocka_unit_test_setup_teardown(f, kernel_setup, kernel_teardown)
#define TEST_RAW(f) cmocka_unit_test_setup_teardown(f, kernel_setup_raw, kernel_teardown)

static struct kernel *k;

static inline int kernel_setup(void **state)
{
    k = kernel_new(/* raw= */ false);
    return 0;
}

static inline int kernel_setup_raw(void **state)
{
    k = kernel_new(/* raw= */ true);
    return 0;
}

static inline int kernel_teardown(void **state)
{
    kernel_free(k);
    return 0;
}
