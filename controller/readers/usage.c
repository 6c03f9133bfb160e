#include "controller/readers/usage.h"

#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/requirements.h"
#include "controller/kafka/staged.h"
#include "controller/readers/groups.h"
#include "controller/readers/live.h"

static struct topic_usage *wanted_at(const struct usage *u, guint k)
{
    return &g_array_index(u->topics, struct topic_usage, k);
}

/* Fills the inventory with the wanted topics. On a hosted cluster it skips those without staged values. To find hidden
 * topics, it first reads all topics and their logs. Returns false if there is no inventory. */
static bool read_topics(struct query *q, struct usage *u, struct inventory *v)
{
    const struct cluster_reader *reader = q->reader;
    bool whole = u->find_hidden && q->facts.remote_brokers;
    topic_names names = {0};
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_usage *wanted = wanted_at(u, k);
        wanted->uncounted = !q->facts.remote_brokers && !staged_has(q->tree, STAGED_OFFSETS, wanted->name);
        u->uncounted |= wanted->uncounted;
        if (!wanted->uncounted || staged_has(q->tree, STAGED_SIZES, wanted->name))
            *wire_add(q->memory, names) = wanted->name;
    }
    if (!q->facts.remote_brokers && (!reader || names.n == 0))
        return false;
    bool known = reader->topics(q, v, whole ? NULL : &names);
    if (known && whole) {
        reader->logs(q, v);
        live_check_complete(q, v);
    }
    if (whole && q->failure.err != 0 && !u->hidden)
        u->hidden = g_strdup(q->failure.why);
    if (!known)
        return false;
    const struct inventory all = *v;
    memset(&v->topics, 0, sizeof v->topics);
    WIRE_FOREACH (name, names)
        if (inventory_topic(&all, *name))
            *wire_add(q->memory, v->topics) = *inventory_topic(&all, *name);
    inventory_sort(v);
    return true;
}

/* An under-replicated partition may have messages beyond the high watermark, which clients do not see. */
static bool may_hide_messages(const struct partition_info *p)
{
    bool in_sync = true;
    WIRE_FOREACH (r, p->replicas)
        in_sync &= r->in_sync;
    const struct replica_info *leader = partition_replica(p, p->leader);
    return !in_sync && !(leader && leader->bytes == 0);
}

/* Returns an upper bound, because Kafka deletes only whole segments. A size cannot be converted to an offset, so all
 * messages count if the log may exceed retention.bytes. A size of 0 for a log with messages means that no size was
 * staged, and counts as unknown. */
static int64_t count_expiring(const struct topic_usage *wanted, const struct partition_info *p, bool tiered)
{
    const struct replica_info *leader = partition_replica(p, p->leader);
    int64_t bytes = leader && !tiered ? leader->bytes : UNKNOWN, messages = p->end - p->start;
    if (wanted->retention_bytes >= 0 && (bytes <= 0 || bytes >= wanted->retention_bytes))
        return messages;
    if (wanted->retention_ms < 0)
        return 0;
    if (p->at_time == UNKNOWN || p->is_guess)
        return messages;
    return CLAMP(p->at_time - p->start, 0, messages);
}

/* With tiered storage, the local logs hold only a part of the topic. */
static bool is_tiered(const struct query *q, const char *topic)
{
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    g_autoptr(GHashTable) config = config_pairs(data);
    return requirements_is_true(config, "remote.storage.enable");
}

static void count(struct query *q, const struct topic_info *t, struct topic_usage *wanted)
{
    bool tiered = wanted->retention_bytes >= 0 && is_tiered(q, t->name);
    query_fail_with(q, t->unknown);
    wanted->messages = topic_messages(t);
    if (wanted->messages == UNKNOWN)
        return;
    wanted->empty = wanted->messages == 0;
    wanted->expiring = wanted->ends = 0;
    WIRE_FOREACH (p, t->partitions) {
        wanted->ends = add_saturating(wanted->ends, p->end);
        wanted->expiring = add_saturating(wanted->expiring, count_expiring(wanted, p, tiered));
        wanted->ages_unknown |= p->is_guess;
        if (wanted->empty && may_hide_messages(p)) {
            query_fail(q, EBUSY, "%s-%d is under-replicated, and may have messages that are not committed", t->name,
                    p->id);
            wanted->empty = false;
            wanted->at_least = true;
        }
        if (p->stalled) {
            query_fail(q, EBUSY, "too few replicas of %s-%d keep up, so it may have messages that are not committed",
                    t->name, p->id);
            wanted->empty = false;
            wanted->at_least = true;
        }
    }
}

static void read_messages(struct query *q, struct usage *u, struct inventory *v)
{
    int64_t then_ms = g_get_real_time() / 1000 + u->ahead_ms;
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_info *t = inventory_topic(v, wanted_at(u, k)->name);
        if (t && wanted_at(u, k)->retention_ms >= 0)
            WIRE_FOREACH (p, t->partitions)
                p->time_ms = MAX(then_ms - wanted_at(u, k)->retention_ms, 1);
    }
    g_autoptr(GPtrArray) logs = NULL; /* The hosted reader reads the logs with the offsets. */
    if (q->facts.remote_brokers && !v->whole)
        logs = live_logs_send(q, v);
    q->reader->offsets(
            q, v, OFFSET_START | OFFSET_END | OFFSET_AT_TIME | (u->detail == USAGE_ALL ? OFFSET_LAST_WRITE : 0));
    if (logs)
        live_logs_read(q, v, logs);
    live_find_stalled(q, v);
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_usage *wanted = wanted_at(u, k);
        const struct topic_info *t = inventory_topic(v, wanted->name);
        if (!t || wanted->uncounted)
            continue;
        count(q, t, wanted);
        if (u->detail == USAGE_ALL)
            wanted->last_write_ms = topic_last_write_ms(t);
    }
}

static void read_groups(struct query *q, struct usage *u)
{
    group_list groups;
    if (!read_all_groups(q, &groups))
        return;
    WIRE_FOREACH (g, groups)
        check_topics_known(q, g);
    if (q->failure.err != 0)
        return;
    for (guint k = 0; k < u->topics->len; k++)
        wanted_at(u, k)->groups = g_ptr_array_new_with_free_func(g_free);
    WIRE_FOREACH (g, groups) {
        g_autoptr(GHashTable) topics = group_topics(g);
        for (guint k = 0; k < u->topics->len; k++)
            if (g_hash_table_contains(topics, wanted_at(u, k)->name))
                g_ptr_array_add(
                        wanted_at(u, k)->groups, g_strconcat(g->name, g->members.n > 0 ? " (active)" : "", NULL));
    }
    for (guint k = 0; k < u->topics->len; k++) {
        if (wanted_at(u, k)->groups->len > 0)
            continue;
        check_subscriptions_known(q, &groups);
        if (q->failure.err != 0)
            g_clear_pointer(&wanted_at(u, k)->groups, g_ptr_array_unref);
    }
}

static void keep_failure(struct query *q, struct usage *u)
{
    struct failure failure = query_take_failure(q);
    if (failure.err != 0 && !u->unknown)
        u->unknown = g_strdup(failure.why ? failure.why : g_strerror(failure.err));
}

void usage_read(struct query *q, struct usage *u)
{
    struct inventory v;
    if (u->topics->len == 0 && !u->find_hidden)
        return;
    bool described = read_topics(q, u, &v), wants_groups = u->detail == USAGE_ALL;
    if (described)
        read_messages(q, u, &v);
    for (guint k = 0; k < u->topics->len; k++) {
        const struct topic_info *t = described ? inventory_topic(&v, wanted_at(u, k)->name) : NULL;
        if (t && u->detail == USAGE_ALL)
            wanted_at(u, k)->bytes = topic_bytes(q, &v, t);
        wants_groups |= u->detail == USAGE_READERS && !wanted_at(u, k)->empty;
    }
    keep_failure(q, u);
    if (wants_groups && (described || !q->facts.remote_brokers))
        read_groups(q, u);
    keep_failure(q, u);
}
