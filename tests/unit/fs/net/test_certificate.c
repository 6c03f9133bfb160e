/* When a certificate counts as expiring. tests/e2e/diagnosis/status_certificates.bats has the handshakes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "fs/net/certificate.h"

#define DAY INT64_C(86400000)

static void both_limits_must_be_passed(void **state)
{
    static const struct {
        int64_t lifetime, left;
        bool expiring;
    } cases[] = {{3650 * DAY, 30 * DAY, false}, {3650 * DAY, 30 * DAY - 1, true}, {90 * DAY, 9 * DAY, false},
            {90 * DAY, 9 * DAY - 1, true}, {DAY, DAY, false}, {DAY, 2 * DAY, false}, {DAY, 0, true},
            {DAY, -400 * DAY, true}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        const struct certificate c = {"CN=a", 20000 * DAY, 20000 * DAY + cases[i].lifetime};
        if (certificate_is_expiring(&c, c.not_after_ms - cases[i].left) != cases[i].expiring)
            fail_msg("case %zu", i);
    }
}

static void a_fresh_certificate_does_not_hide_its_ca(void **state)
{
    const struct certificate chain[] = {{"fresh", 1000 * DAY, 1001 * DAY}, {"later", 0, 1020 * DAY},
            {"first", 0, 1010 * DAY}, {"last", 0, 1025 * DAY}, {"", 0, 0}};
    struct certificate c = certificate_first_expiring(chain, G_N_ELEMENTS(chain), 1000 * DAY);
    assert_string_equal(c.name, "first");
    c = certificate_first_expiring(chain, 1, 1000 * DAY);
    assert_string_equal(c.name, "");
}

static void dates_and_odd_subjects(void **state)
{
    X509 *cert = X509_new();
    ASN1_TIME_set_string(X509_getm_notBefore(cert), "700102000000Z");
    ASN1_TIME_set_string(X509_getm_notAfter(cert), "99991231235959Z");
    struct certificate c = certificate_read(cert);
    assert_int_equal(c.not_before_ms, DAY);
    assert_int_equal(c.not_after_ms, INT64_C(253402300799000));
    assert_string_equal(c.name, "no subject");

    for (int i = 0; i < 30; i++)
        X509_NAME_add_entry_by_txt(
                X509_get_subject_name(cert), "O", MBSTRING_UTF8, (const unsigned char *)"€€\n", -1, -1, 0);
    c = certificate_read(cert);
    assert_true(g_str_has_prefix(c.name, "O=€€\\0A,"));
    assert_true(g_str_has_suffix(c.name, ",O="));
    X509_free(cert);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(both_limits_must_be_passed),
            cmocka_unit_test(a_fresh_certificate_does_not_hide_its_ca), cmocka_unit_test(dates_and_odd_subjects)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
