#include "controller/admin/staged_lines.h"

#include <inttypes.h>
#include <string.h>
#include "controller/kafka/json.h"
#include "fs/base/text.h"

/* The files print a later time as unknown. */
#define YEAR_10000_MS INT64_C(253402300800000)

static bool is_unknown(const char *field)
{
    return strcmp(field, "-") == 0;
}

static bool parse_number(const char *text, const char *name, int64_t *ret, char **ret_why)
{
    return json_decimal(text, strlen(text), 0, INT64_MAX, ret) ||
           json_fail(ret_why, "%s must be a whole number from 0, in digits only, not \"%s\"", name, text_clip(text));
}

static bool parse_last_write(const char *text, int64_t *ret_ms, char **ret_why)
{
    *ret_ms = -1;
    if (is_unknown(text))
        return true;
    if (!field_time(text, ret_ms, ret_why))
        return false;
    return (*ret_ms >= 0 && *ret_ms < YEAR_10000_MS) ||
           json_fail(ret_why, "LAST_WRITE must lie in the years 1970 to 9999");
}

static bool parse_partition(struct arena *memory, const char *const *field, struct staged_line *line, char **ret_why)
{
    return field_topic(memory, field[0], &line->topic, ret_why) &&
           field_id(field[1], "partition number", &line->partition, ret_why);
}

static bool parse_offsets(struct arena *memory, const char *const *field, guint n, void *list, char **ret_why)
{
    staged_lines *lines = list;
    struct staged_line line = {.broker = ALL_BROKERS};
    struct staged_offsets *offsets = &line.offsets;
    if (n < 5)
        return json_fail(ret_why, "expected TOPIC PARTITION START END LAST_WRITE; LAST_WRITE is - or a time such as %s",
                TIME_EXAMPLE);
    if (!parse_partition(memory, field, &line, ret_why))
        return false;
    if (is_unknown(field[2]) && is_unknown(field[3]) && is_unknown(field[4]))
        return true;
    if (!parse_number(field[2], "START", &offsets->start, ret_why) ||
            !parse_number(field[3], "END", &offsets->end, ret_why) ||
            !parse_last_write(field[4], &offsets->last_write_ms, ret_why))
        return false;
    if (offsets->start > offsets->end)
        return json_fail(ret_why, "START %" PRId64 " is after END %" PRId64, offsets->start, offsets->end);
    *wire_add(memory, *lines) = line;
    return true;
}

static bool parse_size(struct arena *memory, const char *const *field, guint n, void *list, char **ret_why)
{
    staged_lines *lines = list;
    struct staged_line line = {.has_more = n > 4 && *field[4] != '#' && *field[4] != '\0'};
    if (n < 4)
        return json_fail(ret_why, "expected TOPIC PARTITION BROKER BYTES");
    if (is_unknown(field[3]))
        return true;
    if (!parse_partition(memory, field, &line, ret_why) || !field_id(field[2], "broker id", &line.broker, ret_why) ||
            !parse_number(field[3], "BYTES", &line.bytes, ret_why))
        return false;
    *wire_add(memory, *lines) = line;
    return true;
}

/* Otherwise each of many equal lines with `*` would cost a pass over all partitions. */
static void keep_last(staged_lines *lines)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    int32_t first = lines->n;
    for (int32_t k = lines->n; k-- > 0;) {
        const struct staged_line *line = &lines->items[k];
        if (g_hash_table_add(seen, g_strdup_printf("%s %d %d", line->topic, line->partition, line->broker)))
            lines->items[--first] = *line;
    }
    if (first > 0)
        *lines = (staged_lines){.items = lines->items + first, .n = lines->n - first};
}

bool staged_lines_parse(
        struct arena *memory, enum staged_kind kind, const char *text, staged_lines *ret, char **ret_why)
{
    static line_parser *const parsers[] = {[STAGED_OFFSETS] = parse_offsets, [STAGED_SIZES] = parse_size};
    *ret = (staged_lines){0};
    if (!lines_parse(memory, text, parsers[kind], ret, ret_why))
        return false;
    keep_last(ret);
    return true;
}
