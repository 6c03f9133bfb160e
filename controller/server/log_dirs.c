/* DescribeLogDirs and AlterReplicaLogDirs (ReplicaManager). */
#include <string.h>
#include "controller/brokers/broker/broker.h"
#include "controller/kafka/staged.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"

/* ---- DescribeLogDirs. No disk is looked at: a log here has the size that it had when its log dir was opened, or
 * else its staged size. Only a staged disk has a capacity. ---- */

typedef struct DescribeLogDirsResponse_DescribeLogDirsResult dir_result;
typedef struct DescribeLogDirsResponse_DescribeLogDirsTopic topic_result;

struct reader {
    const struct call *call;
    const struct running_broker *broker;
    int dir;
    dir_result *result;
    GHashTable *topics; /* name -> place in the result, from 1 */
    const struct staged_reading *staged;
    bool sums;     /* the sizes of all its logs are needed, also of those that were not asked for */
    int64_t bytes; /* their sum; -1: unknown */
};

/* -1: unknown. */
static int64_t size_of(const struct reader *r, const struct replica_view *log)
{
    const char *topic = log->topic->name;
    int64_t size = full_logs_get(r->broker->full_logs, r->broker->log_dirs[r->dir], topic, log->partition).size;
    if (size > 0)
        return size;
    return staged_replica_bytes(r->staged, topic, log->partition, connection_broker(r->call->connection));
}

static bool add_log(void *arg, const struct replica_view *log)
{
    struct reader *r = arg;
    const struct call *call = r->call;
    const char *name = log->topic->name;
    const struct DescribeLogDirsRequest *q = call->request;
    if (log->dir != r->dir)
        return true;
    bool is_wanted = q->Topics.n < 0 || call_counted(call, call_partition_key(call, name, log->partition));
    if (!is_wanted && !r->sums)
        return true;
    int64_t size = size_of(r, log);
    if (size < 0 || r->bytes < 0 || __builtin_add_overflow(r->bytes, size, &r->bytes))
        r->bytes = -1;
    if (!is_wanted)
        return true;
    int place = GPOINTER_TO_INT(g_hash_table_lookup(r->topics, name));
    if (place == 0) {
        ((topic_result *)wire_add(call->memory, r->result->Topics))->Name = call_text(call, name);
        place = r->result->Topics.n;
        g_hash_table_insert(r->topics, (void *)r->result->Topics.items[place - 1].Name, GINT_TO_POINTER(place));
    }
    topic_result *t = &r->result->Topics.items[place - 1];
    struct DescribeLogDirsResponse_DescribeLogDirsPartition *p = wire_add(call->memory, t->Partitions);
    p->PartitionIndex = log->partition;
    p->PartitionSize = size;
    return true;
}

static void read_dir(struct call *call, const struct running_broker *b, int dir, const struct staged_reading *staged)
{
    struct DescribeLogDirsResponse *response = call->response;
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    struct staged_disk disk;
    struct reader r = {call, b, dir, wire_add(call->memory, response->Results), topics, .staged = staged};
    r.result->LogDir = call_text(call, b->log_dirs[dir]);
    if (!broker_dir_online(b->core, dir)) {
        r.result->ErrorCode = KERR_KAFKA_STORAGE_ERROR;
        return;
    }
    r.sums = staged_disk_read(staged->tree, connection_broker(call->connection), dir, &disk);
    broker_each_replica(b->core, add_log, &r);
    if (r.sums)
        r.result->TotalBytes = disk.total;
    if (r.sums && r.bytes >= 0)
        r.result->UsableBytes = staged_disk_free(&disk, r.bytes);
}

/* Engine thread. */
static void read_dirs(struct call *call, const struct running_broker *b)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (size_t i = 0; b && i < b->n_log_dirs; i++)
        read_dir(call, b, (int)i, &(struct staged_reading){call->server->config.mirror, topics, b->full_logs});
}

void handle_describe_log_dirs(struct call *call)
{
    const struct DescribeLogDirsRequest *q = call->request;
    WIRE_FOREACH (t, q->Topics)
        WIRE_FOREACH (partition, t->Partitions)
            call_count(call, call_partition_key(call, t->Topic, *partition));
    if (gate_cluster_allows(call, OPERATION_DESCRIBE))
        call_ask(call, read_dirs, call_answer);
    else /* Before version 3, an empty response is the only sign of a denial. */
        call_answer(call);
}

/* ---- AlterReplicaLogDirs ---- */

typedef struct AlterReplicaLogDirsRequest_AlterReplicaLogDirTopic asked_topic;
typedef struct AlterReplicaLogDirsResponse_AlterReplicaLogDirTopicResult moved_topic;

/* A topic has one result, however many log dirs its partitions go to. */
static moved_topic *find_result(const struct call *call, GHashTable *places, const char *topic)
{
    struct AlterReplicaLogDirsResponse *r = call->response;
    int place = GPOINTER_TO_INT(g_hash_table_lookup(places, topic));
    if (place == 0) {
        ((moved_topic *)wire_add(call->memory, r->Results))->TopicName = topic;
        place = r->Results.n;
        g_hash_table_insert(places, (void *)topic, GINT_TO_POINTER(place));
    }
    return &r->Results.items[place - 1];
}

static void move_logs(struct call *call, const struct running_broker *b, const char *path, const asked_topic *asked,
        GHashTable *places, gen_t gen)
{
    if (call->error != KERR_NONE) /* Only such a response also lists a topic without partitions. */
        find_result(call, places, asked->Name);
    for (int32_t i = 0; i < asked->Partitions.n; i++) {
        if (!call_last_time(call, call_partition_key(call, asked->Name, asked->Partitions.items[i])))
            continue;
        moved_topic *t = find_result(call, places, asked->Name);
        struct AlterReplicaLogDirsResponse_AlterReplicaLogDirPartitionResult *p = wire_add(call->memory, t->Partitions);
        int32_t partition = p->PartitionIndex = asked->Partitions.items[i];
        enum kafka_error error =
                call->server->config.refusal ? KERR_CLUSTER_AUTHORIZATION_FAILED : gate_topic(call, 0, asked->Name);
        if (error == KERR_NONE)
            error = broker_alter_log_dir(b->core, asked->Name, partition, path, gen);
        if (error == KERR_REPLICA_NOT_AVAILABLE &&
                !metadata_cache_partition(broker_metadata(b->core), asked->Name, partition))
            error = KERR_UNKNOWN_TOPIC_OR_PARTITION;
        p->ErrorCode = (int16_t)error;
    }
}

/* Engine thread. */
static void move_all(struct call *call, const struct running_broker *b)
{
    const struct AlterReplicaLogDirsRequest *q = call->request;
    struct settle *settle = call->server->config.settle;
    g_autoptr(GHashTable) places = g_hash_table_new(g_str_hash, g_str_equal);
    gen_t gen = call_hold(call);
    for (int32_t i = 0; b && i < q->Dirs.n; i++)
        for (int32_t k = 0; k < q->Dirs.items[i].Topics.n; k++) {
            const asked_topic *asked = &q->Dirs.items[i].Topics.items[k];
            move_logs(call, b, q->Dirs.items[i].Path, asked, places, gen);
        }
    settle_release(settle, gen);
}

void handle_alter_replica_log_dirs(struct call *call)
{
    const struct AlterReplicaLogDirsRequest *q = call->request;
    WIRE_FOREACH (dir, q->Dirs)
        WIRE_FOREACH (t, dir->Topics)
            WIRE_FOREACH (partition, t->Partitions)
                call_count(call, call_partition_key(call, t->Name, *partition));
    call_ask(call, move_all, call_answer);
}
