#include "controller/mount/state/layout.h"

#include <inttypes.h>
#include <string.h>
#include "fs/base/text.h"
#include "fs/base/units.h"

/* A longer cell shifts the rest of its own row, so that one long name does not widen all rows. */
enum { MAX_ALIGNED_WIDTH = 60, GAP = 2 };

void append_ascii(GString *out, const char *text)
{
    text_append_percent(out, text, strlen(text), "");
}

/* Returns how much of the text goes on a line with this much room. It breaks at a space if there is one. */
static size_t fitting_length(const char *text, size_t room)
{
    if (strnlen(text, room + 1) <= room)
        return strlen(text);
    const char *space = memrchr(text, ' ', room + 1);
    return space && space > text ? (size_t)(space - text) : room;
}

void append_wrapped(GString *out, const char *label, const char *text, unsigned indent, unsigned max_lines)
{
    g_autoptr(GString) ascii = g_string_new(NULL);
    append_ascii(ascii, text);
    g_string_append(out, label);
    size_t room = SCREEN_COLUMNS - strlen(label);
    const char *rest = ascii->str;
    for (unsigned line = 1; strnlen(rest, room + 1) > room; line++) {
        if (line == max_lines) {
            g_string_append_printf(out, "%.*s...\n", (int)(room - strlen("...")), rest);
            return;
        }
        size_t length = fitting_length(rest, room);
        g_string_append_printf(out, "%.*s\n%*s", (int)length, rest, (int)indent, "");
        rest += length + (rest[length] == ' ');
        room = SCREEN_COLUMNS - indent;
    }
    g_string_append_printf(out, "%s\n", rest);
}

int percent_of(int64_t part, int64_t total)
{
    if (part >= total)
        return 100;
    return part <= 0 ? 0 : MIN((int)((long double)part * 100 / total), 99);
}

void append_bar(GString *out, int64_t done, int64_t total, unsigned width)
{
    unsigned filled = total > 0 ? (unsigned)percent_of(done, total) * width / 100 : 0;
    g_string_append_c(out, '[');
    for (unsigned i = 0; i < width; i++)
        g_string_append_c(out, i < filled ? '#' : '-');
    g_string_append_c(out, ']');
}

/* ---- aligned columns ---- */

struct column {
    size_t width;
    bool aligns_right;
};

struct sheet {
    GArray *columns; /* struct column */
    GString *cells;  /* each ends with a NUL; the titles come first */
    size_t n_cells;
};

struct sheet *sheet_new(const char *headers)
{
    g_auto(GStrv) titles = g_strsplit(headers, ",", -1);
    struct sheet *s = g_new(struct sheet, 1);
    *s = (struct sheet){.columns = g_array_new(FALSE, TRUE, sizeof(struct column)), .cells = g_string_new(NULL)};
    g_array_set_size(s->columns, g_strv_length(titles));
    for (guint i = 0; titles[i]; i++) {
        bool aligns_right = *titles[i] == '>';
        g_array_index(s->columns, struct column, i).aligns_right = aligns_right;
        sheet_text(s, titles[i] + aligns_right);
    }
    return s;
}

void sheet_free(struct sheet *s)
{
    g_array_unref(s->columns);
    g_string_free(s->cells, TRUE);
    g_free(s);
}

void sheet_text(struct sheet *s, const char *text)
{
    struct column *column = &g_array_index(s->columns, struct column, s->n_cells++ % s->columns->len);
    size_t start = s->cells->len;
    append_ascii(s->cells, text);
    size_t width = s->cells->len - start;
    if (width <= MAX_ALIGNED_WIDTH)
        column->width = MAX(column->width, width);
    g_string_append_c(s->cells, '\0');
}

/* Takes ownership of the text, which is NULL for an unknown value. */
static void add_formatted(struct sheet *s, char *text)
{
    sheet_text(s, text ? text : UNKNOWN_WORD);
    g_free(text);
}

void sheet_id(struct sheet *s, int64_t id)
{
    add_formatted(s, id < 0 ? NULL : g_strdup_printf("%" PRId64, id));
}

void sheet_count(struct sheet *s, int64_t count)
{
    add_formatted(s, count < 0 ? NULL : units_count(count));
}

void sheet_size(struct sheet *s, int64_t bytes)
{
    add_formatted(s, bytes < 0 ? NULL : units_rounded_size(bytes));
}

void sheet_time(struct sheet *s, int64_t time_ms, int64_t now_ms)
{
    add_formatted(s, time_ms < 0 ? NULL : units_age(now_ms - time_ms));
}

static void append_spaces(GString *out, size_t n)
{
    for (size_t i = 0; i < n; i++)
        g_string_append_c(out, ' ');
}

void sheet_append(const struct sheet *s, GString *out)
{
    const char *cell = s->cells->str;
    size_t owed = 0; /* Spaces are written only before a text, so that no line ends with one. */
    for (size_t i = 0; i < s->n_cells; i++, cell += strlen(cell) + 1) {
        const struct column *column = &g_array_index(s->columns, struct column, i % s->columns->len);
        size_t padding = column->width - MIN(column->width, strlen(cell));
        owed += column->aligns_right ? padding : 0;
        if (*cell) {
            append_spaces(out, owed);
            g_string_append(out, cell);
            owed = 0;
        }
        owed += GAP + (column->aligns_right ? 0 : padding);
        if ((i + 1) % s->columns->len == 0) {
            g_string_append_c(out, '\n');
            owed = 0;
        }
    }
}
