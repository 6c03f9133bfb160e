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
    static const char *const encodings[] = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};
    /* These make the edges of the surrogates and of Unicode likely. */
    static const guchar bytes[] = {0, 0, 0, 0, 0x10, 0x11, 'a', 0xD7, 0xD8, 0xDB, 0xDC, 0xDF, 0xE0, 0xFE, 0xFF};
    g_autoptr(GRand) rand = g_rand_new_with_seed(1);
    int valid = 0, invalid = 0;
    for (int round = 0; round < 40000; round++) {
        const char *encoding = encodings[round % G_N_ELEMENTS(encodings)];
        char text[10];
        size_t len = (size_t)g_rand_int_range(rand, 0, sizeof text + 1), used;
        for (size_t i = 0; i < len; i++)
            text[i] = (char)bytes[g_rand_int_range(rand, 0, sizeof bytes)];
        gsize expected_used, expected_len;
        g_autofree char *expected =
                g_convert(text, (gssize)len, "UTF-8", encoding, &expected_used, &expected_len, NULL);
        g_autoptr(GString) utf8 = g_string_new(NULL);
        assert_int_equal(encoding_append_wide(utf8, encoding, text, len, &used), expected != NULL);
        if (!expected) {
            invalid++;
            continue;
        }
        valid++;
        assert_int_equal(used, expected_used);
        assert_int_equal(utf8->len, expected_len);
        assert_memory_equal(utf8->str, expected, expected_len);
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
