#include "fs/base/text.h"
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

/* Unicode's Bidi_Control characters, and its separators of lines and paragraphs. */
static bool rearranges_text(gunichar c)
{
    return c == 0x061c || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

static void append_escaping(GString *out, const char *text, size_t len, bool for_people)
{
    const char *end = text + len, *plain = text; /* up to `plain` it is in `out` */
    while (text < end) {
        if (*text >= 0x20 && *text < 0x7f) {
            text++;
            continue;
        }
        if (end - text >= 2 && text_at_nul(text)) {
            g_string_append_len(out, plain, text - plain);
            g_string_append(out, "\\x00");
            plain = text += 2;
            continue;
        }
        gunichar c = g_utf8_get_char_validated(text, end - text);
        bool bad = c == (gunichar)-1 || c == (gunichar)-2;
        size_t n = bad ? 1 : (size_t)(g_utf8_next_char(text) - text);
        if (bad || c <= 0x9f || (for_people && rearranges_text(c))) {
            g_string_append_len(out, plain, text - plain);
            for (size_t i = 0; i < n; i++)
                g_string_append_printf(out, "\\x%02x", (unsigned char)text[i]);
            plain = text + n;
        }
        text += n;
    }
    g_string_append_len(out, plain, end - plain);
}

void text_append_without_controls(GString *out, const char *text, size_t len)
{
    append_escaping(out, text, len, /* for_people= */ false);
}

void text_append_printable(GString *out, const char *text, size_t len)
{
    append_escaping(out, text, len, /* for_people= */ true);
}

/* The length of the text up to the end of a key such as ssl.key.password, if a value follows it; else SIZE_MAX. */
static size_t before_secret(const char *text)
{
    static const char *const endings[] = {"password", "secret", "jaas.config", "keystore.key"};
    size_t len = SIZE_MAX;
    for (size_t i = 0; i < G_N_ELEMENTS(endings); i++)
        for (const char *at = text; (at = strcasestr(at, endings[i]));) {
            at += strlen(endings[i]);
            if (at[strspn(at, "\"':= \t")] && strchr("\"':= \t", *at))
                len = MIN(len, (size_t)(at - text));
        }
    return len;
}

const char *text_clip(const char *text)
{
    enum { SHOWN = 80 };
    static _Thread_local char buffers[4][SHOWN + 4];
    static _Thread_local unsigned next;
    size_t len = strnlen(text, SHOWN + 1);
    size_t public = before_secret(text);
    if (len <= SHOWN && public == SIZE_MAX)
        return text;
    char *buf = buffers[next++ % G_N_ELEMENTS(buffers)];
    len = MIN(public, SHOWN);
    while (len > 0 && ((unsigned char)text[len] & 0xC0) == 0x80)
        len--;
    memcpy(buf, text, len);
    memcpy(buf + len, "...", 4);
    return buf;
}

char *text_without_secret(const char *text)
{
    size_t public = before_secret(text);
    return public == SIZE_MAX ? g_strdup(text) : g_strdup_printf("%.*s...", (int)public, text);
}

static void append_escaped(GString *out, const char *text)
{
    for (; *text; text++)
        if (text_at_nul(text)) {
            g_string_append(out, "\\x00");
            text++;
        } else if (g_ascii_iscntrl(*text)) {
            g_string_append_printf(out, "\\x%02X", (unsigned char)*text);
        } else {
            g_string_append_c(out, *text);
        }
}

void text_append_pair(GString *out, const char *key, const char *value)
{
    append_escaped(out, key);
    g_string_append_c(out, '=');
    append_escaped(out, value);
    g_string_append_c(out, '\n');
}

char *text_list(const GPtrArray *names, guint max)
{
    GString *list = g_string_new(NULL);
    for (guint i = 0; i < MIN(names->len, max); i++)
        g_string_append_printf(list, "%s%s", i > 0 ? ", " : "", (char *)names->pdata[i]);
    if (names->len > max)
        g_string_append_printf(list, " and %u more", names->len - max);
    return g_string_free(list, FALSE);
}

GHashTable *text_set_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

int text_compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

GPtrArray *text_sorted_keys(GHashTable *table)
{
    GPtrArray *keys = g_ptr_array_new_full(g_hash_table_size(table), g_free);
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, table);
    while (g_hash_table_iter_next(&it, &key, NULL))
        g_ptr_array_add(keys, g_strdup(key));
    g_ptr_array_sort(keys, text_compare);
    return keys;
}

char *text_shell_word(const char *text)
{
    const char *p = text;
    while (*p && (g_ascii_isalnum(*p) || strchr("%+,-./:@_", *p) || (*p == '=' && p > text)))
        p++;
    return *text && !*p ? g_strdup(text) : g_shell_quote(text);
}

void text_append_percent(GString *out, const char *text, size_t len, const char *reserved)
{
    for (size_t i = 0; i < len; i++) {
        bool is_nul = i + 1 < len && text_at_nul(text + i);
        if (g_ascii_isalnum(text[i]) || (g_ascii_isprint(text[i]) && !strchr(reserved, text[i])))
            g_string_append_c(out, text[i]);
        else
            g_string_append_printf(out, "%%%02X", is_nul ? 0 : (unsigned char)text[i]);
        i += is_nul;
    }
}

GArray *text_utf16(const char *text)
{
    g_autoptr(GArray) all = g_array_new(FALSE, FALSE, sizeof(gunichar2));
    g_auto(GStrv) parts = g_strsplit(text, TEXT_NUL, -1);
    for (char **part = parts; *part; part++) {
        glong n;
        g_autofree gunichar2 *units = g_utf8_to_utf16(*part, -1, NULL, &n, NULL);
        if (!units)
            return NULL;
        bool precedes_nul = part[1] != NULL; /* The terminator of `units` then stands for that NUL. */
        g_array_append_vals(all, units, (guint)n + precedes_nul);
    }
    return g_steal_pointer(&all);
}
