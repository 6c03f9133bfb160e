/* `status`: the results of health.h on one screen. */
#include <string.h>
#include "controller/state/for_people.h"
#include "controller/state/health.h"

/* `watch` takes two of a terminal's 24 lines for its title. */
enum { SCREEN_LINES = 22 };
enum { FILE_COLUMN = 46, BAR_WIDTH = 20, MAX_REASON_LINES = 4, MAX_LABEL = 30 };
/* The table is left out if it would have fewer lines, with its header and the empty line above it. */
enum { MIN_TABLE_LINES = 4 };
#define INDENT "           "

static unsigned count_lines(const GString *text)
{
    unsigned n = 0;
    for (const char *c = text->str; *c; c++)
        n += *c == '\n';
    return n;
}

static const char *kind_of_cluster(const struct cluster_facts *facts)
{
    if (facts->hosted_brokers)
        return "hosted, ";
    if (!facts->remote_brokers)
        return "saved, ";
    if (facts->kraft)
        return "KRaft, ";
    return facts->in_zookeeper ? "ZooKeeper, " : "";
}

/* Of a long path, the end is what tells clusters apart. */
static void append_title(GString *out, struct query *q, const struct health *h)
{
    const char *label = q->readers->config.source.label ? q->readers->config.source.label : "cluster";
    if (g_path_is_absolute(label) && strlen(label) > MAX_LABEL)
        label = strrchr(label, '/') + 1;
    const char *size = "size unknown";
    if (h->topics != UNKNOWN)
        size = query_format(q, "%s, %s, %s", counted(q, h->brokers.n, "broker"), counted(q, h->topics, "topic"),
                counted(q, h->partitions, "partition"));
    append_wrapped(out, "", query_format(q, "%s: %s%s", label, kind_of_cluster(&q->facts), size), 2, 2);
}

/* The file goes below the text if both do not fit a line. Only a name that is longer than a line is cut. */
static void append_with_file(GString *out, struct query *q, const char *label, const char *text, const char *file)
{
    size_t used = strlen(label) + strlen(text), start = MAX(used + 2, FILE_COLUMN);
    if (start + strlen(file) > SCREEN_COLUMNS)
        start = used + 2;
    if (start + strlen(file) <= SCREEN_COLUMNS) {
        append_wrapped(out, label, query_format(q, "%s%*s%s", text, (int)(start - used), "", file), 0, 1);
        return;
    }
    append_wrapped(out, label, text, 0, 1);
    append_wrapped(out, "    ", file, 0, 1);
}

static void append_verdict(GString *out, struct query *q, const struct health *h, unsigned reason_lines)
{
    if (h->problems.n == 0 && h->unchecked.n == 0)
        g_string_append(out, "\nHealthy: no problems found.\n");
    if (h->problems.n > 0)
        g_string_append(out, "\nPROBLEMS\n");
    WIRE_FOREACH (p, h->problems)
        append_with_file(out, q, "  ", p->text, p->file);
    if (h->unchecked.n > 0)
        g_string_append(out, "\nUNKNOWN\n");
    WIRE_FOREACH (u, h->unchecked)
        append_wrapped(out, "  ", query_format(q, "%s: %s", u->subject, u->why), 4, reason_lines);
}

static void append_activity(GString *out, struct query *q, const struct health *h)
{
    if (h->moves.unfinished > 0 || h->throttle || h->deletions > 0 || h->pending_configs > 0)
        g_string_append_c(out, '\n');
    if (h->moves.unfinished > 0) {
        const char *throttle = h->throttle_known ? "no throttle" : "throttle " UNKNOWN_WORD;
        if (h->throttle)
            throttle = query_format(q, "throttle %s", h->throttle);
        append_wrapped(out, "MOVES      ", move_totals_text(q, &h->moves, BAR_WIDTH), strlen(INDENT), 2);
        append_with_file(out, q, INDENT, throttle, ".state/views/moves");
    } else if (h->throttle) {
        append_with_file(out, q, "THROTTLE   ", h->throttle, h->throttle_file);
    }
    if (h->deletions > 0)
        append_with_file(out, q, "DELETING   ", counted(q, h->deletions, "topic"), h->deletion_file);
    if (h->pending_configs > 0)
        append_with_file(out, q, "PENDING    ",
                query_format(q, "the config of %s", counted(q, h->pending_configs, "topic")), h->pending_file);
}

/* ---- the table of brokers ---- */

static int urgency(const struct broker_health *b)
{
    enum { ABOVE_ANY_DISK = 101 };
    return b->is_down || b->is_silent || b->has_offline_dir ? ABOVE_ANY_DISK : b->disk_percent;
}

static int compare_urgency(const void *a, const void *b)
{
    int order = urgency(b) - urgency(a);
    return order != 0 ? order : id_compare(a, b);
}

static void add_broker(Sheet *sheet, struct query *q, const struct broker_health *b)
{
    const char *disk = UNKNOWN_WORD;
    if (b->disk_bytes != UNKNOWN)
        disk = query_format(q, "%d %% of %s", b->disk_percent, rounded_size(q, b->disk_bytes));
    sheet_id(sheet, b->id);
    sheet_text(sheet, b->state);
    sheet_count(sheet, b->leaders);
    sheet_count(sheet, b->replicas);
    sheet_text(sheet, b->has_offline_dir ? "a log dir is offline" : disk);
}

/* If not all brokers fit, it keeps those that are down, and then those with the fullest disks. */
static void append_brokers(GString *out, struct query *q, struct health *h, int lines)
{
    if (h->brokers.n == 0 || lines < MIN(MIN_TABLE_LINES, h->brokers.n + 2))
        return;
    int32_t all = h->brokers.n;
    if (all > lines - 2) {
        WIRE_SORT(h->brokers, compare_urgency);
        h->brokers.n = lines - 3;
        WIRE_SORT(h->brokers, id_compare);
    }
    g_autoptr(Sheet) sheet = sheet_new("BROKER,STATE,>LEADERS,>REPLICAS,DISK");
    WIRE_FOREACH (b, h->brokers)
        add_broker(sheet, q, b);
    g_string_append_c(out, '\n');
    sheet_append(sheet, out);
    if (h->brokers.n < all)
        append_with_file(out, q, "", query_format(q, "and %s", counted(q, all - h->brokers.n, "more broker")),
                q->reader ? ".state/views/disks" : "brokers/ids");
}

/* ---- the screen ---- */

/* The problems come first, so this cuts the least important lines. */
static void cut_to_screen(GString *text)
{
    if (count_lines(text) <= SCREEN_LINES)
        return;
    g_string_replace(text, "\n\n", "\n", 0);
    if (count_lines(text) <= SCREEN_LINES)
        return;
    while (count_lines(text) >= SCREEN_LINES)
        g_string_truncate(text, (gsize)((char *)memrchr(text->str, '\n', text->len - 1) + 1 - text->str));
    g_string_append(text, "  (the rest does not fit the screen)\n");
}

void read_cluster_status(struct state_file *f)
{
    enum { FOOTER_LINES = 2 };
    struct query *q = f->query;
    struct health h;
    if (!begin_file_for_people(f))
        return;
    check_health(f, &h);
    int left = 0;
    for (unsigned reason_lines = MAX_REASON_LINES; reason_lines > 0 && left < FOOTER_LINES; reason_lines--) {
        append_title(g_string_truncate(f->text, 0), q, &h);
        append_verdict(f->text, q, &h, reason_lines);
        append_activity(f->text, q, &h);
        left = SCREEN_LINES - (int)count_lines(f->text);
    }
    append_brokers(f->text, q, &h, left - FOOTER_LINES);
    if (left >= FOOTER_LINES && q->reader)
        g_string_append(f->text, "\nConsumer lag: .state/views/groups    Topics: .state/views/topics\n");
    cut_to_screen(f->text);
}
