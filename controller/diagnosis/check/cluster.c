/* What a cluster has once: its id, its features, its migration, its producer ids. */
#include "controller/diagnosis/check/node.h"

#include <inttypes.h>
#include <string.h>
#include "controller/diagnosis/check/topic.h"
#include "controller/config/java_text.h"
#include "controller/config/value.h"

/* ---- /cluster/id ---- */

static bool give_cluster_id(struct look *l)
{
    bool is_certain;
    const char *id = log_dirs_cluster_id(l->check, &is_certain);
    if (is_certain)
        certain(l);
    if (id)
        fact(l, "id", "%s", id);
    return true;
}

static bool cluster_id_is_missing(struct look *l)
{
    return node_is_missing(l) && give_cluster_id(l);
}

static bool cluster_id_is_null(struct look *l)
{
    const struct node *n = l->thing;
    return !cJSON_IsString(document_get(&n->doc, "id")) && give_cluster_id(l);
}

static bool cluster_id_is_other(struct look *l)
{
    const struct node *n = l->thing;
    bool is_certain;
    const char *id = log_dirs_cluster_id(l->check, &is_certain),
               *here = cJSON_GetStringValue(document_get(&n->doc, "id"));
    return id && strcmp(id, here) != 0 && fact(l, "current", "%s", here) && give_cluster_id(l);
}

#define WRITE_ID(id)                                                                                                   \
    "# in a mount with -o raw:\nmkdir -p cluster\nprintf '{\"version\":\"1\",\"id\":\"%s\"}' " id " > {file}\n"
#define WRITE_CLUSTER_ID                                                                                               \
    .cures = {"{certain}" WRITE_ID("{id}"), "# the log dirs of all brokers must agree on the ID: grep cluster.id "     \
                                            "LOG_DIR/meta.properties\nID=\n" WRITE_ID("${ID:?}")}

static const struct rule cluster_id[] = {
        {"cluster-id-missing", CHECK_ERROR, COST_BROKERS, cluster_id_is_missing,
                "the cluster id is missing; the next broker to start generates a new one, and then the existing "
                "brokers cannot start",
                WRITE_CLUSTER_ID},
        {"cluster-id-null", CHECK_ERROR, COST_BROKERS, cluster_id_is_null,
                "the node contains no cluster id; " BROKERS_FAIL, WRITE_CLUSTER_ID},
        {"cluster-id-other", CHECK_ERROR, COST_BROKERS, cluster_id_is_other,
                "cluster id {current} differs from the id in the log dirs, {id}; " BROKERS_FAIL,
                .cures = {"{certain}" WRITE_ID("{id}"),
                        "# these log dirs may belong to another cluster, so change nothing yet\n"
                        "# check again with -b for every broker\n"},
                .kraft = {CHECK_ERROR,
                        "cluster id {current} differs from the id in the log dirs, {id}; they belong to another "
                        "cluster",
                        {"# check SOURCE, -b and log.dirs. Do not edit meta.properties: the broker would treat all its "
                         "logs as strays\n"}}},
};

/* ---- /feature (FeatureZNode) ---- */

/* The next controller brings it up to date; but what it says of features must not be lost. */
static bool give_feature(struct look *l)
{
    const cJSON *features = document_get(&((const struct node *)l->thing)->doc, "features");
    if (!features || !features->child)
        fact(l, "new", "%s", "{\"features\":{},\"version\":2,\"status\":1}");
    return true;
}

static bool feature_is_missing(struct look *l)
{
    return l->check->has_topic_ids && node_is_missing(l) && give_feature(l);
}

static bool feature_is_null(struct look *l)
{
    const struct node *n = l->thing;
    return n->exists && node_is_null(l) && give_feature(l);
}

static bool feature_version_is_unknown(struct look *l)
{
    const struct node *n = l->thing;
    int64_t version = node_number(n, "version", 1);
    return n->doc.root && (version < 1 || version > 2) && fact(l, "version", "%" PRId64, version) && give_feature(l);
}

/* An object of features, each with its levels by name. `version` 1 has a lowest one, too. */
static bool are_features(const cJSON *features, int64_t version)
{
    const cJSON *feature, *level;
    cJSON_ArrayForEach(feature, features)
    {
        const cJSON *max = cJSON_GetObjectItemCaseSensitive(feature, "max_version_level");
        const cJSON *min = cJSON_GetObjectItemCaseSensitive(feature, "min_version_level");
        cJSON_ArrayForEach(level, feature)
        {
            if (!json_is_int32(level))
                return false;
        }
        if (!max || (version == 1 && (!min || min->valuedouble < 1 || min->valuedouble > max->valuedouble)))
            return false;
    }
    return cJSON_IsObject(features);
}

static bool feature_is_unreadable(struct look *l)
{
    const struct node *n = l->thing;
    int64_t version = node_number(n, "version", 0), status = node_number(n, "status", -1);
    return n->exists &&
           (version == 0 || status < 0 || status > 1 || !are_features(document_get(&n->doc, "features"), version)) &&
           give_feature(l);
}

/* A broker says in its registration what it supports. `metadata.version` is looked at elsewhere. */
static bool feature_is_unsupported(struct look *l)
{
    const struct node *n = l->thing;
    const cJSON *features = node_number(n, "status", 0) == 1 ? document_get(&n->doc, "features") : NULL, *feature;
    cJSON_ArrayForEach(feature, features)
    {
        guint n_brokers = GPOINTER_TO_UINT(g_hash_table_lookup(l->check->features, feature->string));
        if (strcmp(feature->string, "metadata.version") != 0 &&
                (n_brokers == 0 || n_brokers < g_hash_table_size(l->check->live)))
            return fact(l, "feature", "%s", feature->string);
    }
    return false;
}

#define WRITE_FEATURE                                                                                                  \
    .cures = {"echo {new} > {file}\n", "# unless a later Kafka release needs these features, remove the node. The "    \
                                       "next controller recreates it:\n"                                               \
                                       "# {rm} {node}\n# then check again\n"}

static const struct rule feature[] = {
        {"feature-missing", CHECK_ERROR, COST_CONTROLLER, feature_is_missing,
                "the feature node is missing; the next controller election fails. Kafka recreates the node after that, "
                "or when a broker starts",
                WRITE_FEATURE},
        {"feature-null", CHECK_ERROR, COST_BROKERS, feature_is_null,
                "the feature node has no data; " NO_ELECTION ", and brokers hang at their next start", WRITE_FEATURE},
        {"feature-version-3", CHECK_ERROR, COST_CONTROLLER, feature_version_is_unknown,
                "the feature node has version {version}, which Kafka 3.9 does not support; " NO_ELECTION,
                WRITE_FEATURE},
        {"feature-unreadable", CHECK_ERROR, COST_BROKERS, feature_is_unreadable,
                "Kafka cannot parse the feature node; " NO_ELECTION ", and " BROKERS_FAIL, WRITE_FEATURE},
        {"feature-unknown", CHECK_ERROR, COST_BROKERS, feature_is_unsupported,
                "not all brokers support the finalized feature {feature}; brokers without it fail at their next start, "
                "and exit when this node changes",
                WRITE_FEATURE},
};

/* ---- /migration (MigrationZNode) ---- */

static const char *const migration_numbers[] = {
        "version", "kraft_controller_id", "kraft_controller_epoch", "kraft_metadata_epoch", NULL};

static bool migration_is_unknown(struct look *l)
{
    const cJSON *version = document_get(&((const struct node *)l->thing)->doc, "version");
    return json_is_int32(version) && version->valuedouble != 0;
}

static bool migration_is_unreadable(struct look *l)
{
    const struct node *n = l->thing;
    return document_fault(&n->doc, migration_numbers, json_is_int32) ||
           node_number(n, "kraft_metadata_offset", INT64_MIN) == INT64_MIN;
}

static bool migration_is_done(struct look *l)
{
    const struct node *n = l->thing;
    return node_number(n, "kraft_metadata_offset", -1) >= 0 &&
           fact(l, "id", "%" PRId64, node_number(n, "kraft_controller_id", -1));
}

#define REMOVE_MIGRATION                                                                                               \
    "# if a KRaft controller is running, it is migrating: change nothing, or you lose the cluster\n"                   \
    "# if none is running, remove the node before the next attempt: {rm} {node}\n"                                     \
    "# then restart all brokers, one at a time, and format the controllers again\n"

static const struct rule migration[] = {
        {"migration-null", CHECK_KRAFT, COST_NO_START, node_is_null,
                "the migration node has no data (zookeeper-security-migration creates it that way); a migration hangs",
                .cures = {"{rm} {node}\n"}},
        {"migration-version", CHECK_KRAFT, COST_NO_START, migration_is_unknown,
                "the migration node has an unknown version; a migration hangs", .cures = {REMOVE_MIGRATION}},
        {"migration-unreadable", CHECK_KRAFT, COST_NO_START, migration_is_unreadable,
                "Kafka cannot parse the migration node; a migration hangs", .cures = {REMOVE_MIGRATION}},
        {"migration-done", CHECK_KRAFT, COST_DATA, migration_is_done,
                "KRaft controller {id} has already copied the metadata; unless that migration is still running, the "
                "next attempt deletes every topic, configuration and quota",
                .cures = {REMOVE_MIGRATION}},
};

/* ---- /latest_producer_id_block (ProducerIdBlockZNode) ---- */

static const char *const block_numbers[] = {"broker", NULL}, *const block_ends[] = {"block_start", "block_end", NULL};

static bool is_long_text(const cJSON *item)
{
    const char *text = cJSON_GetStringValue(item);
    int64_t value;
    return text && strspn(text, "+-0123456789") == strlen(text) && java_parse_long(text, &value);
}

static bool block_is_no_json(struct look *l)
{
    const struct node *n = l->thing;
    return n->exists && n->data && !n->doc.root;
}

static bool block_has_bad_member(struct look *l)
{
    const struct node *n = l->thing;
    const char *key = n->data ? document_fault(&n->doc, block_numbers, json_is_int32) : NULL;
    if (n->data && !key)
        key = document_fault(&n->doc, block_ends, is_long_text);
    return key && fact(l, "key", "%s", key);
}

static bool block_is_the_last(struct look *l)
{
    enum { IDS_LEFT = 1000000 };
    const struct node *n = l->thing;
    int64_t start, end;
    return n->data && java_parse_long(cJSON_GetStringValue(document_get(&n->doc, "block_start")), &start) &&
           java_parse_long(cJSON_GetStringValue(document_get(&n->doc, "block_end")), &end) &&
           (end > INT64_MAX - IDS_LEFT || start < 0 || end - start >= INT32_MAX);
}

/* A block that begins low would give out ids that producers still have: their messages would be taken for repeated ones
 * and dropped. The time is above them all, also above a block that was written like this before. */
#define WRITE_BLOCK                                                                                                    \
    .cures = {"# the new block must start above every producer id in use, or messages are lost\n"                      \
              "# in a mount with -o raw:\n"                                                                            \
              "printf '{\"version\":1,\"broker\":0,\"block_start\":\"%s000000\",\"block_end\":\"%s000999\"}' "         \
              "$(date +%s) $(date +%s) > {file}\n"}
#define NO_IDS "idempotent and transactional producers cannot start"

static const struct rule producer_ids[] = {
        {"producer-ids-missing", CHECK_ERROR, COST_CONTROLLER, node_is_missing,
                "the producer id block is missing; " NO_IDS ". A starting broker recreates it, but reuses ids from 0",
                WRITE_BLOCK},
        {"producer-ids-not-json", CHECK_ERROR, COST_HEADLESS, block_is_no_json,
                "Kafka cannot parse the producer id block; " NO_IDS ", and " MIGRATION_CRASHES, WRITE_BLOCK},
        {"producer-ids-numbers", CHECK_ERROR, COST_HEADLESS, block_has_bad_member,
                "{key} of the producer id block is missing or invalid (block_start and block_end must be numbers in "
                "quotes); " NO_IDS ", and " MIGRATION_CRASHES,
                WRITE_BLOCK},
        {"producer-ids-end", CHECK_ERROR, COST_CONTROLLER, block_is_the_last, "the producer ids are exhausted; " NO_IDS,
                WRITE_BLOCK},
};

void check_cluster(struct check *c)
{
    LOOK_AT_NODE(c, "/cluster/id", cluster_id);
    LOOK_AT_NODE(c, "/feature", feature);
    if (mirror_exists(c->tree, "/migration"))
        LOOK_AT_NODE(c, "/migration", migration);
    LOOK_AT_NODE(c, "/latest_producer_id_block", producer_ids);
}
