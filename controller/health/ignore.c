#include "controller/health/ignore.h"

#include <fnmatch.h>
#include <string.h>
#include "controller/health/problems.h"

#define BLANKS " \t\r"

struct pattern {
    char *rule, *subject;
};

static void pattern_clear(void *pattern)
{
    struct pattern *p = pattern;
    g_free(p->rule);
    g_free(p->subject);
}

/* The files for people percent-encode what is not ASCII, and the tables do not. So both spellings are compared in the
 * first form. Each character in `quoted` gets a backslash. */
static char *to_ascii(const char *text, size_t length, const char *quoted)
{
    GString *out = g_string_new(NULL);
    for (const char *c = text; c < text + length; c++) {
        if (!g_ascii_isprint(*c)) {
            g_string_append_printf(out, "%%%02X", (unsigned char)*c);
            continue;
        }
        if (strchr(quoted, *c))
            g_string_append_c(out, '\\');
        g_string_append_c(out, *c);
    }
    return g_string_free(out, FALSE);
}

static char *take_field(const char **line)
{
    const char *field = *line + strspn(*line, BLANKS);
    size_t length = strcspn(field, BLANKS "\n");
    *line = field + length;
    return to_ascii(field, length, "");
}

enum line_type { LINE_SKIPPED, LINE_MALFORMED, LINE_OF_NO_RULE, LINE_OF_RULE };

/* The caller clears `ret`, whatever the result. */
static enum line_type parse_line(const char *line, struct pattern *ret)
{
    ret->rule = take_field(&line);
    ret->subject = take_field(&line);
    g_autofree char *rest = take_field(&line);
    if (*ret->rule == '\0' || *ret->rule == '#' || *ret->subject == '/')
        return LINE_SKIPPED;
    if (*ret->subject == '\0' || (*rest != '\0' && *rest != '#'))
        return LINE_MALFORMED;
    for (size_t i = 0; i < n_health_rules; i++)
        if (fnmatch(ret->rule, health_rules[i].name, 0) == 0)
            return LINE_OF_RULE;
    return LINE_OF_NO_RULE;
}

static size_t length_with_newline(const char *line)
{
    size_t length = strcspn(line, "\n");
    return length + (line[length] == '\n');
}

GArray *ignore_parse(const char *text, char **ret_why)
{
    g_autoptr(GArray) patterns = g_array_new(FALSE, FALSE, sizeof(struct pattern));
    g_autofree char *warning = NULL;
    g_array_set_clear_func(patterns, pattern_clear);
    for (unsigned number = 1; *text; number++, text += length_with_newline(text)) {
        struct pattern p;
        enum line_type type = parse_line(text, &p);
        if (type == LINE_OF_RULE) {
            g_array_append_val(patterns, p);
            continue;
        }
        if (type == LINE_OF_NO_RULE && !warning)
            warning = g_strdup_printf("line %u: there is no rule %.80s", number, p.rule);
        pattern_clear(&p);
        if (type == LINE_MALFORMED) {
            *ret_why = g_strdup_printf("line %u: expected RULE SUBJECT, with %%20 for a space in a name", number);
            return NULL;
        }
    }
    *ret_why = g_steal_pointer(&warning);
    return g_steal_pointer(&patterns);
}

bool ignore_matches(const GArray *patterns, const char *rule, const char *subject)
{
    g_autofree char *ascii = to_ascii(subject, strlen(subject), "");
    for (guint i = 0; i < patterns->len; i++) {
        const struct pattern *p = &g_array_index(patterns, struct pattern, i);
        if (fnmatch(p->subject, ascii, 0) == 0 && fnmatch(p->rule, rule, 0) == 0)
            return true;
    }
    return false;
}

char *ignore_line(const char *rule, const char *subject)
{
    g_autofree char *quoted = to_ascii(subject, strlen(subject), "*?[\\");
    return g_strconcat(rule, " ", quoted, NULL);
}

void ignore_blank_lines(char *text)
{
    for (; *text; text += length_with_newline(text)) {
        struct pattern p;
        if (parse_line(text, &p) == LINE_OF_RULE)
            memset(text, ' ', strcspn(text, "\n"));
        pattern_clear(&p);
    }
}
