#pragma once
/* Byte order marks, and the conversions of text. iconv() is not used, because it loads a shared library for each
 * encoding, which the static build cannot do. Pure. */
#include <glib.h>
#include <stdbool.h>
#include <stddef.h>

bool encoding_has_utf16_mark(const char *text, size_t len);
/* Converts a text that has such a mark to UTF-8, which the caller frees. Returns NULL if it is invalid or has a NUL. */
char *encoding_from_utf16(const char *text, size_t len);
/* Returns a reason if the first bytes show that the text is not UTF-8, or else NULL. */
const char *encoding_why_refused(const char *text, size_t len);
/* ISO 8859-1 as UTF-8, to be freed. */
char *encoding_from_latin1(const char *text, size_t len);
/* UTF-8 as ISO 8859-1, to be freed. NULL if it is not valid, or has a character that ISO 8859-1 lacks. */
char *encoding_to_latin1(const char *utf8);

/* The length of the UTF-8 byte order mark at the start of `text`; 0 if there is none. */
size_t encoding_mark(const char *text, size_t len);
/* The same, but a mark that `len` cuts short counts too. For text that arrives in pieces. */
size_t encoding_mark_begun(const char *text, size_t len);
