/* Describes the brokers and the controller for a snapshot, from the inventories that health_topics.c has read. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/full_logs.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/mount/state/health_reading.h"

static struct broker_health *add_broker(struct snapshot *s, int32_t id)
{
    struct broker_health *b = wire_add(s->memory, s->brokers);
    *b = (struct broker_health){.id = id, .disk_bytes = UNKNOWN};
    return b;
}

/* This runs on the brokers' thread, while the query's thread waits. */
static void note_hosted(void *health_reading, const struct hosted_view *view)
{
    struct health_reading *r = health_reading;
    struct broker_health *b = snapshot_broker(r->snapshot, view->id);
    if (!b)
        b = add_broker(r->snapshot, view->id);
    b->is_hosted = b->caps_min_isr = true;
    b->state = view->state;
    r->snapshot->adopts |= full_logs_adopt(view->now.full_logs);
    const char *failure = view->failure ? view->failure : view->why_unreachable;
    b->failure = failure ? query_format(r->query, "%s", failure) : NULL;
    b->is_down = strcmp(view->state, "running") != 0;
    b->deletion_paused = view->deletion_paused;
    if (!b->is_down && !lookup_is_registered(r->query->tree, view->id)) {
        b->state = "not registered";
        b->is_down = true;
    }
    if (!b->is_down && (view->replication_paused || view->deletion_paused))
        b->state = view->replication_paused ? "replication paused" : "deletion paused";
    WIRE_SORT(r->snapshot->brokers, id_compare);
}

static void set_state(struct health_reading *r, struct broker_health *b, bool list_is_known)
{
    struct query *q = r->query;
    const struct broker_info *info = inventory_broker(&r->logs, b->id);
    bool is_up =
            r->from_brokers ? metadata_find_broker(q->metadata, b->id) != NULL : lookup_is_registered(q->tree, b->id);
    b->is_down = !is_up && list_is_known;
    if (b->is_down) {
        b->state = q->kraft ? "fenced" : "down";
    } else if (is_up && info && info->no_logs.err == ETIME) {
        b->state = UNKNOWN_WORD;
        snapshot_add_gap(r->snapshot, ABOUT_BROKERS, query_format(q, "%d", b->id), info->no_logs.why);
    } else if (is_up && info && !info->responds) {
        b->state = "not responding";
        b->failure = info->silence ? info->silence : info->no_logs.why;
    } else if (is_up) {
        b->state = q->reader ? "running" : "registered";
    } else {
        b->state = UNKNOWN_WORD;
    }
}

/* Returns what is unknown about the broker's disks, after failing the query, or 0. */
static unsigned set_disks(struct query *q, const struct broker_info *info, struct broker_health *b)
{
    query_fail_with(q, info->no_logs);
    if (info->disks.n == 0)
        query_fail(q, EOPNOTSUPP, "broker %d reports no log dir", b->id);
    unsigned unknown = q->failure.err != 0 ? ABOUT_LOG_DIRS : 0;
    WIRE_FOREACH (d, info->disks) {
        if (d->offline) {
            b->offline_dir = b->offline_dir ? b->offline_dir : d->path;
        } else if (d->total <= 0 || d->free < 0) {
            query_fail(q, EOPNOTSUPP, "broker %d does not report the free space of %s", b->id, d->path);
            unknown |= ABOUT_DISK_SPACE;
        } else if (!b->disk_path || percent_of(d->total - d->free, d->total) > b->disk_percent) {
            b->disk_path = d->path;
            b->disk_bytes = d->total;
            b->disk_percent = percent_of(d->total - d->free, d->total);
        }
    }
    return unknown;
}

/* If no broker reports its disks, the check could not be made at all, and the gaps name no broker. */
static void read_disks(struct health_reading *r)
{
    struct snapshot *s = r->snapshot;
    const int32_t first_gap = s->gaps.n;
    bool has_any = false;
    WIRE_FOREACH (b, s->brokers) {
        const struct broker_info *info = inventory_broker(&r->logs, b->id);
        if (!info || b->is_down || b->failure)
            continue;
        take_gap(r, set_disks(r->query, info, b), query_format(r->query, "%d", b->id));
        has_any |= b->disk_path != NULL;
    }
    for (int32_t i = first_gap; !has_any && i < s->gaps.n; i++)
        s->gaps.items[i].subject = NULL;
}

static void count_replicas(struct health_reading *r)
{
    struct snapshot *s = r->snapshot;
    FOREACH_PARTITION (t, p, &s->topics) {
        WIRE_FOREACH (replica, p->replicas) {
            struct broker_health *b = replica->waits ? NULL : snapshot_broker(s, replica->broker);
            if (b) {
                b->replicas++;
                b->leaders += replica->broker == p->leader;
            }
        }
    }
    if (!r->leaders_known)
        WIRE_FOREACH (b, s->brokers)
            b->leaders = UNKNOWN;
}

/* Without the leader's version, the minimum that it enforces is unknown. */
static void doubt_minimums(struct snapshot *s, int32_t leader, const char *why)
{
    FOREACH_PARTITION (t, p, &s->topics) {
        if (p->leader == leader && partition_faults(t, p) == FAULT_UNDER_MIN_ISR) {
            p->min_isr = UNKNOWN;
            snapshot_add_gap(s, ABOUT_MIN_ISR, t->name, why);
        }
    }
}

/* Kafka caps min.insync.replicas since 3.7, the release that also brought version 9 of OffsetFetch. Only the leaders
 * for which it matters are asked. */
static void read_caps(struct health_reading *r)
{
    enum { OFFSET_FETCH_OF_3_7 = 9 };
    g_autoptr(GHashTable) leaders = g_hash_table_new(NULL, NULL);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    FOREACH_PARTITION (t, p, &r->snapshot->topics) {
        bool has_too_few = partition_faults(t, p) == FAULT_UNDER_MIN_ISR && snapshot_broker(r->snapshot, p->leader);
        if (has_too_few && g_hash_table_add(leaders, GINT_TO_POINTER(p->leader)))
            g_ptr_array_add(requests, query_send(r->query, p->leader, api_versions_request()));
    }
    for (guint k = 0; k < requests->len; k++) {
        Request *request = requests->pdata[k];
        const struct ApiVersionsResponse *versions = query_response(r->query, request);
        if (!versions)
            doubt_minimums(r->snapshot, request->broker, take_doubt(r->query));
        snapshot_broker(r->snapshot, request->broker)->caps_min_isr =
                api_versions_offer(versions, &OffsetFetchRequest_message, OFFSET_FETCH_OF_3_7);
    }
}

static void find_controller(struct health_reading *r, bool list_is_known)
{
    struct query *q = r->query;
    struct snapshot *s = r->snapshot;
    bool is_elected = r->from_brokers ? q->metadata->ControllerId >= 0 : mirror_exists(q->tree, "/controller");
    if (s->brokers.n == 0 && list_is_known)
        s->no_controller = "the cluster has no brokers";
    else if (!q->kraft && !is_elected)
        s->no_controller = "no broker has been elected";
}

void read_brokers_for_health(struct health_reading *r)
{
    struct query *q = r->query;
    int err = r->from_brokers ? 0 : tree_unreadable(q->tree, "/brokers/ids", "brokers", NULL);
    if (err != 0)
        query_fail(q, err, "/brokers/ids cannot be read: %s", g_strerror(err));
    take_gap(r, ABOUT_BROKERS | ABOUT_LOG_DIRS, NULL);
    WIRE_FOREACH (info, r->snapshot->topics.brokers)
        set_state(r, add_broker(r->snapshot, info->id), err == 0);
    const struct brokers_port *brokers = q->readers->config.brokers;
    if (q->kind.hosted_brokers)
        brokers->inspect(brokers->ctx, -1, note_hosted, r);
    if (q->kind.remote_brokers)
        read_caps(r);
    if (q->reader)
        find_controller(r, err == 0);
    read_disks(r);
    count_replicas(r);
}
