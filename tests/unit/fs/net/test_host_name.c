#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <glib.h>
#include <openssl/x509v3.h>
#include "fs/net/host_name.h"

static void names_for_sni(void **state)
{
    g_autofree char *longest = g_strnfill(63, 'a'), *too_long = g_strnfill(64, 'a');
    const char *const good[] = {"kafka", "B-1.kafka.svc", "1a.b", longest};
    const char *const bad[] = {"", "my_kafka", "kafka.", "a..b", "-a.b", "a-.b", "b\xC3\xBC.c", too_long};
    for (size_t i = 0; i < G_N_ELEMENTS(good); i++)
        assert_true(host_name_is_standard(good[i]));
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++)
        assert_false(host_name_is_standard(bad[i]));
}

static void wildcards(void **state)
{
    static const char *const good[][2] = {
            {"b1.kafka", "*.kafka"}, {"B1.Kafka", "b*.KAFKA"}, {"a.b.kafka", "*.*.kafka"}, {"kafka", "kafka"}};
    static const char *const bad[][2] = {{"a.b.kafka", "*.kafka"}, {"kafka", "*.kafka"}, {".kafka", "*.kafka"},
            {"kafka", "*"}, {"b1.kafka", "*.*"}, {"b1.kafka", "b1.k*"}, {"b1.kafka", "b?.kafka"},
            {"c1.kafka", "b*.kafka"}, {"b1.kafka.evil", "*.kafka"}, {"b1.kafka", ""}, {"", ""}};
    for (size_t i = 0; i < G_N_ELEMENTS(good); i++)
        assert_true(host_name_matches(good[i][0], good[i][1]));
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++)
        if (host_name_matches(bad[i][0], bad[i][1]))
            fail_msg("%s matches %s", bad[i][0], bad[i][1]);
}

static bool names_b1(const char *common_name, int len, const char *alternatives)
{
    X509 *cert = X509_new();
    assert_true(X509_NAME_add_entry_by_txt(
            X509_get_subject_name(cert), "CN", MBSTRING_ASC, (const unsigned char *)common_name, len, -1, 0));
    if (alternatives) {
        X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, alternatives);
        assert_true(X509_add_ext(cert, extension, -1));
        X509_EXTENSION_free(extension);
    }
    bool found = host_name_is_in("b1.kafka", cert);
    X509_free(cert);
    return found;
}

static void the_common_name_counts_only_without_dns_names(void **state)
{
    assert_true(names_b1("*.kafka", -1, NULL));
    assert_true(names_b1("*.kafka", -1, "IP:127.0.0.1"));
    assert_true(names_b1("other", -1, "DNS:other,DNS:*.kafka"));
    assert_false(names_b1("*.kafka", -1, "DNS:other"));
    assert_false(names_b1("other", -1, "URI:*.kafka"));
    assert_false(names_b1("*.kafka\0.evil", 13, NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names_for_sni), cmocka_unit_test(wildcards),
            cmocka_unit_test(the_common_name_counts_only_without_dns_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
