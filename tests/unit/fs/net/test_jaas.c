/* JAAS. With an argument, it also compares with what Java has read (tests/java/JaasCases.java). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>
#include "fs/net/jaas.h"
#include "tests/fixture/seed.h"

/* USER|PASSWORD, the keytab, "none", or the mistake; to be freed. */
static char *credentials(const char *text, enum jaas_form form)
{
    g_autoptr(Jaas) j = jaas_parse(text, form, "Client");
    const struct jaas_entry *e = jaas_credentials(j, "PLAIN");
    if (j->mistake || !e)
        return g_strdup(j->mistake ? j->mistake : "none");
    return jaas_is_kerberos(e) ? g_strdup(jaas_option(e, "keyTab"))
                               : g_strjoin("|", jaas_option(e, "username"), jaas_option(e, "password"), NULL);
}

static void expect(const char *const (*cases)[2], size_t n, enum jaas_form form)
{
    for (size_t i = 0; i < n; i++) {
        g_autofree char *got = credentials(cases[i][0], form);
        if (strcmp(got, cases[i][1]) != 0)
            fail_msg("%s: got %s", cases[i][0], got);
    }
}

#define NO_SEMICOLON "expected ; after the options; quote a value that has punctuation"
#define NO_FLAG "expected a login module and `required` before the options"

static void properties(void **state)
{
    static const char *const cases[][2] = {
            {"M required username='a' password='b\"c';", "a|b\"c"},
            {"M required password=\"username=x;\" username=a;", "a|username=x;"},
            {"M REQUIRED username = a /* password=old */ password = '1}{$'; // password=older", "a|1}{$"},
            {"M required username=a password=old password='\\'\\\\\\a\\344\\477\\q';", "a|'\\\a\u00e4'7q"},
            {"M required username=a password=\"${user.home}\";", "a|${user.home}"},
            {"M required username=a password=\"\";", "a|"},
            {"M required username=a;", "none"},
            /* mistakes */
            {"M required username=\"a\" password=\"b\"", NO_SEMICOLON},
            {"username=\"a\" password=\"b\";", NO_FLAG},
            {"'M required username=\"a\" password=\"b\";'", NO_FLAG},
            {"M required username=a password=b//c+d==;", NO_SEMICOLON},
            {"M required username=a,password=b;",
                    "unexpected comma; separate options with spaces, and quote a value that has punctuation"},
            {"M required username=a password=\"b;", "a closing quote is missing"},
            {"M required username=a password=;", "an option has no value"},
            {"M required username=a password=\"b\\0c\";", "a value has a NUL character"},
    };
    expect(cases, G_N_ELEMENTS(cases), JAAS_PROPERTY);
}

static void files(void **state)
{
    static const char *const cases[][2] = {
            {"Client {\n M required\n username=\"a\"\n // password=\"old\"\n password=\"b}c\";\n};", "a|b}c"},
            {"/* Client { M required username=x password=y; }; */ KafkaClient { M required username=k "
             "password=\"Client {\"; };"
             "\"Client\"{M required username=a password=b;};",
                    "a|b"},
            {"Client { M optional debug=true; N required username=a password=b; };", "a|b"},
            {"Client { a.Krb5LoginModule required keyTab=\"a${/}b${other}\"; };", "a/b${other}"},
            {"Server { M required username=a password=b; };", "none"},
            /* mistakes */
            {"Client { M required username='a'\n # password='old'\n password=b; };",
                    "line 2: unexpected #; begin a comment with //, and quote a value that has punctuation"},
            {"Server { M wrong; }; Client { M required username=a password=b; };", "line 1: " NO_FLAG},
            {"Client {\n M required\n username=a\n password \"b\";\n};",
                    "line 4: expected KEY=VALUE; quote a value that has spaces or punctuation"},
            {"Client { M required username=a password=b;", "line 1: the section is not closed: } is missing"},
            {"Client { M required username=a password=\"b; };", "line 1: a closing quote is missing"},
    };
    expect(cases, G_N_ELEMENTS(cases), JAAS_FILE);
}

static void mechanism_selects_module(void **state)
{
    static const char *const modules[][2] = {{"PLAIN", "a.PlainLoginModule"}, {"SCRAM-SHA-512", "a.ScramLoginModule"},
            {"DIGEST-MD5", "a.DigestLoginModule"}, {"GSSAPI", "a.Krb5LoginModule"}};
    const size_t n = G_N_ELEMENTS(modules);
    for (size_t first = 0; first < n; first++) {
        g_autoptr(GString) text = g_string_new("a.PlainLoginModule required user_a=b;");
        for (size_t i = first; i < first + n; i++)
            g_string_append_printf(text, "%s required wanted=%s %s;", modules[i % n][1], modules[i % n][0],
                    strcmp(modules[i % n][0], "GSSAPI") == 0 ? "" : "username=a password=b");
        g_autoptr(Jaas) j = jaas_parse(text->str, JAAS_PROPERTY, NULL);
        for (size_t i = 0; i < n; i++)
            assert_string_equal(jaas_option(jaas_credentials(j, modules[i][0]), "wanted"), modules[i][0]);
    }
}

static void digest_lines_are_no_jaas(void **state)
{
    g_autoptr(Jaas) j = jaas_parse("# Client {\ndigest anna:a{b'c=\"\n", JAAS_FILE, "Client");
    assert_false(j->found || j->sectioned);
}

#define PICK(chance, list) (list)[g_rand_int_range(chance, 0, G_N_ELEMENTS(list))]

static void any_quoted_password_comes_back(void **state)
{
    static const char *const pieces[] = {"a", "7", " ", ";", "}", "{", "=", "//", "/*", "*/", "#", "\"", "'", "\\", ",",
            "\u00e4", "password=", "Client {"};
    static const char *const gaps[] = {" ", "\t", "\r\n", " /* password=\"x\"; } */ ", " // password='y\n"};
    g_autoptr(GRand) chance = g_rand_new_with_seed(test_seed());
    for (int i = 0; i < 5000; i++) {
        bool file = g_rand_boolean(chance);
        char quote = g_rand_boolean(chance) ? '"' : '\'';
        g_autoptr(GString) want = g_string_new("a|"), text = g_string_new(file ? "Client {" : "");
        g_string_append_printf(
                text, "M required%susername=a%spassword=%c", PICK(chance, gaps), PICK(chance, gaps), quote);
        for (int n = g_rand_int_range(chance, 0, 8); n > 0; n--) {
            const char *piece = PICK(chance, pieces);
            g_string_append(want, piece);
            g_string_append_printf(text, "%s%s", *piece == quote || *piece == '\\' ? "\\" : "", piece);
        }
        g_string_append_printf(text, "%c%s;%s", quote, PICK(chance, gaps), file ? "};" : "");
        g_autofree char *got = credentials(text->str, file ? JAAS_FILE : JAAS_PROPERTY);
        if (strcmp(got, want->str) != 0)
            fail_msg("%s: got %s", text->str, got);
    }
}

static gboolean add_option(void *key, void *value, void *out)
{
    g_string_append_printf(out, "%s=%s\n", (const char *)key, (const char *)value);
    return FALSE;
}

/* Each line: `file` or `property`, the text, and its entries; the last two are percent-encoded. */
static void as_java_reads(void **state)
{
    g_autofree char *all = NULL;
    assert_true(g_file_get_contents(*state, &all, NULL, NULL));
    char *rest = all;
    int n = 0;
    for (const char *line; (line = strsep(&rest, "\n")) && *line; n++) {
        g_auto(GStrv) words = g_strsplit(line, " ", 3);
        g_autofree char *text = g_uri_unescape_string(words[1], NULL), *want = g_uri_unescape_string(words[2], NULL);
        g_autoptr(Jaas) j = jaas_parse(text, strcmp(words[0], "file") == 0 ? JAAS_FILE : JAAS_PROPERTY, "Client");
        g_autoptr(GString) got = g_string_new(j->mistake ? j->mistake : "");
        for (guint i = 0; i < j->entries->len; i++) {
            const struct jaas_entry *e = j->entries->pdata[i];
            g_string_append_printf(got, "%s\n", e->module);
            g_tree_foreach(e->options, add_option, got);
        }
        if (strcmp(got->str, want) != 0)
            fail_msg("%s\nJava:\n%s\nkafkafs:\n%s", text, want, got->str);
    }
    printf("# %d texts compared\n", n);
    assert_true(n > 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(properties), cmocka_unit_test(files),
            cmocka_unit_test(mechanism_selects_module), cmocka_unit_test(digest_lines_are_no_jaas),
            cmocka_unit_test(any_quoted_password_comes_back)};
    const struct CMUnitTest comparison[] = {cmocka_unit_test_prestate(as_java_reads, argv[1])};
    return argc > 1 ? cmocka_run_group_tests(comparison, NULL, NULL) : cmocka_run_group_tests(tests, NULL, NULL);
}
