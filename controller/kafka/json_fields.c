#include "controller/kafka/json_fields.h"

#include <string.h>
#include "fs/base/text.h"

static bool has_name(const char *names, const char *name)
{
    for (size_t len; (len = strcspn(names, " ")) > 0; names += len + (names[len] == ' '))
        if (*names == '*' || (strncmp(names, name, len) == 0 && name[len] == '\0'))
            return true;
    return false;
}

static bool is_allowed(const struct json_field *field, const cJSON *object)
{
    return field->names && (field->only_if ? field->only_if(object) : !field->advice);
}

static char *why_unsupported(
        const cJSON *object, const cJSON *member, const struct json_field *fields, const char *advice)
{
    g_autoptr(GString) expected = g_string_new(NULL);
    for (; fields->names; fields++)
        if (is_allowed(fields, object))
            g_string_append_printf(expected, "%s%s", expected->len > 0 ? " " : "", fields->names);
    g_string_replace(expected, " ", ", ", 0);
    g_string_prepend(expected, "the fields are ");
    return g_strdup_printf(
            "the field \"%s\" is not supported here: %s", text_clip(member->string), advice ? advice : expected->str);
}

/* Compares the texts, because cJSON_Compare() takes exponential time for nested objects. */
static bool is_same(const cJSON *member, const cJSON *other)
{
    g_autofree char *one = other ? cJSON_PrintUnformatted(member) : NULL, *two = cJSON_PrintUnformatted(other);
    return one && g_strcmp0(one, two) == 0;
}

static bool lists_topics_to_move(const cJSON *member)
{
    return strcmp(member->string, "topics") == 0 && cJSON_IsArray(member) &&
           cJSON_GetObjectItemCaseSensitive(member->child, "topic");
}

static const cJSON *find_in_entries(const cJSON *list, const struct json_field *fields, char **ret_why)
{
    int index = 0;
    for (const cJSON *entry = cJSON_IsArray(list) ? list->child : NULL; entry; entry = entry->next, index++) {
        g_autofree char *why = NULL;
        const cJSON *found = json_find_unsupported(entry, fields, NULL, &why);
        if (found) {
            *ret_why = g_strdup_printf("%s[%d]: %s", list->string, index, why);
            return found;
        }
    }
    return NULL;
}

const cJSON *json_find_unsupported(
        const cJSON *object, const struct json_field *fields, const cJSON *accepted, char **ret_why)
{
    for (const cJSON *member = cJSON_IsObject(object) ? object->child : NULL; member; member = member->next) {
        const struct json_field *field = fields;
        while (field->names && !has_name(field->names, member->string))
            field++;
        const cJSON *found = member;
        if (lists_topics_to_move(member))
            *ret_why = g_strdup("this is a topics-to-move file, which only kafka-reassign-partitions.sh --generate "
                                "reads. A plan lists \"partitions\", and a deletion has only names in \"topics\"");
        else if (is_same(member, cJSON_GetObjectItemCaseSensitive(accepted, member->string)))
            found = NULL;
        else if (!is_allowed(field, object))
            *ret_why = why_unsupported(object, member, fields, field->advice);
        else
            found = field->entries ? find_in_entries(member, field->entries, ret_why) : NULL;
        if (found)
            return found;
    }
    return NULL;
}
