/* The topics of a live cluster, from Metadata. */
#include <errno.h>
#include "controller/state/live.h"

static Request *request_topics(struct query *q, const topic_names *names)
{
    Request *r = metadata_request();
    if (names) {
        WIRE_FOREACH (name, *names)
            metadata_add_topic(r, q->tree, *name);
    } else {
        ((struct MetadataRequest *)r->body)->Topics.n = -1;
        r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
    }
    return r;
}

static void set_partition(struct query *q, struct partition_info *p, const struct MetadataResponsePartition *told)
{
    p->leader = MAX(told->LeaderId, -1);
    p->leader_epoch = told->LeaderEpoch;
    p->replicas.n = 0;
    WIRE_FOREACH (id, told->ReplicaNodes)
        add_replica(q, p, *id);
    WIRE_FOREACH (id, told->IsrNodes)
        if (partition_replica(p, *id))
            partition_replica(p, *id)->in_sync = true;
}

static void set_topic(struct query *q, struct topic_info *t, const Request *r, const struct MetadataResponseTopic *told)
{
    struct failure earlier = query_take_failure(q);
    query_check(q, r, told->ErrorCode, "topic", told->Name);
    *t = (struct topic_info){.name = told->Name,
            .unknown = query_take_failure(q),
            .gone = told->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION};
    query_fail_with(q, earlier);
    WIRE_FOREACH (p, told->Partitions)
        set_partition(q, add_partition(q, t, p->PartitionIndex), p);
}

bool live_topics(struct query *q, struct inventory *v, const topic_names *names)
{
    Request *r = request_topics(q, names);
    const struct MetadataResponse *m = query_ask_any(q, r, -1);
    if (m && !names && m->Brokers.n == 0) { /* in ZooKeeper mode, until the controller has told it anything */
        query_fail(q, EBUSY, "broker %d has just started and knows no topics yet; try again", r->broker);
        r = request_topics(q, NULL);
        m = query_ask_any(q, r, q->responder);
        if (!m || m->Brokers.n == 0)
            return false;
        query_take_failure(q);
    }
    if (!m)
        return false;
    q->metadata = m;
    *v = (struct inventory){.whole = !names, .informant = r->broker};
    WIRE_FOREACH (t, m->Topics)
        if (t->Name)
            set_topic(q, wire_add(q->memory, v->topics), r, t);
    inventory_sort(v);
    for (int32_t k = 0; names && k < names->n; k++) {
        if (!inventory_topic(v, names->items[k])) {
            query_fail(q, EPROTO, "broker %d did not describe topic %s", r->broker, names->items[k]);
            return false;
        }
    }
    return true;
}

static int32_t count_in_sync(const struct partition_info *p)
{
    int32_t n = 0;
    WIRE_FOREACH (r, p->replicas)
        n += r->in_sync;
    return n;
}

static void merge_topic(struct query *q, struct topic_info *t, const struct MetadataResponseTopic *told)
{
    const struct topic_info before = *t; /* sorted; new partitions go behind */
    WIRE_FOREACH (other, told->Partitions) {
        const struct partition_info *p = topic_partition_info(&before, other->PartitionIndex);
        if (!p)
            set_partition(q, add_partition(q, t, other->PartitionIndex), other);
        else if (other->LeaderEpoch > p->leader_epoch ||
                 (other->LeaderEpoch == p->leader_epoch && other->IsrNodes.n < count_in_sync(p)))
            set_partition(q, &t->partitions.items[p - before.partitions.items], other);
    }
}

void live_second_opinion(struct query *q, struct inventory *v)
{
    struct failure earlier = query_take_failure(q);
    Request *r = request_topics(q, NULL);
    const struct MetadataResponse *m = query_ask_any(q, r, v->informant);
    q->failure = earlier; /* there may be no second broker */
    if (!m)
        return;
    const struct inventory before = *v;
    WIRE_FOREACH (told, m->Topics) {
        const struct topic_info *t = inventory_topic(&before, told->Name);
        if (t)
            merge_topic(q, &v->topics.items[t - before.topics.items], told);
        else if (told->Name)
            set_topic(q, wire_add(q->memory, v->topics), r, told);
    }
    inventory_sort(v);
}

void live_add_topics(struct query *q, struct inventory *v, int32_t broker, const topic_names *names)
{
    Request *r = query_send(q, broker, request_topics(q, names));
    const struct MetadataResponse *m = request_wait(r);
    if (m) {
        WIRE_FOREACH (t, m->Topics)
            if (t->Name && t->ErrorCode != KERR_UNKNOWN_TOPIC_OR_PARTITION &&
                    t->ErrorCode != KERR_INVALID_TOPIC_EXCEPTION)
                set_topic(q, wire_add(q->memory, v->topics), r, t);
    } else {
        WIRE_FOREACH (name, *names)
            *wire_add(q->memory, v->topics) = (struct topic_info){.name = *name,
                    .unknown = {r->err, query_format(q, "broker %d did not describe %s: %s", broker, *name, r->why)}};
    }
    inventory_sort(v);
}

bool live_hides_topics(struct query *q)
{
    const struct MetadataResponse *m = query_ask_any(q, access_probe_request(q->tree), -1);
    return !m || access_probe_refused(m);
}

/* Log dirs show every topic, whatever the ACLs, but only those of brokers that tell them. */
void live_check_complete(struct query *q, const struct inventory *v)
{
    bool searched = true;
    WIRE_FOREACH (t, v->topics)
        query_fail_with(q, t->unknown);
    WIRE_FOREACH (b, v->brokers)
        searched &= b->no_logs.err == 0 && b->has_logs;
    if (q->failure.err == 0 && !searched && live_hides_topics(q))
        query_fail(q, EACCES, "topics may be hidden: this user needs the Describe permission on all topics");
}
