/* `brokers/B/safe_to_stop`. Whatever cannot be known is a reason for `no`. */
#include <errno.h>
#include <string.h>
#include "controller/state/files.h"
#include "controller/state/live.h"
#include "fs/base/text.h"

/* The replicas that would be left in sync. One counts only if its broker has just shown that it has the log. */
static int32_t count_others(const struct query *q, const struct inventory *v, const struct partition_info *p)
{
    int32_t n = 0;
    WIRE_FOREACH (r, p->replicas) {
        const struct broker_info *b = inventory_broker(v, r->broker);
        n += r->broker != q->broker && r->in_sync && b && b->responds && r->bytes != UNKNOWN;
    }
    return n;
}

/* The first partition that would suffer, and how many more would. NULL: none. */
static const char *find_harm(struct query *q, const struct inventory *v)
{
    const char *leaderless = NULL, *below = NULL;
    int n = 0;
    FOREACH_PARTITION (t, p, v) {
        int32_t others = count_others(q, v, p);
        if (t->unknown.err != 0 || !partition_replica(p, q->broker) || (others > 0 && others >= p->min_isr))
            continue;
        n++;
        if (others == 0 && !leaderless)
            leaderless = query_format(q, "%s-%d would have no leader", t->name, p->id);
        else if (others > 0 && !below)
            below = query_format(q, "%s-%d would have %d in-sync replica%s, and min.insync.replicas is %d", t->name,
                    p->id, others, others == 1 ? "" : "s", p->min_isr);
    }
    if (n == 0)
        return NULL;
    int more = n - (leaderless != NULL) - (below != NULL);
    return query_format(q, "%s%s%s%s", leaderless ?: "", leaderless && below ? "; " : "", below ?: "",
            more > 0 ? query_format(q, " (and %d more partition%s)", more, more == 1 ? "" : "s") : "");
}

/* Fails the query if the inventory is not enough for a yes. False: it is not even enough to name a partition. */
static bool read_cluster(struct query *q, struct inventory *v)
{
    const struct cluster_reader *reader = q->state->reader;
    if (!reader->topics(q, v, NULL))
        return false;
    if (query_is_live(q))
        live_second_opinion(q, v);
    reader->logs(q, v);
    WIRE_FOREACH (b, v->brokers)
        if (b->responds && b->no_logs.err != 0)
            query_fail(q, b->no_logs.err, "topics may be hidden: %s", b->no_logs.why);
    if (q->failure.err != 0)
        return false;
    if (query_is_live(q))
        live_check_complete(q, v);
    WIRE_FOREACH (t, v->topics)
        check_described(q, t);
    reader->min_isr(q, v, q->broker);
    return true;
}

void read_safe_to_stop(struct query *q)
{
    struct inventory v;
    find_broker(q);
    if (q->failure.err != 0)
        return;
    const char *harm = read_cluster(q, &v) ? find_harm(q, &v) : NULL;
    if (!harm && q->failure.err == 0 && query_is_live(q) && mirror_exists(q->tree, DIALECT_KRAFT))
        quorum_check_without(q, &v);
    if (q->state->config.source.live &&
            !q->state->config.source.polled) /* without ZooKeeper, no leader could be moved */
        query_require_current(q, /* reassuring= */ true);
    struct failure failure = query_take_failure(q);
    const char *why = harm ? harm : failure.why;
    g_string_append(q->text, why ? "no: " : "yes");
    if (why)
        text_append_printable(q->text, why, strlen(why));
    g_string_append_c(q->text, '\n');
}
