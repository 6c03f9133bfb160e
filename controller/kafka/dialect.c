#include "controller/kafka/dialect.h"

#include "controller/kafka/json.h"

enum { IBP_3_7_IV0 = 15, IBP_4_0_IV0 = 22 }; /* MetadataVersion.featureLevel() */

static cJSON *read_json(struct mirror *tree, const char *path)
{
    struct bytes *data = NULL;
    mirror_get(tree, path, &data, NULL);
    cJSON *doc = data ? json_parse(data->data, data->len, NULL) : NULL;
    bytes_unref(data);
    return doc;
}

static const cJSON *member(const cJSON *object, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(object, key);
}

/* Confluent's own levels begin above 100, and no table says which of Kafka's they include. Kafka 4.0 brought the
 * feature group.version, so that gives a lower bound. */
static int read_metadata_version(const cJSON *features)
{
    enum { FIRST_CONFLUENT_LEVEL = 100 };
    int64_t level;
    if (json_integer(member(member(features, "metadata.version"), "max_version_level"), 0, INT16_MAX, &level))
        return (int)level;
    if (!json_integer(member(member(features, CONFLUENT_METADATA_VERSION), "max_version_level"), 0, INT16_MAX, &level))
        return 0;
    if (level < FIRST_CONFLUENT_LEVEL)
        return (int)level;
    return member(features, "group.version") ? IBP_4_0_IV0 : 0;
}

struct dialect dialect_of(struct mirror *tree)
{
    bool znodes = mirror_exists(tree, "/brokers/seqid"); /* a ZooKeeper-mode broker has run, so any marks are copies */
    struct dialect d = {.kraft = !znodes && mirror_exists(tree, DIALECT_KRAFT),
            .admin_api = !znodes && mirror_exists(tree, DIALECT_ORIGIN)};
    cJSON *clone = read_json(tree, DIALECT_CLONE), *feature = d.kraft ? read_json(tree, "/feature") : NULL;
    int64_t number;
    if (d.kraft)
        d.metadata_version = read_metadata_version(member(feature, "features"));
    else if (json_integer(member(clone, "metadata.version"), 0, INT16_MAX, &number))
        d.metadata_version = (int)number;
    d.canonical = d.kraft || d.admin_api || clone;
    d.escaped_names = clone || mirror_exists(tree, DIALECT_KRAFT) || mirror_exists(tree, DIALECT_ORIGIN);
    d.parsed_values = d.admin_api || cJSON_IsTrue(member(clone, "parsed_values"));
    cJSON_Delete(clone);
    cJSON_Delete(feature);
    return d;
}

bool dialect_has_znodes(const struct dialect *d)
{
    return !d->kraft && !d->admin_api;
}

bool dialect_hides(const struct dialect *d, const char *value)
{
    return d->admin_api && g_str_equal(value, HIDDEN_VALUE);
}

bool dialect_is_kafka4(const struct dialect *d)
{
    return d->metadata_version >= IBP_4_0_IV0;
}

bool dialect_keeps_strays(const struct dialect *d)
{
    return d->metadata_version >= IBP_3_7_IV0;
}

struct bytes *dialect_encode(const struct dialect *d)
{
    g_autofree char *text = g_strdup_printf("{\"version\":1,\"metadata.version\":%d,\"parsed_values\":%s}",
            d->metadata_version, d->parsed_values ? "true" : "false");
    return bytes_from_string(text);
}
