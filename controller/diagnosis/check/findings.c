#include "controller/diagnosis/check/findings.h"

#include <string.h>

/* The level, cost, rule, path, words, cure and `has_steps` of each, and the sequence. The texts are byte strings,
 * because a name need not be UTF-8. */
#define FINDINGS_TYPE "a(iiayayayayb)"
#define REPORT_TYPE "(" FINDINGS_TYPE "aay)"

void findings_encode(const struct check_report *r, GString *out)
{
    GVariantBuilder builder;
    g_variant_builder_init(&builder, G_VARIANT_TYPE(FINDINGS_TYPE));
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = r->findings->pdata[i];
        g_variant_builder_add(
                &builder, "(ii^ay^ay^ay^ayb)", f->level, f->cost, f->rule, f->path, f->words, f->cure, f->has_steps);
    }
    GVariant *sequence = g_variant_new_bytestring_array((const char *const *)r->sequence->pdata, r->sequence->len);
    g_autoptr(GVariant) all = g_variant_ref_sink(g_variant_new("(" FINDINGS_TYPE "@aay)", &builder, sequence));
    g_autofree char *text = g_variant_print(all, FALSE);
    g_string_append(out, text);
}

/* The words after a semicolon explain the finding, and depend on what its finder knows, such as the ids in log dirs. */
static char *key_of(const struct finding *f)
{
    return g_strdup_printf("%s\n%s\n%.*s", f->rule, f->path, (int)strcspn(f->words, ";"), f->words);
}

/* Only the daemon can tell work in progress from a fault, so its findings about that work replace the others. */
static bool may_be_in_progress(const struct finding *f)
{
    return g_str_has_prefix(f->path, "/brokers/topics") || g_str_has_prefix(f->path, "/admin") ||
           g_str_has_prefix(f->path, "/controller") || g_str_equal(f->rule, "topic-config-orphan") ||
           g_str_has_suffix(f->rule, "-throttle-left");
}

bool findings_merge(struct check_report *r, const GString *encoded)
{
    g_autoptr(GVariant) report = g_variant_parse(G_VARIANT_TYPE(REPORT_TYPE), encoded->str, NULL, NULL, NULL);
    g_autoptr(GVariant) all = NULL;
    g_auto(GStrv) sequence = NULL;
    if (!report)
        return false;
    g_variant_get(report, "(@" FINDINGS_TYPE "^aay)", &all, &sequence);
    g_ptr_array_set_size(r->sequence, 0);
    for (char **line = sequence; *line; line++)
        g_ptr_array_add(r->sequence, g_strdup(*line));
    for (guint i = r->findings->len; i-- > 0;)
        if (may_be_in_progress(r->findings->pdata[i]))
            g_ptr_array_remove_index(r->findings, i);
    g_autoptr(GHashTable) known = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < r->findings->len; i++)
        g_hash_table_insert(known, key_of(r->findings->pdata[i]), r->findings->pdata[i]);
    for (gsize i = 0; i < g_variant_n_children(all); i++) {
        struct finding f = {0};
        g_autofree char *rule = NULL;
        int level;
        gboolean has_steps;
        g_variant_get_child(
                all, i, "(ii^ay^ay^ay^ayb)", &level, &f.cost, &rule, &f.path, &f.words, &f.cure, &has_steps);
        f.has_steps = has_steps;
        f.rule = g_intern_string(rule);
        f.level = level >= 0 && level < CHECK_LEVELS ? (enum check_level)level : CHECK_ERROR;
        g_autofree char *key = key_of(&f);
        struct finding *same = g_hash_table_lookup(known, key);
        if (same) {
            g_free(same->cure);
            same->cure = f.cure;
            same->level = f.level;
            same->has_steps = f.has_steps;
            g_free(f.path);
            g_free(f.words);
        } else {
            g_ptr_array_add(r->findings, g_memdup2(&f, sizeof f));
        }
    }
    check_report_sort(r);
    return true;
}
