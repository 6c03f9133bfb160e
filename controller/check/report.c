#include "controller/check/report.h"

#include <errno.h>
#include <string.h>
#include <cjson/cJSON.h>
#include "fs/base/text.h"
#include "fs/base/explain.h"

enum { SHOWN_OF_A_RULE = 20 };

static const struct finding *finding_at(const struct check_report *r, guint i)
{
    return r->findings->pdata[i];
}

static char *printable(const char *text)
{
    GString *out = g_string_new(NULL);
    text_append_printable(out, text, strlen(text));
    return g_string_free(out, FALSE);
}

guint report_count(const struct check_report *r, unsigned levels)
{
    guint n = 0;
    for (guint i = 0; i < r->findings->len; i++)
        n += (levels >> finding_at(r, i)->level) & 1;
    return n;
}

/* ---- accepted findings ---- */

int report_accept(struct check_report *r, const char *text, char **ret_why)
{
    g_autoptr(GHashTable) accepted = g_hash_table_new(g_str_hash, g_str_equal);
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (guint i = 0; lines[i]; i++) {
        char *line = g_strstrip(lines[i]), *path = strstr(line, " /");
        if (*line == '\0' || *line == '#')
            continue;
        if (!path || memchr(line, ' ', (size_t)(path - line)))
            return explain(-EINVAL, ret_why, "line %u: RULE PATH is wanted", i + 1);
        g_hash_table_add(accepted, line);
    }
    for (guint i = r->findings->len; i-- > 0;) {
        g_autofree char *path = printable(finding_at(r, i)->path);
        g_autofree char *line = g_strdup_printf("%s %s", finding_at(r, i)->rule, path);
        if (g_hash_table_contains(accepted, line)) {
            g_ptr_array_remove_index(r->findings, i);
            r->accepted++;
        }
    }
    return 0;
}

/* ---- text ---- */

static void append_finding(GString *out, const struct finding *f, bool colour)
{
    static const char *const colours[CHECK_LEVELS] = {"\033[1;31m", "\033[1;33m", "\033[1m"};
    g_autofree char *path = printable(f->path);
    g_auto(GStrv) cure = g_strsplit(f->cure, "\n", -1);
    g_string_append_printf(out, "%s%s%s %s %s: %s\n", colour ? colours[f->level] : "", check_level_names[f->level],
            colour ? "\033[0m" : "", f->rule, path, f->words);
    for (guint i = 0; cure[i] && *cure[i]; i++)
        g_string_append_printf(out, "      %s\n", cure[i]);
}

static void append_count(GString *out, guint n, const char *one, const char *more)
{
    if (n > 0)
        g_string_append_printf(out, "%s%u %s", out->len > 0 ? ", " : "", n, n == 1 ? one : more);
}

static char *sum(const struct check_report *r)
{
    GString *out = g_string_new(NULL);
    append_count(out, report_count(r, 1U << CHECK_ERROR), "error", "errors");
    append_count(out, report_count(r, 1U << CHECK_KRAFT), "obstacle to a migration", "obstacles to a migration");
    append_count(out, report_count(r, 1U << CHECK_NOTE), "note", "notes");
    append_count(out, r->unreadable, "unreadable node", "unreadable nodes");
    if (out->len == 0)
        g_string_append(out, "nothing found");
    if (r->accepted > 0)
        g_string_append_printf(out, " (and %u accepted)", r->accepted);
    return g_string_free(out, FALSE);
}

char *report_text(const struct check_report *r, bool colour)
{
    GString *out = g_string_new(NULL);
    guint n = 0; /* of this rule */
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = finding_at(r, i);
        bool last = i + 1 == r->findings->len || strcmp(finding_at(r, i + 1)->rule, f->rule) != 0;
        if (++n <= SHOWN_OF_A_RULE)
            append_finding(out, f, colour);
        if (last && n > SHOWN_OF_A_RULE)
            g_string_append_printf(out, "      and %u more of %s: --json shows all\n", n - SHOWN_OF_A_RULE, f->rule);
        n = last ? 0 : n;
    }
    g_autofree char *found = sum(r);
    if (r->not_checked[0])
        g_string_append_printf(out, "not checked: %s\n", r->not_checked);
    g_string_append_printf(out, "%s in %s\n", found, r->looked_at);
    return g_string_free(out, FALSE);
}

/* ---- JSON ---- */

static void append_json(GString *out, cJSON *item)
{
    char *text = cJSON_PrintUnformatted(item);
    g_string_append(out, text);
    cJSON_free(text);
    cJSON_Delete(item);
}

static cJSON *finding_json(const struct finding *f)
{
    cJSON *item = cJSON_CreateObject();
    g_auto(GStrv) lines = g_strsplit(f->cure, "\n", -1);
    cJSON_AddStringToObject(item, "level", check_level_names[f->level]);
    cJSON_AddStringToObject(item, "rule", f->rule);
    cJSON_AddStringToObject(item, "path", f->path);
    cJSON_AddStringToObject(item, "words", f->words);
    cJSON *cure = cJSON_AddArrayToObject(item, "cure");
    for (guint i = 0; lines[i] && *lines[i]; i++)
        cJSON_AddItemToArray(cure, cJSON_CreateString(lines[i]));
    return item;
}

char *report_json(const struct check_report *r)
{
    GString *out = g_string_new("{\"findings\":[");
    for (guint i = 0; i < r->findings->len; i++) {
        g_string_append(out, i > 0 ? ",\n" : "\n");
        append_json(out, finding_json(finding_at(r, i)));
    }
    cJSON *rest = cJSON_CreateObject();
    for (int level = 0; level < CHECK_LEVELS; level++)
        cJSON_AddNumberToObject(rest, check_level_names[level], report_count(r, 1U << level));
    cJSON_AddNumberToObject(rest, "accepted", r->accepted);
    if (r->unreadable > 0)
        cJSON_AddNumberToObject(rest, "unreadable", r->unreadable);
    cJSON_AddStringToObject(rest, "looked_at", r->looked_at);
    cJSON_AddStringToObject(rest, "not_checked", r->not_checked);
    char *text = cJSON_PrintUnformatted(rest);
    g_string_append_printf(out, "\n],%s\n", text + 1);
    cJSON_free(text);
    cJSON_Delete(rest);
    return g_string_free(out, FALSE);
}
