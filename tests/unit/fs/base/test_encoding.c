/* Compares the conversions with iconv()'s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "fs/base/encoding.h"

static void wide_text_agrees_with_iconv(void **state)
{
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE"};
    static const char *const marks[] = {"\xFF\xFE", "\xFE\xFF"};
    /* These make the edges of the surrogates likely. */
    static const guchar bytes[] = {0, 0x10, 'a', 0xD7, 0xD8, 0xDB, 0xDC, 0xDF, 0xE0, 0xFE, 0xFF};
    g_autoptr(GRand) rand = g_rand_new_with_seed(1);
    int valid = 0, invalid = 0;
    for (int round = 0; round < 40000; round++) {
        char text[10];
        size_t len = (size_t)g_rand_int_range(rand, 2, sizeof text + 1);
        memcpy(text, marks[round % 2], 2);
        for (size_t i = 2; i < len; i++)
            text[i] = (char)bytes[g_rand_int_range(rand, 0, sizeof bytes)];
        gsize expected_len = 0;
        g_autofree char *expected =
                g_convert(text + 2, (gssize)len - 2, "UTF-8", encodings[round % 2], NULL, &expected_len, NULL);
        g_autofree char *utf8 = encoding_from_utf16(text, len);
        if (expected && strlen(expected) == expected_len) {
            valid++;
            assert_non_null(utf8);
            assert_string_equal(utf8, expected);
        } else {
            invalid++;
            assert_null(utf8);
        }
    }
    assert_true(valid > 1000 && invalid > 1000);
}

static void latin1(void **state)
{
    g_autofree char *converted = encoding_to_latin1("Zürich ÿ");
    assert_string_equal(converted, "Z\xFCrich \xFF");
    assert_null(encoding_to_latin1("Ā"));
    assert_null(encoding_to_latin1("Z\xFCrich"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(wide_text_agrees_with_iconv), cmocka_unit_test(latin1)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
