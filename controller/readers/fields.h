#pragma once
/* The fields of a line of a table. Each function appends one field, and then `after`. Pure. */
#include <glib.h>
#include <stdint.h>

/* Of a number or a time. Any negative one is printed as `-`. */
enum { UNKNOWN = -1 };

/* Percent-encodes the ASCII characters in `reserved`, and those that no name in a mount may have. */
void append_encoded(GString *out, const char *text, const char *reserved);
/* The reverse. To be freed; NULL: a `%` lacks its digits, or the result is not UTF-8. */
char *decode_percent(const char *text);
/* Others choose these texts, which must not shift columns or forge lines. An empty one is `-`. */
void append_field(GString *out, const char *text, const char *after);
void append_number(GString *out, int64_t number, const char *after);
/* RFC 3339, in UTC. */
void append_time(GString *out, int64_t ms, const char *after);

/* For numbers that are not negative, and that a broker may have made up. */
static inline int64_t add_saturating(int64_t a, int64_t b)
{
    return a > INT64_MAX - b ? INT64_MAX : a + b;
}
