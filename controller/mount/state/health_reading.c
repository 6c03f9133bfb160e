#include "controller/mount/state/health_reading.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/enforced_min_isr.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define DELETE_TOPICS "/admin/delete_topics"
#define INELIGIBLE "ineligible: "

/* ---- deletions ---- */

static void add_deletion(struct health_reading *r, const char *topic)
{
    struct query *q = r->query;
    struct state_file of_topic = *r->file;
    g_autoptr(GString) state = g_string_new(NULL);
    g_autofree char *marker = path_join(DELETE_TOPICS, topic);
    struct zstat stat = {0};
    bool is_marked = mirror_get(q->tree, marker, NULL, &stat) == ZOK;
    if (!is_marked && !lookup_topic_exists(q->tree, topic)) /* It has just ended. */
        return;
    of_topic.topic = topic;
    show_view(&of_topic, (struct view_request){.view = VIEW_DELETION}, state);
    if (q->failure.err == ENOENT)
        query_take_failure(q);
    if (!is_marked && (state->len == 0 || g_str_has_prefix(state->str, "none")))
        return;
    struct topic_deletion *d = wire_add(q->memory, r->snapshot->deletions);
    *d = (struct topic_deletion){.topic = query_format(q, "%s", topic), .marked_ms = stat.ctime};
    if (g_str_has_prefix(state->str, INELIGIBLE))
        d->ineligible = query_format(q, "%s", g_strchomp(state->str) + strlen(INELIGIBLE));
    else if (!is_marked)
        d->ineligible = "its deletion goes on without a marker, until the next controller election";
}

static void read_deletions(struct health_reading *r)
{
    struct query *q = r->query;
    if (q->kind.polled) { /* KRaft has no deletions that wait, and otherwise they wait only for such replicas. */
        WIRE_FOREACH (b, r->snapshot->brokers)
            if (!q->kraft && !r->file->topic && (b->is_down || b->offline_dir))
                query_fail(q, EOPNOTSUPP, "kafka:// does not show the deletions that wait for a broker");
        take_gap(r, ABOUT_DELETIONS, NULL);
        return;
    }
    int err = tree_unreadable(q->tree, DELETE_TOPICS, "deletions", NULL);
    if (err != 0)
        query_fail(q, err, DELETE_TOPICS " cannot be read: %s", g_strerror(err));
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, DELETE_TOPICS);
    /* A deletion goes on after its marker was removed. */
    WIRE_FOREACH (t, r->snapshot->topics.topics)
        if (topics && q->kind.hosted_brokers && t->is_deleting && !lookup_topic_is_marked(q->tree, t->name))
            g_ptr_array_add(topics, g_strdup(t->name));
    if (topics)
        g_ptr_array_sort(topics, text_compare);
    for (guint i = 0; topics && i < topics->len; i++)
        if (!r->file->topic || strcmp(r->file->topic, topics->pdata[i]) == 0)
            add_deletion(r, topics->pdata[i]);
    take_gap(r, ABOUT_DELETIONS, NULL);
}

/* ---- the whole ---- */

struct snapshot new_snapshot(struct state_file *f)
{
    query_keep_warnings(f->query);
    return (struct snapshot){.memory = f->query->memory,
            .kind = f->query->kind,
            .kraft = f->query->kraft,
            .hides_isr = f->query->readers->service.hides_isr,
            .now_ms = wall_time_ms(),
            .max_lag_ms = f->state->config.health.max_lag_ms};
}

static const char *status_of_source(struct query *q)
{
    const struct source_port *source = &q->readers->config.source;
    g_autofree char *status = source->status(source->ctx);
    return query_format(q, "%s", status);
}

/* Returns false if the store is in the middle of a commit. The controller may then be waiting for it, and would not
 * respond. */
static bool read_store(struct query *q, struct snapshot *s)
{
    const struct source_port *source = &q->readers->config.source;
    g_autofree char *why = NULL;
    int err = source->probe_store ? source->probe_store(source->ctx, &why) : 0;
    if (err == -ETIMEDOUT)
        snapshot_add_gap(s, ABOUT_STORE, NULL, query_format(q, "%s", why));
    else if (err != 0)
        s->store_failure = query_format(q, "%s", why);
    bool is_busy = err == -ETIMEDOUT || err == -ETIME;
    snapshot_add_gap(s, ABOUT_CLUSTER, NULL, is_busy ? "the controller waits for the store" : NULL);
    return !is_busy;
}

static topic_names find_idle_throttles(const struct snapshot *s, GHashTable *own)
{
    topic_names names = {0};
    WIRE_FOREACH (t, s->topics.topics)
        if (t->throttled && !topic_is_on_the_move(t) && !g_hash_table_contains(own, t->name))
            *wire_add(s->memory, names) = t->name;
    return names;
}

/* Every client sets its throttle a moment before its moves begin, and removes it after they have ended. So a throttle
 * counts as unused only if it stays so for a while. The report of an outage does not wait for that. */
static void confirm_idle_throttles(struct health_reading *r, GHashTable *own)
{
    enum { MAX_PAUSES = 4 };
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    if (!r->from_brokers || !s->rates.file || s->rates.unread || !s->moves_known)
        return;
    for (int pauses = 0; pauses < MAX_PAUSES; pauses++) {
        struct inventory now;
        mover_add_throttled_topics(r->file->state->config.admin->mover, own);
        const topic_names names = find_idle_throttles(s, own);
        if (names.n == 0)
            return;
        query_pause(pauses);
        if (live_topics(q, &now, &names)) {
            g_autoptr(GPtrArray) configs = live_topic_configs_send(q, &now);
            live_moves(q, &now);
            live_topic_configs_read(q, &now, configs);
        }
        if (query_take_failure(q).err != 0)
            return;
        WIRE_FOREACH (name, names) {
            const struct topic_info *t = inventory_topic(&now, *name);
            inventory_topic(&s->topics, *name)->throttled = t->throttled && !topic_is_on_the_move(t);
        }
    }
}

/* This mount sets a throttle before its moves begin, and removes it after they have ended. */
static void discount_own_throttles(struct snapshot *s, GHashTable *own, bool is_complete)
{
    if (!s->rates.file && !s->rates.unread) /* A list without a rate throttles nothing, whoever has set it. */
        return;
    WIRE_FOREACH (t, s->topics.topics) {
        if (!t->throttled || topic_is_on_the_move(t))
            continue;
        bool is_own = g_hash_table_contains(own, t->name);
        if (!is_own && !is_complete)
            snapshot_add_gap(s, ABOUT_THROTTLES, t->name, "this mount is just starting moves; try again");
        t->throttled = !is_own && is_complete;
    }
}

static void read_cluster(struct health_reading *r)
{
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    struct mover *mover = r->file->state->config.admin->mover;
    g_autoptr(GHashTable) own_throttles = text_set_new();
    mover_add_throttled_topics(mover, own_throttles);
    if (!r->file->topic && !read_store(q, s))
        return;
    read_topics_for_health(r);
    if (!s->has_topics)
        return;
    if (!r->from_brokers && !query_health(q).up)
        snapshot_set_unreachable(s, status_of_source(q));
    read_brokers_for_health(r);
    read_deletions(r);
    read_throttles_for_health(r);
    read_groups_for_health(r);
    if (q->kind.hosted_brokers)
        read_hosted_for_health(r);
    if (q->kind.remote_brokers && !r->file->topic)
        s->certificates = find_expiring_certificates(q, &r->logs, s->now_ms);
    confirm_idle_throttles(r, own_throttles);
    discount_own_throttles(s, own_throttles, mover_add_throttled_topics(mover, own_throttles));
}

struct snapshot read_snapshot(struct state_file *f)
{
    struct query *q = f->query;
    struct snapshot s = new_snapshot(f);
    struct health_reading r = {.file = f, .query = q, .snapshot = &s};
    if (f->question->in_outage) {
        snapshot_set_unreachable(&s, status_of_source(q));
    } else if (!q->reader && q->kind.is_cluster_dir) {
        snapshot_set_unreachable(&s, "the cluster directory is not mounted, or only with -o ro, so it runs no brokers");
        s.is_unmounted = true;
    } else {
        if (!q->reader)
            snapshot_add_gap(&s, ABOUT_CLUSTER, NULL, "this is a saved tree, so the present state is unknown");
        read_cluster(&r);
    }
    g_clear_pointer(&r.rate_requests, g_ptr_array_unref);
    return s;
}
