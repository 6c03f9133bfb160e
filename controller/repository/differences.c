#include "controller/repository/differences.h"

#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/kafka/json.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

const char *const difference_kinds[N_DIFFERENCE_KINDS] = {"risky", "change", "manual"};

/* This many digits at the end of an ID ignore the old value, so they can show later whether the change was made. */
enum { RESULT_DIGITS = 6 };

/* Returns the config with each value in one standard spelling. A quota is printed as the double that Kafka stores. */
static GHashTable *canonical_config(const struct dialect *dialect, const struct definition *d)
{
    GHashTable *config = config_pairs(NULL);
    if (!d || !d->config)
        return config;
    const struct config_entity topic = {.dialect = *dialect, .kind = ENTITY_TOPIC, .name = (char *)path_name(d->path)};
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, d->config);
    while (g_hash_table_iter_next(&it, &key, &value))
        g_hash_table_insert(config, g_strdup(key),
                d->type == DEFINES_TOPIC ? config_entity_canonical_value(&topic, key, value)
                                         : g_strdup_printf("%.17g", g_ascii_strtod(value, NULL)));
    return config;
}

/* Returns a text that is the same for all spellings of a definition, and empty for NULL. It omits the replication
 * factor, because during a move the factor depends on what the user may see. */
static char *canonical_text(const struct dialect *dialect, const struct definition *d)
{
    GString *text = g_string_new(NULL);
    g_autoptr(GHashTable) config = canonical_config(dialect, d);
    g_autoptr(GPtrArray) keys = text_sorted_keys(config);
    if (d && d->type == DEFINES_TOPIC)
        json_append_int(text, d->counts.partitions);
    for (guint i = 0; i < keys->len; i++) {
        json_append_string(text, keys->pdata[i]);
        json_append_string(text, g_hash_table_lookup(config, keys->pdata[i]));
    }
    for (guint i = 0; d && d->acls && i < d->acls->len; i++) {
        g_autofree char *entry = acl_encode(&g_array_index(d->acls, struct acl, i));
        g_string_append(text, entry);
    }
    return g_string_free(text, FALSE);
}

/* Returns canonical_text() for the state after the change. A field that the file leaves out keeps its old value. */
static char *canonical_text_after(
        const struct dialect *dialect, const struct definition *old, const struct definition *wanted)
{
    if (!old || !wanted)
        return canonical_text(dialect, wanted);
    struct definition merged = *wanted;
    if (merged.counts.partitions == 0)
        merged.counts.partitions = old->counts.partitions;
    if (!merged.config)
        merged.config = old->config;
    return canonical_text(dialect, &merged);
}

static char *digest(const struct cluster_identity *cluster, const char *label, const char *value)
{
    g_autofree char *text = g_strjoin("\n", cluster->id, label, value, NULL);
    return g_compute_checksum_for_string(G_CHECKSUM_SHA256, text, -1);
}

bool difference_leads_to(
        const struct cluster_identity *cluster, const char *id, const char *label, const struct definition *current)
{
    g_autofree char *value = canonical_text(&cluster->dialect, current), *result = digest(cluster, label, value);
    return strlen(id) == ID_DIGITS && strncmp(id + ID_DIGITS - RESULT_DIGITS, result, RESULT_DIGITS) == 0;
}

GArray *difference_quota_edits(const struct dialect *dialect, const struct difference *d)
{
    GArray *edits = config_edits_new();
    g_autoptr(GHashTable) before = canonical_config(dialect, d->old), after = canonical_config(dialect, d->wanted);
    g_autoptr(GPtrArray) keys = config_changed_keys(before, after);
    for (guint i = 0; i < keys->len; i++) {
        const char *value = d->wanted ? g_hash_table_lookup(d->wanted->config, keys->pdata[i]) : NULL;
        config_edits_add(edits, value ? CONFIG_SET : CONFIG_DELETE, keys->pdata[i], value);
    }
    return edits;
}

static void add_manual(GPtrArray *all, const struct definition *old, char *effect)
{
    struct difference *d = g_new(struct difference, 1);
    *d = (struct difference){.kind = KIND_MANUAL, .id = "-", .old = old, .subject = old};
    d->effect = effect;
    g_ptr_array_add(all, d);
}

/* Returns the replication factor that the file asks for, or 0 if that means no change. */
static int32_t new_factor(const struct definition *old, const struct definition *wanted)
{
    int32_t factor = wanted ? wanted->counts.replication_factor : 0;
    return old && (factor == old->counts.replication_factor || old->counts.other_factor != 0) ? 0 : factor;
}

static void add_differences(const struct cluster_identity *cluster, struct difference d, GPtrArray *all)
{
    const char *name = path_name(d.subject->path);
    if (!d.wanted && d.subject->type == DEFINES_TOPIC) {
        add_manual(all, d.old,
                g_strdup_printf("only the cluster has this topic. Add its line, ignore it, or delete it in a mount "
                                "with `mkdir admin/delete_topics/%s`",
                        name));
        return;
    }
    if (d.old && d.old->counts.other_factor != 0)
        add_manual(all, d.old,
                g_strdup_printf("its partitions have the replication factors %d and %d. To give them all N, run `cp "
                                ".state/plans/replicas/%s/N admin/reassign_partitions` in a mount",
                        d.old->counts.replication_factor, d.old->counts.other_factor, name));
    g_autofree char *before = canonical_text(&cluster->dialect, d.old),
                    *after = canonical_text_after(&cluster->dialect, d.old, d.wanted);
    int32_t factor = new_factor(d.old, d.wanted);
    if (strcmp(before, after) == 0 && factor == 0)
        return;
    g_autofree char *both = g_strdup_printf("%s\n%s\n%s\n%d", d.subject->path, before, after, factor);
    g_autofree char *of_both = digest(cluster, d.subject->label, both),
                    *result = digest(cluster, d.subject->label, after);
    g_snprintf(d.id, sizeof d.id, "%.*s%.*s", ID_DIGITS - RESULT_DIGITS, of_both, RESULT_DIGITS, result);
    d.kind = d.subject->type == DEFINES_ACLS ? KIND_RISKY : KIND_CHANGE;
    g_ptr_array_add(all, g_memdup2(&d, sizeof d));
}

static void difference_free(void *item)
{
    g_free(((struct difference *)item)->effect);
    g_free(item);
}

static int compare_paths(const void *a, const void *b)
{
    return strcmp((*(struct difference *const *)a)->subject->path, (*(struct difference *const *)b)->subject->path);
}

GPtrArray *differences_find(const struct cluster_identity *cluster, GHashTable *current, GHashTable *wanted)
{
    GPtrArray *all = g_ptr_array_new_with_free_func(difference_free);
    GHashTableIter it;
    gpointer path, d;
    g_hash_table_iter_init(&it, wanted);
    while (g_hash_table_iter_next(&it, &path, &d))
        add_differences(cluster,
                (struct difference){.old = g_hash_table_lookup(current, path), .wanted = d, .subject = d}, all);
    g_hash_table_iter_init(&it, current);
    while (g_hash_table_iter_next(&it, &path, &d))
        if (!g_hash_table_contains(wanted, path))
            add_differences(cluster, (struct difference){.old = d, .subject = d}, all);
    g_ptr_array_sort(all, compare_paths);
    return all;
}

static int compare_kinds(const void *a, const void *b)
{
    return (int)(*(struct difference *const *)a)->kind - (int)(*(struct difference *const *)b)->kind;
}

void differences_sort_by_kind(GPtrArray *differences)
{
    g_ptr_array_sort(differences, compare_kinds); /* The sort is stable. */
}

GHashTable *differences_by_id(const GPtrArray *differences)
{
    GHashTable *by_id = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < differences->len; i++) {
        struct difference *d = differences->pdata[i];
        if (d->kind != KIND_MANUAL)
            g_hash_table_insert(by_id, d->id, d);
    }
    return by_id;
}

char *difference_line(const struct difference *d)
{
    g_autofree char *raw =
            g_strdup_printf("%s %s %s: %s", difference_kinds[d->kind], d->id, d->subject->label, d->effect);
    GString *line = g_string_new(NULL);
    text_append_printable(line, raw, strlen(raw));
    return g_string_free(line, FALSE);
}
