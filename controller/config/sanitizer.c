#include <glib.h>
#include <string.h>
#include "controller/config/sanitizer.h"
#include "controller/kafka/acl.h"
#include "fs/base/text.h"

char *sanitizer_sanitize(const char *name, size_t len)
{
    GString *s = g_string_sized_new(len + 16);
    text_append_percent(s, name, len, TEXT_URL_RESERVED " *");
    return g_string_free(s, FALSE);
}

char *sanitizer_node_name(const char *name, size_t len)
{
    bool dots = (len == 1 || len == 2) && memcmp(name, "..", len) == 0;
    return dots ? g_strdup(len == 1 ? "%2E" : "%2E%2E") : sanitizer_sanitize(name, len);
}

bool sanitizer_desanitize(const char *text, char **ret, size_t *ret_len)
{
    g_autoptr(GString) s = g_string_sized_new(strlen(text));
    for (const char *p = text; *p; p++) {
        if (*p != '%') {
            g_string_append_c(s, *p == '+' ? ' ' : *p);
            continue;
        }
        if (!g_ascii_isxdigit(p[1]) || !g_ascii_isxdigit(p[2]))
            return false;
        g_string_append_c(s, (char)(g_ascii_xdigit_value(p[1]) * 16 + g_ascii_xdigit_value(p[2])));
        p += 2;
    }
    *ret_len = s->len;
    *ret = g_string_free(g_steal_pointer(&s), FALSE);
    return true;
}

char *sanitizer_canonical(const char *text)
{
    g_autofree char *name = NULL;
    size_t len;
    if (strcmp(text, "<default>") == 0)
        return g_strdup(text);
    return sanitizer_desanitize(text, &name, &len) ? sanitizer_node_name(name, len) : NULL;
}

bool sanitizer_is_principal(const char *text)
{
    g_autofree char *name = NULL;
    size_t len;
    return sanitizer_desanitize(text, &name, &len) && acl_is_principal(name);
}
