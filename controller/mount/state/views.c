/* `views/NAME`: the text of `tables/NAME`, with a header, aligned columns and units. */
#include <string.h>
#include "controller/kafka/fields.h"
#include "controller/mount/state/for_people.h"
#include "controller/mount/state/table.h"
#include "fs/base/clock.h"
#include "fs/base/units.h"

enum { BAR_WIDTH = 10 };

struct rendering {
    const struct view *view;
    Sheet *sheet;
    unsigned optional; /* as in the view, but 0 if the table has a warning */
    int64_t now_ms;
    int64_t last_sizes[2];
    bool has_unknown;
};

static void add_computed(struct rendering *r, enum column_type type)
{
    int64_t part = r->last_sizes[0], total = r->last_sizes[1];
    g_autoptr(GString) cell = g_string_new(NULL);
    if (part < 0 || total < 0 || (type == COLUMN_USED && total == 0)) {
        g_string_append(cell, UNKNOWN_WORD);
    } else if (type == COLUMN_USED) {
        g_string_printf(cell, "%d %%", percent_of(total - part, total));
    } else {
        append_bar(cell, part, total, BAR_WIDTH);
        if (total > 0)
            g_string_append_printf(cell, " %3d %%", percent_of(part, total));
    }
    sheet_text(r->sheet, cell->str);
}

static void add_field(struct rendering *r, unsigned column, const char *field)
{
    enum column_type type = r->view->types[column];
    bool is_missing = type != COLUMN_VERBATIM && strcmp(field, "-") == 0;
    int64_t number = is_missing ? UNKNOWN : g_ascii_strtoll(field, NULL, 10);
    if (type == COLUMN_SIZE) {
        r->last_sizes[0] = r->last_sizes[1];
        r->last_sizes[1] = number;
    }
    if (is_missing) {
        bool does_not_exist = r->optional & (1U << column);
        r->has_unknown |= !does_not_exist;
        sheet_text(r->sheet, does_not_exist ? "none" : UNKNOWN_WORD);
    } else if (type == COLUMN_LEADER && number < 0) {
        sheet_text(r->sheet, "none");
    } else if (type == COLUMN_COUNT) { /* A lag is negative if the committed offset is beyond the end. */
        g_autofree char *count = units_count(number);
        sheet_text(r->sheet, count);
    } else if (type == COLUMN_SIZE) {
        sheet_size(r->sheet, number);
    } else if (type == COLUMN_TIME) {
        g_autoptr(GDateTime) time = g_date_time_new_from_iso8601(field, NULL);
        sheet_time(r->sheet, time ? g_date_time_to_unix(time) * 1000 : UNKNOWN, r->now_ms);
    } else {
        sheet_text(r->sheet, field);
    }
}

/* The last field takes the rest of the line, because it may have spaces. */
static void add_row(struct rendering *r, char *line)
{
    const enum column_type *types = r->view->types;
    for (unsigned column = 0; types[column] != COLUMN_END; column++) {
        if (types[column] == COLUMN_USED || types[column] == COLUMN_PROGRESS) {
            add_computed(r, types[column]);
            continue;
        }
        const char *field = strsep(&line, types[column + 1] == COLUMN_END ? "" : " ");
        add_field(r, column, field ? field : "-");
    }
}

void read_table_view(struct state_file *f)
{
    struct query *q = f->query;
    if (!begin_file_for_people(f))
        return;
    const struct state_row *table_row = &state_rows()[f->variant];
    const struct view *view = table_row->view;
    const char *table = read_other_file(f, view->read ? view->read : table_row->read, 0);
    bool has_doubt = !table || q->warnings->len > 0;
    g_autoptr(Sheet) sheet = sheet_new(view->headers);
    g_autofree char *lines = g_strdup(table);
    struct rendering r = {
            .view = view, .sheet = sheet, .optional = has_doubt ? 0 : view->optional, .now_ms = wall_time_ms()};
    for (char *rest = lines; rest && *rest;)
        add_row(&r, strsep(&rest, "\n"));
    sheet_append(sheet, f->text);

    bool has_rows = table && *table;
    if (!has_rows && !has_doubt)
        g_string_append_printf(f->text, "%s\n", view->if_empty);
    if (r.has_unknown && !has_doubt)
        query_log(q, 0, "%s", view->why_unknown ? view->why_unknown : "the cluster does not report these fields");
    if (has_doubt || r.has_unknown || (has_rows && view->details))
        g_string_append_c(f->text, '\n');
    append_doubts(f, "all rows");
    if (has_rows && view->details)
        g_string_append_printf(f->text, "More: %s\n", view->details);
}
