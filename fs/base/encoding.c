#include "fs/base/encoding.h"

#include <glib.h>
#include <stdbool.h>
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

size_t encoding_mark_begun(const char *text, size_t len)
{
    size_t n = MIN(len, MARK_LEN);
    return n > 0 && memcmp(text, MARK, n) == 0 ? n : 0;
}

size_t encoding_mark(const char *text, size_t len)
{
    return len >= MARK_LEN ? encoding_mark_begun(text, len) : 0;
}
