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

/* The decoded text, or the reason. */
static char *decoded(const char *bytes, size_t len, int expected)
{
    char *text = NULL, *why = NULL;
    FILE *in = fmemopen((void *)bytes, len, "r");
    assert_int_equal(input_text(in, MIB, &text, &why), expected);
    fclose(in);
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
    EXPECT("Z\xFCrich\nZ\xC3\xBCrich\n", 0, "Zürich\nZürich\n");
    EXPECT("a\nb\0\n", -EINVAL, "line 2 contains a NUL byte: the file is binary, not text");
    EXPECT("\xFF\xFE"
           "a\0b",
            -EINVAL, "the text looks like UTF-16LE, but is not valid in that encoding");
    EXPECT("\xFE\xFF\xD8\x00\0a", -EINVAL, "the text looks like UTF-16BE, but is not valid in that encoding");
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
    static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};
    for (guint32 seed = 0; seed < 200; seed++) {
        g_autoptr(GRand) rand = g_rand_new_with_seed(seed);
        const char *encoding = encodings[seed % G_N_ELEMENTS(encodings)];
        bool marked = g_str_has_prefix(encoding, "UTF-32") || g_rand_boolean(rand);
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
    g_free(decoded(text, MIB, 0));
    expect(text, MIB + 1, -EFBIG, "larger than the limit of 1 MiB");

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
    assert_int_equal(input_read_text("/dev/zero", MIB, &text, &why_text), -EFBIG);
    assert_string_equal(why_text, why);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(examples),
            cmocka_unit_test(every_way_of_saving_gives_the_same_text),
            cmocka_unit_test(limits),
            cmocka_unit_test(endless_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
