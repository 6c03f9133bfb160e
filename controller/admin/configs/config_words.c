#include "controller/admin/configs/config_words.h"

#include "controller/config/java_text.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

/* Formats `n` in the unit that the key's suffix implies, since Kafka's definitions have no units. Returns NULL if the
 * key has no unit. */
static char *format_in_unit(const char *key, int64_t n)
{
    static const struct {
        const char *suffix;
        int64_t ms;
    } durations[] = {{".ms", 1}, {".seconds", 1000}, {".secs", 1000}, {".minutes", 60000}, {".hours", 3600000}};
    bool is_rate = g_str_has_suffix(key, "_byte_rate") || g_str_has_suffix(key, ".throttled.rate") ||
                   g_str_has_suffix(key, ".bytes.per.second");
    if (is_rate) {
        g_autofree char *size = units_size(n);
        return g_strconcat(size, "/s", NULL);
    }
    if (g_str_has_suffix(key, ".bytes") || g_str_has_suffix(key, ".buffer.size"))
        return units_size(n);
    for (size_t i = 0; i < G_N_ELEMENTS(durations); i++)
        if (g_str_has_suffix(key, durations[i].suffix) && !__builtin_mul_overflow(n, durations[i].ms, &n))
            return units_duration(n);
    return NULL;
}

char *config_value_words(const char *key, const char *value, bool is_default)
{
    g_autofree char *shown = text_without_secret(value), *number = g_strstrip(g_strdup(value)), *note = NULL;
    int64_t n = 0;
    /* Zero, negative numbers and INT64_MAX mean "off" or "no limit". */
    if (java_parse_long(number, &n) && n > 0 && n < INT64_MAX)
        note = format_in_unit(key, n);
    if (note)
        return g_strdup_printf("%s (%s%s)", shown, note, is_default ? ", default" : "");
    return g_strconcat(shown, is_default ? " (default)" : "", NULL);
}
