/* The layout of the files for people. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/mount/state/layout.h"

static void columns_are_aligned_and_no_line_ends_with_a_space(void **state)
{
    g_autoptr(Sheet) sheet = sheet_new("TOPIC,>SIZE,>COUNT,");
    g_autoptr(GString) text = g_string_new(NULL);
    sheet_text(sheet, "a\n\033é");
    sheet_size(sheet, 45315321);
    sheet_count(sheet, -1);
    sheet_text(sheet, "");
    sheet_text(sheet, "b");
    sheet_size(sheet, -1);
    sheet_count(sheet, 1480);
    sheet_text(sheet, "note");
    sheet_append(sheet, text);
    assert_string_equal(text->str, "TOPIC             SIZE    COUNT\n"
                                   "a%0A%1B%C3%A9  45.3 MB  unknown\n"
                                   "b              unknown    1,480  note\n");
}

static void one_long_name_does_not_widen_the_other_rows(void **state)
{
    g_autoptr(Sheet) sheet = sheet_new("A,B");
    g_autoptr(GString) text = g_string_new(NULL);
    g_autofree char *name = g_strnfill(200, 'x'), *expected = g_strconcat("A  B\n", name, "  1\n", NULL);
    sheet_text(sheet, name);
    sheet_id(sheet, 1);
    sheet_append(sheet, text);
    assert_string_equal(text->str, expected);
}

static char *without_blanks(const char *text)
{
    g_auto(GStrv) words = g_strsplit_set(text, " \n", -1);
    return g_strjoinv("", words);
}

static void wrapped_text_fits_the_screen_and_loses_nothing_unless_it_says_so(void **state)
{
    g_autoptr(GRand) random = g_rand_new_with_seed(1);
    for (int round = 0; round < 2000; round++) {
        g_autoptr(GString) text = g_string_new(NULL), out = g_string_new(NULL);
        int word_length = g_rand_int_range(random, 2, 120);
        unsigned max_lines = (unsigned)g_rand_int_range(random, 0, 4);
        for (int i = g_rand_int_range(random, 0, 400); i > 0; i--)
            g_string_append_c(text, g_rand_int_range(random, 0, word_length) == 0 ? ' ' : 'x');
        append_wrapped(out, "  ", text->str, 4, max_lines);
        g_auto(GStrv) lines = g_strsplit(out->str, "\n", -1);
        for (char **line = lines; *line; line++)
            assert_true(strlen(*line) <= SCREEN_COLUMNS);
        assert_true(max_lines == 0 || g_strv_length(lines) <= max_lines + 1);
        g_autofree char *given = without_blanks(text->str), *shown = without_blanks(out->str);
        if (max_lines == 0 || !g_str_has_suffix(shown, "..."))
            assert_string_equal(shown, given);
    }
}

static void only_the_whole_is_100_percent(void **state)
{
    g_autoptr(GString) bars = g_string_new(NULL);
    assert_int_equal(percent_of(INT64_MAX - 1, INT64_MAX), 99);
    assert_int_equal(percent_of(93, 100), 93);
    assert_int_equal(percent_of(-5, 100), 0);
    assert_int_equal(percent_of(7, 5), 100);
    append_bar(bars, 999, 1000, 4);
    append_bar(bars, 1000, 1000, 4);
    append_bar(bars, 0, 0, 4);
    assert_string_equal(bars->str, "[###-][####][----]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(columns_are_aligned_and_no_line_ends_with_a_space),
            cmocka_unit_test(one_long_name_does_not_widen_the_other_rows),
            cmocka_unit_test(wrapped_text_fits_the_screen_and_loses_nothing_unless_it_says_so),
            cmocka_unit_test(only_the_whole_is_100_percent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
