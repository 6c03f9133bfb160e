/* Elections that somebody or something asks for: /admin/preferred_replica_election, the automatic rebalance, unclean
 * elections once, and such that have become allowed (KafkaController.processReplicaLeaderElection,
 * checkAndTriggerAutoLeaderRebalance, processTopicUncleanLeaderElectionEnable). */
#include "controller/core/fenced.h"
#include "controller/core/handlers.h"
#include "controller/core/state_machines.h"

#define FILE_PATH "/admin/preferred_replica_election"

static bool is_needed(const struct partition *p)
{
    return p->replicas->n > 0 && (!p->has_leadership || p->leadership.leader != p->replicas->id[0]);
}

/* Why no election is held for an entry; NULL: it is held. */
static const char *why_not(const struct controller *c, const struct reassignment_entry *e, const struct partition *p)
{
    const struct topic *t = context_topic(&c->ctx, e->topic);
    if (e->why) {
        return e->why;
    }
    if (!p) {
        return "UNKNOWN_TOPIC_OR_PARTITION";
    }
    if (t->deletion) {
        return "INVALID_TOPIC_EXCEPTION: the topic is being deleted";
    }
    return is_needed(p) && partition_has_messages(c, p)
                   ? "its logs hold messages, and its leader may have some that the others lack"
                   : NULL;
}

static void elect_preferred(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GPtrArray) elected = g_ptr_array_new();
    partitions_elect(c, partitions, ELECT_PREFERRED, elected);
    g_autoptr(GPtrArray) left = partitions_without(partitions, elected);
    for (guint i = 0; i < left->len && !c->moved && !c->retry; i++) {
        const struct partition *p = left->pdata[i];
        complain(c, EAGAIN, FILE_PATH, "%s-%d: PREFERRED_LEADER_NOT_AVAILABLE: broker %d is not online or not in sync",
                p->topic->ref->name, p->id, p->replicas->id[0]);
        fail_writers(c, FILE_PATH, p->topic->ref->name, p->id, "its preferred replica is not online or not in sync");
    }
}

/* Removes the whole node, whatever came of the elections, unless it was written again meanwhile. */
static void remove_file(struct controller *c, int32_t version)
{
    struct txn *txn = fenced_txn(c);
    txn_delete(txn, FILE_PATH, version);
    int rc = fenced_run_one(c, txn);
    if (rc != ZBADVERSION) {
        fenced_report(c, rc, FILE_PATH, "could not be removed");
    }
}

void replica_leader_election(struct controller *c)
{
    struct bytes *data = NULL;
    struct zstat stat;
    g_autoptr(GPtrArray) partitions = g_ptr_array_new();
    g_autofree char *bad = NULL;
    GArray *entries = NULL;
    if (c->env.get(c->env.ctx, FILE_PATH, &data, &stat) != ZOK) {
        return;
    }
    if (!partition_list_decode(data, &entries, &bad)) {
        complain(c, EINVAL, FILE_PATH, "%s", bad);
    }
    bytes_unref(data);
    topics_catch_up(c, entries);
    for (guint i = 0; entries && i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        struct partition *p = context_partition(&c->ctx, e->topic, e->partition);
        const char *why = why_not(c, e, p);
        if (why) {
            complain(c, EINVAL, FILE_PATH, "%s-%d: %s", e->topic, e->partition, why);
            fail_writers(c, FILE_PATH, e->topic, e->partition, why);
        } else if (is_needed(p)) {
            g_ptr_array_add(partitions, p);
        }
    }
    partitions_drop_repeated(partitions);
    if (entries) {
        g_array_unref(entries);
    }
    elect_preferred(c, partitions);
    if (!c->retry) { /* else there was no room for a state: the next event tries again */
        remove_file(c, stat.version);
    }
}

/* ---- automatic rebalance ---- */

GHashTable *leader_balances(const struct controller *c)
{
    GHashTable *by_broker = g_hash_table_new_full(NULL, NULL, NULL, g_free);
    struct partition_iter it = partition_iter(&c->ctx);
    for (const struct partition *p; (p = partition_iter_next(&it));) {
        if (p->topic->deletion || p->replicas->n == 0) {
            continue;
        }
        gpointer preferred = GINT_TO_POINTER(p->replicas->id[0]);
        struct leader_balance *b = g_hash_table_lookup(by_broker, preferred);
        if (!b) {
            b = g_new0(struct leader_balance, 1);
            g_hash_table_insert(by_broker, preferred, b);
        }
        b->total++;
        b->elsewhere += p->has_leadership && is_needed(p);
    }
    return by_broker;
}

/* Not one with messages: nobody has asked for it. */
static bool may_be_moved(const struct controller *c, const struct partition *p)
{
    int32_t preferred = p->replicas->id[0];
    return is_needed(p) && p->has_leadership && replica_is_online(&c->ctx, p, preferred) &&
           broker_ids_contain(p->leadership.isr, preferred) && !partition_has_messages(c, p);
}

/* Where more than leader.imbalance.per.broker.percentage of the partitions that prefer a broker are led elsewhere. */
void auto_preferred_election(struct controller *c)
{
    g_autoptr(GHashTable) by_broker = leader_balances(c);
    g_autoptr(GPtrArray) elect = g_ptr_array_new();
    uint64_t percentage = (uint64_t)c->config->leader_imbalance_per_broker_percentage;
    struct partition_iter it = partition_iter(&c->ctx);
    for (struct partition *p; (p = partition_iter_next(&it));) {
        if (!p->topic->deletion && p->replicas->n > 0 && may_be_moved(c, p)) {
            const struct leader_balance *b = g_hash_table_lookup(by_broker, GINT_TO_POINTER(p->replicas->id[0]));
            if (b->elsewhere * 100 > percentage * b->total) {
                g_ptr_array_add(elect, p);
            }
        }
    }
    partitions_elect(c, elect, ELECT_PREFERRED, NULL);
    if (!c->moved) {
        c->env.timer(c->env.ctx, c->config->leader_imbalance_check_interval_seconds * 1000);
    }
}

/* ---- unclean election is allowed now ---- */

void unclean_election_enable(struct controller *c, GHashTable *names)
{
    if (!names) {
        partitions_trigger_online(c, NULL);
        return;
    }
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    for (guint i = 0; i < sorted->len; i++) {
        partitions_trigger_online(c, sorted->pdata[i]);
    }
}

/* ---- unclean elections, once ---- */

/* Only where no live broker leads. */
void unclean_election(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) leaderless = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        struct partition *p = context_partition_named(&c->ctx, sorted->pdata[i]);
        if (p && !p->topic->deletion && p->has_leadership && !context_broker(&c->ctx, p->leadership.leader)) {
            g_ptr_array_add(leaderless, p);
        }
    }
    partitions_elect(c, leaderless, ELECT_UNCLEAN, NULL);
}
