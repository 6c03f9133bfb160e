/* Configurations, quotas and SCRAM credentials, which ZooKeeper keeps together below /config; and single values. */
#include <string.h>
#include "controller/config/definition.h"
#include "controller/config/node_name.h"
#include "controller/config/value.h"
#include "controller/kafka/znodes.h"
#include "controller/kafka/json.h"
#include "controller/remote/kraft/record_json.h"
#include "controller/remote/kraft/image_core.h"
#include "fs/tree/path.h"

char *config_resource_path(int8_t type, const char *name)
{
    switch (type) { /* ConfigResource.Type */
    case 2:
        return node_path("/config/topics", name);
    case 4:
        return node_path("/config/brokers", name[0] ? name : "<default>");
    case 8:
        return node_path("/config/broker-loggers", name);
    case 16:
        return node_path("/config/client-metrics", name);
    case 32:
        return node_path("/config/groups", name);
    default:
        return NULL;
    }
}

const char *apply_config(struct image *i, const void *record, struct stamp at)
{
    const struct ConfigRecord *r = record;
    g_autofree char *path = config_resource_path(r->ResourceType, r->ResourceName);
    if (!path)
        return "its resource type is unknown to this version of kafkafs";
    document_set_part(&i->documents, path, config_entity_encode, r->Name, r->Value, at);
    return NULL;
}

/* ---- quotas ---- */

/* Kafka's entity: user, client, both, or an address. NULL: it is something else. */
static char *quota_path(const struct ClientQuotaRecord *r)
{
    g_autofree char *user = NULL, *client = NULL, *ip = NULL;
    for (int32_t n = 0; n < r->Entity.n; n++) {
        const struct ClientQuotaRecord_EntityData *e = &r->Entity.items[n];
        char **part = strcmp(e->EntityType, "user") == 0        ? &user
                      : strcmp(e->EntityType, "client-id") == 0 ? &client
                      : strcmp(e->EntityType, "ip") == 0        ? &ip
                                                                : NULL;
        if (!part || *part)
            return NULL;
        *part = part == &ip && e->EntityName ? resource_node_name(e->EntityName) : quota_node_name(e->EntityName);
    }
    if (ip)
        return user || client ? NULL : path_join("/config/ips", ip);
    if (!user)
        return client ? path_join("/config/clients", client) : NULL;
    return g_strconcat("/config/users/", user, client ? "/clients/" : NULL, client, NULL);
}

/* As ZkAdminManager writes it: a rate in bytes is a whole number there. */
static char *quota_text(const char *key, double value)
{
    const struct config_def *def = config_def_find(&config_table_quota_user, key);
    GString *text = g_string_new(NULL);
    if (def ? def->type == TYPE_LONG : config_def_find(&config_table_quota_ip, key) != NULL)
        value = config_value_round_quota(value);
    if (def && def->type == TYPE_LONG && value >= 1e15) /* without an exponent, so that it can be written back */
        g_string_printf(text, "%" G_GINT64_FORMAT, value >= 0x1p63 ? G_MAXINT64 : (gint64)value);
    else
        append_double(text, value);
    if ((!def || def->type != TYPE_DOUBLE) && g_str_has_suffix(text->str, ".0"))
        g_string_truncate(text, text->len - 2);
    return g_string_free(text, FALSE);
}

const char *apply_client_quota(struct image *i, const void *record, struct stamp at)
{
    const struct ClientQuotaRecord *r = record;
    g_autofree char *path = quota_path(r), *text = r->Remove ? NULL : quota_text(r->Key, r->Value);
    if (!path)
        return "its entity type is unknown to this version of kafkafs";
    document_set_part(&i->documents, path, config_entity_encode, r->Key, text, at);
    return NULL;
}

/* ---- SCRAM ---- */

static const char *set_scram(struct image *i, const char *user, int8_t mechanism, const char *value, struct stamp at)
{
    if (mechanism != 1 && mechanism != 2)
        return "its SCRAM mechanism is unknown to this version of kafkafs";
    g_autofree char *name = quota_node_name(user), *path = path_join("/config/users", name);
    document_set_part(
            &i->documents, path, config_entity_encode, mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512", value, at);
    return NULL;
}

const char *apply_user_scram_credential(struct image *i, const void *record, struct stamp at)
{
    const struct UserScramCredentialRecord *r = record;
#define BASE64(bytes) g_base64_encode((const guchar *)(bytes).items, (gsize)MAX((bytes).n, 0))
    g_autofree char *salt = BASE64(r->Salt), *stored_key = BASE64(r->StoredKey), *server_key = BASE64(r->ServerKey);
    g_autofree char *value = g_strdup_printf(
            "salt=%s,stored_key=%s,server_key=%s,iterations=%d", salt, stored_key, server_key, r->Iterations);
    return set_scram(i, r->Name, r->Mechanism, value, at);
}

const char *apply_remove_user_scram_credential(struct image *i, const void *record, struct stamp at)
{
    const struct RemoveUserScramCredentialRecord *r = record;
    return set_scram(i, r->Name, r->Mechanism, NULL, at);
}

/* ---- single values ---- */

static struct bytes *join_features(GHashTable *levels)
{
    g_autoptr(GList) names = g_list_sort(g_hash_table_get_keys(levels), (GCompareFunc)strcmp);
    GString *out = g_string_new("{\"features\":{");
    for (GList *n = names; n; n = n->next) {
        json_append_string(out, n->data);
        g_string_append_printf(
                out, ":{\"max_version_level\":%s}%s", (char *)g_hash_table_lookup(levels, n->data), n->next ? "," : "");
    }
    g_string_append(out, "},\"version\":2,\"status\":1}");
    return json_take(out);
}

const char *apply_feature_level(struct image *i, const void *record, struct stamp at)
{
    const struct FeatureLevelRecord *r = record;
    g_autofree char *level = r->FeatureLevel != 0 ? g_strdup_printf("%d", r->FeatureLevel) : NULL;
    document_set_part(&i->documents, "/feature", join_features, r->Name, level, at);
    return NULL;
}

const char *apply_producer_ids(struct image *i, const void *record, struct stamp at)
{
    enum { BLOCK = 1000 }; /* ProducerIdsBlock.PRODUCER_ID_BLOCK_SIZE */
    const struct ProducerIdsRecord *r = record;
    if (r->NextProducerId < BLOCK)
        return "NextProducerId is below the size of one block";
    document_set(&i->documents, "/latest_producer_id_block",
            producer_id_block_encode(r->BrokerId, r->NextProducerId - BLOCK, r->NextProducerId - 1), at);
    return NULL;
}

const char *apply_zk_migration_state(struct image *i, const void *record, struct stamp at)
{
    GString *text = g_string_new(NULL);
    record_json(&ZkMigrationStateRecord_message, 0, record, text);
    document_set(&i->documents, "/kraft/zkMigrationState", json_take(text), at);
    return NULL;
}
