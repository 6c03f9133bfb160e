/* The new tree: what is Kafka's and no secret, in the order of a walk. */
#include <errno.h>
#include <string.h>
#include "controller/program/clone/clone_core.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"
#include "fs/base/explain.h"

/* ZkData's, those that last. */
static const char *const kafkas[] = {"/admin", "/brokers", "/cluster", "/config", "/consumers", "/controller_epoch",
        "/delegation_token", "/feature", "/isr_change_notification", "/kafka-acl", "/kafka-acl-changes",
        "/kafka-acl-extended", "/kafka-acl-extended-changes", "/latest_producer_id_block",
        "/log_dir_event_notification", "/migration"};

static bool is_kafkas(const char *path)
{
    for (size_t i = 0; i < G_N_ELEMENTS(kafkas); i++)
        if (strcmp(path, kafkas[i]) == 0)
            return true;
    return false;
}

/* A dump has empty data in the place of a placeholder. */
static bool is_unread(const struct clone *c, struct znode *n)
{
    return c->dialect.admin_api && znode_data(n) && znode_data(n)->len == 0;
}

/* Does add_znodes() write this node instead? */
static bool is_replaced(const struct clone *c, struct znode *n, const char *path)
{
    if (dialect_has_znodes(&c->dialect))
        return false;
    if (strcmp(path, "/controller_epoch") == 0 || strcmp(path, "/latest_producer_id_block") == 0)
        return !n || is_unread(c, n);
    return strcmp(path, "/feature") == 0 || path_is_under(path, "/cluster");
}

/* What ZooKeeper mode needs and other trees lack. On failure, `path` names the node. */
static const char *add_znodes(const struct clone *c, GString *path, node_taker *add, void *arg)
{
    const struct {
        const char *path;
        struct bytes *data;
    } nodes[] = {
            {"/cluster", NULL},
            {"/cluster/id", cluster_id_encode(c->cluster_id)},
            {DIALECT_CLONE, dialect_encode(&c->dialect)},
            {"/controller_epoch", bytes_from_string("1")},
            {"/feature", feature_encode(2, 1)},
            {"/latest_producer_id_block", NULL},
    };
    const char *wrong = NULL;
    for (size_t i = 0; i < G_N_ELEMENTS(nodes); i++) {
        if (!wrong && is_replaced(c, mirror_find(c->original, nodes[i].path), nodes[i].path)) {
            g_string_assign(path, nodes[i].path);
            wrong = add(arg, path->str, nodes[i].data, &(struct zstat){0});
        }
        bytes_unref(nodes[i].data);
    }
    return wrong;
}

/* On failure, `path` names the node. */
static const char *add_contents(const struct clone *c, GString *path, node_taker *add, void *arg)
{
    static const char *const parents[] = {"/cluster", "/consumers"};
    for (size_t i = 0; i < G_N_ELEMENTS(parents); i++) {
        if (mirror_find(c->original, parents[i]) || is_replaced(c, NULL, parents[i]))
            continue;
        g_string_assign(path, parents[i]);
        const char *wrong = add(arg, path->str, NULL, &(struct zstat){0});
        if (wrong)
            return wrong;
    }
    return contents_add_nodes(c->contents, path, add, arg);
}

/* Why a node and all below it is left out; NULL: it is not. "": that goes without saying. */
static const char *why_left_out(const struct clone *c, struct znode *n, const char *path)
{
    if (strcmp(path, DIALECT_ORIGIN) == 0 || is_replaced(c, n, path))
        return "";
    if (c->contents && path_child_of(path, "/consumers")) /* no broker knows them */
        return "the groups of old consumers in ZooKeeper";
    if (c->contents && contents_replace(path))
        return "";
    if (is_unread(c, n) && !znode_next_child(n, 0))
        return "nodes that could not be read";
    if (path_depth(path) == 1) {
        if (strcmp(path, "/zookeeper") == 0 || strcmp(path, "/controller") == 0) /* a mount makes them */
            return "";
        if (c->dialect.kraft && strcmp(path, DIALECT_KRAFT) == 0)
            return "KRaft-only metadata";
        return is_kafkas(path) ? NULL : "nodes that do not belong to Kafka";
    }
    if (path_child_of(path, "/brokers/ids")) /* ephemeral or not: the clone's brokers register by themselves */
        return "";
    return path_matches(path, "/delegation_token/*/*") ? "delegation tokens" : NULL;
}

/* The caller owns a reference. */
static struct bytes *new_data(struct clone *c, const char *path, struct bytes *data)
{
    if (strcmp(path, "/cluster/id") == 0)
        return cluster_id_encode(c->cluster_id);
    if (path_depth(path) >= 3 && path_is_under(path, "/config") && !path_is_under(path, "/config/changes"))
        return clone_entity(c, path, data);
    if (!dialect_has_znodes(&c->dialect) && path_matches(path, "/brokers/topics/*/partitions/*/state"))
        return clone_partition_state(c, path, data);
    return bytes_ref(data);
}

/* Changes `path`, and restores it. */
static const char *walk(struct clone *c, struct znode *n, GString *path, node_taker *add, void *arg)
{
    const char *why = why_left_out(c, n, path->str);
    if (why) {
        if (*why)
            clone_leave_out(c, why, path->str);
        return NULL;
    }
    struct bytes *data = is_unread(c, n) ? NULL : new_data(c, path->str, znode_data(n));
    const char *wrong = add(arg, path->str, data, znode_stat(n));
    bytes_unref(data);
    gsize len = path->len;
    uint64_t last = 0;
    for (struct znode *child; !wrong && (child = znode_next_child(n, last));) {
        last = znode_ino(child);
        if (len > 1)
            g_string_append_c(path, '/');
        g_string_append(path, znode_name(child));
        wrong = walk(c, child, path, add, arg);
        if (!wrong) /* else it names the place */
            g_string_truncate(path, len);
    }
    return wrong;
}

int clone_tree(struct clone *c, node_taker *add, void *arg, char **ret_why)
{
    g_autoptr(GString) path = g_string_new("/");
    mirror_rdlock(c->original);
    const char *wrong = walk(c, mirror_root(c->original), path, add, arg);
    if (!wrong)
        wrong = add_znodes(c, path, add, arg);
    if (!wrong && c->contents)
        wrong = add_contents(c, path, add, arg);
    mirror_unlock(c->original);
    if (!wrong)
        return 0;
    return explain(-EINVAL, ret_why, "%s: %s", path->str, wrong);
}
