#include "controller/admin/topics/topic_readers.h"

#include <string.h>
#include "controller/admin/write.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/hidden_topics.h"
#include "controller/admin/readers/stored_groups.h"
#include "controller/admin/readers/topic_users.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

/* Reading the groups has its own deadline, so that a warning cannot use up the time of the write. */
enum { READING_MS = 4000, MAX_NAMED = 20 };

struct topic_readers {
    struct query query; /* The query holds a failure if some groups are unknown. */
    group_list groups;
    TopicUsers *users;
    GHashTable *stateful; /* The set of the groups that have a changelog or repartition topic; NULL until needed. */
};

static GHashTable *find_stateful_groups(const struct topic_readers *r)
{
    GHashTable *stateful = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) topics = mirror_children(r->query.tree, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autoptr(GPtrArray) users = topic_users_of(r->users, topics->pdata[i]);
        for (guint k = 0; k < users->len; k++)
            if (topic_holds_state_of(topics->pdata[i], users->pdata[k]))
                g_hash_table_add(stateful, users->pdata[k]);
    }
    return stateful;
}

/* Kafka Streams can run as a classic group, so this also checks the group's client ids and the names of its topics. */
static bool is_streams_application(struct topic_readers *r, const struct group *g)
{
    WIRE_FOREACH (m, g->members)
        if (m->client && strstr(m->client, "-StreamThread-"))
            return true;
    if (!r->stateful)
        r->stateful = find_stateful_groups(r);
    return g->type == GROUP_STREAMS || g_hash_table_contains(r->stateful, g);
}

/* Reads the members of all groups, but the offsets only of Kafka Streams applications. This can run on the FUSE thread,
 * where reading the offsets of all groups would take too long. */
static void read_hosted_groups(struct topic_readers *r)
{
    r->users = topic_users_new(&r->groups);
    WIRE_FOREACH (g, r->groups) {
        stored_group_read_members(r->query.tree, r->query.memory, g);
        if (is_streams_application(r, g))
            stored_group_read_offsets(r->query.tree, r->query.memory, g);
    }
    topic_users_free(r->users);
}

static bool may_have_streams_state(struct query *q)
{
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++)
        if (topic_may_hold_state(topics->pdata[i]))
            return true;
    return q->kind.polled && live_hides_topics(q);
}

static struct topic_readers *read_readers(const struct admin *a)
{
    struct topic_readers *r = g_new0(struct topic_readers, 1);
    struct query *q = &r->query;
    query_init(q, a->readers, a->write->query->path);
    q->quiet = true;
    query_keep_warnings(q);
    if (!a->write->is_step)
        q->deadline_ms = monotonic_ms() + READING_MS;
    /* On a live cluster, a write without a review lists the groups only if some Kafka Streams application may have
     * state. Reading all groups is slow, and an application without state normally survives more partitions. */
    if (a->write->review || !q->kind.remote_brokers || may_have_streams_state(q))
        q->reader->list_groups(q, NULL, &r->groups);
    struct failure of_list = query_take_failure(q);
    if (!q->kind.remote_brokers)
        read_hosted_groups(r);
    else if (r->groups.n > 0)
        q->reader->describe_groups(q, &r->groups, /* offsets= */ true);
    query_fail_with(q, of_list);
    WIRE_FOREACH (g, r->groups)
        group_require_current(q, g, /* reassuring= */ true);
    check_subscriptions_known(q, &r->groups);
    r->users = topic_users_new(&r->groups);
    return r;
}

void topic_readers_free(struct topic_readers *r)
{
    g_clear_pointer(&r->stateful, g_hash_table_unref);
    topic_users_free(r->users);
    query_clear(&r->query);
    g_free(r);
}

void topic_readers_warn(const struct admin *a, const char *topic, struct plan *plan)
{
    if (!a->readers->reader)
        return;
    if (!a->write->readers)
        a->write->readers = read_readers(a);
    struct topic_readers *r = a->write->readers;
    g_autoptr(GPtrArray) users = topic_users_of(r->users, topic), all = g_ptr_array_new(), streams = g_ptr_array_new();
    for (guint i = 0; i < users->len; i++) {
        const struct group *g = users->pdata[i];
        g_ptr_array_add(all, (char *)g->name);
        if (is_streams_application(r, g))
            g_ptr_array_add(streams, (char *)g->name);
    }
    g_autofree char *applications = text_list(streams, MAX_NAMED), *groups = text_list(all, MAX_NAMED);
    if (streams->len > 0)
        plan_warn(plan,
                "Kafka Streams reads %s, as %s. An application that keeps state or joins topics stops when its input "
                "gets more partitions, and may need a reset",
                topic, applications);
    if (!a->write->is_step)
        return;
    if (all->len > 0)
        review_risk(a->write->review, "this affects the group%s %s", all->len == 1 ? "" : "s", groups);
    if (r->query.failure.err != 0)
        review_risk(a->write->review, "unknown groups may read it: %s", r->query.failure.why);
}
