/* Lists the groups of a live cluster, and caches the last list. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/group_proof.h"
#include "controller/admin/readers/live.h"

#define RECALL_US (2 * G_TIME_SPAN_SECOND)
/* Small enough for a busy broker to respond within the client's timeout. */
#define BATCH_SIZE 200

GPtrArray *live_send_batches(
        struct query *q, const group_list *groups, Request *(*make)(struct query *q, const GPtrArray *batch))
{
    GPtrArray *requests = g_ptr_array_new();
    struct group *all = groups->items;
    g_autofree bool *taken = g_new0(bool, (gsize)groups->n);
    for (int32_t first = 0; first < groups->n; first++) {
        if (taken[first])
            continue;
        g_autoptr(GPtrArray) batch = g_ptr_array_new();
        for (int32_t k = first; k < groups->n && batch->len < BATCH_SIZE; k++)
            if (all[k].coordinator == all[first].coordinator && all[k].type == all[first].type) {
                g_ptr_array_add(batch, &all[k]);
                taken[k] = true;
            }
        Request *r = make(q, batch);
        if (r)
            g_ptr_array_add(requests, query_send(q, all[first].coordinator, r));
    }
    return requests;
}

static void add_group(struct query *q, group_list *groups, const char *id, enum group_type type, int32_t coordinator)
{
    struct group *g = groups_add(q->memory, groups, id);
    g->type = type;
    g->coordinator = coordinator;
}

/* ---- the cache of the last list: the kernel looks a group up for every file that is opened or listed ---- */

struct recent_group {
    int64_t listed_us;
    uint64_t epoch;
    enum group_type type;
    int32_t coordinator;
    char id[];
};

/* The caller holds `readers->lock`. */
static void add_recent(const struct query *q, const struct group *group, int64_t listed_us)
{
    size_t size = strlen(group->id) + 1;
    struct recent_group *recent = g_malloc(sizeof *recent + size);
    *recent = (struct recent_group){listed_us, q->epoch, group->type, group->coordinator};
    memcpy(recent->id, group->id, size);
    g_hash_table_insert(q->readers->recent_groups, g_strdup(group->name), recent);
}

static void remember(const struct query *q, const group_list *groups)
{
    struct readers *readers = q->readers;
    int64_t listed_us = g_get_monotonic_time();
    pthread_mutex_lock(&readers->lock);
    g_hash_table_remove_all(readers->recent_groups);
    WIRE_FOREACH (group, *groups)
        add_recent(q, group, listed_us);
    pthread_mutex_unlock(&readers->lock);
}

static gboolean has_expired(void *name, void *recent, void *now_us)
{
    return ((const struct recent_group *)recent)->listed_us + RECALL_US <= *(const int64_t *)now_us;
}

void live_remember_group(const struct query *q, const struct group *group)
{
    struct readers *readers = q->readers;
    int64_t now_us = g_get_monotonic_time();
    pthread_mutex_lock(&readers->lock);
    g_hash_table_foreach_remove(readers->recent_groups, has_expired, &now_us);
    g_hash_table_remove(readers->new_groups, group->id);
    add_recent(q, group, now_us);
    pthread_mutex_unlock(&readers->lock);
}

bool live_recall_group(struct query *q, const char *name, group_list *groups)
{
    struct readers *readers = q->readers;
    pthread_mutex_lock(&readers->lock);
    const struct recent_group *recent = g_hash_table_lookup(readers->recent_groups, name);
    if (recent && g_get_monotonic_time() < recent->listed_us + RECALL_US)
        add_group(q, groups, recent->id, recent->type, recent->coordinator);
    pthread_mutex_unlock(&readers->lock);
    return groups->n > 0;
}

bool live_has_just_listed(struct query *q, const char *name)
{
    struct readers *readers = q->readers;
    pthread_mutex_lock(&readers->lock);
    const struct recent_group *recent = g_hash_table_lookup(readers->recent_groups, name);
    bool listed = recent && recent->epoch == q->epoch && g_get_monotonic_time() < recent->listed_us + SHARE_US;
    pthread_mutex_unlock(&readers->lock);
    return listed && q->epoch != NO_EPOCH;
}

/* ---- listing ---- */

static enum group_type type_of(const char *name)
{
    static const char *const names[] = {"classic", "consumer", "share", "streams"};
    for (enum group_type type = GROUP_CLASSIC; type < GROUP_UNKNOWN; type++)
        if (g_ascii_strcasecmp(name, names[type]) == 0)
            return type;
    return *name ? GROUP_UNKNOWN : GROUP_CLASSIC;
}

static void add_listed(struct query *q, group_list *groups, Request *i, GHashTable *seen)
{
    const struct ListGroupsResponse *r = query_response(q, i);
    if (!r)
        return;
    query_check(q, i, r->ErrorCode, "its", "groups");
    WIRE_FOREACH (listed, r->Groups) {
        if (strcmp(listed->GroupState, "Dead") != 0 && g_hash_table_add(seen, (gpointer)listed->GroupId))
            add_group(q, groups, listed->GroupId, type_of(listed->GroupType), i->broker);
    }
}

static void list_once(struct query *q, struct group_proof *proof, group_list *groups)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    *groups = (group_list){0};
    group_proof_send(q, proof);
    WIRE_FOREACH (b, proof->brokers)
        add_listed(q, groups, b->list, seen);
    groups_sort(groups);
    remember(q, groups);
    if (q->failure.err == 0)
        group_proof_check(q, proof, groups);
}

/* Returns how often to pause and retry after this error. A coordinator needs a moment to load, but a refusal would only
 * be repeated. */
static int pauses_allowed(int err)
{
    if (err == EBUSY)
        return 3;
    return err == EIO || err == ETIMEDOUT ? 1 : 0;
}

static bool has_group(const group_list *groups, const char *name)
{
    WIRE_FOREACH (g, *groups)
        if (g_strcmp0(g->name, name) == 0)
            return true;
    return false;
}

void live_list_groups(struct query *q, const char *wanted, group_list *groups)
{
    enum { MAX_TRIES = 10 };
    struct group_proof proof = group_proof_begin(q);
    struct failure earlier = query_take_failure(q);
    list_once(q, &proof, groups);
    for (int tries = 1, pauses = 0; q->failure.err != 0 && tries < MAX_TRIES && !has_group(groups, wanted); tries++) {
        bool needs_pause = proof.retry == RETRY_AFTER_PAUSE;
        if (proof.retry == RETRY_NEVER || (needs_pause && pauses >= pauses_allowed(q->failure.err)))
            break;
        if (needs_pause)
            query_pause(pauses++);
        query_take_failure(q);
        list_once(q, &proof, groups);
    }
    if (earlier.err != 0)
        q->failure = earlier;
}
