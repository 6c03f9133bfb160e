/* The state node of a partition, /brokers/topics/T/partitions/P/state: how it is read, written under the fence, and
 * rewritten when others write it, too (leaders before 2.7, and hands). */
#include "controller/core/nodes.h"

/* ---- paths ---- */

char *topic_path(const char *topic)
{
    return g_strconcat("/brokers/topics/", topic, NULL);
}

char *partition_state_path(const struct partition *p)
{
    char id[12]; /* an election makes hundreds of thousands of these: concatenation costs a third of a format */
    char *at = id + sizeof(id);
    *--at = '\0';
    int32_t n = p->id;
    do {
        *--at = (char)('0' + n % 10);
    } while (n /= 10);
    return g_strconcat("/brokers/topics/", p->topic->ref->name, "/partitions/", at, "/state", NULL);
}

/* ---- reading ---- */

int decode_partition_state(struct controller *c, const struct partition *p, const struct bytes *data, int32_t version,
        struct leader_and_isr *ret)
{
    g_autofree char *why = NULL;
    if (!leader_and_isr_decode(data, ret, &why)) {
        g_autofree char *path = partition_state_path(p);
        complain(c, EINVAL, path, "%s", why);
        return ZBADARGUMENTS;
    }
    ret->partition_epoch = version;
    return ZOK;
}

int read_partition_state(struct controller *c, const struct partition *p, struct leader_and_isr *ret)
{
    g_autofree char *path = partition_state_path(p);
    struct bytes *data = NULL;
    struct zstat stat;
    int rc = c->env.get(c->env.ctx, path, &data, &stat);
    if (rc == ZOK) {
        rc = decode_partition_state(c, p, data, stat.version, ret);
    }
    bytes_unref(data);
    return rc;
}

bool is_of_later_controller(const struct controller *c, const struct leader_and_isr *l)
{
    return c->active && l->controller_epoch > c->epoch;
}

static bool is_deposed(struct controller *c)
{
    struct zstat stat;
    return c->env.get(c->env.ctx, "/controller_epoch", NULL, &stat) != ZOK || stat.czxid != c->epoch_czxid ||
           stat.version != c->epoch_zk_version;
}

void give_way(struct controller *c, const struct partition *p, const struct leader_and_isr *l)
{
    g_autofree char *path = partition_state_path(p);
    complain(c, ESTALE, path, "the state's controller_epoch %d is above the current controller's epoch %d",
            l->controller_epoch, c->epoch);
    if (is_deposed(c) && controller_epoch_seen(c, l->controller_epoch)) {
        controller_moved(c, "a partition's state has the later controller epoch %d", l->controller_epoch);
    }
}

int read_valid_partition_state(struct controller *c, const struct partition *p, struct leader_and_isr *ret)
{
    int rc = read_partition_state(c, p, ret);
    if (rc == ZOK && is_of_later_controller(c, ret)) {
        give_way(c, p, ret);
        leader_and_isr_clear(ret);
        rc = ZBADVERSION;
    }
    return rc;
}

bool state_is_copied(const struct leader_and_isr *l)
{
    return l->controller_epoch == 0 && l->isr->n == 0;
}

bool partition_state_is_missing(struct controller *c, const struct partition *p)
{
    g_autofree char *path = partition_state_path(p);
    return c->env.get(c->env.ctx, path, NULL, NULL) == ZNONODE;
}

/* ---- writing ---- */

static void clear_state_write(gpointer arg)
{
    leader_and_isr_clear(&((struct state_write *)arg)->next);
}

GArray *state_writes_new(void)
{
    GArray *writes = g_array_new(FALSE, FALSE, sizeof(struct state_write));
    g_array_set_clear_func(writes, clear_state_write);
    return writes;
}

static void take_result(struct controller *c, struct state_write *w)
{
    const struct txn *txn = w->txn;
    const struct op *op = &txn->ops[w->op];
    bool beaten = txn->rc == ZBADVERSION || txn->rc == ZNONODE;
    w->again = beaten && txn->n_ops > 2 && !c->moved;
    w->rc = txn->rc;
    if (txn->rc == ZOK) {
        w->next.partition_epoch = op->stat.version;
    } else if (c->moved) {
        w->rc = ZSESSIONEXPIRED;
    } else if (beaten) {
        w->rc = ZBADVERSION; /* the state is read again, which shows what is wrong */
    } else {
        complain(c, zerr_errno(txn->rc), op->path, "the partition state could not be written: %s", zerr_name(txn->rc));
    }
}

/* `again`: those that shared a transaction with one that failed, each in a transaction of its own. */
static void run_writes(struct controller *c, GArray *writes, bool again)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    struct txn *txn = NULL;
    const struct topic *topic = NULL;
    for (guint i = 0; i < writes->len; i++) {
        struct state_write *w = &g_array_index(writes, struct state_write, i);
        w->txn = NULL;
        if (again && !w->again) {
            continue;
        }
        if (!txn || again || topic != w->p->topic || txn_is_full(txn)) {
            topic = w->p->topic;
            txn = fenced_txn(c);
            txn->makes_room = deletion_decides(topic);
            g_ptr_array_add(txns, txn);
        }
        g_autofree char *path = partition_state_path(w->p);
        w->txn = txn;
        w->op = txn_set(txn, path, leader_and_isr_encode(&w->next), w->next.partition_epoch);
    }
    fenced_run(c, txns);
    for (guint i = 0; i < writes->len; i++) {
        struct state_write *w = &g_array_index(writes, struct state_write, i);
        if (w->txn) {
            take_result(c, w);
        }
    }
}

void write_partition_states(struct controller *c, GArray *writes)
{
    run_writes(c, writes, false);
    run_writes(c, writes, true);
}

/* ---- rewriting ---- */

static void add_write(struct controller *c, struct partition *p, const struct rewrite *how, GArray *writes)
{
    struct state_write w = {.p = p};
    int rc = read_valid_partition_state(c, p, &w.next);
    if (how->next(c, p, rc, &w.next, how->arg)) {
        g_array_append_val(writes, w);
    } else {
        leader_and_isr_clear(&w.next);
    }
}

void rewrite_partition_states(struct controller *c, GPtrArray *partitions, const struct rewrite *how)
{
    g_autoptr(GPtrArray) todo = g_ptr_array_copy(partitions, NULL, NULL);
    while (todo->len && !c->moved) {
        g_autoptr(GArray) writes = state_writes_new();
        for (guint i = 0; i < todo->len; i++) {
            add_write(c, todo->pdata[i], how, writes);
        }
        write_partition_states(c, writes);
        g_ptr_array_set_size(todo, 0);
        for (guint i = 0; i < writes->len; i++) {
            struct state_write *w = &g_array_index(writes, struct state_write, i);
            if (w->rc == ZOK) {
                how->written(c, w->p, &w->next, how->arg);
            } else if (w->rc == ZBADVERSION) {
                g_ptr_array_add(todo, w->p);
            }
        }
    }
}

void partition_take_leadership(struct controller *c, struct partition *p, struct leader_and_isr *l)
{
    g_assert(l->isr);
    if (c->moved) {
        leader_and_isr_clear(l);
        return;
    }
    if (!p->has_leadership || p->leadership.leader_epoch != l->leader_epoch ||
            !broker_ids_equal(p->leadership.isr, l->isr)) {
        g_autofree char *isr = broker_ids_text(l->isr);
        emit(c, "partition %s-%d leader %d epoch %d isr %s", p->topic->ref->name, p->id, l->leader, l->leader_epoch,
                isr);
    }
    partition_set_leadership(&c->ctx, p, l);
    l->isr = NULL;
}
