/* `.state/topics/T/size`. People delete topics that look empty, so a replica that cannot be measured is an error. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/remote/query.h"

struct size_query {
    struct query query; /* first */
    const char *name;
    const struct MetadataResponseTopic *topic;
    uint64_t bytes;
};

static void add_log_dir(
        struct size_query *s, const struct DescribeLogDirsResponse_DescribeLogDirsResult *dir, GHashTable *found)
{
    WIRE_FOREACH (t, dir->Topics) {
        if (strcmp(t->Name, s->name) != 0)
            continue;
        WIRE_FOREACH (p, t->Partitions) {
            s->bytes += (uint64_t)MAX(p->PartitionSize, 0);
            if (!p->IsFutureKey)
                g_hash_table_add(found, GINT_TO_POINTER(p->PartitionIndex));
        }
    }
}

static void add_broker(struct size_query *s, const Request *i)
{
    struct query *q = &s->query;
    const struct DescribeLogDirsResponse *r = query_response(q, i);
    if (!r || !query_check(q, i, log_dirs_error(r), "topic", s->name))
        return;
    g_autoptr(GHashTable) found = g_hash_table_new(NULL, NULL);
    const char *offline = NULL;
    WIRE_FOREACH (dir, r->Results) {
        if (dir->ErrorCode != KERR_NONE)
            offline = dir->LogDir;
        add_log_dir(s, dir, found);
    }
    WIRE_FOREACH (p, s->topic->Partitions) {
        WIRE_FOREACH (replica, p->ReplicaNodes) {
            if (*replica != i->broker || g_hash_table_contains(found, GINT_TO_POINTER(p->PartitionIndex)))
                continue;
            query_fail(q, offline ? EIO : EBUSY, "broker %d does not report its replica of %s-%d%s%s", i->broker,
                    s->name, p->PartitionIndex, offline ? " and has an offline log dir: " : "; ",
                    offline ? offline : "try again");
        }
    }
}

static void add_up(struct query *q)
{
    struct size_query *s = (struct size_query *)q;
    struct state_content content = {0};
    for (guint k = 0; k < q->responses->len; k++)
        add_broker(s, q->responses->pdata[k]);
    if (q->error.err != 0 && s->bytes > 0)
        q->error.why = query_format(q, "%s (the other replicas hold %" PRIu64 " bytes)", q->error.why, s->bytes);
    state_file(&content, g_strdup_printf("%" PRIu64 "\n", s->bytes));
    query_finish(q, &content);
}

static void ask_replicas(struct query *q)
{
    struct size_query *s = (struct size_query *)q;
    s->topic = query_topic(q);
    if (!s->topic) {
        query_finish(q, NULL);
        return;
    }
    g_autoptr(GHashTable) brokers = g_hash_table_new(NULL, NULL);
    struct DescribeLogDirsRequest *all = wire_new(q->memory, &DescribeLogDirsRequest_message);
    struct DescribeLogDirsRequest_DescribableLogDirTopic *t = wire_add(q->memory, all->Topics);
    t->Topic = s->name;
    WIRE_FOREACH (p, s->topic->Partitions) {
        *wire_add(q->memory, t->Partitions) = p->PartitionIndex;
        WIRE_FOREACH (replica, p->ReplicaNodes) {
            if (!g_hash_table_add(brokers, GINT_TO_POINTER(*replica)))
                continue;
            struct DescribeLogDirsRequest *body =
                    query_add(q, *replica, request_new(&DescribeLogDirsRequest_message, 0));
            body->Topics = all->Topics;
        }
    }
    query_send(q, add_up);
}

void topic_size_read(struct remote *r, struct state_question *asker, const char *topic)
{
    struct size_query *s = query_new(r, asker, sizeof *s);
    s->name = query_format(&s->query, "%s", topic);
    query_topic_metadata(&s->query, s->name, ask_replicas); /* the tree may lack the newest partitions */
}
