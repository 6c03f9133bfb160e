#include "fs/net/settings.h"

#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/properties.h"

int settings_text(const char *file, char **ret, char **ret_why)
{
    return input_read_text(file, INPUT_MAX_SETTINGS, ret, ret_why);
}

int settings_read(const char *file, GHashTable **ret, char **ret_why)
{
    g_autoptr(GHashTable) settings = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_autofree char *text = NULL, *why = NULL;
    int rc = settings_text(file, &text, ret_why);
    if (rc < 0)
        return rc;
    rc = properties_parse(text, strlen(text), settings, &why);
    if (rc < 0)
        return explain(rc, ret_why, "%s: %s", file, why);
    GHashTableIter it;
    gpointer value;
    g_hash_table_iter_init(&it, settings);
    while (g_hash_table_iter_next(&it, NULL, &value))
        g_strstrip(value);
    *ret = g_steal_pointer(&settings);
    return 0;
}
