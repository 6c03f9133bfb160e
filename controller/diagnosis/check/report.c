#include "controller/diagnosis/check/report.h"

#include <string.h>
#include <cjson/cJSON.h>
#include "controller/diagnosis/check/steps.h"
#include "fs/base/text.h"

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

static char *key_of(const struct finding *f)
{
    g_autofree char *path = printable(f->path);
    return g_strconcat(f->rule, " ", path, NULL);
}

GHashTable *report_keys(const struct check_report *r)
{
    GHashTable *keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < r->findings->len; i++)
        g_hash_table_insert(keys, key_of(finding_at(r, i)), GINT_TO_POINTER(false));
    return keys;
}

void report_accept(struct check_report *r, GHashTable *keys)
{
    guint kept = 0;
    for (guint i = 0; i < r->findings->len; i++) {
        struct finding *f = r->findings->pdata[i];
        g_autofree char *key = key_of(f);
        if (g_hash_table_lookup(keys, key))
            continue;
        r->findings->pdata[i] = r->findings->pdata[kept];
        r->findings->pdata[kept++] = f;
    }
    r->accepted += r->findings->len - kept;
    g_ptr_array_set_size(r->findings, (gint)kept);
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
        g_string_append(out, r->incomplete ? "incomplete: no finding" : "nothing found");
    if (r->accepted > 0)
        g_string_append_printf(out, " (and %u accepted)", r->accepted);
    return g_string_free(out, FALSE);
}

/* The steps also cover accepted findings, because an election acts on those too. */
static bool shows_steps(const struct check_report *r)
{
    bool is_needed = r->accepted == 0;
    for (guint i = 0; i < r->findings->len; i++)
        is_needed |= finding_at(r, i)->has_steps;
    return is_needed && r->sequence->len > 0;
}

/* Returns the steps as one subshell, which ends at the first step that fails. */
static GPtrArray *shell_lines(const struct check_report *r)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    bool has_command = false;
    for (guint i = 0; shows_steps(r) && i < r->sequence->len; i++) {
        const char *line = r->sequence->pdata[i];
        has_command |= *line != '#';
        g_ptr_array_add(lines, g_strconcat(line, *line == '#' ? "" : " || exit", NULL));
    }
    if (has_command) {
        g_ptr_array_insert(lines, 0, g_strdup("("));
        g_ptr_array_add(lines, g_strdup(")"));
    }
    return lines;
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
    g_autoptr(GPtrArray) steps = shell_lines(r);
    if (steps->len > 0)
        g_string_append(out, "steps for the whole cluster, in this order (on a hosted one: sh .state/repair):\n");
    for (guint i = 0; i < steps->len; i++)
        g_string_append_printf(out, "      %s\n", (char *)steps->pdata[i]);
    return g_string_free(out, FALSE);
}

bool finding_is_leftover(const struct finding *f)
{
    static const char *const leftovers[] = {"log-dir-leftover", "log-dir-stray", "topic-cache-leftover",
            "partition-cache-leftover", "topic-config-orphan", "delete-marker-left", "log-dir-undeleted", NULL};
    return g_strv_contains(leftovers, f->rule);
}

char *report_unrepaired(const struct check_report *r)
{
    g_autoptr(GString) out = g_string_new(NULL);
    for (guint i = 0; i < r->steps->len; i++) {
        const struct step *step = &g_array_index(r->steps, struct step, i);
        if (step->kind == STEP_AWAITED)
            g_string_append_printf(out, "a partition has no leader until broker %d starts: touch brokers/ids/%d\n",
                    step->broker, step->broker);
    }
    for (guint i = 0, shown = 0; i < r->findings->len && shown < SHOWN_OF_A_RULE; i++) {
        const struct finding *f = finding_at(r, i);
        if (f->level == CHECK_ERROR || finding_is_leftover(f) || g_str_equal(f->rule, "delete-held")) {
            append_finding(out, f, /* colour= */ false);
            shown++;
        }
    }
    return out->len > 0 ? g_strndup(out->str, out->len - 1) : NULL;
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
    if (r->incomplete || r->unreadable > 0)
        cJSON_AddTrueToObject(rest, "incomplete");
    cJSON_AddStringToObject(rest, "looked_at", r->looked_at);
    cJSON_AddStringToObject(rest, "not_checked", r->not_checked);
    g_autoptr(GPtrArray) steps = shell_lines(r);
    if (steps->len > 0)
        cJSON_AddItemToObject(rest, "steps", cJSON_CreateStringArray((const char **)steps->pdata, (int)steps->len));
    char *text = cJSON_PrintUnformatted(rest);
    g_string_append_printf(out, "\n],%s\n", text + 1);
    cJSON_free(text);
    cJSON_Delete(rest);
    return g_string_free(out, FALSE);
}
