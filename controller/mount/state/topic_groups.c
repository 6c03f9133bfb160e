/* `topics/T/groups`. */
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/topic_users.h"
#include "controller/mount/state/files.h"

/* Only these can use a topic without showing it. */
static group_list find_rebalancing(struct query *q, const group_list *groups)
{
    group_list found = {0};
    WIRE_FOREACH (g, *groups)
        if (g->assignments_hidden)
            *wire_add(q->memory, found) = *g;
    return found;
}

static void show_groups(struct state_file *f, const char *topic, const TopicUsers *index, const group_list *rebalancing)
{
    g_autoptr(GPtrArray) users = topic_users_of(index, topic);
    for (guint k = 0; k < users->len; k++)
        g_string_append_printf(f->text, "%s\n", ((const struct group *)users->pdata[k])->name);
    WIRE_FOREACH (g, *rebalancing) {
        g_autoptr(GHashTable) topics = group_topics(g);
        if (!g_hash_table_contains(topics, topic) && !topic_holds_state_of(topic, g))
            check_topics_known(f->query, g);
    }
    if (users->len == 0)
        check_subscriptions_known(f->query, rebalancing);
}

void read_topic_groups(struct state_file *f)
{
    struct inventory v;
    group_list groups;
    /* The offsets of a topic that the user may not describe would be missing without an error. */
    if (!read_topic(f->query, f->topic, &v) || !read_all_groups(f->query, &groups))
        return;
    g_autoptr(TopicUsers) index = topic_users_new(&groups);
    const group_list rebalancing = find_rebalancing(f->query, &groups);
    show_groups(f, f->topic, index, &rebalancing);
}

void sweep_topic_groups(struct state_file *f)
{
    struct inventory v;
    group_list groups;
    if (!f->query->reader->topics(f->query, &v, NULL) || !read_all_groups(f->query, &groups))
        return;
    g_autoptr(TopicUsers) index = topic_users_new(&groups);
    const group_list rebalancing = find_rebalancing(f->query, &groups);
    WIRE_FOREACH (t, v.topics) {
        if (t->unknown.err != 0)
            continue;
        show_groups(f, t->name, index, &rebalancing);
        keep_swept(f, t->name);
    }
}
