/* `.state/metrics`: Kafka's metrics under the names that its Prometheus exporters give them, lower case and without
 * marks: kafka.controller:type=KafkaController,name=OfflinePartitionsCount and so on. Gauges are counted when somebody
 * asks. */
#include "controller/core/nodes.h"
#include "controller/core/state_answers.h"
#include "controller/core/state_machines.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/partition_faults.h"

/* A gauge that depends on an unreadable node is left out: 0 would look healthy. */
#define UNKNOWN UINT64_MAX

struct counts {
    uint64_t topics, partitions, offline_partitions, under_replicated, imbalance;
    uint64_t topics_to_delete, topics_ineligible, replicas_to_delete, replicas_ineligible, reassigning;
};

static void count_partition(const struct controller *c, const struct partition *p, bool live, struct counts *n)
{
    n->reassigning += p->reassigning;
    if (p->topic->deletion) {
        return;
    }
    n->offline_partitions += p->status == PARTITION_OFFLINE;
    g_autoptr(BrokerIds) in_sync = partition_in_sync(c, p, live);
    const struct replica_counts counts = {
            .in_sync = (int32_t)in_sync->n, .replication_factor = (int32_t)(p->replicas->n - p->adding->n)};
    n->under_replicated += p->has_leadership && (faults_of(counts) & FAULT_UNDER_REPLICATED);
}

static void count_deletion(const struct topic *t, struct counts *n)
{
    for (int s = REPLICA_NEW; s < REPLICA_STATES; s++) {
        n->replicas_to_delete += s == REPLICA_DELETION_SUCCESSFUL ? 0 : t->n_replicas[s];
    }
    n->replicas_ineligible += t->n_replicas[REPLICA_DELETION_INELIGIBLE];
}

/* A directory without partitions is no topic. One that cannot be read may have some. */
static uint64_t count_topics(struct controller *c)
{
    GHashTableIter it;
    gpointer value;
    uint64_t n = 0;
    g_hash_table_iter_init(&it, c->ctx.topics);
    while (g_hash_table_iter_next(&it, NULL, &value)) {
        const struct topic *t = value;
        g_autofree char *path = t->partitions->len == 0 ? topic_path(t->ref->name) : NULL;
        n += t->partitions->len > 0 || node_is_denied(c, path);
    }
    return n;
}

static void count_all(const struct controller *c, bool live, struct counts *n, GHashTable *balances)
{
    GHashTableIter it;
    gpointer value;
    n->partitions = c->ctx.n_partitions;
    struct partition_iter partitions = partition_iter(&c->ctx);
    for (const struct partition *p; (p = partition_iter_next(&partitions));) {
        count_partition(c, p, live, n);
    }
    g_hash_table_iter_init(&it, balances);
    while (g_hash_table_iter_next(&it, NULL, &value)) {
        n->imbalance += ((const struct leader_balance *)value)->elsewhere;
    }
    g_hash_table_iter_init(&it, c->ctx.deletions);
    while (g_hash_table_iter_next(&it, NULL, &value)) {
        const struct deletion *d = value;
        const struct topic *t = context_topic(&c->ctx, d->name);
        n->topics_to_delete++;
        n->topics_ineligible += d->ineligible;
        if (t) {
            count_deletion(t, n);
        }
    }
}

static void append_head(GString *out, const char *name, const char *type, const char *help)
{
    g_string_append_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void append_one(GString *out, const char *name, const char *type, const char *help, uint64_t value)
{
    append_head(out, name, type, help);
    g_string_append_printf(out, "%s %" PRIu64 "\n", name, value);
}

#define KAFKA_CONTROLLER "kafka_controller_kafkacontroller_"

static void append_gauges(GString *out, const struct counts *n)
{
    const struct {
        const char *name, *help;
        uint64_t value;
    } gauges[] = {
            {KAFKA_CONTROLLER "globaltopiccount", "Topics.", n->topics},
            {KAFKA_CONTROLLER "globalpartitioncount", "Partitions.", n->partitions},
            {KAFKA_CONTROLLER "offlinepartitionscount",
                    "Partitions in state OfflinePartition; one that never had a leader is a NewPartition.",
                    n->offline_partitions},
            {KAFKA_CONTROLLER "preferredreplicaimbalancecount", "Partitions not led by their preferred replica.",
                    n->imbalance},
            {KAFKA_CONTROLLER "topicstodeletecount", "Topics queued for deletion.", n->topics_to_delete},
            {KAFKA_CONTROLLER "topicsineligibletodeletecount", "Topics whose deletion is held up.",
                    n->topics_ineligible},
            {KAFKA_CONTROLLER "replicastodeletecount", "Replicas that are still to be deleted.", n->replicas_to_delete},
            {KAFKA_CONTROLLER "replicasineligibletodeletecount", "Replicas whose deletion is held up.",
                    n->replicas_ineligible},
            {KAFKA_CONTROLLER "reassigningpartitionscount", "Partitions that are being reassigned.", n->reassigning},
            {"kafka_server_replicamanager_underreplicatedpartitions",
                    "Partitions with fewer replicas in sync than assigned.", n->under_replicated},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(gauges); i++) {
        if (gauges[i].value != UNKNOWN) {
            append_one(out, gauges[i].name, "gauge", gauges[i].help, gauges[i].value);
        }
    }
}

static void append_imbalance(GString *out, GHashTable *balances)
{
    const char *name = KAFKA_CONTROLLER "leaderimbalance_ratio";
    g_autoptr(GArray) ids = ids_sorted_keys(balances);
    if (ids->len == 0) {
        return;
    }
    append_head(out, name, "gauge", "Of the partitions that prefer this broker, the share that is led elsewhere.");
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        const struct leader_balance *b = g_hash_table_lookup(balances, GINT_TO_POINTER(id));
        g_string_append_printf(out, "%s{broker=\"%d\"} %.6g\n", name, id, (double)b->elsewhere / (double)b->total);
    }
}

static void append_summary(GString *out, const struct controller *c, const char *name, const char *help, bool queue)
{
    append_head(out, name, "summary", help);
    for (int k = 0; k < EVENT_TYPES; k++) {
        uint64_t events = c->metrics.kind[k].events;
        int64_t us = queue ? c->metrics.kind[k].queue_us : c->metrics.kind[k].processing_us;
        if (events) {
            const char *kind = controller_event_name(k);
            g_string_append_printf(out, "%s_sum{kind=\"%s\"} %.6f\n", name, kind, (double)us / 1e6);
            g_string_append_printf(out, "%s_count{kind=\"%s\"} %" PRIu64 "\n", name, kind, events);
        }
    }
}

void metrics_append(struct controller *c, const struct view_request *r, GString *out)
{
    g_autoptr(GHashTable) balances = leader_balances(c);
    struct counts n = {.topics = count_topics(c)};
    count_all(c, r->kind.remote_brokers, &n, balances);
    g_autoptr(GHashTable) unrecorded = find_unrecorded_moves(c);
    n.reassigning += g_hash_table_size(unrecorded);
    if (partitions_read_error(c) != 0) {
        n.partitions = n.offline_partitions = n.under_replicated = n.imbalance = n.reassigning = UNKNOWN;
        g_hash_table_remove_all(balances);
    } else if (moves_read_error(c) != 0) {
        n.reassigning = UNKNOWN;
    }
    if (node_is_denied(c, "/brokers/topics")) {
        n.topics = UNKNOWN;
    }
    if (r->hides_deletions || node_is_denied(c, "/admin/delete_topics")) {
        n.topics_to_delete = n.topics_ineligible = n.replicas_to_delete = n.replicas_ineligible = UNKNOWN;
    }
    if (r->hides_isr) {
        n.under_replicated = UNKNOWN;
    }
    if (r->partial) { /* a count of the known faults keeps an alert firing, but a 0 would look healthy */
        n.offline_partitions = n.offline_partitions ?: UNKNOWN;
        n.under_replicated = n.under_replicated ?: UNKNOWN;
    }
    append_gauges(out, &n);
    append_imbalance(out, balances);
    if (!r->kind.hosted_brokers) { /* Another controller's figures are unknown. */
        return;
    }
    append_one(out, KAFKA_CONTROLLER "activecontrollercount", "gauge", "Active controllers in this daemon.", c->active);
    append_one(out, "kafka_controller_controllerstats_leaderelections_total", "counter",
            "Leader elections that succeeded.", c->metrics.leader_elections);
    append_one(out, "kafka_controller_controllerstats_uncleanleaderelections_total", "counter",
            "Leader elections outside the in-sync set.", c->metrics.unclean_leader_elections);
    append_summary(out, c, "kafka_controller_controllereventmanager_eventqueuetime_seconds",
            "Time that events waited in the queue, by kind.", true);
    append_summary(
            out, c, "kafka_controller_controllerstats_processingtime_seconds", "Time spent on events, by kind.", false);
}
