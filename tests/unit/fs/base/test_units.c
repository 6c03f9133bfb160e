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

static void figures_for_people_are_short(void **state)
{
    static const struct example sizes[] = {{0, "0 bytes"}, {999, "999 bytes"}, {1024, "1 kB"}, {45315321, "45.3 MB"},
            {999949, "999.9 kB"}, {999950, "1 MB"}, {INT64_MAX, "9223.4 PB"}};
    check(units_rounded_size, sizes, G_N_ELEMENTS(sizes));
    static const struct example counts[] = {{0, "0"}, {999, "999"}, {1000, "1,000"}, {-100, "-100"}, {-1480, "-1,480"},
            {INT64_MIN, "-9,223,372,036,854,775,808"}};
    check(units_count, counts, G_N_ELEMENTS(counts));
    static const struct example ages[] = {{-1999, "just now"}, {1999, "just now"}, {2000, "2 seconds ago"},
            {119999, "1 minute ago"}, {259200000, "3 days ago"}, {-7200000, "in 2 hours"},
            {INT64_MIN, "in 292471208 years"}};
    check(units_age, ages, G_N_ELEMENTS(ages));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_duration_is_exact_or_says_about),
            cmocka_unit_test(a_size_has_the_unit_in_which_it_was_meant),
            cmocka_unit_test(figures_for_people_are_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
