/*
 * ISR changes before inter.broker.protocol.version 2.7-IV2: the leader writes the partition state itself and tells the
 * controller afterwards, many partitions with one /isr_change_notification node (ZkAlterPartitionManager).
 */
#include "controller/brokers/broker/isr.h"
#include "controller/kafka/znodes.h"

/* The value carries the controller epoch of the last LeaderAndIsr, not the highest one seen. */
static struct bytes *new_state(const struct broker *b, const struct replica *r)
{
    struct leader_and_isr l = {.leader = b->id,
            .leader_epoch = r->leader_epoch,
            .controller_epoch = r->controller_epoch,
            .isr = r->upkeep->new_isr};

    return leader_and_isr_encode(&l);
}

void isr_write_queued(struct broker *b, gen_t gen)
{
    GQueue *queued = &b->isr.leaders[UPKEEP_QUEUED];
    struct replica *r;

    while ((r = g_queue_peek_head(queued))) {
        gen_t cause = r->upkeep->held ? r->upkeep->gen : gen;
        g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", r->topic->name, r->partition);
        struct txn *txn = txn_new(TXN_INTERNAL);
        txn_set(txn, path, new_state(b, r), r->partition_epoch);
        g_assert(!r->upkeep->write);
        isr_set_state(b, r, UPKEEP_PROPOSED);
        r->upkeep->write = txn;
        g_hash_table_insert(b->isr.writes, txn, r);
        b->env->submit(b->env->ctx, txn, cause);
        isr_release_cause(b, r);
    }
}

/* After ZBADVERSION: the in-sync set in the tree, if the state there is still of this leader and leader epoch.
 * Then it is our own write whose answer was lost, or somebody wrote it by hand. NULL: it is not. Kafka gives up
 * here until the next LeaderAndIsr (KAFKA-2729). The caller owns the set. */
static struct broker_ids *read_own_state(
        struct broker *b, const struct replica *r, const char *path, int32_t *ret_version)
{
    struct bytes *data = NULL;
    struct zstat stat;
    struct leader_and_isr l = {0};
    struct broker_ids *isr = NULL;

    if (b->env->get(b->env->ctx, path, &data, &stat) == ZOK && data && leader_and_isr_decode(data, &l, NULL)) {
        if (l.leader == b->id && l.leader_epoch == r->leader_epoch) {
            isr = broker_ids_ref(l.isr);
            *ret_version = stat.version;
        }
        leader_and_isr_clear(&l);
    }
    bytes_unref(data);
    return isr;
}

/* Kafka waits up to 5 s for more changes before it notifies. Here the controller hears of them as soon as no write of
 * this broker is in flight, so that whoever reads `.state/settled` sees what came of it. */
static void notify_changes(struct broker *b, gen_t gen)
{
    g_autoptr(GArray) entries = g_array_new(FALSE, TRUE, sizeof(struct reassignment_entry));

    for (guint i = 0; i < b->isr.written->len; i++) {
        const struct fetch_partition *p = &g_array_index(b->isr.written, struct fetch_partition, i);
        struct reassignment_entry e = {.topic = p->topic->name, .partition = p->partition};
        g_array_append_val(entries, e);
    }
    notify_controller(b, "/isr_change_notification/isr_change_", partition_list_encode(entries), gen);
    g_array_set_size(b->isr.written, 0);
}

static void proposal_written(struct broker *b, struct replica *r, const struct txn *txn, gen_t gen)
{
    int32_t version = txn->ops[0].stat.version;
    struct broker_ids *isr = NULL;

    r->upkeep->write = NULL;
    if (txn->rc == ZOK)
        isr = broker_ids_ref(r->upkeep->new_isr);
    else if (txn->rc == ZBADVERSION)
        isr = read_own_state(b, r, txn->ops[0].path, &version);
    if (isr) {
        struct fetch_partition p = {.topic = topic_ref_ref(r->topic), .partition = r->partition};
        g_array_append_val(b->isr.written, p);
        isr_committed(b, r, isr, version, gen);
    } else {
        isr_put_off(b, r); /* the state has moved on; the next LeaderAndIsr tells how */
    }
    broker_ids_unref(isr);
}

bool isr_written(struct broker *b, struct txn *txn, gen_t gen)
{
    gpointer r;

    if (!g_hash_table_steal_extended(b->isr.writes, txn, NULL, &r))
        return false;
    if (r)
        proposal_written(b, r, txn, gen);
    if (g_hash_table_size(b->isr.writes) == 0 && b->isr.written->len > 0)
        notify_changes(b, gen);
    txn_free(txn);
    return true;
}
