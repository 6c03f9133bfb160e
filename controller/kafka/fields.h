#pragma once
/* Formats the fields of the tables in `.state`. A function with the parameter `after` appends one field and then that
 * separator. Pure. */
#include <glib.h>
#include <stdint.h>

/* An unknown number or time. Any negative value is printed as `-`. */
enum { UNKNOWN = -1 };

/* Percent-encodes the ASCII characters in `reserved`, and those that no name in a mount may have. */
void append_encoded(GString *out, const char *text, const char *reserved);
/* Reverses append_encoded(). The caller frees the result. Returns NULL if a `%` lacks its digits, or if the result is
 * not UTF-8. */
char *decode_percent(const char *text);
/* Percent-encodes the text, because a name that a client has chosen must not shift columns or forge lines. An empty
 * text is printed as `-`. */
void append_field(GString *out, const char *text, const char *after);
void append_number(GString *out, int64_t number, const char *after);
/* RFC 3339, in UTC. */
void append_time(GString *out, int64_t ms, const char *after);

/* Adds two numbers that are not negative. It saturates, because a broker can report any value. */
static inline int64_t add_saturating(int64_t a, int64_t b)
{
    return a > INT64_MAX - b ? INT64_MAX : a + b;
}
