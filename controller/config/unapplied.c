/* The stored configs that a broker does not use: those that it has refused, and those that it has not read yet. */
#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/manager_core.h"
#include "fs/base/text.h"

enum { MAX_REASONS = 3 };

/* ---- refused ---- */

char *manager_join_reasons(const GPtrArray *reasons)
{
    if (reasons->len == 0)
        return NULL;
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < reasons->len && i < MAX_REASONS; i++)
        g_string_append_printf(text, "%s%s", i > 0 ? "; " : "", (char *)reasons->pdata[i]);
    if (reasons->len > MAX_REASONS)
        g_string_append_printf(text, "; and %u more", reasons->len - MAX_REASONS);
    return g_string_free(text, FALSE);
}

/* Returns 0 unless the entity is a topic that exists. */
static int64_t topic_czxid(struct config_manager *m, const char *path)
{
    return g_str_has_prefix(path, "topics/") ? manager_topic_czxid(m, path + strlen("topics/")) : 0;
}

static void keep_refusal(struct config_manager *m, const char *path, const char *why)
{
    size_t size = strlen(why) + 1;
    struct refusal *r = g_malloc(sizeof *r + size);
    r->czxid = topic_czxid(m, path);
    memcpy(r->why, why, size);
    g_hash_table_insert(m->refusals, g_strdup(path), r);
}

void manager_refuse(struct config_manager *m, const char *path, const char *why)
{
    manager_complain(m, EINVAL, path, why);
    keep_refusal(m, path, why);
}

void manager_refuse_all(struct config_manager *m, const char *path, GPtrArray *reasons)
{
    g_autofree char *why = manager_join_reasons(reasons);
    manager_complain_all(m, EINVAL, path, reasons);
    if (why)
        keep_refusal(m, path, why);
}

/* A broker is not always notified when a config or its topic goes, but the refusal ends with either. */
static gboolean is_outdated(gpointer path, gpointer refusal, gpointer manager)
{
    struct config_manager *m = manager;
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    const struct refusal *r = refusal;
    return m->env.get(m->env.ctx, znode, NULL, NULL) != ZOK || r->czxid != topic_czxid(m, path);
}

static bool is_in_force(const struct dynamic_broker *b, enum broker_level level)
{
    GHashTable *declared = dynamic_broker_declared(b, level);
    g_autoptr(GPtrArray) changed = config_changed_keys(dynamic_broker_level(b, level), declared);
    return changed->len == 0;
}

const char *manager_why_refused(struct config_manager *m, const char *path)
{
    for (enum broker_level level = 0; m->conflict && level < N_BROKER_LEVELS; level++)
        if (strcmp(path, m->level_paths[level]) == 0 && !is_in_force(m->broker, level))
            return m->conflict;
    const struct refusal *r = g_hash_table_lookup(m->refusals, path);
    return r ? r->why : NULL;
}

char *config_manager_refused(struct config_manager *m)
{
    g_autoptr(GHashTable) candidates = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) reasons = g_ptr_array_new_with_free_func(g_free);
    GHashTableIter iter;
    g_hash_table_foreach_remove(m->refusals, is_outdated, m);
    g_hash_table_iter_init(&iter, m->refusals);
    for (gpointer path; g_hash_table_iter_next(&iter, &path, NULL);)
        g_hash_table_add(candidates, path);
    for (enum broker_level level = 0; level < N_BROKER_LEVELS; level++)
        g_hash_table_add(candidates, m->level_paths[level]);
    g_autoptr(GPtrArray) paths = text_sorted_keys(candidates);
    for (guint i = 0; i < paths->len; i++) {
        const char *why = manager_why_refused(m, paths->pdata[i]);
        if (why)
            g_ptr_array_add(reasons, g_strdup_printf("%s (%s)", text_clip(paths->pdata[i]), why));
    }
    return manager_join_reasons(reasons);
}

/* ---- not read yet ---- */

bool manager_is_behind(struct config_manager *m, const char *path)
{
    g_autofree char *znode = g_strconcat("/config/", path, NULL);
    const struct bytes *read = g_hash_table_lookup(m->last_read, path);
    g_autoptr(Bytes) stored = NULL;
    struct config_entity e = {0};
    m->env.get(m->env.ctx, znode, &stored, NULL);
    if (bytes_equal(read, stored))
        return false;
    if (config_entity_parse(&m->env.dialect, path, &e, NULL) < 0) /* No notification can name it. */
        return false;
    config_entity_clear(&e);
    g_autoptr(GHashTable) before = config_pairs(read), after = config_pairs(stored);
    g_autoptr(GPtrArray) changed = config_changed_keys(before, after);
    return changed->len > 0;
}
