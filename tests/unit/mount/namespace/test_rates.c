/* Whole quotas that are written as Kafka prints them. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/mount/namespace/config_text.h"
#include "tests/fixture/config_write.h"
#include "tests/fixture/dialects.h"

#define CLIENT "/config/clients/c"
#define IP "/config/ips/10.0.0.1"

/* Returns the value that is stored after the line is appended, or else the reason. */
static char *append(const char *path, const char *stored, const char *key, const char *value)
{
    g_autofree char *line = g_strdup_printf("%s=%s\n", key, value);
    g_autoptr(Bytes) text = bytes_from_string(line), old = stored ? bytes_from_string(stored) : NULL, data = NULL;
    char *why = NULL;
    if (config_write(REQ_APPEND, path, old, text, &data, &why) != 0)
        return why;
    g_autoptr(GHashTable) pairs = config_pairs(data);
    return g_strdup(g_hash_table_lookup(pairs, key));
}

static void test_digits_are_stored(void **state)
{
    static const char *const cases[][4] = {{CLIENT, "producer_byte_rate", "1.048576E7", "10485760"},
            {CLIENT, "producer_byte_rate", "1024.0", "1024"}, {CLIENT, "producer_byte_rate", "1e6", "1000000"},
            {CLIENT, "consumer_byte_rate", "1.073741824e+10", "10737418240"},
            {CLIENT, "consumer_byte_rate", "9.0E18", "9000000000000000000"},
            {"/config/users/u", "producer_byte_rate", "1.0E7", "10000000"},
            {"/config/users/u/clients/c", "producer_byte_rate", "1.0E7", "10000000"},
            {CLIENT, "producer_byte_rate", "1024.0000001", "1024"},
            {CLIENT, "producer_byte_rate", "1023.9999999", "1024"},
            {CLIENT, "producer_byte_rate", "1.04857600000001E7", "10485760"},
            {IP, "connection_creation_rate", "10.0000001", "10"}, {IP, "connection_creation_rate", "10.0", "10"},
            {CLIENT, "request_percentage", "50.0", "50.0"}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *stored = append(cases[i][0], NULL, cases[i][1], cases[i][2]);
        assert_string_equal(stored, cases[i][3]);
        /* A write can end anywhere in the line. */
        g_autofree char *line = g_strdup_printf("%s=%s\n", cases[i][1], cases[i][2]);
        for (size_t n = 0; n <= strlen(line); n++) {
            g_autoptr(GHashTable) keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
            g_autofree char *why = NULL;
            if (config_text_check_lines(&kafka3, cases[i][0], NULL, false, line, n, keys, /* ended= */ false, &why) !=
                    0)
                fail_msg("%.*s: %s", (int)n, line, why);
        }
    }
}

static void assert_refused(const char *path, const char *key, const char *value)
{
    g_autofree char *why = append(path, NULL, key, value);
    g_autofree char *expected = g_strdup_printf("Invalid value %s for configuration %s: Not a number", value, key);
    if (!strstr(why, expected))
        fail_msg("%s=%s: %s", key, value, why);
}

static void test_other_numbers_are_refused(void **state)
{
    static const char *const values[] = {"1.5", "1.0485765E6", "1.0E-1", "1.000", "1024.", "1.0E", "NaN", "Infinity",
            "0x1p10", "0x10", "1.0E7d", "1.0E19", "9.223372036854776E18", "1.0E400", "1,0E7", "1024.000002",
            "1023.999998", "0.0000001"};
    for (size_t i = 0; i < G_N_ELEMENTS(values); i++)
        assert_refused(CLIENT, "producer_byte_rate", values[i]);
    assert_refused(IP, "connection_creation_rate", "3.0E9");
    assert_refused("/config/topics/t", "retention.ms", "1.0E7");
    assert_refused("/config/brokers/1", "leader.replication.throttled.rate", "1.0E7");
}

/* Brokers cannot read the stored value, so it must not stay as an unchanged one. */
static void test_a_stored_double_is_replaced(void **state)
{
    g_autofree char *stored = append(
            CLIENT, "{\"version\":1,\"config\":{\"producer_byte_rate\":\"1.0E9\"}}", "producer_byte_rate", "1.0E9");
    assert_string_equal(stored, "1000000000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_digits_are_stored),
            cmocka_unit_test(test_other_numbers_are_refused), cmocka_unit_test(test_a_stored_double_is_replaced)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
