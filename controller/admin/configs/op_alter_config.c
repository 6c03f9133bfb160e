/* Altering an entity below /config: a topic's or broker's configuration, quotas, SCRAM credentials. */
#include "controller/admin/configs/config_requests.h"
#include "controller/admin/configs/config_warnings.h"
#include "controller/admin/configs/configs.h"
#include "controller/admin/configs/hosted_rules.h"
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/configs/protected_keys.h"
#include "controller/admin/configs/stopped_clients.h"
#include "controller/admin/configs/unshown_keys.h"
#include "controller/admin/last_reads.h"
#include "controller/admin/record.h"
#include "controller/admin/topics/inherited_config.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/writer.h"
#include "controller/config/dynamic_broker.h"
#include "controller/config/likely_name.h"
#include "controller/config/nearest.h"
#include "controller/config/node_name.h"
#include "controller/config/saved_secret.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/readers/unclean.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

void entity_update_clear(struct entity_update *u)
{
    config_entity_clear(&u->entity);
    g_clear_pointer(&u->before, g_hash_table_unref);
    g_clear_pointer(&u->after, g_hash_table_unref);
    tree_node_clear(&u->node);
    bytes_unref(u->value);
}

/* Returns why brokers would not apply this znode to the user or client that it names, or NULL if they would. */
static const char *why_misread(const struct admin *a, const char *path)
{
    g_auto(GStrv) nodes = g_strsplit(path, "/", -1);
    for (char **node = nodes + 1; *node; node++) {
        g_autofree char *name = quota_real_name(*node), *again = quota_node_name(name);
        if (!dialect_has_znodes(&a->dialect) && strcmp(again, *node) != 0)
            return "this name does not decode to UTF-8, so Kafka would change another entity";
        if (dialect_has_znodes(&a->dialect) && (g_strcmp0(name, ".") == 0 || g_strcmp0(name, "..") == 0))
            return "in ZooKeeper mode, a user or client cannot be called . or ..";
    }
    return NULL;
}

/* Checks that the name is percent-encoded as Kafka encodes it. Brokers decode the name, so a znode with another
 * spelling would replace the real user's credentials. */
static int check_name_encoding(const struct admin *a, const char *path, char **ret_why)
{
    g_autofree char *encoded = config_encoded_path(&a->dialect, path);
    bool named = path_is_under(path, "/config/users") || path_is_under(path, "/config/clients");
    const char *misread = named ? why_misread(a, path) : NULL;
    if (!encoded)
        return misread ? explain(EINVAL, ret_why, "%s", misread) : 0;
    *ret_why = likely_name_encoding_advice(a->mirror, encoded, /* as_file= */ true);
    return EINVAL;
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

/* Kafka stores a credential under any name, but its SCRAM messages carry only ASCII. */
static void warn_of_unusable_password(const struct entity_update *u, struct plan *plan)
{
    if (!config_credential(u->op, "SCRAM-SHA-256") && !config_credential(u->op, "SCRAM-SHA-512"))
        return;
    g_autofree char *name = quota_real_name(u->entity.name);
    if (name && (!*name || !g_str_is_ascii(name)))
        plan_warn(plan, "nobody can log in with this password: Kafka's SCRAM takes only user names in ASCII");
}

static void merge_edits(const struct admin *a, struct entity_update *u, struct plan *plan)
{
    const struct alter_config *op = u->op;
    char *why = NULL;
    int err = a->write->is_strict && config_edits_set_keys(op->edits) ? check_name_encoding(a, op->path, &why) : 0;
    if (err == 0)
        err = -config_entity_parse(&a->dialect, op->path + strlen("/config/"), &u->entity, &why);
    if (err == 0)
        err = tree_unreadable(a->mirror, op->path, "configuration, so keys could be lost", &why);
    if (err == 0 && !u->node.exists && op->scope == SCOPE_NODE)
        err = ENOENT;
    if (err != 0) {
        plan_refuse_with(plan, err, why);
        return;
    }
    u->path = op->path;
    u->before = config_pairs(u->node.now);
    u->after = config_merge(&u->entity, u->before, op);
    if (refuse_absent_keys(a, u, plan))
        return;
    /* An unchanged min.insync.replicas is not sent (min_isr_write.h), so keep the old spelling of the number. */
    if (admin_kind(a).polled && min_isr_write_is_repeated(u))
        g_hash_table_replace(u->after, g_strdup(MIN_ISR), g_strdup(g_hash_table_lookup(u->before, MIN_ISR)));
    if (u->entity.kind == ENTITY_BROKER)
        warn_of_unknown_keys(u, plan);
    if (u->entity.kind == ENTITY_USER)
        warn_of_unusable_password(u, plan);
    config_warn_of_name(a, u, plan);
    g_autoptr(GPtrArray) keys = a->decisions.warns ? config_changed_keys(u->before, u->after) : NULL;
    for (guint i = 0; keys && i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->after, key);
        if (value && !writer_refuse_overlong(key, "a key", plan))
            writer_refuse_overlong(value, text_clip(key), plan);
    }
}

void config_prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct entity_update *u = state;
    if (!admin_read_needs(a, u->op->path, plan)) /* The path of the write itself may be another one. */
        return;
    tree_node_read(a->mirror, u->op->path, &u->node);
    merge_edits(a, u, plan);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct entity_update *u = state;
    if (u->op->validate_only && !a->write->review)
        config_prepare(a, u, plan);
    else if (tree_node_reread(a, u->op->path, &u->node, plan))
        merge_edits(a, u, plan);
}

static void warn_of_effects(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    warn_of_stopped_clients(a, u, plan);
    config_warn_of_throttles(a, u, plan);
    config_warn_of_reverts(a, u, plan);
}

void config_begin_write(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    last_reads_begin_write(a, &(struct file_write){u->path, u->before, u->after, u->op->scope == SCOPE_NODE}, plan);
}

/* ---- guards ---- */

static int guard_protected_keys(const struct admin *a, struct entity_update *u, struct plan *plan, char **ret_why)
{
    const struct alter_config *op = u->op;
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->before, key);
        bool meant = g_hash_table_contains(u->after, key) || config_removes_on_purpose(op, key);
        g_autofree char *why = meant ? NULL : protected_reason(a, &u->entity, key, value);
        if (!why)
            continue;
        if (a->write->is_step) {
            review_risk(a->write->review, "the protected key %s is dropped: %s", text_clip(key), why);
            continue;
        }
        g_autofree char *command = config_command(u, key, NULL);
        const char *hint = op->scope == SCOPE_NODE ? "To replace the file, use cp, not mv. " : "";
        if (op->scope != SCOPE_LINES)
            return explain(
                    EPERM, ret_why, "%s is protected: %s. %sTo remove the key: %s", text_clip(key), why, hint, command);
        plan_warn(plan, "%s is protected and was kept: %s. To remove it: %s", text_clip(key), why, command);
        g_hash_table_insert(u->after, g_strdup(key), g_strdup(value));
    }
    return 0;
}

/* Refuses a write that sets a protected key back to the value that a stale tree showed, if that may be less safe. A
 * tool such as `sed -i` writes back the values that it has read, and could otherwise undo another client's change. */
static void refuse_stale_value(const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GHashTable) stale = config_pairs(u->node.shown);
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
        plan->refusal = REFUSAL_FINAL; /* Fail a retry too, which would pass now that the tree is fresh. */
        return;
    }
}

static void warn_of_unknown_unclean_default(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    bool drops = g_strcmp0(g_hash_table_lookup(u->before, UNCLEAN), "false") == 0 &&
                 !g_hash_table_contains(u->after, UNCLEAN);
    if (!drops || u->entity.kind != ENTITY_TOPIC)
        return;
    __attribute__((cleanup(unclean_default_clear))) struct unclean_default inherited;
    unclean_default_read(a->write->query, &inherited);
    unclean_default_warn(&inherited, plan);
}

void config_guard(const struct admin *a, void *state, struct plan *plan)
{
    struct entity_update *u = state;
    char *why = NULL;
    int err = u->op->temporary ? 0 : guard_protected_keys(a, u, plan, &why);
    if (err != 0)
        plan_refuse_with(plan, err, why);
    if (protected_compaction_ends(a, &u->entity, u->before, u->after))
        plan_refuse(plan, EPERM,
                "cleanup.policy would have delete, so Kafka would delete old records of this internal topic, in which "
                "%s. It must stay compact. If you mean that, use -o noguard",
                lookup_dependents(u->entity.name));
    else if (err == 0 && (u->op->document || u->is_part) && u->node.shown != u->node.now)
        refuse_stale_value(u, plan);
    if (plan->type == PLAN_TXN && !u->op->validate_only)
        warn_of_unknown_unclean_default(a, u, plan);
}

/* ---- as a znode ---- */

/* Refuses a password that no broker has encrypted. Brokers would ignore it, and it would stop a migration to KRaft. */
static int refuse_password(const struct admin *a, const struct entity_update *u, const char *key, char **ret_why)
{
    bool is_copy = saved_secret_is_placeholder(&u->entity, key, g_hash_table_lookup(u->after, key));
    g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror), *word = text_shell_word(key);
    return explain(EPERM, ret_why,
            "%sbrokers keep passwords encrypted. Use: kafka-configs.sh %s --alter --broker %s --add-config "
            "%s=\"${PASSWORD:?}\"",
            is_copy ? "hidden passwords cannot be copied, and " : "", bootstrap, u->entity.name, word);
}

/* Only a hosted broker's file is known, also while that broker is down. */
static bool lacks_encoder_secret(const struct admin *a, const struct config_entity *e)
{
    int32_t broker;
    if (!admin_kind(a).hosted_brokers || !path_number(e->name, &broker))
        return false;
    g_autofree char *secret = a->brokers.file_value(a->brokers.ctx, broker, "password.encoder.secret");
    return !secret;
}

static int check_passwords(const struct admin *a, const struct entity_update *u, char **ret_why)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *value = g_hash_table_lookup(u->after, key);
        const struct config_def *def = config_entity_def(&u->entity, key);
        if (!def || def->type != TYPE_PASSWORD || !value)
            continue;
        if (!dynamic_broker_password_encoded(value))
            return refuse_password(a, u, key, ret_why);
        if (lacks_encoder_secret(a, &u->entity))
            return explain(EINVAL, ret_why,
                    "broker %s cannot decode %s, because its file has no password.encoder.secret", u->entity.name, key);
    }
    return 0;
}

static int validate_on_brokers(const struct admin *a, const struct entity_update *u, struct plan *plan, char **ret_why)
{
    const struct config_entity *e = &u->entity;
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    bool only_repairs = true;
    for (guint i = keys->len; i-- > 0;) {
        const char *key = keys->pdata[i];
        const char *old = g_hash_table_lookup(u->before, key), *value = g_hash_table_lookup(u->after, key);
        const struct config_def *def = config_entity_def(e, key);
        if (def && (def->rule == RULE_SCRAM || (def->type == TYPE_PASSWORD && value)))
            g_ptr_array_remove_index(keys, i); /* Requests cannot carry a secret's stored form, so skip the key. */
        else if (!old || config_entity_parse_value(e, key, old, NULL, NULL) == 0)
            only_repairs = false;
    }
    /* Brokers are not asked if the write only replaces or removes invalid values. A broker validates the whole result,
     * so it would reject the first of two such repairs. */
    if (only_repairs)
        return 0;
    g_autofree char *why = NULL;
    int err = a->brokers.validate(a->brokers.ctx, e, keys, u->after, &why);
    if (err == EINVAL)
        return explain(EINVAL, ret_why, "%s", why);
    if (err != 0 && e->kind == ENTITY_BROKER)
        plan_warn(plan, "validated locally only, so the broker may still reject it: %s", why);
    else if (err != 0 && e->kind == ENTITY_TOPIC &&
             g_ptr_array_find_with_equal_func(keys, "remote.storage.enable", g_str_equal, NULL))
        plan_warn(plan,
                "validated locally only (%s): a broker without Tiered Storage will not start while "
                "remote.storage.enable is true",
                why);
    else if (err != 0 && e->kind == ENTITY_TOPIC && admin_kind(a).remote_brokers)
        plan_warn(plan, "validated locally only, so the brokers may still reject it: %s", why);
    return 0;
}

static int encode_value(const struct admin *a, struct entity_update *u, char **ret_why)
{
    return u->op->scope == SCOPE_NODE ? 0
                                      : config_encode(&a->dialect, u->node.now, u->after, u->op, &u->value, ret_why);
}

void config_check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    struct entity_update *u = state;
    char *why = NULL;
    int err = config_check(&u->entity, u->before, u->after, &why);
    if (err == 0)
        err = encode_value(a, u, &why);
    if (err == 0 && a->write->is_strict)
        err = check_passwords(a, u, &why);
    /* A value that a running broker rejects can still apply at its next start, so a hosted cluster may store it. */
    if (err == 0 && a->decisions.asks_brokers && !u->is_accepted)
        err = validate_on_brokers(a, u, plan, &why);
    if (err == 0)
        err = hosted_rules_check(a, u, u->op->broker, &why);
    if (err != 0)
        plan_refuse_with(plan, err, why);
}

static void warn_of_missing_topic(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (a->decisions.warns && u->value && !bytes_equal(u->value, u->node.now) && u->entity.kind == ENTITY_TOPIC)
        missing_topic_warn(a, u->entity.name, plan);
}

/* Warns if the placeholder of a hidden secret is written as a value. Earlier checks refuse that for Kafka's own
 * secrets, but not for a key that a plugin defines. */
static void warn_of_placeholders(const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        if (!saved_secret_is_placeholder(&u->entity, key, g_hash_table_lookup(u->after, key)))
            continue;
        g_autofree char *advice = saved_secret_advice(&u->entity, key);
        plan_warn(plan, "%s", advice);
    }
}

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    config_check_for_znodes(a, state, plan);
    if (plan->type != PLAN_TXN)
        return;
    warn_of_effects(a, u, plan);
    warn_of_placeholders(u, plan);
    bool removes_nothing = u->op->scope == SCOPE_KEYS && !config_edits_set_keys(u->op->edits) &&
                           g_hash_table_size(u->before) == g_hash_table_size(u->after);
    if (u->op->validate_only || removes_nothing)
        plan->type = PLAN_NOTHING;
    else
        warn_of_missing_topic(a, u, plan);
}

/* Adds the warnings that a write would give only when it is executed, so that the preview of -o confirm shows them.
 * That includes the checks that skip a half-written file (validate_only), because such a file is held as it is. */
static void foresee_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    if (u->op->validate_only && a->guard)
        warn_of_unknown_unclean_default(a, u, plan);
    warn_of_missing_topic(a, u, plan);
    hosted_rules_add_warnings(a, u, plan);
}

void config_put_znode(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    bool conditional = a->decisions.writes_like_kafka || u->op->scope == SCOPE_KEYS || u->op->seen;
    plan->plan_again = conditional;
    config_begin_write(a, state, plan);
    inherited_config_note_write(a, u);
    if (!u->node.exists) {
        znode_create_parents(a->mirror, u->path, plan);
        plan->result_op = txn_create(plan->txn, u->path, bytes_ref(u->value), 0);
        return;
    }
    plan->result_op =
            u->value ? txn_set(plan->txn, u->path, bytes_ref(u->value), -1) : txn_delete(plan->txn, u->path, -1);
    if (conditional)
        txn_expect(plan->txn, plan->result_op, u->op->seen ? u->op->seen : &u->node.seen);
}

/* ---- as IncrementalAlterConfigs, AlterClientQuotas and AlterUserScramCredentials ---- */

/* Returns the key's SCRAM mechanism, or 0 if the key is not a credential. */
static int8_t scram_mechanism(const struct entity_update *u, const char *key)
{
    return (int8_t)(u->entity.kind == ENTITY_USER ? credential_mechanism(key) : 0);
}

/* Returns the keys that the write names or changes, except a min.insync.replicas that stays the same (min_isr_write.h).
 */
static GPtrArray *keys_to_send(const struct entity_update *u)
{
    if (u->op->scope != SCOPE_KEYS)
        return config_changed_keys(u->before, u->after);
    GPtrArray *keys = g_ptr_array_new();
    for (guint i = 0; i < u->op->edits->len; i++) {
        char *key = g_array_index(u->op->edits, struct config_edit, i).key;
        if (strcmp(key, MIN_ISR) != 0 || !min_isr_write_is_repeated(u))
            g_ptr_array_add(keys, key);
    }
    return keys;
}

static void check_key(const struct admin *a, const struct entity_update *u, const char *key, struct plan *plan)
{
    const char *value = g_hash_table_lookup(u->after, key);
    if (g_strcmp0(value, HIDDEN_VALUE) == 0) {
        plan_refuse_with(plan, EINVAL, saved_secret_advice(&u->entity, key));
    } else if (value && scram_mechanism(u, key) && !config_credential(u->op, key)) {
        g_autofree char *advice = saved_secret_advice(&u->entity, key);
        plan_refuse(plan, EPERM, "a SCRAM credential must be derived from its password, so %s", advice);
    } else if (value && u->entity.kind == ENTITY_BROKER && !config_entity_def(&u->entity, key)) {
        bool is_new = g_strcmp0(value, g_hash_table_lookup(u->before, key)) != 0;
        /* A preview already has the warning of warn_of_unknown_keys(). */
        if (!is_new || !review_is_preview(a->write->review))
            plan_warn(plan, "unknown broker key %s (Kafka accepts any key): check its spelling", text_clip(key));
    }
}

/* Returns the broker's id for a broker's own config, which must be sent to that broker, and otherwise TO_CONTROLLER. */
static int32_t destination_broker(const struct entity_update *u)
{
    int32_t broker;
    return u->entity.kind == ENTITY_BROKER && path_number(u->entity.name, &broker) ? broker : TO_CONTROLLER;
}

static void send_non_scram_keys(const struct admin *a, const struct entity_update *u, bool apply, struct plan *plan)
{
    g_autoptr(GPtrArray) keys = keys_to_send(u);
    for (guint i = keys->len; i-- > 0;)
        if (scram_mechanism(u, keys->pdata[i]))
            g_ptr_array_remove_index(keys, i);
    g_autoptr(Request) r = proposal_request(&(struct proposal){&u->entity, keys, u->after, apply});
    int32_t broker = destination_broker(u);
    if (keys->len == 0)
        return;
    if (broker != TO_CONTROLLER && !lookup_is_registered(a->mirror, broker))
        plan_refuse(
                plan, ENOENT, "broker %d is not running, and its settings can be changed only while it runs", broker);
    else if (apply)
        writer_send(a, broker, r, 1, NULL, plan);
    else if (u->entity.kind != ENTITY_BROKER || !a->readers->service.applies_validations)
        writer_validate(a, broker, r, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    send_non_scram_keys(a, state, /* apply= */ false, plan);
}

static void check_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    struct entity_update *u = state;
    g_autoptr(GPtrArray) keys = keys_to_send(u);
    char *why = NULL;
    int err = check_name_encoding(a, u->path, &why);
    u->described = true;
    if (err == 0 && !config_cluster_judges(&u->entity))
        err = config_check(&u->entity, u->before, u->after, &why);
    if (err == 0)
        err = encode_value(a, u, &why);
    if (err == 0 && u->entity.kind == ENTITY_TOPIC && !u->node.exists && !u->op->validate_only)
        err = explain(ENOENT, &why, "topic %s does not exist, or has no partitions yet", u->entity.name);
    if (err != 0)
        plan_refuse_with(plan, err, why);
    for (guint i = 0; i < keys->len && plan->type == PLAN_TXN; i++)
        check_key(a, u, keys->pdata[i], plan);
    if (plan->type == PLAN_TXN) {
        min_isr_write_check_offline(a, u, plan);
        warn_of_effects(a, u, plan);
    }
    if (u->op->validate_only && plan->type == PLAN_TXN)
        rehearse(a, u, plan);
    if (u->op->validate_only && plan->type == PLAN_TXN)
        plan->type = PLAN_NOTHING;
}

/* Makes the checks that skip a half-written file (validate_only), because -o confirm is about to hold it as it is. */
static void foresee_for_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    if (!u->op->validate_only)
        return;
    if (a->guard)
        warn_of_unknown_unclean_default(a, u, plan);
    min_isr_write_check_dropped(a, u, plan);
}

/* Sets or deletes one credential in its own request, because Kafka accepts only one change of a user in a request. */
static void send_credential(const struct admin *a, const struct entity_update *u, const char *key, struct plan *plan)
{
    const struct credential *credential = config_credential(u->op, key);
    if (!credential && !g_hash_table_contains(u->before, key))
        return;
    g_autoptr(Request) r = credential_request(&u->entity, scram_mechanism(u, key), credential);
    if (!credential)
        r->error_if_repeated = KERR_RESOURCE_NOT_FOUND;
    writer_send(a, TO_CONTROLLER, r, 1, NULL, plan);
}

struct awaited_update {
    const struct admin *admin;
    const struct entity_update *update;
    struct plan *plan;
    GHashTable *unshown; /* keys that the cluster accepts but never shows, so they are not waited for */
};

/* A key counts as shown once it differs from its old value, because a broker may print the new value in another form. A
 * replaced secret looks the same as the old one, so it is not waited for. */
bool config_is_shown(const struct admin *a, const struct entity_update *u, GHashTable *unshown, struct plan *plan)
{
    find_unshown_keys(a, u, unshown, plan);
    g_autoptr(GHashTable) now = config_pairs_at(a->mirror, u->path);
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *old = g_hash_table_lookup(u->before, key);
        const char *value = g_hash_table_lookup(u->after, key);
        if (g_hash_table_contains(unshown, key))
            continue;
        /* Brokers describe only the last field of a credential, which is the iteration count. */
        bool replaces_secret =
                old && value &&
                (strcmp(old, HIDDEN_VALUE) == 0 || (scram_mechanism(u, key) && g_str_has_suffix(value, old)));
        g_autofree char *parsed = old ? config_entity_stored_value(&u->entity, key, old) : NULL;
        bool same_value = parsed && g_strcmp0(parsed, value) == 0;
        if (!replaces_secret && !same_value && g_strcmp0(g_hash_table_lookup(now, key), old) == 0)
            return false;
    }
    return true;
}

static bool shows_update(struct mirror *m, const void *arg)
{
    const struct awaited_update *awaited = arg;
    return config_is_shown(awaited->admin, awaited->update, awaited->unshown, awaited->plan);
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    g_autoptr(GPtrArray) keys = keys_to_send(u);
    config_begin_write(a, state, plan);
    send_non_scram_keys(a, u, /* apply= */ true, plan);
    for (guint i = 0; i < keys->len && plan->type == PLAN_TXN; i++)
        if (scram_mechanism(u, keys->pdata[i]))
            send_credential(a, u, keys->pdata[i], plan);
    g_autoptr(GHashTable) unshown = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    admin_await_shown(a, u->path, shows_update, &(struct awaited_update){a, u, plan, unshown}, plan);
    last_reads_end_requests(a, u->path, plan);
    /* mv, install and tar remove a file and then create it with O_EXCL, so the file must disappear from the tree. The
     * next poll brings it back empty. */
    if (!u->value && u->entity.kind == ENTITY_TOPIC)
        txn_delete(plan->txn, u->path, -1);
}

const struct operation config_alteration = {.prepare = prepare,
        .guard = config_guard,
        .review = config_review,
        .znodes = {.validate = check_for_znodes, .execute = config_put_znode, .foresee = foresee_for_znodes},
        .requests = {.validate = check_for_requests,
                .execute = send_requests,
                .rehearse = rehearse,
                .foresee = foresee_for_requests},
        .undo = config_undo};

void admin_alter_config(const struct admin *a, const struct alter_config *op, struct plan *ret)
{
    struct entity_update u = {.op = op};
    admin_run(a, &config_alteration, &u, ret);
    entity_update_clear(&u);
}
