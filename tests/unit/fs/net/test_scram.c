/* SCRAM against the example of RFC 7677, and against servers that are wrong. tests/live has a real broker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <errno.h>
#include <string.h>
#include "fs/net/scram.h"
#include "tests/fixture/seed.h"

#define NONCE "rOprNGfwEbeRWgbNEkqO"
#define BOTH_NONCES NONCE "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define CHALLENGE "r=" BOTH_NONCES ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"
#define SIGNATURE "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="

/* The client's last message if it accepts both of the server's, else why it does not; to be freed. */
static char *talk(const char *challenge, const char *signature)
{
    g_autofree char *first = NULL, *last = NULL, *more = NULL;
    char *why = NULL;
    struct scram *s = scram_begin("SCRAM-SHA-256", "user", "pencil", false, NONCE, &first);
    int rc = scram_next(s, challenge, &last, &why);
    if (rc == 0)
        rc = scram_next(s, signature, &more, &why);
    scram_free(s);
    assert_null(more);
    assert_int_equal(rc, why ? -EACCES : 0);
    return why ? why : g_steal_pointer(&last);
}

static void conversations(void **state)
{
    static const char *const cases[][3] = {
            {CHALLENGE, SIGNATURE, "c=biws,r=" BOTH_NONCES ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="},
            {CHALLENGE, "", "has not proved"},
            {CHALLENGE, "e=invalid-proof", "the server sent the SCRAM error invalid-proof"},
            {"e=unknown-user\n", SIGNATURE, "the server sent the SCRAM error unknown-user?"},
            {"", SIGNATURE, "malformed"},
            {"m=x," CHALLENGE, SIGNATURE, "malformed"},
            {"r=" NONCE ",s=AA==,i=0", SIGNATURE, "malformed"},
            {"r=other,s=AA==,i=1", SIGNATURE, "the wrong nonce"},
            {"r=" NONCE ",s=AA==,i=4000000000", SIGNATURE, "the limit is 1000000"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *result = talk(cases[i][0], cases[i][1]);
        if (!strstr(result, cases[i][2]))
            fail_msg("case %zu: %s", i, result);
    }
}

static void first_message(void **state)
{
    g_autofree char *first = NULL;
    scram_free(scram_begin("SCRAM-SHA-512", "CN=anna,O=x", "", true, "n", &first));
    assert_string_equal(first, "n,,n=CN=3Danna=2CO=3Dx,r=n,tokenauth=true");
}

static void any_changed_byte_is_refused(void **state)
{
    g_autoptr(GRand) chance = g_rand_new_with_seed(test_seed());
    for (int i = 0; i < 100; i++) {
        g_autofree char *challenge = g_strdup(CHALLENGE), *signature = g_strdup(SIGNATURE);
        char *text = g_rand_boolean(chance) ? challenge : signature;
        char *c = text + g_rand_int_range(chance, 0, (int)strlen(text));
        *c = (char)(*c ^ g_rand_int_range(chance, 1, 128));
        g_autofree char *result = talk(challenge, signature);
        assert_false(g_str_has_prefix(result, "c="));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(conversations), cmocka_unit_test(first_message),
            cmocka_unit_test(any_changed_byte_is_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
