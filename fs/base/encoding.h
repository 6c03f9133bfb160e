#pragma once
/* Recognizes the encoding of a text by its first bytes, and converts it. iconv() is not used, because it loads a shared
 * library for each of these encodings, which the static build cannot do. Pure. */
#include <glib.h>
#include <stdbool.h>
#include <stddef.h>

/* The number of bytes that encoding_wide() needs to be sure. */
#define ENCODING_HEAD 4

/* "UTF-16LE", "UTF-16BE", "UTF-32LE" or "UTF-32BE", from a byte order mark or from the NUL bytes of ASCII characters.
 * NULL for any other text. */
const char *encoding_wide(const char *text, size_t len);
/* Appends `text`, which is in an encoding that encoding_wide() names, as UTF-8. `*ret_used` does not count a character
 * that `len` cuts short. False if the text is not valid. */
bool encoding_append_wide(GString *utf8, const char *encoding, const char *text, size_t len, size_t *ret_used);
/* UTF-8 as ISO 8859-1, to be freed. NULL if it is not valid, or has a character that ISO 8859-1 lacks. */
char *encoding_to_latin1(const char *utf8);

/* The length of the UTF-8 byte order mark at the start of `text`; 0 if there is none. */
size_t encoding_mark(const char *text, size_t len);
/* The same, but a mark that `len` cuts short counts too. For text that arrives in pieces. */
size_t encoding_mark_begun(const char *text, size_t len);
