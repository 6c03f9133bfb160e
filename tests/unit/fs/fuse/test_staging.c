/* When is what has been written a value? JSON byte by byte and whole, and the buffer with its undo. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "fs/fuse/write/staging.h"

/* Checks the text whole and byte by byte. Both must give the same verdict, and the reason of json_read(). */
static enum verdict check_with(const char *text, size_t len, unsigned flags)
{
    g_autofree char *why = NULL, *why_split = NULL, *why_read = NULL;
    struct json_reader *r = json_reader_new(flags);
    enum verdict whole = json_reader_check(r, text, len, &why), split = VERDICT_EMPTY;
    json_reader_free(r);
    r = json_reader_new(flags);
    for (size_t i = 1; i <= len && split != VERDICT_IMPOSSIBLE; i++)
        split = json_reader_check(r, text, i, &why_split);
    json_reader_free(r);
    assert_int_equal(split, whole);
    cJSON_Delete(json_read(text, len, flags, &why_read));
    if (whole == VERDICT_IMPOSSIBLE) {
        assert_string_equal(why, why_read);
        assert_string_equal(why_split, why_read);
    }
    return whole;
}

static enum verdict check(const char *text, size_t len)
{
    return check_with(text, len, 0);
}

static void expect(enum verdict verdict, const char *text)
{
    enum verdict got = check(text, strlen(text));
    if (got != verdict)
        fail_msg("verdict %d, not %d, on %s", got, verdict, text);
}

static void test_verdicts(void **state)
{
    static const char *const prefixes[] = {"{", "[", "{\"a\"", "{\"a\":", "{\"a\":tr", "{\"a\":-", "{\"a\":\"x",
            "{\"a\":1", "{\"a\":1.", "{\"a\":1,", "[1,", "\"s", "\"\\u12", "tru", " { ", "{\"\xc3", "[[[{"};
    static const char *const complete[] = {"{}", " {}", "{} \n\t\r", "[]", "\"s\"", "true", "null", "1", "-1.5e3",
            "{\"a\":[1,{\"b\":null}]}", "{\"\xc3\xa4\":1}", "{\"a\":1,\"a\":2}"};
    static const char *const impossible[] = {"}", "{]", "{\"a\":trx", "{\"a\":1,}", "{\"a\" 1}", "{a:1}", "{'a':1}",
            "{}x", "{} tr", "{} \"a", "{} {}", "{\v}", "[1e999]", "[\"\\uD800\"]", "{},", "[01]", "[1 2]", "nul l",
            "[+1]", "[NaN]", "{\"a\":\"\n\"}", "/**/{}", "{\"\xff\":1}", "\"\xc0\x80\"", "\"\xed\xa0\x80\"",
            "\"\xf5\x80\x80\x80\"", "\xef\xbb\xbf{}", "\"\\x\"", "{\"a\":\"\x01\"}"};
    expect(VERDICT_EMPTY, "");
    expect(VERDICT_EMPTY, " \n\t");
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        expect(VERDICT_PREFIX, prefixes[i]);
    for (size_t i = 0; i < sizeof complete / sizeof *complete; i++)
        expect(VERDICT_COMPLETE, complete[i]);
    for (size_t i = 0; i < sizeof impossible / sizeof *impossible; i++)
        expect(VERDICT_IMPOSSIBLE, impossible[i]);
    assert_int_equal(check("{\"a\0\":1}", 8), VERDICT_IMPOSSIBLE);
}

/* A file of topics must be valid in a mount, which reads it in pieces, if it is valid in a directory for --apply. */
static void test_last_comma_agrees_with_the_parser(void **state)
{
    static const char document[] = "{\"o\":{\"o\":{\"a\":1},\"l\":[1]},\"l\":[{\"a\":1},[1]]}";
    int accepted = 0;
    for (size_t at = 0; at < sizeof document; at++) {
        g_autofree char *text = g_strdup_printf("%.*s,%s", (int)at, document, document + at);
        g_autoptr(cJSON) parsed = json_read(text, strlen(text), JSON_OBJECT_COMMA, NULL);
        assert_int_equal(check_with(text, strlen(text), JSON_OBJECT_COMMA) == VERDICT_COMPLETE, parsed != NULL);
        accepted += parsed != NULL;
    }
    /* The comma may stand inside any of the six keys, and after the last member of the outer "o". */
    assert_int_equal(accepted, 2 * 6 + 1);
}

static void test_depth(void **state)
{
    char text[2 * JSON_MAX_DEPTH + 4];
    memset(text, '[', JSON_MAX_DEPTH);
    memset(text + JSON_MAX_DEPTH, ']', JSON_MAX_DEPTH);
    text[2 * JSON_MAX_DEPTH] = '\0';
    expect(VERDICT_COMPLETE, text);
    memset(text, '[', JSON_MAX_DEPTH + 1);
    text[JSON_MAX_DEPTH + 1] = '\0';
    expect(VERDICT_IMPOSSIBLE, text);
    g_autofree char *bomb = g_strnfill(100000, '[');
    expect(VERDICT_IMPOSSIBLE, bomb);
}

/* Each prefix of a document is a prefix, and only the whole is complete. */
static void test_long_tokens(void **state)
{
    static const struct {
        const char *begin, *piece, *end;
        enum verdict verdict;
    } rows[] = {{"{\"a\":{\"b\":\"", "}", "\",}}", VERDICT_COMPLETE}, {"{\"", "\\\"]", "\":1}", VERDICT_COMPLETE},
            {"[\"", "\\ud83d\\ude00é", "\"]", VERDICT_COMPLETE}, {"[0.", "1", "]", VERDICT_COMPLETE},
            {"[\"", "}", "", VERDICT_PREFIX}, {"[\"", "a", "\n", VERDICT_IMPOSSIBLE},
            {"[\"", "a", "\\x\"", VERDICT_IMPOSSIBLE}, {"[\"", "a", "\xff", VERDICT_IMPOSSIBLE},
            {"[0.", "1", "x", VERDICT_IMPOSSIBLE}};
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autoptr(GString) text = g_string_new(rows[i].begin);
        while (text->len < 5000)
            g_string_append(text, rows[i].piece);
        g_string_append(text, rows[i].end);
        assert_int_equal(check_with(text->str, text->len, JSON_OBJECT_COMMA | JSON_ARRAY_COMMA), rows[i].verdict);
    }
}

static void test_number_of_values(void **state)
{
    g_autoptr(GString) text = g_string_new("[");
    g_autofree char *why = NULL;
    struct json_reader *r = json_reader_new(0);
    for (int i = 1; i < JSON_MAX_VALUES; i++)
        g_string_append(text, "1,");
    assert_int_equal(json_reader_check(r, text->str, text->len, NULL), VERDICT_PREFIX);
    g_string_append(text, "1,");
    assert_int_equal(json_reader_check(r, text->str, text->len, &why), VERDICT_IMPOSSIBLE);
    assert_non_null(strstr(why, "at most 3000000 values"));
    json_reader_free(r);
}

static void test_every_prefix(void **state)
{
    const char *text =
            "{\"version\":1,\"partitions\":[{\"topic\":\"t\\u00e4\xc3\xa4\",\"replicas\":[1,-2.5e1,true,null]}]}";
    for (size_t n = 1; n < strlen(text); n++)
        assert_int_equal(check(text, n), VERDICT_PREFIX);
    assert_int_equal(check(text, strlen(text)), VERDICT_COMPLETE);
}

static struct staging_budget budget = {.max = 1 << 20};

static void put(struct staging *s, size_t offset, const char *text)
{
    assert_int_equal(staging_write(s, offset, text, strlen(text)), 0);
}

static void is(const struct staging *s, const char *text)
{
    assert_int_equal(staging_len(s), strlen(text));
    assert_memory_equal(staging_data(s), text, strlen(text));
}

static enum verdict json(struct staging *s)
{
    char *why = NULL;
    enum verdict v = staging_check_json(s, &why);
    assert_true((v == VERDICT_IMPOSSIBLE) == (why != NULL));
    g_free(why);
    return v;
}

static void test_writes(void **state)
{
    struct staging *s = staging_new(&budget, 100);
    put(s, 0, "abcdef");
    put(s, 2, "ZZ");
    is(s, "abZZef");
    staging_undo(s);
    is(s, "abcdef");
    put(s, 8, "x");
    assert_int_equal(staging_len(s), 9);
    assert_memory_equal(staging_data(s), "abcdef\0\0x", 9);
    staging_undo(s);
    is(s, "abcdef");
    assert_int_equal(staging_truncate(s, 2), 0);
    is(s, "ab");
    staging_undo(s);
    is(s, "abcdef");
    staging_undo(s); /* once only */
    is(s, "abcdef");
    assert_int_equal(staging_truncate(s, 8), 0);
    assert_memory_equal(staging_data(s), "abcdef\0\0", 8);
    staging_free(s);
    assert_int_equal(atomic_load(&budget.used), 0);
}

static void test_leading_space_is_searched_again_after_a_change(void **state)
{
    struct staging *s = staging_new(&budget, 100);
    put(s, 0, "\xef\xbb");
    assert_false(staging_is_blank(s));
    put(s, 2, "\xbf \n\t");
    assert_true(staging_is_blank(s));
    put(s, 6, " {");
    assert_true(staging_begins_object(s));
    put(s, 4, "x");
    assert_false(staging_begins_object(s));
    staging_undo(s);
    assert_true(staging_begins_object(s));
    assert_int_equal(staging_truncate(s, 5), 0);
    assert_true(staging_is_blank(s));
    staging_free(s);
}

static void test_limits(void **state)
{
    struct staging_budget small = {.max = 150};
    struct staging *a = staging_new(&small, 100), *b = staging_new(&small, 100);
    char text[101] = {0};
    assert_int_equal(staging_write(a, 0, text, 101), -EFBIG);
    assert_int_equal(staging_write(a, 100, text, 1), -EFBIG);
    assert_int_equal(staging_write(a, SIZE_MAX, text, 1), -EFBIG);
    assert_int_equal(staging_write(a, SIZE_MAX / 2, text, SIZE_MAX / 2 + 2), -EFBIG);
    assert_int_equal(staging_truncate(a, 101), -EFBIG);
    assert_int_equal(staging_write(a, 0, text, 100), 0);
    assert_int_equal(staging_write(b, 0, text, 51), -ENOSPC);
    assert_int_equal(staging_len(b), 0);
    assert_int_equal(staging_write(b, 0, text, 50), 0);
    staging_free(a);
    assert_int_equal(staging_write(b, 0, text, 100), 0);
    staging_free(b);
    assert_int_equal(atomic_load(&small.used), 0);
}

static void test_json_in_pieces(void **state)
{
    struct staging *s = staging_new(&budget, 1000);
    put(s, 0, "{\"a\":");
    assert_int_equal(json(s), VERDICT_PREFIX);
    put(s, 5, "}");
    assert_int_equal(json(s), VERDICT_IMPOSSIBLE);
    staging_undo(s); /* what came before is as good as it was */
    put(s, 5, "1}");
    assert_int_equal(json(s), VERDICT_COMPLETE);
    put(s, 7, "\n");
    assert_int_equal(json(s), VERDICT_COMPLETE);
    put(s, 8, "{}");
    assert_int_equal(json(s), VERDICT_IMPOSSIBLE);
    assert_int_equal(staging_truncate(s, 0), 0);
    assert_int_equal(json(s), VERDICT_EMPTY);
    put(s, 0, "{}");
    assert_int_equal(json(s), VERDICT_COMPLETE);
    staging_free(s);
}

/* Writes into the middle, one byte each: what is impossible as a whole may be on its way. */
static void test_json_overwritten(void **state)
{
    struct staging *s = staging_new(&budget, 1000);
    put(s, 0, "{\"a\":\"x\",\"b\":2}\n");
    put(s, 5, "[");
    assert_int_equal(json(s), VERDICT_PREFIX);
    put(s, 6, "1");
    assert_int_equal(json(s), VERDICT_PREFIX);
    put(s, 7, "]");
    assert_int_equal(json(s), VERDICT_COMPLETE);
    put(s, 13, "3");
    assert_int_equal(json(s), VERDICT_COMPLETE);
    /* a shorter document, and then the cut */
    assert_false(staging_uncut(s));
    put(s, 0, "{\"a\":1}");
    assert_int_equal(json(s), VERDICT_PREFIX);
    assert_true(staging_uncut(s));
    assert_int_equal(staging_truncate(s, 7), 0);
    assert_int_equal(json(s), VERDICT_COMPLETE);
    assert_false(staging_uncut(s));
    /* no continuation makes this good */
    put(s, 0, "{bad");
    assert_int_equal(json(s), VERDICT_IMPOSSIBLE);
    staging_free(s);
}

static void test_why(void **state)
{
    struct staging *s = staging_new(&budget, 1000);
    char *why = NULL;
    put(s, 0, "{\n \"a\": x}");
    assert_int_equal(staging_check_json(s, &why), VERDICT_IMPOSSIBLE);
    assert_non_null(strstr(why, "line 2, column "));
    g_free(why);
    staging_free(s);
}

/* Every value is an object. */
static void test_other_documents(void **state)
{
    static const char *const begun[] = {"[1", "\"t", "nul", " [{"};
    for (size_t i = 0; i < sizeof begun / sizeof *begun; i++) {
        struct staging *s = staging_new(&budget, 100);
        put(s, 0, begun[i]);
        assert_int_equal(json(s), VERDICT_IMPOSSIBLE);
        staging_free(s);
    }
}

static void number(enum verdict verdict, const char *text)
{
    struct staging *s = staging_new(&budget, 100);
    char *why = NULL;
    put(s, 0, text);
    assert_int_equal(staging_check_number(s, &why), verdict);
    assert_true((verdict == VERDICT_IMPOSSIBLE) == (why != NULL));
    g_free(why);
    staging_free(s);
}

static void test_number(void **state)
{
    number(VERDICT_EMPTY, "");
    number(VERDICT_PREFIX, "12");
    number(VERDICT_PREFIX, "-");
    number(VERDICT_PREFIX, "-9223372036854775808");
    number(VERDICT_PREFIX, "000000000000000000000000000001");
    number(VERDICT_IMPOSSIBLE, "9223372036854775808");
    number(VERDICT_COMPLETE, "12\n");
    number(VERDICT_COMPLETE, "-12\n");
    number(VERDICT_IMPOSSIBLE, "\n");
    number(VERDICT_IMPOSSIBLE, "-\n");
    number(VERDICT_IMPOSSIBLE, "12\n\n");
    number(VERDICT_IMPOSSIBLE, "12 ");
    number(VERDICT_IMPOSSIBLE, "x");
    number(VERDICT_IMPOSSIBLE, "1x");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_verdicts),
            cmocka_unit_test(test_last_comma_agrees_with_the_parser),
            cmocka_unit_test(test_depth),
            cmocka_unit_test(test_long_tokens),
            cmocka_unit_test(test_number_of_values),
            cmocka_unit_test(test_every_prefix),
            cmocka_unit_test(test_writes),
            cmocka_unit_test(test_limits),
            cmocka_unit_test(test_leading_space_is_searched_again_after_a_change),
            cmocka_unit_test(test_json_in_pieces),
            cmocka_unit_test(test_json_overwritten),
            cmocka_unit_test(test_why),
            cmocka_unit_test(test_other_documents),
            cmocka_unit_test(test_number),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
