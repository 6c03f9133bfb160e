/* The lines of --ignore, and what they do to the verdict. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/diagnosis/health/ignore.h"
#include "controller/diagnosis/health/problems.h"

static bool ignores(const char *text, const char *subject)
{
    g_autofree char *why = NULL;
    g_autoptr(IgnoreList) patterns = ignore_parse(text, &why);
    assert_null(why);
    return ignore_find(patterns, "group-stopped", subject).is_unlimited;
}

static void test_both_fields_of_one_line_must_match(void **state)
{
    assert_true(ignores("# a comment\n\n \tgroup-stopped\tbatch # nightly\r\n", "batch"));
    assert_true(ignores("group-* b?t[a-c]*\r\n", "batch"));
    assert_true(ignores("* caf%C3%A9", "café"));
    assert_true(ignores("* café", "café"));
    assert_false(ignores("", "batch"));
    assert_false(ignores("#* *", "batch"));
    assert_false(ignores("* /*", "batch"));
    assert_false(ignores("group-stopped bat", "batch"));
    assert_false(ignores("group-stopped other\ngroup-behind batch", "batch"));
}

static void test_a_malformed_line_rejects_the_file(void **state)
{
    static const char *const texts[] = {"* *\ngroup-stopped\nbatch", "* *\ngroup-stopped two words", "\n* g 1.5h",
            "\n* g 5w", "\n* g -1", "\n* g 2 h", "\n* g 2h 20", "\n* g 9223372036854775807s", "\ndisk-full 1 20"};
    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        g_autofree char *why = NULL;
        assert_null(ignore_parse(texts[i], &why));
        assert_true(g_str_has_prefix(why, "line 2: "));
    }
}

static void test_the_highest_limits_of_the_matching_lines_count(void **state)
{
    g_autofree char *why = NULL;
    g_autoptr(IgnoreList) lines =
            ignore_parse("* g 1d # daily\n* g 90m\r\ngroup-* ? 20\n* g 5\n* h 30s\ngroup-ahead g 9d", &why);
    const struct ignore_limits limits = ignore_find(lines, "group-stopped", "g");
    assert_false(limits.is_unlimited);
    assert_int_equal(limits.age_ms, 24 * 3600 * 1000);
    assert_int_equal(limits.offsets, 20);
    assert_int_equal(ignore_find(lines, "group-behind", "h").age_ms, 30000);
    assert_true(g_str_has_prefix(why, "line 6: an age does not cover"));
}

static void test_an_unknown_rule_only_warns(void **state)
{
    g_autofree char *why = NULL;
    g_autoptr(IgnoreList) patterns = ignore_parse("later x\ndisk-full 1\n", &why);
    assert_string_equal(why, "line 1: there is no rule later");
    assert_true(ignore_find(patterns, "disk-full", "1").is_unlimited);
}

static void test_a_quoted_subject_warns(void **state)
{
    static const char *const texts[] = {"* a\n* \"batch\"", "* a\n* 'night-*' 1d", "* a\n* `batch`"};
    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        g_autofree char *why = NULL;
        g_autoptr(IgnoreList) patterns = ignore_parse(texts[i], &why);
        assert_true(g_str_has_prefix(why, "line 2: the quotes of "));
        assert_true(ignore_find(patterns, "group-stopped", "a").is_unlimited);
    }
    assert_true(ignores("* it's", "it's"));
}

static void test_a_suggested_line_ignores_only_its_subject(void **state)
{
    static const char *const subjects[] = {"*", "?", "[a]", "\\a", "#a", "é", "a%20b", "\"a\""};
    for (size_t i = 0; i < G_N_ELEMENTS(subjects); i++) {
        g_autofree char *line = ignore_line("group-stopped", subjects[i]);
        assert_true(g_str_is_ascii(line));
        assert_true(ignores(line, subjects[i]));
        assert_false(ignores(line, "a"));
    }
}

static void test_lines_of_check_mark_their_findings(void **state)
{
    static const char *const keys[] = {"r /a", "r /a b", "r /a #b"};
    static const struct {
        const char *text, *marked, *why;
        bool is_wrong;
    } cases[] = {
            {"# r /a\n\n* 1\ngroup-stopped g 5\n", "---", "", false},
            {"r \t /a\t# agreed\nr /a b\r\n", "xx-", "", false},
            {"r /a #b", "--x", "", false},
            {"r /a\nother /a\n", "x--", "line 2 matches no finding", false},
            {"* /a\nr /*\nr /b", "---", "line 1 and 2 more match no finding", false},
            {"r /a\nr\n", "x--", "line 2: expected RULE PATH", true},
            {"r a\n", "---", "line 1: expected RULE PATH", true},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GHashTable) findings = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        g_autofree char *why = NULL;
        for (size_t k = 0; k < G_N_ELEMENTS(keys); k++)
            g_hash_table_insert(findings, g_strdup(keys[k]), GINT_TO_POINTER(false));
        assert_int_equal(ignore_mark_findings(cases[i].text, findings, &why), !cases[i].is_wrong);
        assert_string_equal(why ? why : "", cases[i].why);
        for (size_t k = 0; k < G_N_ELEMENTS(keys); k++)
            assert_int_equal(g_hash_table_lookup(findings, keys[k]) != NULL, cases[i].marked[k] == 'x');
    }
}

static enum verdict verdict_with(const char *text)
{
    g_autofree char *why = NULL;
    g_autoptr(IgnoreList) patterns = ignore_parse(text, &why);
    struct snapshot s = {.memory = arena_new(), .no_controller = "none is elected"};
    *wire_add(s.memory, s.brokers) = (struct broker_health){.id = 1, .is_down = true};
    snapshot_add_gap(&s, ABOUT_DISK_SPACE, NULL, "it is not reported");
    enum verdict verdict = verdict_of_screen(verdict_line(&s, find_problems(&s, patterns)));
    arena_free(s.memory);
    return verdict;
}

static void test_the_worst_row_that_is_not_ignored_decides(void **state)
{
    assert_int_equal(verdict_with("* * 100\n* * 1d"), VERDICT_CRITICAL);
    assert_int_equal(verdict_with("* 1"), VERDICT_CRITICAL);
    assert_int_equal(verdict_with("no-controller -"), VERDICT_WARNING);
    assert_int_equal(verdict_with("no-controller -\n* 1"), VERDICT_UNKNOWN);
    assert_int_equal(verdict_with("* -\n* 1"), VERDICT_HEALTHY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_both_fields_of_one_line_must_match),
            cmocka_unit_test(test_a_malformed_line_rejects_the_file),
            cmocka_unit_test(test_the_highest_limits_of_the_matching_lines_count),
            cmocka_unit_test(test_an_unknown_rule_only_warns),
            cmocka_unit_test(test_a_quoted_subject_warns),
            cmocka_unit_test(test_a_suggested_line_ignores_only_its_subject),
            cmocka_unit_test(test_lines_of_check_mark_their_findings),
            cmocka_unit_test(test_the_worst_row_that_is_not_ignored_decides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
