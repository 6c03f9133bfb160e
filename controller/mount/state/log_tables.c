/* `tables/replicas`, `tables/disks` and `tables/moves`: three views of the brokers' log dirs. */
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/readers/live.h"
#include "controller/mount/state/files.h"

bool read_logs_of_all(struct state_file *f, struct inventory *v)
{
    if (!f->query->reader->topics(f->query, v, NULL))
        return false;
    f->query->reader->logs(f->query, v);
    if (f->query->kind.remote_brokers)
        live_check_complete(f->query, v);
    if (v->topics.n > 0) /* an empty table would say that there is nothing */
        query_tolerate(f->query, "rows");
    return f->query->failure.err == 0;
}

static void append_replica(GString *out, const struct topic_info *t, int32_t partition, int32_t broker)
{
    append_field(out, t->name, " ");
    append_number(out, partition, " ");
    append_number(out, broker, " ");
}

static void append_replicas(
        struct state_file *f, const struct inventory *v, const struct topic_info *t, struct partition_info *p)
{
    if (p->replicas.n == 0) {
        append_replica(f->text, t, p->id, UNKNOWN);
        append_number(f->text, UNKNOWN, "\n");
    }
    WIRE_SORT(p->replicas, id_compare);
    WIRE_FOREACH (r, p->replicas) {
        append_replica(f->text, t, p->id, r->broker);
        append_number(f->text, replica_bytes(f->query, v, t, p, r), "\n");
    }
}

void read_replicas_table(struct state_file *f)
{
    struct inventory v;
    if (!read_logs_of_all(f, &v))
        return;
    WIRE_FOREACH (t, v.topics) {
        if (t->partitions.n == 0 && t->unknown.err != 0)
            append_replicas(f, &v, t, &(struct partition_info){.id = UNKNOWN});
        WIRE_FOREACH (p, t->partitions)
            append_replicas(f, &v, t, p);
    }
    query_tolerate(f->query, "sizes");
}

/* ---- disks ---- */

static int compare_disks(const void *a, const void *b)
{
    return strcmp(((const struct disk_info *)a)->path, ((const struct disk_info *)b)->path);
}

/* Redpanda refuses the request with log dirs that hold nothing. */
static bool hides_logs(struct state_file *f, const struct inventory *v, const struct broker_info *b)
{
    if (!b->has_logs)
        FOREACH_PARTITION (t, p, v)
            if (partition_replica(p, b->id))
                return replica_bytes(f->query, v, t, p, partition_replica(p, b->id)) == UNKNOWN;
    return false;
}

void read_disks_table(struct state_file *f)
{
    struct inventory v;
    if (!f->query->reader->topics(f->query, &v, NULL))
        return;
    f->query->reader->logs(f->query, &v);
    WIRE_FOREACH (b, v.brokers) {
        bool hides = hides_logs(f, &v, b);
        query_fail_with(f->query, b->no_logs);
        if (b->disks.n == 0)
            *wire_add(f->query->memory, b->disks) = (struct disk_info){"", false, UNKNOWN, UNKNOWN, .total = UNKNOWN};
        WIRE_SORT(b->disks, compare_disks);
        WIRE_FOREACH (d, b->disks) {
            if (d->offline)
                query_fail(f->query, EIO, "broker %d has an offline log dir: %s", b->id, d->path);
            append_number(f->text, b->id, " ");
            append_number(f->text, hides ? UNKNOWN : d->bytes, " ");
            append_number(f->text, d->free, " ");
            append_number(f->text, d->total, " ");
            append_encoded(f->text, *d->path ? d->path : "-", ""); /* the last field may have spaces */
            g_string_append_c(f->text, '\n');
        }
    }
    query_tolerate(f->query, "sizes");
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
        struct state_file *f, const struct inventory *v, const struct topic_info *t, const struct partition_info *p)
{
    const struct replica_info *leader = partition_replica(p, p->leader);
    WIRE_FOREACH (r, p->replicas) {
        if (!r->adding)
            continue;
        if (!leader)
            query_fail(f->query, EIO, "%s-%d has no known leader", t->name, p->id);
        append_replica(f->text, t, p->id, r->broker);
        if (r->waits)
            append_number(f->text, 0, " ");
        else
            append_number(f->text, replica_bytes(f->query, v, t, p, r) == UNKNOWN ? UNKNOWN : r->bytes, " ");
        append_number(
                f->text, leader && replica_bytes(f->query, v, t, p, leader) != UNKNOWN ? leader->bytes : UNKNOWN, "\n");
    }
}

/* The lag that a new replica reports can be 0 long before it has caught up, so progress is told in bytes. */
void read_moves_table(struct state_file *f)
{
    g_autoptr(GArray) unbegun =
            mover_queued_moves(f->state->config.admin->mover); /* first, or one could begin unseen */
    struct inventory v;
    if (!f->query->reader->topics(f->query, &v, NULL))
        return;
    if (f->query->kind.polled)
        live_moves(f->query, &v);
    else
        read_moves_from_tree(f->query, &v);
    add_unbegun_moves(f->query, &v, unbegun);
    if (f->query->failure.err != 0 || !has_moves(&v))
        return;
    f->query->reader->logs(f->query, &v);
    FOREACH_PARTITION (t, p, &v)
        append_moves(f, &v, t, p);
    query_tolerate(f->query, "sizes");
}
