/* A broker's dynamic configuration changes: which values a level may have, and what may come in force together. */
#include <errno.h>
#include <string.h>
#include "controller/config/dynamic_broker.h"
#include "controller/config/listener_update.h"
#include "controller/config/requirements.h"
#include "controller/config/value.h"
#include "fs/base/text.h"
#include "fs/base/explain.h"

/* ClusterLevelListenerConfigs: per listener, and still for the whole cluster. */
static bool cluster_wide_listener_key(const char *base)
{
    return strcmp(base, "max.connections") == 0 || strcmp(base, "max.connection.creation.rate") == 0 ||
           strcmp(base, "num.network.threads") == 0;
}

bool dynamic_broker_key_allowed(const struct dialect *d, const char *key, bool per_broker, const char **ret_why)
{
    const struct config_def *def = config_def_find(config_release(d)->broker, key);
    const char *base = config_listener_key(key), *why = NULL;
    if (def && def->listener_only)
        why = "is dynamic only with a listener prefix (listener.name.<listener>.)";
    else if (def && def->update == UPDATE_READ_ONLY)
        why = "is read-only (a broker reads it from its properties file when it starts)";
    else if (per_broker)
        return true;
    else if ((def && def->update == UPDATE_PER_BROKER) || (base && !cluster_wide_listener_key(base)))
        why = "can be set only per broker, not for the whole cluster";
    if (why && ret_why)
        *ret_why = why;
    return !why;
}

bool dynamic_broker_password_encoded(const char *text)
{
    static const char *const fields[] = {"keyFactoryAlgorithm:", "cipherAlgorithm:", "keyLength:", "salt:",
            "iterations:", "encryptedPassword:", "passwordLength:", "initializationVector:"};
    g_auto(GStrv) parts = g_strsplit(text, ",", -1);
    for (size_t f = 0; f < G_N_ELEMENTS(fields); f++) {
        bool found = false;
        for (size_t i = 0; parts[i]; i++)
            found |= g_str_has_prefix(parts[i], fields[f]);
        if (!found)
            return false;
    }
    return true;
}

int dynamic_broker_parse_value(
        const char *key, const struct config_def *def, const char *value, char **ret, char **ret_why)
{
    g_autofree char *parsed = NULL;
    int r = config_value_parse(def, value, &parsed, ret_why);
    if (r < 0)
        return r;
    const char *why = requirement_of_value(key, parsed);
    if (why)
        return explain(-EINVAL, ret_why, "%s %s", key, why);
    if (ret)
        *ret = g_steal_pointer(&parsed);
    return 0;
}

static void complain(GPtrArray *complaints, const char *key, const char *why)
{
    g_ptr_array_add(complaints, g_strdup_printf("%s: %s; ignored", text_clip(key), why));
}

/* DynamicBrokerConfig.isPasswordConfig(): a custom key counts too if it ends like a dynamic password. */
static bool is_password(const struct dialect *d, const char *key, const struct config_def *def)
{
    const struct config_table *table = config_release(d)->broker;
    if (def)
        return def->type == TYPE_PASSWORD;
    for (size_t i = 0; i < table->n; i++) {
        const struct config_def *known = &table->defs[i];
        if (known->type == TYPE_PASSWORD && known->update != UPDATE_READ_ONLY && g_str_has_suffix(key, known->name))
            return true;
    }
    return false;
}

/* May the level have this pair, looked at by itself? Complains if not. */
static bool accept_value(
        const struct dynamic_broker *b, const char *key, const char *value, bool per_broker, GPtrArray *complaints)
{
    const struct config_def *def = config_def_broker(dynamic_broker_dialect(b), key);
    const char *why = NULL;
    g_autofree char *reason = NULL;
    if (!dynamic_broker_key_allowed(dynamic_broker_dialect(b), key, per_broker, &why)) {
        complain(complaints, key, why);
        return false;
    }
    if (is_password(dynamic_broker_dialect(b), key, def)) {
        if (!dynamic_broker_text(b, "password.encoder.secret"))
            why = "is a password, and this broker has no password.encoder.secret";
        else if (!dynamic_broker_password_encoded(value))
            why = "is not an encoded password";
    } else if (def && config_value_parse(def, value, NULL, &reason) < 0) {
        why = reason;
    }
    if (why)
        complain(complaints, key, why);
    return !why;
}

/* ---- a change that a running broker, or values together, forbid: it is refused as a whole ---- */

/* What all levels say is tried together. So a mistake on one level also keeps changes of the other one out, until
 * it is mended (DynamicBrokerConfig.updateCurrentConfig). */
struct update {
    const struct dynamic_broker *before, *after;
    GHashTable *changed; /* set: the keys whose text in force would change */
    GPtrArray *complaints;
    bool refused;
};

static void refuse(void *arg, const char *key, const char *why)
{
    struct update *u = arg;
    g_ptr_array_add(u->complaints, g_strdup_printf("%s: %s; the whole change is refused", text_clip(key), why));
    u->refused = true;
}

static const char *const thread_keys[] = {"num.io.threads", "num.replica.fetchers", "num.recovery.threads.per.data.dir",
        "background.threads", "log.cleaner.threads"};
static const char listener_threads[] = "num.network.threads";

/* The pools that run: key -> number of threads; each listener has one of its own. */
static GHashTable *thread_pools(const struct dynamic_broker *b, const struct listener_set *running)
{
    GHashTable *pools = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autoptr(GPtrArray) prefixes = listener_set_prefixes(running);
    int64_t common = dynamic_broker_number(b, listener_threads, 0);
    for (size_t i = 0; i < G_N_ELEMENTS(thread_keys); i++)
        g_hash_table_insert(
                pools, g_strdup(thread_keys[i]), GINT_TO_POINTER(dynamic_broker_number(b, thread_keys[i], 0)));
    for (guint i = 0; i < prefixes->len; i++) {
        char *key = g_strconcat(prefixes->pdata[i], listener_threads, NULL);
        g_hash_table_insert(pools, key, GINT_TO_POINTER(dynamic_broker_number(b, key, common)));
    }
    return pools;
}

/* DynamicThreadPool, DataPlaneAcceptor.validateReconfiguration */
static void check_threads(struct update *u, const struct listener_set *running)
{
    g_autoptr(GHashTable) before = thread_pools(u->before, running), after = thread_pools(u->after, running);
    GHashTableIter it;
    gpointer key, count;
    g_hash_table_iter_init(&it, before);
    while (g_hash_table_iter_next(&it, &key, &count)) {
        int was = GPOINTER_TO_INT(count), now = GPOINTER_TO_INT(g_hash_table_lookup(after, key));
        if (now == was || (now >= 1 && now >= was / 2 && now <= 2 * (int64_t)was))
            continue;
        g_autofree char *own = dynamic_broker_value(u->after, key);
        g_autofree char *why = g_strdup_printf("cannot change to %d threads from %d: the new value must be at least "
                                               "half and at most double the current value",
                now, was);
        refuse(u, own ? key : listener_threads, why);
    }
}

/* A default of the logs, DynamicLogConfig.ReconfigurableConfigs: what a topic's key falls back to first. */
static bool concerns_logs(const struct dialect *d, const char *key)
{
    const struct config_table *topic = config_release(d)->topic;
    const struct config_def *def = config_def_find(config_release(d)->broker, key);
    for (size_t i = 0; def && def->update == UPDATE_CLUSTER_WIDE && i < topic->n; i++) {
        const struct config_synonym *first = topic->defs[i].synonyms;
        if (first && strcmp(first->key, key) == 0)
            return true;
    }
    return false;
}

static void check_logs(struct update *u)
{
    GHashTableIter it;
    gpointer key;
    bool concerned = false;
    g_hash_table_iter_init(&it, u->changed);
    while (!concerned && g_hash_table_iter_next(&it, &key, NULL))
        concerned = concerns_logs(dynamic_broker_dialect(u->after), key);
    if (concerned)
        requirements_of_logs(u->after, refuse, u);
}

static const char *const listener_keys[] = {"listeners", "advertised.listeners", "listener.security.protocol.map"};

/* `before`: the listeners that run, NULL if none do. */
static void check_listeners(struct update *u, const struct listener_set *before)
{
    g_autofree char *why = NULL;
    const char *changed = NULL;
    for (size_t i = 0; i < G_N_ELEMENTS(listener_keys) && !changed; i++)
        if (g_hash_table_contains(u->changed, listener_keys[i]))
            changed = listener_keys[i];
    if (!changed)
        return;
    struct listener_set *now = listener_set_new(u->after, &why);
    if (now)
        why = listener_set_why_refused(before, now);
    listener_set_free(now);
    if (why)
        refuse(u, changed, why);
}

/* Does a change of this key make the broker look at its listeners? (DynamicListenerConfig.ReconfigurableConfigs) */
static bool concerns_listeners(const struct dialect *d, const char *key)
{
    const struct config_def *def = config_def_find(config_release(d)->broker, key);
    return def && (def->update == UPDATE_PER_BROKER || cluster_wide_listener_key(key));
}

/* A running listener reads its own keys when the broker starts, except certificates and limits, so these cannot
 * change. Kafka compares them only when something else has made it look at its listeners. */
static void check_listener_keys(struct update *u, const struct listener_set *before)
{
    GHashTableIter it;
    gpointer key;
    bool looks = false;
    const struct dialect *d = dynamic_broker_dialect(u->after);
    g_hash_table_iter_init(&it, u->changed);
    while (!looks && g_hash_table_iter_next(&it, &key, NULL))
        looks = concerns_listeners(d, key);
    struct listener_set *now = looks ? listener_set_new(u->after, NULL) : NULL;
    g_hash_table_iter_init(&it, u->changed);
    while (now && g_hash_table_iter_next(&it, &key, NULL)) {
        const char *base = config_listener_key(key);
        const struct config_def *def = base ? config_def_find(config_release(d)->broker, base) : NULL;
        if (base && !(def && def->listener_only) && !cluster_wide_listener_key(base) &&
                listener_set_has_prefix(before, key) && listener_set_has_prefix(now, key))
            refuse(u, key, "cannot be changed for an existing listener while the broker is running");
    }
    listener_set_free(now);
}

/* The keys of either level whose text would change. */
static GHashTable *find_changed(const struct dynamic_broker *before, const struct dynamic_broker *after)
{
    GHashTable *keys = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter it;
    gpointer key;
    dynamic_broker_add_keys(before, keys);
    g_hash_table_iter_init(&it, keys);
    while (g_hash_table_iter_next(&it, &key, NULL))
        if (g_strcmp0(dynamic_broker_text(before, key), dynamic_broker_text(after, key)) == 0)
            g_hash_table_iter_remove(&it);
    return keys;
}

/* May what the levels declare come in force? Otherwise says why not. */
static bool accept_change(const struct dynamic_broker *b, bool running, GPtrArray *complaints)
{
    struct dynamic_broker *after = dynamic_broker_as_declared(b);
    g_autoptr(GHashTable) changed = find_changed(b, after);
    struct listener_set *listeners = running ? listener_set_new(b, NULL) : NULL;
    struct update u = {.before = b, .after = after, .changed = changed, .complaints = complaints};
    requirements_of_broker(after, refuse, &u);
    if (running) {
        check_threads(&u, listeners);
        check_logs(&u);
    }
    check_listeners(&u, listeners);
    if (listeners)
        check_listener_keys(&u, listeners);
    listener_set_free(listeners);
    dynamic_broker_free(after);
    return !u.refused;
}

GPtrArray *dynamic_broker_take(struct dynamic_broker *b, enum broker_level level, GHashTable *config)
{
    GPtrArray *complaints = g_ptr_array_new_with_free_func(g_free);
    GHashTable *declared = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, config);
    while (g_hash_table_iter_next(&it, &key, &value))
        if (accept_value(b, key, value, level == LEVEL_BROKER, complaints))
            g_hash_table_insert(declared, g_strdup(key), g_strdup(value));
    dynamic_broker_declare(b, level, declared);
    g_ptr_array_sort(complaints, text_compare);
    return complaints;
}

GPtrArray *dynamic_broker_try(struct dynamic_broker *b, bool running)
{
    GPtrArray *complaints = g_ptr_array_new_with_free_func(g_free);
    if (accept_change(b, running, complaints))
        dynamic_broker_enforce(b);
    g_ptr_array_sort(complaints, text_compare);
    return complaints;
}

GPtrArray *dynamic_broker_set(struct dynamic_broker *b, enum broker_level level, GHashTable *config, bool running)
{
    GPtrArray *complaints = dynamic_broker_take(b, level, config);
    g_ptr_array_extend_and_steal(complaints, dynamic_broker_try(b, running));
    g_ptr_array_sort(complaints, text_compare);
    return complaints;
}

/* ---- the same, asked before ---- */

/* Kafka names the keys that a level cannot have, all of one kind at once. */
static char *find_forbidden(const struct dialect *d, enum broker_level level, GHashTable *config)
{
    static const char *const kinds[] = {"Cannot update these configs dynamically",
            "These security configs can be dynamically updated only per-listener using the listener prefix",
            "Cannot update these configs at default cluster level, broker id must be specified"};
    g_autoptr(GPtrArray) keys = text_sorted_keys(config);
    for (size_t kind = 0; kind < G_N_ELEMENTS(kinds); kind++) {
        g_autoptr(GString) names = g_string_new(NULL);
        for (guint i = 0; i < keys->len; i++) {
            const struct config_def *def = config_def_find(config_release(d)->broker, keys->pdata[i]);
            size_t its_kind = def && def->listener_only ? 1 : def && def->update == UPDATE_READ_ONLY ? 0 : 2;
            if (its_kind == kind && !dynamic_broker_key_allowed(d, keys->pdata[i], level == LEVEL_BROKER, NULL))
                g_string_append_printf(names, "%s%s", names->len > 0 ? ", " : "", (char *)keys->pdata[i]);
        }
        if (names->len > 0)
            return g_strdup_printf("%s: Set(%s)", kinds[kind], names->str);
    }
    return NULL;
}

char *dynamic_broker_refusal(const struct dynamic_broker *b, enum broker_level level, GHashTable *config)
{
    char *why = find_forbidden(dynamic_broker_dialect(b), level, config);
    if (why)
        return why;
    struct dynamic_broker *copy = dynamic_broker_copy(b);
    g_autoptr(GPtrArray) complaints = dynamic_broker_set(copy, level, config, /* running= */ true);
    dynamic_broker_free(copy);
    return complaints->len > 0 ? g_strdup(complaints->pdata[0]) : NULL;
}
