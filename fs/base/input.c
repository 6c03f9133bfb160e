#include "fs/base/input.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include "fs/base/explain.h"
#include "fs/base/line_reader.h"
#include "fs/base/procfs.h"

static int refuse(int err, const char *file, char **ret_why)
{
    bool is_descriptor = g_str_has_prefix(file, "/dev/fd/") || strcmp(file, "/dev/stdin") == 0;
    if (is_descriptor && !procfs_is_mounted())
        return explain(-err, ret_why, "%s: " PROCFS_IS_MISSING, file);
    return explain(-err, ret_why, "%s: %s", file, g_strerror(err));
}

int input_read(const char *file, size_t limit, char **ret, size_t *ret_len, char **ret_why)
{
    FILE *in = fopen(file, "re");
    if (!in)
        return refuse(errno, file, ret_why);
    g_autoptr(GString) bytes = g_string_new(NULL);
    char chunk[BUFSIZ];
    while (bytes->len <= limit && !feof(in) && !ferror(in))
        g_string_append_len(bytes, chunk, (gssize)fread(chunk, 1, sizeof chunk, in));
    int err = ferror(in) ? errno : 0;
    fclose(in);
    if (err != 0)
        return refuse(err, file, ret_why);
    if (bytes->len > limit)
        return explain(-EFBIG, ret_why, "%s: larger than the limit of %zu MiB", file, limit >> 20);
    *ret_len = bytes->len;
    *ret = g_string_free(g_steal_pointer(&bytes), FALSE);
    return 0;
}

static void append_as_utf8(GString *out, const struct text_line *line)
{
    if (g_utf8_validate_len(line->text, line->len, NULL))
        g_string_append_len(out, line->text, (gssize)line->len);
    else
        for (size_t i = 0; i < line->len; i++)
            g_string_append_unichar(out, (unsigned char)line->text[i]);
    if (line->ended)
        g_string_append_c(out, '\n');
}

int input_text(FILE *in, size_t limit, char **ret, char **ret_why)
{
    g_autoptr(GString) text = g_string_new(NULL);
    struct line_reader *lines = line_reader_new(in, limit, limit);
    struct text_line line;
    int rc;
    while ((rc = line_reader_next(lines, &line, ret_why)) > 0 && !memchr(line.text, '\0', line.len))
        append_as_utf8(text, &line);
    line_reader_free(lines);
    if (rc > 0)
        return explain(-EINVAL, ret_why, "line %zu contains a NUL byte: the file is binary, not text", line.number);
    if (rc == 0)
        *ret = g_string_free(g_steal_pointer(&text), FALSE);
    return rc;
}

int input_read_text(const char *file, size_t limit, char **ret, char **ret_why)
{
    g_autofree char *why = NULL;
    FILE *in = fopen(file, "re");
    if (!in)
        return refuse(errno, file, ret_why);
    int rc = input_text(in, limit, ret, &why);
    fclose(in);
    return rc < 0 ? explain(rc, ret_why, "%s: %s", file, why) : 0;
}
