#include "controller/check/findings.h"

#include <string.h>

/* The level, cost, rule, path, words and cure of each. The texts are byte strings, because a name need not be UTF-8. */
#define FINDINGS_TYPE "a(iiayayayay)"

void findings_encode(const struct check_report *r, GString *out)
{
    GVariantBuilder builder;
    g_variant_builder_init(&builder, G_VARIANT_TYPE(FINDINGS_TYPE));
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = r->findings->pdata[i];
        g_variant_builder_add(&builder, "(ii^ay^ay^ay^ay)", f->level, f->cost, f->rule, f->path, f->words, f->cure);
    }
    g_autoptr(GVariant) all = g_variant_ref_sink(g_variant_builder_end(&builder));
    g_autofree char *text = g_variant_print(all, FALSE);
    g_string_append(out, text);
}

/* The words after a semicolon explain the finding, and depend on what its finder knows, such as the ids in log dirs. */
static char *key_of(const struct finding *f)
{
    return g_strdup_printf("%s\n%s\n%.*s", f->rule, f->path, (int)strcspn(f->words, ";"), f->words);
}

bool findings_merge(struct check_report *r, const GString *encoded)
{
    g_autoptr(GVariant) all = g_variant_parse(G_VARIANT_TYPE(FINDINGS_TYPE), encoded->str, NULL, NULL, NULL);
    if (!all)
        return false;
    g_autoptr(GHashTable) known = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < r->findings->len; i++)
        g_hash_table_insert(known, key_of(r->findings->pdata[i]), r->findings->pdata[i]);
    for (gsize i = 0; i < g_variant_n_children(all); i++) {
        struct finding f = {0};
        g_autofree char *rule = NULL;
        int level;
        g_variant_get_child(all, i, "(ii^ay^ay^ay^ay)", &level, &f.cost, &rule, &f.path, &f.words, &f.cure);
        f.rule = g_intern_string(rule);
        f.level = level >= 0 && level < CHECK_LEVELS ? (enum check_level)level : CHECK_ERROR;
        g_autofree char *key = key_of(&f);
        struct finding *same = g_hash_table_lookup(known, key);
        if (same) {
            g_free(same->cure);
            same->cure = f.cure;
            g_free(f.path);
            g_free(f.words);
        } else {
            g_ptr_array_add(r->findings, g_memdup2(&f, sizeof f));
        }
    }
    check_report_sort(r);
    return true;
}
