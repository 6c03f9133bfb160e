/* Durations and sizes for people. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <glib.h>
#include "fs/base/units.h"

struct example {
    int64_t value;
    const char *text;
};

static void check(char *(*format)(int64_t), const struct example *examples, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        g_autofree char *text = format(examples[i].value);
        assert_string_equal(text, examples[i].text);
    }
}

static void a_duration_is_exact_or_says_about(void **state)
{
    static const struct example examples[] = {{0, "0 ms"}, {7, "7 ms"}, {1000, "1 second"}, {1500, "1.5 seconds"},
            {90000, "90 seconds"}, {900000, "15 minutes"}, {129600000, "36 hours"}, {604800000, "7 days"},
            {648000000, "7.5 days"}, {604800001, "about 7 days"}, {86399999, "about 24 hours"}, {31536000000, "1 year"},
            {INT64_MAX, "about 292471208.7 years"}};
    check(units_duration, examples, G_N_ELEMENTS(examples));
}

static void a_size_has_the_unit_in_which_it_was_meant(void **state)
{
    static const struct example examples[] = {{1, "1 byte"}, {999, "999 bytes"}, {1000, "1 kB"}, {1024, "1 KiB"},
            {1234, "about 1.2 kB"}, {1048576, "1 MiB"}, {1048588, "about 1 MB"}, {50000000, "50 MB"},
            {1610612736, "1.5 GiB"}, {128000000, "128 MB"}, {INT64_MAX, "about 9223.4 PB"}};
    check(units_size, examples, G_N_ELEMENTS(examples));
    static const struct example counts[] = {{0, "0 bytes"}, {999, "999 bytes"}, {1234, "1234 bytes (1.2 kB)"}};
    check(units_bytes, counts, G_N_ELEMENTS(counts));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_duration_is_exact_or_says_about),
            cmocka_unit_test(a_size_has_the_unit_in_which_it_was_meant),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
