/* The topics of a live cluster, from Metadata. */
#include <errno.h>
#include "controller/admin/readers/live.h"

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

/* Treats a broker that the response does not list as neither leader nor in sync. Kafka does that by itself. Redpanda
 * keeps a dead broker as leader and in the ISR, so only the list of brokers shows the fault. */
static void discount_unlisted(struct partition_info *p, const struct MetadataResponse *m)
{
    if (p->leader < 0)
        return;
    if (!metadata_find_broker(m, p->leader))
        p->leader = -1;
    WIRE_FOREACH (r, p->replicas)
        r->in_sync = r->in_sync && metadata_find_broker(m, r->broker);
}

static void set_partition(struct query *q, struct partition_info *p, const struct MetadataResponse *m,
        const struct MetadataResponsePartition *told)
{
    /* With this error, Redpanda still names a leader, which is only a guess. */
    p->leader = told->ErrorCode == KERR_LEADER_NOT_AVAILABLE ? -1 : MAX(told->LeaderId, -1);
    p->leader_epoch = told->LeaderEpoch;
    p->isr.items = told->IsrNodes.items;
    p->isr.n = told->IsrNodes.n;
    p->replicas.n = 0;
    WIRE_FOREACH (id, told->ReplicaNodes)
        add_replica(q, p, *id);
    WIRE_FOREACH (id, told->IsrNodes)
        if (partition_replica(p, *id))
            partition_replica(p, *id)->in_sync = true;
    discount_unlisted(p, m);
}

static void set_topic(struct query *q, struct topic_info *t, const Request *r, const struct MetadataResponseTopic *told)
{
    struct failure earlier = query_take_failure(q);
    if (told->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION && lookup_topic_is_bare(q->tree, told->Name))
        query_fail(q, EBUSY, "brokers/topics/%s is not a topic yet, because it has no partition", told->Name);
    query_check(q, r, told->ErrorCode, "topic", told->Name);
    if (told->Partitions.n <= 0) /* the topic would look empty */
        query_fail(q, EBUSY, "broker %d knows no partition of topic %s; try again", r->broker, told->Name);
    *t = (struct topic_info){.name = told->Name,
            .unknown = query_take_failure(q),
            .gone = told->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION};
    query_fail_with(q, earlier);
    WIRE_FOREACH (p, told->Partitions)
        set_partition(q, add_partition(q, t, p->PartitionIndex), r->response, p);
}

static bool ask_for_topics(struct query *q, struct inventory *v, const topic_names *names)
{
    Request *r = request_topics(q, names);
    const struct MetadataResponse *m = query_ask_any(q, r, -1);
    if (m && !names && m->Brokers.n == 0) { /* in ZooKeeper mode, a broker's state before its first UpdateMetadata */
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
    *v = (struct inventory){.whole = !names, .metadata_broker = r->broker};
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

static bool is_newer_or_worse(const struct partition_info *other, const struct partition_info *p)
{
    if (other->leader_epoch != p->leader_epoch)
        return other->leader_epoch > p->leader_epoch;
    return count_in_sync(other) < count_in_sync(p);
}

static void merge_topic(struct query *q, struct topic_info *t, const struct MetadataResponse *m,
        const struct MetadataResponseTopic *told)
{
    const struct topic_info before = *t; /* the sorted part, for searches; new partitions are appended */
    struct partition_info other = {0};
    WIRE_FOREACH (described, told->Partitions) {
        const struct partition_info *p = topic_partition_info(&before, described->PartitionIndex);
        set_partition(q, &other, m, described);
        if (!p)
            set_partition(q, add_partition(q, t, described->PartitionIndex), m, described);
        else if (is_newer_or_worse(&other, p))
            set_partition(q, &t->partitions.items[p - before.partitions.items], m, described);
    }
}

static void merge_response(struct query *q, struct inventory *v, const Request *r)
{
    const struct MetadataResponse *m = r->response;
    const struct inventory before = *v;
    bool by_name = ((const struct MetadataRequest *)r->body)->Topics.n >= 0;
    WIRE_FOREACH (told, m->Topics) {
        const struct topic_info *old = inventory_topic(&before, told->Name);
        struct topic_info *t = old ? &v->topics.items[old - before.topics.items] : NULL;
        if (!told->Name || (told->ErrorCode != KERR_NONE && (t || by_name)))
            continue;
        if (t && t->unknown.err == 0)
            merge_topic(q, t, m, told);
        else
            set_topic(q, t ? t : wire_add(q->memory, v->topics), r, told);
    }
    inventory_sort(v);
}

void live_second_opinion(struct query *q, struct inventory *v)
{
    struct failure earlier = query_take_failure(q);
    topic_names names = {0};
    WIRE_FOREACH (t, v->topics)
        *wire_add(q->memory, names) = t->name;
    Request *r = request_topics(q, v->whole ? NULL : &names);
    const struct MetadataResponse *m = query_ask_any(q, r, v->metadata_broker);
    q->failure = earlier; /* there may be no second broker */
    if (m)
        merge_response(q, v, r);
}

/* ---- a broker that lags, or has just started, omits topics and partitions without an error ---- */

/* Returns whether the tree has a partition of the topic that the inventory lacks. A partition without a state znode
 * does not count, because the controller has not told the brokers about it. */
static bool is_incomplete(const struct query *q, const struct inventory *v, const char *topic)
{
    const struct topic_info *t = inventory_topic(v, topic);
    int32_t first_missing = 0;
    while (t && first_missing < t->partitions.n && t->partitions.items[first_missing].id == first_missing)
        first_missing++;
    g_autofree char *state = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, first_missing);
    if ((t && t->unknown.err == EACCES) || !mirror_exists(q->tree, state) || lookup_topic_is_marked(q->tree, topic))
        return false;
    /* ZooKeeper can have a state that was left over from an earlier topic. */
    g_autoptr(TopicAssignment) assignment = topic_assignment_read(q->tree, topic, NULL);
    return assignment && topic_assignment_find(assignment, first_missing);
}

static topic_names find_incomplete(struct query *q, const struct inventory *v, const topic_names *asked)
{
    g_autoptr(GPtrArray) all = asked ? NULL : mirror_children(q->tree, "/brokers/topics");
    topic_names candidates = {0}, found = {0};
    if (asked)
        candidates = *asked;
    else if (all)
        candidates = (topic_names){.items = (const char **)all->pdata, .n = (int32_t)all->len};
    WIRE_FOREACH (name, candidates)
        if (is_incomplete(q, v, *name))
            *wire_add(q->memory, found) = query_format(q, "%s", *name);
    return found;
}

/* Asks for the topics again, and returns those that are still incomplete, without those that ACLs hide. */
static topic_names ask_again(struct query *q, struct inventory *v, const topic_names *names, int32_t except)
{
    struct failure earlier = query_take_failure(q);
    Request *r = request_topics(q, names);
    const struct MetadataResponse *m = query_ask_any(q, r, except);
    topic_names visible = {0};
    q->failure = earlier;
    if (!m || m->Topics.n < names->n)
        return *names;
    merge_response(q, v, r);
    WIRE_FOREACH (t, m->Topics)
        if (t->Name && t->ErrorCode != KERR_TOPIC_AUTHORIZATION_FAILED && t->ErrorCode != KERR_INVALID_TOPIC_EXCEPTION)
            *wire_add(q->memory, visible) = t->Name;
    return find_incomplete(q, v, &visible);
}

static void mark_unknown(struct query *q, struct inventory *v, const topic_names *names)
{
    const struct inventory before = *v;
    WIRE_FOREACH (name, *names) {
        const struct topic_info *old = inventory_topic(&before, *name);
        struct topic_info *t = old ? &v->topics.items[old - before.topics.items] : wire_add(q->memory, v->topics);
        t->name = *name;
        if (t->unknown.err == 0)
            t->unknown = (struct failure){
                    EBUSY, query_format(q, "the brokers do not know all partitions of topic %s yet; try again", *name)};
    }
    inventory_sort(v);
}

bool live_topics(struct query *q, struct inventory *v, const topic_names *names)
{
    if (!ask_for_topics(q, v, names))
        return false;
    topic_names incomplete = find_incomplete(q, v, names);
    if (incomplete.n > 0)
        incomplete = ask_again(q, v, &incomplete, v->metadata_broker);
    if (incomplete.n == 0)
        return true;
    query_pause(0);
    incomplete = ask_again(q, v, &incomplete, -1);
    /* Only ZooKeeper's tree is sure to be current. Any other may still have a topic that has been deleted. */
    if (q->kind.in_zookeeper)
        mark_unknown(q, v, &incomplete);
    return true;
}

void live_drop_unknown_topics(struct query *q, struct inventory *v, const topic_names *names)
{
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    g_autoptr(GHashTable) unknown = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (b, v->brokers)
        if (b->responds)
            g_ptr_array_add(requests, query_send(q, b->id, request_topics(q, names)));
    for (guint k = 0; k < requests->len; k++) {
        const struct MetadataResponse *m = request_wait(requests->pdata[k]);
        if (!m || m->Brokers.n <= 0)
            continue;
        WIRE_FOREACH (t, m->Topics)
            if (t->Name && t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION)
                g_hash_table_add(unknown, (char *)t->Name);
    }
    int32_t kept = 0;
    WIRE_FOREACH (t, v->topics)
        if (!g_hash_table_contains(unknown, t->name))
            v->topics.items[kept++] = *t;
    v->topics.n = kept;
}

/* ---- hidden topics ---- */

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
