#include "controller/admin/configs/unshown_keys.h"

#include "controller/config/nearest.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"

static void check_topic(const struct admin *a, const struct entity_update *u, const GPtrArray *keys,
        GHashTable *unshown, struct plan *plan)
{
    const struct DescribeConfigsResponse *described = settings_of_topic(a->write->query, u->entity.name);
    for (guint i = 0; described && i < keys->len; i++) {
        const struct config_def *def = config_entity_def(&u->entity, keys->pdata[i]);
        if ((def && def->internal) || settings_have_key(described, keys->pdata[i]))
            continue;
        g_hash_table_add(unshown, g_strdup(keys->pdata[i]));
        plan_warn(plan, "the cluster accepted %s and dropped it, so it has no effect: its topics have no such key",
                text_clip(keys->pdata[i]));
    }
}

/* Returns whether the cluster describes only a few broker keys. The test asks for a key that every Kafka release has,
 * because the written key may be a plugin's, which is described only once it is set. */
static bool hides_broker_keys(struct query *q)
{
    static const char *const usual[] = {"log.cleaner.threads", NULL};
    g_autoptr(GHashTable) effective = config_pairs(NULL), in_file = config_pairs(NULL);
    return settings_describe(q, q->readers->polled_broker, usual, effective, in_file, NULL) == EOPNOTSUPP;
}

static void check_brokers(const struct admin *a, const GPtrArray *keys, GHashTable *unshown, struct plan *plan)
{
    if (!hides_broker_keys(a->write->query))
        return;
    for (guint i = 0; i < keys->len; i++) {
        g_hash_table_add(unshown, g_strdup(keys->pdata[i]));
        plan_warn(plan,
                "the cluster accepted %s, but describes only a few keys of its brokers, so this file may never show it",
                text_clip(keys->pdata[i]));
    }
}

void find_unshown_keys(const struct admin *a, const struct entity_update *u, GHashTable *unshown, struct plan *plan)
{
    g_autoptr(GHashTable) shown = config_pairs_at(a->mirror, u->path);
    g_autoptr(GPtrArray) keys = text_sorted_keys(u->after);
    for (guint i = keys->len; i-- > 0;)
        if (g_hash_table_contains(shown, keys->pdata[i]) || g_hash_table_contains(unshown, keys->pdata[i]))
            g_ptr_array_remove_index(keys, i);
    if (keys->len == 0 || plan->type != PLAN_TXN)
        return;
    if (u->entity.kind == ENTITY_TOPIC)
        check_topic(a, u, keys, unshown, plan);
    else if (u->entity.kind == ENTITY_BROKER)
        check_brokers(a, keys, unshown, plan);
}

bool refuse_absent_keys(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    const struct config_table *table = config_entity_table(&a->dialect, u->entity.kind);
    /* A replacement that sets keys has an effect anyway, and it is stored again each time one of its writers closes the
     * file. In a new temporary file, `-KEY` is meant for the file that it will replace. */
    g_autofree char *original = u->node.exists ? NULL : write_original_path(a);
    if (u->op->scope != SCOPE_KEYS && (original || config_edits_set_keys(u->op->edits)))
        return false;
    for (guint i = 0; u->op->edits && i < u->op->edits->len; i++) {
        const struct config_edit *edit = &g_array_index(u->op->edits, struct config_edit, i);
        if (!edit->must_exist || g_hash_table_contains(u->before, edit->key) ||
                config_is_throttle(&u->entity, edit->key))
            continue;
        if (!config_is_well_formed(u->node.now) ||
                (admin_kind(a).polled && u->entity.kind == ENTITY_BROKER && hides_broker_keys(a->write->query)))
            return false;
        const char *meant = config_entity_def(&u->entity, edit->key) ? NULL
                            : table                                  ? config_nearest_key(table, edit->key)
                                                                     : config_meant_broker_key(&a->dialect, edit->key);
        plan_refuse(plan, ENOENT, "%s is not set in this file, so nothing was changed%s%s%s", text_clip(edit->key),
                meant ? "; did you mean " : "", meant ? meant : "", meant ? "?" : "");
        return true;
    }
    return false;
}
