#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include "fs/net/detour.h"

static void expect_way(const struct detour *d, const char *host, const char *port, const char *way)
{
    g_autofree char *words = detour_describe(d, host, port), *text = g_strconcat(host, ":", port, words, NULL);
    assert_string_equal(text, way);
}

static void the_first_rule_that_matches_applies_once(void **state)
{
    static const char *const rules[] = {":::", "k1:9092:k2:1", "K2::[::1]:", ":09093::2", "[fe80::1]:::3"};
    struct detour d = {0};
    for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
        assert_int_equal(detour_add_rule(&d, rules[i], NULL), 0);
    expect_way(&d, "k1", "9092", "k1:9092 at k2:1");
    expect_way(&d, "k2", "9093", "k2:9093 at ::1:9093");
    expect_way(&d, "k1", "9093", "k1:9093 at k1:2");
    expect_way(&d, "fe80::1", "5", "fe80::1:5 at fe80::1:3");
    expect_way(&d, "k10", "9092", "k10:9092");
    expect_way(NULL, "k1", "9092", "k1:9092");
    detour_clear(&d);
}

static void bad_rules_are_refused(void **state)
{
    static const char *const bad[] = {"", "k1", "k1:9092", "k1:9092:k2", "k1:9092:k2:1:", "k1:0:k2:1", "k1:1:k2:65536",
            "k1:x:k2:1", "::1:1:k2:1", "[::1:1:k2:1", "[k1]:1:k2:1", "k 1:1:k2:1", "k1:1:k2:1,k3:1:k2:2", "k1:-1:k2:1"};
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        struct detour d = {0};
        g_autofree char *why = NULL;
        assert_int_equal(detour_add_rule(&d, bad[i], &why), -EINVAL);
        assert_non_null(strstr(why, "expected HOST:PORT:HOST2:PORT2"));
        assert_null(d.rules);
    }
}

static void proxies(void **state)
{
    struct detour d = {0};
    assert_int_equal(detour_set_proxy(&d, "SOCKS5H://bastion", NULL), 0);
    assert_true(d.proxy_resolves);
    expect_way(&d, "k1", "1", "k1:1 through the proxy bastion:1080");
    assert_int_equal(detour_set_proxy(&d, "socks5://[::1]:9/", NULL), 0);
    assert_false(d.proxy_resolves);

    static const char *const bad[] = {"", "localhost:1080", "http://h:1", "socks4://h:1", "socks5h://", "socks5h://:1",
            "socks5h://h:", "socks5h://h:0", "socks5h://h:65536", "socks5h://h:1/x", "socks5h://::1:1",
            "socks5h://[::1", "socks5h://anna:secret@h:1"};
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        g_autofree char *why = NULL;
        assert_int_equal(detour_set_proxy(&d, bad[i], &why), -EINVAL);
        assert_null(strstr(why, "secret"));
    }
    expect_way(&d, "k1", "1", "k1:1 through the proxy ::1:9");
    detour_clear(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(the_first_rule_that_matches_applies_once),
            cmocka_unit_test(bad_rules_are_refused),
            cmocka_unit_test(proxies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
