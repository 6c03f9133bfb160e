#include <string.h>
#include "controller/config/dynamic_broker.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "fs/base/text.h"

/* Two tables, since DescribeConfigs names the source by what is declared, even where the running broker refused it.
 * Neither is changed once it is here: they are replaced. */
struct level {
    GHashTable *declared; /* key -> value as written: what the entity says, without what can never be */
    GHashTable *in_force; /* the same, or what it said before, if that was refused */
};

struct dynamic_broker {
    struct dialect dialect;
    const struct broker_config *config;
    struct level levels[N_BROKER_LEVELS];
};

struct dynamic_broker *dynamic_broker_new(const struct dialect *d, const struct broker_config *config)
{
    struct dynamic_broker *b = g_new0(struct dynamic_broker, 1);
    b->dialect = *d;
    b->config = config;
    for (size_t i = 0; i < N_BROKER_LEVELS; i++) {
        b->levels[i].declared = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        b->levels[i].in_force = g_hash_table_ref(b->levels[i].declared);
    }
    return b;
}

void dynamic_broker_free(struct dynamic_broker *b)
{
    if (!b)
        return;
    for (size_t i = 0; i < N_BROKER_LEVELS; i++) {
        g_hash_table_unref(b->levels[i].declared);
        g_hash_table_unref(b->levels[i].in_force);
    }
    g_free(b);
}

const struct dialect *dynamic_broker_dialect(const struct dynamic_broker *b)
{
    return &b->dialect;
}

GHashTable *dynamic_broker_level(const struct dynamic_broker *b, enum broker_level level)
{
    return b->levels[level].in_force;
}

void dynamic_broker_declare(struct dynamic_broker *b, enum broker_level level, GHashTable *config)
{
    g_hash_table_unref(b->levels[level].declared);
    b->levels[level].declared = config;
}

void dynamic_broker_enforce(struct dynamic_broker *b)
{
    for (size_t i = 0; i < N_BROKER_LEVELS; i++) {
        g_hash_table_unref(b->levels[i].in_force);
        b->levels[i].in_force = g_hash_table_ref(b->levels[i].declared);
    }
}

GHashTable *dynamic_broker_declared(const struct dynamic_broker *b, enum broker_level level)
{
    return b->levels[level].declared;
}

struct dynamic_broker *dynamic_broker_copy(const struct dynamic_broker *b)
{
    struct dynamic_broker *copy = g_memdup2(b, sizeof *b);
    for (enum broker_level i = 0; i < N_BROKER_LEVELS; i++) {
        g_hash_table_ref(copy->levels[i].declared);
        g_hash_table_ref(copy->levels[i].in_force);
    }
    return copy;
}

struct dynamic_broker *dynamic_broker_as_declared(const struct dynamic_broker *b)
{
    struct dynamic_broker *next = dynamic_broker_copy(b);
    dynamic_broker_enforce(next);
    return next;
}

/* ---- reading ---- */

/* The text that counts, borrowed; NULL: the key is not set. One setting may have several names. When one of them
 * is set dynamically, what lower levels say by the others is void, so that an old `log.retention.hours` does not
 * hide the new value (overrideProps). */
static const char *winning_text(const struct dynamic_broker *b, const char *key, const struct config_def *def)
{
    const char *text = NULL;
    for (int level = N_BROKER_LEVELS - 1; level >= 0 && !text; level--) {
        text = g_hash_table_lookup(b->levels[level].in_force, key);
        if (!text && def && def->replaced_by && g_hash_table_contains(b->levels[level].in_force, def->replaced_by))
            return NULL;
    }
    return text ? text : g_hash_table_lookup(b->config->values, key);
}

const char *dynamic_broker_text(const struct dynamic_broker *b, const char *key)
{
    return winning_text(b, key, config_def_broker(&b->dialect, key));
}

static char *default_value(const struct dynamic_broker *b, const struct config_def *def)
{
    if (strcmp(def->name, "log.segment.delete.delay.ms") == 0) /* this product's own default */
        return g_strdup_printf("%" G_GINT64_FORMAT, b->config->file_delete_delay_ms);
    return g_strdup(def->value);
}

char *dynamic_broker_value(const struct dynamic_broker *b, const char *key)
{
    const struct config_def *def = config_def_broker(&b->dialect, key);
    const char *text = winning_text(b, key, def);
    char *value = NULL;
    if (!def)
        return g_strdup(text);
    if (text && config_value_parse(def, text, &value, NULL) == 0)
        return value;
    if (config_listener_key(key) && !config_def_find(config_release(&b->dialect)->broker, key))
        return NULL; /* without the prefix it is another key */
    return default_value(b, def);
}

int64_t dynamic_broker_number(const struct dynamic_broker *b, const char *key, int64_t fallback)
{
    g_autofree char *text = dynamic_broker_value(b, key);
    int64_t n;
    return text && java_parse_long(text, &n) ? n : fallback;
}

const char *dynamic_broker_source(const struct dynamic_broker *b, const char *key)
{
    if (g_hash_table_contains(b->levels[LEVEL_BROKER].declared, key))
        return "DYNAMIC_BROKER_CONFIG";
    if (g_hash_table_contains(b->levels[LEVEL_DEFAULT].declared, key))
        return "DYNAMIC_DEFAULT_BROKER_CONFIG";
    return g_hash_table_contains(b->config->values, key) ? "STATIC_BROKER_CONFIG" : "DEFAULT_CONFIG";
}

char *dynamic_broker_set_by(const struct dynamic_broker *b, enum config_source source, const char *key)
{
    const struct config_def *def = config_def_find(config_release(&b->dialect)->broker, key);
    switch (source) {
    case SOURCE_DYNAMIC_BROKER:
        return g_strdup(g_hash_table_lookup(b->levels[LEVEL_BROKER].declared, key));
    case SOURCE_DYNAMIC_DEFAULT_BROKER:
        return g_strdup(g_hash_table_lookup(b->levels[LEVEL_DEFAULT].declared, key));
    case SOURCE_STATIC_BROKER:
        return g_strdup(g_hash_table_lookup(b->config->values, key));
    case SOURCE_DEFAULT:
        return def ? default_value(b, def) : NULL;
    default:
        return NULL;
    }
}

bool dynamic_broker_has_key(const struct dynamic_broker *b, const char *key)
{
    return config_def_find(config_release(&b->dialect)->broker, key) ||
           config_def_find(&config_table_quota_broker, key) || winning_text(b, key, NULL);
}

static void add_keys(GHashTable *set, GHashTable *from)
{
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, from);
    while (g_hash_table_iter_next(&it, &key, NULL))
        g_hash_table_add(set, key);
}

void dynamic_broker_add_keys(const struct dynamic_broker *b, GHashTable *set)
{
    for (size_t i = 0; i < N_BROKER_LEVELS; i++) {
        add_keys(set, b->levels[i].declared);
        add_keys(set, b->levels[i].in_force);
    }
}

GPtrArray *dynamic_broker_keys(const struct dynamic_broker *b)
{
    const struct config_table *table = config_release(&b->dialect)->broker;
    g_autoptr(GHashTable) set = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < table->n; i++)
        if (!table->defs[i].internal)
            g_hash_table_add(set, (gpointer)table->defs[i].name);
    for (size_t i = 0; i < config_table_quota_broker.n; i++)
        g_hash_table_add(set, (gpointer)config_table_quota_broker.defs[i].name);
    add_keys(set, b->config->values);
    for (size_t i = 0; i < N_BROKER_LEVELS; i++) /* a custom key that was refused is none of this broker's */
        add_keys(set, b->levels[i].in_force);
    return text_sorted_keys(set);
}
