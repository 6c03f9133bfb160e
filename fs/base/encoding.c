#include "fs/base/encoding.h"

#include <string.h>

#define MARK "\xEF\xBB\xBF"
#define MARK_LEN (sizeof MARK - 1)

/* `a` in a pattern stands for an ASCII character of a text. */
static bool matches(const char *pattern, size_t n, const char *text)
{
    for (size_t i = 0; i < n; i++)
        if (pattern[i] == 'a' ? !g_ascii_isprint(text[i]) && !g_ascii_isspace(text[i]) : pattern[i] != text[i])
            return false;
    return true;
}

const char *encoding_wide(const char *text, size_t len)
{
    static const struct {
        const char *pattern;
        size_t len;
        const char *name;
    } starts[] = {
            {"\xFF\xFE\0\0", 4, "UTF-32LE"},
            {"\0\0\xFE\xFF", 4, "UTF-32BE"},
            {"\xFF\xFE", 2, "UTF-16LE"},
            {"\xFE\xFF", 2, "UTF-16BE"},
            {"a\0a\0", 4, "UTF-16LE"},
            {"\0a\0a", 4, "UTF-16BE"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(starts); i++)
        if (len >= starts[i].len && matches(starts[i].pattern, starts[i].len, text))
            return starts[i].name;
    return NULL;
}

static gunichar read_unit(const char *text, size_t width, bool big_endian)
{
    gunichar unit = 0;
    for (size_t i = 0; i < width; i++)
        unit = unit << 8 | (guchar)text[big_endian ? i : width - 1 - i];
    return unit;
}

bool encoding_append_wide(GString *utf8, const char *encoding, const char *text, size_t len, size_t *ret_used)
{
    size_t width = g_str_has_prefix(encoding, "UTF-16") ? 2 : 4, used = 0;
    bool big_endian = g_str_has_suffix(encoding, "BE");
    while (len - used >= width) {
        gunichar c = read_unit(text + used, width, big_endian);
        bool begins_pair = width == 2 && c >= 0xD800 && c <= 0xDBFF;
        if (begins_pair) {
            if (len - used < 2 * width)
                break;
            used += width;
            gunichar low = read_unit(text + used, width, big_endian);
            if (low < 0xDC00 || low > 0xDFFF)
                return false;
            c = 0x10000 + ((c - 0xD800) << 10) + (low - 0xDC00);
        }
        if (!g_unichar_validate(c))
            return false;
        g_string_append_unichar(utf8, c);
        used += width;
    }
    *ret_used = used;
    return true;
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
