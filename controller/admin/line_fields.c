#include "controller/admin/line_fields.h"

#include <string.h>
#include "controller/kafka/json.h"
#include "controller/kafka/znodes.h"
#include "fs/base/text.h"

bool field_topic(struct arena *memory, const char *text, const char **ret, char **ret_why)
{
    const char *why = topic_name_why_bad(text);
    *ret = arena_text(memory, text, strlen(text));
    return !why || json_fail(ret_why, "\"%s\" is not a topic name: %s", text_clip(text), why);
}

bool field_id(const char *text, const char *what, int32_t *ret, char **ret_why)
{
    int64_t number = ALL_PARTITIONS;
    bool valid = strcmp(text, "*") == 0 || json_decimal(text, strlen(text), 0, INT32_MAX, &number);
    *ret = (int32_t)number;
    return valid || json_fail(ret_why, "\"%s\" is not a %s or *, which needs quotes in a shell", text_clip(text), what);
}

static bool has_shape(const char *text, const char *shape)
{
    for (; *shape; shape++, text++)
        if (*shape == '0' ? !g_ascii_isdigit(*text) : g_ascii_toupper(*text) != *shape)
            return false;
    return true;
}

bool field_is_time(const char *text)
{
    return has_shape(text, "0000-");
}

/* Requires the full date, time and zone before it lets GLib parse the text. GLib also accepts the short forms of ISO
 * 8601, which a truncated or mistyped time could match. */
bool field_time(const char *text, int64_t *ret_ms, char **ret_why)
{
    static const char date_and_time[] = "0000-00-00T00:00:00";
    const char *zone = has_shape(text, date_and_time) ? text + strlen(date_and_time) : NULL;
    if (zone && zone[0] == '.' && g_ascii_isdigit(zone[1]))
        zone += 1 + strspn(zone + 1, "0123456789");
    if (zone && !*zone)
        return json_fail(
                ret_why, "the time %s has no zone: add Z for UTC, or an offset such as +01:00", text_clip(text));
    bool has_offset = zone && (*zone == '+' || *zone == '-') &&
                      ((has_shape(zone + 1, "00:00") && !zone[6]) || (has_shape(zone + 1, "0000") && !zone[5]));
    g_autofree char *upper =
            has_offset || (zone && g_ascii_strcasecmp(zone, "Z") == 0) ? g_ascii_strup(text, -1) : NULL;
    g_autoptr(GDateTime) time = upper ? g_date_time_new_from_iso8601(upper, NULL) : NULL;
    if (!time)
        return json_fail(ret_why, "\"%s\" is not a time of the form " TIME_EXAMPLE, text_clip(text));
    *ret_ms = g_date_time_to_unix(time) * 1000 + g_date_time_get_microsecond(time) / 1000;
    return true;
}

/* Removes the quotes that kafka-consumer-groups.sh --export puts around a long topic name. */
static char *unquote(char *field)
{
    size_t len = strlen(field);
    if (len < 2 || field[0] != '"' || field[len - 1] != '"')
        return field;
    field[len - 1] = '\0';
    return field + 1;
}

/* Splits the line in place, at commas if the first field ends with a comma, and otherwise at spaces and tabs. So in a
 * line with spaces, 1,000 is never read as 1. */
static GPtrArray *split_fields(char *line)
{
    GPtrArray *fields = g_ptr_array_new();
    bool commas = line[strcspn(line, " \t,")] == ',';
    for (char *field; (field = strsep(&line, commas ? "," : " \t"));)
        if (commas || *field)
            g_ptr_array_add(fields, commas ? unquote(g_strstrip(field)) : field);
    while (fields->len > 1 && !*(char *)fields->pdata[fields->len - 1]) /* Spreadsheets pad short rows. */
        g_ptr_array_remove_index(fields, fields->len - 1);
    return fields;
}

const char *const *fields_take(struct fields *f, guint n)
{
    if (f->left < n)
        return NULL;
    f->left -= n;
    f->next += n;
    return f->next - n;
}

void fields_drop_comment(struct fields *f)
{
    for (guint k = 0; k < f->left; k++)
        if (*f->next[k] == '#')
            f->left = k;
}

bool line_parse(struct arena *memory, const char *line, line_parser *parse, void *list, char **ret_why)
{
    g_autofree char *copy = g_strdup(line);
    g_autoptr(GPtrArray) fields = split_fields(copy);
    struct fields f = {(const char *const *)fields->pdata, fields->len};
    return parse(memory, &f, list, ret_why) &&
           (f.left == 0 ||
                   json_fail(ret_why, "unexpected \"%s\" after \"%s\": %s", text_clip(f.next[0]), text_clip(f.next[-1]),
                           "a number has no unit and no spaces, and a time is one word "
                           "such as " TIME_EXAMPLE));
}

bool lines_parse(struct arena *memory, const char *text, line_parser *parse, void *list, char **ret_why)
{
    g_autofree char *copy = g_strdup(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        g_autofree char *why = NULL;
        line = g_strstrip(line);
        if (*line && *line != '#' && !line_parse(memory, line, parse, list, &why))
            return json_fail(ret_why, "\"%s\": %s", text_clip(line), why);
    }
    return true;
}
