#include "controller/program/repository/differences.h"

#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/kafka/json.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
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
    if (d && d->deletes)
        return g_strconcat("deleted ", d->topic_id, NULL);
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

/* Writes the ID of a change. `before` and `after` are canonical texts, and `factor` is from new_factor(). */
static void compute_id(const struct cluster_identity *cluster, const struct definition *subject, const char *before,
        const char *after, int32_t factor, char ret[ID_DIGITS + 1])
{
    g_autofree char *both = g_strdup_printf("%s\n%s\n%s\n%d", subject->path, before, after, factor);
    g_autofree char *of_both = digest(cluster, subject->label, both), *result = digest(cluster, subject->label, after);
    g_snprintf(ret, ID_DIGITS + 1, "%.*s%.*s", ID_DIGITS - RESULT_DIGITS, of_both, RESULT_DIGITS, result);
}

/* Returns whether the ID is that of creating the topic with a replication factor that it does not have. The last digits
 * of an ID leave the factor out, so this tries the factors that occur in practice. */
static bool creates_with_other_factor(
        const struct cluster_identity *cluster, const char *id, const struct definition *topic, const char *value)
{
    enum { MAX_FACTOR = 32 };
    for (int32_t factor = 1; factor <= MAX_FACTOR; factor++) {
        char other[ID_DIGITS + 1];
        compute_id(cluster, topic, "", value, factor, other);
        if (strcmp(id, other) == 0)
            return !topic_counts_have_factor(&topic->counts, factor);
    }
    return false;
}

bool difference_leads_to(
        const struct cluster_identity *cluster, const char *id, const char *label, const struct definition *current)
{
    g_autofree char *value = canonical_text(&cluster->dialect, current), *result = digest(cluster, label, value);
    if (strlen(id) != ID_DIGITS || strncmp(id + ID_DIGITS - RESULT_DIGITS, result, RESULT_DIGITS) != 0)
        return false;
    return !current || current->type != DEFINES_TOPIC || !creates_with_other_factor(cluster, id, current, value);
}

bool difference_deletes(const struct difference *d)
{
    return d->wanted && d->wanted->deletes;
}

void difference_note_empty_topic(struct difference *d)
{
    g_autofree char *other = g_compute_checksum_for_string(G_CHECKSUM_SHA256, d->id_of_values, -1);
    memcpy(d->id, other, ID_DIGITS - RESULT_DIGITS);
}

struct alter_config difference_quota_change(const struct dialect *dialect, const struct difference *d)
{
    GArray *edits = config_edits_new();
    g_autoptr(GHashTable) before = canonical_config(dialect, d->old), after = canonical_config(dialect, d->wanted);
    g_autoptr(GPtrArray) keys = config_changed_keys(before, after);
    for (guint i = 0; i < keys->len; i++) {
        const char *value = d->wanted ? g_hash_table_lookup(d->wanted->config, keys->pdata[i]) : NULL;
        config_edits_add(edits, value ? CONFIG_SET : CONFIG_DELETE, keys->pdata[i], value);
    }
    return (struct alter_config){.path = d->subject->path, .scope = SCOPE_KEYS, .edits = edits};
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
    if (old && (topic_counts_have_factor(&old->counts, factor) || old->counts.other_factor != 0))
        return 0;
    return factor;
}

/* Most topics are spelled as the cluster has them, which is quicker to see than their canonical texts. */
static bool are_spelled_alike(const struct definition *a, const struct definition *b)
{
    if (!a || !b || !a->config || !b->config || a->counts.partitions != b->counts.partitions)
        return false;
    g_autoptr(GPtrArray) keys = config_changed_keys(a->config, b->config);
    return keys->len == 0;
}

bool definitions_differ(
        const struct dialect *dialect, const struct definition *current, const struct definition *wanted)
{
    if (are_spelled_alike(current, wanted))
        return new_factor(current, wanted) != 0;
    g_autofree char *before = canonical_text(dialect, current), *after = canonical_text_after(dialect, current, wanted);
    return strcmp(before, after) != 0 || new_factor(current, wanted) != 0;
}

bool has_overrides(const struct definition *d)
{
    return d && d->config && g_hash_table_size(d->config) > 0;
}

char *unmanaged_overrides(const struct definition *current, const struct definition *wanted)
{
    enum { MAX_KEYS = 100 };
    if (!wanted || wanted->type != DEFINES_TOPIC || wanted->deletes || wanted->config || !has_overrides(current))
        return NULL;
    g_autoptr(GPtrArray) sorted = text_sorted_keys(current->config);
    return text_list(sorted, MAX_KEYS);
}

static char *advise_on_stray_topic(const struct definition *topic)
{
    GString *text = g_string_new("only the cluster has this topic. Add its line, ignore it, or delete it ");
    const char *name = path_name(topic->path);
    if (topic->topic_id && topic->topic_id[0])
        g_string_append_printf(text, "with the entry \"%s\":{\"delete\":\"%s\"} or ", name, topic->topic_id);
    g_autofree char *file = name_shell_word(name);
    g_string_append_printf(text, "in a mount with `mkdir admin/delete_topics/%s`", file);
    return g_string_free(text, FALSE);
}

static void add_differences(const struct cluster_identity *cluster, struct difference d, GPtrArray *all)
{
    if (d.subject->type == DEFINES_TOPIC && !d.wanted) {
        add_manual(all, d.old, advise_on_stray_topic(d.old));
        return;
    }
    bool deletes = difference_deletes(&d);
    if (deletes && !d.old)
        return;
    if (deletes && g_strcmp0(d.old->topic_id, d.wanted->topic_id) != 0) {
        add_manual(all, d.old,
                g_strdup_printf("this is not the topic that \"delete\" names, but a later one or another cluster's. To "
                                "keep it, replace its entry. To delete it too, write \"delete\":\"%s\"",
                        d.old->topic_id));
        return;
    }
    if (!deletes && d.old && d.old->counts.other_factor != 0) {
        g_autofree char *file = name_shell_word(path_name(d.subject->path));
        add_manual(all, d.old,
                g_strdup_printf("its partitions have the replication factors %d and %d. To give them all N, run `cp "
                                ".state/plans/replicas/%s/N admin/reassign_partitions` in a mount",
                        d.old->counts.replication_factor, d.old->counts.other_factor, file));
    }
    g_autofree char *keys = unmanaged_overrides(d.old, d.wanted);
    if (keys)
        add_manual(all, d.old,
                g_strdup_printf("the entry has no \"config\", so the cluster keeps %s. Add the overrides to the entry, "
                                "or write \"config\":{} to remove them",
                        keys));
    if (!definitions_differ(&cluster->dialect, d.old, d.wanted))
        return;
    g_autofree char *before = canonical_text(&cluster->dialect, d.old),
                    *after = canonical_text_after(&cluster->dialect, d.old, d.wanted);
    compute_id(cluster, d.subject, before, after, new_factor(d.old, d.wanted), d.id);
    memcpy(d.id_of_values, d.id, sizeof d.id);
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
