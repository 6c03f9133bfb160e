#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <string.h>
#include "tests/fixture/provider_host.h"

static int resolve(const char *more, const char *value, char **ret, char **ret_why)
{
    g_autoptr(GHashTable) settings = properties_new();
    g_autoptr(GHashTable) unresolved = properties_new();
    g_autofree char *text = g_strconcat(FAKE_PROVIDERS, more, NULL);
    assert_int_equal(properties_parse(text, strlen(text), settings, NULL), 0);
    g_hash_table_insert(settings, g_strdup("key"), g_strdup(value));
    int rc = config_providers_resolve(settings, &fake_host, unresolved, ret_why);
    *ret = g_strdup(g_hash_table_lookup(settings, "key"));
    if (rc == 0)
        *ret_why = g_strdup(g_hash_table_lookup(unresolved, "key"));
    return rc;
}

static void examples(void **state)
{
    static const struct {
        const char *more, *value, *resolved, *why; /* `resolved` NULL: unchanged */
    } cases[] = {
            {"", "${env:HOME}/a,${env::HOME}/b", "/home/anna/a,/home/anna/b", NULL},
            {"", "${file:/secrets/all:password}", "sesame", NULL},
            {"", "${file:/secrets/all:a:b}", "colon", NULL},
            {"", "${dir:/secrets:one}", "one\n", NULL},
            {"", "${env:NESTED}", "${env:HOME}", NULL},
            {"", "${HOME} $ {env:HOME} ${pass:word} ${} ${env:HOME", NULL, NULL},
            {"", "${env:NONE}${env:HOME}", "${env:NONE}/home/anna", "${env:NONE}: the environment variable is not set"},
            {"", "${env:/a:HOME}", NULL, "takes no path"},
            {"", "${file:/secrets/all:none}", NULL, "the file has no such key"},
            {"", "${file:/none:a}", NULL, "/none: missing"},
            {"", "${file:password}", NULL, "expected ${PROVIDER:PATH:KEY}"},
            {"", "${dir:/:secrets/one}", NULL, "the name of a file in that directory"},
            {"config.providers=file", "${env:HOME}", NULL, "config.providers does not list"},
            {"config.providers=file, env", "${env:HOME}", NULL, "config.providers does not list"},
            {"config.providers=vault", "${vault:a:b}", NULL, "config.providers.vault.class is not set"},
            {"config.providers.env.class=org.example.Vault", "${env:HOME}", NULL, "org.example.Vault is not one of"},
            {"config.providers.env.param.allowlist.pattern=H.*", "${env:HOME}", "/home/anna", NULL},
            {"config.providers.env.param.allowlist.pattern=HOM", "${env:HOME}", NULL, "allowlist.pattern"},
            {"config.providers.dir.param.allowed.paths=/a, /secrets/", "${dir:/secrets:one}", "one\n", NULL},
            {"config.providers.dir.param.allowed.paths=/secret", "${dir:/secrets:one}", NULL, "allowed.paths"},
            {"config.providers.dir.param.allowed.paths=/a", "${dir:/a/../secrets:one}", NULL, "allowed.paths"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *value = NULL, *why = NULL;
        assert_int_equal(resolve(cases[i].more, cases[i].value, &value, &why), 0);
        assert_string_equal(value, cases[i].resolved ? cases[i].resolved : cases[i].value);
        if (cases[i].why ? !why || !strstr(why, cases[i].why) : why != NULL)
            fail_msg("%s: %s", cases[i].value, why ? why : "no reason");
    }
}

static void each_variable_is_replaced_once(void **state)
{
    static const char *const pieces[][2] = {{"${env:HOME}", "/home/anna"}, {"${env:NESTED}", "${env:HOME}"},
            {"${file:/secrets/all:password}", "sesame"}, {"${a}", "${a}"}, {"}", "}"}, {":", ":"}, {"$", "$"}};
    for (guint32 seed = 0; seed < 500; seed++) {
        g_autoptr(GRand) rand = g_rand_new_with_seed(seed);
        g_autoptr(GString) text = g_string_new(NULL);
        g_autoptr(GString) expected = g_string_new(NULL);
        for (int n = g_rand_int_range(rand, 0, 12); n > 0; n--) {
            const char *const *piece = pieces[g_rand_int_range(rand, 0, G_N_ELEMENTS(pieces))];
            g_string_append(text, piece[0]);
            g_string_append(expected, piece[1]);
        }
        g_autofree char *value = NULL, *why = NULL;
        assert_int_equal(resolve("", text->str, &value, &why), 0);
        assert_string_equal(value, expected->str);
        assert_null(why);
    }
}

static void expansion_has_a_limit(void **state)
{
    g_autoptr(GString) text = g_string_new(NULL);
    g_autofree char *value = NULL, *why = NULL;
    for (int i = 0; i < 17; i++)
        g_string_append(text, "${dir:/secrets:mebibyte}");
    assert_int_equal(resolve("", text->str, &value, &why), -EFBIG);
    assert_non_null(strstr(why, "limit of 16 MiB"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(examples),
            cmocka_unit_test(each_variable_is_replaced_once),
            cmocka_unit_test(expansion_has_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
