/* `groups` and `topics/T/groups`. */
#include "controller/state/groups.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/state/files.h"
#include "controller/state/group_barrier.h"
#include "controller/state/live.h"
#include "fs/tree/path.h"

/* ---- all groups ---- */

/* A new group that the cluster lists is new no more. If the list may be incomplete, that is unknown. */
static void list_with_new_groups(struct query *q, group_list *groups)
{
    struct state *s = q->state;
    s->reader->list_groups(q, groups);
    pthread_mutex_lock(&s->lock);
    WIRE_FOREACH (g, *groups)
        g_hash_table_remove(s->new_groups, g->id);
    g_autoptr(GList) ids = q->failure.err == 0 ? g_hash_table_get_keys(s->new_groups) : NULL;
    for (const GList *id = ids; id; id = id->next) {
        struct group *g = groups_add(q->memory, groups, id->data);
        g->is_new = true;
        g->state = "Empty";
    }
    pthread_mutex_unlock(&s->lock);
    if (ids)
        groups_sort(groups);
}

void list_groups(struct query *q)
{
    group_list groups;
    list_with_new_groups(q, &groups);
    state_directory(&q->content, NULL, STATE_DIRECTORY);
    WIRE_FOREACH (g, groups)
        g_ptr_array_add(q->content.names, g_strdup(g->name));
}

static const struct group *find_rebalancing(const group_list *groups)
{
    WIRE_FOREACH (g, *groups)
        if (g->assignments_hidden)
            return g;
    return NULL;
}

/* What is shown may be stale, which needs a warning. An answer of "none" or 0 is `reassuring`, and fails instead. */
static void require_current(struct query *q, const struct group *g, bool reassuring)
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
        q->state->reader->list_groups(q, ret);
        if (q->failure.err != 0)
            return false;
        q->state->reader->describe_groups(q, ret, /* offsets= */ true);
        WIRE_FOREACH (g, *ret)
            require_current(q, g, /* reassuring= */ true);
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

void read_topic_groups(struct query *q)
{
    struct inventory v;
    group_list groups;
    /* The offsets of a topic that the user may not describe would be missing without an error. */
    if (!read_own_topic(q, &v) || !read_all_groups(q, &groups))
        return;
    WIRE_FOREACH (g, groups) {
        g_autoptr(GHashTable) topics = group_topics(g);
        if (g_hash_table_contains(topics, q->topic))
            g_string_append_printf(q->text, "%s\n", g->name);
        else
            check_topics_known(q, g);
    }
    if (q->text->len == 0)
        check_subscriptions_known(q, &groups);
}

/* ---- the group of the path ---- */

/* An incomplete list can show that a group exists, but not that it is absent. */
static bool select_group(struct query *q, group_list *groups)
{
    list_with_new_groups(q, groups);
    WIRE_FOREACH (g, *groups) {
        if (strcmp(g->name, q->group) == 0) {
            *groups = (group_list){.items = g, .n = 1};
            query_take_failure(q);
            return true;
        }
    }
    query_fail(q, ENOENT, "no such group");
    return false;
}

void find_group(struct query *q)
{
    group_list groups = {0};
    if (!query_is_live(q) || !live_recall_group(q, &groups))
        select_group(q, &groups);
}

void add_new_group(struct query *q)
{
    struct state *s = q->state;
    group_list groups;
    g_autofree char *id = group_id_of(q->group);
    if (!id)
        query_fail(q, EINVAL, "the name is a group id in UTF-8, with %%25 for %% and %%2F for /, and is not shortened");
    else if (!query_is_live(q) && !path_valid_name(id))
        query_fail(q, EINVAL, "a hosted group is a znode, which cannot have this name");
    else if (select_group(q, &groups))
        query_fail(q, EEXIST, "the group exists");
    if (q->failure.err != ENOENT)
        return;
    query_take_failure(q);
    pthread_mutex_lock(&s->lock);
    g_hash_table_add(s->new_groups, g_steal_pointer(&id));
    pthread_mutex_unlock(&s->lock);
}

void forget_group(struct query *q)
{
    struct state *s = q->state;
    g_autofree char *id = group_id_of(q->group);
    pthread_mutex_lock(&s->lock);
    g_hash_table_remove(s->recent_groups, q->group);
    if (id)
        g_hash_table_remove(s->new_groups, id);
    pthread_mutex_unlock(&s->lock);
}

/* It starts again, once, if the failure may come from a change since the listing. */
struct group *read_own_group(struct query *q, bool offsets)
{
    group_list groups = {0};
    bool recalled = query_is_live(q) && live_recall_group(q, &groups);
    if (!recalled && !select_group(q, &groups))
        return NULL;
    if (!groups.items->is_new)
        q->state->reader->describe_groups(q, &groups, offsets);
    bool stale = groups.items->view == VIEW_MAY_BE_STALE;
    if (stale || q->failure.err == EBUSY || (q->failure.err == ETIMEDOUT && recalled)) {
        query_take_failure(q);
        if (select_group(q, &groups) && !groups.items->is_new)
            q->state->reader->describe_groups(q, &groups, offsets);
    }
    return q->failure.err == 0 ? groups.items : NULL;
}

void read_group_state(struct query *q)
{
    const struct group *g = read_own_group(q, false);
    if (!g)
        return;
    require_current(q, g, g->members.n == 0);
    append_field(q->text, g->state, "\n");
}

void read_group_members(struct query *q)
{
    const struct group *g = read_own_group(q, false);
    if (!g)
        return;
    require_current(q, g, g->members.n == 0);
    group_append_members(g, q->text);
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
    if (names.n == 0 || !q->state->reader->topics(q, &v, &names))
        return;
    WIRE_FOREACH (t, v.topics)
        narrow(q, t, g);
    q->state->reader->offsets(q, &v, which);
    FOREACH_PARTITION (t, p, &v) {
        struct group_partition *offset = group_find_offset(g, t->name, p->id);
        offset->start = p->start;
        offset->end = p->end;
    }
}

/* No line at all would say that the group has nothing to read. NULL after failing the query. */
static struct group *read_with_ends(struct query *q)
{
    struct group *g = read_own_group(q, true);
    if (g)
        read_ends(q, g);
    if (!g || g->offsets.n > 0 || g->is_new)
        return g;
    check_topics_known(q, g);
    if (q->failure.err == 0 && query_is_live(q) && live_hides_topics(q))
        query_fail(q, EACCES, "Kafka may hide the offsets of group %s: this user cannot describe all topics", g->name);
    return q->failure.err == 0 ? g : NULL;
}

static bool looks_caught_up(const struct group *g)
{
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (!group_partition_lag(p, &lag) || lag != 0)
            return false;
    }
    return true;
}

void read_group_offsets(struct query *q)
{
    const struct group *g = read_with_ends(q);
    if (!g)
        return;
    query_tolerate(q, "end offsets");
    require_current(q, g, looks_caught_up(g));
    group_append_offsets(g, q->text);
}

void read_group_lag(struct query *q)
{
    const struct group *g = read_with_ends(q);
    const struct group_partition *unread = NULL;
    int64_t sum = 0;
    if (!g)
        return;
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (!group_partition_lag(p, &lag))
            unread = !unread && p->committed < 0 && p->end > p->start ? p : unread;
        else if (lag >= 0)
            sum = add_saturating(sum, lag);
        else
            query_fail(q, ERANGE, "group %s has committed offset %" PRId64 " in %s-%d, which ends at %" PRId64, g->name,
                    p->committed, p->topic, p->partition, p->end);
    }
    if (sum == 0 && unread)
        query_fail(q, ENODATA, "group %s has committed no offset in %s-%d, which has messages, so its lag is unknown",
                g->name, unread->topic, unread->partition);
    require_current(q, g, sum == 0);
    append_number(q->text, sum, "\n");
}
