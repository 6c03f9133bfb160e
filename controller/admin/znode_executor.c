/* Admin operations as ZooKeeper transactions. */
#include <errno.h>
#include <string.h>
#include "controller/admin/executor.h"
#include "controller/admin/lookup.h"
#include "fs/tree/path.h"

/* Takes `value` over. `seen` NULL: the node is created. */
static size_t put(struct txn *txn, const char *path, struct bytes *value, const struct zstat *seen)
{
    if (!seen)
        return txn_create(txn, path, value, 0);
    size_t op = txn_set(txn, path, value, -1);
    txn_expect(txn, op, seen);
    return op;
}

/* True: some were missing. */
static bool create_parents(struct mirror *m, const char *path, struct plan *plan)
{
    bool missing = false;
    for (const char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        g_autofree char *parent = g_strndup(path, (size_t)(slash - path));
        missing = missing || !mirror_exists(m, parent);
        if (missing)
            txn_create(plan->txn, parent, NULL, 0);
    }
    plan->plan_again |= missing;
    return missing;
}

static void alter_config(const struct admin *a, const struct entity_update *u, struct plan *plan)
{
    if (!u->exists) {
        create_parents(a->mirror, u->path, plan);
        plan->result_op = txn_create(plan->txn, u->path, bytes_ref(u->value), 0);
        return;
    }
    plan->result_op =
            u->value ? txn_set(plan->txn, u->path, bytes_ref(u->value), -1) : txn_delete(plan->txn, u->path, -1);
    if (u->conditional)
        txn_expect(plan->txn, plan->result_op, &u->seen);
}

static void alter_acls(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    const char *prefix;
    struct bytes *notification = acl_notification(u->resource, &prefix);
    create_parents(a->mirror, u->path, plan);
    if (u->after->len > 0)
        plan->result_op = put(plan->txn, u->path, acls_encode(&a->dialect, u->after), u->seen);
    else
        txn_expect(plan->txn, txn_delete(plan->txn, u->path, -1), u->seen);
    if (create_parents(a->mirror, prefix, plan))
        plan_warn(plan, "no broker watches for ACL changes; they apply when brokers start with an authorizer");
    txn_create(plan->txn, prefix, notification, CREATE_SEQUENTIAL);
}

/* ---- topics ---- */

static void create_topic(const struct admin *a, const char *topic, struct bytes *assignment,
        const struct entity_update *config, struct plan *plan)
{
    g_autofree char *path = path_join("/brokers/topics", topic);
    if (config)
        alter_config(a, config, plan);
    plan->result_op = put(plan->txn, path, bytes_ref(assignment), NULL);
}

static void add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *plan)
{
    g_autofree char *path = path_join("/brokers/topics", op->topic);
    put(plan->txn, path, bytes_ref(op->assignment), op->seen);
}

static void delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *plan)
{
    plan->txn->makes_room = true;
    for (size_t i = 0; i < op->n; i++) {
        g_autofree char *path = path_join("/admin/delete_topics", op->names[i]);
        put(plan->txn, path, bytes_ref(op->marker), NULL);
    }
}

/* ---- requests to the controller; entries that wait already stay ---- */

static void elect_preferred_leaders(const struct admin *a, const GArray *partitions, struct plan *plan)
{
    g_autoptr(Bytes) data = NULL;
    g_autoptr(GArray) entries = NULL;
    struct zstat seen;
    bool exists = mirror_get(a->mirror, PREFERRED_ELECTION, &data, &seen) == ZOK;
    if (!partition_list_decode(data, &entries, NULL))
        entries = reassignment_list_new();
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        reassignment_add(entries, e->topic, e->partition, NULL);
    }
    reassignment_keep_last(entries);
    put(plan->txn, PREFERRED_ELECTION, partition_list_encode(entries), exists ? &seen : NULL);
}

/* A cancellation is a move back to the original replicas, which holds only while the topic is as it was seen. */
static void check_topic_unchanged(struct txn *txn, const struct move *m)
{
    g_autofree char *path = path_join("/brokers/topics", m->topic);
    txn_expect(txn, txn_check(txn, path, -1), &m->seen);
}

static void reassign(const struct admin *a, const GArray *moves, struct plan *plan)
{
    g_autoptr(Bytes) data = NULL;
    struct zstat seen;
    bool exists = mirror_get(a->mirror, REASSIGN_PARTITIONS, &data, &seen) == ZOK;
    g_autoptr(GArray) entries = reassignment_entries(data);
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        reassignment_add(entries, m->topic, m->partition, m->target);
        if (m->cancels)
            check_topic_unchanged(plan->txn, m);
    }
    reassignment_keep_last(entries);
    plan->result_op = put(plan->txn, REASSIGN_PARTITIONS, reassignment_encode(entries, NULL), exists ? &seen : NULL);
}

/* Removing the node stops nothing, so the same transaction requests the moves back. */
static void cancel_all(
        const struct admin *a, const GArray *moves, const GArray *listed, const struct zstat *seen, struct plan *plan)
{
    g_autoptr(GArray) back = reassignment_list_new();
    /* A controller may have begun a move that the tree does not show yet. */
    bool has_controller = mirror_exists(a->mirror, "/controller"), same = moves->len > 0 && moves->len == listed->len;
    txn_expect(plan->txn, txn_delete(plan->txn, REASSIGN_PARTITIONS, -1), seen);
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        bool goes_back = m->in_progress || has_controller;
        check_topic_unchanged(plan->txn, m);
        if (goes_back)
            reassignment_add(back, m->topic, m->partition, m->target);
        same = same && goes_back &&
               broker_ids_equal(m->target, g_array_index(listed, struct reassignment_entry, i).replicas);
    }
    if (same) {
        plan_clear(plan);
        plan_refuse(plan, EBUSY,
                "the reassignment is already being cancelled: this file disappears when the controller has finished");
    } else if (back->len > 0) {
        put(plan->txn, REASSIGN_PARTITIONS, reassignment_encode(back, NULL), NULL);
    }
}

const struct executor znode_executor = {
        .create_topic = create_topic,
        .add_partitions = add_partitions,
        .delete_topics = delete_topics,
        .elect_preferred_leaders = elect_preferred_leaders,
        .alter_config = alter_config,
        .alter_acls = alter_acls,
        .reassign = reassign,
        .cancel_all = cancel_all,
};
