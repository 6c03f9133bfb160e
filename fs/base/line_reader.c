#include "fs/base/line_reader.h"

#include <errno.h>
#include <glib.h>
#include <string.h>
#include <sys/stat.h>
#include "fs/base/encoding.h"
#include "fs/base/explain.h"

#define CHUNK 65536

struct line_reader {
    FILE *in;
    size_t max_line;
    uint64_t max_size, size;
    size_t number; /* lines returned */
    GString *text; /* with LF as the only line end */
    size_t start;  /* of the next line in `text` */
    bool after_cr, at_end;
    char chunk[CHUNK];
};

struct line_reader *line_reader_new(FILE *in, size_t max_line, uint64_t max_size)
{
    struct line_reader *r = g_new(struct line_reader, 1);
    *r = (struct line_reader){.in = in, .max_line = max_line, .max_size = max_size, .text = g_string_new(NULL)};
    return r;
}

void line_reader_free(struct line_reader *r)
{
    g_string_free(r->text, TRUE);
    g_free(r);
}

static void append_with_lf(struct line_reader *r, const char *text, size_t len)
{
    for (const char *end = text + len; text < end;) {
        text += r->after_cr && *text == '\n';
        const char *cr = memchr(text, '\r', (size_t)(end - text));
        g_string_append_len(r->text, text, (cr ? cr : end) - text);
        r->after_cr = cr != NULL;
        if (cr)
            g_string_append_c(r->text, '\n');
        text = cr ? cr + 1 : end;
    }
}

/* A regular file can be refused without reading it. */
static uint64_t known_size(const struct line_reader *r)
{
    struct stat st;
    int fd = fileno(r->in);
    return fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? MAX((uint64_t)st.st_size, r->size) : r->size;
}

static int fill(struct line_reader *r, char **ret_why)
{
    size_t n = fread(r->chunk, 1, CHUNK, r->in);
    if (ferror(r->in))
        return explain(-EIO, ret_why, "cannot read: %s", g_strerror(errno));
    bool first = r->size == 0;
    r->size += n;
    r->at_end = n < CHUNK;
    if ((first ? known_size(r) : r->size) > r->max_size)
        return explain(-EFBIG, ret_why, "larger than the limit of %u MiB", (unsigned)(r->max_size >> 20));
    g_string_erase(r->text, 0, (gssize)r->start);
    r->start = 0;
    append_with_lf(r, r->chunk, n);
    return 0;
}

int line_reader_next(struct line_reader *r, struct text_line *ret, char **ret_why)
{
    size_t len = 0;
    char *text, *newline;
    for (;;) {
        text = r->text->str + r->start;
        size_t rest = r->text->len - r->start;
        newline = memchr(text + len, '\n', rest - len);
        len = newline ? (size_t)(newline - text) : rest;
        if (len > r->max_line)
            return explain(
                    -EFBIG, ret_why, "line %zu: longer than the limit of %zu MiB", r->number + 1, r->max_line >> 20);
        if (newline || r->at_end)
            break;
        int rc = fill(r, ret_why);
        if (rc < 0)
            return rc;
    }
    if (!newline && len == 0)
        return 0;
    const char *why = r->number == 0 ? encoding_why_refused(text, len) : NULL;
    if (why)
        return explain(-EINVAL, ret_why, "%s", why);
    r->start += len + (newline != NULL);
    text[len] = '\0';
    size_t mark = encoding_mark(text, len); /* on any line: files get concatenated */
    *ret = (struct text_line){.text = text + mark, .len = len - mark, .number = ++r->number, .ended = newline != NULL};
    return 1;
}
