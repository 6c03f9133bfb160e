#include "controller/program/clone_groups.h"

#include "controller/admin/readers/live.h"
#include "controller/admin/readers/stored_groups.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

struct copy {
    struct query *query;
    const struct inventory *inventory;
    GHashTable *topics; /* the assignments that have been read from the tree (topic_cache_new()) */
    struct contents *contents;
};

/* Returns whether the brokers have this partition and the tree does not, so that its offset is left out. An offset in a
 * deleted topic is kept, since the original shows it too. */
static bool is_newer_than_tree(struct copy *c, const struct group_partition *p)
{
    return topic_partition_info(inventory_topic(c->inventory, p->topic), p->partition) &&
           !topic_cache_partition(c->topics, c->query->tree, p->topic, p->partition, NULL);
}

/* Advances a share group's offset to the end of each partition in which it has no lag. The lag is read again here,
 * after the end offsets, or it would not cover the messages that have arrived in between. */
static void advance_share_offsets(struct copy *c, struct group *g)
{
    struct group again = {.id = g->id, .name = g->name, .type = g->type, .coordinator = g->coordinator};
    const group_list one = {.items = &again, .n = 1};
    g_autoptr(GPtrArray) requests = group_offsets_send(c->query, &one);
    group_offsets_read(c->query, &one, requests);
    WIRE_FOREACH (now, again.offsets) {
        struct group_partition *p = group_find_offset(g, now->topic, now->partition);
        const struct partition_info *log =
                topic_partition_info(inventory_topic(c->inventory, now->topic), now->partition);
        if (p && log && group_partition_is_processed(now))
            p->committed = MAX(p->committed, log->end);
    }
}

static void add_to_group(void *contents, const char *path, struct bytes *value)
{
    contents_add_to_group(contents, path, value);
}

/* Each member subscribes to all of the group's topics, so that the clone holds a deletion even if the group was
 * rebalancing. A partition has one owner here, although the members of a share group can share it. */
static void copy_members(struct copy *c, const struct group *g)
{
    g_autoptr(GHashTable) taken = text_set_new();
    WIRE_FOREACH (m, g->members) {
        struct group_member copy = {.id = m->id, .client = m->client ?: "", .host = m->host ?: ""};
        WIRE_FOREACH (topic, g->subscribed)
            *wire_add(c->query->memory, copy.subscribed) = *topic;
        WIRE_FOREACH (p, m->assigned)
            if (path_valid_name(p->topic) && p->partition >= 0 &&
                    g_hash_table_add(taken, g_strdup_printf("%s/%d", p->topic, p->partition)))
                *wire_add(c->query->memory, copy.assigned) = *p;
        stored_member_znodes(g->id, &copy, add_to_group, c->contents);
    }
}

static void copy_group(struct copy *c, struct group *g)
{
    g_autofree char *path = stored_group_path(g->id);
    contents_add_group(c->contents, path);
    copy_members(c, g);
    if (g->type == GROUP_SHARE || g->type == GROUP_STREAMS)
        contents_name(c->contents, "share and streams groups, which are consumer groups in the clone", g->name);
    group_merge_assignments(c->query->memory, g); /* This sorts the offsets, and removes duplicates. */
    if (g->type == GROUP_SHARE)
        advance_share_offsets(c, g);
    WIRE_FOREACH (p, g->offsets) {
        if (p->committed < 0)
            continue;
        if (!path_valid_name(p->topic) || p->partition < 0)
            contents_leave_out(c->contents, "committed offsets in partitions that cannot exist", g->name);
        else if (!is_newer_than_tree(c, p))
            stored_commit_znodes(g->id, p, add_to_group, c->contents);
    }
}

void clone_copy_groups(struct query *q, const group_list *groups, const struct inventory *v, struct contents *ret)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    struct copy c = {q, v, topics, ret};
    WIRE_FOREACH (g, *groups)
        copy_group(&c, g);
}
