#include "fs/net/settings.h"

#include <errno.h>
#include <stdbool.h>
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
