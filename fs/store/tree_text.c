#include "fs/store/tree_text.h"

#include <errno.h>
#include <glib.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "fs/base/line_reader.h"
#include "fs/base/log.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"
#include "fs/base/explain.h"

#define ZXID_MAX (INT64_MAX / 2) /* so that there are many more */

/* ---- writing ---- */

struct line {
    char *path;
    struct bytes *data;
    struct zstat stat;
};

struct tree_text {
    GArray *lines;
};

static void clear_line(void *p)
{
    struct line *line = p;
    g_free(line->path);
    bytes_unref(line->data);
}

struct tree_text *tree_text_new(void)
{
    struct tree_text *t = g_new(struct tree_text, 1);
    t->lines = g_array_new(FALSE, FALSE, sizeof(struct line));
    g_array_set_clear_func(t->lines, clear_line);
    return t;
}

void tree_text_free(struct tree_text *t)
{
    g_array_unref(t->lines);
    g_free(t);
}

bool tree_text_can_hold(const struct bytes *data)
{
    return bytes_error(data) == 0 || data == &bytes_denied;
}

void tree_text_add(void *tree_text, const char *path, struct bytes *data, const struct zstat *stat)
{
    struct tree_text *t = tree_text;
    struct line line = {.path = g_strdup(path), .data = bytes_ref(data), .stat = *stat};
    g_array_append_val(t->lines, line);
}

/* A slash is below every other character, so that the children of `a` come before `a!`. */
static int compare_paths(const void *a, const void *b)
{
    const char *x = ((const struct line *)a)->path, *y = ((const struct line *)b)->path;
    while (*x && *x == *y) {
        x++;
        y++;
    }
    int p = *x == '/' ? 1 : (unsigned char)*x, q = *y == '/' ? 1 : (unsigned char)*y;
    return p - q;
}

static void append_escaped(GString *out, const char *text, size_t len, const char *also)
{
    const char *end = text + len;
    while (text < end) {
        const char *p = text;
        while (p < end && *p != '\\' && *p != '\n' && !strchr(also, *p))
            p++;
        text_append_without_controls(out, text, (size_t)(p - text));
        if (p < end && *p == '\\')
            g_string_append(out, "\\\\");
        else if (p < end && *p == '\n')
            g_string_append(out, "\\n");
        else if (p < end)
            g_string_append_printf(out, "\\x%02x", (unsigned char)*p);
        text = p + (p < end);
    }
}

static void append_line(GString *out, const struct line *line)
{
    const struct zstat *s = &line->stat;
    append_escaped(out, line->path, strlen(line->path), " ");
    g_string_append_printf(out,
            " czxid=%" PRId64 " mzxid=%" PRId64 " pzxid=%" PRId64 " ctime=%" PRId64 " mtime=%" PRId64
            " version=%" PRId32 " cversion=%" PRId32,
            s->czxid, s->mzxid, s->pzxid, s->ctime, s->mtime, s->version, s->cversion);
    if (s->ephemeral_owner)
        g_string_append_printf(out, " ephemeralOwner=%" PRId64, s->ephemeral_owner);
    if (line->data) {
        g_string_append(out, " data=");
        append_escaped(out, line->data->data, line->data->len, "");
    }
    g_string_append_c(out, '\n');
}

int tree_text_print(struct tree_text *t, FILE *out)
{
    g_autoptr(GString) text = g_string_new(NULL);
    g_array_sort(t->lines, compare_paths);
    for (guint i = 0; i < t->lines->len; i++) {
        g_string_truncate(text, 0);
        append_line(text, &g_array_index(t->lines, struct line, i));
        fwrite(text->str, 1, text->len, out);
    }
    return fflush(out) != 0 || ferror(out) ? -EIO : 0;
}

void tree_text_append(struct tree_text *t, GString *out)
{
    g_array_sort(t->lines, compare_paths);
    for (guint i = 0; i < t->lines->len; i++)
        append_line(out, &g_array_index(t->lines, struct line, i));
}

/* ---- reading ---- */

/* Undoes the escapes in place; false if one is not ours. */
static bool unescape(char *text, size_t *len)
{
    char *out = text, *end = text + *len;
    for (char *p = text; p < end;) {
        if (*p != '\\') {
            *out++ = *p++;
        } else if (end - p >= 2 && (p[1] == '\\' || p[1] == 'n')) {
            *out++ = p[1] == 'n' ? '\n' : '\\';
            p += 2;
        } else if (end - p >= 4 && p[1] == 'x' && g_ascii_isxdigit(p[2]) && g_ascii_isxdigit(p[3])) {
            *out++ = (char)(g_ascii_xdigit_value(p[2]) << 4 | g_ascii_xdigit_value(p[3]));
            p += 4;
        } else {
            return false;
        }
    }
    *len = (size_t)(out - text);
    return true;
}

static bool parse_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
    char *end;
    errno = 0;
    long long value = strtoll(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || g_ascii_isspace(*text) || value < min || value > max)
        return false;
    *ret = value;
    return true;
}

/* "czxid=1" */
static const char *parse_field(char *field, struct zstat *stat)
{
    const struct {
        const char *name;
        int64_t min, max;
        int64_t *number;
        int32_t *counter;
    } fields[] = {
            {"czxid", 0, ZXID_MAX, &stat->czxid, NULL},
            {"mzxid", 0, ZXID_MAX, &stat->mzxid, NULL},
            {"pzxid", 0, ZXID_MAX, &stat->pzxid, NULL},
            {"ctime", INT64_MIN, INT64_MAX, &stat->ctime, NULL},
            {"mtime", INT64_MIN, INT64_MAX, &stat->mtime, NULL},
            {"ephemeralOwner", INT64_MIN, INT64_MAX, &stat->ephemeral_owner, NULL},
            {"version", INT32_MIN, INT32_MAX, NULL, &stat->version},
            {"cversion", INT32_MIN, INT32_MAX, NULL, &stat->cversion},
    };
    char *value = strchr(field, '=');
    if (!value)
        return "a field without `=`";
    *value++ = '\0';
    for (size_t i = 0; i < G_N_ELEMENTS(fields); i++) {
        if (strcmp(field, fields[i].name) != 0)
            continue;
        int64_t number;
        if (!parse_number(value, fields[i].min, fields[i].max, &number))
            return "not a number";
        if (fields[i].counter)
            *fields[i].counter = (int32_t)number;
        else
            *fields[i].number = number;
        return NULL;
    }
    return "unknown field";
}

static const char *parse_data(char *text, size_t len, struct bytes **ret)
{
    if (!unescape(text, &len))
        return "invalid backslash escape";
    *ret = bytes_new(text, len);
    return NULL;
}

static const char *parse_path(char *text, char **ret)
{
    size_t len = strlen(text);
    if (!unescape(text, &len))
        return "invalid backslash escape";
    text[len] = '\0';
    if (strlen(text) != len || !path_valid(text))
        return "invalid path";
    *ret = g_strdup(text);
    return NULL;
}

#define BLANKS " \t"

/* Ends the word at `text`, and returns the start of the next. */
static char *cut_word(char *text)
{
    char *end = text + strcspn(text, BLANKS), *next = end + strspn(end, BLANKS);
    *end = '\0';
    return next;
}

/* Takes a line apart, which it changes. The caller owns the line's path and data, also after an error. */
static const char *parse_line(char *text, size_t len, struct line *ret)
{
    if (strlen(text) != len)
        return "unexpected NUL byte";
    char *path = text + strspn(text, BLANKS), *rest = cut_word(path);
    const char *wrong = parse_path(path, &ret->path);
    while (!wrong && *rest) {
        if (g_str_has_prefix(rest, "data="))
            return parse_data(rest + 5, len - (size_t)(rest + 5 - text), &ret->data);
        char *field = rest;
        rest = cut_word(field);
        wrong = parse_field(field, &ret->stat);
    }
    return wrong;
}

static const char *read_line(const struct text_line *text, node_taker *add, void *arg)
{
    struct line line = {0};
    if (!text->ended)
        return "no final newline: the dump is truncated";
    const char *wrong = parse_line(text->text, text->len, &line);
    if (!wrong)
        wrong = add(arg, line.path, line.data, &line.stat);
    clear_line(&line);
    return wrong;
}

struct tally {
    size_t lines, bad; /* blank lines do not count */
    size_t first_bad;  /* its number */
    const char *wrong; /* with that line */
};

/* Stops after `max_bad` bad lines, unless they are a minority. */
static int read_lines(FILE *in, size_t max_bad, node_taker *add, void *arg, struct tally *t, char **ret_why)
{
    struct line_reader *reader = line_reader_new(in, TREE_TEXT_MAX_LINE, TREE_TEXT_MAX_SIZE);
    struct text_line text;
    bool warned = false;
    int rc;
    while ((rc = line_reader_next(reader, &text, ret_why)) > 0) {
        if (strspn(text.text, BLANKS) == text.len)
            continue;
        bool foreign = !warned && !g_utf8_validate_len(text.text, text.len, NULL);
        const char *wrong = read_line(&text, add, arg);
        t->lines++;
        if (!wrong && foreign) { /* --dump escapes such bytes, so an editor has changed the encoding */
            log_warning("line %zu of the dump is not UTF-8; its bytes are used unchanged", text.number);
            warned = true;
        }
        if (wrong && t->bad++ == 0) {
            t->first_bad = text.number;
            t->wrong = wrong;
        }
        if (t->bad > max_bad && (max_bad == 0 || t->bad > t->lines / 2))
            break;
    }
    line_reader_free(reader);
    if (rc == 0 && t->lines == 0) /* a dump has a line for the root at least: what wrote this has failed */
        return explain(-EINVAL, ret_why, "the input is empty");
    return MIN(rc, 0);
}

int tree_text_read(FILE *in, node_taker *add, void *arg, char **ret_why)
{
    struct tally t = {0};
    int rc = read_lines(in, 0, add, arg, &t, ret_why);
    return rc == 0 && t.bad > 0 ? explain(-EINVAL, ret_why, "line %zu: %s", t.first_bad, t.wrong) : rc;
}

int tree_text_salvage(FILE *in, node_taker *add, void *arg, char **ret_why)
{
    enum { MAX_BAD = 1000000 }; /* a large file of another kind is not read to its end */
    struct tally t = {0};
    int rc = read_lines(in, MAX_BAD, add, arg, &t, ret_why);
    if (rc < 0 || t.bad == 0)
        return rc;
    if (t.bad >= t.lines - t.lines / 2) /* any file has a line that looks like a path */
        return explain(-EINVAL, ret_why, "not a dump written by --dump: line %zu: %s", t.first_bad, t.wrong);
    return explain(-EUCLEAN, ret_why, "line %zu: %s; left out %zu of %zu lines", t.first_bad, t.wrong, t.bad, t.lines);
}
