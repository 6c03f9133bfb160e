/* GroupCoordinator.handleDeletedPartitions: committed offsets go with their topic. Offsets that were written into the
 * tree by hand stay, as those of Kafka's ZooKeeper consumers did. */
#include "controller/core/deletion.h"
#include "controller/core/fenced.h"
#include "controller/kafka/group_znodes.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define ATTEMPTS 8

struct removal {
    struct controller *controller;
    GHashTable *topics; /* the set of the names of the deleted topics; NULL if all commits go */
    GPtrArray *txns;
    GHashTable *planned; /* the set of the paths that the transactions delete */
};

static GPtrArray *children_of(const struct removal *r, const char *path)
{
    return r->controller->env.children(r->controller->env.ctx, path);
}

/* False: there is no such znode, or somebody has given it children, which must not hold up the topic's deletion. */
static bool read_leaf(const struct removal *r, const char *path, struct zstat *ret)
{
    g_autoptr(GPtrArray) names = children_of(r, path);
    return names && names->len == 0 && r->controller->env.get(r->controller->env.ctx, path, NULL, ret) == ZOK;
}

static struct txn *last_txn(const struct removal *r)
{
    return r->txns->pdata[r->txns->len - 1];
}

static void plan_delete(struct removal *r, const char *path, const struct zstat *seen)
{
    txn_expect(last_txn(r), txn_delete(last_txn(r), path, -1), seen);
    g_hash_table_add(r->planned, g_strdup(path));
}

/* A directory with data has been written by somebody, and stays. */
static void plan_delete_if_emptied(struct removal *r, const char *path)
{
    g_autoptr(Bytes) data = NULL;
    struct zstat seen;
    if (r->controller->env.get(r->controller->env.ctx, path, &data, &seen) != ZOK || data)
        return;
    g_autoptr(GPtrArray) names = children_of(r, path);
    for (guint i = 0; names && i < names->len; i++) {
        g_autofree char *child = path_join(path, names->pdata[i]);
        if (!g_hash_table_contains(r->planned, child))
            return;
    }
    plan_delete(r, path, &seen);
}

/* An offset and its commit are always in the same transaction, so a crash cannot make the offset look handwritten. */
static void plan_commits(struct removal *r, const char *offsets, const char *commits)
{
    g_autoptr(GPtrArray) partitions = children_of(r, commits);
    for (guint i = 0; partitions && i < partitions->len; i++) {
        g_autofree char *offset = path_join(offsets, partitions->pdata[i]);
        g_autofree char *commit = path_join(commits, partitions->pdata[i]);
        struct zstat of_offset, of_commit;
        if (!read_leaf(r, commit, &of_commit))
            continue;
        if (txn_is_full(last_txn(r)))
            g_ptr_array_add(r->txns, fenced_txn(r->controller));
        if (read_leaf(r, offset, &of_offset) && commit_is_current(&of_commit, &of_offset))
            plan_delete(r, offset, &of_offset);
        plan_delete(r, commit, &of_commit);
    }
}

/* As in Kafka 3.9, a group without members goes with its last offset. */
static void plan_group(struct removal *r, const char *group)
{
    g_autofree char *offsets = path_join(group, GROUP_OFFSETS), *commits = path_join(group, GROUP_COMMITS);
    g_autoptr(GPtrArray) topics = children_of(r, commits);
    if (!topics)
        return;
    if (r->txns->len == 0)
        g_ptr_array_add(r->txns, fenced_txn(r->controller));
    for (guint i = 0; i < topics->len; i++) {
        g_autofree char *its_offsets = path_join(offsets, topics->pdata[i]);
        g_autofree char *its_commits = path_join(commits, topics->pdata[i]);
        if (!r->topics || g_hash_table_contains(r->topics, topics->pdata[i]))
            plan_commits(r, its_offsets, its_commits);
        /* This is done for every topic, because the deletion of single offsets leaves empty directories. */
        plan_delete_if_emptied(r, its_offsets);
        plan_delete_if_emptied(r, its_commits);
    }
    plan_delete_if_emptied(r, offsets);
    plan_delete_if_emptied(r, commits);
    plan_delete_if_emptied(r, group);
}

/* Without __consumer_offsets, any running broker coordinates the groups. */
static bool has_coordinator(const struct context *x, const char *group)
{
    const struct topic *t = context_topic(x, OFFSETS_TOPIC);
    if (!t || t->partitions->len == 0)
        return true;
    const struct partition *p = topic_partition(t, group_offsets_partition(group, (int32_t)t->partitions->len));
    return p && p->has_leadership && replica_is_online(x, p, p->leadership.leader);
}

static void plan_groups(struct removal *r)
{
    g_autoptr(GHashTable) found = r->controller->env.commits_in(r->controller->env.ctx, r->topics);
    g_autoptr(GPtrArray) commits = text_sorted_keys(found);
    for (guint i = 0; i < commits->len; i++) {
        g_autofree char *group = path_parent(commits->pdata[i]);
        const char *plain = path_child_of(group, CONSUMERS), *encoded = path_child_of(group, ENCODED_GROUPS);
        g_autofree char *id = encoded ? g_uri_unescape_string(encoded, NULL) : g_strdup(plain);
        /* The empty id is named %, which is not a valid escape. */
        if ((plain || encoded) && (!r->topics || has_coordinator(&r->controller->ctx, id ? id : "")))
            plan_group(r, group);
    }
}

static int try_removal(struct controller *c, GHashTable *topics)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    g_autoptr(GHashTable) planned = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    struct removal r = {c, topics, txns, planned};
    plan_groups(&r);
    fenced_run(c, txns);
    for (guint i = 0; i < txns->len; i++) {
        const struct txn *txn = txns->pdata[i];
        if (txn->rc != ZOK)
            return txn->rc;
    }
    return ZOK;
}

bool deleted_offsets_remove(struct controller *c, const GPtrArray *names, bool is_complete)
{
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < names->len; i++)
        g_hash_table_add(topics, names->pdata[i]);
    int rc = ZOK;
    for (int attempt = 0; attempt < ATTEMPTS && !c->moved; attempt++) {
        rc = try_removal(c, is_complete && g_hash_table_contains(topics, OFFSETS_TOPIC) ? NULL : topics);
        bool group_has_changed = rc == ZBADVERSION || rc == ZNOTEMPTY || rc == ZNONODE;
        if (!group_has_changed)
            break;
    }
    fenced_report(c, rc, CONSUMERS, "the offsets of a deleted topic could not be removed");
    return rc == ZOK;
}
