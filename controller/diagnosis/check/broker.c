/* The registered brokers (kafka.zk.BrokerIdZNode), and what their properties files and log dirs say. */
#include "controller/diagnosis/check/rule.h"

#include <string.h>
#include "controller/diagnosis/check/topic.h"
#include "fs/tree/path.h"

#define IDS "/brokers/ids"

/* ---- registrations ---- */

struct registration {
    struct bytes *data;
    struct zstat stat;
    struct broker_registration *broker; /* NULL: Kafka's reader throws */
};

static bool is_no_number(struct look *l)
{
    int32_t id;
    return !read_int(path_name(l->path), &id);
}

static bool is_null(struct look *l)
{
    return !((const struct registration *)l->thing)->data;
}

static bool is_unreadable(struct look *l)
{
    return !((const struct registration *)l->thing)->broker;
}

/* A broker's own entry goes with its session. */
static bool has_no_session(struct look *l)
{
    return dialect_has_znodes(&l->check->dialect) && ((const struct registration *)l->thing)->stat.ephemeral_owner == 0;
}

/* What has no session is nobody's. */
#define NO_BROKER                                                                                                      \
    "{certain}# the node is not ephemeral, so no running broker owns it\n" NEEDS_RAW "{rm} {node}\n",                  \
            "# the node is ephemeral: find the program whose ZooKeeper session owns it\n"

static const struct rule registrations[] = {
        {"brokers-ids-not-number", CHECK_ERROR, COST_BROKERS, is_no_number,
                "{name} is not a broker id; " NO_ELECTION ", and " BROKERS_FAIL, .cures = {NO_BROKER}},
        {"brokers-ids-null", CHECK_ERROR, COST_BROKERS, is_null,
                "the broker registration has no data; " NO_ELECTION ", and " BROKERS_FAIL, .cures = {NO_BROKER}},
        {"brokers-ids-unreadable", CHECK_ERROR, COST_BROKERS, is_unreadable,
                "Kafka cannot parse the broker registration; " NO_ELECTION ", and " BROKERS_FAIL, .cures = {NO_BROKER}},
        {"brokers-ids-stale", CHECK_KRAFT, COST_NO_START, has_no_session,
                "the broker registration belongs to no ZooKeeper session; a migration waits for this broker "
                "indefinitely",
                .cures = {NO_BROKER}},
};

static void add_features(struct check *c, const struct document *d)
{
    const cJSON *feature;
    cJSON_ArrayForEach(feature, document_get(d, "features"))
    {
        guint n = GPOINTER_TO_UINT(g_hash_table_lookup(c->features, feature->string));
        g_hash_table_replace(c->features, g_strdup(feature->string), GUINT_TO_POINTER(n + 1));
    }
}

/* As Kafka's reader does it: it needs `jmx_port`, and does not look at the time. */
static struct broker_registration *read_registration(const struct document *d)
{
    const cJSON *features = document_get(d, "features");
    struct broker_registration *b = NULL;
    if (!json_is_int32(document_get(d, "jmx_port")) ||
            (features && !cJSON_IsObject(features) && !cJSON_IsNull(features)))
        return NULL;
    cJSON_DeleteItemFromObjectCaseSensitive(d->root, "timestamp");
    char *text = cJSON_PrintUnformatted(d->root);
    struct bytes *data = bytes_from_string(text);
    cJSON_free(text);
    broker_registration_decode(data, &b, NULL);
    bytes_unref(data);
    return b;
}

static void check_registration(struct check *c, const char *name)
{
    g_autofree char *path = path_join(IDS, name);
    struct registration r = {0};
    struct look l;
    int32_t id;
    if (!check_get(c, path, &r.data, &r.stat)) {
        if (check_is_unreadable(c, path) && read_int(name, &id)) /* it is registered all the same */
            g_hash_table_insert(c->live, GINT_TO_POINTER(id), g_new0(struct broker_registration, 1));
        return;
    }
    struct document d;
    document_read(&d, r.data);
    r.broker = read_registration(&d);
    look_init(&l, c, path, &r);
    if (r.stat.ephemeral_owner == 0)
        certain(&l);
    if (LOOK_AT(&l, registrations)) {
        broker_registration_free(r.broker);
    } else if (read_int(name, &id)) {
        g_hash_table_insert(c->live, GINT_TO_POINTER(id), r.broker);
        add_features(c, &d);
    }
    look_clear(&l);
    document_clear(&d);
    bytes_unref(r.data);
}

/* How many racks the live brokers are on; 0 if one says none. */
static guint count_racks(const struct check *c)
{
    g_autoptr(GHashTable) racks = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter it;
    gpointer value;
    g_hash_table_iter_init(&it, c->live);
    while (g_hash_table_iter_next(&it, NULL, &value)) {
        struct broker_registration *b = value;
        if (!b->rack)
            return 0;
        g_hash_table_add(racks, b->rack);
    }
    return g_hash_table_size(racks);
}

/* ---- settings ---- */

static bool id_is_generated(struct look *l)
{
    return ((const struct check_broker *)l->thing)->config->broker_id < 0;
}

static bool protocol_is_before(struct look *l, int minor)
{
    const struct broker_config *config = ((const struct check_broker *)l->thing)->config;
    return !broker_config_ibp_at_least(config, 3, minor, 0) &&
           fact(l, "protocol", "%s", broker_config_value(config, "inter.broker.protocol.version"));
}

static bool protocol_cannot_migrate(struct look *l)
{
    return protocol_is_before(l, 4);
}

static bool protocol_is_old(struct look *l)
{
    return protocol_is_before(l, 9);
}

/* A broker that has never run has none yet. */
static bool has_run(const struct check_broker *b)
{
    for (guint i = 0; i < b->log_dirs->len; i++)
        if (((const struct check_log_dir *)b->log_dirs->pdata[i])->cluster_id)
            return true;
    return false;
}

static bool has_bad_log_dir(struct look *l)
{
    const struct check_broker *b = l->thing;
    for (guint i = 0; has_run(b) && i < b->log_dirs->len; i++) {
        const struct check_log_dir *dir = b->log_dirs->pdata[i];
        if (dir->fault)
            return fact(l, "dir", "%s", dir->path) && fact(l, "reason", "%s", dir->fault);
    }
    return false;
}

static bool migrates(const struct check_broker *b)
{
    const char *value = broker_config_value(b->config, "zookeeper.metadata.migration.enable");
    return value && g_ascii_strcasecmp(value, "true") == 0;
}

/* Others are ready for a migration, this one is not. */
static bool is_left_behind(struct look *l)
{
    const GPtrArray *brokers = l->check->settings;
    for (guint i = 0; !migrates(l->thing) && i < brokers->len; i++)
        if (migrates(brokers->pdata[i]))
            return true;
    return false;
}

static const struct rule identity[] = {
        {"broker-id-generated", CHECK_KRAFT, COST_BROKERS, id_is_generated,
                "{properties} has no broker.id; the broker does not start once the migration is enabled",
                .cures = {"# copy broker.id from meta.properties in its log dirs, and set "
                          "broker.id.generation.enable=false\n"},
                .admin_api = true},
};

static const struct rule settings[] = {
        {"broker-log-dir-offline", CHECK_KRAFT, COST_BROKERS, has_bad_log_dir,
                "log dir {dir} of {properties} cannot be read: {reason}; the broker starts without it in ZooKeeper "
                "mode, but does not start in KRaft mode",
                .cures = {"# repair the log dir, or remove it from log.dirs\n"}, .admin_api = true,
                .kraft = {CHECK_ERROR, "log dir {dir} of {properties} cannot be read: {reason}",
                        {"# check the disk, its mount and its permissions\n"}}},
        {"broker-protocol-3.3", CHECK_KRAFT, COST_BROKERS, protocol_cannot_migrate,
                "inter.broker.protocol.version is {protocol} in {properties}; below 3.4, the broker does not start "
                "once the migration is enabled",
                .cures = {"# raise inter.broker.protocol.version to 3.4 or later on all brokers\n"}, .admin_api = true},
        {"broker-without-migration", CHECK_KRAFT, COST_NO_START, is_left_behind,
                "{properties} does not set zookeeper.metadata.migration.enable=true, although other brokers do; a "
                "migration waits for this broker indefinitely",
                .cures = {"# add this and the other migration settings, and restart the broker\n"}, .admin_api = true},
        {"broker-old-protocol", CHECK_NOTE, COST_NO_START, protocol_is_old,
                "inter.broker.protocol.version is {protocol} in {properties}; a migration waits indefinitely if the "
                "controllers are formatted for a later version",
                .cures = {"# raise the version, or format the controllers with --release-version {protocol}\n"},
                .admin_api = true},
};

static void check_settings(struct check *c, const struct check_broker *b)
{
    g_autofree char *path = g_strdup_printf(IDS "/%d", MAX(b->config->broker_id, 0));
    struct look l;
    look_init(&l, c, b->config->broker_id < 0 ? IDS : path, b);
    fact(&l, "properties", "%s", b->config->file);
    LOOK_AT(&l, identity);
    LOOK_AT(&l, settings);
    look_clear(&l);
}

void check_brokers(struct check *c)
{
    g_autoptr(GPtrArray) names = check_children(c, IDS);
    for (guint i = 0; i < names->len; i++)
        check_registration(c, names->pdata[i]);
    for (guint i = 0; c->settings && i < c->settings->len; i++)
        check_settings(c, c->settings->pdata[i]);
    c->racks = count_racks(c);
}

/* ---- KRaft's registrations ---- */

static bool is_fenced_and_unused(struct look *l)
{
    const struct check *c = l->check;
    int32_t id;
    return read_int(path_name(l->path), &id) && !g_hash_table_contains(c->live, GINT_TO_POINTER(id)) && !c->unlisted &&
           !check_is_unreadable(c, "/brokers/topics") && !g_hash_table_contains(c->hosts, GINT_TO_POINTER(id));
}

static const struct rule kraft_registrations[] = {
        {"broker-fenced-unused", CHECK_NOTE, COST_NOTHING, is_fenced_and_unused,
                .kraft = {CHECK_NOTE,
                        "broker {name} is fenced and has no replica of the topics that were read, but is still "
                        "registered",
                        {"# if it will not return, in a kafka:// mount: rmdir .state/brokers/{name}\n"}}},
};

void check_fenced_brokers(struct check *c)
{
    g_autoptr(GPtrArray) names = check_children(c, "/kraft/brokers");
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = path_join("/kraft/brokers", names->pdata[i]);
        struct look l;
        look_init(&l, c, path, NULL);
        LOOK_AT(&l, kraft_registrations);
        look_clear(&l);
    }
}
