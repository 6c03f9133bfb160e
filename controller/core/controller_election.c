/* Becoming and ceasing to be the controller (KafkaController.elect, KafkaZkClient.registerControllerAndIncrement-
 * ControllerEpoch, onControllerResignation). */
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"

#define ELECT_ATTEMPTS 16

/* ---- the epoch ---- */

static void look_for_epochs_of_topic(struct controller *c, const char *topic)
{
    g_autofree char *partitions = g_strdup_printf("/brokers/topics/%s/partitions", topic);
    g_autoptr(GPtrArray) ids = c->env.children(c->env.ctx, partitions);
    for (guint i = 0; ids && i < ids->len; i++) {
        g_autofree char *path = g_strdup_printf("%s/%s/state", partitions, (const char *)ids->pdata[i]);
        struct bytes *data = NULL;
        struct leader_and_isr l;
        if (c->env.get(c->env.ctx, path, &data, NULL) == ZOK && leader_and_isr_decode(data, &l, NULL)) {
            controller_epoch_seen(c, l.controller_epoch);
            leader_and_isr_clear(&l);
        }
        bytes_unref(data);
    }
}

/* /controller_epoch is gone, or is no number. The new one must be above all epochs that were ever used, or this
 * controller could not change partitions that a later one has written. */
static int32_t epoch_from_tree(struct controller *c)
{
    g_autoptr(GPtrArray) topics = c->env.children(c->env.ctx, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        look_for_epochs_of_topic(c, topics->pdata[i]);
    }
    return c->highest_epoch;
}

/* /controller_epoch: what is stored, or what was seen if that is higher; so epochs only grow. */
struct epoch_node {
    bool exists;
    int32_t epoch, version;
    int64_t czxid;
};

static struct epoch_node read_epoch(struct controller *c)
{
    struct epoch_node node = {0};
    struct bytes *data = NULL;
    struct zstat stat;
    node.exists = c->env.get(c->env.ctx, "/controller_epoch", &data, &stat) == ZOK;
    if (node.exists) {
        node.version = stat.version;
        node.czxid = stat.czxid;
    }
    g_autofree char *why = NULL;
    if (!node.exists) {
        node.epoch = epoch_from_tree(c);
    } else if (!controller_epoch_decode(data, &node.epoch, &why)) {
        complain(c, EINVAL, "/controller_epoch", "%s", why);
        node.epoch = epoch_from_tree(c);
    }
    node.epoch = MAX(node.epoch, c->highest_epoch);
    bytes_unref(data);
    return node;
}

/* ---- /controller ---- */

static bool still_mine(struct controller *c, struct zstat *ret_stat)
{
    return c->controller_czxid && c->env.get(c->env.ctx, "/controller", NULL, ret_stat) == ZOK &&
           ret_stat->czxid == c->controller_czxid;
}

/* Deletes /controller if this candidate made it, so that somebody is elected with the epoch as it is now. This is the
 * only write without the fence. If it fails, it is tried again before the next election. */
static void give_back(struct controller *c)
{
    struct zstat stat;
    if (!still_mine(c, &stat)) {
        c->controller_czxid = 0;
        return;
    }
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn_delete(txn, "/controller", stat.version);
    c->env.run(c->env.ctx, &txn, 1);
    if (txn->rc == ZSTORENOSPACE || txn->rc == ZCONNECTIONLOSS) {
        complain(c, zerr_errno(txn->rc), "/controller", "broker %d cannot remove this node to resign as controller: %s",
                c->broker_id, zerr_name(txn->rc));
        c->retry = true;
    } else {
        c->controller_czxid = 0;
    }
    txn_free(txn);
}

/* ---- elect ---- */

/* Has this candidate won already, by a transaction whose answer was lost? `*ret_taken`: /controller exists. */
static bool won_before(struct controller *c, const struct epoch_node *before, struct zstat *stat, bool *ret_taken)
{
    struct bytes *data = NULL;
    int32_t id = -1;
    *ret_taken = c->env.get(c->env.ctx, "/controller", &data, stat) == ZOK;
    bool mine = *ret_taken && controller_znode_decode(data, &id, NULL) && id == c->broker_id;
    bytes_unref(data);
    struct epoch_node now = mine && before ? read_epoch(c) : (struct epoch_node){0};
    return mine && before && now.exists && now.epoch == before->epoch + 1;
}

static void win(struct controller *c, const struct epoch_node *won, int64_t controller_czxid)
{
    c->active = true;
    c->epoch = won->epoch;
    c->epoch_zk_version = won->version;
    c->epoch_czxid = won->czxid;
    c->controller_czxid = controller_czxid;
    controller_epoch_seen(c, c->epoch);
    emit(c, "elected epoch %d", c->epoch);
    controller_failover(c);
}

/* Creates /controller and raises the epoch, in one transaction. ZOK: this candidate has won, and has started up. */
static int try_to_win(struct controller *c, const struct epoch_node *node)
{
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn->makes_room = true; /* no topic is deleted without a controller */
    if (!node->exists) {
        txn_create(txn, "/controller_epoch", controller_epoch_encode(node->epoch), 0);
    }
    struct bytes *me = controller_znode_encode(c->broker_id, c->env.now_ms(c->env.ctx));
    size_t create = txn_create(txn, "/controller", me, CREATE_EPHEMERAL);
    size_t set = txn_set(txn, "/controller_epoch", controller_epoch_encode(node->epoch + 1), node->version);
    c->env.run(c->env.ctx, &txn, 1);
    int rc = txn->rc;
    struct zstat mine = txn->ops[create].stat, epoch = txn->ops[set].stat;
    txn_free(txn);
    if (rc == ZOK) {
        struct epoch_node won = {true, node->epoch + 1, epoch.version, epoch.czxid};
        win(c, &won, mine.czxid);
    }
    return rc;
}

void election_elect(struct controller *c)
{
    struct epoch_node node;
    int rc = ZOK;
    if (!c->active) {
        give_back(c);
    }
    for (int i = 0; i < ELECT_ATTEMPTS; i++) {
        struct zstat stat;
        bool taken;
        if (won_before(c, rc == ZCONNECTIONLOSS ? &node : NULL, &stat, &taken)) {
            struct epoch_node now = read_epoch(c);
            win(c, &now, stat.czxid);
            return;
        }
        if (taken) {
            return;
        }
        node = read_epoch(c);
        if (node.epoch == INT32_MAX) {
            complain(c, ERANGE, "/controller_epoch", "cannot elect a controller: the epoch is at its maximum, %d",
                    node.epoch);
            return;
        }
        rc = try_to_win(c, &node);
        if (rc == ZOK || rc == ZSESSIONEXPIRED) {
            return;
        }
        if (rc != ZNODEEXISTS && rc != ZBADVERSION && rc != ZNONODE && rc != ZCONNECTIONLOSS) {
            complain(c, zerr_errno(rc), "/controller", "broker %d cannot become the controller: %s", c->broker_id,
                    zerr_name(rc));
            c->retry = rc == ZSTORENOSPACE;
            return;
        }
    }
}

/* ---- resign ---- */

/* Everything goes at once: no timer, request or memory of this epoch is left (KAFKA-1578, KAFKA-5310). */
void election_resign(struct controller *c, const char *why)
{
    c->moved = false;
    if (!c->active) {
        return;
    }
    c->env.timer(c->env.ctx, -1);
    batch_clear(c->batch);
    g_ptr_array_set_size(c->pending_deletions, 0);
    context_clear(&c->ctx);
    c->active = false;
    c->retry = c->retried = false;
    /* The reason has its own line, because scripts match the next one as a whole. */
    emit(c, "resigns: %s", why);
    emit(c, "resigned epoch %d", c->epoch);
    c->epoch = 0;
    c->epoch_zk_version = 0;
    c->epoch_czxid = 0;
}

void election_check(struct controller *c)
{
    struct zstat stat;
    if (c->active && !still_mine(c, &stat)) {
        election_resign(c, "/controller was removed or replaced");
    }
}

void election_give_up(struct controller *c)
{
    election_resign(c, c->why_moved);
    give_back(c);
}

void election_step_down(struct controller *c)
{
    election_give_up(c);
    election_elect(c);
}
