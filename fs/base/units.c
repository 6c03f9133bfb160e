#include "fs/base/units.h"

#include <glib.h>
#include <inttypes.h>
#include <stdbool.h>

struct unit {
    int64_t size;
    const char *one, *many;
};

#define DAY_MS INT64_C(86400000)

/* Each table begins with its largest unit, and ends with one of size 1. */
static const struct unit durations[] = {{365 * DAY_MS, "year", "years"}, {DAY_MS, "day", "days"},
        {3600000, "hour", "hours"}, {60000, "minute", "minutes"}, {1000, "second", "seconds"}, {1, "ms", "ms"}};
static const struct unit decimal_sizes[] = {{INT64_C(1000000000000000), "PB", "PB"},
        {INT64_C(1000000000000), "TB", "TB"}, {1000000000, "GB", "GB"}, {1000000, "MB", "MB"}, {1000, "kB", "kB"},
        {1, "byte", "bytes"}};
static const struct unit binary_sizes[] = {{INT64_C(1) << 50, "PiB", "PiB"}, {INT64_C(1) << 40, "TiB", "TiB"},
        {1 << 30, "GiB", "GiB"}, {1 << 20, "MiB", "MiB"}, {1 << 10, "KiB", "KiB"}, {1, "byte", "bytes"}};

static const struct unit *largest_unit(const struct unit *table, int64_t value)
{
    while (table->size > 1 && table->size > value)
        table++;
    return table;
}

/* With at most one decimal. */
static char *format(int64_t value, const struct unit *unit, const char *if_rounded)
{
    int64_t rest = value % unit->size * 10;
    int64_t whole = value / unit->size, tenths = (rest + unit->size / 2) / unit->size;
    const char *prefix = rest % unit->size == 0 ? "" : if_rounded;
    whole += tenths / 10;
    if (tenths % 10 != 0)
        return g_strdup_printf("%s%" PRId64 ".%" PRId64 " %s", prefix, whole, tenths, unit->many);
    return g_strdup_printf("%s%" PRId64 " %s", prefix, whole, whole == 1 ? unit->one : unit->many);
}

char *units_duration(int64_t ms)
{
    const struct unit *unit = largest_unit(durations, ms);
    bool next_is_exact = unit->size > 1 && ms % unit->size != 0 && ms % unit[1].size == 0 && ms / unit[1].size < 100;
    return format(ms, next_is_exact ? unit + 1 : unit, "about ");
}

static char *size_text(int64_t bytes, const char *if_rounded)
{
    const struct unit *binary = largest_unit(binary_sizes, bytes), *decimal = largest_unit(decimal_sizes, bytes);
    bool is_binary = binary->size > 1 && bytes % (binary->size / 2) == 0 && bytes % decimal->size != 0;
    return format(bytes, is_binary ? binary : decimal, if_rounded);
}

char *units_size(int64_t bytes)
{
    return size_text(bytes, "about ");
}

char *units_rounded_size(int64_t bytes)
{
    const struct unit *unit = largest_unit(decimal_sizes, bytes);
    bool rounds_up_to_next = unit > decimal_sizes && unit->size > 1 && bytes >= unit[-1].size - unit->size / 20;
    return format(bytes, rounds_up_to_next ? unit - 1 : unit, "");
}

char *units_count(int64_t n)
{
    GString *text = g_string_new(NULL);
    g_string_printf(text, "%" PRId64, n);
    for (gssize at = (gssize)text->len - 3; at > (n < 0); at -= 3)
        g_string_insert_c(text, at, ',');
    return g_string_free(text, FALSE);
}

/* The clocks of two machines differ a little, so a few seconds in either direction count as now. */
char *units_age(int64_t ms)
{
    enum { NOW_MS = 2000 };
    int64_t distance = ms < 0 ? -MAX(ms, -INT64_MAX) : ms;
    if (distance < NOW_MS)
        return g_strdup("just now");
    const struct unit *unit = largest_unit(durations, distance);
    int64_t n = distance / unit->size;
    return g_strdup_printf(ms < 0 ? "in %" PRId64 " %s" : "%" PRId64 " %s ago", n, n == 1 ? unit->one : unit->many);
}

char *units_bytes(int64_t bytes)
{
    g_autofree char *size = size_text(bytes, "");
    if (bytes < 1000)
        return g_strdup_printf("%" PRId64 " bytes", bytes);
    return g_strdup_printf("%" PRId64 " bytes (%s)", bytes, size);
}
