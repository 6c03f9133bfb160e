#include "controller/admin/readers/groups.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/admin/readers/group_barrier.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/base/text.h"

#define HIDDEN_OFFSETS "Kafka may hide the offsets of group %s: this user cannot describe all topics"

/* ---- all groups ---- */

/* Adds the groups that mkdir has made, and forgets those of them that the cluster now lists. If the list may be
 * incomplete, it adds none, because the cluster may have them by now. `wanted` is as for list_groups(). */
static void list_with_new_groups(struct query *q, const char *wanted, group_list *groups)
{
    struct readers *readers = q->readers;
    g_autofree char *wanted_id = wanted ? group_id_of(wanted) : NULL;
    g_autoptr(GList) ids = NULL;
    q->reader->list_groups(q, wanted, groups);
    pthread_mutex_lock(&readers->lock);
    WIRE_FOREACH (g, *groups)
        g_hash_table_remove(readers->new_groups, g->id);
    if (q->failure.err == 0 && !wanted)
        ids = g_hash_table_get_keys(readers->new_groups);
    else if (q->failure.err == 0 && wanted_id && g_hash_table_contains(readers->new_groups, wanted_id))
        ids = g_list_prepend(NULL, wanted_id);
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

/* list_groups() does its own retries. The retry here is for a group that has changed since the listing, or is
 * rebalancing. */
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
static bool select_from_list(struct query *q, const char *name, group_list *groups)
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

static bool select_group(struct query *q, const char *name, group_list *groups)
{
    return (q->kind.remote_brokers && live_find_group(q, name, groups)) || select_from_list(q, name, groups);
}

void check_group_exists(struct query *q, const char *name)
{
    group_list groups = {0};
    if (!q->kind.remote_brokers || !live_has_just_listed(q, name))
        select_group(q, name, &groups);
}

void add_new_group(struct query *q, const char *name)
{
    struct readers *readers = q->readers;
    group_list groups;
    g_autofree char *id = group_id_of(name);
    if (!id)
        query_fail(q, EINVAL, "the name is a group id in UTF-8, with %%25 for %% and %%2F for /, and is not shortened");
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

/* Retries once if the failure may come from a change since the group was listed. */
struct group *read_group(struct query *q, const char *name, bool offsets)
{
    group_list groups = {0};
    bool recalled = q->kind.remote_brokers && live_recall_group(q, name, &groups);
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

bool topic_is_deleted(const struct query *q, const struct topic_info *t)
{
    return t->gone && (!lookup_topic_exists(q->tree, t->name) || lookup_topic_is_marked(q->tree, t->name));
}

/* Returns a table from each topic to the set of the partitions that the groups have offsets in, or are assigned. Adds
 * OFFSET_START to `which` if one of them has no committed offset. */
static GHashTable *find_partitions(struct query *q, const group_list *groups, unsigned *which)
{
    GHashTable *topics = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_hash_table_unref);
    WIRE_FOREACH (g, *groups) {
        group_merge_assignments(q->memory, g);
        WIRE_FOREACH (p, g->offsets) {
            GHashTable *partitions = g_hash_table_lookup(topics, p->topic);
            if (!partitions) {
                partitions = g_hash_table_new(NULL, NULL);
                g_hash_table_insert(topics, (char *)p->topic, partitions);
            }
            g_hash_table_add(partitions, GINT_TO_POINTER(p->partition));
            if (p->committed < 0)
                *which |= OFFSET_START;
        }
    }
    return topics;
}

/* Leaves only the groups' partitions, so that no other one can fail the query. */
static void narrow(struct query *q, struct topic_info *t, GHashTable *partitions)
{
    int32_t kept = 0;
    if (partitions && g_hash_table_size(partitions) > 0 && !topic_is_deleted(q, t))
        query_fail_with(q, t->unknown);
    WIRE_FOREACH (p, t->partitions)
        if (partitions && g_hash_table_contains(partitions, GINT_TO_POINTER(p->id)))
            t->partitions.items[kept++] = *p;
    t->partitions.n = kept;
}

static void set_ends(const struct query *q, const struct inventory *v, struct group *g)
{
    g->ends_known = true;
    WIRE_FOREACH (offset, g->offsets) {
        const struct topic_info *t = inventory_topic(v, offset->topic);
        const struct partition_info *p = topic_partition_info(t, offset->partition);
        if (!t || (t->unknown.err != 0 && !topic_is_deleted(q, t)))
            g->ends_known = false;
        else
            offset->is_deleted = !p || (p->end < 0 && lookup_topic_is_marked(q->tree, t->name));
        if (!p)
            continue;
        offset->log = p;
        offset->settings = &t->settings;
        offset->start = p->start;
        offset->end = p->end;
        if (p->end < 0 || (offset->committed < 0 && p->start < 0))
            g->ends_known = false;
    }
}

static bool lacks_partition(const struct inventory *v, const group_list *groups)
{
    WIRE_FOREACH (g, *groups)
        WIRE_FOREACH (offset, g->offsets)
            if (!topic_partition_info(inventory_topic(v, offset->topic), offset->partition))
                return true;
    return false;
}

static void copy_topic(struct query *q, const struct topic_info *t, struct inventory *v)
{
    struct topic_info *copy = wire_add(q->memory, v->topics);
    *copy = (struct topic_info){.name = t->name,
            .unknown = t->unknown,
            .gone = t->gone,
            .uncounted = t->uncounted,
            .settings = t->settings};
    WIRE_FOREACH (p, t->partitions)
        *wire_add(q->memory, copy->partitions) = *p;
}

/* Only the tree can tell a deleted partition from one that a lagging broker has omitted. So if a partition is missing,
 * a tree that has only some topics is completed first. */
static bool read_topics_of(struct query *q, const group_list *groups, const topic_names *names,
        const struct inventory *known, struct inventory *v)
{
    if (known && !lacks_partition(known, groups)) {
        WIRE_FOREACH (name, *names)
            copy_topic(q, inventory_topic(known, *name), v);
        return true;
    }
    if (!q->reader->topics(q, v, names))
        return false;
    if (lacks_partition(v, groups) && query_complete_topics(q))
        return q->reader->topics(q, v, names);
    return q->failure.err == 0;
}

/* The subscription of a streams group includes topics that it only writes. */
static bool reads_subscribed(const struct group *g, const char *topic)
{
    return g->type != GROUP_STREAMS && !topic_name_why_bad(topic);
}

/* Sets the end offsets of the groups' partitions. A partition that no longer exists gets none, which is not a
 * failure. `known` is as for read_visible_groups(). `ret_topics` may be NULL, and gets the groups' whole topics. */
static void read_ends(
        struct query *q, const group_list *groups, const struct inventory *known, struct inventory *ret_topics)
{
    struct inventory v = {0};
    topic_names names = {0};
    unsigned which = OFFSET_END;
    g_autoptr(GHashTable) partitions = find_partitions(q, groups, &which);
    WIRE_FOREACH (g, *groups)
        WIRE_FOREACH (name, g->subscribed)
            if (ret_topics && reads_subscribed(g, *name) && !g_hash_table_contains(partitions, *name))
                g_hash_table_insert(partitions, (char *)*name, g_hash_table_new(NULL, NULL));
    g_autoptr(GPtrArray) topics = text_sorted_keys(partitions);
    for (guint k = 0; k < topics->len; k++)
        *wire_add(q->memory, names) = topics->pdata[k];
    if (names.n > 0 && read_topics_of(q, groups, &names, known, &v)) {
        WIRE_FOREACH (t, v.topics) {
            if (ret_topics)
                copy_topic(q, t, ret_topics);
            narrow(q, t, g_hash_table_lookup(partitions, t->name));
        }
        q->reader->offsets(q, &v, which);
    } else {
        v = (struct inventory){0};
    }
    WIRE_FOREACH (g, *groups)
        set_ends(q, &v, g);
}

void read_group_ends(struct query *q, const group_list *groups, const struct inventory *known)
{
    struct failure earlier = query_take_failure(q);
    read_ends(q, groups, known, NULL);
    if (q->failure.err == EBUSY) { /* A new leader tells no offsets until its followers have fetched from it. */
        query_take_failure(q);
        query_pause(2);
        read_ends(q, groups, NULL, NULL);
    }
    if (earlier.err != 0)
        q->failure = earlier;
}

static void find_unlisted(struct query *q, struct group *g, const struct inventory *v)
{
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (group_partition_lag(p, &lag) && lag != 0)
            return;
        g_hash_table_add(topics, (char *)p->topic);
    }
    WIRE_FOREACH (name, g->subscribed)
        if (reads_subscribed(g, *name))
            g_hash_table_add(topics, (char *)*name);
    g_autoptr(GPtrArray) names = text_sorted_keys(topics);
    for (guint k = 0; k < names->len; k++) {
        const struct topic_info *t = inventory_topic(v, names->pdata[k]);
        if (t && (topic_is_deleted(q, t) || lookup_topic_is_marked(q->tree, t->name)))
            continue;
        if (!t || t->unknown.err != 0) {
            g->undescribed_topic = names->pdata[k];
            continue;
        }
        WIRE_FOREACH (p, t->partitions)
            if (!group_find_offset(g, t->name, p->id))
                group_partitions_add(q->memory, &g->unlisted, t->name, p->id);
    }
}

/* Reads what group_lag() needs. The offsets of unlisted partitions cost further requests, and fail no other file. */
static void read_lags(struct query *q, const group_list *groups)
{
    struct inventory topics = {0};
    group_list others = {0};
    read_ends(q, groups, NULL, &topics);
    WIRE_FOREACH (g, *groups) {
        find_unlisted(q, g, &topics);
        wire_add(q->memory, others)->offsets = g->unlisted;
    }
    struct failure failure = query_take_failure(q);
    if (failure.err != ETIMEDOUT) /* A silent broker would cost another timeout. */
        read_group_ends(q, &others, &topics);
    q->failure = failure;
}

/* Such a group needs further checks, because its empty `offsets` file would claim that it has nothing to read. */
static bool shows_no_partition(const struct group *g)
{
    return g->offsets.n == 0 && !g->is_new;
}

struct group *read_group_with_ends(struct query *q, const char *name)
{
    struct group *g = read_group(q, name, true);
    if (g)
        read_lags(q, &(group_list){.items = g, .n = 1});
    if (!g || !shows_no_partition(g))
        return g;
    check_topics_known(q, g);
    /* A service without an offsets topic may describe any name as an empty group. A mistyped name would then show no
     * lag, so check it against the list. */
    if (g->members.n == 0 && q->kind.polled && !lookup_topic_exists(q->tree, OFFSETS_TOPIC))
        select_from_list(q, name, &(group_list){0});
    if (q->failure.err == 0 && q->kind.remote_brokers && live_hides_topics(q))
        query_fail(q, EACCES, HIDDEN_OFFSETS, g->name);
    return q->failure.err == 0 ? g : NULL;
}

int64_t group_lag(struct query *q, const struct group *g)
{
    const struct group_partition *unread = NULL;
    int64_t sum = 0;
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (p->is_unowned && p->committed < 0) /* Only the files for people have it, and they agree with `lag`. */
            continue;
        if (!group_partition_lag(p, &lag))
            unread = !unread && p->committed < 0 && p->end > p->start ? p : unread;
        else if (lag >= 0)
            sum = add_saturating(sum, lag);
        else
            query_fail(q, ERANGE, "group %s has committed offset %" PRId64 " in %s-%d, which ends at %" PRId64, g->name,
                    p->committed, p->topic, p->partition, p->end);
    }
    WIRE_FOREACH (p, g->unlisted)
        if (!unread && (p->start < 0 || p->end != p->start))
            unread = p;
    if (sum == 0 && unread)
        query_fail(q, ENODATA, "group %s has committed no offset in %s-%d, which %s messages, so its lag is unknown",
                g->name, unread->topic, unread->partition, unread->start >= 0 && unread->end >= 0 ? "has" : "may have");
    if (sum == 0 && g->undescribed_topic)
        query_fail(q, ENODATA, "the partitions of topic %s are unknown, and so is the lag of group %s",
                g->undescribed_topic, g->name);
    group_require_current(q, g, sum == 0);
    return sum;
}

/* ---- all groups, with gaps allowed ---- */

/* Skips the groups that only this mount knows, because they have no coordinator. After a failure, it keeps only the
 * groups that were described completely. */
static void describe_listed(struct query *q, const group_list *groups, bool offsets)
{
    group_list listed = {0};
    WIRE_FOREACH (g, *groups)
        if (!g->is_new)
            *wire_add(q->memory, listed) = *g;
    q->reader->describe_groups(q, &listed, offsets);
    WIRE_FOREACH (g, listed) {
        bool is_complete = g->state && (g->offsets_fetched || !offsets) && g->view != VIEW_UNCHECKED;
        if (q->failure.err == 0 || is_complete)
            *groups_find(groups, g->id) = *g;
    }
}

static void check_empty_groups(struct query *q, const group_list *groups)
{
    bool has_asked = false, may_hide = false;
    WIRE_FOREACH (g, *groups) {
        if (!g->state || !shows_no_partition(g))
            continue;
        if (!has_asked)
            may_hide = q->kind.remote_brokers && live_hides_topics(q);
        has_asked = true;
        check_topics_known(q, g);
        if (may_hide)
            query_fail(q, EACCES, HIDDEN_OFFSETS, g->name);
        g->ends_known = !may_hide && !g->assignments_hidden;
    }
}

bool survey_groups(struct query *q, group_list *ret, bool with_ends)
{
    for (bool is_last = false;; is_last = true) {
        query_take_failure(q);
        list_all_groups(q, ret);
        if (q->failure.err != 0)
            return false;
        describe_listed(q, ret, with_ends);
        if (is_last || q->failure.err != EBUSY) /* a group may have gone or moved since the listing */
            break;
    }
    if (!with_ends)
        return true;
    struct failure earlier = query_take_failure(q);
    read_lags(q, ret);
    check_empty_groups(q, ret);
    if (earlier.err != 0)
        q->failure = earlier;
    return true;
}

struct failure read_visible_groups(struct query *q, const struct inventory *known, group_list *ret)
{
    struct failure of_list, of_groups;
    for (bool is_last = false;; is_last = true) {
        q->reader->list_groups(q, NULL, ret);
        of_list = query_take_failure(q);
        if (of_list.err == ETIMEDOUT) /* A coordinator that has not responded would cost another timeout. */
            *ret = (group_list){0};
        describe_listed(q, ret, /* offsets= */ true);
        of_groups = query_take_failure(q);
        if (is_last || of_groups.err != EBUSY)
            break;
    }
    read_group_ends(q, ret, known);
    if (of_groups.err != 0)
        q->failure = of_groups;
    return of_list;
}
