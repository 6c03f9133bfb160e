/* The lines that name positions, as people and tools write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <inttypes.h>
#include <string.h>
#include "controller/admin/positions.h"

enum { ROUNDS = 2000 };

static GRand *dice;
static struct arena *memory;

static int32_t below(guint n)
{
    return g_rand_int_range(dice, 0, (int32_t)n);
}

#define ANY(...) ((const char *[]){__VA_ARGS__}[below(G_N_ELEMENTS(((const char *[]){__VA_ARGS__})))])

/* NULL: it is refused, with a reason. */
static const struct position *parse_one(const char *line)
{
    position_list list;
    g_autofree char *why = NULL;
    bool valid = positions_of_group(memory, line, &list, &why);
    assert_true(valid ? list.n == 1 : why != NULL);
    return valid ? list.items : NULL;
}

static char *time_in_any_zone(int64_t ms)
{
    int minutes = below(2) ? 0 : below(27 * 60) - 13 * 60;
    g_autoptr(GDateTime) local = g_date_time_new_from_unix_utc(ms / 1000 + minutes * 60L);
    g_autofree char *text = g_date_time_format(local, ANY("%FT%T", "%Ft%T"));
    g_autofree char *zone = g_strdup_printf(
            "%c%02d%s%02d", minutes < 0 ? '-' : '+', ABS(minutes) / 60, ANY(":", ""), ABS(minutes) % 60);
    g_autofree char *fraction = ms % 1000 == 0 ? g_strdup("") : g_strdup_printf(".%03d", (int)(ms % 1000));
    return g_strconcat(text, fraction, minutes == 0 ? ANY("Z", "z") : zone, NULL);
}

static void every_spelling_gives_the_same_position(void **state)
{
    for (int round = 0; round < ROUNDS; round++) {
        struct position p = {ANY("orders", "7", "a.b_c-d"), below(4) ? below(INT32_MAX) : ALL_PARTITIONS,
                (enum position_kind)below(5), 0, NULL};
        if (p.kind == POSITION_OFFSET)
            p.value = (int64_t)below(INT32_MAX) << below(33);
        if (p.kind == POSITION_TIME)
            p.value = below(INT32_MAX) * INT64_C(1000) + (below(2) ? below(1000) : 0);
        const char *word = (const char *[]){"", "earliest", "latest", "", "none"}[p.kind];
        g_autofree char *position = *word                     ? g_strdup(word)
                                    : p.kind == POSITION_TIME ? time_in_any_zone(p.value)
                                                              : g_strdup_printf("%" PRId64, p.value);
        g_autofree char *partition = p.partition < 0 ? g_strdup("*") : g_strdup_printf("%d", p.partition);
        const char *gap = ANY(" ", "\t", "  \t ", ",", ", "), *quote = *gap == ',' ? ANY("", "\"") : "";
        g_autofree char *columns = g_strconcat(ANY("20", "-"), gap, ANY("0", "-3", "-"), NULL);
        g_autofree char *line = g_strconcat(ANY("", " ", "\n# a 0 1\n"), quote, p.topic, quote, gap, partition, gap,
                position, below(2) ? gap : NULL, ANY("", columns), "\n", NULL);
        const struct position *got = parse_one(line);
        if (!got || strcmp(got->topic, p.topic) != 0 || got->partition != p.partition || got->kind != p.kind ||
                got->value != p.value)
            fail_msg("misread: %s", line);
    }
}

static void no_cut_time_is_taken(void **state)
{
    for (int round = 0; round < ROUNDS / 20; round++) {
        g_autofree char *time = time_in_any_zone(below(INT32_MAX) * INT64_C(1000) + below(1000));
        g_autofree char *line = g_strconcat("t 0 ", time, NULL);
        assert_non_null(parse_one(line));
        for (size_t len = strlen(line) - 1; len > strlen("t 0 2026"); len--) {
            line[len] = '\0';
            if (parse_one(line))
                fail_msg("taken: %s", line);
        }
    }
}

static void what_could_be_misread_is_refused(void **state)
{
    static const char *const lines[] = {"t 0 1,000", "t 0 1e3", "t 0 0x10", "t 0 1.5", "t 0 9223372036854775808",
            "t -1 5", "t 2147483648 5", "t,,5", "t,0,", "g,t,0,5", "t 0 2026-02-30T00:00:00Z",
            "t 0 2026-12-26T08:00:00 +01:00", "t 0 26.12.2026", "t 0 5 metadata=%f", "t 0 5 metadata=%ff", "t* 0 5",
            "t * 7 days ago", "t 3 4 5 latest", "t 0 5 20", "t 0 1 000 000", "t 0 - 5", "t 0 5 metadata=a b"};
    for (size_t i = 0; i < G_N_ELEMENTS(lines); i++)
        if (parse_one(lines[i]))
            fail_msg("taken: %s", lines[i]);
}

static void a_printed_line_keeps_its_metadata(void **state)
{
    for (int round = 0; round < ROUNDS; round++) {
        g_autoptr(GString) metadata = g_string_new(NULL), line = g_string_new(NULL);
        for (int32_t n = 1 + below(6); n > 0; n--)
            g_string_append(metadata, ANY("a", " ", "\t", "\n", "%", "%00", "'", "\\", ",", "é", "\xC0\x80"));
        position_append(line, "t", 3, round, metadata->str);
        const struct position *got = parse_one(line->str);
        assert_int_equal(got->value, round);
        assert_string_equal(got->metadata, metadata->str);
    }
}

static void json_never_passes_a_negative_offset_on(void **state)
{
    static const char *const offsets[] = {"-2", "1.5", "\"5\"", "null", "9007199254740993", "-1"};
    for (size_t i = 0; i < G_N_ELEMENTS(offsets); i++) {
        position_list list;
        g_autofree char *why = NULL;
        g_autofree char *text =
                g_strdup_printf("{\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"offset\":%s}]}", offsets[i]);
        bool valid = positions_from_json(memory, text, &list, &why);
        assert_int_equal(valid, i + 1 == G_N_ELEMENTS(offsets));
        assert_true(!valid || list.items->kind == POSITION_LATEST);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(every_spelling_gives_the_same_position),
            cmocka_unit_test(no_cut_time_is_taken),
            cmocka_unit_test(what_could_be_misread_is_refused),
            cmocka_unit_test(a_printed_line_keeps_its_metadata),
            cmocka_unit_test(json_never_passes_a_negative_offset_on),
    };
    const char *seed = g_getenv("SEED");
    dice = g_rand_new_with_seed(seed ? (guint32)g_ascii_strtoull(seed, NULL, 10) : 1);
    memory = arena_new();
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(memory);
    g_rand_free(dice);
    return failed;
}
