/* What clients choose freely: the ids of groups and the bytes of assignments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <limits.h>
#include <string.h>
#include "controller/admin/readers/probe_ids.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static GRand *dice;

static int32_t below(guint n)
{
    return g_rand_int_range(dice, 0, (int32_t)n);
}

static void write_assignment(struct arena *memory, GByteArray *out, group_partitions *written)
{
    static const char *const topics[] = {"a", "orders", "x.y-1", ""};
    int32_t n_topics = below(4);
    wire_write_int(out, below(6), 2);
    wire_write_int(out, n_topics, 4);
    while (n_topics-- > 0) {
        const char *topic = topics[below(G_N_ELEMENTS(topics))];
        int32_t n = below(5);
        wire_write_int(out, (int64_t)strlen(topic), 2);
        g_byte_array_append(out, (const uint8_t *)topic, (guint)strlen(topic));
        wire_write_int(out, n, 4);
        while (n-- > 0)
            wire_write_int(out, group_partitions_add(memory, written, topic, below(INT32_MAX))->partition, 4);
    }
}

/* From an exact copy, so that the sanitizer sees a read past the end. */
static bool parse(struct arena *memory, const GByteArray *bytes, guint len, group_partitions *ret)
{
    g_autofree void *copy = g_memdup2(bytes->data, len);
    *ret = (group_partitions){0};
    return group_parse_assignment(memory, copy, len, ret);
}

static void assignments_are_parsed_whole_or_not_at_all(void **state)
{
    for (int round = 0; round < 1000; round++) {
        struct arena *memory = arena_new();
        g_autoptr(GByteArray) bytes = g_byte_array_new();
        group_partitions written = {0}, read;
        write_assignment(memory, bytes, &written);
        for (guint len = 0; len < bytes->len; len++) {
            assert_int_equal(parse(memory, bytes, len, &read), len == 0);
            assert_int_equal(read.n, 0);
        }
        for (int32_t later_fields = below(9); later_fields > 0; later_fields--)
            wire_write_int(bytes, below(256), 1);
        assert_true(parse(memory, bytes, bytes->len, &read));
        assert_int_equal(read.n, written.n);
        for (int32_t k = 0; k < MIN(read.n, written.n); k++) {
            assert_string_equal(read.items[k].topic, written.items[k].topic);
            assert_int_equal(read.items[k].partition, written.items[k].partition);
        }
        bytes->data[below(bytes->len)] = (uint8_t)below(256);
        bool parsed = parse(memory, bytes, bytes->len, &read);
        assert_in_range(read.n, 0, parsed ? bytes->len / 4 : 0);
        arena_free(memory);
    }
}

/* The owned partitions have the form of an assignment without its version. */
static void a_subscription_keeps_its_topics_whatever_follows_them(void **state)
{
    enum { VERSION_SIZE = 2 };
    for (int round = 0; round < 300; round++) {
        struct arena *memory = arena_new();
        g_autoptr(GByteArray) bytes = g_byte_array_new(), owned = g_byte_array_new();
        group_partitions written = {0};
        int32_t version = below(4), user_data = below(6) - 1;
        wire_write_int(bytes, version, VERSION_SIZE);
        g_byte_array_append(bytes, (const uint8_t *)"\0\0\0\1\0\1t", 7);
        guint end_of_topics = bytes->len;
        wire_write_int(bytes, user_data, 4);
        while (user_data-- > 0)
            wire_write_int(bytes, below(256), 1);
        write_assignment(memory, owned, &written);
        g_byte_array_append(bytes, owned->data + VERSION_SIZE, owned->len - VERSION_SIZE);
        for (guint len = end_of_topics; len <= bytes->len; len++) {
            g_autofree void *copy = g_memdup2(bytes->data, len);
            struct group g = {0};
            struct group_member m = {0};
            group_parse_subscription(memory, copy, len, &g, &m);
            assert_int_equal(g.subscribed.n, 1);
            assert_int_equal(m.owned.n, version > 0 && len == bytes->len ? written.n : 0);
            for (int32_t k = 0; k < MIN(m.owned.n, written.n); k++) {
                assert_string_equal(m.owned.items[k].topic, written.items[k].topic);
                assert_int_equal(m.owned.items[k].partition, written.items[k].partition);
            }
        }
        arena_free(memory);
    }
}

static void file_names_are_valid_and_distinct(void **state)
{
    static const char *const pieces[] = {
            ".", "/", "%", "2F", "2E", "~", "\n", " ", "ä", "\xf0\x9f\x90\x98", "00", "\xC0\x80"};
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    for (int round = 0; round < 5000; round++) {
        g_autoptr(GString) id = g_string_new(NULL);
        for (int n = round % 4 == 0 ? 84 : 0; n > 0; n--)
            g_string_append(id, "€");
        for (int32_t n = below(4); n > 0; n--)
            g_string_append(id, pieces[below(G_N_ELEMENTS(pieces))]);
        char *name = group_file_name(id->str);
        assert_true(path_valid_name(name));
        assert_in_range(strlen(name), 1, NAME_MAX);
        if (g_hash_table_contains(ids, name))
            assert_string_equal(g_hash_table_lookup(ids, name), id->str);
        g_hash_table_insert(ids, name, g_strdup(id->str));
    }
}

/* Kafka's client library computed these. The second id has the hash INT32_MIN, and the last two need UTF-16. */
static void ids_hash_to_the_partitions_of_kafka(void **state)
{
    assert_int_equal(group_offsets_partition("billing", 50), 9);
    assert_int_equal(group_offsets_partition("polygenelubricants", 50), 0);
    assert_int_equal(group_offsets_partition("grüße", 50), 23);
    assert_int_equal(group_offsets_partition("\U0001F600-app", 50), 49);
    assert_int_equal(group_offsets_partition("a" TEXT_NUL "b", 50), (97 * 31 * 31 + 98) % 50);
    assert_int_equal(group_offsets_partition("", 50), 0);
    assert_int_equal(group_offsets_partition("\xff", 50), -1);
}

/* Users' reports of rpk show the first partition. The others are from the xxHash library. */
static void ids_hash_to_the_partitions_of_redpanda(void **state)
{
    assert_int_equal(redpanda_offsets_partition("panda3", 16), 13);
    assert_int_equal(redpanda_offsets_partition("demo-group", 16), 5);
    assert_int_equal(redpanda_offsets_partition("k2-gold-book", 16), 2);
    assert_int_equal(redpanda_offsets_partition("_kafkafs-probe-AAA", 1000), 336);
}

static void each_partition_has_its_probe(void **state)
{
    static const int32_t counts[] = {1, 2, 3, 16, 50, 200};
    struct arena *memory = arena_new();
    for (size_t i = 0; i < G_N_ELEMENTS(counts); i++) {
        const group_ids kafka = probe_ids(memory, counts[i], GROUP_HASH_KAFKA);
        const group_ids redpanda = probe_ids(memory, counts[i], GROUP_HASH_REDPANDA);
        assert_true(kafka.n == counts[i] && redpanda.n == counts[i]);
        for (int32_t k = 0; k < counts[i]; k++) {
            assert_int_equal(group_offsets_partition(kafka.items[k], counts[i]), k);
            assert_int_equal(redpanda_offsets_partition(redpanda.items[k], counts[i]), k);
        }
    }
    arena_free(memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(assignments_are_parsed_whole_or_not_at_all),
            cmocka_unit_test(a_subscription_keeps_its_topics_whatever_follows_them),
            cmocka_unit_test(file_names_are_valid_and_distinct),
            cmocka_unit_test(ids_hash_to_the_partitions_of_kafka),
            cmocka_unit_test(ids_hash_to_the_partitions_of_redpanda),
            cmocka_unit_test(each_partition_has_its_probe),
    };
    const char *seed = g_getenv("SEED");
    dice = g_rand_new_with_seed(seed ? (guint32)g_ascii_strtoull(seed, NULL, 10) : 1);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(dice);
    return failed;
}
