/* Quotas and credentials of users, clients and addresses (ClientIdConfigHandler, UserConfigHandler, IpConfigHandler,
 * and what ZkConfigMigrationClient makes of them). */
#include "controller/diagnosis/check/entity.h"

#include <arpa/inet.h>
#include <math.h>
#include <string.h>
#include "controller/diagnosis/check/topic.h"
#include "controller/config/node_name.h"
#include "controller/config/sanitizer.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"
#include "fs/tree/path.h"

/* ---- names ---- */

static bool name_cannot_be_decoded(struct look *l)
{
    const struct entity *e = l->thing;
    g_autofree char *name = NULL;
    size_t len;
    if (l->check->dialect.escaped_names && strcmp(e->name, QUOTA_EMPTY_NAME) == 0)
        return false;
    return e->kind != ENTITY_IP && !sanitizer_desanitize(e->name, &name, &len);
}

static bool name_cannot_be_decoded_and_is_empty(struct look *l)
{
    const struct entity *e = l->thing;
    g_autofree char *clients = path_join(l->path, "clients");
    return !(e->config && e->config->child) && name_cannot_be_decoded(l) &&
           (mirror_exists(l->check->tree, clients) || certain(l));
}

static bool name_is_not_encoded(struct look *l)
{
    const struct entity *e = l->thing;
    g_autofree char *canonical = e->kind == ENTITY_IP ? NULL : sanitizer_canonical(e->name);
    if (!canonical || strcmp(canonical, e->name) == 0)
        return false;
    if (cJSON_HasObjectItem(e->config, "SCRAM-SHA-256") || cJSON_HasObjectItem(e->config, "SCRAM-SHA-512"))
        phrase(l, "has_credentials", "");
    return fact(l, "encoded", "%s", canonical);
}

/* Brokers cache credentials by the decoded name, so the node that they read last wins. */
static bool shadows_user(struct look *l)
{
    const struct entity *e = l->thing;
    if (e->kind != ENTITY_USER || !name_is_not_encoded(l))
        return false;
    g_autofree char *canonical = sanitizer_canonical(e->name), *user = path_join("/config/users", canonical);
    return mirror_exists(l->check->tree, user);
}

static bool is_host_name(struct look *l)
{
    const struct entity *e = l->thing;
    struct in6_addr address;
    return e->kind == ENTITY_IP && strcmp(e->name, ENTITY_DEFAULT) != 0 && inet_pton(AF_INET, e->name, &address) != 1 &&
           inet_pton(AF_INET6, e->name, &address) != 1;
}

#define BAD_PERCENT "has a % that is not followed by two hex digits; " BROKERS_FAIL ", and " MIGRATION_CRASHES
#define SET_AGAIN                                                                                                      \
    "# a % in a node name must be encoded as %25. Set the quota for the intended name with kafka-configs.sh, then:\n"  \
    "# {rm} {node}\n"
#define MOVE_QUOTAS "# set the quotas that you still want under the name {encoded}, then remove this node\n"
#define REMOVE_UNENCODED                                                                                               \
    .cures = {"{has_credentials}# clients may log in with the credentials here: first set the password again "         \
              "(kafka-configs.sh)\n" MOVE_QUOTAS NEEDS_NOGUARD "# {rm} {node}\n",                                      \
            MOVE_QUOTAS "# {rm} {node}\n"}

static const struct rule names[] = {
        {"quota-name-percent-empty", CHECK_ERROR, COST_HEADLESS, name_cannot_be_decoded_and_is_empty,
                "the name of this node without quotas " BAD_PERCENT, .cures = {"{certain}{rm} {node}\n", SET_AGAIN}},
        {"quota-name-percent", CHECK_ERROR, COST_HEADLESS, name_cannot_be_decoded,
                "the user or client name " BAD_PERCENT, .cures = {SET_AGAIN}},
        {"quota-name-shadows-user", CHECK_ERROR, COST_CONTROLLER, shadows_user,
                "the name is not percent-encoded; brokers replace the SCRAM credentials of user {encoded} with those "
                "of this node, even if it has none, so logins can fail",
                REMOVE_UNENCODED},
        {"quota-name-unencoded", CHECK_NOTE, COST_SETTINGS, name_is_not_encoded,
                "the name is not percent-encoded; Kafka's tools write to {encoded} instead, and cannot change this "
                "node",
                REMOVE_UNENCODED},
        {"quota-ip-name", CHECK_NOTE, COST_BROKERS, is_host_name,
                "the name is not an IP address; a broker that cannot resolve it fails at its next start",
                .cures = {"# check that every broker can resolve it: getent hosts {name}\n"}},
};

/* ---- credentials ---- */

static bool is_base64(const char *text)
{
    size_t len = strlen(text);
    size_t body = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/");
    return len == body ? len % 4 != 1 : len % 4 == 0 && len - body <= 2 && strspn(text + body, "=") == len - body;
}

/* ScramCredentialUtils.credentialFromString() */
static bool is_credential(const char *text)
{
    static const char *const fields[] = {"salt", "stored_key", "server_key", "iterations"};
    g_auto(GStrv) parts = g_strsplit(text, ",", -1);
    guint n = g_strv_length(parts), seen = 0;
    int32_t iterations;
    while (n > 0 && !*parts[n - 1])
        n--;
    for (guint i = 0; i < n; i++) {
        char *value = strchr(parts[i], '=');
        guint f = 0;
        if (!value)
            return false;
        *value++ = '\0';
        while (f < G_N_ELEMENTS(fields) && strcmp(fields[f], parts[i]) != 0)
            f++;
        if (f == G_N_ELEMENTS(fields) || !(f == 3 ? read_int(value, &iterations) : is_base64(value)))
            return false;
        seen |= 1U << f;
    }
    return seen == 15;
}

static bool is_scram_key(const char *key)
{
    return strcmp(key, "SCRAM-SHA-256") == 0 || strcmp(key, "SCRAM-SHA-512") == 0;
}

/* A credential where `kinds` says; its value is never shown. */
static bool is_scram_of(struct look *l, unsigned kinds)
{
    const struct setting *s = l->thing;
    return is_scram_key(s->key) && (kinds & 1U << s->entity->kind) && give_setting(l, false);
}

static bool credential_is_broken(struct look *l)
{
    return is_scram_of(l, 1U << ENTITY_USER) && !is_credential(((const struct setting *)l->thing)->value);
}

static bool credential_is_of_pair(struct look *l)
{
    return is_scram_of(l, 1U << ENTITY_PAIR);
}

static bool credential_is_of_no_user(struct look *l)
{
    return is_scram_of(l, 1U << ENTITY_CLIENT | 1U << ENTITY_IP);
}

/* ---- quotas ---- */

/* Double.parseDouble() */
static bool read_double(const char *text, double *ret)
{
    g_autofree char *t = g_strstrip(g_strdup(text));
    char *digits = t + strspn(t, "+-"), *end;
    size_t len = strlen(t);
    if (digits - t > 1)
        return false;
    if (strcmp(digits, "NaN") == 0 || strcmp(digits, "Infinity") == 0) {
        *ret = NAN;
        return true;
    }
    if (len > 0 && strchr("dDfF", t[len - 1]) && !strpbrk(t, "xX"))
        t[len - 1] = '\0';
    if (!(g_ascii_isdigit(*digits) || *digits == '.') || (strpbrk(t, "xX") && !strpbrk(t, "pP")))
        return false;
    *ret = g_ascii_strtod(t, &end);
    return *end == '\0';
}

static const struct config_def *quota_def(const struct setting *s)
{
    return config_def_find(config_entity_table(s->entity->dialect, s->entity->kind), s->key);
}

static bool is_whole_type(const struct config_def *def)
{
    return def && (def->type == TYPE_LONG || def->type == TYPE_INT);
}

/* Long.parseLong(), or parseInt() of an address: no spaces around it. */
static bool read_whole(const struct setting *s, int64_t *ret)
{
    return strspn(s->value, "+-0123456789") == strlen(s->value) && java_parse_long(s->value, ret) &&
           (quota_def(s)->type != TYPE_INT || (*ret >= INT32_MIN && *ret <= INT32_MAX));
}

static const char *unit_of(const char *key)
{
    return g_str_has_suffix(key, "byte_rate")             ? "bytes per second"
           : strcmp(key, "request_percentage") == 0       ? "percent of a thread"
           : strcmp(key, "connection_creation_rate") == 0 ? "connections per second"
                                                          : "partition mutations per second";
}

static bool give_quota(struct look *l)
{
    const struct setting *s = l->thing;
    return give_setting(l, true) && phrase(l, "unit", unit_of(s->key)) &&
           fact(l, "unlimited", "%s", quota_def(s)->type == TYPE_INT ? "2147483647" : "9223372036854775807");
}

static bool is_no_number(struct look *l)
{
    const struct setting *s = l->thing;
    double value;
    return quota_def(s) && !config_def_is_secret(quota_def(s)) && !read_double(s->value, &value) && give_quota(l);
}

/* A number that a whole one can stand for, as the fact `whole`. */
static bool is_no_whole_number(struct look *l, bool fraction)
{
    const struct setting *s = l->thing;
    int64_t whole;
    double value;
    if (!is_whole_type(quota_def(s)) || read_whole(s, &whole) || !read_double(s->value, &value) ||
            (value != trunc(value)) != fraction)
        return false;
    double most = quota_def(s)->type == TYPE_INT ? INT32_MAX : 9e18;
    if (value >= 0 && value < most)
        fact(l, "whole", "%.0f", ceil(value));
    return give_quota(l);
}

static bool is_fraction(struct look *l)
{
    return is_no_whole_number(l, true);
}

static bool is_written_otherwise(struct look *l)
{
    return is_no_whole_number(l, false);
}

static bool is_negative(struct look *l)
{
    const struct setting *s = l->thing;
    int64_t whole;
    return is_whole_type(quota_def(s)) && read_whole(s, &whole) && whole < 0 && give_quota(l);
}

/* ---- keys that Kafka does not know there ---- */

static bool is_unknown_credential(struct look *l)
{
    const struct setting *s = l->thing;
    return !quota_def(s) && g_str_has_prefix(s->key, "SCRAM-") && give_setting(l, false);
}

static bool is_key_of_addresses(struct look *l)
{
    const struct setting *s = l->thing;
    double value;
    return !quota_def(s) && strcmp(s->key, "connection_creation_rate") == 0 && read_double(s->value, &value) &&
           give_setting(l, true);
}

static bool is_unknown_number(struct look *l)
{
    const struct setting *s = l->thing;
    double value;
    return !quota_def(s) && read_double(s->value, &value) && give_setting(l, true);
}

static bool is_unknown_text(struct look *l)
{
    return !quota_def(l->thing) && give_setting(l, false);
}

#define SET_WHOLE                                                                                                      \
    .cures = {"echo {key}={whole} >> {file}\n",                                                                        \
            "# fill in the intended NUMBER, in {unit}\necho {key}=NUMBER >> {file}\n"}
#define REMOVE_SECRET                                                                                                  \
    .cures = {"# no client can log in with this credential. Save it elsewhere if you need it, then:\n"                 \
              "# echo -{key} >> {file}\n"}

static const struct rule settings[] = {
        {"scram-broken", CHECK_ERROR, COST_HEADLESS, credential_is_broken,
                "{key} is not a valid SCRAM credential; " BROKERS_FAIL ", and " MIGRATION_CRASHES,
                .cures = {"# set the password of the user again with kafka-configs.sh, or remove the credential:\n"
                          "# echo -{key} >> {file}\n"}},
        {"scram-under-client", CHECK_KRAFT, COST_HEADLESS, credential_is_of_pair,
                "the credential {key} is stored under a client id of the user; " MIGRATION_CRASHES, REMOVE_SECRET},
        {"scram-in-clients", CHECK_KRAFT, COST_DATA, credential_is_of_no_user,
                "the credential {key} is stored under a client id or IP address, where it has no effect; a migration "
                "gives it to a user of this name, who can then log in",
                REMOVE_SECRET},
        {"scram-unknown", CHECK_KRAFT, COST_HEADLESS, is_unknown_credential,
                "{key} is an unknown SCRAM mechanism; " MIGRATION_CRASHES, REMOVE_SECRET},
        {"quota-text", CHECK_ERROR, COST_HEADLESS, is_no_number,
                "{key} \"{value}\" is not a number; " BROKERS_FAIL ", and " MIGRATION_CRASHES,
                .cures = {"# fill in the intended NUMBER, in {unit}\necho {key}=NUMBER >> {file}\n"}},
        {"quota-fraction", CHECK_ERROR, COST_HEADLESS, is_fraction,
                "{key} {value} is not a whole number; " BROKERS_FAIL ", and a migration hangs", SET_WHOLE},
        {"quota-fraction-exp", CHECK_ERROR, COST_BROKERS, is_written_otherwise,
                "{key} {value} is not written as a plain integer; " BROKERS_FAIL, SET_WHOLE},
        {"quota-negative", CHECK_KRAFT, COST_HEADLESS, is_negative, "{key} {value} is negative; a migration hangs",
                .cures = {"# fill in the intended NUMBER, in {unit}. For no limit, use {unlimited}\n"
                          "echo {key}=NUMBER >> {file}\n"}},
        {"quota-ip-key-in-user", CHECK_KRAFT, COST_HEADLESS, is_key_of_addresses,
                "{key} ({value}) is a quota for IP addresses and has no effect here; a migration hangs",
                .cures = {"echo -{key} >> {file}\n"}},
        {"quota-unknown-key", CHECK_KRAFT, COST_HEADLESS, is_unknown_number,
                "{key} ({value}) is an unknown quota; a migration hangs", .cures = {"echo -{key} >> {file}\n"}},
        {"quota-unknown-key-text", CHECK_KRAFT, COST_HEADLESS, is_unknown_text,
                "{key} is an unknown quota, and its value is not a number; " MIGRATION_CRASHES,
                .cures = {"# no broker uses this key. Save its value elsewhere if you need it, then:\n"
                          "# echo -{key} >> {file}\n"}},
};

static void check_all(struct check *c, enum entity_kind kind, const char *parent)
{
    g_autoptr(GPtrArray) all = check_children(c, parent);
    for (guint i = 0; i < all->len; i++) {
        check_entity(c, kind, parent, all->pdata[i], RULE_TABLE(names), RULE_TABLE(settings));
        if (kind == ENTITY_USER) {
            g_autofree char *user = path_join(parent, all->pdata[i]), *clients = path_join(user, "clients");
            check_all(c, ENTITY_PAIR, clients);
        }
    }
}

void check_quotas(struct check *c)
{
    check_all(c, ENTITY_USER, "/config/users");
    check_all(c, ENTITY_CLIENT, "/config/clients");
    check_all(c, ENTITY_IP, "/config/ips");
}
