/*
 * Checks that docs/reference/check-rules.md has one line for each compiled rule, with the right levels, and no other.
 *
 * The tables are static, so the linker routes look_at() through this file, which records every table that a check uses.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/diagnosis/check/rule.h"
#include "controller/diagnosis/check/survey.h"
#include "tests/fixture/saved_text.h"
#include "tests/unit/diagnosis/check/check_tree.h"

#define PAGE "docs/reference/check-rules.md"

/* ---- collecting the rules ---- */

static GPtrArray *rules; /* const struct rule */

bool __real_look_at(struct look *l, const struct rule *table, size_t n);
bool __wrap_look_at(struct look *l, const struct rule *table, size_t n);

bool __wrap_look_at(struct look *l, const struct rule *table, size_t n)
{
    if (n > 0 && !g_ptr_array_find(rules, table, NULL))
        for (size_t i = 0; i < n; i++)
            g_ptr_array_add(rules, (gpointer)&table[i]);
    return __real_look_at(l, table, n);
}

static void check_dump(char *dump, const GPtrArray *brokers)
{
    struct data_tree *data = data_tree_new();
    struct mirror *tree = mirror_new(NULL, NULL);
    g_autofree char *why = NULL;
    if (saved_text_read(dump, strlen(dump), data, &why) < 0)
        fail_msg("%s", why);
    data_tree_walk(data, "/", mirror_load, tree);
    g_autoptr(Survey) survey = survey_new(); /* It reaches the table for the brokers' caches. */
    g_ptr_array_add(survey_add_broker(survey, 1)->cached_topics, g_strdup("t"));
    g_ptr_array_add(survey_add_broker(survey, 2)->cached_topics, g_strdup("good"));
    const struct undeleted_log undeleted = {1, "/d/t-0.0-delete", "I/O error"};
    g_array_append_val(survey->undeleted, undeleted);
    g_hash_table_insert(survey->held, g_strdup("t"), GINT_TO_POINTER(HELD_NAME));
    survey->has_roles = true; /* It reaches the tables that compare them with the tree. */
    check_report_free(check_run(&(struct check_source){.tree = tree, .brokers = brokers, .survey = survey}));
    mirror_free(tree);
    data_tree_free(data);
}

/* Reaches the tables that need a broker's settings and log dirs. */
static void check_with_broker(void)
{
    static const char properties[] = "broker.id=1\nlog.dirs=/d\n";
    char dump[] = "/\n", path[] = "/d", name[] = "t-0", topic[] = "t";
    g_autoptr(GArray) logs = g_array_new(FALSE, FALSE, sizeof(struct check_log));
    g_autoptr(GPtrArray) dirs = g_ptr_array_new(), brokers = g_ptr_array_new();
    g_autoptr(GPtrArray) unknown = g_ptr_array_new();
    g_ptr_array_add(unknown, name);
    struct check_log log = {.name = name, .topic = topic};
    struct check_log_dir dir = {.path = path, .logs = logs, .unknown_names = unknown};
    struct check_broker broker = {.log_dirs = dirs};
    assert_int_equal(broker_config_parse("server.properties", properties, strlen(properties), &broker.config, NULL), 0);
    g_array_append_val(logs, log);
    g_ptr_array_add(dirs, &dir);
    g_ptr_array_add(brokers, &broker);
    check_dump(dump, brokers);
    broker_config_free(broker.config);
}

static int collect_rules(void **state)
{
    g_autoptr(GPtrArray) names = check_tree_rules();
    rules = g_ptr_array_new();
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *dump = check_tree(names->pdata[i], false);
        check_dump(dump, NULL);
    }
    check_with_broker();
    g_autofree char *sound = check_tree(NULL, false); /* A marker without another fault reaches one more table. */
    g_autofree char *marked = g_strconcat(sound, "/admin/delete_topics/good\n", NULL);
    check_dump(marked, NULL);
    return 0;
}

static int free_rules(void **state)
{
    g_clear_pointer(&rules, g_ptr_array_unref);
    return 0;
}

/* ---- the page ---- */

/* Appends the levels in a set of bits. Rules can share a name, and differ in their level. */
static void append_levels(GString *out, unsigned levels)
{
    const char *separator = "";
    for (unsigned level = 0; levels >> level; level++)
        if (levels & 1u << level) {
            g_string_append_printf(out, "%s%s", separator, check_level_names[level]);
            separator = " or ";
        }
    if (!levels)
        g_string_append_c(out, '-');
}

/* Returns how the line of this rule begins, from the newline before it up to its description. */
static char *start_of_line(const char *name)
{
    unsigned znodes = 0, admin_api = 0, kraft = 0;
    for (guint i = 0; i < rules->len; i++) {
        const struct rule *r = rules->pdata[i];
        if (strcmp(r->name, name) != 0)
            continue;
        znodes |= r->words ? 1u << r->level : 0;
        admin_api |= r->words && r->admin_api ? 1u << r->level : 0;
        kraft |= r->kraft.words ? 1u << r->kraft.level : 0;
    }
    GString *out = g_string_new(NULL);
    if (!admin_api && !kraft) {
        g_string_printf(out, "\n- `%s` (", name);
        append_levels(out, znodes);
        g_string_append(out, "): ");
        return g_string_free(out, FALSE);
    }
    const unsigned columns[] = {znodes, admin_api, kraft};
    g_string_printf(out, "\n| `%s` | ", name);
    for (size_t i = 0; i < G_N_ELEMENTS(columns); i++) {
        append_levels(out, columns[i]);
        g_string_append(out, " | ");
    }
    return g_string_free(out, FALSE);
}

/* ---- tests ---- */

static char *read_file(const char *dir, const char *name)
{
    g_autofree char *path = g_build_filename(dir, name, NULL);
    char *text = NULL;
    if (!g_file_get_contents(path, &text, NULL, NULL))
        fail_msg("cannot read %s", path);
    return text;
}

static gboolean has_name(gconstpointer rule, gconstpointer name)
{
    return strcmp(((const struct rule *)rule)->name, name) == 0;
}

/* A table that no test tree reaches would be missing from the page, so compare with the entries in the sources. */
static void test_every_rule_is_collected(void **state)
{
    static const char sources[] = SOURCE_ROOT "/controller/diagnosis/check";
    g_autoptr(GRegex) entry = g_regex_new("\"([^\"\\s]+)\",\\s*(\\.level = )?CHECK_(ERROR|KRAFT|NOTE)\\b", 0, 0, NULL);
    g_autoptr(GDir) dir = g_dir_open(sources, 0, NULL);
    guint entries = 0;
    assert_non_null(dir);
    for (const char *file; (file = g_dir_read_name(dir));) {
        if (!g_str_has_suffix(file, ".c"))
            continue;
        g_autofree char *text = read_file(sources, file);
        g_autoptr(GMatchInfo) match = NULL;
        for (g_regex_match(entry, text, 0, &match); g_match_info_matches(match); g_match_info_next(match, NULL)) {
            g_autofree char *name = g_match_info_fetch(match, 1);
            if (!g_ptr_array_find_with_equal_func(rules, name, has_name, NULL))
                fail_msg("no test tree reaches rule %s of %s: add one to check_rules.txt", name, file);
            entries++;
        }
    }
    assert_int_equal(entries, rules->len);
}

static void test_every_rule_has_a_line(void **state)
{
    g_autofree char *page = read_file(SOURCE_ROOT, PAGE);
    for (guint i = 0; i < rules->len; i++) {
        g_autofree char *start = start_of_line(((const struct rule *)rules->pdata[i])->name);
        if (!strstr(page, start))
            fail_msg(PAGE " needs a line that begins with:%s", start);
    }
}

static void test_no_line_is_stale_or_repeated(void **state)
{
    g_autofree char *page = read_file(SOURCE_ROOT, PAGE);
    g_autoptr(GRegex) line = g_regex_new("^[-|] `([^`]+)`", G_REGEX_MULTILINE, 0, NULL);
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GMatchInfo) match = NULL;
    for (g_regex_match(line, page, 0, &match); g_match_info_matches(match); g_match_info_next(match, NULL)) {
        g_autofree char *name = g_match_info_fetch(match, 1);
        if (!g_ptr_array_find_with_equal_func(rules, name, has_name, NULL))
            fail_msg(PAGE " lists %s, which is not a rule", name);
        if (!g_hash_table_add(seen, g_strdup(name)))
            fail_msg(PAGE " lists %s twice", name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_every_rule_is_collected),
            cmocka_unit_test(test_every_rule_has_a_line),
            cmocka_unit_test(test_no_line_is_stale_or_repeated),
    };
    return cmocka_run_group_tests(tests, collect_rules, free_rules);
}
