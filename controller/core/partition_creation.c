/* The first leader and in-sync set of new partitions (PartitionStateMachine.initializeLeaderAndIsrForPartitions). */
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

#define CREATE_ATTEMPTS 8

struct creation {
    struct partition *p;
    struct leader_and_isr first; /* all assigned replicas that are online; the first leads */
    struct txn *txn;             /* of this round; NULL: none */
    bool done;
};

static void clear_creation(gpointer arg)
{
    leader_and_isr_clear(&((struct creation *)arg)->first);
}

static bool plan_first_leader(struct controller *c, const struct partition *p, struct leader_and_isr *ret)
{
    g_autofree int32_t *live = g_new(int32_t, p->replicas->n + 1);
    size_t n = 0;
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        if (replica_is_online(&c->ctx, p, p->replicas->id[i])) {
            live[n++] = p->replicas->id[i];
        }
    }
    if (n == 0) {
        return false; /* stays NewPartition until one of its brokers comes */
    }
    *ret = (struct leader_and_isr){.leader = live[0], .controller_epoch = c->epoch, .isr = broker_ids_new(live, n)};
    return true;
}

/* The state names none of the replicas, so there is nobody to wait for. Those that are online begin, in a higher
 * epoch. */
static int begin_anew(struct controller *c, const struct creation *n, struct leader_and_isr *l)
{
    g_autoptr(GArray) writes = state_writes_new();
    struct state_write w = {.p = n->p, .next = *l};
    l->isr = broker_ids_unref(l->isr);
    w.next.isr = broker_ids_ref(n->first.isr);
    w.next.leader = LEADER_NONE;
    w.next.leader_epoch = next_leader_epoch(l->leader_epoch);
    w.next.controller_epoch = c->epoch;
    g_array_append_val(writes, w);
    write_partition_states(c, writes);
    struct state_write *written = &g_array_index(writes, struct state_write, 0);
    if (written->rc == ZOK) {
        *l = written->next;
        written->next.isr = NULL;
    }
    return written->rc;
}

/* The new partition has a state already: its topic was copied or restored. An election goes on from that state. */
static void adopt_state(struct controller *c, struct creation *n, GPtrArray *adopted)
{
    struct leader_and_isr l;
    int rc = read_partition_state(c, n->p, &l);
    if (rc == ZOK && !state_is_copied(&l)) {
        leader_and_isr_clear(&l);
        n->done = true; /* In Kafka, the partition stays new until the next controller reads its state. */
        return;
    }
    if (rc == ZOK && !broker_ids_overlap(l.isr, n->p->replicas) && l.controller_epoch <= c->epoch &&
            !partition_has_messages(c, n->p)) {
        rc = begin_anew(c, n, &l);
    }
    n->done = rc != ZBADVERSION && rc != ZNONODE;
    if (rc == ZOK) { /* or else it is said in errors, and the partition stays new */
        partition_take_leadership(c, n->p, &l);
        partition_change_state(c, n->p, PARTITION_OFFLINE);
        g_ptr_array_add(adopted, n->p);
    }
}

static bool node_exists(struct controller *c, const char *path)
{
    return c->env.get(c->env.ctx, path, NULL, NULL) == ZOK;
}

/* Adds what is missing of the nodes of one partition. False: its state is there already. */
static bool add_creates(struct controller *c, struct txn *txn, const struct creation *n, bool *parent)
{
    const char *topic = n->p->topic->ref->name;
    g_autofree char *parent_path = g_strdup_printf("/brokers/topics/%s/partitions", topic);
    g_autofree char *path = g_strdup_printf("%s/%d", parent_path, n->p->id);
    g_autofree char *state = g_strconcat(path, "/state", NULL);
    if (*parent && node_exists(c, state)) {
        return false;
    }
    if (!*parent) {
        txn_create(txn, parent_path, NULL, 0);
    }
    if (!*parent || !node_exists(c, path)) {
        txn_create(txn, path, NULL, 0);
    }
    *parent = true;
    txn_create(txn, state, leader_and_isr_encode(&n->first), 0);
    return true;
}

struct round {
    bool alone; /* one transaction for each partition, since somebody else creates nodes at the same time */
    GPtrArray *txns;
    GPtrArray *adopted; /* partitions whose state is there already */
};

/* Adds the transactions for the creations [first, end) of one topic. If its node lacks the topic id, that is written
 * with the first. */
static void plan_topic(struct controller *c, GArray *all, guint first, guint end, const struct round *round)
{
    struct topic *t = g_array_index(all, struct creation, first).p->topic;
    g_autofree char *parent_path = g_strdup_printf("/brokers/topics/%s/partitions", t->ref->name);
    bool parent = node_exists(c, parent_path);
    struct txn *txn = NULL;
    for (guint i = first; i < end; i++) {
        struct creation *n = &g_array_index(all, struct creation, i);
        if (n->done) {
            continue;
        }
        if (!txn || round->alone || txn_is_full(txn)) {
            bool begin = !txn;
            txn = fenced_txn(c);
            g_ptr_array_add(round->txns, txn);
            if (!begin || !t->unsaved || !topic_put(c, txn, t)) {
                require_topic(txn, t);
            }
        }
        if (add_creates(c, txn, n, &parent)) {
            n->txn = txn;
        } else {
            adopt_state(c, n, round->adopted);
        }
    }
}

static void take_creation(struct controller *c, struct creation *n, const struct txn *txn)
{
    struct partition *p = n->p;
    if (c->moved) {
        n->done = true;
    } else if (txn->rc == ZOK) {
        n->done = true;
        if (txn->ops[1].type == OP_SET) {
            p->topic->unsaved = TOPIC_SAVED;
        }
        partition_take_leadership(c, p, &n->first);
        batch_leader_and_isr_all(c, p, p->leadership.isr, true);
        partition_change_state(c, p, PARTITION_ONLINE);
    } else if (txn->rc != ZNODEEXISTS && txn->rc != ZNONODE && txn->rc != ZBADVERSION) {
        g_autofree char *path = partition_state_path(p);
        n->done = true;
        complain(c, zerr_errno(txn->rc), path, "the partition could not be created: %s", zerr_name(txn->rc));
        fail_writers(c, "/brokers/topics", p->topic->ref->name, -1, "a partition could not be created");
    }
}

/* One attempt at all that is left. Returns whether something is still to do: somebody made or removed a node. */
static bool create_round(struct controller *c, GArray *all, bool alone, GPtrArray *adopted)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    const struct round round = {alone, txns, adopted};
    for (guint first = 0, end; first < all->len; first = end) {
        const struct topic *t = g_array_index(all, struct creation, first).p->topic;
        for (end = first; end < all->len && g_array_index(all, struct creation, end).p->topic == t;) {
            end++;
        }
        if (context_topic(&c->ctx, t->ref->name) == t) {
            plan_topic(c, all, first, end, &round);
        }
    }
    fenced_run(c, txns);
    bool left = false;
    for (guint i = 0; i < all->len; i++) {
        struct creation *n = &g_array_index(all, struct creation, i);
        if (n->txn) {
            take_creation(c, n, n->txn);
        }
        n->txn = NULL;
        left = left || !n->done;
    }
    return left && !c->moved;
}

/* Log dirs hold messages of a partition of this name, and no state says which replicas have all of them. A leader that
 * lacks some would lose them. */
static bool is_unknown(struct controller *c, const struct partition *p)
{
    if (!full_logs_seen(c->env.full_logs, p->topic->ref->name, p->id) || !partition_state_is_missing(c, p)) {
        return false;
    }
    g_autofree char *path = partition_state_path(p);
    complain(c, EEXIST, path,
            "the partition was not created: log dirs already hold messages for a partition of this name, and there is "
            "no partition state to identify its leader");
    fail_writers(c, "/brokers/topics", p->topic->ref->name, -1,
            "log dirs already hold messages under this name. Its znode stays; remove it, and choose another name");
    return true;
}

void partitions_create(struct controller *c, GPtrArray *partitions, GPtrArray *adopted)
{
    g_autoptr(GArray) all = g_array_new(FALSE, FALSE, sizeof(struct creation));
    g_array_set_clear_func(all, clear_creation);
    for (guint i = 0; i < partitions->len; i++) {
        struct creation n = {.p = partitions->pdata[i]};
        if (!is_unknown(c, n.p) && plan_first_leader(c, n.p, &n.first)) {
            g_array_append_val(all, n);
        }
    }
    for (int attempt = 0; create_round(c, all, attempt > 0, adopted); attempt++) {
        for (guint i = 0; i < all->len; i++) { /* of a topic that was removed, or made again, nothing is created */
            struct creation *n = &g_array_index(all, struct creation, i);
            n->done = n->done || attempt == CREATE_ATTEMPTS || !topic_is_there(c, n->p->topic);
        }
    }
}
