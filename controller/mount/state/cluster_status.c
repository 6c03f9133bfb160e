/* `status`: the verdict, the problems and the brokers on one screen. */
#include <string.h>
#include "controller/mount/state/move_totals.h"
#include "controller/mount/state/problems.h"
#include "fs/base/text.h"
#include "fs/base/units.h"

/* `watch` takes two of a terminal's 24 lines for its title. */
enum { SCREEN_LINES = 22 };
enum { FILE_COLUMN = 46, BAR_WIDTH = 20, MAX_REASON_LINES = 4, MAX_LABEL = 30 };
/* The table is left out if it would have fewer lines, with its header and the empty line above it. */
enum { MIN_TABLE_LINES = 4 };
#define INDENT "           "
#define ALL_PROBLEMS ".state/views/problems"
#define THE_REST "  (the rest is in " ALL_PROBLEMS ")\n"

struct screen {
    GString *out;
    struct arena *memory;
    struct health health;
    const char *label;
    const char *moves;     /* their progress, or NULL if there are none */
    unsigned reason_lines; /* a detail or a reason that needs more lines is left out */
    bool has_left_out;
};

static unsigned count_lines(const GString *text)
{
    unsigned n = 0;
    for (const char *c = text->str; *c; c++)
        n += *c == '\n';
    return n;
}

static const char *kind_of_cluster(const struct snapshot *s)
{
    if (s->kind.hosted_brokers)
        return "hosted, ";
    if (!s->kind.remote_brokers)
        return "saved, ";
    if (s->kraft)
        return "KRaft, ";
    return s->kind.in_zookeeper ? "ZooKeeper, " : "";
}

/* Of a long path, the end is what tells clusters apart. */
static void append_title(const struct screen *screen)
{
    const struct snapshot *s = &screen->health.snapshot;
    const char *label = screen->label ? screen->label : "cluster";
    if (g_path_is_absolute(label) && strlen(label) > MAX_LABEL)
        label = strrchr(label, '/') + 1;
    int64_t partitions = 0;
    WIRE_FOREACH (t, s->topics.topics)
        partitions += t->partitions.n;
    const char *size = "size unknown";
    if (s->has_topics)
        size = arena_format(s->memory, "%s%s, %s, %s", kind_of_cluster(s),
                arena_counted(s->memory, s->brokers.n, "broker"), arena_counted(s->memory, s->topics.topics.n, "topic"),
                arena_counted(s->memory, partitions, "partition"));
    append_wrapped(screen->out, "", arena_format(s->memory, "%s: %s", label, size), 2, 2);
}

/* Returns how long a text can be on a line that also has the label and the file. */
static size_t room_beside(const char *label, const char *file)
{
    g_autofree char *word = text_shell_word(file);
    g_autoptr(GString) rest = g_string_new(label);
    append_ascii(g_string_append(rest, "  "), word);
    return SCREEN_COLUMNS - MIN(rest->len, SCREEN_COLUMNS);
}

/* The file goes below the text if both do not fit a line. Only a name that is longer than a line is cut. */
static void append_with_file(const struct screen *screen, const char *label, const char *text, const char *file)
{
    g_autofree char *word = text_shell_word(file);
    size_t room = room_beside(label, file), width = MIN(room, FILE_COLUMN - strlen(label) - strlen("  "));
    if (strlen(text) <= room) {
        append_wrapped(screen->out, label, arena_format(screen->memory, "%-*s  %s", (int)width, text, word), 0, 1);
        return;
    }
    append_wrapped(screen->out, label, text, 0, 1);
    append_wrapped(screen->out, "    ", word, 0, 1);
}

/* ---- the problems ---- */

/* The last words of a text can qualify the first ones, so it is shown whole or not at all. Returns whether it fits. */
static bool append_whole(struct screen *screen, const char *label, const char *text, unsigned max_lines)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    append_wrapped(lines, label, text, 4, 0);
    bool fits = count_lines(lines) <= max_lines;
    if (fits)
        g_string_append(screen->out, lines->str);
    screen->has_left_out |= !fits;
    return fits;
}

/* Takes the first problems off `rest`, as long as they have the same level and rule. */
static problem_list take_rule(problem_list *rest)
{
    problem_list taken = {.items = rest->items};
    for (; rest->n > 0 && rest->items->level == taken.items->level && rest->items->rule == taken.items->rule;
            rest->n--) {
        rest->items++;
        taken.n++;
    }
    return taken;
}

/* Returns the problems with these levels. They follow one another, because the list is sorted. */
static problem_list with_levels(problem_list all, enum problem_level first, enum problem_level last)
{
    problem_list found = {0};
    WIRE_FOREACH (p, all)
        if (p->level >= first && p->level <= last && found.n++ == 0)
            found.items = p;
    return found;
}

/* A rule gets a headline, and below it the common cause of its problems, or else the detail of the worst one. */
static void append_rule(struct screen *screen, problem_list problems)
{
    const struct problem *worst = problems.items;
    const char *file = worst->rule->file, *detail = problems_detail(screen->memory, problems);
    bool names_subjects;
    const char *headline = problems_headline(screen->memory, problems, room_beside("  ", file), &names_subjects);
    if (problems.n == 1 && worst->file && g_str_is_ascii(worst->file) &&
            strlen(headline) <= room_beside("  ", worst->file))
        file = worst->file;
    append_with_file(screen, "  ", headline, file);

    const char *cause = problems_cause(screen->memory, problems);
    if (cause)
        detail = cause;
    else if (detail && worst->rule->counts && problems.n > 1 && !worst->first_partition)
        detail = arena_format(screen->memory, "for example, %s", detail);
    else if (detail && worst->rule->noun && !worst->rule->counts && (problems.n > 1 || !names_subjects))
        detail = arena_format(screen->memory, "%s: %s", worst->subject, detail);
    /* Most clusters have some groups that are behind by design, so their details are left out sooner than others. */
    unsigned lines = worst->rule->needs == ABOUT_GROUPS ? (screen->reason_lines + 1) / 2 : screen->reason_lines;
    if (detail)
        append_whole(screen, "    ", detail, lines);
}

static void append_section(struct screen *screen, const char *title, problem_list problems)
{
    if (problems.n > 0)
        g_string_append_printf(screen->out, "\n%s\n", title);
    while (problems.n > 0)
        append_rule(screen, take_rule(&problems));
}

/* One fault, such as a missing permission, leaves several rules unchecked. They share a line. */
static void append_unknown(struct screen *screen, problem_list problems)
{
    g_autoptr(GHashTable) shown = g_hash_table_new(g_str_hash, g_str_equal);
    if (problems.n > 0)
        g_string_append(screen->out, "\nUNKNOWN\n");
    while (problems.n > 0) {
        const problem_list own = take_rule(&problems);
        const struct problem *first = own.items;
        if (!g_hash_table_add(shown, (char *)first->detail))
            continue;
        int64_t others = own.n - 1;
        for (problem_list rest = problems; rest.n > 0;) {
            const problem_list next = take_rule(&rest);
            others += strcmp(next.items->detail, first->detail) == 0 ? next.n : 0;
        }
        const char *subject = first->subject ? arena_format(screen->memory, " of %s", first->subject) : "";
        const char *more = "";
        if (others > 0)
            more = arena_format(screen->memory, " and %s", arena_counted(screen->memory, others, "more check"));
        const char *text = arena_format(screen->memory, "%s%s%s: %s", first->rule->name, subject, more, first->detail);
        if (!append_whole(screen, "  ", text, MAX(screen->reason_lines, 1)))
            g_string_append_printf(screen->out, "  %s%s\n", first->rule->name, more);
    }
}

static void append_problems(struct screen *screen)
{
    const problem_list all = screen->health.problems;
    int32_t ignored = with_levels(all, PROBLEM_IGNORED, PROBLEM_IGNORED).n;
    if (ignored > 0)
        append_with_file(screen, "",
                arena_format(screen->memory, "%s ignored", arena_counted(screen->memory, ignored, "problem")),
                ALL_PROBLEMS);
    if (screen->health.ignore_failure)
        append_wrapped(screen->out, "", screen->health.ignore_failure, 2, MAX_REASON_LINES);
    append_section(screen, "PROBLEMS", with_levels(all, PROBLEM_CRITICAL, PROBLEM_WARNING));
    append_unknown(screen, with_levels(all, PROBLEM_UNKNOWN, PROBLEM_UNKNOWN));
    append_section(screen, "NOTES", with_levels(all, PROBLEM_NOTE, PROBLEM_NOTE));
}

/* ---- moves and deletions ---- */

static const char *describe_rates(struct arena *memory, const struct rate_range *rates)
{
    if (!rates->has_any || rates->lowest == UNKNOWN)
        return UNKNOWN_WORD;
    g_autofree char *lowest = units_rounded_size(rates->lowest), *highest = units_rounded_size(rates->highest);
    if (rates->lowest == rates->highest)
        return arena_format(memory, "%s/s", highest);
    return arena_format(memory, "%s/s to %s/s", lowest, highest);
}

/* While no move copies anything, the brokers' rates are all that there is to say. */
static const char *describe_throttle(const struct snapshot *s)
{
    const struct move_throttles *t = &s->move_throttles;
    bool has_no_rate = !s->rates.file && !s->rates.unread;
    if (has_no_rate || (t->moves > 0 && t->unthrottled.n == t->moves))
        return "no throttle";
    const struct rate_range *rates = t->moves > 0 ? &t->range : &s->rates.range;
    return arena_format(s->memory, "throttle %s", describe_rates(s->memory, rates));
}

static void append_unthrottled(const struct screen *screen, const char *label, struct counted_moves moves)
{
    if (moves.n == 0)
        return;
    g_autoptr(GString) text = g_string_new(label);
    if (moves.n > 1)
        g_string_append_printf(text, "%s, such as ", arena_counted(screen->memory, moves.n, "move"));
    append_wrapped(screen->out, INDENT, g_string_append(text, moves.first)->str, strlen(INDENT), 0);
}

static void append_activity(const struct screen *screen)
{
    const struct snapshot *s = &screen->health.snapshot;
    if (screen->moves || s->rates.file || s->deletions.n > 0)
        g_string_append_c(screen->out, '\n');
    if (screen->moves) {
        append_wrapped(screen->out, "MOVES      ", screen->moves, strlen(INDENT), 2);
        append_with_file(screen, INDENT, describe_throttle(s), ".state/views/moves");
        append_unthrottled(screen, "unthrottled: ", s->move_throttles.unthrottled);
        append_unthrottled(screen, "unthrottled on the leader: ", s->move_throttles.unthrottled_on_leader);
        append_unthrottled(screen, "unthrottled on a new replica: ", s->move_throttles.unthrottled_on_follower);
    } else if (s->rates.file) {
        append_with_file(screen, "THROTTLE   ", describe_rates(s->memory, &s->rates.range), s->rates.file);
    }
    if (s->deletions.n > 0)
        append_with_file(
                screen, "DELETING   ", arena_counted(s->memory, s->deletions.n, "topic"), "admin/delete_topics");
}

/* ---- the table of brokers ---- */

static int urgency(const struct broker_health *b)
{
    enum { ABOVE_ANY_DISK = 101 };
    return b->is_down || b->failure || b->offline_dir ? ABOVE_ANY_DISK : b->disk_percent;
}

static int compare_urgency(const void *a, const void *b)
{
    int order = urgency(b) - urgency(a);
    return order != 0 ? order : id_compare(a, b);
}

static void add_broker(Sheet *sheet, struct arena *memory, const struct broker_health *b)
{
    const char *disk = UNKNOWN_WORD;
    if (b->disk_bytes != UNKNOWN) {
        g_autofree char *size = units_rounded_size(b->disk_bytes);
        disk = arena_format(memory, "%d %% of %s", b->disk_percent, size);
    }
    sheet_id(sheet, b->id);
    sheet_text(sheet, b->state);
    sheet_count(sheet, b->leaders);
    sheet_count(sheet, b->replicas);
    sheet_text(sheet, b->offline_dir ? "a log dir is offline" : disk);
}

/* Returns the lines that the table needs to show all brokers that are down, or 0 if there are none. */
static int lines_for_down_brokers(const struct snapshot *s)
{
    int down = 0;
    WIRE_FOREACH (b, s->brokers)
        down += b->is_down;
    return down > 0 ? MIN(down + 1, s->brokers.n) + 2 : 0;
}

/* If not all brokers fit, it keeps those that are down, and then those with the fullest disks. */
static void append_brokers(struct screen *screen, int lines, const char *file)
{
    struct snapshot *s = &screen->health.snapshot;
    if (s->brokers.n == 0 || lines < MIN(MIN_TABLE_LINES, s->brokers.n + 2))
        return;
    int32_t all = s->brokers.n;
    if (all > lines - 2) {
        WIRE_SORT(s->brokers, compare_urgency);
        s->brokers.n = lines - 3;
        WIRE_SORT(s->brokers, id_compare);
    }
    g_autoptr(Sheet) sheet = sheet_new("BROKER,STATE,>LEADERS,>REPLICAS,DISK");
    WIRE_FOREACH (b, s->brokers)
        add_broker(sheet, s->memory, b);
    g_string_append_c(screen->out, '\n');
    sheet_append(sheet, screen->out);
    if (s->brokers.n < all)
        append_with_file(screen, "",
                arena_format(s->memory, "and %s", arena_counted(s->memory, all - s->brokers.n, "more broker")), file);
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
    g_string_append(text, THE_REST);
}

/* If the screen is too long even without its empty lines, the longest details are left out until it fits. */
static void append_screen(struct screen *screen)
{
    enum { FOOTER_LINES = 2 };
    const struct snapshot *s = &screen->health.snapshot;
    bool has_brokers = s->kind.hosted_brokers || s->kind.remote_brokers;
    int left;
    for (screen->reason_lines = SCREEN_LINES;; screen->reason_lines--) {
        screen->has_left_out = false;
        g_string_printf(screen->out, "%s\n", verdict_line(s, screen->health.problems));
        append_title(screen);
        append_problems(screen);
        append_activity(screen);
        if (screen->has_left_out)
            g_string_append(screen->out, THE_REST);
        left = SCREEN_LINES - (int)count_lines(screen->out);
        if (left < 0)
            left += (int)g_string_replace(screen->out, "\n\n", "\n", 0);
        if (left >= 0 || screen->reason_lines == 0)
            break;
    }
    bool has_footer = left >= lines_for_down_brokers(s) + FOOTER_LINES;
    append_brokers(screen, has_footer ? left - FOOTER_LINES : left, has_brokers ? ".state/views/disks" : "brokers/ids");
    if (has_footer && has_brokers && s->has_topics)
        g_string_append(screen->out, "\nConsumer lag: .state/views/groups    Topics: .state/views/topics\n");
    cut_to_screen(screen->out);
}

void read_cluster_status(struct state_file *f)
{
    struct query *q = f->query;
    struct screen screen = {.out = f->text, .memory = q->memory, .label = q->readers->config.source.label};
    screen.health = judge_snapshot(f->query, read_snapshot(f), &f->state->config.health);
    if (screen.health.snapshot.moves_known) {
        const struct move_totals moves = total_moves(f, &screen.health.snapshot.topics);
        screen.moves = moves.unfinished > 0 ? move_totals_text(q, &moves, BAR_WIDTH) : NULL;
    }
    append_screen(&screen);
    if (f->question->in_outage)
        g_string_append(f->text, "\n.state/last has the last known tree.\n");
}

void append_unreachable_screen(GString *out, const char *label, const char *why, const struct health_options *options)
{
    struct snapshot s = {.memory = arena_new()};
    snapshot_set_unreachable(&s, why);
    append_screen(&(struct screen){
            .out = out, .memory = s.memory, .label = label, .health = judge_snapshot(NULL, s, options)});
    arena_free(s.memory);
}
