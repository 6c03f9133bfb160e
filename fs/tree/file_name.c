#include "fs/tree/file_name.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>
#include "fs/base/text.h"

#define MARK "%~"
enum { KEPT_MAX = 200, KEPT_MIN = KEPT_MAX - 3, HASH_DIGITS = 32, TAIL = sizeof MARK - 1 + HASH_DIGITS };

const char *name_shorten(const char *name, const char *identity, char buf[NAME_MAX_BYTES + 1])
{
    g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, identity, -1);
    int kept = KEPT_MAX;
    while (kept > KEPT_MIN && ((unsigned char)name[kept] & 0xC0) == 0x80)
        kept--;
    snprintf(buf, NAME_MAX_BYTES + 1, "%.*s%s%.*s", kept, name, MARK, HASH_DIGITS, hash);
    return buf;
}

bool name_is_shortened(const char *name)
{
    size_t len = strlen(name);
    return len >= KEPT_MIN + TAIL && len <= KEPT_MAX + TAIL && g_str_has_prefix(name + len - TAIL, MARK) &&
           strspn(name + len - HASH_DIGITS, "0123456789abcdef") == HASH_DIGITS;
}

static bool reserved(const char *name)
{
    return strcmp(name, NAME_DATA) == 0 || strcmp(name, NAME_STATE) == 0;
}

/* `%2Edata`, `%252Edata`, `%25252Edata`, ...: an encoding, or the encoding of what looks like one. */
static bool looks_encoded(const char *name)
{
    if (*name++ != '%')
        return false;
    while (strncmp(name, "25", 2) == 0)
        name += 2;
    return strcmp(name, "2Edata") == 0 || strcmp(name, "2Estate") == 0;
}

const char *name_encode(const char *name, char buf[NAME_MAX_BYTES + 1])
{
    size_t len = strlen(name);
    if (reserved(name)) {
        snprintf(buf, NAME_MAX_BYTES + 1, "%%2E%s", name + 1);
        return buf;
    }
    bool escapes = looks_encoded(name);
    if (len + (escapes ? 2 : 0) > NAME_MAX_BYTES || name_is_shortened(name))
        return name_shorten(name, name, buf);
    if (!escapes)
        return name;
    snprintf(buf, NAME_MAX_BYTES + 1, "%%25%s", name + 1);
    return buf;
}

char *name_encode_path(const char *path)
{
    char buf[NAME_MAX_BYTES + 1];
    g_auto(GStrv) names = g_strsplit(path, "/", -1);
    GString *out = g_string_new(NULL);
    for (char **name = names; *name; name++)
        g_string_append_printf(out, "%s%s", name == names ? "" : "/", name_encode(*name, buf));
    return g_string_free(out, FALSE);
}

char *name_shell_word(const char *path)
{
    g_autofree char *file = name_encode_path(path);
    return text_shell_word(file);
}

const char *name_decode(const char *name, char buf[NAME_MAX_BYTES + 1])
{
    if (reserved(name) || name_is_shortened(name))
        return NULL;
    if (!looks_encoded(name))
        return name;
    if (strncmp(name, "%25", 3) == 0)
        snprintf(buf, NAME_MAX_BYTES + 1, "%%%s", name + 3);
    else
        snprintf(buf, NAME_MAX_BYTES + 1, ".%s", name + 3);
    return buf;
}
