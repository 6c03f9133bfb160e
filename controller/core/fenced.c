/* Transactions under the controller's fence: each begins with check(/controller_epoch, epochZkVersion), so that a
 * deposed controller cannot write (KafkaZkClient, KAFKA-6082). Independent ones run as one pipeline, one commit for
 * many. */
#include "controller/core/fenced.h"

/* Well below ZooKeeper's packet of 1 MB: the size is looked at every 64 operations only. */
#define TXN_MAX_BYTES 600000
#define TXN_MAX_OPS 1000
#define UPDATE_ATTEMPTS 16
/* A /controller_epoch above this leaves no room for the epochs to come: it is damage. */
#define EPOCH_SANE (INT32_MAX - 1000000)

bool controller_epoch_seen(struct controller *c, int32_t epoch)
{
    if (epoch >= EPOCH_SANE) {
        return false;
    }
    c->highest_epoch = MAX(c->highest_epoch, epoch);
    return true;
}

void controller_moved(struct controller *c, const char *fmt, ...)
{
    if (c->moved) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    g_vsnprintf(c->why_moved, sizeof c->why_moved, fmt, args);
    va_end(args);
    c->moved = true;
}

struct txn *fenced_txn(const struct controller *c)
{
    g_assert(c->active);
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn_check(txn, "/controller_epoch", c->epoch_zk_version);
    txn->ops[0].czxid = c->epoch_czxid; /* a node that was removed and made again may have the same version */
    return txn;
}

static void free_txn(gpointer txn)
{
    txn_free(txn);
}

GPtrArray *txn_array_new(void)
{
    return g_ptr_array_new_with_free_func(free_txn);
}

bool txn_is_full(const struct txn *txn)
{
    return txn->n_ops >= TXN_MAX_OPS || (txn->n_ops % 64 == 0 && txn_size(txn) > TXN_MAX_BYTES);
}

/* May somebody else be the controller now? If the outcome is unknown, yes: a new election reads the tree again, and
 * finds out. */
static bool means_moved(const struct txn *txn)
{
    if (txn->rc == ZSESSIONEXPIRED || txn->rc == ZCONNECTIONLOSS) {
        return true;
    }
    return txn->rc != ZOK && txn->n_ops > 0 && txn->ops[0].type == OP_CHECK &&
           (txn->ops[0].rc == ZBADVERSION || txn->ops[0].rc == ZNONODE);
}

static const char *why_moved(const struct txn *txn)
{
    if (txn->rc == ZSESSIONEXPIRED) {
        return SESSION_EXPIRED;
    }
    if (txn->rc == ZCONNECTIONLOSS) {
        return "the outcome of one of its writes is unknown";
    }
    if (txn->ops[0].rc == ZNONODE) {
        return "its write was fenced, because /controller_epoch was removed";
    }
    return "its write was fenced, because /controller_epoch has changed since its election";
}

void fenced_run(struct controller *c, GPtrArray *txns)
{
    if (c->moved) {
        for (guint i = 0; i < txns->len; i++) {
            ((struct txn *)txns->pdata[i])->rc = ZSESSIONEXPIRED;
        }
        return;
    }
    if (txns->len == 0) {
        return;
    }
    c->env.run(c->env.ctx, (struct txn **)txns->pdata, txns->len);
    for (guint i = 0; i < txns->len; i++) {
        if (means_moved(txns->pdata[i])) {
            controller_moved(c, "%s", why_moved(txns->pdata[i]));
        }
        c->retry = c->retry || ((struct txn *)txns->pdata[i])->rc == ZSTORENOSPACE;
    }
}

int fenced_run_one(struct controller *c, struct txn *txn)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    g_ptr_array_add(txns, txn);
    fenced_run(c, txns);
    return txn->rc;
}

int fenced_update(struct controller *c, fenced_plan *plan, void *arg)
{
    int rc = ZBADVERSION;
    for (int i = 0; rc == ZBADVERSION && i < UPDATE_ATTEMPTS && !c->moved; i++) {
        struct txn *txn = fenced_txn(c);
        if (!plan(c, txn, arg)) {
            txn_free(txn);
            return ZNONODE;
        }
        rc = fenced_run_one(c, txn);
    }
    return rc;
}

void fenced_report(struct controller *c, int rc, const char *path, const char *what)
{
    if (rc && rc != ZNONODE && !c->moved) {
        complain(c, zerr_errno(rc), path, "%s: %s", what, zerr_name(rc));
    }
}

void fenced_delete_children(struct controller *c, const char *parent, GPtrArray *names)
{
    g_autoptr(GPtrArray) all = names ? g_ptr_array_ref(names) : c->env.children(c->env.ctx, parent);
    g_autoptr(GPtrArray) txns = txn_array_new();
    for (guint i = 0; all && i < all->len; i++) {
        g_autofree char *path = g_strconcat(parent, "/", all->pdata[i], NULL);
        struct txn *txn = fenced_txn(c);
        txn_delete(txn, path, -1);
        g_ptr_array_add(txns, txn);
    }
    fenced_run(c, txns);
    for (guint i = 0; i < txns->len; i++) {
        const struct txn *txn = txns->pdata[i];
        fenced_report(c, txn->rc, txn->ops[1].path, "could not be removed");
    }
}
