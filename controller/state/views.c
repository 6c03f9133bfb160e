/* `views/NAME`: the text of `tables/NAME`, with a header, aligned columns and units. */
#include <string.h>
#include "controller/readers/fields.h"
#include "controller/state/for_people.h"
#include "controller/state/table.h"
#include "fs/base/clock.h"
#include "fs/base/units.h"

enum column_type {
    COLUMN_END,
    COLUMN_TEXT,
    COLUMN_VERBATIM, /* `-` is a value, and does not mean unknown */
    COLUMN_LEADER,   /* -1 means none */
    COLUMN_COUNT,
    COLUMN_SIZE,
    COLUMN_TIME,
    /* These two have no field in the table, and are computed from the two before them. */
    COLUMN_USED,     /* after the free and the total bytes */
    COLUMN_PROGRESS, /* after the copied and the total bytes */
};

enum { MAX_COLUMNS = 6, BAR_WIDTH = 10 };

static const struct view {
    const char *name, *headers;
    enum column_type types[MAX_COLUMNS + 1];
    const char *if_empty;
    const char *details;     /* where to go from here; may be NULL */
    const char *why_unknown; /* for a `-` that the table does not explain with a warning; may be NULL */
    /* The columns, as bits, in which the table has `-` without a warning for a value that does not exist. */
    unsigned optional;
    file_function *read; /* gives the rows instead of the table's function; may be NULL */
} views[] = {
        {"problems", "LEVEL,RULE,SUBJECT,TEXT", {COLUMN_TEXT, COLUMN_TEXT, COLUMN_VERBATIM, COLUMN_TEXT},
                .if_empty = "There are no problems."},
        {"topics", "TOPIC,>SIZE,>MESSAGES,LAST WRITE,>GROUPS",
                {COLUMN_TEXT, COLUMN_SIZE, COLUMN_COUNT, COLUMN_TIME, COLUMN_COUNT}, .if_empty = "There are no topics.",
                .details = ".state/topics/TOPIC/status", .optional = 1 << 3},
        {"partitions", "TOPIC,>PARTITION,>LEADER,REPLICAS,ISR",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_LEADER, COLUMN_TEXT, COLUMN_TEXT},
                .if_empty = "There are no partitions."},
        {"replicas", "TOPIC,>PARTITION,>BROKER,>SIZE", {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_SIZE},
                .if_empty = "There are no replicas."},
        {"disks", ">BROKER,>LOGS,>FREE,>TOTAL,>USED,PATH",
                {COLUMN_TEXT, COLUMN_SIZE, COLUMN_SIZE, COLUMN_SIZE, COLUMN_USED, COLUMN_TEXT},
                .if_empty = "There are no brokers.",
                .why_unknown = "a broker does not report the size of its disks, as before Kafka 3.3"},
        {"moves", "TOPIC,>PARTITION,>TO BROKER,>COPIED,>TOTAL,PROGRESS",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_SIZE, COLUMN_SIZE, COLUMN_PROGRESS},
                .if_empty = "No replica is being copied.",
                .details = ".state/admin/throttle sets the speed of this mount's moves"},
        {"groups", "GROUP,STATE,>MEMBERS,>LAG,PROBLEM",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_TEXT}, .if_empty = "There are no groups.",
                .details = ".state/groups/GROUP/status",
                .why_unknown = "a group has no lag until it has committed an offset", .read = read_marked_groups},
        {"offsets", "GROUP,TOPIC,>PARTITION,>COMMITTED,>END,>LAG",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_COUNT},
                .if_empty = "No group has an offset.",
                .why_unknown = "a partition has no lag until the group has committed an offset", .optional = 1 << 3},
        {"quorum", ">NODE,ROLE,>END OFFSET,>LAG,LAST FETCH",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_COUNT, COLUMN_COUNT, COLUMN_TIME},
                .if_empty = "The quorum has no nodes.",
                .why_unknown = "a node has not fetched from this leader, or the leader does not tell when"},
        {"acls", "FILE,PERMISSION,OPERATION,HOST,PRINCIPAL",
                {COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT, COLUMN_TEXT}, .if_empty = "There are no ACLs."},
};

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

static const struct view *find_view(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(views); i++)
        if (strcmp(views[i].name, name) == 0)
            return &views[i];
    g_assert_not_reached();
}

static const struct state_row *find_table(const char *name)
{
    g_autofree char *pattern = g_strconcat("tables/", name, NULL);
    for (size_t i = 0; i < n_state_rows; i++)
        if (strcmp(state_rows[i].pattern, pattern) == 0)
            return &state_rows[i];
    g_assert_not_reached();
}

void read_table_view(struct state_file *f)
{
    struct query *q = f->query;
    if (!begin_file_for_people(f))
        return;
    const struct view *view = find_view(f->file);
    const char *table = read_other_file(f, view->read ? view->read : find_table(f->file)->read, 0);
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
