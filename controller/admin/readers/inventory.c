#include "controller/admin/readers/inventory.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* ---- building ---- */

struct partition_info *add_partition(struct query *q, struct topic_info *t, int32_t id)
{
    struct partition_info *p = wire_add(q->memory, t->partitions);
    *p = (struct partition_info){.id = id,
            .leader = -1,
            .min_isr = UNKNOWN,
            .start = UNKNOWN,
            .end = UNKNOWN,
            .log_end = UNKNOWN,
            .stable = UNKNOWN,
            .found_ms = UNKNOWN,
            .oldest_ms = UNKNOWN,
            .last_write_ms = UNKNOWN,
            .at_time = UNKNOWN};
    return p;
}

struct replica_info *add_replica(struct query *q, struct partition_info *p, int32_t broker)
{
    struct replica_info *r = wire_add(q->memory, p->replicas);
    *r = (struct replica_info){.broker = broker, .bytes = UNKNOWN, .min_isr = UNKNOWN};
    return r;
}

void add_brokers(struct query *q, struct inventory *v)
{
    g_autoptr(GHashTable) set = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) known = v->whole || v->all_disks ? query_brokers(q) : NULL;
    g_autoptr(GPtrArray) of_kraft = v->whole ? mirror_children(q->tree, "/kraft/brokers") : NULL;
    for (guint k = 0; known && k < known->len; k++)
        g_hash_table_add(set, GINT_TO_POINTER(g_array_index(known, int32_t, k)));
    for (guint k = 0; of_kraft && q->kind.remote_brokers && k < of_kraft->len; k++)
        g_hash_table_add(set, GINT_TO_POINTER((int32_t)g_ascii_strtoll(of_kraft->pdata[k], NULL, 10)));
    FOREACH_PARTITION (t, p, v)
        WIRE_FOREACH (r, p->replicas)
            g_hash_table_add(set, GINT_TO_POINTER(r->broker));
    g_autoptr(GArray) ids = ids_sorted_keys(set);
    for (guint k = 0; k < ids->len; k++)
        wire_add(q->memory, v->brokers)->id = g_array_index(ids, int32_t, k);
}

static int compare_topics(const void *a, const void *b)
{
    return strcmp(((const struct topic_info *)a)->name, ((const struct topic_info *)b)->name);
}

/* id_compare() works on partitions and brokers because the id is their first member. */
void inventory_sort(struct inventory *v)
{
    WIRE_SORT(v->topics, compare_topics);
    WIRE_FOREACH (t, v->topics)
        WIRE_SORT(t->partitions, id_compare);
}

static void read_moves_of_topic(struct query *q, const struct topic_info *t)
{
    g_autoptr(TopicAssignment) a = topic_assignment_read(q->tree, t->name, NULL);
    for (guint k = 0; a && k < a->partitions->len; k++) {
        const struct partition_assignment *move = &g_array_index(a->partitions, struct partition_assignment, k);
        struct partition_info *p = topic_partition_info(t, move->partition);
        if (!p || !partition_is_moving(move))
            continue;
        p->moving = true;
        for (uint32_t i = 0; i < move->adding->n; i++)
            (partition_replica(p, move->adding->id[i]) ?: add_replica(q, p, move->adding->id[i]))->adding = true;
    }
}

void read_moves_from_tree(struct query *q, struct inventory *v)
{
    WIRE_FOREACH (t, v->topics)
        read_moves_of_topic(q, t);
    /* Before Kafka 2.4, a topic's znode does not show a reassignment. Only /admin/reassign_partitions does. */
    g_autoptr(Bytes) plan = lookup_data(q->tree, REASSIGN_PARTITIONS);
    g_autoptr(GArray) entries = reassignment_entries(plan);
    if (bytes_error(plan) != 0)
        query_fail(q, bytes_error(plan), "depends on " REASSIGN_PARTITIONS ", which cannot be read");
    for (guint k = 0; k < entries->len; k++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, k);
        struct partition_info *p = topic_partition_info(inventory_topic(v, e->topic), e->partition);
        for (uint32_t i = 0; p && !p->moving && e->replicas && i < e->replicas->n; i++) {
            struct replica_info *r = partition_replica(p, e->replicas->id[i]) ?: add_replica(q, p, e->replicas->id[i]);
            r->adding = !r->in_sync;
        }
    }
}

void add_unbegun_moves(struct query *q, struct inventory *v, const GArray *entries)
{
    for (guint k = 0; k < entries->len; k++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, k);
        struct partition_info *p = topic_partition_info(inventory_topic(v, e->topic), e->partition);
        for (uint32_t i = 0; p && i < e->replicas->n; i++) {
            if (partition_replica(p, e->replicas->id[i]))
                continue;
            struct replica_info *r = add_replica(q, p, e->replicas->id[i]);
            r->adding = r->waits = true;
        }
    }
}

/* ---- reading ---- */

struct topic_info *inventory_topic(const struct inventory *v, const char *name)
{
    return v && name ? WIRE_SEARCH(v->topics, &(struct topic_info){.name = name}, compare_topics) : NULL;
}

struct broker_info *inventory_broker(const struct inventory *v, int32_t id)
{
    return v ? WIRE_SEARCH(v->brokers, &id, id_compare) : NULL;
}

struct partition_info *topic_partition_info(const struct topic_info *t, int32_t id)
{
    return t ? WIRE_SEARCH(t->partitions, &id, id_compare) : NULL;
}

struct replica_info *partition_replica(const struct partition_info *p, int32_t broker)
{
    if (p)
        WIRE_FOREACH (r, p->replicas)
            if (r->broker == broker)
                return r;
    return NULL;
}

bool partition_is_on_the_move(const struct partition_info *p)
{
    WIRE_FOREACH (r, p->replicas)
        if (r->adding)
            return true;
    return p->moving;
}

bool topic_is_on_the_move(const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions)
        if (partition_is_on_the_move(p))
            return true;
    return false;
}

bool topic_lacks_min_isr(const struct topic_info *t)
{
    WIRE_FOREACH (p, t->partitions)
        if (p->min_isr == UNKNOWN && !p->is_undescribed)
            return true;
    return false;
}

unsigned partition_faults(const struct topic_info *t, const struct partition_info *p)
{
    if (t->is_deleting || t->unknown.err != 0 || p->is_undescribed)
        return 0;
    struct replica_counts n = {.has_leader = p->leader >= 0, .min_isr = p->min_isr};
    WIRE_FOREACH (r, p->replicas) {
        /* In an unrecorded move, a replica that has failed looks like a new one. */
        bool is_extra = p->has_unrecorded_move ? r->waits : r->adding;
        n.in_sync += r->in_sync;
        n.replication_factor += !is_extra;
    }
    return faults_of(n);
}

bool replica_remains(const struct inventory *v, const struct replica_info *r, int32_t without)
{
    const struct broker_info *b = inventory_broker(v, r->broker);
    return r->broker != without && r->in_sync && b && b->responds && r->bytes != UNKNOWN;
}

struct replica_counts partition_without(const struct inventory *v, const struct partition_info *p, int32_t broker)
{
    struct replica_counts n = {.min_isr = UNKNOWN};
    WIRE_FOREACH (r, p->replicas) {
        n.replication_factor += !r->adding;
        if (replica_remains(v, r, broker)) {
            n.has_leader = true;
            n.in_sync++;
            n.min_isr = MAX(n.min_isr, r->min_isr);
        }
    }
    return n;
}

struct topic_info *read_topic(struct query *q, const char *name, struct inventory *v)
{
    if (!q->reader->topics(q, v, &(topic_names){.items = &name, .n = 1}))
        return NULL;
    struct topic_info *t = inventory_topic(v, name);
    query_fail_with(q, t->unknown);
    return t->unknown.err == 0 ? t : NULL;
}

bool check_tells_isr(struct query *q)
{
    if (q->readers->service.hides_isr)
        query_fail(
                q, EOPNOTSUPP, "the cluster does not tell which replicas are in sync: its ISR always has all of them");
    return !q->readers->service.hides_isr;
}

bool check_described(struct query *q, const struct topic_info *t)
{
    query_fail_with(q, t->unknown);
    WIRE_FOREACH (p, t->partitions) {
        if (p->replicas.n == 0) {
            query_fail(q, EOPNOTSUPP, "the cluster does not tell the replicas of %s-%d", t->name, p->id);
            return false;
        }
    }
    return t->unknown.err == 0;
}

int64_t replica_bytes(struct query *q, const struct inventory *v, const struct topic_info *t,
        const struct partition_info *p, const struct replica_info *r)
{
    if (r->bytes != UNKNOWN)
        return add_saturating(r->bytes, r->future_bytes);
    const struct broker_info *b = inventory_broker(v, r->broker);
    const char *offline = NULL;
    if (r->invalid)
        query_fail(q, EIO, "the staged sizes of %s-%d are invalid: write them again", t->name, p->id);
    if (b) {
        query_fail_with(q, b->no_logs);
        WIRE_FOREACH (d, b->disks)
            offline = d->offline ? d->path : offline;
    }
    query_fail(q, offline ? EIO : EBUSY, "broker %d does not report its replica of %s-%d%s%s", r->broker, t->name,
            p->id, offline ? " and has an offline log dir: " : "; ", offline ? offline : "try again");
    return UNKNOWN;
}

/* People delete topics that look empty, so one replica that cannot be measured makes the sum unknown. */
int64_t topic_bytes(struct query *q, const struct inventory *v, const struct topic_info *t)
{
    bool failed = q->failure.err != 0, known = check_described(q, t);
    int64_t sum = 0;
    WIRE_FOREACH (p, t->partitions) {
        WIRE_FOREACH (r, p->replicas) {
            int64_t bytes = replica_bytes(q, v, t, p, r);
            known &= bytes != UNKNOWN;
            sum = add_saturating(sum, MAX(bytes, 0));
        }
    }
    if (!known && !failed && sum > 0)
        q->failure.why = query_format(q, "%s (the other replicas hold %" PRId64 " bytes)", q->failure.why, sum);
    return known ? sum : UNKNOWN;
}

int64_t topic_messages(const struct topic_info *t)
{
    int64_t sum = 0;
    WIRE_FOREACH (p, t->partitions) {
        if (p->start < 0 || p->end < p->start)
            return UNKNOWN;
        sum = add_saturating(sum, p->end - p->start);
    }
    return t->unknown.err == 0 ? sum : UNKNOWN;
}

/* The newest message may be in any partition that is not known to be empty, so each of them needs a time. */
int64_t topic_last_write_ms(const struct topic_info *t)
{
    int64_t newest = UNKNOWN;
    WIRE_FOREACH (p, t->partitions) {
        if (p->last_write_ms < 0 && (p->end < 0 || p->end != p->start))
            return UNKNOWN;
        newest = MAX(newest, p->last_write_ms);
    }
    return newest;
}
