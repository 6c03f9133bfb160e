#include "controller/admin/ensemble/zookeeper_executor.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/reassign/moves.h"
#include "controller/admin/record.h"
#include "fs/base/explain.h"

/* The controller rewrites the node whenever a move ends, without a version check. */
#define MAX_ROUNDS 50

struct zookeeper_executor {
    struct executor table; /* first */
    struct store *store;
    struct settle *settle;
    struct awaited *awaited;
};

/* ---- the node ---- */

/* Takes `txn` over, and waits. 0, EAGAIN if another writer was first, EINPROGRESS if the outcome is unknown, or
 * another errno. */
static int commit(const struct admin *a, struct txn *txn)
{
    const struct zookeeper_executor *z = a->executor->ctx;
    store_commit(z->store, z->settle, txn);
    int rc = txn->rc;
    bool in_doubt = txn->in_doubt;
    txn_free(txn);
    if (in_doubt)
        return EINPROGRESS;
    return rc == ZBADVERSION || rc == ZNODEEXISTS || rc == ZNONODE ? EAGAIN : zerr_errno(rc);
}

struct listing {
    bool exists;
    struct zstat seen;
    guint n;        /* entries in the node */
    GArray *moving; /* struct reassignment_entry: those in progress, with their real targets */
    bool is_unmet;  /* any_unmet() of its entries */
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

/* Returns whether the partition of any entry neither has its target nor moves to it. */
static bool any_unmet(struct mirror *m, const GArray *entries)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, m, e->topic, e->partition, NULL);
        if (!p || !partition_has_target(p, e->replicas))
            return true;
    }
    return false;
}

static struct listing read_listing(struct mirror *m)
{
    struct listing l = {.moving = reassignment_list_new()};
    g_autoptr(Bytes) data = NULL;
    l.exists = mirror_get(m, REASSIGN_PARTITIONS, &data, &l.seen) == ZOK;
    g_autoptr(GArray) entries = reassignment_entries(data);
    g_autoptr(GHashTable) topics = topic_cache_new();
    l.is_unmet = any_unmet(m, entries);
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

/* An AlterPartitionReassignments without partitions. 0, or an errno with a reason (may be NULL if not wanted). */
static int nudge(const struct admin *a, char **ret_why)
{
    g_autoptr(Request) r = request_new(&AlterPartitionReassignmentsRequest_message, 0);
    const struct route route = query_route(a->write->query, TO_CONTROLLER);
    if (lookup_controller(a->mirror) < 0)
        return explain(EBUSY, ret_why, "there is no controller");
    r->question.writes = true; /* the controller may take that long */
    const struct AlterPartitionReassignmentsResponse *response = request_call(r, &route);
    if (response)
        request_check(r, response->ErrorCode, NULL);
    return r->err == 0 ? 0 : explain(EBUSY, ret_why, "%s", r->why);
}

/* Returns when the tree shows what the controller has made of the node. An empty request makes it read the node, and
 * remove one without entries. That queues its watch event at the latest, and the second request comes after it. */
static int await_controller(const struct admin *a)
{
    int err = nudge(a, NULL);
    if (err == 0)
        err = nudge(a, NULL);
    return err != 0 ? err : query_catch_up(a->write->query);
}

/* Reads the node before it is rewritten. Another client may have created it a moment ago, and a rewrite would drop that
 * client's plan. So if an entry is unmet, the controller first gets the time to read this node. */
static int read_awaited_listing(const struct admin *a, struct listing *ret)
{
    int err = 0;
    *ret = read_listing(a->mirror);
    for (int64_t awaited = 0; err == 0 && ret->is_unmet && ret->seen.czxid != awaited;) {
        awaited = ret->seen.czxid;
        err = await_controller(a);
        listing_clear(ret);
        *ret = read_listing(a->mirror);
    }
    return err;
}

/* Makes the node list exactly the moves in progress among its entries and `more` (struct reassignment_entry). */
static int update_listing(const struct admin *a, const GArray *more)
{
    int err = query_catch_up(a->write->query);
    for (int round = 0; err == 0 && round < MAX_ROUNDS; round++) {
        __attribute__((cleanup(listing_clear))) struct listing l = {0};
        if ((err = read_awaited_listing(a, &l)) != 0)
            break;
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
        err = err == 0 ? await_controller(a) : err == EAGAIN ? query_catch_up(a->write->query) : err;
    }
    return err != 0 ? err : EAGAIN;
}

/* What is known of a plan that goes through the node. */
struct hand_over {
    int err;      /* why it did not get further */
    bool emptied; /* the node may have lost its old entries */
    bool stored;  /* it may have the new ones */
    bool watched; /* they are there, and the controller watches for them */
};

/* Makes the controller remove the node and watch again, then creates it anew. Moves in progress continue. */
static struct hand_over hand_over(const struct admin *a, const GArray *entries)
{
    g_autoptr(GArray) none = reassignment_list_new();
    struct hand_over h = {0};
    for (int round = 0; h.err == 0 && round < MAX_ROUNDS; round++) {
        __attribute__((cleanup(listing_clear))) struct listing l = {0};
        if ((h.err = read_awaited_listing(a, &l)) != 0)
            break;
        int err = write_listing(a, &l, l.exists ? none : entries);
        *(l.exists ? &h.emptied : &h.stored) |= err == 0 || err == EINPROGRESS;
        h.watched = err == 0 && !l.exists;
        h.err = err == 0 ? await_controller(a) : err == EAGAIN ? query_catch_up(a->write->query) : err;
        if (h.watched)
            return h;
    }
    if (h.emptied) { /* for the next controller */
        __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
        int err = write_listing(a, &l, entries);
        h.stored |= err == 0 || err == EINPROGRESS;
    }
    h.err = h.err != 0 ? h.err : EAGAIN;
    return h;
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

/* Returns whether the controller has left the node unread. */
static bool is_ignored(const struct admin *a)
{
    __attribute__((cleanup(listing_clear))) struct listing l = {0};
    return read_awaited_listing(a, &l) == 0 && (l.is_unmet || (l.n > 0 && l.moving->len == 0));
}

static void report(const struct admin *a, const GArray *moves, struct hand_over h, struct plan *plan)
{
    g_autoptr(GPtrArray) names = moves_names(moves);
    int err = h.err == EINPROGRESS ? ETIMEDOUT : h.err;
    for (guint i = 0; i < names->len && (h.watched || h.stored); i++)
        (h.watched ? outcome_done : outcome_unknown)(plan, names->pdata[i]);
    if (h.watched && err != 0) {
        plan_warn(plan,
                "the plan is stored, but the controller has not confirmed it (%s). If nothing moves: rm controller",
                g_strerror(err));
    } else if (!h.watched && h.stored) {
        plan_refuse(plan, ETIMEDOUT,
                "the outcome is unknown, and the controller may still start the plan (%s). To see what is moving: cat "
                ".state/partitions/reassigning",
                g_strerror(err));
    } else if (!h.watched) {
        if (h.emptied)
            outcome_done(plan, NULL);
        plan_refuse(plan, err, "cannot store the plan: %s%s", g_strerror(err),
                h.emptied ? ". Earlier moves continue, but this file no longer lists them" : "");
    }
}

/* Creating the node needs no broker. False: somebody else has created it, or has overwritten it before the controller
 * read it. A version check cannot prevent that, because a new node starts at version 0 again. */
static bool first_plan(const struct admin *a, const GArray *moves, struct plan *plan)
{
    g_autoptr(GArray) entries = reassignment_list_new();
    add_moves(entries, moves);
    int err = write_listing(a, &(struct listing){0}, entries);
    struct hand_over h = {.err = err, .stored = err == EINPROGRESS, .watched = err == 0};
    if (err == EAGAIN)
        return false;
    bool is_awaited = err == 0 && await_controller(a) == 0;
    if (is_awaited && is_ignored(a)) { /* somebody removed an earlier plan by hand */
        h = hand_over(a, entries);
        h.stored |= !h.emptied;
    } else if (is_awaited && any_unmet(a->mirror, entries)) {
        return false;
    }
    report(a, moves, h, plan);
    return true;
}

static void refuse_unreachable(const struct admin *a, const char *why, bool all, struct plan *plan)
{
    g_autofree char *bootstrap = lookup_bootstrap_option(a->mirror);
    plan_refuse(plan, EBUSY,
            "changing a plan in progress needs a request to the controller, which failed (%s). Wait until the plan "
            "has ended, or use: kafka-reassign-partitions.sh %s %s",
            why, bootstrap,
            all ? "--cancel --preserve-throttles --reassignment-json-file admin/reassign_partitions"
                : "--execute --additional --reassignment-json-file FILE");
}

/* `listed`: what the node is to list afterwards, if it moves. */
static void send_request(const struct admin *a, const GArray *moves, const GArray *listed, bool all, struct plan *plan)
{
    g_autoptr(Request) r = moves_send(a, moves, plan);
    const struct AlterPartitionReassignmentsResponse *response = r->response;
    if (!plan->record->in_doubt && (!response || response->ErrorCode != KERR_NONE)) {
        refuse_unreachable(a, r->why, all, plan);
        return;
    }
    int unlisted = update_listing(a, listed);
    if (plan->type == PLAN_REFUSE)
        plan_refuse(plan, plan->err, "%s. To see what is moving: cat .state/partitions/reassigning", plan->reason);
    else if (unlisted != 0)
        plan_warn(plan, "the controller accepted the request, but this file may be out of date (%s)",
                g_strerror(unlisted == EINPROGRESS ? ETIMEDOUT : unlisted));
}

/* Kafka refuses a request for a broker that is not registered, but takes it from the node. */
static void change_plan(const struct admin *a, const GArray *moves, bool all, struct plan *plan)
{
    __attribute__((cleanup(listing_clear))) struct listing l = read_listing(a->mirror);
    g_autofree char *why = NULL;
    bool by_node = false;
    for (guint i = 0; i < moves->len; i++)
        by_node |= g_array_index(moves, struct move, i).unregistered;
    if (l.exists && l.n == 0) /* with a node such as `{}` the controller fails, and never answers */
        write_listing(a, &l, l.moving);
    add_moves(l.moving, moves);
    if ((by_node || lookup_controller(a->mirror) < 0) && nudge(a, &why) != 0) {
        refuse_unreachable(a, why, all, plan);
    } else if (by_node) {
        int err = query_catch_up(a->write->query);
        report(a, moves, err != 0 ? (struct hand_over){.err = err} : hand_over(a, l.moving), plan);
    } else {
        send_request(a, moves, l.moving, all, plan);
    }
}

static void reassign(const struct admin *a, const GArray *moves, bool all, struct plan *plan)
{
    plan->carried_out = plan->record->sent = true;
    if (all || mirror_exists(a->mirror, REASSIGN_PARTITIONS) || !first_plan(a, moves, plan))
        change_plan(a, moves, all, plan);
    if (plan->type == PLAN_TXN || plan->record->applied || plan->record->in_doubt)
        awaited_add_moves(((const struct zookeeper_executor *)a->executor->ctx)->awaited, moves);
}

struct executor *zookeeper_executor_new(struct store *store, struct settle *settle, struct awaited *awaited)
{
    struct zookeeper_executor *z = g_new(struct zookeeper_executor, 1);
    *z = (struct zookeeper_executor){{.ctx = z, .reassign = reassign}, store, settle, awaited};
    return &z->table;
}
