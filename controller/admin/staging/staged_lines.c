#include "controller/admin/staging/staged_lines.h"

#include <inttypes.h>
#include <string.h>
#include "controller/kafka/json.h"
#include "fs/base/text.h"

/* LAST_WRITE must be before this time, because the files of `.state` print any later time as unknown. */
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

static bool parse_offsets(struct arena *memory, struct fields *f, void *list, char **ret_why)
{
    staged_lines *lines = list;
    struct staged_line line = {.broker = ALL_BROKERS};
    struct staged_offsets *offsets = &line.offsets;
    fields_drop_comment(f);
    const char *const *field = fields_take(f, 5);
    if (!field)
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

static bool parse_size(struct arena *memory, struct fields *f, void *list, char **ret_why)
{
    staged_lines *lines = list;
    struct staged_line line = {0};
    fields_drop_comment(f);
    const char *const *field = fields_take(f, 4);
    if (!field)
        return json_fail(ret_why, "expected TOPIC PARTITION BROKER BYTES");
    if (is_unknown(field[3]))
        return true;
    if (!parse_partition(memory, field, &line, ret_why) || !field_id(field[2], "broker id", &line.broker, ret_why) ||
            !parse_number(field[3], "BYTES", &line.bytes, ret_why))
        return false;
    *wire_add(memory, *lines) = line;
    return true;
}

/* Keeps only the last line for each topic, partition and broker. Otherwise each of many equal lines with `*` would cost
 * a pass over all partitions. */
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

/* Decodes a text field. The files of `.state` print `-` for an empty text, and percent-encode the separators. */
static bool parse_text(struct arena *memory, const char *field, const char *name, const char **ret, char **ret_why)
{
    g_autofree char *text = is_unknown(field) ? g_strdup("") : decode_percent(field);
    /* Reject a space or tab. A field has one only if the line's first field had an unescaped comma, which makes
     * line_parse() split the line at commas. */
    if (!text || strpbrk(field, " \t"))
        return json_fail(ret_why, "%s must be UTF-8, with %%25 for %%, %%20 for a space and %%2C for a comma", name);
    *ret = arena_text(memory, text, strlen(text));
    return true;
}

/* Joins the remaining fields, because a path may have spaces. Returns NULL if the line has no path, or `-`. */
static const char *join_path(struct arena *memory, struct fields *f)
{
    g_autoptr(GString) path = g_string_new(NULL);
    for (const char *const *field; (field = fields_take(f, 1));)
        if (**field)
            g_string_append_printf(path, "%s%s", path->len > 0 ? " " : "", *field);
    if (path->len == 0 || is_unknown(path->str))
        return NULL;
    return arena_text(memory, path->str, path->len);
}

static bool parse_disk(struct arena *memory, struct fields *f, void *list, char **ret_why)
{
    disk_lines *lines = list;
    struct disk_line line;
    fields_drop_comment(f);
    const char *const *field = fields_take(f, 4);
    if (!field)
        return json_fail(ret_why, "expected BROKER BYTES FREE TOTAL [PATH]; BYTES is ignored, and can be -");
    line.path = join_path(memory, f);
    if (is_unknown(field[2]) && is_unknown(field[3]))
        return true;
    if (!field_id(field[0], "broker id", &line.broker, ret_why) ||
            !(!*field[1] || is_unknown(field[1]) || parse_number(field[1], "BYTES", &(int64_t){0}, ret_why)) ||
            !parse_number(field[2], "FREE", &line.free, ret_why) ||
            !parse_number(field[3], "TOTAL", &line.total, ret_why))
        return false;
    if (line.free > line.total)
        return json_fail(ret_why, "FREE %" PRId64 " is more than TOTAL %" PRId64, line.free, line.total);
    if (line.total == 0) /* Generated plans would take a total of 0 for unknown, and fill the disk. */
        return json_fail(ret_why, "TOTAL must be more than 0; a full disk has FREE 0");
    *wire_add(memory, *lines) = line;
    return true;
}

bool disk_lines_parse(struct arena *memory, const char *text, disk_lines *ret, char **ret_why)
{
    *ret = (disk_lines){0};
    return lines_parse(memory, text, parse_disk, ret, ret_why);
}

static bool parse_assigned_partition(struct arena *memory, char *name, group_partitions *list, char **ret_why)
{
    char *dash = strrchr(name, '-');
    const char *topic;
    int32_t partition;
    if (!dash || !field_id(dash + 1, "", &partition, NULL))
        return json_fail(ret_why, "\"%s\" is not a partition such as orders-0 or orders-*", text_clip(name));
    *dash = '\0';
    if (!field_topic(memory, name, &topic, ret_why))
        return false;
    group_partitions_add(memory, list, topic, partition);
    return true;
}

/* Parses a member's partitions, separated by commas, spaces or both. It ignores quotes, which spreadsheets add. */
static bool parse_assignment(struct arena *memory, struct fields *f, group_partitions *ret, char **ret_why)
{
    fields_drop_comment(f);
    if (is_unknown(*f->next))
        return fields_take(f, 1);
    for (const char *const *field; (field = fields_take(f, 1));) {
        g_auto(GStrv) names = g_strsplit_set(*field, ",\"", -1);
        for (char **name = names; *name; name++)
            if (**name && !parse_assigned_partition(memory, *name, ret, ret_why))
                return false;
    }
    return true;
}

static bool parse_member(struct arena *memory, struct fields *f, void *list, char **ret_why)
{
    struct member_lines *lines = list;
    struct group_member m = {0};
    if (strcmp(*f->next, "none") == 0 && (f->left == 1 || *f->next[1] == '#')) {
        fields_take(f, f->left);
        *lines = (struct member_lines){.removes_all = true};
        return true;
    }
    const char *const *field = fields_take(f, 3);
    if (!field || f->left == 0 || **f->next == '#')
        return json_fail(ret_why,
                "expected MEMBER CLIENT HOST TOPIC-PARTITION,... with - for no partitions, or none to remove all "
                "members");
    if (!parse_text(memory, field[0], "MEMBER", &m.id, ret_why) ||
            !parse_text(memory, field[1], "CLIENT", &m.client, ret_why) ||
            !parse_text(memory, field[2], "HOST", &m.host, ret_why) ||
            !parse_assignment(memory, f, &m.assigned, ret_why))
        return false;
    *wire_add(memory, lines->members) = m;
    return true;
}

bool member_lines_parse(struct arena *memory, const char *text, struct member_lines *ret, char **ret_why)
{
    *ret = (struct member_lines){0};
    if (!lines_parse(memory, text, parse_member, ret, ret_why))
        return false;
    g_autoptr(GHashTable) last_lines = group_index_members(&ret->members);
    int32_t kept = 0;
    WIRE_FOREACH (m, ret->members)
        if (g_hash_table_lookup(last_lines, m->id) == m)
            ret->members.items[kept++] = *m;
    ret->members.n = kept;
    return true;
}
