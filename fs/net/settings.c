#include "fs/net/settings.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/properties.h"

#define MAX_FILE (1u << 20)

int settings_text(const char *file, char **ret, char **ret_why)
{
    FILE *in = fopen(file, "re");
    int err = in ? 0 : errno;
    if (in) {
        g_autofree char *text = g_malloc0(MAX_FILE + 1);
        size_t len = fread(text, 1, MAX_FILE, in);
        err = ferror(in) ? EIO : len == MAX_FILE ? EFBIG : 0;
        fclose(in);
        if (err == 0 && memchr(text, '\0', len))
            return explain(-EINVAL, ret_why, "%s: the file is binary or UTF-16; expected UTF-8 text", file);
        if (err == 0) /* a byte order mark would hide the first setting */
            *ret = g_strdup(g_str_has_prefix(text, "\xEF\xBB\xBF") ? text + 3 : text);
    }
    if (err != 0)
        return explain(-err, ret_why, "%s: %s", file, g_strerror(err));
    return 0;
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
