#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include "fs/net/socks.h"

enum { ROUNDS = 20000, STREAM_LEN = SOCKS_MAX_REPLY + 40 };

static GRand *seeded(void)
{
    const char *seed = g_getenv("SEED");
    return g_rand_new_with_seed(seed ? (guint32)g_ascii_strtoull(seed, NULL, 10) : 1);
}

/* Reads as a stream does, in pieces of any size. Each call gets an exact copy, so a sanitizer sees a read beyond it.
 * Returns the length of the reply, or -errno. */
static int take(GRand *random, enum socks_reply kind, const uint8_t *stream)
{
    for (size_t len = 0;;) {
        g_autofree char *why = NULL;
        g_autofree uint8_t *copy = g_memdup2(stream, len);
        int missing = socks_read_reply(kind, copy, len, &why);
        assert_true((missing < 0) == (why != NULL));
        if (missing <= 0)
            return missing == 0 ? (int)len : missing;
        assert_true(len + (size_t)missing <= SOCKS_MAX_REPLY);
        len += (size_t)g_rand_int_range(random, 1, missing + 1);
    }
}

static void fill(GRand *random, uint8_t *stream)
{
    for (size_t i = 0; i < STREAM_LEN; i++)
        stream[i] = (uint8_t)g_rand_int(random);
}

static void a_reply_is_taken_whole_and_without_the_bytes_behind_it(void **state)
{
    g_autoptr(GRand) random = seeded();
    uint8_t stream[STREAM_LEN];
    for (int round = 0; round < ROUNDS; round++) {
        fill(random, stream);
        const int forms[][2] = {{1, 10}, {4, 22}, {3, 7 + stream[4]}};
        const int *form = forms[round % 3];
        stream[0] = 5;
        stream[1] = 0;
        stream[3] = (uint8_t)form[0];
        assert_int_equal(take(random, SOCKS_CONNECT_REPLY, stream), form[1]);
        assert_int_equal(take(random, SOCKS_METHOD_REPLY, stream), 2);
    }
}

static void only_a_reply_that_says_yes_is_accepted(void **state)
{
    g_autoptr(GRand) random = seeded();
    uint8_t stream[STREAM_LEN];
    int accepted = 0;
    for (int round = 0; round < ROUNDS; round++) {
        fill(random, stream);
        stream[0] = g_rand_boolean(random) ? 5 : stream[0];
        stream[1] = g_rand_boolean(random) ? 0 : stream[1];
        stream[3] %= 6;
        bool says_yes = stream[0] == 5 && stream[1] == 0;
        bool has_address = stream[3] == 1 || stream[3] == 3 || stream[3] == 4;
        assert_int_equal(take(random, SOCKS_METHOD_REPLY, stream) > 0, says_yes);
        assert_int_equal(take(random, SOCKS_CONNECT_REPLY, stream) > 0, says_yes && has_address);
        accepted += says_yes && has_address;
    }
    assert_in_range(accepted, ROUNDS / 20, ROUNDS / 2);
}

static void expect_request(const char *host, const char *bytes, size_t len)
{
    g_autoptr(GByteArray) out = g_byte_array_new();
    assert_int_equal(socks_write_connect(out, host, 9092, NULL), 0);
    assert_int_equal(out->len, len);
    assert_memory_equal(out->data, bytes, len);
}

static void requests_have_the_form_of_their_address(void **state)
{
    expect_request("10.0.0.1", "\5\1\0\1\12\0\0\1\x23\x84", 10);
    expect_request("k1", "\5\1\0\3\2k1\x23\x84", 9);
    expect_request("::1", "\5\1\0\4\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\x23\x84", 22);
    g_autoptr(GByteArray) out = g_byte_array_new();
    g_autofree char *too_long = g_strnfill(256, 'a'), *why = NULL;
    assert_int_equal(socks_write_connect(out, too_long, 1, &why), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(a_reply_is_taken_whole_and_without_the_bytes_behind_it),
            cmocka_unit_test(only_a_reply_that_says_yes_is_accepted),
            cmocka_unit_test(requests_have_the_form_of_their_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
