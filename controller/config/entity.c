#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include "controller/config/dynamic_broker.h"
#include "controller/config/entity.h"
#include "controller/config/java_text.h"
#include "controller/config/nearest.h"
#include "controller/config/node_name.h"
#include "controller/config/sanitizer.h"
#include "controller/config/value.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static const char *const type_names[] = {"topics", "clients", "users", NULL, "brokers", "ips"};

static int refuse(char **ret_why, const char *what, const char *text)
{
    return explain(-EINVAL, ret_why, "%s: %s", what, text_clip(text));
}

static bool decodable(const struct config_entity *e, const char *name)
{
    g_autofree char *canonical = sanitizer_canonical(name);
    return canonical || (e->dialect.escaped_names && strcmp(name, QUOTA_EMPTY_NAME) == 0);
}

/* An address, or something that could be a host name. Only a resolver could tell more. */
static bool host_valid(const struct dialect *d, const char *name)
{
    struct in6_addr address;
    g_autofree char *unscoped = g_strndup(name, strcspn(name, d->escaped_names ? "%" : ""));
    if (inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, unscoped, &address) == 1)
        return true;
    size_t len = strlen(name);
    return len <= 253 && g_ascii_isalnum(name[0]) && g_ascii_isalnum(name[len - 1]) && !strstr(name, "..") &&
           strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") == len &&
           strspn(name, "0123456789.") != len;
}

static int check_name(const struct config_entity *e, char **ret_why)
{
    int64_t id;
    bool is_default = strcmp(e->name, ENTITY_DEFAULT) == 0;
    switch (e->kind) {
    case ENTITY_PAIR:
        if (!decodable(e, e->client))
            return refuse(ret_why, "a % in a client name must be followed by two hex digits", e->client);
        return decodable(e, e->name)
                       ? 0
                       : refuse(ret_why, "a % in a user name must be followed by two hex digits", e->name);
    case ENTITY_USER:
    case ENTITY_CLIENT:
        return decodable(e, e->name) ? 0 : refuse(ret_why, "a % in a name must be followed by two hex digits", e->name);
    case ENTITY_BROKER:
        return is_default || (java_parse_long(e->name, &id) && id >= 0 && id <= INT32_MAX)
                       ? 0
                       : refuse(ret_why, "a broker entity must be <default> or a broker id", e->name);
    case ENTITY_IP:
        return is_default || host_valid(&e->dialect, e->name)
                       ? 0
                       : refuse(ret_why, "an ip entity must be <default>, an address or a host name", e->name);
    default:
        return 0;
    }
}

/* users/<u>/clients/<c>: 1 if it is such a pair, 0 if it is a user alone. */
static int split_user(struct config_entity *e, const char *rest, char **ret_why)
{
    g_auto(GStrv) parts = g_strsplit(rest, "/", 4);
    guint n = g_strv_length(parts);
    if (n == 1) {
        e->name = g_strdup(rest);
        return 0;
    }
    if (n != 3 || strcmp(parts[1], "clients") != 0)
        return refuse(ret_why, "a user entity must be users/<user> or users/<user>/clients/<client>", e->path);
    e->kind = ENTITY_PAIR;
    e->name = g_strdup(parts[0]);
    e->client = g_strdup(parts[2]);
    return 0;
}

static int parse(const char *path, struct config_entity *e, char **ret_why)
{
    const char *slash = strchr(path, '/');
    g_autofree char *znode = g_strconcat("/config/", path, NULL), *type = NULL;
    if (!slash || !path_valid(znode))
        return refuse(ret_why, "an entity path must be <type>/<name>", path);
    type = g_strndup(path, (size_t)(slash - path));
    for (e->kind = 0; e->kind < N_ENTITY_KINDS; e->kind++)
        if (type_names[e->kind] && strcmp(type_names[e->kind], type) == 0)
            break;
    if (e->kind == N_ENTITY_KINDS)
        return refuse(ret_why, "the entity type must be topics, clients, users, brokers or ips", type);
    e->path = g_strdup(path);
    if (e->kind == ENTITY_USER) {
        int r = split_user(e, slash + 1, ret_why);
        return r < 0 ? r : check_name(e, ret_why);
    }
    if (strchr(slash + 1, '/'))
        return refuse(ret_why, "an entity name must not contain a slash", path);
    e->name = g_strdup(slash + 1);
    return check_name(e, ret_why);
}

int config_entity_parse(const struct dialect *d, const char *path, struct config_entity *ret, char **ret_why)
{
    struct config_entity e = {.dialect = *d};
    int r = parse(path, &e, ret_why);
    if (r < 0)
        config_entity_clear(&e);
    else
        *ret = e;
    return r;
}

void config_entity_clear(struct config_entity *e)
{
    g_free(e->path);
    g_free(e->name);
    g_free(e->client);
    *e = (struct config_entity){0};
}

const struct config_table *config_entity_table(const struct dialect *d, enum entity_kind kind)
{
    switch (kind) {
    case ENTITY_TOPIC:
        return config_release(d)->topic;
    case ENTITY_CLIENT:
        return &config_table_quota_client;
    case ENTITY_USER:
    case ENTITY_PAIR:
        return &config_table_quota_user;
    case ENTITY_IP:
        return &config_table_quota_ip;
    default:
        return NULL;
    }
}

const struct config_def *config_entity_def(const struct config_entity *e, const char *key)
{
    const struct config_table *table = config_entity_table(&e->dialect, e->kind);
    return table ? config_def_find(table, key) : config_def_broker(&e->dialect, key);
}

static int refuse_key(char **ret_why, const char *key, const char *what, const char *meant)
{
    if (meant)
        return explain(-EINVAL, ret_why, "%s: %s; did you mean %s?", text_clip(key), what, meant);
    return explain(-EINVAL, ret_why, "%s: %s", text_clip(key), what);
}

int config_entity_check_key(const struct config_entity *e, const char *key, char **ret_why)
{
    bool is_default = strcmp(e->name, ENTITY_DEFAULT) == 0;
    const char *why = NULL;
    if (e->kind == ENTITY_BROKER) /* a key that Kafka does not know may be a plugin's */
        return dynamic_broker_key_allowed(&e->dialect, key, !is_default, &why) ? 0
                                                                               : refuse_key(ret_why, key, why, NULL);
    const struct config_table *table = config_entity_table(&e->dialect, e->kind);
    const struct config_def *def = config_def_find(table, key);
    if (!def)
        return refuse_key(ret_why, key, "unknown config key for this entity type",
                ret_why ? config_nearest_key(table, key) : NULL);
    if (def->rule == RULE_SCRAM && (e->kind != ENTITY_USER || is_default))
        return refuse_key(ret_why, key, "SCRAM credentials can be set only for a named user", NULL);
    return 0;
}

/* Kafka's tools take a number with blanks, but brokers read a quota as it stands, and end at their next start. */
static bool quota_has_blanks(const struct config_entity *e, const struct config_def *def, const char *value)
{
    g_autofree char *trimmed = java_trim(value);
    return e->kind != ENTITY_BROKER && e->kind != ENTITY_TOPIC && (def->type == TYPE_LONG || def->type == TYPE_INT) &&
           strcmp(trimmed, value) != 0;
}

int config_entity_parse_value(
        const struct config_entity *e, const char *key, const char *value, char **ret, char **ret_why)
{
    int r = config_entity_check_key(e, key, ret_why);
    const struct config_def *def = config_entity_def(e, key);
    if (r < 0)
        return r;
    if (!def) {
        if (ret)
            *ret = g_strdup(value);
        return 0;
    }
    if (quota_has_blanks(e, def, value))
        return refuse_key(ret_why, key, "whitespace before or after the number would make the brokers exit", NULL);
    return e->kind == ENTITY_BROKER ? dynamic_broker_parse_value(key, def, value, ret, ret_why)
                                    : config_value_parse(def, value, ret, ret_why);
}

char *config_entity_stored_value(const struct config_entity *e, const char *key, const char *value)
{
    const struct dialect *d = &e->dialect;
    const struct config_def *def = config_entity_def(e, key);
    /* Quotas are numbers in records and in requests. DescribeConfigs prints cluster defaults as they were written. */
    bool parses = e->kind == ENTITY_TOPIC    ? d->parsed_values
                  : e->kind == ENTITY_BROKER ? d->parsed_values && strcmp(e->name, ENTITY_DEFAULT) != 0
                                             : d->canonical;
    char *parsed = NULL;
    if (parses && def && !config_def_is_secret(def) && config_value_parse(def, value, &parsed, NULL) == 0)
        return parsed;
    return g_strdup(value);
}

static char *sorted_set(const char *list)
{
    g_auto(GStrv) items = g_strsplit(list, ",", -1);
    g_autoptr(GHashTable) set = g_hash_table_new(g_str_hash, g_str_equal);
    for (char **item = items; *item; item++)
        g_hash_table_add(set, *item);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(set);
    g_ptr_array_add(sorted, NULL);
    return g_strjoinv(",", (char **)sorted->pdata);
}

char *config_entity_canonical_value(const struct config_entity *e, const char *key, const char *value)
{
    const struct config_def *def = config_entity_def(e, key);
    g_autofree char *parsed = NULL;
    if (!value || !def || config_def_is_secret(def) || config_entity_parse_value(e, key, value, &parsed, NULL) != 0)
        return g_strdup(value);
    return strcmp(key, "cleanup.policy") == 0 ? sorted_set(parsed) : g_steal_pointer(&parsed);
}

bool config_entity_same_value(const struct config_entity *e, const char *key, const char *a, const char *b)
{
    if (g_strcmp0(a, b) == 0)
        return true;
    g_autofree char *of_a = config_entity_canonical_value(e, key, a), *of_b = config_entity_canonical_value(e, key, b);
    return g_strcmp0(of_a, of_b) == 0;
}

bool config_entity_may_begin(const struct config_entity *e, const char *key, const char *value)
{
    const struct config_table *table = config_entity_table(&e->dialect, e->kind);
    if (value) {
        const struct config_def *def = config_entity_def(e, key);
        return config_entity_check_key(e, key, NULL) == 0 && (!def || config_value_may_begin(def, value));
    }
    for (size_t i = 0; table && i < table->n; i++)
        if (g_str_has_prefix(table->defs[i].name, key))
            return true;
    return !table;
}
