/* `brokers/B/safe_to_stop`. Whatever cannot be known is a reason for `no`. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/live.h"
#include "controller/mount/state/files.h"
#include "fs/base/text.h"

/* Returns whether the partition's replicas are being deleted with their topic, or already were. The replica states
 * cannot tell, because a new controller resets them. A marker that was loaded from a dump can claim a deletion that has
 * not started here, so the partition must also have lost its leader. Live brokers do not list such a partition. */
static bool is_being_deleted(const struct query *q, const struct topic_info *t, const struct partition_info *p)
{
    return !q->kind.remote_brokers && p->leader < 0 && lookup_deletion_has_started(q->tree, t->name);
}

/* The first partition that would suffer, and how many more would. NULL: none. */
static const char *find_harm(struct state_file *f, const struct inventory *v)
{
    const char *leaderless = NULL, *below = NULL;
    int n = 0;
    FOREACH_PARTITION (t, p, v) {
        if (t->unknown.err != 0 || !partition_replica(p, f->broker) || is_being_deleted(f->query, t, p))
            continue;
        const struct replica_counts left = partition_without(v, p, f->broker);
        if (!(faults_of(left) & FAULT_UNDER_MIN_ISR))
            continue;
        n++;
        if (!left.has_leader && !leaderless)
            leaderless = query_format(f->query, "%s-%d would have no leader", t->name, p->id);
        else if (left.has_leader && !below)
            below = query_format(f->query, "%s-%d would have %d in-sync replica%s, and min.insync.replicas is %d",
                    t->name, p->id, left.in_sync, left.in_sync == 1 ? "" : "s", left.min_isr);
    }
    if (n == 0)
        return NULL;
    int more = n - (leaderless != NULL) - (below != NULL);
    return query_format(f->query, "%s%s%s%s", leaderless ?: "", leaderless && below ? "; " : "", below ?: "",
            more > 0 ? query_format(f->query, " (and %d more partition%s)", more, more == 1 ? "" : "s") : "");
}

/* Fails the query if the inventory is not enough for a yes. False: it is not even enough to name a partition. */
static bool read_cluster(struct state_file *f, struct inventory *v)
{
    const struct cluster_reader *reader = f->query->reader;
    if (!check_tells_isr(f->query) || !reader->topics(f->query, v, NULL))
        return false;
    if (f->query->kind.remote_brokers)
        live_second_opinion(f->query, v);
    reader->logs(f->query, v);
    WIRE_FOREACH (b, v->brokers)
        if (b->responds && b->no_logs.err != 0)
            query_fail(f->query, b->no_logs.err, "topics may be hidden: %s", b->no_logs.why);
    if (f->query->failure.err != 0)
        return false;
    if (f->query->kind.remote_brokers)
        live_check_complete(f->query, v);
    WIRE_FOREACH (t, v->topics)
        check_described(f->query, t);
    return true;
}

/* What the `safe_to_stop` files of several brokers have in common when they share one read of the cluster. */
struct shared_read {
    struct inventory inventory;
    bool names_partitions;
    struct failure failure;
    struct quorum_watch quorum;
};

static struct shared_read *get_shared_read(struct state_file *f)
{
    struct shared_read *s = f->shared_read;
    if (!s) {
        f->shared_read = s = arena_alloc(f->query->memory, sizeof *s);
        *s = (struct shared_read){0};
        s->names_partitions = read_cluster(f, &s->inventory);
        s->failure = f->query->failure;
    }
    query_fail_with(f->query, s->failure);
    return s;
}

void read_safe_to_stop(struct state_file *f)
{
    find_broker(f);
    if (f->query->failure.err != 0)
        return;
    struct shared_read *s = get_shared_read(f);
    if (s->names_partitions)
        f->query->reader->min_isr(f->query, &s->inventory, f->broker);
    const char *harm = s->names_partitions ? find_harm(f, &s->inventory) : NULL;
    if (!harm && f->query->failure.err == 0 && f->query->kind.remote_brokers && f->query->kraft)
        quorum_check_without(f->query, &s->quorum, &s->inventory, f->broker);
    if (f->query->kind.in_zookeeper) /* without ZooKeeper, no leader could be moved */
        query_require_current(f->query, /* reassuring= */ true);
    struct failure failure = query_take_failure(f->query);
    const char *why = harm ? harm : failure.why;
    g_string_append(f->text, why ? "no: " : "yes");
    if (why)
        text_append_printable(f->text, why, strlen(why));
    if (!harm && failure.err == EOPNOTSUPP) /* The recipe for restarts stops at these words. */
        g_string_append(f->text, "; waiting does not help");
    g_string_append_c(f->text, '\n');
}
