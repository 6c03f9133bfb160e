#include "fs/base/encoding.h"

#include <string.h>

#define MARK "\xEF\xBB\xBF"
#define MARK_LEN (sizeof MARK - 1)

bool encoding_has_utf16_mark(const char *text, size_t len)
{
    return len >= 2 && (memcmp(text, "\xFF\xFE", 2) == 0 || memcmp(text, "\xFE\xFF", 2) == 0);
}

char *encoding_from_utf16(const char *text, size_t len)
{
    g_autofree gunichar2 *units = g_memdup2(text, len);
    glong n = (glong)len / 2, used = 0;
    for (glong i = 1; units[0] != 0xFEFF && i < n; i++)
        units[i] = GUINT16_SWAP_LE_BE(units[i]);
    g_autofree char *utf8 = g_utf16_to_utf8(units + 1, n - 1, &used, NULL, NULL);
    return len == 2 * (size_t)(used + 1) ? g_steal_pointer(&utf8) : NULL;
}

const char *encoding_why_refused(const char *text, size_t len)
{
    if (encoding_has_utf16_mark(text, len) || memchr(text, '\0', MIN(len, 2)))
        return "the text is not UTF-8, but UTF-16, UTF-32 or binary data. Convert it, for example with iconv";
    return NULL;
}

char *encoding_from_latin1(const char *text, size_t len)
{
    GString *utf8 = g_string_sized_new(len);
    for (size_t i = 0; i < len; i++)
        g_string_append_unichar(utf8, (unsigned char)text[i]);
    return g_string_free(utf8, FALSE);
}

char *encoding_to_latin1(const char *utf8)
{
    if (!g_utf8_validate(utf8, -1, NULL))
        return NULL;
    g_autoptr(GString) latin1 = g_string_new(NULL);
    for (const char *at = utf8; *at; at = g_utf8_next_char(at)) {
        gunichar c = g_utf8_get_char(at);
        if (c > 0xFF)
            return NULL;
        g_string_append_c(latin1, (char)c);
    }
    return g_string_free(g_steal_pointer(&latin1), FALSE);
}

size_t encoding_mark_begun(const char *text, size_t len)
{
    size_t n = MIN(len, MARK_LEN);
    return n > 0 && memcmp(text, MARK, n) == 0 ? n : 0;
}

size_t encoding_mark(const char *text, size_t len)
{
    return len >= MARK_LEN ? encoding_mark_begun(text, len) : 0;
}
