#include "controller/program/repository/expected.h"

#include <string.h>

/* These are the groups of the pattern in expected_parse(). */
enum { LINE, KIND, ID, LABEL };

GPtrArray *expected_parse(const char *file, const char *text, struct complaints *c)
{
    GPtrArray *expected = g_ptr_array_new_with_free_func((GDestroyNotify)g_strfreev);
    g_autoptr(GRegex) form =
            g_regex_new("^(risky|change|manual) ([^ ]+) ([^ ]+):(?: .*)?$", G_REGEX_RAW | G_REGEX_DOTALL, 0, NULL);
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (guint i = 0; lines[i]; i++) {
        g_autoptr(GMatchInfo) match = NULL;
        const char *line = g_strstrip(lines[i]);
        if (!*line || g_str_has_prefix(line, "kafkafs: ")) /* A CI job may have saved stderr too. */
            continue;
        if (!g_regex_match(form, line, 0, &match)) {
            complain(c, file, "line %u: expected KIND ID PATH: EFFECT, as --diff prints it", i + 1);
            break;
        }
        if (!g_str_has_prefix(line, difference_kinds[KIND_MANUAL]))
            g_ptr_array_add(expected, g_match_info_fetch_all(match));
    }
    return expected;
}

GPtrArray *expected_mismatches(const GPtrArray *expected, const GPtrArray *differences)
{
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GHashTable) changes = differences_by_id(differences), kinds = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < expected->len; i++) {
        char **fields = expected->pdata[i];
        g_hash_table_insert(kinds, fields[ID], fields[KIND]);
        if (!g_hash_table_contains(changes, fields[ID]))
            g_ptr_array_add(lines, g_strconcat("expected, but not found: ", fields[LINE], NULL));
    }
    for (guint i = 0; i < differences->len; i++) {
        const struct difference *d = differences->pdata[i];
        const char *kind = g_hash_table_lookup(kinds, d->id);
        g_autofree char *line = difference_line(d);
        if (d->kind != KIND_MANUAL && !kind)
            g_ptr_array_add(lines, g_strconcat("not expected: ", line, NULL));
        else if (d->kind == KIND_RISKY && g_strcmp0(kind, difference_kinds[KIND_RISKY]) != 0)
            g_ptr_array_add(lines, g_strconcat("not risky at the review: ", line, NULL));
    }
    return lines;
}

bool expected_are_applied(const GPtrArray *expected, const struct repository *r, const struct cluster_identity *cluster,
        GHashTable *current, GHashTable *wanted)
{
    g_autoptr(GHashTable) by_label = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GList) all = g_hash_table_get_values(current);
    for (const GList *l = all; l; l = l->next)
        g_hash_table_insert(by_label, ((struct definition *)l->data)->label, l->data);
    /* The topics that the directory deletes are gone, or there would be a change left. */
    g_autoptr(GList) entries = g_hash_table_get_values(wanted);
    for (const GList *l = entries; l; l = l->next)
        if (((struct definition *)l->data)->deletes)
            g_hash_table_insert(by_label, ((struct definition *)l->data)->label, l->data);
    for (guint i = 0; i < expected->len; i++) {
        char **fields = expected->pdata[i];
        const struct definition *d = g_hash_table_lookup(by_label, fields[LABEL]);
        bool is_known = r->has_access && !ignored_paths_match(r->ignored, fields[LABEL]);
        if (d)
            is_known = d->type != DEFINES_TOPIC || d->config || d->deletes;
        if (!is_known || !difference_leads_to(cluster, fields[ID], fields[LABEL], d))
            return false;
    }
    return true;
}
