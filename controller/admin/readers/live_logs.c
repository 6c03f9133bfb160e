/* The log dirs of live brokers, from one DescribeLogDirs request to each. */
#include <string.h>
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/tree/path.h"

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;

static Request *request_logs(struct query *q, const struct inventory *v)
{
    Request *r = request_new(&DescribeLogDirsRequest_message, 0);
    struct DescribeLogDirsRequest *body = r->body;
    if (v->whole) {
        body->Topics.n = -1;
        r->question.timeout_ms = CLIENT_LARGE_RESPONSE;
        return r;
    }
    WIRE_FOREACH (t, v->topics) {
        struct DescribeLogDirsRequest_DescribableLogDirTopic *wanted = wire_add(q->memory, body->Topics);
        wanted->Topic = t->name;
        WIRE_FOREACH (p, t->partitions)
            *wire_add(q->memory, wanted->Partitions) = p->id;
    }
    return r;
}

/* A log whose topic Metadata has omitted is hidden by ACLs, new, or left over from a deletion. Only a Metadata request
 * that names the topic can tell which. */
static void add_unlisted_topics(struct query *q, struct inventory *v, const Request *r)
{
    const struct DescribeLogDirsResponse *response = r->response;
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    topic_names names = {0};
    WIRE_FOREACH (dir, response->Results)
        WIRE_FOREACH (t, dir->Topics)
            if (t->Partitions.n > 0 && !inventory_topic(v, t->Name) && strcmp(t->Name, "__cluster_metadata") != 0 &&
                    g_hash_table_add(seen, (gpointer)t->Name))
                *wire_add(q->memory, names) = t->Name;
    if (names.n > 0)
        live_add_topics(q, v, r->broker, &names);
}

/* If the topic could not be described, its logs are all that is known, so this creates its partitions and replicas from
 * them. */
static struct replica_info *find_replica(struct query *q, struct topic_info *t, int32_t partition, int32_t broker)
{
    if (!t)
        return NULL;
    if (t->unknown.err != 0 && !topic_partition_info(t, partition)) {
        add_partition(q, t, partition);
        WIRE_SORT(t->partitions, id_compare);
    }
    struct partition_info *p = topic_partition_info(t, partition);
    struct replica_info *r = partition_replica(p, broker);
    return !r && p && t->unknown.err != 0 ? add_replica(q, p, broker) : r;
}

static void read_dir(struct query *q, const struct inventory *v, struct broker_info *b, const dir_result *dir)
{
    bool offline = dir->ErrorCode != KERR_NONE, measured = !offline;
    int64_t bytes = 0;
    WIRE_FOREACH (told, dir->Topics) {
        struct topic_info *t = inventory_topic(v, told->Name);
        WIRE_FOREACH (log, told->Partitions) {
            struct replica_info *r = find_replica(q, t, log->PartitionIndex, b->id);
            b->has_logs = true;
            measured &= log->PartitionSize >= 0;
            bytes = add_saturating(bytes, MAX(log->PartitionSize, 0));
            if (r && log->PartitionSize >= 0)
                *(log->IsFutureKey ? &r->future_bytes : &r->bytes) = log->PartitionSize;
            if (r && !log->IsFutureKey)
                r->dir = b->disks.n;
        }
    }
    *wire_add(q->memory, b->disks) = (struct disk_info){.path = dir->LogDir,
            .offline = offline,
            .bytes = measured ? bytes : UNKNOWN,
            .free = offline ? UNKNOWN : dir->UsableBytes,
            .total = offline ? UNKNOWN : dir->TotalBytes};
}

static void read_broker(struct query *q, struct inventory *v, struct broker_info *b, Request *r)
{
    struct failure earlier = query_take_failure(q);
    const struct DescribeLogDirsResponse *response = query_response(q, r);
    b->responds = response || r->err == EOPNOTSUPP;
    b->silence = b->responds ? NULL : r->why;
    bool names_topic = !v->whole && v->topics.n > 0;
    if (response && query_check(q, r, log_dirs_error(response), names_topic ? "topic" : "its",
                            names_topic ? v->topics.items->name : "log dirs")) {
        if (v->whole)
            add_unlisted_topics(q, v, r);
        WIRE_FOREACH (dir, response->Results)
            if (!log_dir_is_remote(dir->LogDir))
                read_dir(q, v, b, dir);
    }
    b->no_logs = q->failure;
    q->failure = earlier;
}

/* Returns whether every broker of the topic has reported all its log dirs, and none has a log of the topic. */
static bool has_no_log(const struct inventory *v, const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions) {
        if (p->replicas.n == 0)
            return false;
        WIRE_FOREACH (r, p->replicas) {
            const struct broker_info *b = inventory_broker(v, r->broker);
            if (r->bytes != UNKNOWN || !b || b->no_logs.err != 0 || !b->has_logs)
                return false;
            WIRE_FOREACH (disk, b->disks)
                if (disk->offline)
                    return false;
        }
    }
    return t->unknown.err == 0;
}

/* In ZooKeeper mode, a broker that has lost its session during a deletion lists the topic until it restarts. */
static void drop_deleted_topics(struct query *q, struct inventory *v)
{
    topic_names names = {0};
    WIRE_FOREACH (t, v->topics) {
        bool in_zookeeper = !q->kind.polled && lookup_topic_exists(q->tree, t->name);
        if (!in_zookeeper && has_no_log(v, t))
            *wire_add(q->memory, names) = t->name;
    }
    if (names.n > 0)
        live_drop_unknown_topics(q, v, &names);
}

static bool is_absent(struct mirror *tree, const char *parent, const char *name)
{
    g_autofree char *path = path_join(parent, name);
    return !mirror_exists(tree, path) && mirror_exists(tree, parent) && tree_unreadable(tree, parent, "", NULL) == 0;
}

/* A topic whose znode alone is gone may have lost it by accident, and still serves its clients. */
static bool is_removed(const struct query *q, const struct topic_info *t)
{
    return is_absent(q->tree, "/brokers/topics", t->name) && is_absent(q->tree, "/config/topics", t->name);
}

/* Brokers list a topic whose znodes were removed by hand until they restart, so it must not prevent that restart. A new
 * topic looks the same while the tree lags behind ZooKeeper, or ZooKeeper behind the controller of a migration. */
static void drop_removed_topics(struct query *q, struct inventory *v)
{
    bool has_removed = false;
    WIRE_FOREACH (t, v->topics)
        has_removed |= is_removed(q, t);
    if (!has_removed || !query_health(q).up || query_catch_up(q) != 0 || lookup_is_migrating(q->tree))
        return;
    int32_t kept = 0;
    WIRE_FOREACH (t, v->topics)
        if (!is_removed(q, t))
            v->topics.items[kept++] = *t;
    v->topics.n = kept;
}

GPtrArray *live_logs_send(struct query *q, struct inventory *v)
{
    GPtrArray *requests = g_ptr_array_new();
    add_brokers(q, v);
    WIRE_FOREACH (b, v->brokers)
        g_ptr_array_add(requests, query_send(q, b->id, request_logs(q, v)));
    return requests;
}

void live_logs_read(struct query *q, struct inventory *v, const GPtrArray *requests)
{
    for (guint k = 0; k < requests->len; k++)
        read_broker(q, v, &v->brokers.items[k], requests->pdata[k]);
    /* The tree of --clone was read once, so it also lacks the topics that are newer. */
    bool follows_zookeeper = q->kind.in_zookeeper && q->readers->config.source.health;
    if (v->whole && follows_zookeeper)
        drop_removed_topics(q, v);
    if (v->whole && !q->kraft)
        drop_deleted_topics(q, v);
}

void live_logs(struct query *q, struct inventory *v)
{
    g_autoptr(GPtrArray) requests = live_logs_send(q, v);
    live_logs_read(q, v, requests);
}
