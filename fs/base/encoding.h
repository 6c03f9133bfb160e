#pragma once
/* Recognizes the encoding of a text by its first bytes. Pure. */
#include <stddef.h>

/* The number of bytes that encoding_wide() needs to be sure. */
#define ENCODING_HEAD 4

/* "UTF-16LE", "UTF-16BE", "UTF-32LE" or "UTF-32BE", from a byte order mark or from the NUL bytes of ASCII characters.
 * NULL for any other text. */
const char *encoding_wide(const char *text, size_t len);

/* The length of the UTF-8 byte order mark at the start of `text`; 0 if there is none. */
size_t encoding_mark(const char *text, size_t len);
/* The same, but a mark that `len` cuts short counts too. For text that arrives in pieces. */
size_t encoding_mark_begun(const char *text, size_t len);
