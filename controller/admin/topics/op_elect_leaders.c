/* Electing the preferred leaders of partitions. Each step's `state` is a GArray of struct reassignment_entry. */
#include "controller/admin/record.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/kafka/znode_edits.h"

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    const GArray *partitions = state;
    if (a->decisions.applies_live_rules &&
            mirror_exists(a->mirror, PREFERRED_ELECTION)) { /* Kafka reads the node only when it is created */
        plan_refuse(plan, EBUSY, "an election is in progress. To wait for it: cat .state/settled");
        return;
    }
    if (admin_reread(a, PREFERRED_ELECTION, plan))
        missing_partitions_refuse(a, partitions, plan);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const GArray *partitions = state;
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        g_ptr_array_add(names, partition_name(e->topic, e->partition));
        review_bind(a->write->review, "the partitions of the election", "%s", (char *)names->pdata[i]);
    }
    g_autofree char *list = review_partitions(names, REVIEW_MAX_PARTITIONS);
    review_claim(a->write->review, PREFERRED_ELECTION, NULL);
    if (names->len > REVIEW_MAX_PARTITIONS)
        review_change(a->write->review, "elects the preferred leaders of %u partitions: %s", names->len, list);
    else if (names->len > 0)
        review_change(a->write->review, "elects the preferred leaders of %s", list);
}

/* Adds the partitions to the election's znode, and keeps those that it already lists. */
static void put_znode(const struct admin *a, void *state, struct plan *plan)
{
    const GArray *partitions = state;
    g_autoptr(Bytes) data = NULL;
    g_autoptr(GArray) entries = NULL;
    struct zstat seen;
    bool exists = mirror_get(a->mirror, PREFERRED_ELECTION, &data, &seen) == ZOK;
    if (!partition_list_decode(data, &entries, NULL))
        entries = reassignment_list_new();
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        g_autofree char *name = partition_name(e->topic, e->partition);
        record_name(plan, name);
        write_await(a, PREFERRED_ELECTION, name);
        reassignment_add(entries, e->topic, e->partition, NULL);
    }
    reassignment_keep_last(entries);
    znode_put(plan->txn, PREFERRED_ELECTION, partition_list_encode(entries), exists ? &seen : NULL);
}

static bool shows_leaders(struct mirror *tree, const void *arg)
{
    const GArray *partitions = arg;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, tree, e->topic, e->partition, NULL);
        __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
        if (p && p->replicas->n > 0 && lookup_partition_state(tree, e->topic, e->partition, &state) &&
                state.leader != p->replicas->id[0])
            return false;
    }
    return true;
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    if (!plan->record->applied && shows_leaders(a->mirror, state))
        undo_nothing(plan, "an election cannot be reverted");
    else
        undo_comment(plan, NULL, "an election cannot be reverted");
}

static void send_part(const struct admin *a, const GArray *partitions, guint from, guint to, struct plan *plan)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(Request) r = request_new(&ElectLeadersRequest_message, 0);
    /* `positions` maps each topic to its index in the request, where a topic may appear only once. */
    g_autoptr(GHashTable) positions = g_hash_table_new(g_str_hash, g_str_equal);
    struct ElectLeadersRequest *body = r->body; /* ElectionType 0: preferred */
    body->TimeoutMs = writer_timeout_ms(a);
    for (guint i = from; i < to; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        if (!g_hash_table_contains(positions, e->topic)) {
            g_hash_table_insert(positions, e->topic, GINT_TO_POINTER(body->TopicPartitions.n));
            wire_add(r->memory, body->TopicPartitions)->Topic = e->topic;
        }
        int position = GPOINTER_TO_INT(g_hash_table_lookup(positions, e->topic));
        *wire_add(r->memory, body->TopicPartitions.items[position].Partitions) = e->partition;
        g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    writer_send(a, TO_CONTROLLER, r, names->len, (const char *const *)names->pdata, plan);
}

/* KRaft needs a metadata record for each new leader. A refused partition does not stop the others, as within one
 * request. An unknown outcome does, because the error of a later request would hide it. */
static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    const GArray *partitions = state;
    guint sent = 0;
    if (partitions->len == 0)
        return;
    for (; sent < partitions->len && !plan->record->in_doubt; sent += KRAFT_MAX_PARTITIONS)
        send_part(a, partitions, sent, MIN(sent + KRAFT_MAX_PARTITIONS, partitions->len), plan);
    if (sent < partitions->len)
        plan_refuse(
                plan, plan->err, "%s; later partitions that were not sent: %u", plan->reason, partitions->len - sent);
    plan->record->alters_cluster |= plan->record->applied || plan->record->in_doubt;
    admin_await_shown(a, "/brokers/topics", shows_leaders, partitions, plan);
}

void admin_elect_preferred_leaders(const struct admin *a, const GArray *partitions, struct plan *ret)
{
    static const struct operation type = {.prepare = prepare,
            .review = review,
            .znodes.execute = put_znode,
            .requests.execute = send_request,
            .undo = undo};
    admin_run(a, &type, (void *)partitions, ret);
}
