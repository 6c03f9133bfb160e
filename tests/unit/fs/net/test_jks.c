/*
 * The argument is store.jks, written by `keytool -storetype JKS -storepass store-secret` with:
 *
 *     -genkeypair -keyalg EC -alias ca -dname CN=ca -ext bc:c -keypass ca-secret
 *     -genkeypair -keyalg EC -alias anna -dname CN=anna -signer ca -keypass schlüssel
 *     -importcert -alias trusted
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <glib.h>
#include "fs/net/keys.h"

static char *store;
static gsize store_len;

static void passwords_select_what_is_read(void **state)
{
    static const struct {
        struct keys asked;
        enum keys_result result;
        int certs;
    } cases[] = {
            {{.password = "store-secret"}, KEYS_OK, 3},
            {{.password = NULL}, KEYS_OK, 3},
            {{.password = "wrong"}, KEYS_WRONG_PASSWORD, 0},
            {{.identity = true, .password = "store-secret", .key_password = "schlüssel"}, KEYS_OK, 2},
            {{.identity = true, .key_password = "schl\xFCssel"}, KEYS_OK, 2},
            {{.identity = true, .key_password = "ca-secret"}, KEYS_OK, 1},
            {{.identity = true, .password = "store-secret", .key_password = "wrong"}, KEYS_WRONG_KEY_PASSWORD, 0},
            {{.identity = true, .password = "wrong", .key_password = "wrong"}, KEYS_WRONG_PASSWORD, 0},
            {{.identity = true}, KEYS_WRONG_KEY_PASSWORD, 0},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct keys k = cases[i].asked;
        assert_int_equal(keys_read(&k, store, store_len), cases[i].result);
        if (cases[i].result == KEYS_OK) {
            assert_int_equal(sk_X509_num(k.certs), cases[i].certs);
            assert_true(k.identity ? X509_check_private_key(sk_X509_value(k.certs, 0), k.keys->pdata[0])
                                   : k.keys->len == 0);
        }
        keys_clear(&k);
    }
}

/* Each copy has its exact size, so that the address sanitizer sees a read past its end. */
static void a_damaged_store_is_never_accepted(void **state)
{
    guint32 seed = g_getenv("SEED") ? (guint32)strtoul(g_getenv("SEED"), NULL, 10) : 1;
    g_autoptr(GRand) random = g_rand_new_with_seed(seed);
    for (int round = 0; round < (g_strcmp0(g_getenv("LONG"), "1") == 0 ? 20000 : 400); round++) {
        size_t at = (size_t)g_rand_int_range(random, 1, (int)store_len), len = round % 4 ? store_len : at;
        g_autofree char *copy = g_malloc(len);
        memcpy(copy, store, len);
        if (at < len)
            copy[at] ^= (char)g_rand_int_range(random, 1, 256);
        struct keys k = {.identity = g_rand_boolean(random), .password = "store-secret", .key_password = "schlüssel"};
        if (keys_read(&k, copy, len) == KEYS_OK)
            fail_msg("seed %u, round %d", seed, round);
        keys_clear(&k);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(passwords_select_what_is_read),
            cmocka_unit_test(a_damaged_store_is_never_accepted),
    };
    if (argc != 2 || !g_file_get_contents(argv[1], &store, &store_len, NULL))
        return 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
