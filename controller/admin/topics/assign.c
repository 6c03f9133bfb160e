/* Chooses the replicas of new partitions, or checks the user's choice. */
#include <errno.h>
#include "controller/admin/topics/topics.h"
#include "controller/admin/write.h"
#include "controller/remote/client/messages.h"
#include "controller/kafka/json.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/plans/placement.h"
#include "controller/admin/plans/usable_brokers.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

int admin_default_replication_factor(const struct admin *a, int64_t *ret, char **ret_why)
{
    static const char key[] = "default.replication.factor";
    g_autofree char *value = NULL, *why = NULL;
    if (!a->decisions.asks_brokers) {
        *ret = a->brokers.default_int(a->brokers.ctx, key, 1);
        return 0;
    }
    int err = settings_of_cluster(a->write->query, key, &value, &why);
    if (err == ETIMEDOUT)
        return explain(EAGAIN, ret_why, "%s is not known yet (%s); try again", key, why);
    if (err != 0)
        return explain(err, ret_why, "cannot read %s (%s)", key, why);
    *ret = g_ascii_strtoll(value, NULL, 10);
    return 0;
}

enum kafka_error admin_assign_replicas(const struct admin *a, struct broker_choice *choice,
        struct topic_assignment *topic, int32_t n, int32_t factor, char **ret_why)
{
    const GArray *brokers = usable_brokers_cached(choice, a->mirror, factor);
    if (n <= 0)
        return explain(KERR_INVALID_PARTITIONS, ret_why, "Number of partitions must be larger than 0.");
    if (n > MAX_TOPIC_PARTITIONS)
        return explain(
                KERR_INVALID_PARTITIONS, ret_why, "A topic has at most %d partitions here.", MAX_TOPIC_PARTITIONS);
    if (factor <= 0)
        return explain(KERR_INVALID_REPLICATION_FACTOR, ret_why, "Replication factor must be larger than 0.");
    if ((guint)factor > brokers->len)
        return explain(KERR_INVALID_REPLICATION_FACTOR, ret_why,
                "Replication factor: %d larger than available brokers: %u.", factor, brokers->len);
    int32_t rackless, first = (int32_t)topic->partitions->len;
    struct placement *p = placement_new((struct placement_broker *)brokers->data, brokers->len, &rackless);
    if (!p)
        return explain(KERR_UNKNOWN_SERVER_ERROR, ret_why,
                "Not all brokers have rack information for replica rack aware assignment.");
    const struct partition_assignment *zero = topic_assignment_find(topic, 0);
    bool added = zero && zero->replicas->n > 0;
    uint32_t start =
            added ? placement_start_for_added(p, zero->replicas->id[0]) : a->random(a->random_ctx) % brokers->len;
    uint32_t shift = added ? start : a->random(a->random_ctx) % brokers->len;
    g_autofree int32_t *ids = g_new(int32_t, (size_t)factor);
    for (int32_t i = first; i < n; i++) {
        placement_replicas(p, start, shift, first, i, (size_t)factor, ids);
        topic_assignment_add(topic, i, broker_ids_new(ids, (size_t)factor), NULL, NULL);
    }
    placement_free(p);
    return KERR_NONE;
}

static const struct partition_assignment *find_leaderless(const struct topic_assignment *t, const GArray *brokers)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, i);
        bool has_broker = false;
        for (guint k = 0; k < brokers->len && !has_broker; k++)
            has_broker = broker_ids_contain(p->replicas, g_array_index(brokers, int32_t, k));
        if (!has_broker)
            return p;
    }
    return NULL;
}

/* Adds the brokers that the controller lists. In ZooKeeper mode, the broker that the tree was just read from may not
 * know all of them yet. */
static void add_brokers_of_controller(const struct admin *a, GArray *brokers)
{
    enum { TIMEOUT_MS = 2000 };
    int32_t controller = lookup_controller(a->mirror);
    if (admin_is_kraft(a) || controller < 0)
        return;
    g_autoptr(Request) r = metadata_request();
    query_send_now(a->write->query, controller, r, TIMEOUT_MS);
    const struct MetadataResponse *m = request_await_response(r);
    if (!m)
        return;
    g_autoptr(BrokerIds) known = broker_ids_new((const int32_t *)brokers->data, brokers->len);
    WIRE_FOREACH (b, m->Brokers)
        if (!broker_ids_contain(known, b->NodeId))
            g_array_append_val(brokers, b->NodeId);
}

char *topic_why_leaderless(const struct admin *a, const struct create_topic *op)
{
    g_autoptr(TopicAssignment) t = NULL;
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    if (!topic_assignment_decode(op->assignment, &t, NULL) || !find_leaderless(t, brokers))
        return NULL;
    add_brokers_of_controller(a, brokers);
    const struct partition_assignment *p = find_leaderless(t, brokers);
    if (!p)
        return NULL;
    g_autoptr(BrokerIds) running = broker_ids_new((const int32_t *)brokers->data, brokers->len);
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    g_autoptr(GString) wanted = g_string_new(NULL), present = g_string_new(NULL);
    json_append_ids(wanted, p->replicas);
    json_append_ids(present, running);
    g_autofree char *word = name_shell_word(op->name);
    return g_strdup_printf("partition %d would have no leader, because none of its brokers %s is registered and "
                           "running. Start one, or assign the running brokers %s, or let the cluster choose: "
                           "echo '{\"partitions\":%u,\"replication_factor\":%u}' > brokers/topics/%s%s",
            p->partition, wanted->str, present->str, t->partitions->len, MAX(MIN(target->n, running->n), 1), word,
            lookup_topic_exists(a->mirror, op->name) ? "/.data" : "");
}
