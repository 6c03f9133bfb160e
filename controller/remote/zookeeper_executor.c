#include "controller/remote/zookeeper_executor.h"

#include <errno.h>
#include <semaphore.h>
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/remote/alter_reassignments.h"
#include "fs/base/explain.h"

/* The controller rewrites the node whenever a move ends, without a version check. */
#define MAX_ROUNDS 50

struct zookeeper_executor {
    struct executor table; /* first */
    struct client *client;
    struct store *store;
    struct settle *settle;
};

/* ---- the node ---- */

static void wake(struct txn *txn, void *semaphore)
{
    sem_post(semaphore);
}

/* Takes `txn` over, and waits. 0, EAGAIN if another writer was first, or another errno. */
static int commit(const struct admin *a, struct txn *txn)
{
    const struct zookeeper_executor *z = a->executor->ctx;
    sem_t done;
    sem_init(&done, 0, 0);
    txn->gen = settle_hold_now(z->settle);
    txn->done = wake;
    txn->arg = &done;
    store_submit(z->store, txn);
    while (sem_wait(&done) != 0)
        ;
    sem_destroy(&done);
    settle_release(z->settle, txn->gen);
    int rc = txn->rc;
    txn_free(txn);
    return rc == ZBADVERSION || rc == ZNODEEXISTS || rc == ZNONODE ? EAGAIN : zerr_errno(rc);
}

static int refresh(const struct admin *a)
{
    return commit(a, txn_new(TXN_CLIENT));
}

struct listing {
    bool exists;
    struct zstat seen;
    guint n;        /* entries in the node */
    GArray *moving; /* struct reassignment_entry: those in progress, with their real targets */
};

static void listing_clear(struct listing *l)
{
    g_array_unref(l->moving);
}

static void add_if_moving(GArray *entries, GHashTable *topics, struct mirror *m, const char *topic, int32_t partition)
{
    const struct partition_assignment *p = topic_cache_partition(topics, m, topic, partition, NULL);
    g_autoptr(BrokerIds) target = p && partition_is_moving(p) ? broker_ids_without(p->replicas, p->removing) : NULL;
    if (target)
        reassignment_add(entries, topic, partition, target);
}

static struct listing read_listing(struct mirror *m)
{
    struct listing l = {.moving = reassignment_list_new()};
    g_autoptr(Bytes) data = NULL;
    l.exists = mirror_get(m, REASSIGN_PARTITIONS, &data, &l.seen) == ZOK;
    g_autoptr(GArray) entries = reassignment_entries(data);
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (l.n = 0; l.n < entries->len; l.n++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, l.n);
        add_if_moving(l.moving, topics, m, e->topic, e->partition);
    }
    return l;
}

static int write_listing(const struct admin *a, const struct listing *old, const GArray *entries)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    if (old->exists)
        txn_expect(txn, txn_set(txn, REASSIGN_PARTITIONS, reassignment_encode(entries, NULL), -1), &old->seen);
    else
        txn_create(txn, REASSIGN_PARTITIONS, reassignment_encode(entries, NULL), 0);
    return commit(a, txn);
}

/* ---- the controller ---- */

static int request(const struct admin *a, const GArray *moves, char **ret_why)
{
    const struct zookeeper_executor *z = a->executor->ctx;
    return alter_reassignments(z->client, a->mirror, lookup_controller(a->mirror), moves, ret_why);
}

/* Returns when the tree shows what the controller has made of the node. An empty request makes it read the node, and
 * remove one without entries. That queues its watch event at the latest, and the second request comes after it. */
static int await_controller(const struct admin *a)
{
    int err = request(a, NULL, NULL);
    if (err == 0)
        err = request(a, NULL, NULL);
    return err != 0 ? err : refresh(a);
}

/* Makes the node list exactly the moves in progress among its entries and `more` (struct reassignment_entry). */
static int update_listing(const struct admin *a, const GArray *more)
{
    int err = refresh(a);
    for (int round = 0; err == 0 && round < MAX_ROUNDS; round++) {
        __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
        g_autoptr(GHashTable) topics = topic_cache_new();
        bool has_stale = l.moving->len != l.n;
        for (guint i = 0; i < more->len; i++) {
            const struct reassignment_entry *e = &g_array_index(more, struct reassignment_entry, i);
            add_if_moving(l.moving, topics, a->mirror, e->topic, e->partition);
        }
        reassignment_keep_last(l.moving);
        if (!has_stale && l.moving->len == l.n)
            return 0;
        err = write_listing(a, &l, l.moving);
        err = err == 0 ? await_controller(a) : err == EAGAIN ? refresh(a) : err;
    }
    return err != 0 ? err : EAGAIN;
}

/* Makes the controller remove the node and watch again, then creates it anew. Moves in progress continue. */
static int hand_over(const struct admin *a, const GArray *entries)
{
    g_autoptr(GArray) none = reassignment_list_new();
    int err = 0;
    for (int round = 0; err == 0 && round < MAX_ROUNDS; round++) {
        __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
        err = write_listing(a, &l, l.exists ? none : entries);
        if (err == 0 && !l.exists)
            return await_controller(a);
        err = err == 0 ? await_controller(a) : err == EAGAIN ? refresh(a) : err;
    }
    __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
    write_listing(a, &l, entries); /* for the next controller */
    return err != 0 ? err : EAGAIN;
}

/* ---- the operations ---- */

static void add_moves(GArray *entries, const GArray *moves)
{
    for (guint i = 0; i < moves->len; i++) {
        const struct move *m = &g_array_index(moves, struct move, i);
        reassignment_add(entries, m->topic, m->partition, m->target);
    }
    reassignment_keep_last(entries);
}

/* Is there an entry whose partition neither has its target nor moves to it? */
static bool is_ignored(struct mirror *m)
{
    g_autoptr(Bytes) data = lookup_data(m, REASSIGN_PARTITIONS);
    g_autoptr(GArray) entries = reassignment_entries(data);
    g_autoptr(GHashTable) topics = topic_cache_new();
    bool any_moves = false;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, m, e->topic, e->partition, NULL);
        g_autoptr(BrokerIds) target = p ? broker_ids_without(p->replicas, p->removing) : NULL;
        if (!target || !broker_ids_equal(target, e->replicas))
            return true;
        any_moves |= partition_is_moving(p);
    }
    return entries->len > 0 && !any_moves;
}

static void warn_unconfirmed(struct plan *plan, int err)
{
    if (err != 0)
        plan_warn(plan,
                "the plan is stored, but the controller has not confirmed it (%s). If nothing moves: rm controller",
                g_strerror(err));
}

/* Creating the node needs no broker. False: somebody else has created it. */
static bool first_plan(const struct admin *a, const GArray *moves, struct plan *plan)
{
    g_autoptr(GArray) entries = reassignment_list_new();
    add_moves(entries, moves);
    int err = write_listing(a, &(struct listing){0}, entries);
    if (err == EAGAIN)
        return false;
    if (err != 0 && err != ETIMEDOUT)
        plan_clear(plan);
    if (err != 0)
        plan_refuse(plan, err, "cannot store the plan: %s", g_strerror(err));
    else if (await_controller(a) == 0 && is_ignored(a->mirror)) /* somebody removed an earlier plan by hand */
        warn_unconfirmed(plan, hand_over(a, entries));
    return true;
}

static void refuse_unreachable(const struct admin *a, const char *why, const char *action, struct plan *plan)
{
    g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror);
    plan_clear(plan);
    plan_refuse(plan, EBUSY,
            "changing a plan in progress needs a request to the controller, which failed (%s). Wait until the plan "
            "has ended, or use: kafka-reassign-partitions.sh %s %s",
            why, bootstrap, action);
}

/* Kafka refuses a request for a broker that is not registered, but takes it from the node. */
static void change_plan(const struct admin *a, const GArray *moves, const char *tool_action, struct plan *plan)
{
    __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
    g_autofree char *why = NULL;
    bool by_node = false;
    for (guint i = 0; i < moves->len; i++)
        by_node |= g_array_index(moves, struct move, i).unregistered;
    if (l.exists && l.n == 0) /* with a node such as `{}` the controller fails, and never answers */
        write_listing(a, &l, l.moving);
    add_moves(l.moving, moves);
    int err = request(a, by_node ? NULL : moves, &why);
    if (err == EBUSY || (err != 0 && by_node)) {
        refuse_unreachable(a, why, tool_action, plan);
        return;
    }
    if (by_node) {
        err = refresh(a);
        warn_unconfirmed(plan, err != 0 ? err : hand_over(a, l.moving));
        return;
    }
    int unlisted = update_listing(a, l.moving);
    if (err != 0)
        plan_refuse(plan, err, "%s. To see what is moving: cat .state/partitions/reassigning", why);
    else if (unlisted != 0)
        plan_warn(plan, "the controller accepted the request, but this file may be out of date (%s)",
                g_strerror(unlisted));
}

static void reassign(const struct admin *a, const GArray *moves, struct plan *plan)
{
    if (mirror_exists(a->mirror, REASSIGN_PARTITIONS) || !first_plan(a, moves, plan))
        change_plan(a, moves, "--execute --additional --reassignment-json-file FILE", plan);
}

static void cancel_all(
        const struct admin *a, const GArray *moves, const GArray *listed, const struct zstat *seen, struct plan *plan)
{
    change_plan(a, moves, "--cancel --preserve-throttles --reassignment-json-file admin/reassign_partitions", plan);
}

struct executor *zookeeper_executor_new(struct client *client, struct store *store, struct settle *settle)
{
    struct zookeeper_executor *z = g_new(struct zookeeper_executor, 1);
    *z = (struct zookeeper_executor){znode_executor, client, store, settle};
    z->table.ctx = z;
    z->table.refresh = refresh;
    z->table.reassign = reassign;
    z->table.cancel_all = cancel_all;
    return &z->table;
}
