#include "controller/readers/groups.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/readers/group_barrier.h"
#include "controller/readers/live.h"
#include "fs/tree/path.h"

/* ---- all groups ---- */

/* A new group that the cluster lists is new no more. If the list may be incomplete, that is unknown. */
static void list_with_new_groups(struct query *q, const char *wanted, group_list *groups)
{
    struct readers *readers = q->readers;
    q->reader->list_groups(q, wanted, groups);
    pthread_mutex_lock(&readers->lock);
    WIRE_FOREACH (g, *groups)
        g_hash_table_remove(readers->new_groups, g->id);
    g_autoptr(GList) ids = q->failure.err == 0 ? g_hash_table_get_keys(readers->new_groups) : NULL;
    for (const GList *id = ids; id; id = id->next) {
        struct group *g = groups_add(q->memory, groups, id->data);
        g->is_new = true;
        g->state = "Empty";
    }
    pthread_mutex_unlock(&readers->lock);
    if (ids)
        groups_sort(groups);
}

void list_all_groups(struct query *q, group_list *ret)
{
    list_with_new_groups(q, NULL, ret);
}

static const struct group *find_rebalancing(const group_list *groups)
{
    WIRE_FOREACH (g, *groups)
        if (g->assignments_hidden)
            return g;
    return NULL;
}

void group_require_current(struct query *q, const struct group *g, bool reassuring)
{
    if (g->view != VIEW_MAY_BE_STALE)
        return;
    if (reassuring)
        query_fail(q, EBUSY, "the present state of group %s is unknown: " STALE_COORDINATOR, g->name, g->coordinator);
    else
        query_log(q, 0, "this may be out of date: " STALE_COORDINATOR, g->coordinator);
}

/* The listing has its own tries. The second one here is for a group that has changed since, or is rebalancing. */
bool read_all_groups(struct query *q, group_list *ret)
{
    for (bool is_last = false;; is_last = true) {
        query_take_failure(q);
        q->reader->list_groups(q, NULL, ret);
        if (q->failure.err != 0)
            return false;
        q->reader->describe_groups(q, ret, /* offsets= */ true);
        WIRE_FOREACH (g, *ret)
            group_require_current(q, g, /* reassuring= */ true);
        if (is_last || (q->failure.err != EBUSY && !find_rebalancing(ret)))
            return q->failure.err == 0;
        query_pause(0);
    }
}

void check_subscriptions_known(struct query *q, const group_list *groups)
{
    const struct group *g = find_rebalancing(groups);
    if (g)
        query_fail(q, EBUSY,
                "group %s is rebalancing, and may subscribe to topics in which it has no offsets; try again", g->name);
}

void check_topics_known(struct query *q, const struct group *g)
{
    if (g->assignments_hidden && g->offsets.n == 0)
        query_fail(q, EBUSY,
                "group %s is rebalancing and has no committed offsets, so its topics are unknown; try again", g->name);
}

/* ---- one group ---- */

/* An incomplete list can show that a group exists, but not that it is absent. */
static bool select_group(struct query *q, const char *name, group_list *groups)
{
    list_with_new_groups(q, name, groups);
    WIRE_FOREACH (g, *groups) {
        if (strcmp(g->name, name) == 0) {
            *groups = (group_list){.items = g, .n = 1};
            query_take_failure(q);
            return true;
        }
    }
    query_fail(q, ENOENT, "no such group");
    return false;
}

void check_group_exists(struct query *q, const char *name)
{
    group_list groups = {0};
    if (!query_is_live(q) || !live_recall_group(q, name, &groups))
        select_group(q, name, &groups);
}

void add_new_group(struct query *q, const char *name)
{
    struct readers *readers = q->readers;
    group_list groups;
    g_autofree char *id = group_id_of(name);
    if (!id)
        query_fail(q, EINVAL, "the name is a group id in UTF-8, with %%25 for %% and %%2F for /, and is not shortened");
    else if (!query_is_live(q) && !path_valid_name(id))
        query_fail(q, EINVAL, "a hosted group is a znode, which cannot have this name");
    else if (select_group(q, name, &groups))
        query_fail(q, EEXIST, "the group exists");
    if (q->failure.err != ENOENT)
        return;
    query_take_failure(q);
    pthread_mutex_lock(&readers->lock);
    g_hash_table_add(readers->new_groups, g_steal_pointer(&id));
    pthread_mutex_unlock(&readers->lock);
}

void forget_group(struct readers *readers, const char *name)
{
    g_autofree char *id = group_id_of(name);
    pthread_mutex_lock(&readers->lock);
    g_hash_table_remove(readers->recent_groups, name);
    if (id)
        g_hash_table_remove(readers->new_groups, id);
    pthread_mutex_unlock(&readers->lock);
}

/* It starts again, once, if the failure may come from a change since the listing. */
struct group *read_group(struct query *q, const char *name, bool offsets)
{
    group_list groups = {0};
    bool recalled = query_is_live(q) && live_recall_group(q, name, &groups);
    if (!recalled && !select_group(q, name, &groups))
        return NULL;
    if (!groups.items->is_new)
        q->reader->describe_groups(q, &groups, offsets);
    bool stale = groups.items->view == VIEW_MAY_BE_STALE;
    if (stale || q->failure.err == EBUSY || (q->failure.err == ETIMEDOUT && recalled)) {
        query_take_failure(q);
        if (select_group(q, name, &groups) && !groups.items->is_new)
            q->reader->describe_groups(q, &groups, offsets);
    }
    return q->failure.err == 0 ? groups.items : NULL;
}

/* ---- its offsets ---- */

/* A broker that has just started may not know a topic that exists. */
static bool is_deleted(const struct query *q, const struct topic_info *t)
{
    return t->gone && (!lookup_topic_exists(q->tree, t->name) || lookup_topic_is_marked(q->tree, t->name));
}

/* Leaves only the group's partitions, so that no other one can fail the query. */
static void narrow(struct query *q, struct topic_info *t, const struct group *g)
{
    int32_t kept = 0;
    if (!is_deleted(q, t))
        query_fail_with(q, t->unknown);
    WIRE_FOREACH (p, t->partitions)
        if (group_find_offset(g, t->name, p->id))
            t->partitions.items[kept++] = *p;
    t->partitions.n = kept;
}

/* Sets the ends of the group's partitions. One that does not exist has none, and is no failure. */
static void read_ends(struct query *q, struct group *g)
{
    struct inventory v;
    topic_names names = {0};
    unsigned which = OFFSET_END;
    group_merge_assignments(q->memory, g);
    WIRE_FOREACH (p, g->offsets) {
        if (p == g->offsets.items || strcmp(p->topic, p[-1].topic) != 0)
            *wire_add(q->memory, names) = p->topic;
        which |= p->committed < 0 ? OFFSET_START : 0;
    }
    if (names.n == 0 || !q->reader->topics(q, &v, &names))
        return;
    WIRE_FOREACH (t, v.topics)
        narrow(q, t, g);
    q->reader->offsets(q, &v, which);
    FOREACH_PARTITION (t, p, &v) {
        struct group_partition *offset = group_find_offset(g, t->name, p->id);
        offset->start = p->start;
        offset->end = p->end;
    }
}

/* No line at all would say that the group has nothing to read. */
struct group *read_group_with_ends(struct query *q, const char *name)
{
    struct group *g = read_group(q, name, true);
    if (g)
        read_ends(q, g);
    if (!g || g->offsets.n > 0 || g->is_new)
        return g;
    check_topics_known(q, g);
    if (q->failure.err == 0 && query_is_live(q) && live_hides_topics(q))
        query_fail(q, EACCES, "Kafka may hide the offsets of group %s: this user cannot describe all topics", g->name);
    return q->failure.err == 0 ? g : NULL;
}
