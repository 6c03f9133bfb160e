#include "controller/admin/readers/topic_usage.h"

#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/requirements.h"
#include "controller/kafka/staged.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/log_settings.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/admin/readers/topic_users.h"
#include "fs/base/clock.h"

static struct topic_usage *wanted_at(const struct usage *u, guint k)
{
    return &g_array_index(u->topics, struct topic_usage, k);
}

/* Fills the inventory with the wanted topics. On a hosted cluster it skips those without staged values. To find hidden
 * topics, it first reads all topics and their logs. Returns false if there is no inventory. */
static bool read_topics(struct query *q, struct usage *u, struct inventory *v)
{
    const struct cluster_reader *reader = q->reader;
    bool whole = u->find_hidden && q->kind.remote_brokers;
    topic_names names = {0};
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_usage *wanted = wanted_at(u, k);
        wanted->uncounted = !q->kind.remote_brokers && !staged_has(q->tree, STAGED_OFFSETS, wanted->name);
        u->uncounted |= wanted->uncounted;
        if (!wanted->uncounted || staged_has(q->tree, STAGED_SIZES, wanted->name))
            *wire_add(q->memory, names) = wanted->name;
    }
    if (!q->kind.remote_brokers && (!reader || names.n == 0))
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
static int64_t count_expiring(const struct topic_usage *wanted, const struct partition_info *p)
{
    const struct replica_info *leader = partition_replica(p, p->leader);
    int64_t bytes = leader && wanted->tiering == TIERING_OFF ? leader->bytes : UNKNOWN, messages = p->end - p->start;
    if (wanted->retention_bytes >= 0 && (bytes <= 0 || bytes >= wanted->retention_bytes))
        return messages;
    if (wanted->retention_ms < 0)
        return 0;
    if (p->at_time == UNKNOWN || p->is_guess)
        return messages;
    return CLAMP(p->at_time - p->start, 0, messages);
}

/* Returns the names of the topics for which Tiered Storage matters. */
static GPtrArray *topics_with_sizes(const struct usage *u)
{
    GPtrArray *topics = g_ptr_array_new();
    for (guint k = 0; k < u->topics->len; k++)
        if (u->detail == USAGE_ALL || wanted_at(u, k)->retention_bytes >= 0)
            g_ptr_array_add(topics, wanted_at(u, k)->name);
    return topics;
}

static void read_tiering(struct query *q, const struct usage *u, const GPtrArray *topics, Request *request)
{
    g_autoptr(GHashTable) overrides = overrides_read(q, topics, request, NULL);
    for (guint k = 0; k < u->topics->len; k++) {
        GHashTable *config = g_hash_table_lookup(overrides, wanted_at(u, k)->name);
        if (config)
            wanted_at(u, k)->tiering = requirements_is_true(config, REMOTE_STORAGE_ENABLE) ? TIERING_ON : TIERING_OFF;
    }
}

/* Only the time of expiry needs this, and Kafka tells it only from 3.0 on. So its absence is no failure. */
static void read_last_writes(struct query *q, const struct usage *u, const struct inventory *v)
{
    struct inventory aging = {.brokers = v->brokers};
    for (guint k = 0; k < u->topics->len; k++) {
        const struct topic_info *t = inventory_topic(v, wanted_at(u, k)->name);
        if (t && wanted_at(u, k)->retention_ms >= 0 && wanted_at(u, k)->messages > 0)
            *wire_add(q->memory, aging.topics) = *t;
    }
    inventory_sort(&aging);
    struct failure earlier = query_take_failure(q);
    if (aging.topics.n > 0 && q->kind.remote_brokers)
        q->reader->offsets(q, &aging, OFFSET_LAST_WRITE);
    q->failure = earlier;
    for (guint k = 0; k < u->topics->len; k++) {
        const struct topic_info *t = inventory_topic(&aging, wanted_at(u, k)->name);
        if (t)
            wanted_at(u, k)->last_write_ms = topic_last_write_ms(t);
    }
}

static void count(struct query *q, const struct topic_info *t, struct topic_usage *wanted)
{
    query_fail_with(q, t->unknown);
    wanted->messages = topic_messages(t);
    if (wanted->messages == UNKNOWN)
        return;
    wanted->empty = wanted->messages == 0;
    wanted->expiring = wanted->ends = 0;
    WIRE_FOREACH (p, t->partitions) {
        wanted->ends = add_saturating(wanted->ends, p->end);
        wanted->expiring = add_saturating(wanted->expiring, count_expiring(wanted, p));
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
    int64_t then_ms = wall_time_ms() + u->ahead_ms;
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_info *t = inventory_topic(v, wanted_at(u, k)->name);
        if (t && wanted_at(u, k)->retention_ms >= 0)
            WIRE_FOREACH (p, t->partitions)
                p->time_ms = MAX(then_ms - wanted_at(u, k)->retention_ms, 1);
    }
    g_autoptr(GPtrArray) logs = NULL; /* The hosted reader reads the logs with the offsets. */
    if (q->kind.remote_brokers && !v->whole)
        logs = live_logs_send(q, v);
    q->reader->offsets(
            q, v, OFFSET_START | OFFSET_END | OFFSET_AT_TIME | (u->detail == USAGE_ALL ? OFFSET_LAST_WRITE : 0));
    if (logs)
        live_logs_read(q, v, logs);
    live_find_stalled(q, v);
}

static void count_all(struct query *q, struct usage *u, const struct inventory *v)
{
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_usage *wanted = wanted_at(u, k);
        const struct topic_info *t = inventory_topic(v, wanted->name);
        if (!t || wanted->uncounted)
            continue;
        count(q, t, wanted);
        if (u->detail == USAGE_ALL)
            wanted->last_write_ms = topic_last_write_ms(t);
    }
    if (u->detail != USAGE_ALL)
        read_last_writes(q, u, v);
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
    g_autoptr(TopicUsers) index = topic_users_new(&groups);
    for (guint k = 0; k < u->topics->len; k++) {
        struct topic_usage *wanted = wanted_at(u, k);
        g_autoptr(GPtrArray) users = topic_users_of(index, wanted->name);
        wanted->groups = g_ptr_array_new_with_free_func(g_free);
        for (guint i = 0; i < users->len; i++) {
            const struct group *g = users->pdata[i];
            g_ptr_array_add(wanted->groups, g_strconcat(g->name, g->members.n > 0 ? " (active)" : "", NULL));
            wanted->holds_state |= topic_holds_state_of(wanted->name, g);
        }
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
    g_autoptr(GPtrArray) sized = topics_with_sizes(u);
    g_autoptr(Request) of_tiering = overrides_send(q, sized, (const char *[]){REMOTE_STORAGE_ENABLE, NULL});
    bool described = read_topics(q, u, &v), wants_groups = u->detail >= USAGE_GROUPS && u->topics->len > 0;
    if (described)
        read_messages(q, u, &v);
    read_tiering(q, u, sized, of_tiering);
    if (described)
        count_all(q, u, &v);
    for (guint k = 0; k < u->topics->len; k++) {
        const struct topic_info *t = described ? inventory_topic(&v, wanted_at(u, k)->name) : NULL;
        if (t && u->detail == USAGE_ALL)
            wanted_at(u, k)->bytes = topic_bytes(q, &v, t);
        wants_groups |= u->detail == USAGE_READERS && !wanted_at(u, k)->empty;
    }
    keep_failure(q, u);
    if (wants_groups && (described || !q->kind.remote_brokers))
        read_groups(q, u);
    keep_failure(q, u);
}
