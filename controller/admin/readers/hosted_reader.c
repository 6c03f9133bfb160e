/* The inventory of a hosted cluster: topics from the tree, sizes from the log dirs, and what has been staged. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "controller/brokers/broker/broker.h"
#include "controller/kafka/staged.h"
#include "controller/admin/readers/hosted_groups.h"
#include "controller/admin/readers/enforced_min_isr.h"
#include "fs/base/relocation.h"
#include "fs/tree/path.h"

/* ---- topics ---- */

static void read_partition(struct query *q, struct topic_info *t, const struct partition_assignment *a)
{
    struct partition_info *p = add_partition(q, t, a->partition);
    struct leader_and_isr state = {.leader = -1};
    bool has_state = lookup_partition_state(q->tree, t->name, a->partition, &state);
    p->leader = has_state && lookup_is_registered(q->tree, state.leader) ? state.leader : -1;
    for (uint32_t k = 0; k < a->replicas->n; k++)
        add_replica(q, p, a->replicas->id[k])->in_sync = has_state && broker_ids_contain(state.isr, a->replicas->id[k]);
    if (has_state)
        leader_and_isr_clear(&state);
}

static void read_hosted_topic(struct query *q, struct inventory *v, const char *name)
{
    g_autofree char *path = path_join("/brokers/topics", name);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    g_autoptr(TopicAssignment) a = topic_assignment_read(q->tree, name, NULL);
    bool is_bare = (!a || a->partitions->len == 0) && lookup_topic_is_bare(q->tree, name);
    if (v->whole && (!data || is_bare)) /* a directory that is no topic yet */
        return;
    struct topic_info *t = wire_add(q->memory, v->topics);
    *t = (struct topic_info){.name = query_format(q, "%s", name), .gone = !data && !is_bare};
    t->uncounted = !staged_has(q->tree, STAGED_OFFSETS, name);
    if (!a && !is_bare)
        t->unknown = (struct failure){data ? EIO : EBUSY, query_format(q, "topic %s has no valid assignment", name)};
    for (guint k = 0; a && k < a->partitions->len; k++)
        read_partition(q, t, &g_array_index(a->partitions, struct partition_assignment, k));
}

bool tree_topics(struct query *q, struct inventory *v, const topic_names *names)
{
    g_autoptr(GPtrArray) all = names ? NULL : mirror_children(q->tree, "/brokers/topics");
    *v = (struct inventory){.whole = !names};
    for (guint k = 0; all && k < all->len; k++)
        read_hosted_topic(q, v, all->pdata[k]);
    for (int32_t k = 0; names && k < names->n; k++)
        read_hosted_topic(q, v, names->items[k]);
    inventory_sort(v);
    return true;
}

/* ---- logs ---- */

/* The engine thread only reports where the logs are. The query's thread measures them, because a disk may hang. */
struct log_location {
    const char *topic;
    int32_t partition;
    int dir;
};

struct log_scan {
    struct query *query;
    const struct inventory *inventory;
    struct broker_info *broker;
    bool lists_all; /* also collect the logs of topics that the inventory lacks */
    WIRE_ARRAY(struct log_location) logs;
};

static bool note_log(void *log_scan, const struct replica_view *log)
{
    struct log_scan *s = log_scan;
    const struct topic_info *t = inventory_topic(s->inventory, log->topic->name);
    if (log->dir >= 0)
        s->broker->disks.items[log->dir].logs++;
    if (log->dir >= 0 && (t || s->lists_all))
        *wire_add(s->query->memory, s->logs) = (struct log_location){
                t ? t->name : query_format(s->query, "%s", log->topic->name), log->partition, log->dir};
    return true;
}

static void note_logs(void *log_scan, const struct hosted_view *b)
{
    struct log_scan *s = log_scan;
    struct replica_view log;
    s->broker->responds = b->now.core && lookup_is_registered(s->query->tree, b->id);
    if (!s->broker->responds)
        return;
    for (size_t k = 0; k < b->now.n_log_dirs; k++)
        *wire_add(s->query->memory, s->broker->disks) = (struct disk_info){
                query_format(s->query, "%s", b->now.log_dirs[k]), !b->online[k], UNKNOWN, UNKNOWN, .total = UNKNOWN};
    if (s->inventory->whole || s->inventory->all_disks)
        broker_each_replica(b->now.core, note_log, s);
    else
        FOREACH_PARTITION (t, p, s->inventory)
            if (broker_replica(b->now.core, t->name, p->id, &log))
                note_log(s, &log);
}

enum { NO_DIRECTORY = UNKNOWN - 1 };

/* Returns the size of a log as Kafka counts it: the segments, without indexes and checkpoints. */
static int64_t measure_log(const char *dir, const struct log_location *log)
{
    g_autofree char *path = g_strdup_printf("%s/%s-%d", dir, log->topic, log->partition);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? NO_DIRECTORY : UNKNOWN;
    DIR *entries = fdopendir(fd);
    int64_t bytes = entries ? 0 : UNKNOWN;
    for (const struct dirent *e; bytes >= 0 && (e = readdir(entries));) {
        struct stat st;
        if (!g_str_has_suffix(e->d_name, ".log"))
            continue;
        if (fstatat(fd, e->d_name, &st, 0) == 0)
            bytes += st.st_size;
        else
            bytes = access(path, F_OK) != 0 && errno == ENOENT ? NO_DIRECTORY : UNKNOWN;
    }
    if (entries)
        closedir(entries);
    else
        close(fd);
    return bytes;
}

static void measure_disk(struct disk_info *d)
{
    struct statvfs fs;
    struct stat st;
    if (d->offline || statvfs(d->path, &fs) != 0 || stat(d->path, &st) != 0)
        return;
    d->bytes = 0;
    d->free = (int64_t)(fs.f_bavail * fs.f_frsize);
    d->total = (int64_t)(fs.f_blocks * fs.f_frsize);
    d->device = st.st_dev;
}

/* A log dir with a staged capacity counts as a separate device, although all log dirs of a clone share a file
 * system. */
static void apply_staged_disk(struct query *q, struct broker_info *b, int dir)
{
    struct disk_info *d = &b->disks.items[dir];
    struct staged_disk staged;
    g_autofree char *path = staged_disk_path(b->id, dir);
    if (d->offline || !mirror_exists(q->tree, path))
        return;
    d->total = d->free = UNKNOWN;
    d->device = 0;
    if (!staged_disk_read(q->tree, b->id, dir, &staged))
        return;
    d->total = staged.total;
    if (d->bytes != UNKNOWN)
        d->free = staged_disk_free(&staged, d->bytes);
}

static void read_log(const struct staged_reading *staged, const struct inventory *v, struct broker_info *b,
        const struct log_location *log)
{
    struct disk_info *d = &b->disks.items[log->dir];
    struct partition_info *p = topic_partition_info(inventory_topic(v, log->topic), log->partition);
    struct replica_info *r = partition_replica(p, b->id);
    int64_t measured = d->offline ? UNKNOWN : measure_log(d->path, log), bytes = measured;
    if (measured == NO_DIRECTORY) /* It takes no space on the disk, and the replica's size stays unknown. */
        return;
    if (measured == 0)
        bytes = staged_replica_bytes(staged, log->topic, log->partition, b->id);
    d->bytes = bytes == UNKNOWN || d->bytes == UNKNOWN ? UNKNOWN : add_saturating(d->bytes, bytes);
    b->has_logs = true;
    if (!r)
        return;
    p->adopted |= measured > 0;
    r->bytes = bytes;
    r->invalid = measured == 0 && bytes == UNKNOWN;
    r->dir = log->dir;
}

static void read_broker(
        struct query *q, const struct staged_reading *staged, const struct inventory *v, struct broker_info *b)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    struct log_scan s = {.query = q, .inventory = v, .broker = b};
    s.lists_all = v->whole || (v->all_disks && mirror_exists(q->tree, STAGED_DISKS));
    brokers->inspect(brokers->ctx, b->id, note_logs, &s);
    if (!b->responds)
        b->no_logs = (struct failure){ETIMEDOUT, query_format(q, "broker %d is not running", b->id)};
    WIRE_FOREACH (d, b->disks) {
        g_autofree char *path = relocated_path(d->path);
        d->path = query_format(q, "%s", path);
        measure_disk(d);
    }
    WIRE_FOREACH (log, s.logs)
        read_log(staged, v, b, log);
    for (int dir = 0; s.lists_all && dir < b->disks.n; dir++)
        apply_staged_disk(q, b, dir);
}

static void note_full_logs(void *ret, const struct hosted_view *b)
{
    if (b->now.full_logs)
        *(struct full_logs **)ret = b->now.full_logs;
}

static bool may_be_adopted(struct full_logs *full_logs, const char *topic, const struct partition_info *p)
{
    g_autofree int32_t *ids = g_new(int32_t, (gsize)p->replicas.n);
    for (int32_t k = 0; k < p->replicas.n; k++)
        ids[k] = p->replicas.items[k].broker;
    g_autoptr(BrokerIds) replicas = broker_ids_new(ids, (size_t)p->replicas.n);
    return full_logs_possible(full_logs, topic, p->id, replicas);
}

static void hosted_logs(struct query *q, struct inventory *v)
{
    const struct brokers_port *brokers = q->readers->config.brokers;
    g_autoptr(GHashTable) topics = topic_cache_new();
    struct staged_reading staged = {.tree = q->tree, .topics = topics};
    brokers->inspect(brokers->ctx, -1, note_full_logs, (void *)&staged.full_logs);
    add_brokers(q, v);
    WIRE_FOREACH (b, v->brokers)
        read_broker(q, &staged, v, b);
    FOREACH_PARTITION (t, p, v)
        p->adopted = p->adopted || may_be_adopted(staged.full_logs, t->name, p);
}

/* ---- offsets ---- */

static void read_staged_offsets(struct query *q, const char *topic, struct partition_info *p)
{
    struct staged_offsets staged;
    if (!staged_offsets_read(q->tree, topic, p->id, &staged)) {
        query_fail(q, EIO, "the staged offsets of %s-%d are invalid: write them again", topic, p->id);
        return;
    }
    p->start = staged.start;
    p->end = p->stable = staged.end;
    p->last_write_ms = staged.last_write_ms;
    if (p->time_ms == 0)
        return;
    p->at_time = staged_offset_at(&staged, p->time_ms);
    p->found_ms = p->at_time < p->end ? staged.last_write_ms : UNKNOWN;
    p->is_guess = staged_offset_is_guess(&staged, p->time_ms);
}

static void hosted_offsets(struct query *q, struct inventory *v, unsigned which)
{
    bool may_have_adopted = false;
    FOREACH_PARTITION (t, p, v)
        may_have_adopted |= p->end == UNKNOWN;
    if (may_have_adopted && v->brokers.n == 0)
        hosted_logs(q, v);
    FOREACH_PARTITION (t, p, v) {
        if (p->leader < 0)
            query_fail(q, EIO, "%s-%d has no leader, so its end offset is unknown", t->name, p->id);
        else if (p->adopted)
            query_fail(q, ENODATA, "%s-%d may hold adopted messages, which hosted brokers do not read", t->name, p->id);
        else if (t->uncounted)
            p->start = p->end = p->stable = 0;
        else
            read_staged_offsets(q, t->name, p);
    }
}

const struct cluster_reader hosted_reader = {
        .topics = tree_topics,
        .logs = hosted_logs,
        .offsets = hosted_offsets,
        .min_isr = hosted_min_isr,
        .list_groups = hosted_list_groups,
        .describe_groups = hosted_describe_groups,
};
