#include "controller/server/new_topic.h"
#include <string.h>
#include "controller/config/value.h"
#include "controller/admin/placement.h"
#include "controller/server/addresses.h"

#define MAX_TOPIC_NAME 249
/* More fit in no znode of 1000000 bytes: `"0":[1],` */
#define MAX_PARTITIONS 125000

#define FAULT(call, error, ...) ((struct fault){KERR_##error, call_format(call, __VA_ARGS__)})
#define NO_FAULT ((struct fault){KERR_NONE, NULL})

struct fault fault_of_name(const struct call *call, const char *topic)
{
    if (!*topic)
        return FAULT(call, INVALID_TOPIC_EXCEPTION, "Topic name is invalid: the empty string is not allowed");
    if (strcmp(topic, ".") == 0 || strcmp(topic, "..") == 0)
        return FAULT(call, INVALID_TOPIC_EXCEPTION, "Topic name is invalid: '%s' is not allowed", topic);
    if (strlen(topic) > MAX_TOPIC_NAME)
        return FAULT(call, INVALID_TOPIC_EXCEPTION,
                "Topic name is invalid: the length of '%s' is longer than the max allowed length %d", topic,
                MAX_TOPIC_NAME);
    if (topic_name_why_bad(topic))
        return FAULT(call, INVALID_TOPIC_EXCEPTION,
                "Topic name is invalid: '%s' contains one or more characters other than ASCII alphanumerics, '.', '_' "
                "and '-'",
                topic);
    return NO_FAULT;
}

struct fault fault_of_config(const struct call *call, const char *key, const char *value)
{
    const struct config_def *def = config_def_find(&config_table_topic, key);
    g_autofree char *why = NULL;
    if (!value)
        return FAULT(call, INVALID_CONFIG, "Null value not supported for topic configs: %s", key);
    if (!def)
        return FAULT(call, INVALID_CONFIG, "Unknown topic config name: %s", key);
    if (config_value_parse(def, value, NULL, &why) < 0)
        return FAULT(call, INVALID_CONFIG, "%s", why);
    return NO_FAULT;
}

static int compare_ids(const void *pa, const void *pb)
{
    int32_t a = *(const int32_t *)pa, b = *(const int32_t *)pb;
    return (a > b) - (a < b);
}

static bool has_duplicate(const struct broker_ids *ids)
{
    g_autofree int32_t *sorted = g_new(int32_t, ids->n + 1);
    memcpy(sorted, ids->id, ids->n * sizeof *sorted);
    qsort(sorted, ids->n, sizeof *sorted, compare_ids);
    for (uint32_t i = 1; i < ids->n; i++)
        if (sorted[i] == sorted[i - 1])
            return true;
    return false;
}

struct fault fault_of_assignment(const struct call *call, const struct topic_assignment *a)
{
    for (guint i = 0; i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        if (p->replicas->n != g_array_index(a->partitions, struct partition_assignment, 0).replicas->n)
            return FAULT(call, INVALID_REPLICA_ASSIGNMENT, "All partitions should have the same number of replicas");
        if (has_duplicate(p->replicas))
            return FAULT(
                    call, INVALID_REPLICA_ASSIGNMENT, "Duplicate replica assignment found: partition %d", p->partition);
    }
    for (guint i = 0; i < a->partitions->len; i++)
        if (g_array_index(a->partitions, struct partition_assignment, i).partition != (int32_t)i)
            return FAULT(
                    call, INVALID_REPLICA_ASSIGNMENT, "partitions should be a consecutive 0-based integer sequence");
    return NO_FAULT;
}

bool topic_has_leaders(const struct broker_metadata *m, const char *topic, int32_t n)
{
    const struct topic_metadata *t = broker_metadata_find(m, topic);
    int32_t with_leader = 0;
    for (guint i = 0; t && i < t->partitions->len; i++)
        with_leader += ((const struct partition_state *)g_ptr_array_index(t->partitions, i))->leader >= 0;
    return with_leader >= n;
}

/* ---- placement ---- */

static struct placement *new_placement(const struct call *call, const struct broker_metadata *m)
{
    g_autofree struct placement_broker *brokers = g_new0(struct placement_broker, m->brokers->len);
    for (guint i = 0; i < m->brokers->len; i++) {
        g_autofree char *rack = NULL;
        brokers[i].id = g_array_index(m->brokers, int32_t, i);
        addresses_port(call->server, brokers[i].id, connection_listener(call->connection), &rack);
        brokers[i].rack = call_text(call, rack);
    }
    int32_t rackless;
    return placement_new(brokers, m->brokers->len, &rackless);
}

struct fault place_partitions(
        const struct call *call, const struct broker_metadata *m, struct topic_assignment *a, int32_t n, int32_t factor)
{
    if (n <= 0)
        return FAULT(call, INVALID_PARTITIONS, "Number of partitions must be larger than 0.");
    if (n > MAX_PARTITIONS)
        return FAULT(call, INVALID_PARTITIONS, "A topic has at most %d partitions here.", MAX_PARTITIONS);
    if (factor <= 0)
        return FAULT(call, INVALID_REPLICATION_FACTOR, "Replication factor must be larger than 0.");
    if ((guint)factor > m->brokers->len)
        return FAULT(call, INVALID_REPLICATION_FACTOR, "Replication factor: %d larger than available brokers: %u.",
                factor, m->brokers->len);
    struct placement *p = new_placement(call, m);
    if (!p)
        return FAULT(
                call, UNKNOWN_SERVER_ERROR, "Not all brokers have rack information for replica rack aware assignment.");
    int32_t first = (int32_t)a->partitions->len;
    const struct partition_assignment *zero = topic_assignment_find(a, 0);
    bool added = zero && zero->replicas->n > 0;
    uint32_t start = added ? placement_start_for_added(p, zero->replicas->id[0])
                           : (uint32_t)g_random_int_range(0, (gint32)m->brokers->len),
             shift = added ? start : (uint32_t)g_random_int_range(0, (gint32)m->brokers->len);
    g_autofree int32_t *ids = g_new(int32_t, (size_t)factor);
    for (int32_t i = first; i < n; i++) {
        placement_replicas(p, start, shift, first, i, (size_t)factor, ids);
        topic_assignment_add(a, i, broker_ids_new(ids, (size_t)factor), NULL, NULL);
    }
    placement_free(p);
    return NO_FAULT;
}
