#include "controller/admin/configs/config_warnings.h"

#include <string.h>
#include "controller/admin/configs/protected_keys.h"
#include "controller/admin/last_reads.h"
#include "controller/config/likely_name.h"
#include "controller/config/node_name.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "fs/base/text.h"

/* Returns whether a warning can offer a command that sets this value. */
static bool can_print_line(const struct config_entity *e, const char *key, const char *value)
{
    if (!value)
        return true;
    return !strchr(value, '\n') && strcmp(value, HIDDEN_VALUE) != 0 && !protected_is_secret(e, key);
}

void config_warn_of_reverts(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (u->op->scope == SCOPE_KEYS || u->op->temporary || !a->write->request)
        return;
    const struct file_write write = {u->path, u->before, u->after, u->op->scope == SCOPE_NODE};
    g_autoptr(GArray) reverts = last_reads_find_reverts(a->last_reads, &write);
    for (guint i = 0; i < reverts->len; i++) {
        const struct revert *r = &g_array_index(reverts, struct revert, i);
        g_autofree char *command = NULL;
        if (can_print_line(&u->entity, r->key, r->value))
            command = config_command(u, r->key, r->value);
        revert_warn(r, text_clip(r->key), r->value ? "changed" : "removed", command, plan);
    }
}

void config_warn_of_name(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (u->entity.kind != ENTITY_USER && u->entity.kind != ENTITY_PAIR && u->entity.kind != ENTITY_CLIENT)
        return;
    g_autofree char *encoded = config_encoded_path(&a->dialect, u->path), *name = quota_real_name(u->entity.name);
    g_autofree char *warning = likely_name_warning(a->mirror, u->path, /* as_file= */ true);
    if (!warning || encoded) /* The advice to encode a name already has this warning. */
        return;
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        /* A password creates its user, who may well be called "default". Only the prefix User: is a mistake then. */
        bool is_suspect = credential_mechanism(keys->pdata[i]) == 0 || (name && likely_is_principal(name));
        if (is_suspect && g_hash_table_contains(u->after, keys->pdata[i]))
            plan_warn(plan, "%s", warning);
    }
}

/* Checks both the topic's assignment and `listing`, the data of /admin/reassign_partitions. In ZooKeeper mode, a move
 * that was requested from the controller shows only in the assignment. */
static bool is_moving(struct mirror *m, const char *topic, const struct bytes *listing)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    for (guint i = 0; t && i < t->partitions->len; i++)
        if (partition_is_moving(&g_array_index(t->partitions, struct partition_assignment, i)))
            return true;
    g_autoptr(GArray) entries = reassignment_entries(listing);
    for (guint i = 0; i < entries->len; i++)
        if (g_strcmp0(g_array_index(entries, struct reassignment_entry, i).topic, topic) == 0)
            return true;
    return false;
}

static bool lists_replicas(const char *value)
{
    return value && value[strspn(value, " ,")] != '\0';
}

static void warn_of_dropped_throttle(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GString) keys = g_string_new(NULL), commands = g_string_new(NULL);
    for (const char *const *key = throttle_list_keys; *key; key++) {
        const char *old = g_hash_table_lookup(u->before, *key);
        if (!lists_replicas(old) || lists_replicas(g_hash_table_lookup(u->after, *key)))
            continue;
        g_autofree char *command = config_command(u, *key, old);
        g_string_append_printf(keys, "%s%s", keys->len > 0 ? " and " : "", *key);
        g_string_append_printf(commands, "%s%s", commands->len > 0 ? " && " : "", command);
    }
    if (keys->len == 0)
        return;
    int err = query_reread(a->write->query, REASSIGN_PARTITIONS, NULL);
    g_autoptr(Bytes) listing = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    bool is_known = err == 0 && bytes_error(listing) == 0;
    if (is_known && !is_moving(a->mirror, u->entity.name, listing))
        return;
    plan_warn(plan,
            "this drops %s while topic %s %s moving, so the move can run at full speed. To restore the throttle: %s",
            keys->str, u->entity.name, is_known ? "is" : "may be", commands->str);
}

static void warn_of_zero_rates(const struct entity_update *u, struct plan *plan)
{
    for (guint i = 0; u->op->edits && i < u->op->edits->len; i++) {
        const char *key = g_array_index(u->op->edits, struct config_edit, i).key;
        bool is_rate = g_strv_contains(throttle_rate_keys, key) ||
                       strcmp(key, "replica.alter.log.dirs.io.max.bytes.per.second") == 0;
        if (!is_rate || !config_entity_same_value(&u->entity, key, g_hash_table_lookup(u->after, key), "0"))
            continue;
        bool was_zero = config_entity_same_value(&u->entity, key, g_hash_table_lookup(u->before, key), "0");
        if (was_zero && u->op->scope != SCOPE_KEYS) /* A file can be written back unchanged without a warning. */
            continue;
        g_autofree char *command = config_command(u, key, NULL);
        plan_warn(plan, "%s=0 is the tightest throttle, so throttled moves almost stop. To remove the limit: %s", key,
                command);
    }
}

void config_warn_of_throttles(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (!a->write->request) /* A client of the hosted brokers gets no warnings. */
        return;
    /* Check a half-written file (validate_only) only if -o confirm may hold it, and so apply it as it is. */
    if (u->entity.kind == ENTITY_TOPIC && (!u->op->validate_only || a->write->review))
        warn_of_dropped_throttle(a, u, plan);
    else if (u->entity.kind == ENTITY_BROKER)
        warn_of_zero_rates(u, plan);
}
