/* Kafka's names as znode names: each has one node, and gets its name back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "controller/config/node_name.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static const struct dialect escaped = {.escaped_names = true}, zookeeper = {0};

/* Frees `got`. */
static void is(char *got, const char *want)
{
    assert_string_equal(got ? got : "(null)", want ? want : "(null)");
    g_free(got);
}

static void test_forms(void **state)
{
    static const struct {
        const char *name, *resource, *quota;
    } forms[] = {
            {"a b+*", "a b+*", "a%20b%2B%2A"},
            {"%", "%", "%25"},
            {"a%20b", "a%20b", "a%2520b"},
            {"a%2fb", "a%2fb", "a%252fb"},
            {"a/b", "a%2Fb", "a%2Fb"},
            {"a%2Fb", "a%252Fb", "a%252Fb"},
            {".", "%2E", "%2E"},
            {"..", "%2E%2E", "%2E%2E"},
            {"...", "...", "..."},
            {"", "%(empty)", "%"},
            {"x" TEXT_NUL "\n", "x%00%0A", "x%00%0A"},
            {"<default>", "<default>", "%3Cdefault%3E"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(forms); i++) {
        is(resource_node_name(forms[i].name), forms[i].resource);
        is(resource_real_name(&escaped, forms[i].resource), forms[i].name);
        is(resource_real_name(&zookeeper, forms[i].resource), forms[i].resource);
        is(quota_node_name(forms[i].name), forms[i].quota);
        is(quota_real_name(forms[i].quota), forms[i].name);
    }
    is(quota_real_name("<default>"), NULL);
    is(quota_real_name("%FFx"), "\uFFFDx");
}

static void test_typed_names(void **state)
{
    is(quota_typed_node(&zookeeper, "a+b%40c"), "a%2Bb%40c");
    is(quota_typed_node(&zookeeper, "%"), "%25");
    is(quota_typed_node(&escaped, "%"), "%");
    is(resource_meant_node("a%2fb+"), "a%2Fb%2B");
    is(resource_meant_node("a%2Fb"), NULL);
    is(resource_meant_node("a%20b"), NULL);
}

static void test_one_to_one(void **state)
{
    static const char *const parts[] = {"", "%", "25", "2F", "2E", "00", "C0%80", "(empty)", ".", "/", "+", TEXT_NUL};
    enum { N = G_N_ELEMENTS(parts) };
    for (int code = 0; code < N * N * N * N; code++) {
        g_autofree char *name = g_strconcat(
                parts[code % N], parts[code / N % N], parts[code / N / N % N], parts[code / N / N / N], NULL);
        g_autofree char *resource = resource_node_name(name), *quota = quota_node_name(name);
        assert_true(path_valid_name(resource) && path_valid_name(quota));
        is(resource_real_name(&escaped, resource), name);
        is(quota_real_name(quota), name);
        is(quota_typed_node(&escaped, quota), quota);
        if (path_valid_name(name)) { /* no second file leads to a resource */
            g_autofree char *real = resource_real_name(&escaped, name);
            is(resource_node_name(real), name);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_forms),
            cmocka_unit_test(test_typed_names),
            cmocka_unit_test(test_one_to_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
