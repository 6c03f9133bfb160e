#include "fs/net/settings.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/properties.h"
#include "fs/base/settings_file.h"
#include "fs/base/text.h"

/* The file may also configure other programs. */
static bool is_for_connections(const char *key)
{
    static const char *const prefixes[] = {"sasl.", "security.", "ssl.", "zookeeper."};
    for (size_t i = 0; i < G_N_ELEMENTS(prefixes); i++)
        if (g_str_has_prefix(key, prefixes[i]))
            return true;
    return false;
}

int settings_read(const char *file, GHashTable **ret, char **ret_why)
{
    g_autoptr(GHashTable) settings = properties_new();
    g_autoptr(GHashTable) unresolved = properties_new();
    int rc = settings_file_read(file, NULL, settings, unresolved, ret_why);
    if (rc < 0)
        return rc;
    g_autoptr(GPtrArray) keys = text_sorted_keys(unresolved);
    for (guint i = 0; i < keys->len; i++)
        if (is_for_connections(keys->pdata[i]))
            return explain(-EINVAL, ret_why, "%s: %s: %s", file, (char *)keys->pdata[i],
                    (char *)g_hash_table_lookup(unresolved, keys->pdata[i]));
    *ret = g_steal_pointer(&settings);
    return 0;
}

void settings_warn(const char *file, const char *key, const char *value, const char *why)
{
    g_autofree char *text = g_strdup_printf("%s%s%s%s%s: %s", file ? file : "", file ? ": " : "", key, value ? "=" : "",
            value ? text_clip(value) : "", why);
    g_autoptr(GString) line = g_string_new(NULL);
    text_append_printable(line, text, strlen(text));
    fprintf(stderr, "kafkafs: %s\n", line->str);
}

bool settings_boolean(const char *key, const char *value, bool unset)
{
    static const char *const spellings[] = {"false", "true", "f", "t", "0", "1"};
    for (size_t i = 0; value && i < G_N_ELEMENTS(spellings); i++)
        if (g_ascii_strcasecmp(value, spellings[i]) == 0)
            return i % 2 == 1;
    if (value)
        settings_warn(NULL, key, value,
                unset ? "expected true or false; the default, true, is used"
                      : "expected true or false; the default, false, is used");
    return unset;
}
