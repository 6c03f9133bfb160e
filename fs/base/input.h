#pragma once
/* Reads a user's file whole, up to a limit. docs/reference/limits.md lists the limits. */
#include <stdio.h>

/* Properties, JAAS files, certificates, key stores and the files of config providers. */
#define INPUT_MAX_SETTINGS ((size_t)16 << 20)

/* The bytes of `file`, which may be a pipe, followed by a NUL that `*ret_len` does not count.
 * 0 or -errno with a line that names the file; -EFBIG above `limit`, a multiple of 1 MiB. */
int input_read(const char *file, size_t limit, char **ret, size_t *ret_len, char **ret_why);

enum input_kind {
    INPUT_TEXT,
    INPUT_PROPERTIES, /* A line that is not UTF-8 is read as ISO 8859-1, which is Java's encoding of properties. */
};

/* Reads a file in UTF-8, or in UTF-16 with a byte order mark, and returns it as UTF-8 with LF line ends. Another
 * encoding, or a NUL, gives -EINVAL. */
int input_read_text(const char *file, enum input_kind kind, size_t limit, char **ret, char **ret_why);
/* Does the same for the content of a file. The reason does not name the file. */
int input_decode(const char *bytes, size_t len, enum input_kind kind, char **ret, char **ret_why);
