#include "controller/diagnosis/health/ignore.h"

#include <fnmatch.h>
#include <string.h>
#include "controller/diagnosis/health/problems.h"
#include "fs/base/text.h"

#define BLANKS " \t\r"
#define SPECIAL "*?[\\"
#define QUOTES "\"'`"

struct line {
    char *rule, *subject;
    struct ignore_limits limits;
    const struct line *next; /* another line with the same literal subject, or another one with a wildcard */
};

struct ignore_list {
    GPtrArray *lines;
    GHashTable *by_subject; /* a subject without a wildcard -> one of its lines */
    const struct line *with_wildcard;
};

static void line_free(void *line)
{
    struct line *l = line;
    g_free(l->rule);
    g_free(l->subject);
    g_free(l);
}

void ignore_free(IgnoreList *list)
{
    g_hash_table_unref(list->by_subject);
    g_ptr_array_unref(list->lines);
    g_free(list);
}

/* ---- one line ---- */

/* The files for people percent-encode what is not ASCII, and the tables do not. So both spellings are compared in the
 * first form. */
static char *to_ascii(const char *text, size_t length)
{
    GString *out = g_string_new(NULL);
    text_append_percent(out, text, length, "");
    return g_string_free(out, FALSE);
}

static char *take_field(const char **line)
{
    const char *field = *line + strspn(*line, BLANKS);
    size_t length = strcspn(field, BLANKS "\n");
    *line = field + length;
    return to_ascii(field, length);
}

static bool is_end_of_line(const char *field)
{
    return *field == '\0' || *field == '#';
}

static bool parse_limit(const char *field, struct ignore_limits *ret)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    const char *unit = field + strspn(field, "0123456789");
    g_autofree char *digits = g_strndup(field, (size_t)(unit - field));
    gint64 number;
    if (!g_ascii_string_to_signed(digits, 10, 0, INT64_MAX, &number, NULL))
        return false;
    for (size_t i = 0; i < G_N_ELEMENTS(units); i++)
        if (strcmp(unit, units[i].name) == 0)
            return !__builtin_mul_overflow(number, units[i].ms, &ret->age_ms);
    ret->offsets = number;
    return *unit == '\0';
}

enum line_type {
    LINE_SKIPPED,
    LINE_WITH_PATH,
    LINE_OF_RULE,
    LINE_OF_NO_RULE,
    LINE_WITH_USELESS_AGE,
    LINE_MALFORMED,
    LINE_WITH_BAD_LIMIT,
    LINE_WITH_MISPLACED_LIMIT,
};

static const char *const line_errors[] = {
        [LINE_MALFORMED] = "expected RULE SUBJECT, with %20 for a space in a name",
        [LINE_WITH_BAD_LIMIT] = "expected one limit: a number of offsets, or an age in whole s, m, h or d, such as 26h",
        [LINE_WITH_MISPLACED_LIMIT] = "only a rule about groups takes a limit",
};

static enum line_type match_rules(const struct line *l)
{
    bool has_rule = false, has_group_rule = false, has_ages = false;
    for (const struct health_rule *rule = health_rules; rule < health_rules + n_health_rules; rule++) {
        if (fnmatch(l->rule, rule->name, 0) != 0)
            continue;
        has_rule = true;
        has_group_rule |= rule->subject == SUBJECT_GROUP;
        has_ages |= rule->has_ages;
    }
    if (!has_rule)
        return LINE_OF_NO_RULE;
    if (!l->limits.is_unlimited && !has_group_rule)
        return LINE_WITH_MISPLACED_LIMIT;
    return l->limits.age_ms > 0 && !has_ages ? LINE_WITH_USELESS_AGE : LINE_OF_RULE;
}

static enum line_type parse_line(const char *text, struct line *ret)
{
    ret->rule = take_field(&text);
    if (is_end_of_line(ret->rule))
        return LINE_SKIPPED;
    text += strspn(text, BLANKS);
    /* A path may have blanks and `#`, so it takes the rest of the line. */
    ret->subject = *text == '/' ? g_strchomp(g_strndup(text, strcspn(text, "\n"))) : take_field(&text);
    if (*ret->subject == '/')
        return LINE_WITH_PATH;
    g_autofree char *limit = take_field(&text), *rest = take_field(&text);
    if (*ret->subject == '\0')
        return LINE_MALFORMED;
    if (is_end_of_line(limit))
        ret->limits.is_unlimited = true;
    else if (!parse_limit(limit, &ret->limits) || !is_end_of_line(rest))
        return g_ascii_isalpha(*limit) ? LINE_MALFORMED : LINE_WITH_BAD_LIMIT;
    return match_rules(ret);
}

/* ---- the file ---- */

/* Returns the only text that the pattern matches, or NULL if it may match others. */
static char *literal_of(const char *pattern)
{
    g_autoptr(GString) text = g_string_new(NULL);
    for (const char *c = pattern; *c; c++) {
        if (*c == '\\' && c[1] != '\0')
            c++;
        else if (strchr(SPECIAL, *c))
            return NULL;
        g_string_append_c(text, *c);
    }
    return g_strdup(text->str);
}

static void index_line(IgnoreList *list, struct line *l)
{
    char *literal = literal_of(l->subject);
    if (literal) {
        l->next = g_hash_table_lookup(list->by_subject, literal);
        g_hash_table_insert(list->by_subject, literal, l);
    } else {
        l->next = list->with_wildcard;
        list->with_wildcard = l;
    }
}

static size_t length_with_newline(const char *line)
{
    size_t length = strcspn(line, "\n");
    return length + (line[length] == '\n');
}

IgnoreList *ignore_parse(const char *text, char **ret_why)
{
    g_autoptr(IgnoreList) list = g_new0(IgnoreList, 1);
    g_autofree char *warning = NULL;
    list->lines = g_ptr_array_new_with_free_func(line_free);
    list->by_subject = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (unsigned number = 1; *text; number++, text += length_with_newline(text)) {
        struct line *l = g_new0(struct line, 1);
        enum line_type type = parse_line(text, l);
        if (type == LINE_OF_RULE && strchr(QUOTES, *l->subject) && !warning)
            warning = g_strdup_printf(
                    "line %u: the quotes of %.80s count as part of the name, so leave them out", number, l->subject);
        if (type == LINE_OF_RULE) {
            g_ptr_array_add(list->lines, l);
            index_line(list, l);
            continue;
        }
        if (type == LINE_OF_NO_RULE && !warning)
            warning = g_strdup_printf("line %u: there is no rule %.80s", number, l->rule);
        if (type == LINE_WITH_USELESS_AGE && !warning)
            warning =
                    g_strdup_printf("line %u: an age does not cover %.80s; give a number of offsets", number, l->rule);
        line_free(l);
        if (line_errors[type]) {
            *ret_why = g_strdup_printf("line %u: %s", number, line_errors[type]);
            return NULL;
        }
    }
    *ret_why = g_steal_pointer(&warning);
    return g_steal_pointer(&list);
}

static void add_limits(const struct line *l, const char *rule, const char *subject, struct ignore_limits *sum)
{
    for (; l && !sum->is_unlimited; l = l->next) {
        if (fnmatch(l->subject, subject, 0) != 0 || fnmatch(l->rule, rule, 0) != 0)
            continue;
        sum->is_unlimited = l->limits.is_unlimited;
        sum->age_ms = MAX(sum->age_ms, l->limits.age_ms);
        sum->offsets = MAX(sum->offsets, l->limits.offsets);
    }
}

struct ignore_limits ignore_find(const IgnoreList *list, const char *rule, const char *subject)
{
    struct ignore_limits sum = {0};
    g_autofree char *ascii = to_ascii(subject, strlen(subject));
    add_limits(g_hash_table_lookup(list->by_subject, ascii), rule, ascii, &sum);
    add_limits(list->with_wildcard, rule, ascii, &sum);
    return sum;
}

char *ignore_line(const char *rule, const char *subject)
{
    g_autofree char *ascii = to_ascii(subject, strlen(subject));
    GString *line = g_string_append_c(g_string_new(rule), ' ');
    for (const char *c = ascii; *c; c++)
        g_string_append_printf(line, "%s%c", strchr(SPECIAL QUOTES, *c) ? "\\" : "", *c);
    return g_string_free(line, FALSE);
}

/* A comment is cut off only if no finding has the whole rest of the line as its path. */
static bool mark_finding(GHashTable *findings, const struct line *l)
{
    g_autofree char *key = g_strconcat(l->rule, " ", l->subject, NULL);
    char *comment = g_hash_table_contains(findings, key) ? NULL : strstr(g_strdelimit(key, "\t", ' '), " #");
    if (comment)
        *comment = '\0';
    return g_hash_table_contains(findings, g_strchomp(key)) &&
           !g_hash_table_insert(findings, g_steal_pointer(&key), GINT_TO_POINTER(true));
}

bool ignore_mark_findings(const char *text, GHashTable *findings, char **ret_why)
{
    unsigned unmatched = 0, first = 0;
    for (unsigned number = 1; *text; number++, text += length_with_newline(text)) {
        struct line *l = g_new0(struct line, 1);
        enum line_type type = parse_line(text, l);
        if (type == LINE_WITH_PATH && !mark_finding(findings, l) && unmatched++ == 0)
            first = number;
        line_free(l);
        if (line_errors[type] || type == LINE_OF_NO_RULE) {
            *ret_why = g_strdup_printf("line %u: expected RULE PATH", number);
            return false;
        }
    }
    if (unmatched == 1)
        *ret_why = g_strdup_printf("line %u matches no finding", first);
    else if (unmatched > 1)
        *ret_why = g_strdup_printf("line %u and %u more match no finding", first, unmatched - 1);
    return true;
}
