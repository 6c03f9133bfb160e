#include "controller/admin/readers/disk_space.h"

#include "controller/remote/client/connection.h"

/* ---- live brokers ---- */

/* Even a plan for one partition needs all logs, because a broker puts a new log in the log dir that has the fewest. */
Request *disk_space_ask(struct query *q, int32_t broker, bool required)
{
    Request *r = request_new(&DescribeLogDirsRequest_message, 0);
    ((struct DescribeLogDirsRequest *)r->body)->Topics.n = -1;
    r->question.timeout_ms = required ? CLIENT_LARGE_RESPONSE : SMALL_TIMEOUT_MS;
    return query_send(q, broker, r);
}

static void add_live_dir(
        struct space_broker *b, uint32_t dir_index, const struct DescribeLogDirsResponse_DescribeLogDirsResult *told)
{
    struct space_dir dir = {
            .path = told->LogDir, .free = told->UsableBytes, .total = told->TotalBytes, .closed = told->IsCordoned};
    WIRE_FOREACH (t, told->Topics)
        dir.logs += (uint32_t)MAX(t->Partitions.n, 0);
    space_add_dir(b, &dir);
    WIRE_FOREACH (t, told->Topics)
        WIRE_FOREACH (log, t->Partitions)
            if (!log->IsFutureKey)
                space_add_log(b, dir_index, t->Name, log->PartitionIndex, log->PartitionSize);
}

static bool is_cordoned(const struct DescribeLogDirsResponse *response)
{
    bool some = false, usable = false;
    WIRE_FOREACH (dir, response->Results) {
        some |= dir->IsCordoned;
        usable |= !dir->IsCordoned && dir->ErrorCode == KERR_NONE;
    }
    return some && !usable;
}

const struct DescribeLogDirsResponse *disk_space_receive(struct query *q, Request *r, Space *space)
{
    struct space_broker *b = space_broker(space, r->broker);
    const struct DescribeLogDirsResponse *response = request_await_response(r) ? query_wait(q, r) : NULL;
    if (!response || request_check(r, log_dirs_error(response), NULL) != 0) {
        space_set_unknown(b, r->why);
        return NULL;
    }
    if (r->question.version >= FIRST_VERSION_WITH_CORDONS)
        space_set_cordon(b, is_cordoned(response) ? CORDON_ALL_DIRS : CORDON_NOT_ALL_DIRS);
    uint32_t dir_index = 0;
    WIRE_FOREACH (dir, response->Results)
        if (dir->ErrorCode == KERR_NONE && !log_dir_is_remote(dir->LogDir))
            add_live_dir(b, dir_index++, dir);
    return response;
}

/* ---- hosted brokers ---- */

static topic_names with_moving_topics(struct query *q, const topic_names *topics)
{
    g_autoptr(Bytes) listing = lookup_data(q->tree, REASSIGN_PARTITIONS);
    g_autoptr(GArray) listed = reassignment_entries(listing);
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    topic_names names = {0};
    WIRE_FOREACH (name, *topics)
        if (g_hash_table_add(seen, (char *)*name))
            *wire_add(q->memory, names) = *name;
    for (guint i = 0; i < listed->len; i++) {
        char *topic = g_array_index(listed, struct reassignment_entry, i).topic;
        if (topic && g_hash_table_add(seen, topic))
            *wire_add(q->memory, names) = query_format(q, "%s", topic);
    }
    return names;
}

void disk_space_measure(struct query *q, const topic_names *topics, Space *space)
{
    struct inventory v;
    topic_names names = {0};
    if (topics)
        names = with_moving_topics(q, topics);
    q->reader->topics(q, &v, topics ? &names : NULL);
    v.all_disks = true;
    q->reader->logs(q, &v);
    WIRE_FOREACH (told, v.brokers) {
        struct space_broker *b = space_broker(space, told->id);
        if (told->no_logs.err != 0)
            space_set_unknown(b, "it is not running");
        WIRE_FOREACH (d, told->disks)
            space_add_dir(b, &(struct space_dir){d->path, d->free, d->total, d->device, d->logs, d->offline});
    }
    FOREACH_PARTITION (t, p, &v)
        WIRE_FOREACH (r, p->replicas)
            space_add_log(space_broker(space, r->broker), (uint32_t)r->dir, t->name, p->id, r->bytes);
}
