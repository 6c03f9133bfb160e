/* `tables/replicas`, `tables/disks` and `tables/moves`: three views of the brokers' log dirs. */
#include <string.h>
#include "controller/state/files.h"
#include "controller/state/live.h"

bool read_logs_of_all(struct query *q, struct inventory *v)
{
    if (!q->state->reader->topics(q, v, NULL))
        return false;
    q->state->reader->logs(q, v);
    if (query_is_live(q))
        live_check_complete(q, v);
    if (v->topics.n > 0) /* an empty table would say that there is nothing */
        query_tolerate(q, "rows");
    return q->failure.err == 0;
}

static void append_replica(GString *out, const struct topic_info *t, int32_t partition, int32_t broker)
{
    append_field(out, t->name, " ");
    append_number(out, partition, " ");
    append_number(out, broker, " ");
}

static void append_replicas(
        struct query *q, const struct inventory *v, const struct topic_info *t, struct partition_info *p)
{
    if (p->replicas.n == 0) {
        append_replica(q->text, t, p->id, UNKNOWN);
        append_number(q->text, UNKNOWN, "\n");
    }
    WIRE_SORT(p->replicas, id_compare);
    WIRE_FOREACH (r, p->replicas) {
        append_replica(q->text, t, p->id, r->broker);
        append_number(q->text, replica_bytes(q, v, t, p, r), "\n");
    }
}

void read_replicas_table(struct query *q)
{
    struct inventory v;
    if (!read_logs_of_all(q, &v))
        return;
    WIRE_FOREACH (t, v.topics) {
        if (t->partitions.n == 0 && t->unknown.err != 0)
            append_replicas(q, &v, t, &(struct partition_info){.id = UNKNOWN});
        WIRE_FOREACH (p, t->partitions)
            append_replicas(q, &v, t, p);
    }
    query_tolerate(q, "sizes");
}

/* ---- disks ---- */

static int compare_disks(const void *a, const void *b)
{
    return strcmp(((const struct disk_info *)a)->path, ((const struct disk_info *)b)->path);
}

/* Redpanda refuses the request with log dirs that hold nothing. */
static bool hides_logs(struct query *q, const struct inventory *v, const struct broker_info *b)
{
    if (!b->has_logs)
        FOREACH_PARTITION (t, p, v)
            if (partition_replica(p, b->id))
                return replica_bytes(q, v, t, p, partition_replica(p, b->id)) == UNKNOWN;
    return false;
}

void read_disks_table(struct query *q)
{
    struct inventory v;
    if (!q->state->reader->topics(q, &v, NULL))
        return;
    q->state->reader->logs(q, &v);
    WIRE_FOREACH (b, v.brokers) {
        bool hides = hides_logs(q, &v, b);
        query_fail_with(q, b->no_logs);
        if (b->disks.n == 0)
            *wire_add(q->memory, b->disks) = (struct disk_info){"", false, UNKNOWN, UNKNOWN, UNKNOWN};
        WIRE_SORT(b->disks, compare_disks);
        WIRE_FOREACH (d, b->disks) {
            if (d->offline)
                query_fail(q, EIO, "broker %d has an offline log dir: %s", b->id, d->path);
            append_number(q->text, b->id, " ");
            append_number(q->text, hides ? UNKNOWN : d->bytes, " ");
            append_number(q->text, d->free, " ");
            append_number(q->text, d->total, " ");
            append_encoded(q->text, *d->path ? d->path : "-", ""); /* the last field may have spaces */
            g_string_append_c(q->text, '\n');
        }
    }
    query_tolerate(q, "sizes");
}

/* ---- moves ---- */

static bool has_moves(const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v)
        WIRE_FOREACH (r, p->replicas)
            if (r->adding)
                return true;
    return false;
}

static void append_moves(
        struct query *q, const struct inventory *v, const struct topic_info *t, const struct partition_info *p)
{
    const struct replica_info *leader = partition_replica(p, p->leader);
    WIRE_FOREACH (r, p->replicas) {
        if (!r->adding)
            continue;
        if (!leader)
            query_fail(q, EIO, "%s-%d has no known leader", t->name, p->id);
        append_replica(q->text, t, p->id, r->broker);
        append_number(q->text, replica_bytes(q, v, t, p, r) == UNKNOWN ? UNKNOWN : r->bytes, " ");
        append_number(q->text, leader && replica_bytes(q, v, t, p, leader) != UNKNOWN ? leader->bytes : UNKNOWN, "\n");
    }
}

/* The lag that a new replica reports can be 0 long before it has caught up, so progress is told in bytes. */
void read_moves_table(struct query *q)
{
    struct inventory v;
    if (!q->state->reader->topics(q, &v, NULL))
        return;
    if (q->state->config.source.polled)
        live_moves(q, &v);
    else
        read_moves_from_tree(q, &v);
    if (q->failure.err != 0 || !has_moves(&v))
        return;
    q->state->reader->logs(q, &v);
    FOREACH_PARTITION (t, p, &v)
        append_moves(q, &v, t, p);
    query_tolerate(q, "sizes");
}
