#include "controller/kafka/lookup.h"

#include <string.h>
#include "controller/kafka/dialect.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct bytes *lookup_data(struct mirror *m, const char *path)
{
    struct bytes *data = NULL;
    mirror_get(m, path, &data, NULL);
    return data;
}

bool lookup_topic_exists(struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/brokers/topics", topic);
    return mirror_exists(m, path);
}

bool lookup_topic_is_bare(struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/brokers/topics", topic), *partitions = path_join(path, "partitions");
    g_autoptr(Bytes) data = NULL;
    g_autoptr(TopicAssignment) assignment = NULL;
    if (mirror_get(m, path, &data, NULL) != ZOK || bytes_error(data) != 0)
        return false;
    bool has_value = data && data->len > 0;
    if (has_value && (!topic_assignment_decode(data, &assignment, NULL) || assignment->partitions->len > 0))
        return false;
    g_autoptr(Bytes) of_partitions = lookup_data(m, partitions);
    g_autoptr(GArray) states = mirror_below(m, partitions, "state");
    return states->len == 0 && bytes_error(of_partitions) == 0;
}

bool lookup_topic_is_taken(struct mirror *m, const char *topic)
{
    return lookup_topic_exists(m, topic) && !lookup_topic_is_bare(m, topic);
}

bool lookup_topic_is_marked(struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/admin/delete_topics", topic);
    return mirror_exists(m, path);
}

bool lookup_deletion_has_started(struct mirror *m, const char *topic)
{
    g_autofree char *path = path_join("/admin/delete_topics", topic);
    g_autofree char *topic_path = path_join("/brokers/topics", topic);
    struct zstat marker, topic_stat;
    return mirror_get(m, path, NULL, &marker) == ZOK && mirror_get(m, topic_path, NULL, &topic_stat) == ZOK &&
           marker_shows_start(&marker, &topic_stat);
}

bool marker_shows_start(const struct zstat *marker, const struct zstat *topic)
{
    return marker->version > 0 && MAX(marker->czxid, marker->mzxid) >= topic->czxid;
}

static bool has_natural_number(struct mirror *m, const char *path, const char *key)
{
    g_autoptr(Bytes) data = lookup_data(m, path);
    g_autoptr(cJSON) doc = data ? json_parse(data->data, data->len, NULL) : NULL;
    int64_t n;
    return json_integer(cJSON_GetObjectItemCaseSensitive(doc, key), 0, INT64_MAX, &n);
}

bool lookup_is_migrating(struct mirror *m)
{
    return has_natural_number(m, "/migration", "kraft_metadata_offset") &&
           has_natural_number(m, "/controller", "kraftControllerEpoch");
}

/* ---- brokers ---- */

bool lookup_is_registered(struct mirror *m, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", broker);
    return mirror_exists(m, path);
}

static cJSON *read_json(struct mirror *m, const char *parent, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("%s/%d", parent, broker);
    g_autoptr(Bytes) data = lookup_data(m, path);
    return data ? json_parse(data->data, data->len, NULL) : NULL;
}

/* Brokers list the fenced ones only from Kafka 4.0 on. */
const char *lookup_absence(struct mirror *m, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/kraft/brokers/%d", broker);
    const struct dialect d = dialect_of(m);
    if (d.kraft && mirror_exists(m, path))
        return "fenced";
    return d.kraft && d.admin_api && !dialect_is_kafka4(&d) ? "fenced or not registered" : "not registered";
}

/* A metadata log has the log dirs in the registration; other trees have only the dynamic setting. */
bool lookup_is_cordoned(struct mirror *m, int32_t broker)
{
    g_autoptr(cJSON) own = read_json(m, "/config/brokers", broker),
                     registration = read_json(m, "/kraft/brokers", broker);
    const cJSON *dirs =
            cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(own, "config"), "cordoned.log.dirs");
    int cordoned = cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(registration, "cordonedLogDirs"));
    return g_strcmp0(cJSON_GetStringValue(dirs), "*") == 0 ||
           (cordoned > 0 && cordoned >= cJSON_GetArraySize(cJSON_GetObjectItemCaseSensitive(registration, "logDirs")));
}

GArray *lookup_brokers(struct mirror *m)
{
    GArray *ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    g_autoptr(GPtrArray) names = mirror_children(m, "/brokers/ids");
    for (guint i = 0; names && i < names->len; i++) {
        int32_t id;
        if (path_number(names->pdata[i], &id))
            g_array_append_val(ids, id);
    }
    g_array_sort(ids, id_compare);
    return ids;
}

struct broker_registration *lookup_registration(struct mirror *m, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", broker);
    g_autoptr(Bytes) data = lookup_data(m, path);
    struct broker_registration *registration = NULL;
    broker_registration_decode(data, &registration, NULL);
    return registration;
}

int32_t lookup_controller(struct mirror *m)
{
    g_autoptr(Bytes) data = lookup_data(m, "/controller");
    int32_t id = -1;
    controller_znode_decode(data, &id, NULL);
    return id;
}

char *lookup_bootstrap_option(struct mirror *m)
{
    struct broker_registration *r = lookup_registration(m, lookup_controller(m));
    g_autoptr(GArray) brokers = lookup_brokers(m);
    if (!r && brokers->len > 0) /* a KRaft controller need not be a broker */
        r = lookup_registration(m, g_array_index(brokers, int32_t, 0));
    const struct broker_endpoint *e = r && r->n_endpoints > 0 ? &r->endpoints[0] : NULL;
    g_autofree char *address =
            e ? g_strdup_printf(strchr(e->host, ':') ? "[%s]:%d" : "%s:%d", e->host, e->port) : g_strdup("HOST:PORT");
    g_autofree char *word = text_shell_word(address);
    broker_registration_free(r);
    return g_strconcat("--bootstrap-server ", word, NULL);
}

/* ---- partitions ---- */

bool lookup_partition_state(struct mirror *m, const char *topic, int32_t partition, struct leader_and_isr *ret)
{
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, partition);
    g_autoptr(Bytes) data = lookup_data(m, path);
    return leader_and_isr_decode(data, ret, NULL);
}

struct broker_ids *lookup_in_sync(struct mirror *m, const char *topic, int32_t partition)
{
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    return lookup_partition_state(m, topic, partition, &state) && state.isr->n > 0 ? broker_ids_ref(state.isr) : NULL;
}

bool lookup_is_offline(struct mirror *m, const char *topic, int32_t partition)
{
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    return lookup_partition_state(m, topic, partition, &state) && !lookup_is_registered(m, state.leader);
}

bool partition_is_moving(const struct partition_assignment *p)
{
    return p->adding->n > 0 || p->removing->n > 0;
}

struct cached_topic {
    struct topic_assignment *assignment;
    struct zstat seen;
};

static void free_cached(void *item)
{
    struct cached_topic *t = item;
    topic_assignment_free(t->assignment);
    g_free(t);
}

GHashTable *topic_cache_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_cached);
}

static const struct cached_topic *find_cached(GHashTable *cache, struct mirror *m, const char *topic)
{
    struct cached_topic *t = g_hash_table_lookup(cache, topic);
    if (!t) {
        t = g_new0(struct cached_topic, 1);
        t->assignment = topic_name_why_bad(topic) ? NULL : topic_assignment_read(m, topic, &t->seen);
        g_hash_table_insert(cache, g_strdup(topic), t);
    }
    return t;
}

const struct topic_assignment *topic_cache_topic(GHashTable *cache, struct mirror *m, const char *topic)
{
    return find_cached(cache, m, topic)->assignment;
}

const struct partition_assignment *topic_cache_partition(
        GHashTable *cache, struct mirror *m, const char *topic, int32_t partition, struct zstat *ret_seen)
{
    const struct cached_topic *t = find_cached(cache, m, topic);
    if (ret_seen)
        *ret_seen = t->seen;
    return t->assignment ? topic_assignment_find(t->assignment, partition) : NULL;
}

/* ---- plans ---- */

GArray *reassignment_entries(const struct bytes *plan)
{
    GArray *entries = NULL;
    return reassignment_decode(plan, &entries, NULL, NULL) ? entries : reassignment_list_new();
}

void reassignment_add(GArray *entries, const char *topic, int32_t partition, struct broker_ids *replicas)
{
    struct reassignment_entry e = {
            .topic = g_strdup(topic), .partition = partition, .replicas = replicas ? broker_ids_ref(replicas) : NULL};
    g_array_append_val(entries, e);
}

GHashTable *reassignment_targets(const struct bytes *plan)
{
    GHashTable *targets = moves_by_name_new();
    g_autoptr(GArray) entries = reassignment_entries(plan);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why)
            g_hash_table_replace(targets, partition_name(e->topic, e->partition), broker_ids_ref(e->replicas));
    }
    return targets;
}

void reassignment_keep_last(GArray *entries)
{
    g_autoptr(GHashTable) seen = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = entries->len; i-- > 0;) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!g_hash_table_add(seen, g_strdup_printf("%s/%d", e->topic, e->partition)))
            g_array_remove_index(entries, i);
    }
}

const char *lookup_dependents(const char *topic)
{
    static const char *const internal[][2] = {
            {"__consumer_offsets", "all consumer groups keep their offsets"},
            {"__transaction_state", "all transactional producers keep their transactions"},
            {"__share_group_state", "all share groups keep their progress"},
            {"__remote_log_metadata", "the brokers keep track of all data in Tiered Storage"},
            {"__cluster_metadata", "the controllers keep all metadata"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(internal); i++)
        if (strcmp(topic, internal[i][0]) == 0)
            return internal[i][1];
    return NULL;
}

bool lookup_is_internal(const char *topic)
{
    return lookup_dependents(topic) != NULL;
}

char *partition_name(const char *topic, int32_t partition)
{
    return g_strdup_printf("%s-%d", topic, partition);
}

bool partition_has_target(const struct partition_assignment *p, const struct broker_ids *target)
{
    g_autoptr(BrokerIds) now = broker_ids_without(p->replicas, p->removing);
    return broker_ids_equal(now, target);
}

char *moves_list(const GPtrArray *names)
{
    enum { MAX_NAMED = 20 };
    return text_list(names, MAX_NAMED);
}

char *reassignment_names(const GArray *entries)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    return moves_list(names);
}

static void unref_ids(void *ids)
{
    broker_ids_unref(ids);
}

GHashTable *moves_by_name_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, unref_ids);
}
