#include "controller/admin/positions.h"

#include <string.h>
#include "controller/kafka/json.h"
#include "controller/kafka/json_fields.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/group.h"
#include "fs/base/text.h"

static bool parse_position(const char *text, struct position *p, char **ret_why)
{
    static const char *const words[] = {
            [POSITION_EARLIEST] = "earliest", [POSITION_LATEST] = "latest", [POSITION_NONE] = "none"};
    for (p->kind = 0; p->kind < G_N_ELEMENTS(words); p->kind++)
        if (words[p->kind] && g_ascii_strcasecmp(text, words[p->kind]) == 0)
            return true;
    p->kind = field_is_time(text) ? POSITION_TIME : POSITION_OFFSET;
    if (p->kind == POSITION_TIME)
        return field_time(text, &p->value, ret_why);
    return json_decimal(text, strlen(text), INT64_MIN, INT64_MAX, &p->value) ||
           json_fail(ret_why, "\"%s\" is not an offset, earliest, latest or a time such as " TIME_EXAMPLE,
                   text_clip(text));
}

static bool parse_metadata(struct arena *memory, const char *text, struct position *p, char **ret_why)
{
    g_autofree char *decoded = decode_percent(text);
    p->metadata = decoded ? arena_text(memory, decoded, strlen(decoded)) : NULL;
    return decoded || json_fail(ret_why, "the metadata is not percent-encoded UTF-8");
}

static bool parse_line(struct arena *memory, struct fields *f, void *positions, char **ret_why)
{
    position_list *list = positions;
    struct position p = {0};
    const char *const *field = fields_take(f, 3);
    if (!field)
        return json_fail(ret_why, "expected TOPIC PARTITION POSITION");
    if (!field_topic(memory, field[0], &p.topic, ret_why) ||
            !field_id(field[1], "partition number", &p.partition, ret_why))
        return false;
    if (strcmp(field[2], "-") == 0)
        return true;
    if (!parse_position(field[2], &p, ret_why))
        return false;
    *wire_add(memory, *list) = p;
    return true;
}

/* Returns whether kafkafs could have printed this as END or LAG. So the rest of "1 000 000" is neither. */
static bool is_printed_number(const char *text)
{
    return strcmp(text, "-") == 0 ||
           ((text[0] != '0' || !text[1]) && json_decimal(text, strlen(text), INT64_MIN, INT64_MAX, &(int64_t){0}));
}

static bool parse_group_line(struct arena *memory, struct fields *f, void *positions, char **ret_why)
{
    position_list *list = positions;
    int32_t index = list->n;
    if (!parse_line(memory, f, list, ret_why))
        return false;
    if (f->left > 0 && g_str_has_prefix(*f->next, METADATA_FIELD))
        return parse_metadata(memory, *fields_take(f, 1) + strlen(METADATA_FIELD),
                index < list->n ? &list->items[index] : &(struct position){0}, ret_why);
    if (f->left >= 2 && is_printed_number(f->next[0]) && is_printed_number(f->next[1]))
        fields_take(f, 2);
    return true;
}

bool positions_from_lines(struct arena *memory, const char *text, position_list *ret, char **ret_why)
{
    *ret = (position_list){0};
    return lines_parse(memory, text, parse_line, ret, ret_why);
}

bool positions_of_group(struct arena *memory, const char *text, position_list *ret, char **ret_why)
{
    *ret = (position_list){0};
    return lines_parse(memory, text, parse_group_line, ret, ret_why);
}

void position_append(GString *out, const char *topic, int32_t partition, int64_t offset, const char *metadata)
{
    g_string_append_printf(out, offset < 0 ? "%s %d none" : "%s %d ", topic, partition);
    if (offset >= 0)
        append_number(out, offset, "");
    if (offset >= 0 && metadata && *metadata)
        append_encoded(g_string_append(out, " " METADATA_FIELD), metadata, "% '\\");
    g_string_append_c(out, '\n');
}

/* Reads the first CSV field, a group id, which can contain commas and quotes. Returns the text after the field and its
 * comma, or NULL if there is no comma. */
static const char *take_csv_field(const char *line, GString *field)
{
    bool quoted = *line == '"';
    for (const char *c = line + quoted; *c; c++) {
        if (*c == ',' && !quoted)
            return c + 1;
        if (*c == '"' && quoted && c[1] != '"') {
            quoted = false;
            continue;
        }
        c += *c == '"' && quoted;
        g_string_append_c(field, *c);
    }
    return NULL;
}

/* Adds the line to `selected` if it belongs to `group`. Returns false with a reason if it is not a line of an
 * export. */
static bool select_line(struct arena *memory, const char *line, const char *group, GString *selected, char **ret_why)
{
    g_autoptr(GString) id = g_string_new(NULL);
    const char *rest = take_csv_field(line, id);
    g_autofree char *fields = g_strchug(g_strdup(rest ? rest : ""));
    if (strchr(fields, ',') == strrchr(fields, ','))
        return json_fail(ret_why, "expected GROUP,TOPIC,PARTITION,OFFSET, as in the other lines");
    if (!line_parse(memory, fields, parse_group_line, &(position_list){0}, ret_why))
        return false;
    /* Strip trailing spaces only from an unquoted id, because Kafka puts quotes around an id that has a space. */
    g_autofree char *name = group_file_name(*line == '"' ? id->str : g_strchomp(id->str));
    if (strcmp(name, group) == 0)
        g_string_append_printf(selected, "%s\n", fields);
    return true;
}

bool positions_select_group(const char *text, const char *group, bool expected, char **ret, char **ret_why)
{
    g_autofree char *copy = g_strdup(text), *first_fault = NULL;
    g_autoptr(GString) selected = g_string_new(NULL);
    struct arena *memory = arena_new();
    bool is_export = expected;
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        g_autofree char *why = NULL;
        line = g_strstrip(line);
        if (!*line || *line == '#')
            continue;
        if (select_line(memory, line, group, selected, &why))
            is_export = is_export || !line_parse(memory, line, parse_group_line, &(position_list){0}, NULL);
        else if (!first_fault)
            first_fault = g_strdup_printf("\"%s\": %s", text_clip(line), why);
    }
    arena_free(memory);
    if (is_export && first_fault)
        return json_fail(ret_why, "%s", first_fault);
    *ret = is_export ? g_strdup(selected->str) : NULL;
    return true;
}

static bool parse_entry(struct arena *memory, const cJSON *entry, struct position *p, char **ret_why)
{
    const int64_t exact = (INT64_C(1) << 53) - 1; /* cJSON stores numbers as doubles */
    const char *topic = NULL;
    if (!cJSON_IsObject(entry))
        return json_fail(ret_why, "expected an object");
    if (!json_field_string(entry, "topic", &topic, ret_why) || !field_topic(memory, topic, &p->topic, ret_why) ||
            !json_field_int32(entry, "partition", &p->partition, ret_why))
        return false;
    if (p->partition < 0)
        return json_fail(ret_why, "partition must not be negative");
    if (!json_integer(cJSON_GetObjectItemCaseSensitive(entry, "offset"), -1, exact, &p->value))
        return json_fail(ret_why, "offset must be a whole number, or -1 for the end");
    p->kind = p->value < 0 ? POSITION_LATEST : POSITION_OFFSET;
    return true;
}

bool positions_from_json(struct arena *memory, const char *text, position_list *ret, char **ret_why)
{
    const struct json_field *fields =
            FIELDS(FIELD("version"), FIELD("partitions", .entries = FIELDS(FIELD("topic partition offset"))));
    g_autoptr(cJSON) doc = json_parse(text, strlen(text), ret_why);
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    const cJSON *entries = NULL, *version = cJSON_GetObjectItemCaseSensitive(doc, "version");
    int64_t number;
    *ret = (position_list){0};
    if (!doc || json_find_unsupported(doc, fields, NULL, ret_why) ||
            !json_field_array(doc, "partitions", &entries, ret_why))
        return false;
    if (version && !json_integer(version, 1, 1, &number))
        return json_fail(ret_why, "version must be 1");
    for (const cJSON *entry = entries->child; entry; entry = entry->next) {
        g_autofree char *why = NULL;
        struct position *p = wire_add(memory, *ret);
        if (!parse_entry(memory, entry, p, &why))
            return json_fail(ret_why, "partitions[%d]: %s", ret->n - 1, why);
        if (!g_hash_table_add(seen, partition_name(p->topic, p->partition)))
            return json_fail(ret_why, "%s-%d is listed twice", p->topic, p->partition);
    }
    return true;
}
