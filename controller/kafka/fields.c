#include "controller/kafka/fields.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>
#include "fs/base/text.h"
#include "fs/tree/path.h"

void append_encoded(GString *out, const char *text, const char *reserved)
{
    for (size_t len; *text; text += len) {
        char character[8] = {0};
        len = strnlen(text, (size_t)(g_utf8_next_char(text) - text));
        if (len > 1 && path_valid_name(memcpy(character, text, len)))
            g_string_append(out, character);
        else
            text_append_percent(out, text, len, reserved);
    }
}

char *decode_percent(const char *text)
{
    g_auto(GStrv) parts = g_strsplit(text, "%00", -1);
    for (char **part = parts; *part; part++) {
        char *decoded = g_uri_unescape_string(*part, NULL);
        if (!decoded)
            return NULL;
        g_free(*part);
        *part = decoded;
        if (!g_utf8_validate(decoded, -1, NULL))
            return NULL;
    }
    return g_strjoinv(TEXT_NUL, parts);
}

void append_field(GString *out, const char *text, const char *after)
{
    append_encoded(out, *text ? text : "-", "% ");
    g_string_append(out, after);
}

void append_number(GString *out, int64_t number, const char *after)
{
    char digits[24] = "-";
    if (number >= 0)
        g_snprintf(digits, sizeof digits, "%" PRId64, number);
    g_string_append(out, digits);
    g_string_append(out, after);
}

void append_time(GString *out, int64_t ms, const char *after)
{
    const int64_t year_10000_ms = 253402300800000; /* a producer can set any timestamp */
    char text[32] = "-";
    struct tm tm;
    if (ms >= 0 && ms < year_10000_ms && gmtime_r(&(time_t){ms / 1000}, &tm))
        (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &tm);
    g_string_append(out, text);
    g_string_append(out, after);
}
