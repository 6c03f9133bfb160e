/* ElectLeaders (KafkaApis.handleElectLeaders): what a write to admin/preferred_replica_election does, or an unclean
 * election, which nothing in the tree can ask for. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"
#include "controller/server/waiting.h"

typedef struct ElectLeadersResponse_PartitionResult partition_result;

static bool is_preferred(const struct call *call)
{
    const struct ElectLeadersRequest *q = call->request;
    return q->ElectionType == 0;
}

static bool is_led_as_wished(const struct call *call, const struct partition_state *s)
{
    if (!s || !is_preferred(call))
        return s && broker_is_alive(call->metadata, s->leader);
    return s->replicas->n > 0 && s->leader == s->replicas->id[0];
}

static const char *describe_failure(const struct call *call, const char *topic, int32_t partition)
{
    return call_format(call, "Failed to elect leader for partition %s-%d under strategy %s", topic, partition,
            is_preferred(call) ? "PreferredReplicaPartitionLeaderElectionStrategy"
                               : "OfflinePartitionLeaderElectionStrategy(true)");
}

/* Brokers have forgotten such a topic, but the controller has not. */
static bool is_being_deleted(const struct call *call, const char *topic, int32_t partition)
{
    struct mirror *mirror = call->server->config.mirror;
    return !topic_name_why_bad(topic) && lookup_topic_is_marked(mirror, topic) &&
           mirror_exists(mirror, call_format(call, "/brokers/topics/%s/partitions/%d", topic, partition));
}

/* What stands against an election; KERR_NONE: it is held. */
static enum kafka_error find_refusal(
        const struct call *call, const char *topic, int32_t partition, const char **ret_message)
{
    const struct ElectLeadersResponse *r = call->response;
    const struct partition_state *s = broker_metadata_partition(call->metadata, topic, partition);
    if (r->ErrorCode != KERR_NONE)
        return r->ErrorCode;
    if (!call_is_for_controller(call))
        return KERR_NOT_CONTROLLER;
    if (is_being_deleted(call, topic, partition)) {
        *ret_message = "The topic is being deleted";
        return KERR_INVALID_TOPIC_EXCEPTION;
    }
    if (!s) {
        *ret_message = "The partition does not exist.";
        return KERR_UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (is_led_as_wished(call, s)) {
        *ret_message = "Leader election not needed for topic partition.";
        return KERR_ELECTION_NOT_NEEDED;
    }
    if (!is_preferred(call) ||
            (broker_ids_contain(s->isr, s->replicas->id[0]) && broker_is_alive(call->metadata, s->replicas->id[0])))
        return KERR_NONE;
    *ret_message = describe_failure(call, s->topic->name, s->partition);
    return KERR_PREFERRED_LEADER_NOT_AVAILABLE;
}

/* ---- results ---- */

static partition_result *add_result(const struct call *call, const char *topic, int32_t partition)
{
    struct ElectLeadersResponse *r = call->response;
    struct ElectLeadersResponse_ReplicaElectionResult *t =
            r->ReplicaElectionResults.n > 0 ? &r->ReplicaElectionResults.items[r->ReplicaElectionResults.n - 1] : NULL;
    if (!t || strcmp(t->Topic, topic) != 0) {
        t = wire_add(call->memory, r->ReplicaElectionResults);
        t->Topic = call_text(call, topic);
    }
    partition_result *p = wire_add(call->memory, t->PartitionResult);
    p->PartitionId = partition;
    return p;
}

static void answer_partition(struct call *call, const char *topic, int32_t partition, bool only_needed)
{
    const char *message = NULL;
    enum kafka_error error = gate_topic(call, 0, topic);
    if (error == KERR_NONE)
        error = find_refusal(call, topic, partition, &message);
    if (only_needed && error == KERR_ELECTION_NOT_NEEDED)
        return;
    partition_result *p = add_result(call, topic, partition);
    p->ErrorCode = (int16_t)error;
    p->ErrorMessage = message;
}

/* Calls `visit` for each partition that an election is held for, until it returns false. */
static bool each_elected(
        const struct call *call, bool (*visit)(void *arg, const char *topic, partition_result *p), void *arg)
{
    const struct ElectLeadersResponse *r = call->response;
    for (int32_t i = 0; i < r->ReplicaElectionResults.n; i++) {
        const struct ElectLeadersResponse_ReplicaElectionResult *t = &r->ReplicaElectionResults.items[i];
        for (int32_t k = 0; k < t->PartitionResult.n; k++)
            if (t->PartitionResult.items[k].ErrorCode == KERR_NONE &&
                    !visit(arg, t->Topic, &t->PartitionResult.items[k]))
                return false;
    }
    return true;
}

/* ---- the election ---- */

static bool has_elected(void *arg, const char *topic, partition_result *p)
{
    const struct call *call = arg;
    return is_led_as_wished(call, broker_metadata_partition(call->metadata, topic, p->PartitionId));
}

static bool all_elected(const struct call *call)
{
    return each_elected(call, has_elected, (void *)call);
}

static bool set_late(void *arg, const char *topic, partition_result *p)
{
    const struct call *call = arg;
    if (!call->metadata || !has_elected(arg, topic, p))
        p->ErrorCode = KERR_REQUEST_TIMED_OUT;
    return true;
}

static void answer(struct call *call)
{
    each_elected(call, set_late, call);
    call_answer(call);
}

/* ---- preferred ---- */

static bool add_entry(void *entries, const char *topic, partition_result *p)
{
    struct reassignment_entry e = {.topic = g_strdup(topic), .partition = p->PartitionId};
    g_array_append_val((GArray *)entries, e);
    return true;
}

static void plan(const struct admin *admin, void *call, struct plan *ret)
{
    g_autoptr(GArray) entries = reassignment_list_new();
    each_elected(call, add_entry, entries);
    admin_elect_preferred_leaders(admin, entries, ret);
}

static void wait_for_leaders(struct call *call)
{
    const struct ElectLeadersRequest *q = call->request;
    wait_for_metadata(call, q->TimeoutMs, all_elected, answer);
}

static void refuse(struct call *call)
{
    struct ElectLeadersResponse *r = call->response;
    r->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
    call_answer(call);
}

static void asked_for(struct call *call, void *about, int err, const char *why)
{
    if (err == 0)
        wait_for_leaders(call);
    else
        refuse(call);
}

/* ---- unclean ---- */

/* The controller has tried. Where the tree has no leader now, there was nobody to elect. */
static bool set_failed(void *arg, const char *topic, partition_result *p)
{
    const struct call *call = arg;
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, p->PartitionId);
    struct bytes *data = NULL;
    struct leader_and_isr l;
    bool read =
            mirror_get(call->server->config.mirror, path, &data, NULL) == ZOK && leader_and_isr_decode(data, &l, NULL);
    if (!read || !broker_is_alive(call->metadata, l.leader)) {
        p->ErrorCode = KERR_ELIGIBLE_LEADERS_NOT_AVAILABLE;
        p->ErrorMessage = describe_failure(call, topic, p->PartitionId);
    }
    if (read)
        leader_and_isr_clear(&l);
    bytes_unref(data);
    return true;
}

struct unclean_election {
    struct call *call;
    gen_t gen;
};

static void tried(void *arg)
{
    const struct unclean_election *e = arg;
    struct server *s = e->call->server;
    settle_release(s->config.settle, e->gen);
    each_elected(e->call, set_failed, e->call);
    wait_for_leaders(e->call);
}

/* Controller thread. */
static void post_tried(void *arg)
{
    const struct unclean_election *e = arg;
    network_post(e->call->server->network, tried, arg);
}

static bool add_name(void *names, const char *topic, partition_result *p)
{
    g_hash_table_add(names, g_strdup_printf("%s/%d", topic, p->PartitionId));
    return true;
}

static void elect_unclean(struct call *call)
{
    const struct server *s = call->server;
    if (s->config.refusal) {
        refuse(call);
        return;
    }
    struct unclean_election *e = arena_alloc(call->memory, sizeof *e);
    GHashTable *names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    *e = (struct unclean_election){call, call_hold(call)};
    each_elected(call, add_name, names);
    s->controller.elect_unclean(s->controller.ctx, names, e->gen, post_tried, e);
}

/* ---- the whole ---- */

static bool stop_at_first(void *arg, const char *topic, partition_result *p)
{
    return false;
}

static void elect_leaders(struct call *call)
{
    const struct ElectLeadersRequest *q = call->request;
    if (!call->metadata) {
        call_drop(call);
        return;
    }
    for (guint i = 0; q->TopicPartitions.n < 0 && i < call->metadata->topics->len; i++) {
        const struct topic_metadata *t = &g_array_index(call->metadata->topics, struct topic_metadata, i);
        for (guint k = 0; k < t->partitions->len; k++)
            answer_partition(call, t->topic->name,
                    ((struct partition_state *)g_ptr_array_index(t->partitions, k))->partition,
                    /* only_needed= */ true);
    }
    for (int32_t i = 0; i < q->TopicPartitions.n; i++)
        for (int32_t k = 0; k < q->TopicPartitions.items[i].Partitions.n; k++)
            answer_partition(
                    call, q->TopicPartitions.items[i].Topic, q->TopicPartitions.items[i].Partitions.items[k], false);
    if (each_elected(call, stop_at_first, NULL)) {
        call_answer(call);
        return;
    }
    const struct ElectLeadersResponse *r = call->response;
    for (int32_t i = 0; i < r->ReplicaElectionResults.n; i++)
        call_add_topic(call, r->ReplicaElectionResults.items[i].Topic);
    if (!is_preferred(call)) {
        elect_unclean(call);
        return;
    }
    operation_run(call, call, plan, /* validate_only= */ false, asked_for);
}

void handle_elect_leaders(struct call *call)
{
    const struct ElectLeadersRequest *q = call->request;
    struct ElectLeadersResponse *r = call->response;
    if (q->ElectionType < 0 || q->ElectionType > 1)
        r->ErrorCode = KERR_UNKNOWN_SERVER_ERROR;
    for (int32_t i = 0; i < q->TopicPartitions.n; i++)
        call_add_topic(call, q->TopicPartitions.items[i].Topic);
    call_metadata(
            call, q->TopicPartitions.n < 0 && r->ErrorCode == KERR_NONE && call->error == KERR_NONE, elect_leaders);
}
