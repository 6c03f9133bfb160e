#pragma once
/* Reads a user's file whole, up to a limit. docs/reference/limits.md lists the limits. */
#include <stdio.h>

/* Properties, JAAS files, certificates, key stores and the files of config providers. */
#define INPUT_MAX_SETTINGS ((size_t)16 << 20)

/* The bytes of `file`, which may be a pipe, followed by a NUL that `*ret_len` does not count.
 * 0 or -errno with a line that names the file; -EFBIG above `limit`, a multiple of 1 MiB. */
int input_read(const char *file, size_t limit, char **ret, size_t *ret_len, char **ret_why);

/* The same as UTF-8 text with LF line ends (fs/base/line_reader.h). A line that is not UTF-8 is read as ISO 8859-1, as
 * Java reads properties. -EINVAL if the file holds a NUL. */
int input_read_text(const char *file, size_t limit, char **ret, char **ret_why);
/* The same for an open stream. The reason does not name it. */
int input_text(FILE *in, size_t limit, char **ret, char **ret_why);
