/* The values that brokers, configuration and security keep in the tree; topics and partitions are in values.c. */
#include <string.h>
#include "controller/config/entity.h"
#include "controller/config/sanitizer.h"
#include "controller/kafka/acl.h"
#include "controller/kafka/json.h"
#include "controller/kafka/znodes.h"
#include "controller/mount/namespace/values.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* A time in ms is a string in these, and any decimal in it. */
static bool check_decimal_string(const cJSON *doc, const char *key, char **ret_why)
{
    if (!check_string(doc, "", key, ret_why))
        return false;
    const char *text = cJSON_GetObjectItemCaseSensitive(doc, key)->valuestring;
    char *end;
    (void)g_ascii_strtoll(text, &end, 10);
    if (*text != '\0' && *end == '\0' && !g_ascii_isspace(*text))
        return true;
    return bad_value(ret_why, "%s: \"%s\" is not a string of digits", key, text_clip(text));
}

bool check_controller(const cJSON *doc, char **ret_why)
{
    return check_object(doc, ret_why) && check_version(doc, 2, /* required= */ false, ret_why) &&
           check_int(doc, "", "brokerid", 0, INT32_MAX, ret_why) && check_decimal_string(doc, "timestamp", ret_why);
}

/* ---- brokers ---- */

/* LISTENER://host:port */
static bool is_endpoint(const char *text)
{
    const char *sep = strstr(text, "://"), *colon = strrchr(text, ':');
    int32_t port;
    return sep && sep > text && colon > sep && path_number(colon + 1, &port) && port <= 65535;
}

static bool check_endpoints(const cJSON *doc, char **ret_why)
{
    const cJSON *endpoints = cJSON_GetObjectItemCaseSensitive(doc, "endpoints"), *item;
    if (!cJSON_IsArray(endpoints) || cJSON_GetArraySize(endpoints) == 0)
        return bad_value(ret_why, "endpoints must be a non-empty list");
    int i = 0;
    cJSON_ArrayForEach(item, endpoints)
    {
        if (!cJSON_IsString(item) || !is_endpoint(item->valuestring)) {
            g_autofree char *shown = shown_item(item);
            return bad_value(ret_why, "endpoints[%d]: %s is not LISTENER://host:port", i, shown);
        }
        i++;
    }
    return true;
}

bool check_registration(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 5, /* required= */ true, ret_why))
        return false;
    const cJSON *host = cJSON_GetObjectItemCaseSensitive(doc, "host");
    const cJSON *rack = cJSON_GetObjectItemCaseSensitive(doc, "rack");
    const cJSON *map = cJSON_GetObjectItemCaseSensitive(doc, "listener_security_protocol_map");
    if (!cJSON_IsString(host) && !cJSON_IsNull(host))
        return bad_value(ret_why, "host is neither a string nor null");
    if (rack && !cJSON_IsString(rack))
        return bad_value(ret_why, "rack is not a string");
    if (map && !cJSON_IsObject(map))
        return bad_value(ret_why, "listener_security_protocol_map is not an object");
    if (!check_int(doc, "", "port", -1, 65535, ret_why))
        return false;
    return (int)cJSON_GetObjectItemCaseSensitive(doc, "version")->valuedouble == 1 || check_endpoints(doc, ret_why);
}

bool check_cluster_id(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_string(doc, "", "version", ret_why) ||
            !check_string(doc, "", "id", ret_why))
        return false;
    if (*cJSON_GetObjectItemCaseSensitive(doc, "id")->valuestring == '\0')
        return bad_value(ret_why, "id is empty");
    return true;
}

bool check_log_dir_event(const cJSON *doc, char **ret_why)
{
    return check_object(doc, ret_why) && check_version(doc, 1, /* required= */ false, ret_why) &&
           check_int(doc, "", "broker", 0, INT32_MAX, ret_why) && check_int(doc, "", "event", 1, 1, ret_why);
}

bool check_producer_id_block(const cJSON *doc, char **ret_why)
{
    return check_object(doc, ret_why) && check_version(doc, 1, /* required= */ false, ret_why) &&
           check_int(doc, "", "broker", 0, INT32_MAX, ret_why) && check_decimal_string(doc, "block_start", ret_why) &&
           check_decimal_string(doc, "block_end", ret_why);
}

/* ---- configuration ---- */

/* A part of a document for a reason. */
static char *quoted(const cJSON *item, bool quote)
{
    return quote ? shown_item(item) : g_strdup("[hidden]");
}

/* Returns the string that a bare value stands for, or NULL if that is uncertain. Tools such as jq round a large number,
 * or print a whole one with an exponent, which Kafka does not read as an integer. */
static char *meant_string(const cJSON *item)
{
    int64_t exact;
    if (!cJSON_IsNumber(item) || json_integer(item, INT64_MIN, INT64_MAX, &exact))
        return json_bare_text(item);
    if (ABS(item->valuedouble) >= 1e15)
        return NULL;
    bool is_whole = item->valuedouble == (double)(int64_t)item->valuedouble;
    return is_whole ? g_strdup_printf("%.0f", item->valuedouble) : json_bare_text(item);
}

static bool refuse_bare_value(const cJSON *item, bool quote, char **ret_why)
{
    g_autofree char *shown = quoted(item, quote), *meant = quote ? meant_string(item) : NULL;
    const char *key = text_clip(item->string), *advice = "write the value as one text in quotes";
    if (meant)
        return bad_value(ret_why, "config.%s: %s is not a string (write \"%s\")", key, shown, text_clip(meant));
    if (cJSON_IsNull(item))
        advice = "to unset the key, leave it out";
    else if (cJSON_IsNumber(item))
        advice = "write the exact digits in quotes";
    return bad_value(ret_why, "config.%s: %s is not a string (%s)", key, shown, advice);
}

bool check_config(const cJSON *doc, bool quote, char **ret_why)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(doc, "version"), *item;
    const cJSON *config = cJSON_GetObjectItemCaseSensitive(doc, "config");
    int64_t one;
    if (!cJSON_IsObject(doc)) {
        g_autofree char *shown = quoted(doc, quote);
        return bad_value(ret_why, "%s is not a JSON object", shown);
    }
    if (version && !json_integer(version, 1, 1, &one)) {
        g_autofree char *shown = quoted(version, quote);
        return bad_value(ret_why, "version: expected 1, not %s", shown);
    }
    if (!config)
        return true;
    if (!cJSON_IsObject(config)) {
        g_autofree char *shown = quoted(config, quote);
        return bad_value(ret_why, "config: %s is not an object", shown);
    }
    cJSON_ArrayForEach(item, config)
    {
        const char *key = text_clip(item->string);
        if (*key == '\0')
            return bad_value(ret_why, "config: a key is empty");
        if (!cJSON_IsString(item))
            return refuse_bare_value(item, quote, ret_why);
    }
    return true;
}

static bool check_entity_path(const struct dialect *d, const char *path, char **ret_why)
{
    struct config_entity e;
    g_autofree char *why = NULL;
    if (config_entity_parse(d, path, &e, &why) < 0)
        return bad_value(ret_why, "entity_path: %s", why);
    config_entity_clear(&e);
    return true;
}

static bool has_entity_path(const cJSON *doc)
{
    return cJSON_GetNumberValue(cJSON_GetObjectItemCaseSensitive(doc, "version")) != 1;
}

static bool has_entity_name(const cJSON *doc)
{
    return cJSON_GetNumberValue(cJSON_GetObjectItemCaseSensitive(doc, "version")) != 2;
}

const struct json_field config_change_fields[] = {FIELD("version"), FIELD("entity_path", .only_if = has_entity_path),
        FIELD("entity_type entity_name", .only_if = has_entity_name), {0}};

bool check_config_change(const struct dialect *d, const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 2, /* required= */ true, ret_why))
        return false;
    if ((int)cJSON_GetObjectItemCaseSensitive(doc, "version")->valuedouble == 2)
        return check_string(doc, "", "entity_path", ret_why) &&
               check_entity_path(d, cJSON_GetObjectItemCaseSensitive(doc, "entity_path")->valuestring, ret_why);
    if (!check_string(doc, "", "entity_type", ret_why) || !check_string(doc, "", "entity_name", ret_why))
        return false;
    const char *type = cJSON_GetObjectItemCaseSensitive(doc, "entity_type")->valuestring;
    if (strcmp(type, "topics") != 0 && strcmp(type, "clients") != 0)
        return bad_value(
                ret_why, "entity_type: \"%s\" is invalid; version 1 supports only topics and clients", text_clip(type));
    if (*cJSON_GetObjectItemCaseSensitive(doc, "entity_name")->valuestring == '\0')
        return bad_value(ret_why, "entity_name is empty");
    return true;
}

bool check_feature(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 2, /* required= */ true, ret_why) ||
            !check_int(doc, "", "status", 0, 1, ret_why))
        return false;
    const cJSON *features = cJSON_GetObjectItemCaseSensitive(doc, "features");
    if (!cJSON_IsObject(features))
        return bad_value(ret_why, "features is not an object");
    const cJSON *feature;
    cJSON_ArrayForEach(feature, features)
    {
        const char *name = text_clip(feature->string);
        g_autofree char *where = g_strdup_printf("features.%s.", name);
        /* left by a migration, and harmless */
        if (strcmp(feature->string, "metadata.version") != 0)
            return bad_value(ret_why,
                    "features.%s: brokers in ZooKeeper mode do not support this feature, and would exit when they read "
                    "it",
                    name);
        if (!check_int(feature, where, "max_version_level", 1, INT16_MAX, ret_why))
            return false;
    }
    return true;
}

bool check_migration(const cJSON *doc, char **ret_why)
{
    return check_object(doc, ret_why) && check_int(doc, "", "version", 0, 0, ret_why);
}

/* ---- security ---- */

/* A principal as delegation tokens keep it. */
static bool check_encoded_principal(const cJSON *item, const char *where, char **ret_why)
{
    if (cJSON_IsString(item) && sanitizer_is_principal(item->valuestring))
        return true;
    return bad_value(ret_why, "%s is not TYPE%%3ANAME, as in User%%3Aanna", where);
}

bool check_delegation_token(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 3, /* required= */ true, ret_why) ||
            !check_string(doc, "", "tokenId", ret_why) ||
            !check_int(doc, "", "issueTimestamp", 0, INT64_MAX, ret_why) ||
            !check_int(doc, "", "maxTimestamp", 0, INT64_MAX, ret_why) ||
            !check_int(doc, "", "expiryTimestamp", 0, INT64_MAX, ret_why) ||
            !check_encoded_principal(cJSON_GetObjectItemCaseSensitive(doc, "owner"), "owner", ret_why))
        return false;
    const cJSON *requester = cJSON_GetObjectItemCaseSensitive(doc, "tokenRequester");
    const cJSON *renewers = cJSON_GetObjectItemCaseSensitive(doc, "renewers"), *renewer;
    bool has_requester = (int)cJSON_GetObjectItemCaseSensitive(doc, "version")->valuedouble == 3;
    if (has_requester && !check_encoded_principal(requester, "tokenRequester", ret_why))
        return false;
    if (!cJSON_IsArray(renewers))
        return bad_value(ret_why, "renewers is not a list");
    cJSON_ArrayForEach(renewer, renewers)
    {
        if (!check_encoded_principal(renewer, "an entry of renewers", ret_why))
            return false;
    }
    return true;
}

static const struct json_field acl_entry_fields[] = {FIELD("principal permissionType operation host"),
        FIELD("patternType", .advice = "the file's path decides that. Literal entries go in kafka-acl/TYPE/NAME, and "
                                       "prefixed ones in kafka-acl-extended/prefixed/TYPE/NAME"),
        {0}};
const struct json_field acl_fields[] = {FIELD("version"), FIELD("acls", .entries = acl_entry_fields), {0}};

bool check_acl_entry(const struct dialect *d, const cJSON *acl, const char *where, char **ret_why)
{
    static const struct {
        const char *key;
        bool (*is_good)(const char *text);
        const char *wanted;
    } words[] = {
            {"principal", acl_is_principal, "TYPE:NAME, as in User:anna"},
            {"permissionType", acl_is_permission, "Allow or Deny"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(words); i++) {
        if (!check_string(acl, where, words[i].key, ret_why))
            return false;
        const char *text = cJSON_GetObjectItemCaseSensitive(acl, words[i].key)->valuestring;
        if (!words[i].is_good(text))
            return bad_value(ret_why, "%s%s: \"%s\" is not %s", where, words[i].key, text_clip(text), words[i].wanted);
    }
    if (!check_string(acl, where, "operation", ret_why))
        return false;
    const char *operation = cJSON_GetObjectItemCaseSensitive(acl, "operation")->valuestring;
    if (!acl_is_operation(d, operation))
        return bad_value(ret_why, "%soperation: \"%s\" is not an operation such as All, Read, Write or Describe", where,
                text_clip(operation));
    return check_string(acl, where, "host", ret_why);
}

bool check_acl(const struct dialect *d, const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 1, /* required= */ true, ret_why))
        return false;
    const cJSON *acls = cJSON_GetObjectItemCaseSensitive(doc, "acls"), *acl;
    if (!cJSON_IsArray(acls))
        return bad_value(ret_why, "acls is not a list");
    int i = 0;
    cJSON_ArrayForEach(acl, acls)
    {
        char where[32];
        g_snprintf(where, sizeof(where), "acls[%d].", i++);
        if (!check_acl_entry(d, acl, where, ret_why))
            return false;
    }
    return true;
}

bool check_extended_acl_change(const cJSON *doc, char **ret_why)
{
    return check_object(doc, ret_why) && check_version(doc, 1, /* required= */ true, ret_why) &&
           check_string(doc, "", "resourceType", ret_why) && check_string(doc, "", "name", ret_why) &&
           check_string(doc, "", "patternType", ret_why);
}

bool check_consumer(const cJSON *doc, char **ret_why)
{
    if (!check_object(doc, ret_why) || !check_version(doc, 1, /* required= */ false, ret_why))
        return false;
    if (!cJSON_IsObject(cJSON_GetObjectItemCaseSensitive(doc, "subscription")))
        return bad_value(ret_why, "subscription is not an object of topics");
    return true;
}
