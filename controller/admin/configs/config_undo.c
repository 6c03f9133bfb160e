/* The undo step of a config write. It restores key by key, so that the other keys, which may be secrets, are neither
 * shown nor touched. */
#include <string.h>
#include "controller/admin/configs/configs.h"
#include "controller/admin/configs/protected_keys.h"
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/config/requirements.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static char *file_of(const struct entity_update *u)
{
    g_autofree char *file = name_encode_path(u->path + 1);
    return g_strconcat(file, u->entity.kind == ENTITY_USER ? "/.data" : "", NULL);
}

/* No line can set a blank value, so this command edits the document. It first creates a file that the write removed. */
static char *blank_value_command(const struct entity_update *u, const char *key, const char *value, const char *file)
{
    g_autoptr(GString) filter = g_string_new(".config[");
    json_append_string(filter, key);
    json_append_string(g_string_append(filter, "]="), value);
    g_autofree char *edit = text_shell_word(filter->str), *word = text_shell_word(file);
    g_autofree char *create =
            g_strdup_printf("{ [ -e %s ] || echo '{\"version\":1,\"config\":{}}' > %s; } && ", word, word);
    return g_strdup_printf("%sjson=$(jq -ce %s %s) && printf '%%s\\n' \"$json\" > %s",
            u->op->scope == SCOPE_NODE ? create : "", edit, word, word);
}

char *config_command(const struct entity_update *u, const char *key, const char *value)
{
    g_autofree char *file = file_of(u);
    if (value && value[strspn(value, " \t\r")] == '\0')
        return blank_value_command(u, key, value, file);
    g_autofree char *line = value ? g_strconcat(key, "=", value, "\n", NULL) : g_strconcat("-", key, "\n", NULL);
    return undo_write_command(line, strlen(line), ">>", file);
}

/* Adds the condition that the file has this key and value, or lacks the key if `value` is NULL. */
static void require_pair(GString *condition, const char *file, const char *key, const char *value)
{
    g_autoptr(GString) text = g_string_new(NULL);
    json_append_string(text, key);
    g_string_append_c(text, ':');
    if (value)
        json_append_string(text, value);
    undo_require(condition, value ? "has" : "lacks", file, text->str);
}

/* Adds the condition that the dynamic broker defaults of the key still have their current values. Adding or removing an
 * override is harmless only while they do. */
static void require_same_fallback(GString *condition, struct mirror *m, const struct entity_update *u, const char *key)
{
    const char *broker_key = protected_fallback_key(&u->entity, key);
    g_autoptr(GArray) brokers = lookup_brokers(m);
    guint n = u->entity.kind == ENTITY_TOPIC ? brokers->len : 0;
    for (guint i = 0; broker_key && i <= n; i++) {
        g_autofree char *path = i < n ? g_strdup_printf("/config/brokers/%d", g_array_index(brokers, int32_t, i))
                                      : g_strdup("/config/brokers/" ENTITY_DEFAULT);
        g_autoptr(GHashTable) pairs = config_pairs_at(m, path);
        if (strcmp(path, u->path) != 0)
            require_pair(condition, path + 1, broker_key, g_hash_table_lookup(pairs, broker_key));
    }
}

/* Returns why no command can restore the old value, or NULL if one can. */
static const char *why_not_restorable(const struct entity_update *u, const char *key, const char *old)
{
    g_autofree char *encoded = config_encoded_path(&u->entity.dialect, u->path);
    if (strpbrk(key, "=# \t\n\"") || strstr(key, TEXT_NUL) ||
            (old && (*key == '-' || strchr(old, '\n') || strstr(old, TEXT_NUL))))
        return "cannot be written as a line";
    if (old && protected_is_secret(&u->entity, key))
        return "is secret";
    if (old && !u->described && (encoded || config_entity_parse_value(&u->entity, key, old, NULL, NULL) < 0))
        return "was not valid";
    return NULL;
}

/* Returns whether this broker key decides who can connect. It is unknown which of two such values is stricter. */
static bool controls_access(const struct entity_update *u, const char *key)
{
    return u->entity.kind == ENTITY_BROKER &&
           g_regex_match_simple("^(listener|advertised|ssl|sasl|principal|max\\.connections\\.per\\.ip)", key, 0, 0);
}

static char *why_harmful(const struct admin *a, const struct entity_update *u, const char *key, const char *old)
{
    const char *now = g_hash_table_lookup(u->after, key);
    if (controls_access(u, key))
        return g_strdup("it could widen access");
    if (config_credential(u->op, key))
        return g_strdup("this script cannot tell whether the password has changed since, and could not restore it");
    if (!old)
        return protected_reason(a, &u->entity, key, now);
    bool worse = now ? protected_value_is_worse(&u->entity, key, now, old)
                     : protected_override_is_worse(a, &u->entity, key, old);
    return worse ? g_strdup("the old value may keep fewer messages, or keep them less safely") : NULL;
}

/* Records the step that gives the key the value `old`, or removes it if that is NULL. */
static void add_restore_step(
        const struct admin *a, const struct entity_update *u, const char *key, const char *old, struct plan *plan)
{
    const char *now = g_hash_table_lookup(u->after, key);
    const char *impossible = why_not_restorable(u, key, old);
    if (impossible) {
        undo_comment(plan, NULL, "the old value of %s %s", text_clip(key), impossible);
        return;
    }
    g_autofree char *command = config_command(u, key, old), *harm = why_harmful(a, u, key, old), *file = file_of(u);
    if (old && u->described && path_is_under(u->path, "/config/users")) {
        g_autofree char *parent = g_path_get_dirname(file), *word = text_shell_word(parent), *write = command;
        command = g_strdup_printf("mkdir -p %s && %s", word, write);
    }
    if (harm) {
        undo_comment(plan, command, "%s: %s", text_clip(key), harm);
        return;
    }
    g_autoptr(GString) condition = g_string_new(NULL);
    require_pair(condition, file, key, now);
    if (!old || !now)
        require_same_fallback(condition, a->mirror, u, key);
    if (u->entity.kind == ENTITY_TOPIC)
        undo_require_same_topic(condition, a->mirror, u->entity.name);
    if (now && config_is_throttle(&u->entity, key))
        g_string_prepend(condition, "moves_end && ");
    undo_step(plan, condition->str, command);
    if (!old && config_is_throttle(&u->entity, key))
        undo_watch_throttle(plan, file);
}

/* ---- consecutive writes of one key ---- */

/* Returns a digest of the config and of the topic's identity. It has each value as brokers print it, and no secret, so
 * that it stays the same when the config is read back from the brokers. */
static char *state_digest(const struct admin *a, const struct entity_update *u, GHashTable *config)
{
    struct zstat stat = {0};
    g_autoptr(GString) text = g_string_new(NULL);
    g_autoptr(GPtrArray) keys = text_sorted_keys(config);
    g_autoptr(TopicAssignment) t =
            u->entity.kind == ENTITY_TOPIC ? topic_assignment_read(a->mirror, u->entity.name, &stat) : NULL;
    if (t && t->topic_id[0])
        g_string_append(text, t->topic_id);
    else /* Before Kafka 2.8, the czxid distinguishes a topic from a later one of its name. */
        g_string_printf(text, "%" G_GINT64_FORMAT, stat.czxid);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i];
        g_autofree char *value = config_entity_stored_value(&u->entity, key, g_hash_table_lookup(config, key));
        json_append_string(text, key);
        json_append_string(text, protected_is_secret(&u->entity, key) ? "" : value);
    }
    return g_compute_checksum_for_string(G_CHECKSUM_SHA256, text->str, -1);
}

/* Returns the script's lines that restore `first`, the value before the first of several writes. */
static char *merged_undo_lines(const struct admin *a, const struct entity_update *u, const char *key, const char *first)
{
    __attribute__((cleanup(record_forget_undo))) struct record record = {0};
    struct plan scratch = {.record = &record};
    g_autofree char *same = g_strconcat(text_clip(key), " has its first value again", NULL);
    if (g_strcmp0(first, g_hash_table_lookup(u->after, key)) == 0)
        undo_nothing(&scratch, same);
    else
        add_restore_step(a, u, key, first, &scratch);
    return g_steal_pointer(&record.steps);
}

/* Records how to undo the change of one key. The log gets the command that reverts this write alone. The undo script
 * merges consecutive writes of the key into one step, which restores the value before the first. A broker's writes are
 * merged only if no other config was written between them, because that config's step may test the broker's value. */
static void undo_key(const struct admin *a, const struct entity_update *u, const char *key, struct plan *plan)
{
    __attribute__((cleanup(record_forget_undo))) struct record own = {0};
    const char *old = g_hash_table_lookup(u->before, key);
    add_restore_step(a, u, key, old, &(struct plan){.record = &own});
    g_autofree char *state = state_digest(a, u, u->before), *first = NULL;
    bool may_merge = !config_is_throttle(&u->entity, key) && !protected_is_secret(&u->entity, key);
    bool merges =
            may_merge && undo_script_find_step(a->undo, u->path, key, state, u->entity.kind == ENTITY_BROKER, &first);
    g_autofree char *merged = merges ? merged_undo_lines(a, u, key, first) : NULL;
    const struct key_step step = {merges ? first : (char *)old, merges ? merged : own.steps, merges};
    undo_add(plan, own.command, step.lines);
    if (may_merge)
        config_write_add(plan->record->config_write, key, &step);
}

/* ---- all keys ---- */

static void copy_key(GHashTable *state, GHashTable *source, const char *key)
{
    const char *value = g_hash_table_lookup(source, key);
    if (value)
        g_hash_table_replace(state, g_strdup(key), g_strdup(value));
    else
        g_hash_table_remove(state, key);
}

/* Restores one of `keys` in `state`, and returns its index. Some keys limit each other, so it prefers a key that leaves
 * the config valid. */
static guint restore_next(const struct entity_update *u, const GPtrArray *keys, GHashTable *state)
{
    for (guint i = 0;; i++) {
        copy_key(state, u->before, keys->pdata[i]);
        if (i + 1 == keys->len || u->entity.kind != ENTITY_TOPIC || !requirements_of_topic(state))
            return i;
        copy_key(state, u->after, keys->pdata[i]);
    }
}

/* Records one command that writes the whole old config, because a listener's keys are valid only together. Returns
 * false instead if fewer than two keys that control access have changed, or if the command would show a secret. */
static bool undo_as_document(const struct entity_update *u, const GPtrArray *changed, struct plan *plan)
{
    g_autoptr(GPtrArray) old_keys = text_sorted_keys(u->before);
    unsigned related = 0;
    for (guint i = 0; i < changed->len; i++)
        related += controls_access(u, changed->pdata[i]);
    for (guint i = 0; related > 1 && i < old_keys->len; i++)
        if (protected_is_secret(&u->entity, old_keys->pdata[i]))
            return false;
    if (related < 2)
        return false;
    g_autoptr(Bytes) old = config_entity_encode(u->before);
    g_autofree char *command = undo_write_command(old->data, old->len, ">", u->path + 1);
    undo_comment(plan, command, "it could widen access");
    return true;
}

/* Returns the keys whose values have changed. A value that is only spelled differently counts only if an older step of
 * the undo script runs on the condition that the file has the old spelling. */
static GPtrArray *keys_to_restore(const struct admin *a, const struct entity_update *u)
{
    GPtrArray *keys = config_changed_keys(u->before, u->after);
    g_autofree char *file = file_of(u);
    for (guint i = keys->len; i-- > 0;) {
        const char *key = keys->pdata[i];
        const char *old = g_hash_table_lookup(u->before, key), *value = g_hash_table_lookup(u->after, key);
        if (!config_entity_same_value(&u->entity, key, old, value))
            continue;
        g_autoptr(GString) condition = g_string_new(NULL);
        require_pair(condition, file, key, old);
        if (!undo_script_mentions(a->undo, condition->str))
            g_ptr_array_remove_index(keys, i);
    }
    return keys;
}

/* Returns whether the write creates, removes or repairs a znode. */
static bool changes_znode(const struct entity_update *u)
{
    return !u->described && (!u->node.exists || u->op->scope == SCOPE_NODE || !config_is_well_formed(u->node.now));
}

void config_record_values(const struct entity_update *u, struct plan *plan)
{
    g_autoptr(GPtrArray) keys = config_changed_keys(u->before, u->after);
    g_autoptr(GString) text = g_string_new(NULL);
    for (guint i = 0; i < keys->len; i++) {
        const char *key = keys->pdata[i], *old = g_hash_table_lookup(u->before, key);
        const char *value = g_hash_table_lookup(u->after, key);
        g_string_append_printf(text, "%s%s%s ", i > 0 ? ", " : "", value ? "" : "dropped ", text_clip(key));
        if (protected_is_secret(&u->entity, key))
            g_string_append(text, !value ? "(secret)" : old ? "(secret) replaced" : "(secret) set");
        else if (value)
            g_string_append_printf(text, "%s -> %s", old ? text_clip(old) : "unset", text_clip(value));
        else
            g_string_append_printf(text, "(was %s)", text_clip(old));
    }
    if (keys->len > 0)
        record_detail(plan, "%s", text->str);
}

void config_undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct entity_update *u = state;
    g_autoptr(GPtrArray) keys = keys_to_restore(a, u);
    if (keys->len == 0 && !changes_znode(u))
        return;
    plan->record->has_effect = true;
    g_autoptr(GHashTable) restored = config_pairs(u->value);
    bool throttles = false, only_adds_throttle = mirror_exists(a->mirror, REASSIGN_PARTITIONS);
    for (guint i = 0; i < keys->len; i++) {
        throttles |= config_is_throttle(&u->entity, keys->pdata[i]);
        only_adds_throttle &=
                config_is_throttle(&u->entity, keys->pdata[i]) && g_hash_table_contains(u->after, keys->pdata[i]);
    }
    plan->record->kind = !throttles ? UNDO_OTHER : only_adds_throttle ? UNDO_LATE_THROTTLE : UNDO_THROTTLE;
    if (u->op->temporary)
        g_ptr_array_set_size(keys, 0);
    plan->record->alters_cluster |= u->op->scope == SCOPE_NODE && u->node.exists;
    if (keys->len == 0) {
        undo_nothing(plan, u->op->temporary ? "it was a temporary file" : "no value changed");
        return;
    }
    config_record_values(u, plan);
    g_autofree char *result = state_digest(a, u, u->after);
    config_write_free(plan->record->config_write);
    plan->record->config_write = config_write_new(u->path, result);
    if (undo_as_document(u, keys, plan))
        return;
    while (keys->len > 0) {
        guint next = restore_next(u, keys, restored);
        undo_key(a, u, keys->pdata[next], plan);
        g_ptr_array_remove_index(keys, next);
    }
}
