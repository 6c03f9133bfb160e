#pragma once
/* Small things about text. Pure. */
#include <glib.h>
#include <stdbool.h>

/* Kafka's strings may contain U+0000. A C string has these two bytes in its place, as in Java's modified UTF-8. They
 * are not valid UTF-8, so they must be translated wherever such a string is sent, stored or shown. */
#define TEXT_NUL "\xC0\x80"
static inline bool text_at_nul(const char *text)
{
    return text[0] == TEXT_NUL[0] && text[1] == TEXT_NUL[1];
}
/* The chars (gunichar2) of the Java string with this text, which may contain TEXT_NUL. NULL: it is not UTF-8. */
GArray *text_utf16(const char *text);

/* Appends `text` with every control character (C0, DEL, C1) and every byte that is not UTF-8 as `\xNN`, so that no
 * name can forge a line or drive a terminal. */
void text_append_without_controls(GString *out, const char *text, size_t len);
/* The same for text that people read. It also escapes the characters that change the direction of text, such as U+202E,
 * because they can make one name look like another. */
void text_append_printable(GString *out, const char *text, size_t len);

/* Percent-encodes the characters in `reserved`, and each byte that is not printable ASCII. TEXT_NUL becomes %00. */
void text_append_percent(GString *out, const char *text, size_t len, const char *reserved);
/* These are the characters that Java's URLEncoder reserves, besides the space. */
#define TEXT_URL_RESERVED "!\"#$%&'()+,/:;<=>?@[\\]^`{|}~"

/* Untrusted text for a reason: at most 80 bytes, cut at a character, and before a password. The result is `text` or one
 * of a few buffers of the thread, good until the fourth call. */
const char *text_clip(const char *text);

/* The same without a limit on the length. To be freed. */
char *text_without_secret(const char *text);

/* Appends the line `key=value`. A control character in either is written as `\xNN`, so that it cannot begin another. */
void text_append_pair(GString *out, const char *key, const char *value);

/* The first `max` names (char *), and a count of the rest: "a, b and 7 more". To be freed. */
char *text_list(const GPtrArray *names, guint max);

/* An empty set that owns its strings. */
GHashTable *text_set_new(void);
/* strcmp() for sorting an array of char *. */
int text_compare(const void *a, const void *b);
/* The keys of a table (char *), copied and sorted. */
GPtrArray *text_sorted_keys(GHashTable *table);

/* `text` as one word for a POSIX shell, quoted if it needs that. Newly allocated. */
char *text_shell_word(const char *text);
