/* Altering an entity below /config: a topic's or broker's configuration, quotas, SCRAM credentials. */
#include "controller/admin/configs.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/hosted_rules.h"
#include "controller/admin/lookup.h"
#include "controller/admin/protected_keys.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/nearest.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

void entity_update_clear(struct entity_update *u)
{
    config_entity_clear(&u->entity);
    g_clear_pointer(&u->before, g_hash_table_unref);
    g_clear_pointer(&u->after, g_hash_table_unref);
    bytes_unref(u->value);
}

static bool sets_keys(const GArray *edits)
{
    for (guint i = 0; edits && i < edits->len; i++)
        if (g_array_index(edits, struct config_edit, i).op != CONFIG_DELETE)
            return true;
    return false;
}

/* Brokers decode the name, and replace the real user's credentials with those of this node. */
static int check_name(const struct admin *a, const struct alter_config *op, struct plan *plan, char **ret_why)
{
    g_autofree char *encoded = sets_keys(op->edits) || a->executor->polled ? config_encoded_path(op->path) : NULL;
    if (!encoded)
        return 0;
    bool is_user = g_str_has_prefix(encoded, "/config/users/") && !strstr(encoded, "/clients/");
    const char *data = is_user && mirror_exists(a->mirror, encoded) ? "/.data" : "";
    if (a->live)
        return explain(EINVAL, ret_why, "Kafka percent-encodes this name; write to %s%s", encoded + 1, data);
    plan_warn(plan, "Kafka percent-encodes this name; write to %s%s", encoded + 1, data);
    return 0;
}

static int guard_keys(const struct admin *a, const struct alter_config *op, struct entity_update *u, struct plan *plan,
        char **ret_why)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->before, key);
        bool meant = g_hash_table_contains(u->after, key) || (op->scope == SCOPE_KEYS && !op->maybe_cut);
        g_autofree char *why = meant ? NULL : protected_reason(a, &u->entity, key, value);
        if (!why)
            continue;
        g_autofree char *command = config_command(u, key, NULL);
        if (op->scope != SCOPE_LINES)
            return explain(EPERM, ret_why, "%s is protected: %s. %sTo remove the key: %s", text_clip(key), why,
                    op->scope == SCOPE_NODE ? "To replace the file, use cp, not mv. " : "", command);
        plan_warn(plan, "%s is protected and was kept: %s. To remove it: %s", text_clip(key), why, command);
        g_hash_table_insert(u->after, g_strdup(key), g_strdup(value));
    }
    return 0;
}

/* Brokers ignore a password that they have not encrypted, and it stops a migration to KRaft. */
static int refuse_password(const struct admin *a, const struct config_entity *e, const char *key, char **ret_why)
{
    g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror), *word = text_shell_word(key);
    return explain(EPERM, ret_why,
            "brokers keep passwords encrypted. Use: kafka-configs.sh %s --alter --broker %s --add-config "
            "%s=\"${PASSWORD:?}\"",
            bootstrap, e->name, word);
}

static int ask_brokers(const struct admin *a, const struct entity_update *u, struct plan *plan, char **ret_why)
{
    const struct config_entity *e = &u->entity;
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    bool only_repairs = true;
    for (guint i = keys->len; i-- > 0;) {
        const char *key = keys->pdata[i];
        const char *old = g_hash_table_lookup(u->before, key), *value = g_hash_table_lookup(u->after, key);
        const struct config_def *def = config_entity_def(e, key);
        if (def && def->type == TYPE_PASSWORD && value && !dynamic_broker_password_encoded(value))
            return refuse_password(a, e, key, ret_why);
        if (def && (def->rule == RULE_SCRAM || (def->type == TYPE_PASSWORD && value)))
            g_ptr_array_remove_index(keys, i); /* requests do not take the stored form of a secret */
        else if (!old || config_entity_parse_value(e, key, old, NULL, NULL) == 0)
            only_repairs = false;
    }
    if (only_repairs) /* a broker validates the whole result, so it would reject the first of two repairs */
        return 0;
    g_autofree char *why = NULL;
    int err = a->brokers.validate(a->brokers.ctx, e, keys, u->after, &why);
    if (err == EINVAL)
        return explain(EINVAL, ret_why, "%s", why);
    if (err != 0 && e->kind == ENTITY_BROKER)
        plan_warn(plan, "validated locally only, so the broker may still reject it: %s", why);
    else if (err != 0 && g_ptr_array_find_with_equal_func(keys, "remote.storage.enable", g_str_equal, NULL))
        plan_warn(plan,
                "validated locally only (%s): a broker without Tiered Storage will not start while "
                "remote.storage.enable is true",
                why);
    return 0;
}

static void warn_of_unknown_keys(const struct entity_update *u, struct plan *plan)
{
    enum { MAX_WARNINGS = 20 };
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0, n = 0; i < keys->len && n < MAX_WARNINGS; i++) {
        const char *key = keys->pdata[i];
        if (config_entity_def(&u->entity, key) || !g_hash_table_contains(u->after, key))
            continue;
        const char *meant = config_meant_broker_key(&u->entity.dialect, key);
        plan_warn(plan, "Kafka has no broker key %s, so only a plugin can use it%s%s%s", text_clip(key),
                meant ? "; did you mean " : "", meant ? meant : "", meant ? "?" : "");
        n++;
    }
}

static int prepare(const struct admin *a, const struct alter_config *op, struct entity_update *u, struct plan *plan,
        char **ret_why)
{
    g_autoptr(Bytes) stored = NULL;
    int err = check_name(a, op, plan, ret_why);
    if (err != 0 || config_entity_parse(&a->dialect, op->path + strlen("/config/"), &u->entity, ret_why) < 0)
        return EINVAL;
    u->exists = mirror_get(a->mirror, op->path, &stored, &u->seen) == ZOK;
    u->conditional = a->live || op->scope == SCOPE_KEYS || op->seen;
    if (op->seen)
        u->seen = *op->seen;
    err = admin_unreadable(a->mirror, op->path, "configuration, so keys could be lost", ret_why);
    if (err != 0)
        return err;
    if (!u->exists && op->scope == SCOPE_NODE)
        return ENOENT;
    u->before = config_pairs(stored);
    u->after = config_merge(&u->entity, u->before, op);
    if (a->guard)
        err = guard_keys(a, op, u, plan, ret_why);
    if (err == 0 && !(a->executor->polled && config_cluster_judges(&u->entity)))
        err = config_check(&u->entity, u->before, u->after, ret_why);
    if (err == 0 && op->scope != SCOPE_NODE)
        err = config_encode(&a->dialect, stored, u->after, op, &u->value, ret_why);
    if (err == 0 && u->entity.kind == ENTITY_BROKER)
        warn_of_unknown_keys(u, plan);
    if (err == 0 && a->live && !a->executor->polled)
        err = ask_brokers(a, u, plan, ret_why);
    return err == 0 ? hosted_rules_check(a, u, op->broker, ret_why) : err;
}

bool entity_update_prepare(
        const struct admin *a, const struct alter_config *op, struct entity_update *ret, struct plan *plan)
{
    char *why = NULL;
    *ret = (struct entity_update){.path = op->path,
            .appended = op->scope == SCOPE_KEYS ? op->edits : NULL,
            .validate_only = op->validate_only};
    int err = prepare(a, op, ret, plan, &why);
    if (err != 0)
        plan_refuse_with(plan, err, why);
    return err == 0;
}

/* `sed -i` writes back what it has read. In a polled tree, that may be a value which another client has raised since.
 */
static bool refuse_stale_value(const struct entity_update *u, const struct bytes *shown, struct plan *plan)
{
    g_autoptr(GHashTable) stale = config_pairs(shown);
    g_autoptr(GPtrArray) keys = config_changed_keys(stale, u->before);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->after, key);
        const char *now = g_hash_table_lookup(u->before, key);
        if (!value || g_strcmp0(value, g_hash_table_lookup(stale, key)) != 0 ||
                !(now ? protected_value_is_worse(&u->entity, key, now, value)
                      : protected_fallback_key(&u->entity, key) != NULL))
            continue;
        g_autofree char *command = config_command(u, key, value);
        plan_refuse(plan, EBUSY,
                "another client has changed %s since the last poll: read the file again. To set the old value: %s", key,
                command);
        return true;
    }
    return false;
}

static void alter_polled(const struct admin *a, const struct alter_config *op, struct plan *ret)
{
    __attribute__((cleanup(entity_update_clear))) struct entity_update u = {0};
    g_autoptr(Bytes) shown = lookup_data(a->mirror, op->path);
    if ((!op->validate_only && !admin_reread(a, op->path, ret)) || !entity_update_prepare(a, op, &u, ret) ||
            (a->guard && op->document && refuse_stale_value(&u, shown, ret)))
        return;
    if (u.entity.kind == ENTITY_TOPIC && !u.exists && !op->validate_only) {
        plan_refuse(ret, ENOENT, "topic %s does not exist, or has no partitions yet", u.entity.name);
        return;
    }
    if (!op->validate_only)
        config_undo(a, &u, ret);
    plan_txn(ret, /* plan_again= */ false);
    a->executor->alter_config(a, &u, ret);
}

static void alter_node(const struct admin *a, const struct alter_config *op, struct plan *ret)
{
    __attribute__((cleanup(entity_update_clear))) struct entity_update u = {0};
    if (!entity_update_prepare(a, op, &u, ret))
        return;
    bool removes_nothing = op->scope == SCOPE_KEYS && !sets_keys(op->edits) &&
                           g_hash_table_size(u.before) == g_hash_table_size(u.after);
    if (op->validate_only || removes_nothing) {
        ret->type = PLAN_NOTHING;
        return;
    }
    if (a->live && u.value && u.entity.kind == ENTITY_TOPIC && !lookup_topic_exists(a->mirror, u.entity.name))
        plan_warn(ret, "topic %s does not exist, so this configuration has no effect", u.entity.name);
    if (a->live)
        config_undo(a, &u, ret);
    plan_txn(ret, /* plan_again= */ u.conditional);
    a->executor->alter_config(a, &u, ret);
}

void admin_alter_config(const struct admin *a, const struct alter_config *op, struct plan *ret)
{
    (a->executor->polled ? alter_polled : alter_node)(a, op, ret);
}
