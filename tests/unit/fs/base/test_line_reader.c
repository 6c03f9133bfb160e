#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <glib.h>
#include <string.h>
#include "fs/base/input.h"
#include "fs/base/line_reader.h"

#define MIB ((size_t)1 << 20)
#define MARK "\xEF\xBB\xBF"
#define NOT_UTF8 "the text is not UTF-8, but UTF-16, UTF-32 or binary data. Convert it, for example with iconv"

/* The decoded text, or the reason. */
static char *decoded(const char *bytes, size_t len, int expected)
{
    char *text = NULL, *why = NULL;
    assert_int_equal(input_decode(bytes, len, INPUT_TEXT, &text, &why), expected);
    return expected == 0 ? text : why;
}

static void expect(const char *bytes, size_t len, int rc, const char *expected)
{
    g_autofree char *text = decoded(bytes, len, rc);
    assert_string_equal(text, expected);
}
#define EXPECT(literal, rc, expected) expect(literal, sizeof(literal) - 1, rc, expected)

static void examples(void **state)
{
    EXPECT(MARK "a\r\n" MARK "b\rc\n\r\nd", 0, "a\nb\nc\n\nd");
    EXPECT("a" MARK "\n", 0, "a" MARK "\n");
    EXPECT("", 0, "");
    EXPECT("\xFF\xFE", 0, "");
    EXPECT("a\nZ\xFCrich\n", -EINVAL, "line 2 is not UTF-8. Save the file as UTF-8");
    EXPECT("a\nb\0\n", -EINVAL, "line 2 contains a NUL byte: the file is binary, not text");
    EXPECT("\xFF\xFE"
           "a\0b",
            -EINVAL, NOT_UTF8);
    EXPECT("\xFE\xFF\xD8\x00\0a", -EINVAL, NOT_UTF8);
}

static void only_properties_can_be_latin1(void **state)
{
    static const char bytes[] = "Z\xFCrich\nZ\xC3\xBCrich\n";
    g_autofree char *text = NULL;
    assert_int_equal(input_decode(bytes, strlen(bytes), INPUT_PROPERTIES, &text, NULL), 0);
    assert_string_equal(text, "Zürich\nZürich\n");
}

static void other_encodings_are_named(void **state)
{
    static const char *const cases[][2] = {{"UTF-16LE", "a=1\n"}, {"UTF-16BE", "a=1\n"}, {"UTF-32LE", "a=1\n"},
            {"UTF-32BE", "a=1\n"}, {"UTF-32LE", MARK "a=1\n"}, {"UTF-32BE", MARK "a=1\n"}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        gsize len;
        g_autofree char *bytes = g_convert(cases[i][1], -1, cases[i][0], "UTF-8", NULL, &len, NULL);
        g_autofree char *text = NULL, *why = NULL;
        assert_int_equal(input_decode(bytes, len, INPUT_PROPERTIES, &text, &why), -EINVAL);
        assert_string_equal(why, NOT_UTF8);
    }
}

/* Long enough for characters and CRLF pairs to lie across the reader's chunks. */
static void random_text(GRand *rand, GString *clean, GString *saved)
{
    static const char *const pieces[] = {"a", "=", " ", "\t", "ü", "€", "😀"};
    static const char *const ends[] = {"\n", "\r\n", "\r"};
    const char *end = ends[g_rand_int_range(rand, 0, G_N_ELEMENTS(ends))];
    for (int n = g_rand_int_range(rand, 0, g_rand_boolean(rand) ? 20 : 80000); n > 0; n--) {
        const char *piece = pieces[g_rand_int_range(rand, 0, G_N_ELEMENTS(pieces))];
        bool ends_line = g_rand_int_range(rand, 0, 3) == 0;
        g_string_append(clean, ends_line ? "\n" : piece);
        g_string_append(saved, ends_line ? end : piece);
    }
}

static void every_way_of_saving_gives_the_same_text(void **state)
{
    static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE"};
    for (guint32 seed = 0; seed < 200; seed++) {
        g_autoptr(GRand) rand = g_rand_new_with_seed(seed);
        const char *encoding = encodings[seed % G_N_ELEMENTS(encodings)];
        bool marked = g_str_has_prefix(encoding, "UTF-16") || g_rand_boolean(rand);
        g_autoptr(GString) clean = g_string_new("# ");
        g_autoptr(GString) saved = g_string_new(marked ? MARK "# " : "# ");
        random_text(rand, clean, saved);
        gsize len;
        g_autofree char *bytes = g_convert(saved->str, (gssize)saved->len, encoding, "UTF-8", NULL, &len, NULL);
        g_autofree char *text = decoded(bytes, len, 0);
        if (strcmp(text, clean->str) != 0)
            fail_msg("seed %u, %s", seed, encoding);
    }
}

static void limits(void **state)
{
    g_autofree char *text = g_strnfill(2 * MIB, 'a'), *why = NULL;
    text[MIB] = '\n';
    text[1] = '\n';
    struct text_line line;
    FILE *in = fmemopen(text, 2 * MIB, "r");
    struct line_reader *r = line_reader_new(in, MIB - 2, 2 * MIB);
    assert_int_equal(line_reader_next(r, &line, &why), 1);
    assert_int_equal(line_reader_next(r, &line, &why), 1);
    assert_int_equal(line.len, MIB - 2);
    assert_int_equal(line_reader_next(r, &line, &why), -EFBIG);
    assert_true(g_str_has_prefix(why, "line 3: longer than the limit"));
    line_reader_free(r);
    fclose(in);
}

static void endless_files(void **state)
{
    g_autofree char *text = NULL, *why = NULL, *why_text = NULL;
    size_t len;
    assert_int_equal(input_read("/dev/zero", MIB, &text, &len, &why), -EFBIG);
    assert_string_equal(why, "/dev/zero: larger than the limit of 1 MiB");
    assert_int_equal(input_read_text("/dev/zero", INPUT_TEXT, MIB, &text, &why_text), -EFBIG);
    assert_string_equal(why_text, why);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(examples),
            cmocka_unit_test(only_properties_can_be_latin1),
            cmocka_unit_test(other_encodings_are_named),
            cmocka_unit_test(every_way_of_saving_gives_the_same_text),
            cmocka_unit_test(limits),
            cmocka_unit_test(endless_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
