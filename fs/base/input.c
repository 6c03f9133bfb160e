#include "fs/base/input.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include "fs/base/encoding.h"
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

static int append_line(GString *out, const struct text_line *line, enum input_kind kind, char **ret_why)
{
    if (memchr(line->text, '\0', line->len))
        return explain(-EINVAL, ret_why, "line %zu contains a NUL byte: the file is binary, not text", line->number);
    bool is_utf8 = g_utf8_validate_len(line->text, line->len, NULL);
    if (!is_utf8 && kind != INPUT_PROPERTIES)
        return explain(-EINVAL, ret_why, "line %zu is not UTF-8. Save the file as UTF-8", line->number);
    g_autofree char *converted = is_utf8 ? NULL : encoding_from_latin1(line->text, line->len);
    g_string_append_len(out, converted ?: line->text, converted ? -1 : (gssize)line->len);
    if (line->ended)
        g_string_append_c(out, '\n');
    return 1;
}

int input_decode(const char *bytes, size_t len, enum input_kind kind, char **ret, char **ret_why)
{
    g_autofree char *utf8 = encoding_has_utf16_mark(bytes, len) ? encoding_from_utf16(bytes, len) : NULL;
    g_autoptr(GString) text = g_string_new(NULL);
    FILE *in = fmemopen(utf8 ? utf8 : (char *)bytes, utf8 ? strlen(utf8) : len, "r");
    if (!in)
        return explain(-errno, ret_why, "%s", g_strerror(errno));
    struct line_reader *lines = line_reader_new(in, SIZE_MAX, UINT64_MAX);
    struct text_line line;
    int rc = 1;
    while (rc > 0 && (rc = line_reader_next(lines, &line, ret_why)) > 0)
        rc = append_line(text, &line, kind, ret_why);
    line_reader_free(lines);
    fclose(in);
    if (rc == 0)
        *ret = g_string_free(g_steal_pointer(&text), FALSE);
    return rc;
}

int input_read_text(const char *file, enum input_kind kind, size_t limit, char **ret, char **ret_why)
{
    g_autofree char *bytes = NULL, *why = NULL;
    size_t len = 0;
    int rc = input_read(file, limit, &bytes, &len, ret_why);
    if (rc < 0)
        return rc;
    rc = input_decode(bytes, len, kind, ret, &why);
    return rc < 0 ? explain(rc, ret_why, "%s: %s", file, why) : 0;
}
