/* Names of users and clients that probably match nobody. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "controller/config/likely_name.h"

static void test_subjects(void **state)
{
    static const char *const cases[][2] = {{"CN=app, OU=x", "CN=app,OU=x"},
            {"CN=a b,OU=x,  O=y z", "CN=a b,OU=x,O=y z"}, {"CN = app, OU = x", "CN=app,OU=x"},
            {"CN=a, 1.2.840.113549.1.9.1=#16", "CN=a,1.2.840.113549.1.9.1=#16"},
            {"O=Acme\\, Inc., C=US", "O=Acme\\, Inc.,C=US"}, {"O=\"a, b=c\", C=US", "O=\"a, b=c\",C=US"},
            {"CN=a\\\\, OU=x", "CN=a\\\\,OU=x"}, {"CN=\xff, OU=x", "CN=\xff,OU=x"}, {"CN=a b,OU=x", NULL},
            {"O=Acme\\, Inc.", NULL}, {"O=a\\, b=c", NULL}, {"O=\"a, b=c\"", NULL}, {"O=\"a\\\", b=c\"", NULL},
            {"CN=\\ a", NULL}, {"Doe, John", NULL}, {"Doe, a=b", NULL}, {"CN=Doe, John", NULL}, {"", NULL}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *subject = likely_subject(cases[i][0]);
        if (g_strcmp0(subject, cases[i][1]) != 0)
            fail_msg("%s: %s", cases[i][0], subject ? subject : "no correction");
    }
}

static void test_likely_paths(void **state)
{
    static const char *const cases[][2] = {{"users/User%3Aapp", "config/users/app"},
            {"users/user%3Aa%40b", "config/users/a%40b"}, {"users/User%3Aknown", "config/users/known/.data"},
            {"users/%2A", "'config/users/<default>'"}, {"users/default", "'config/users/<default>'"},
            {"users/User%3A%2A", "'config/users/<default>'"}, {"users/%3Cdefault%3E", "'config/users/<default>'"},
            {"users/User%3ACN%3Da%2C%20O%3Db", "config/users/CN%3Da%2CO%3Db"},
            {"users/User%3Aknown/clients/c", "config/users/known/clients/c"},
            {"users/User%3Aa/clients/%2A", "'config/users/a/clients/<default>'"},
            {"users/users/clients/default", "'config/users/users/clients/<default>'"},
            {"clients/default", "'config/clients/<default>'"}, {"users/app", NULL}, {"users/<default>", NULL},
            {"users/User%3A", NULL}, {"users/app%2A", NULL}, {"users/defaults/clients/<default>", NULL},
            {"clients/User%3Aapp", NULL}, {"users/a/clients/CN%3Da%2C%20O%3Db", NULL}, {"users/%", NULL}};
    struct mirror *m = mirror_new(NULL, NULL);
    for (const char *const *path = (const char *[]){"/config", "/config/users", "/config/users/known", NULL}; *path;
            path++)
        mirror_load(m, *path, NULL, &(struct zstat){0});
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *path = g_strconcat("/config/", cases[i][0], NULL);
        g_autofree char *warning = likely_name_warning(m, path, /* as_file= */ true);
        g_autofree char *end = g_strconcat(": use ", cases[i][1], NULL);
        if (cases[i][1] ? !warning || !g_str_has_suffix(warning, end) : warning != NULL)
            fail_msg("%s: %s", path, warning ? warning : "no warning");
    }
    mirror_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_subjects), cmocka_unit_test(test_likely_paths)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
