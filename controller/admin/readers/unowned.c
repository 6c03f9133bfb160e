#include "controller/admin/readers/unowned.h"

#include <string.h>
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/unread_offsets.h"
#include "fs/base/text.h"

/* Adds the topics that a group should read. The `subscribed` topics of a streams group include those that it only
 * writes. */
static void add_topics_of(const struct group *g, GHashTable *topics)
{
    if (group_awaits_consumer(g)) {
        WIRE_FOREACH (p, g->offsets)
            if (group_commit_is_judged(g, p))
                g_hash_table_add(topics, (char *)p->topic);
    }
    if (g->members.n == 0 || group_is_rebalancing(g))
        return;
    WIRE_FOREACH (p, g->offsets)
        if (p->is_assigned)
            g_hash_table_add(topics, (char *)p->topic);
    WIRE_FOREACH (name, g->subscribed)
        if (g->type != GROUP_STREAMS && !topic_name_why_bad(*name))
            g_hash_table_add(topics, (char *)*name);
}

static struct failure describe_topics(struct query *q, const group_list *groups, struct inventory *ret)
{
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (g, *groups)
        add_topics_of(g, topics);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(topics);
    const topic_names names = {.items = (const char **)sorted->pdata, .n = (int32_t)sorted->len};
    if (names.n > 0)
        q->reader->topics(q, ret, &names);
    return query_take_failure(q);
}

/* A cooperative assignor moves a partition in two rebalances. Between them the group is stable, and the partition is in
 * no assignment until its owner has finished its batch and joined again. Its subscription lists it as owned so long. */
static void keep_with_last_owner(struct query *q, const struct group *g, struct group_partition *p)
{
    WIRE_FOREACH (m, g->members) {
        WIRE_FOREACH (owned, m->owned) {
            if (owned->partition != p->partition || strcmp(owned->topic, p->topic) != 0)
                continue;
            group_partitions_add(q->memory, &m->assigned, p->topic, p->partition);
            p->is_assigned = true;
            return;
        }
    }
}

/* Marks the topic's unowned partitions that have a commit, and adds the others to `uncommitted`. */
static void find_in_topic(struct query *q, struct group *g, const struct topic_info *t, group_partitions *uncommitted)
{
    WIRE_FOREACH (partition, t->partitions) {
        struct group_partition *p = group_find_offset(g, t->name, partition->id);
        bool has_commit = p && p->committed >= 0;
        /* A share group is stable even before a new partition is assigned, and then usually begins at its end. */
        if (g->type == GROUP_SHARE && !has_commit)
            continue;
        if (g->members.n == 0 && has_commit) /* The rule `group-stopped` judges it. */
            continue;
        if (!p)
            p = group_partitions_add(q->memory, uncommitted, t->name, partition->id);
        if (!p->is_assigned)
            keep_with_last_owner(q, g, p);
        p->is_unowned = !p->is_assigned;
    }
}

static group_partitions find_in_group(struct query *q, struct group *g, const struct inventory *v, const char *failure)
{
    group_partitions uncommitted = {0};
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    add_topics_of(g, topics);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(topics);
    for (guint k = 0; k < sorted->len; k++) {
        const struct topic_info *t = inventory_topic(v, sorted->pdata[k]);
        if (!t && failure)
            g->why_unowned_unknown = failure;
        if (!t || topic_is_deleted(q, t) || lookup_topic_is_marked(q->tree, t->name))
            continue;
        if (t->unknown.err != 0)
            g->why_unowned_unknown = t->unknown.why;
        else
            find_in_topic(q, g, t, &uncommitted);
    }
    return uncommitted;
}

void add_unowned_partitions(struct query *q, const group_list *groups, const struct inventory *known)
{
    struct inventory described = {0};
    const char *failure = known ? NULL : describe_topics(q, groups, &described).why;
    const struct inventory *v = known ? known : &described;
    group_list additions = {0};
    WIRE_FOREACH (g, *groups) {
        const struct group added = {.id = g->id, .offsets = find_in_group(q, g, v, failure)};
        if (added.offsets.n > 0)
            *wire_add(q->memory, additions) = added;
    }
    read_group_ends(q, &additions, v);
    WIRE_FOREACH (added, additions) {
        struct group *g = groups_find(groups, added->id);
        WIRE_FOREACH (p, added->offsets)
            *wire_add(q->memory, g->offsets) = *p;
        group_sort_offsets(g);
    }
}
