#include "controller/readers/group_proof.h"

#include <errno.h>
#include <string.h>

#define DESCRIBE_OPERATION (1U << 8) /* AclOperation.DESCRIBE */

/* ---- probes ---- */

/* A group's partition is the absolute value of Java's String.hashCode(), modulo the number of partitions. That hash
 * reads a text as digits to the base 31. So ids that count in this base have consecutive hashes, and any N of them in a
 * row belong to N different partitions. The prefix keeps the hashes far from a change of sign. */
static group_ids make_probe_ids(struct query *q, int32_t partitions)
{
    enum { BASE = 31 };
    group_ids ids = {0};
    for (int32_t n = 0; n < partitions; n++)
        *wire_add(q->memory, ids) = query_format(
                q, "_kafkafs-probe-%c%c%c", 'A' + n / BASE / BASE % BASE, 'A' + n / BASE % BASE, 'A' + n % BASE);
    return ids;
}

static group_ids all_probe_ids(struct query *q, const struct group_proof *p)
{
    group_ids ids = {0};
    WIRE_FOREACH (id, p->probed)
        *wire_add(q->memory, ids) = *id;
    WIRE_FOREACH (id, p->lost)
        *wire_add(q->memory, ids) = *id;
    return ids;
}

static Request *send_probe(struct query *q, const group_ids *ids, int32_t broker)
{
    if (ids->n == 0)
        return NULL;
    Request *r = request_new(&DescribeGroupsRequest_message, 0);
    struct DescribeGroupsRequest *body = r->body;
    WIRE_FOREACH (id, *ids)
        *wire_add(r->memory, body->Groups) = *id;
    return query_send(q, broker, r);
}

/* What the probes have shown, as sets of group ids. */
struct probed {
    GHashTable *covered;           /* a broker was their loaded and current coordinator while it made its list */
    GHashTable *denied;            /* they cannot be asked about */
    const struct barrier *stalled; /* a loaded coordinator has not passed it; NULL: there is none */
};

/* Returns the set of the ids that the broker coordinates. */
static GHashTable *read_probe(struct query *q, Request *probe, GHashTable *denied)
{
    GHashTable *loaded = g_hash_table_new(g_str_hash, g_str_equal);
    if (!request_wait(probe) && probe->err == EOPNOTSUPP) {
        WIRE_FOREACH (id, ((struct DescribeGroupsRequest *)probe->body)->Groups)
            g_hash_table_add(denied, (char *)*id);
        return loaded;
    }
    const struct DescribeGroupsResponse *r = query_response(q, probe);
    if (!r)
        return loaded;
    WIRE_FOREACH (g, r->Groups) {
        if (g->ErrorCode == KERR_NONE || g->ErrorCode == KERR_GROUP_ID_NOT_FOUND)
            g_hash_table_add(loaded, (char *)g->GroupId);
        else if (g->ErrorCode == KERR_GROUP_AUTHORIZATION_FAILED || g->ErrorCode == KERR_INVALID_GROUP_ID)
            g_hash_table_add(denied, (char *)g->GroupId);
    }
    return loaded;
}

static void read_probes(struct query *q, const struct broker_listing *b, struct probed *ret)
{
    g_autoptr(GHashTable) before = read_probe(q, b->before, ret->denied), after = read_probe(q, b->after, ret->denied);
    g_autoptr(GHashTable) passed = barrier_passed(&b->barrier);
    /* After a broken connection, the list may come from a broker that has just started again. */
    bool same_connection = b->before->question.connection == b->after->question.connection;
    WIRE_FOREACH (id, ((struct DescribeGroupsRequest *)b->before->body)->Groups) {
        bool loaded = g_hash_table_contains(before, *id) && g_hash_table_contains(after, *id);
        if (loaded && !g_hash_table_contains(passed, *id))
            ret->stalled = &b->barrier;
        else if (loaded && same_connection)
            g_hash_table_add(ret->covered, (char *)*id);
    }
}

/* ---- the offsets topic ---- */

static const struct MetadataResponse *metadata_of(const struct group_proof *p, int32_t broker)
{
    WIRE_FOREACH (b, p->brokers)
        if (b->metadata->broker == broker)
            return request_wait(b->metadata);
    return NULL;
}

/* Returns -1 if the response names none. */
static int32_t leader_in(const struct MetadataResponse *r, int32_t partition)
{
    if (r && r->Topics.n == 1)
        WIRE_FOREACH (told, r->Topics.items->Partitions)
            if (told->PartitionIndex == partition)
                return told->LeaderId;
    return -1;
}

/* All brokers must agree, because one that was cut off still answers as the coordinator. */
static void check_leaders(struct query *q, const struct group_proof *p, const struct MetadataResponseTopic *t)
{
    const struct MetadataResponse *first = request_wait(p->brokers.items->metadata);
    if (t->Partitions.n <= 0)
        query_fail(q, EBUSY, "a broker knows no partition of " OFFSETS_TOPIC " yet; try again");
    WIRE_FOREACH (told, t->Partitions) {
        if (told->LeaderId < 0)
            query_fail(q, EIO, OFFSETS_TOPIC "-%d has no leader, so its groups are unknown", told->PartitionIndex);
        else if (!metadata_of(p, told->LeaderId) || leader_in(first, told->PartitionIndex) != told->LeaderId)
            query_fail(q, EBUSY, "the leader of " OFFSETS_TOPIC "-%d is changing; read .state/settled and try again",
                    told->PartitionIndex);
    }
}

/* Without the leaders of the offsets topic, any broker may be a coordinator. */
static void check_all_brokers(struct query *q, const struct group_proof *p, const struct MetadataResponse *r)
{
    g_autoptr(GArray) down = brokers_down(q);
    if (down->len > 0)
        query_fail(q, ETIMEDOUT, "broker %d is down and may hold groups: this user cannot describe " OFFSETS_TOPIC,
                g_array_index(down, int32_t, 0));
    for (int32_t k = 0; r && k < r->Brokers.n; k++)
        if (!metadata_of(p, r->Brokers.items[k].NodeId))
            query_fail(q, EBUSY, "broker %d is new; read .state/settled and try again", r->Brokers.items[k].NodeId);
}

/* Returns the number of partitions as one broker knows it, or UNKNOWN. */
static int32_t check_metadata(struct query *q, const struct group_proof *p, Request *i)
{
    const struct MetadataResponse *r = !request_wait(i) && i->err == EOPNOTSUPP ? NULL : query_response(q, i);
    const struct MetadataResponseTopic *t = r && r->Topics.n == 1 ? r->Topics.items : NULL;
    if (r && r->Brokers.n <= 0)
        query_fail(q, EBUSY, "broker %d has just started and knows no topics yet; try again", i->broker);
    if (!t || t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED) {
        check_all_brokers(q, p, r);
        return UNKNOWN;
    }
    bool never_used = t->ErrorCode == KERR_UNKNOWN_TOPIC_OR_PARTITION && !lookup_topic_exists(q->tree, OFFSETS_TOPIC);
    if (!never_used && query_check(q, i, t->ErrorCode, "topic", OFFSETS_TOPIC))
        check_leaders(q, p, t);
    return MAX(t->Partitions.n, 0);
}

/* Log dirs show a topic that the user may not describe. Returns its number of partitions, or UNKNOWN. */
static int32_t count_in_log_dirs(struct query *q, const struct group_proof *p)
{
    enum { MAX_PARTITIONS = 1000 };
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    int32_t count = 0;
    WIRE_FOREACH (b, p->brokers) {
        Request *r = request_new(&DescribeLogDirsRequest_message, 0);
        struct DescribeLogDirsRequest *body = r->body;
        wire_add(r->memory, body->Topics)->Topic = OFFSETS_TOPIC;
        for (int32_t partition = 0; partition < MAX_PARTITIONS; partition++)
            *wire_add(r->memory, body->Topics.items->Partitions) = partition;
        g_ptr_array_add(requests, query_send(q, b->list->broker, r));
    }
    for (guint k = 0; k < requests->len; k++) {
        const struct DescribeLogDirsResponse *r = request_wait(requests->pdata[k]);
        if (!r || log_dirs_error(r) != KERR_NONE)
            return UNKNOWN;
        WIRE_FOREACH (dir, r->Results)
            WIRE_FOREACH (t, dir->Topics)
                WIRE_FOREACH (log, t->Partitions)
                    if (strcmp(t->Name, OFFSETS_TOPIC) == 0)
                        count = MAX(count, MIN(log->PartitionIndex, MAX_PARTITIONS) + 1);
    }
    return count;
}

/* ---- ACLs ---- */

/* A partition that has a replica on a running broker, as a request to that broker. NULL: the tree shows none. */
static Request *request_one_log(struct query *q)
{
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    for (guint k = 0; topics && k < topics->len; k++) {
        struct leader_and_isr state;
        if (!lookup_partition_state(q->tree, topics->pdata[k], 0, &state))
            continue;
        int32_t leader = state.leader;
        leader_and_isr_clear(&state);
        if (!lookup_is_registered(q->tree, leader) || lookup_topic_is_marked(q->tree, topics->pdata[k]))
            continue;
        Request *r = request_new(&DescribeLogDirsRequest_message, 0);
        struct DescribeLogDirsRequest *body = r->body;
        wire_add(q->memory, body->Topics)->Topic = request_text(r, topics->pdata[k]);
        *wire_add(q->memory, body->Topics.items->Partitions) = 0;
        return query_send(q, leader, r);
    }
    return NULL;
}

/* Before Kafka 2.8, try a request that needs the same permission. Redpanda refuses it with log dirs that hold nothing.
 */
static bool may_describe_log_dirs(struct query *q, int32_t broker)
{
    Request *of_one = request_one_log(q);
    const struct DescribeLogDirsResponse *r =
            query_response(q, of_one ? of_one : query_send(q, broker, request_new(&DescribeLogDirsRequest_message, 0)));
    if (!r || log_dirs_error(r) != KERR_NONE)
        return false;
    WIRE_FOREACH (dir, r->Results)
        if (!of_one || dir->ErrorCode != KERR_NONE || dir->Topics.n > 0)
            return true;
    return false;
}

static void check_permission(struct query *q, Request *i)
{
    const struct DescribeClusterResponse *r = request_wait(i);
    bool told = r && r->ErrorCode == KERR_NONE && r->ClusterAuthorizedOperations != INT32_MIN;
    if (told ? !((uint32_t)r->ClusterAuthorizedOperations & DESCRIBE_OPERATION) : !may_describe_log_dirs(q, i->broker))
        query_fail(q, EACCES,
                "Kafka hides groups from a user without the Describe permission on the cluster; "
                "a group that this user may describe can be read by name: cat .state/groups/GROUP/offsets");
}

/* ---- the weaker check ---- */

static void check_listed_once(struct query *q, const struct group_proof *p, const group_list *groups)
{
    WIRE_FOREACH (b, p->brokers) {
        WIRE_FOREACH (listed, ((const struct ListGroupsResponse *)b->list->response)->Groups) {
            const struct group *g = groups_find(groups, listed->GroupId);
            if (g && g->coordinator != b->list->broker)
                query_fail(q, EBUSY,
                        "brokers %d and %d both list group %s: its coordinator is changing, or both addresses lead to "
                        "one broker",
                        g->coordinator, b->list->broker, g->name);
        }
    }
}

static void compare_with_earlier(
        struct query *q, struct group_proof *p, const group_list *groups, const struct probed *probed)
{
    enum { RECENT_US = 2 * G_USEC_PER_SEC };
    struct readers *readers = q->readers;
    GHashTableIter it;
    gpointer id;
    p->lost = (group_ids){0};
    pthread_mutex_lock(&readers->lock);
    bool has_earlier = p->compared || g_get_monotonic_time() < readers->seen_groups_us + RECENT_US;
    g_hash_table_iter_init(&it, readers->seen_groups);
    while (g_hash_table_iter_next(&it, &id, NULL)) {
        if (g_hash_table_contains(probed->covered, id) || g_hash_table_contains(probed->denied, id))
            g_hash_table_iter_remove(&it);
        else if (!groups_find(groups, id))
            *wire_add(q->memory, p->lost) = arena_text(q->memory, id, strlen(id));
    }
    WIRE_FOREACH (g, *groups)
        g_hash_table_add(readers->seen_groups, g_strdup(g->id));
    if (has_earlier)
        readers->seen_groups_us = g_get_monotonic_time();
    pthread_mutex_unlock(&readers->lock);
    p->compared = true;
    if (p->lost.n > 0)
        query_fail(q, EBUSY, "no broker answers as the coordinator of group %s; try again", *p->lost.items);
    else if (!has_earlier)
        query_fail(q, EBUSY, "a coordinator may be changing; try again");
}

/* ---- one try ---- */

struct group_proof group_proof_begin(const struct query *q)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(q->tree, OFFSETS_TOPIC, NULL);
    return (struct group_proof){
            .partitions = t ? (int32_t)t->partitions->len : 0, .expects_denial = q->readers->probes_denied};
}

static void ask_for_permissions(struct query *q, struct group_proof *p)
{
    p->cluster = request_new(&DescribeClusterRequest_message, 0);
    ((struct DescribeClusterRequest *)p->cluster->body)->IncludeClusterAuthorizedOperations = true;
    query_send(q, p->brokers.items->list->broker, p->cluster);
}

static void leave_out_unreachable(struct query *q, struct group_proof *p)
{
    int32_t kept = 0;
    WIRE_FOREACH (b, p->brokers) {
        if (request_wait(b->list) || b->list->err != ETIMEDOUT)
            p->brokers.items[kept++] = *b;
        else
            query_response(q, b->list);
    }
    p->brokers.n = kept;
    if (kept == 0)
        return;
    p->unreachable = query_take_failure(q);
    if (p->cluster->broker != p->brokers.items->list->broker)
        ask_for_permissions(q, p);
}

void group_proof_send(struct query *q, struct group_proof *p)
{
    g_autoptr(GArray) ids = query_brokers(q);
    p->probed = make_probe_ids(q, p->expects_denial ? 1 : p->partitions);
    p->retry = RETRY_AFTER_PAUSE;
    memset(&p->brokers, 0, sizeof p->brokers);
    if (ids->len == 0) {
        query_fail(q, ETIMEDOUT, "no broker is running");
        return;
    }
    const group_ids probes = all_probe_ids(q, p);
    const struct barrier_bypass bypass = barrier_read_bypass(q);
    for (guint k = 0; k < ids->len; k++) {
        int32_t broker = g_array_index(ids, int32_t, k);
        struct broker_listing *b = wire_add(q->memory, p->brokers);
        b->metadata = metadata_request();
        metadata_add_topic(b->metadata, q->tree, OFFSETS_TOPIC);
        query_send(q, broker, b->metadata);
        b->before = send_probe(q, &probes, broker);
        b->barrier = barrier_send(q, &bypass, broker, &probes);
        b->list = query_send(q, broker, request_new(&ListGroupsRequest_message, 0));
        b->after = send_probe(q, &probes, broker);
    }
    ask_for_permissions(q, p);
    leave_out_unreachable(q, p);
}

static void check_coordinators(struct query *q, struct group_proof *p, int32_t partitions, const group_list *groups)
{
    g_autoptr(GHashTable) covered = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) denied = g_hash_table_new(g_str_hash, g_str_equal);
    struct probed probed = {covered, denied, NULL};
    WIRE_FOREACH (b, p->brokers)
        if (b->before)
            read_probes(q, b, &probed);
    if (q->failure.err != 0)
        return;
    q->readers->probes_denied = p->expects_denial = g_hash_table_size(denied) > 0;
    if (probed.stalled) {
        int err = barrier_errno(probed.stalled);
        barrier_note_stall(q, probed.stalled);
        if (!probed.stalled->follows_bypass)
            p->retry = RETRY_AT_ONCE;
        else if (err == ETIMEDOUT)
            p->retry = RETRY_NEVER;
        query_fail(q, err, "groups may be missing: " STALE_COORDINATOR, probed.stalled->broker);
        return;
    }
    if (p->expects_denial && partitions > 0)
        check_listed_once(q, p, groups);
    if (p->expects_denial || partitions == UNKNOWN) {
        compare_with_earlier(q, p, groups, &probed);
        return;
    }
    /* A broker that is catching up can know fewer partitions than the tree. */
    p->partitions = MAX(p->partitions, partitions);
    bool needs_other_probes = p->probed.n != p->partitions;
    if (needs_other_probes)
        p->retry = RETRY_AT_ONCE;
    for (int32_t k = 0; k < p->partitions; k++)
        if (needs_other_probes || !g_hash_table_contains(covered, p->probed.items[k]))
            query_fail(q, EBUSY,
                    "a partition of " OFFSETS_TOPIC " has no loaded coordinator, so its groups are unknown; try again");
}

void group_proof_check(struct query *q, struct group_proof *p, const group_list *groups)
{
    int32_t partitions = UNKNOWN;
    WIRE_FOREACH (b, p->brokers) {
        int32_t told = check_metadata(q, p, b->metadata);
        partitions = MAX(partitions, told);
    }
    if (q->failure.err == 0)
        check_permission(q, p->cluster);
    if (q->failure.err == 0 && partitions == UNKNOWN && p->unreachable.err == 0)
        partitions = count_in_log_dirs(q, p);
    if (q->failure.err == 0 && partitions != 0)
        check_coordinators(q, p, partitions, groups);
    bool proved = q->failure.err == 0 && partitions > 0 && !p->expects_denial;
    if (p->unreachable.err != 0 && !proved)
        q->failure = p->unreachable;
    if (proved)
        WIRE_FOREACH (g, *groups)
            g->view = VIEW_CURRENT;
}
