/* Reads the groups for a snapshot, with what the rules about consumers need to know of their partitions. */
#include <errno.h>
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/message_ages.h"
#include "controller/admin/readers/second_reading.h"
#include "controller/admin/readers/unowned.h"
#include "controller/mount/state/health_reading.h"
#include "fs/base/clock.h"

#define TRANSACTIONS_TOPIC "__transaction_state"

/* A service keeps its transactions elsewhere, or hides its internal topics. Hosted brokers lack them too. */
static bool may_hide_internal_topics(struct query *q)
{
    if (!q->kind.polled || !q->metadata)
        return false;
    if (q->readers->service.group_hash == GROUP_HASH_REDPANDA)
        return true;
    return !lookup_topic_exists(q->tree, OFFSETS_TOPIC) &&
           !api_versions_show_hosted(query_ask_any(q, api_versions_request(), -1));
}

static bool may_have_transactions(struct query *q, const struct inventory *known)
{
    struct inventory named = {0};
    const char *name = TRANSACTIONS_TOPIC;
    if (!q->kind.polled)
        return lookup_topic_exists(q->tree, name);
    if (!known && !live_topics(q, &named, &(topic_names){.items = &name, .n = 1}))
        return true;
    const struct topic_info *t = inventory_topic(known ? known : &named, name);
    return (t && !t->gone) || may_hide_internal_topics(q);
}

/* A step retries only if the query has not failed before, so its failure is taken at once. */
static void take_failure(struct query *q, struct snapshot *s)
{
    const char *why = take_doubt(q);
    if (!s->groups_failure)
        s->groups_failure = why;
}

/* `known` has all topics of a live cluster, or is NULL. */
static void add_groups(
        struct query *q, struct snapshot *s, group_list groups, const char *failure, const struct inventory *known)
{
    g_autofree char *bootstrap = lookup_bootstrap_option(q->tree);
    s->bootstrap_option = query_format(q, "%s", bootstrap);
    s->groups = groups;
    s->groups_failure = failure;
    add_unowned_partitions(q, &groups, known);
    take_failure(q, s);
    confirm_commits_beyond_end(q, &groups);
    take_failure(q, s);
    bool has_suspect = read_message_ages(q, &groups, s->now_ms - s->max_lag_ms);
    take_failure(q, s);
    confirm_commits_before_start(q, &groups);
    take_failure(q, s);
    s->may_have_transactions = has_suspect && may_have_transactions(q, known);
    take_failure(q, s);
    s->now_ms = wall_time_ms(); /* A message that was written during the reading is not from the future. */
}

void snapshot_add_groups(struct query *q, struct snapshot *s, group_list groups, const char *failure)
{
    add_groups(q, s, groups, failure, NULL);
}

/* Until such a broker has left the ISR, the coordinators wait for it too, and asking them would cost more timeouts. */
static const struct broker_health *find_silent_offsets_replica(const struct snapshot *s)
{
    const struct topic_info *t = inventory_topic(&s->topics, OFFSETS_TOPIC);
    if (!t || !s->kind.remote_brokers)
        return NULL;
    WIRE_FOREACH (p, t->partitions) {
        WIRE_FOREACH (replica, p->replicas) {
            const struct broker_health *b = snapshot_broker(s, replica->broker);
            if (replica->in_sync && b && b->failure)
                return b;
        }
    }
    return NULL;
}

/* The tree has all topics, but the brokers leave out the offsets in those that this user may not describe. */
static const char *find_hidden_by_brokers(struct health_reading *r)
{
    struct query *q = r->query;
    struct inventory named = {0};
    topic_names names = {0};
    if (!mirror_exists(q->tree, "/kafka-acl")) {
        if (live_hides_topics(q))
            query_fail(q, EACCES, "this user needs the Describe permission on all topics");
        return take_doubt(q);
    }
    WIRE_FOREACH (t, r->snapshot->topics.topics)
        if (!lookup_is_internal(t->name))
            *wire_add(q->memory, names) = t->name;
    live_topics(q, &named, &names);
    WIRE_FOREACH (t, named.topics)
        if (t->unknown.err == EACCES)
            query_fail_with(q, t->unknown);
    return take_doubt(q);
}

static void read_groups(struct health_reading *r)
{
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    const struct broker_health *silent = find_silent_offsets_replica(s);
    if (silent) {
        snapshot_add_gap(s, ABOUT_GROUPS, NULL,
                query_format(q, "broker %d does not respond, and has replicas of " OFFSETS_TOPIC, silent->id));
        return;
    }
    group_list groups;
    const struct failure of_list = read_visible_groups(q, r->from_brokers ? &s->topics : NULL, &groups);
    const char *of_groups = take_doubt(q);
    query_fail_with(q, of_list);
    take_gap(r, ABOUT_GROUPS, NULL);
    add_groups(q, s, groups, of_groups, r->from_brokers && s->topics.whole ? &s->topics : NULL);
    if (groups.n == 0 || !q->kind.remote_brokers)
        return;
    const char *hidden = r->from_brokers ? r->hidden_topics : find_hidden_by_brokers(r);
    s->may_have_transactions |= r->hidden_topics != NULL;
    if (hidden)
        snapshot_add_gap(s, ABOUT_GROUPS, NULL, query_format(q, "Kafka hides the offsets of some topics: %s", hidden));
}

/* One topic's problems depend on the groups only if it has a transaction that is open and old. */
static bool has_old_transaction(struct health_reading *r)
{
    struct query *q = r->query;
    struct inventory *v = &r->snapshot->topics;
    bool found = false;
    if (!q->kind.remote_brokers)
        return false;
    FOREACH_PARTITION (t, p, v)
        p->time_ms = MAX(r->snapshot->now_ms - r->snapshot->max_lag_ms, 1);
    live_offsets(q, v, OFFSET_END | OFFSET_AT_TIME | OFFSET_STABLE);
    take_gap(r, ABOUT_GROUPS, NULL);
    FOREACH_PARTITION (t, p, v)
        found |= p->stable >= 0 && p->stable < p->at_time;
    return found;
}

void read_groups_for_health(struct health_reading *r)
{
    if (r->query->reader && (!r->file->topic || has_old_transaction(r)))
        read_groups(r);
}
