/*
 * Generates docs/reference/check-rules.md from the compiled rule tables, and fails if the file differs. With --write it
 * updates the file instead.
 *
 * The tables are static, so the linker routes look_at() through this file, which records every table that a check uses.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/check/rule.h"
#include "controller/check/survey.h"
#include "tests/fixture/saved_text.h"
#include "tests/unit/check/check_tree.h"

#define PAGE "docs/reference/check-rules.md"
#define REGENERATE "ninja -C build tests/unit/test_rules_page && build/tests/unit/test_rules_page --write"

static const char introduction[] =
        "# The rules of `--check`\n"
        "\n"
        "<!-- Generated from controller/check. Do not edit; run: " REGENERATE " -->\n"
        "\n"
        "The tables give each rule's [level](check.md#reading-the-report), and the beginning of its message. A finding "
        "adds the values,\n"
        "the consequence and the repair. One more error, `store-damaged`, concerns the store of a cluster directory.\n";

static const char several_sources[] =
        "\n"
        "## Rules that apply to `kafka://` or KRaft\n"
        "\n"
        "The level depends on [the source](check.md#sources). A dash means that the rule does not apply there.\n"
        "\n"
        "| rule | znodes | `kafka://` in ZooKeeper mode | KRaft | finds |\n"
        "|---|---|---|---|---|\n";

static const char znodes_only[] = "\n"
                                  "## Rules that apply only to znodes\n"
                                  "\n"
                                  "| rule | level | finds |\n"
                                  "|---|---|---|\n";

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

static gint compare_rules(gconstpointer a, gconstpointer b)
{
    return strcmp((*(const struct rule *const *)a)->name, (*(const struct rule *const *)b)->name);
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
    g_ptr_array_sort(rules, compare_rules);
    return 0;
}

static int free_rules(void **state)
{
    g_clear_pointer(&rules, g_ptr_array_unref);
    return 0;
}

/* ---- the page ---- */

/* A message has its consequence after a semicolon. Escapes Markdown, and writes `{key}` as KEY. */
static void append_condition(GString *out, const char *message)
{
    bool placeholder = false;
    for (const char *c = message; *c && *c != ';'; c++) {
        if (strchr("<|*", *c))
            g_string_append_c(out, '\\');
        if (*c == '{' || *c == '}')
            placeholder = *c == '{';
        else
            g_string_append_c(out, placeholder ? g_ascii_toupper(*c) : *c);
    }
}

static const char *level_if(bool applies, enum check_level level)
{
    return applies ? check_level_names[level] : "-";
}

static bool needs_znodes(const struct rule *r)
{
    return r->words && !r->admin_api && !r->kraft.words;
}

static void append_rule(GString *out, const struct rule *r)
{
    g_string_append_printf(out, "| `%s` | %s | ", r->name, level_if(r->words, r->level));
    if (!needs_znodes(r))
        g_string_append_printf(out, "%s | %s | ", level_if(r->words && r->admin_api, r->level),
                level_if(r->kraft.words, r->kraft.level));
    append_condition(out, r->words ? r->words : r->kraft.words);
    g_string_append(out, " |\n");
}

static void append_table(GString *out, const char *header, bool of_znodes)
{
    g_string_append(out, header);
    for (guint i = 0; i < rules->len; i++)
        if (needs_znodes(rules->pdata[i]) == of_znodes)
            append_rule(out, rules->pdata[i]);
}

static char *render_page(void)
{
    GString *out = g_string_new(introduction);
    append_table(out, several_sources, false);
    append_table(out, znodes_only, true);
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
    static const char sources[] = SOURCE_ROOT "/controller/check";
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

static void test_page_is_current(void **state)
{
    g_autofree char *expected = render_page(), *actual = read_file(SOURCE_ROOT, PAGE);
    if (strcmp(expected, actual) != 0)
        fail_msg(PAGE " differs from the rule tables. To regenerate it, run: " REGENERATE);
}

static void write_page(void **state)
{
    g_autofree char *page = render_page();
    assert_true(g_file_set_contents(SOURCE_ROOT "/" PAGE, page, -1, NULL));
}

int main(int argc, char **argv)
{
    struct CMUnitTest tests[] = {
            cmocka_unit_test(test_page_is_current),
            cmocka_unit_test(test_every_rule_is_collected),
    };
    if (argc > 1 && strcmp(argv[1], "--write") == 0)
        tests[0] = (struct CMUnitTest)cmocka_unit_test(write_page);
    return cmocka_run_group_tests(tests, collect_rules, free_rules);
}
