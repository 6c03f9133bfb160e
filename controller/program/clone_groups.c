#include "controller/program/clone_groups.h"

#include "fs/tree/path.h"

struct copy {
    struct query *query;
    const group_list *groups;
    const struct inventory *inventory;
    GHashTable *topics;  /* topic_cache_new() */
    GHashTable *encoded; /* the set of the names that stand for other ids */
    struct contents *contents;
};

/* Another group may have the encoded name as its id. Each further encoding gives a new name. */
static const char *znode_name_of(struct copy *c, const struct group *g)
{
    if (path_valid_name(g->id))
        return g->id;
    const char *name = g->name;
    while (groups_find(c->groups, name) || g_hash_table_contains(c->encoded, name)) {
        g_autofree char *again = group_file_name(name);
        name = query_format(c->query, "%s", again);
    }
    g_hash_table_add(c->encoded, (char *)name);
    contents_name(c->contents, "groups whose ids cannot be znode names, and are now percent-encoded", name);
    return name;
}

/* An offset in a deleted topic is kept, since the original shows it too. */
static bool is_newer_than_tree(struct copy *c, const struct group_partition *p)
{
    return topic_partition_info(inventory_topic(c->inventory, p->topic), p->partition) &&
           !topic_cache_partition(c->topics, c->query->tree, p->topic, p->partition, NULL);
}

static void copy_group(struct copy *c, struct group *g)
{
    const char *name = znode_name_of(c, g);
    contents_add_group(c->contents, name);
    if (g->members.n > 0)
        contents_name(c->contents, "groups that had members, and have none in the clone", g->name);
    if (g->type == GROUP_SHARE || g->type == GROUP_STREAMS)
        contents_name(c->contents, "share and streams groups, which are consumer groups in the clone", g->name);
    group_merge_assignments(c->query->memory, g); /* leaves each partition once */
    WIRE_FOREACH (p, g->offsets) {
        if (p->committed < 0)
            continue;
        if (!path_valid_name(p->topic) || p->partition < 0)
            contents_leave_out(c->contents, "committed offsets in partitions that cannot exist", g->name);
        else if (!is_newer_than_tree(c, p))
            contents_add_commit(c->contents, name, p->topic, p->partition, p->committed);
    }
}

void clone_copy_groups(struct query *q, const group_list *groups, const struct inventory *v, struct contents *ret)
{
    g_autoptr(GHashTable) topics = topic_cache_new(), encoded = g_hash_table_new(g_str_hash, g_str_equal);
    struct copy c = {q, groups, v, topics, encoded, ret};
    WIRE_FOREACH (g, *groups)
        copy_group(&c, g);
}
