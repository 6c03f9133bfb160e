#include "controller/admin/readers/group_barrier.h"

#include <errno.h>
#include "controller/admin/readers/live.h"

/* How long the bypass is used after a stall. It costs three round trips, but a stall blocks the connection for
 * seconds. */
#define BYPASS_US (60 * G_TIME_SPAN_SECOND)
/* The first version of OffsetFetch with several groups. A broker without it has the older coordinator. */
#define BATCH_VERSION 8
/* The first version of OffsetForLeaderEpoch that checks the current epoch. */
#define FENCED_VERSION 2

/* ---- the bypass ---- */

/* Asks where the previous leader epoch ends, which is where the current one starts. */
static Request *request_epoch_starts(struct query *q, const struct topic_info *t, int32_t broker)
{
    Request *r = request_new(&OffsetForLeaderEpochRequest_message, FENCED_VERSION);
    struct OffsetForLeaderEpochRequest *body = r->body;
    __auto_type topic = wire_add(r->memory, body->Topics);
    body->ReplicaId = -1; /* a consumer */
    topic->Topic = OFFSETS_TOPIC;
    WIRE_FOREACH (p, t->partitions) {
        if (p->leader != broker || p->end == UNKNOWN || p->leader_epoch < 0)
            continue;
        __auto_type wanted = wire_add(r->memory, topic->Partitions);
        wanted->Partition = p->id;
        wanted->CurrentLeaderEpoch = p->leader_epoch;
        wanted->LeaderEpoch = MAX(p->leader_epoch - 1, 0);
    }
    if (topic->Partitions.n > 0)
        return query_send(q, broker, r);
    request_free(r);
    return NULL;
}

static void read_epoch_starts(Request *r, const struct topic_info *t, const struct barrier_bypass *bypass)
{
    const struct OffsetForLeaderEpochResponse *response = request_wait(r);
    if (!response || response->Topics.n != 1 || !bypass->partitions.items)
        return;
    WIRE_FOREACH (told, response->Topics.items->Partitions) {
        const struct partition_info *p = topic_partition_info(t, told->Partition);
        if (!p || p->leader != r->broker || told->ErrorCode != KERR_NONE)
            continue;
        bool is_first_leader = p->leader_epoch == 0;
        bool has_written = told->EndOffset >= 0 && p->end > told->EndOffset;
        if (is_first_leader || has_written)
            bypass->partitions.items[p - t->partitions.items].view = VIEW_CURRENT;
    }
}

static void read_logs(struct query *q, struct barrier_bypass *bypass)
{
    const char *name = OFFSETS_TOPIC;
    struct inventory v;
    if (!live_topics(q, &v, &(topic_names){.items = &name, .n = 1}))
        return;
    const struct topic_info *t = inventory_topic(&v, name);
    bool has_gaps = t->partitions.n > 0 && t->partitions.items[t->partitions.n - 1].id != t->partitions.n - 1;
    if (q->failure.err != 0 || t->unknown.err != 0 || has_gaps)
        return;
    live_offsets(q, &v, OFFSET_END);
    WIRE_FOREACH (p, t->partitions) {
        /* A new leader refuses ListOffsets while its high watermark is behind the log that it took over. */
        enum group_view view = p->end == UNKNOWN ? VIEW_MAY_BE_STALE : VIEW_UNCHECKED;
        *wire_add(q->memory, bypass->partitions) = (struct offsets_partition){p->leader, view};
    }
    g_autoptr(GArray) brokers = query_brokers(q);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    for (guint k = 0; k < brokers->len; k++)
        g_ptr_array_add(requests, request_epoch_starts(q, t, g_array_index(brokers, int32_t, k)));
    for (guint k = 0; k < requests->len; k++)
        if (requests->pdata[k])
            read_epoch_starts(requests->pdata[k], t, bypass);
}

struct barrier_bypass barrier_read_bypass(struct query *q)
{
    struct barrier_bypass bypass = {.was_read = g_get_monotonic_time() < q->readers->barriers_stall_until_us};
    if (!bypass.was_read || q->readers->service.group_hash != GROUP_HASH_KAFKA)
        return bypass;
    struct failure earlier = query_take_failure(q);
    read_logs(q, &bypass);
    q->failure = earlier;
    return bypass;
}

static enum group_view bypass_view(const struct barrier_bypass *bypass, int32_t broker, const char *id)
{
    if (bypass->partitions.n == 0)
        return VIEW_UNCHECKED;
    int32_t partition = group_offsets_partition(id, bypass->partitions.n);
    if (partition < 0 || bypass->partitions.items[partition].leader != broker)
        return VIEW_UNCHECKED;
    return bypass->partitions.items[partition].view;
}

/* A failure under the bypass does not prolong it. The bypass can judge an older coordinator as possibly stale although
 * that coordinator would pass a barrier, and would then never end. */
void barrier_note_stall(struct query *q, const struct barrier *b)
{
    if (!b->follows_bypass)
        q->readers->barriers_stall_until_us = g_get_monotonic_time() + BYPASS_US;
}

/* ---- one barrier ---- */

struct barrier barrier_send(struct query *q, const struct barrier_bypass *bypass, int32_t broker, const group_ids *ids)
{
    struct barrier b = {.broker = broker, .follows_bypass = bypass->was_read};
    Request *r = request_new(&OffsetFetchRequest_message, BATCH_VERSION);
    struct OffsetFetchRequest *body = r->body;
    body->RequireStable = true;
    WIRE_FOREACH (id, *ids) {
        enum group_view view = bypass_view(bypass, broker, *id);
        if (view == VIEW_CURRENT)
            *wire_add(q->memory, b.bypassed) = *id;
        else if (view == VIEW_UNCHECKED)
            wire_add(r->memory, body->Groups)->GroupId = *id;
    }
    if (body->Groups.n == 0) {
        request_free(r);
        return b;
    }
    /* With a timeout of its own, a stall does not make the broker count as silent. */
    if (!client_awaits_slow_responses(q->readers->config.client))
        r->question.timeout_ms = CLIENT_SILENCE_MS;
    b.request = query_send(q, broker, r);
    return b;
}

static bool lets_pass(int code)
{
    return code == KERR_NONE || code == KERR_GROUP_ID_NOT_FOUND || code == KERR_GROUP_AUTHORIZATION_FAILED ||
           code == KERR_INVALID_GROUP_ID;
}

GHashTable *barrier_passed(const struct barrier *b)
{
    GHashTable *passed = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (id, b->bypassed)
        g_hash_table_add(passed, (char *)*id);
    if (!b->request)
        return passed;
    const struct OffsetFetchResponse *r = request_wait(b->request);
    if (r) {
        WIRE_FOREACH (g, r->Groups)
            if (lets_pass(g->ErrorCode))
                g_hash_table_add(passed, (char *)g->GroupId);
    } else if (b->request->err == EOPNOTSUPP) {
        WIRE_FOREACH (g, ((struct OffsetFetchRequest *)b->request->body)->Groups)
            g_hash_table_add(passed, (char *)g->GroupId);
    }
    return passed;
}

int barrier_errno(const struct barrier *b)
{
    if (b->request && b->request->err != 0)
        return b->request->err;
    return EBUSY;
}

/* ---- for groups whose coordinators are known ---- */

barrier_list barriers_send(struct query *q, const group_list *groups)
{
    barrier_list barriers = {0};
    g_autoptr(GHashTable) set = g_hash_table_new(NULL, NULL);
    WIRE_FOREACH (g, *groups)
        if (g->view == VIEW_UNCHECKED)
            g_hash_table_add(set, GINT_TO_POINTER(g->coordinator));
    if (g_hash_table_size(set) == 0 || q->failure.err != 0)
        return barriers;
    const struct barrier_bypass bypass = barrier_read_bypass(q);
    g_autoptr(GArray) coordinators = ids_sorted_keys(set);
    for (guint k = 0; k < coordinators->len; k++) {
        int32_t broker = g_array_index(coordinators, int32_t, k);
        group_ids ids = {0};
        WIRE_FOREACH (g, *groups)
            if (g->view == VIEW_UNCHECKED && g->coordinator == broker)
                *wire_add(q->memory, ids) = g->id;
        /* If the broker is silent, this small request finds that out. The barrier cannot, so the reads after it would
         * otherwise wait for a second timeout. */
        query_send(q, broker, metadata_request());
        *wire_add(q->memory, barriers) = barrier_send(q, &bypass, broker, &ids);
    }
    return barriers;
}

void barriers_set_views(struct query *q, const barrier_list *barriers, const group_list *groups)
{
    if (q->failure.err != 0)
        return;
    WIRE_FOREACH (b, *barriers) {
        g_autoptr(GHashTable) passed = barrier_passed(b);
        WIRE_FOREACH (g, *groups) {
            if (g->view != VIEW_UNCHECKED || g->coordinator != b->broker)
                continue;
            g->view = g_hash_table_contains(passed, g->id) ? VIEW_CURRENT : VIEW_MAY_BE_STALE;
            if (g->view == VIEW_MAY_BE_STALE)
                barrier_note_stall(q, b);
        }
    }
}
