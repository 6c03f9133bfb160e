/* /admin/reassign_partitions: what operators ask for. Each entry is judged by itself. The good ones are carried out;
 * the others are said in errors. An entry leaves the file when it is done or refused, and the last one takes the file
 * with it. A file that cannot be decoded stays until it is written again. */
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"
#include "controller/core/reassignment.h"
#include "controller/core/state_machines.h"

static const char *why_refused(const struct controller *c, const struct reassignment_entry *e)
{
    const struct topic *t = context_topic(&c->ctx, e->topic);
    if (e->why) {
        return e->why;
    }
    if (!t) {
        return "UNKNOWN_TOPIC_OR_PARTITION: there is no such topic";
    }
    if (t->deletion) {
        return "UNKNOWN_TOPIC_OR_PARTITION: the topic is being deleted";
    }
    const struct partition *p = topic_partition(t, e->partition);
    if (!p) {
        return "UNKNOWN_TOPIC_OR_PARTITION: there is no such partition";
    }
    return partition_has_messages(c, p) ? "its logs hold messages, which kafkafs cannot copy" : NULL;
}

/* Is this request being carried out already? */
static bool is_running(struct controller *c, const struct partition *p, const struct reassignment_entry *e)
{
    struct broker_ids *target = partition_target(&c->ctx, p);
    bool same = p->reassigning && broker_ids_equal(target, e->replicas);
    broker_ids_unref(target);
    return same;
}

/* Says which brokers the reassignment has to wait for. */
static void say_missing_brokers(struct controller *c, const struct partition *p, const struct broker_ids *target)
{
    g_autoptr(GString) missing = g_string_new(NULL);
    for (uint32_t i = 0; p->reassigning && i < target->n; i++) {
        if (!context_broker(&c->ctx, target->id[i])) {
            g_string_append_printf(missing, "%s%d", missing->len ? ", " : "", target->id[i]);
        }
    }
    if (missing->len) {
        complain(c, 0, REASSIGN_PARTITIONS, "%s-%d waits for brokers that are not running: %s", p->topic->ref->name,
                p->id, missing->str);
    }
}

/* Somebody has removed the state of the partition, so its brokers can be told nothing, and as in Kafka the request
 * fails. The topic's node keeps what was begun, and the next controller finishes it. */
static void leave_out_without_state(struct controller *c, GArray *entries, GHashTable *refused)
{
    for (guint i = 0; i < entries->len && !c->moved; i++) {
        struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        const struct partition *p = context_partition(&c->ctx, e->topic, e->partition);
        /* A partition that is taken for its removed predecessor is offline without a state. */
        bool had_state = p && (p->has_leadership || p->status == PARTITION_OFFLINE);
        if (had_state && p->reassigning && !g_hash_table_contains(refused, e) && partition_state_is_missing(c, p)) {
            const char *why = "its partition state was removed; for the way out: cat .state/check";
            complain(c, ENOENT, REASSIGN_PARTITIONS, "%s-%d was skipped: %s", e->topic, e->partition, why);
            fail_writers(c, REASSIGN_PARTITIONS, e->topic, e->partition, why);
            g_hash_table_add(refused, e);
        }
    }
}

/* Takes on what the file says, by a new controller also what is running already. Returns these partitions. */
static GPtrArray *process_file(struct controller *c, bool is_new)
{
    g_autoptr(GArray) entries = reassignment_node_read(c);
    g_autoptr(GHashTable) refused = reassignment_entries_new();
    GPtrArray *partitions = g_ptr_array_new();
    g_autoptr(GPtrArray) targets = g_ptr_array_new();
    topics_catch_up(c, entries);
    for (guint i = 0; entries && i < entries->len; i++) {
        struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        struct partition *p = context_partition(&c->ctx, e->topic, e->partition);
        const char *why = why_refused(c, e);
        if (is_new && p && !p->topic->deletion && partition_has_messages(c, p)) {
            complain(c, 0, REASSIGN_PARTITIONS, "%s-%d is left for the real cluster to move: %s", e->topic,
                    e->partition, why);
        } else if (why) {
            complain(c, EINVAL, REASSIGN_PARTITIONS, "%s-%d was skipped: %s", e->topic, e->partition, why);
            fail_writers(c, REASSIGN_PARTITIONS, e->topic, e->partition, why);
            g_hash_table_add(refused, e);
        } else if (is_new || !is_running(c, p, e)) {
            g_ptr_array_add(partitions, p);
            g_ptr_array_add(targets, e->replicas);
        }
    }
    reassignment_start(c, partitions, targets);
    for (guint i = 0; i < partitions->len && !is_new && !c->moved; i++) {
        say_missing_brokers(c, partitions->pdata[i], targets->pdata[i]);
    }
    if (entries && !is_new) {
        leave_out_without_state(c, entries, refused);
    }
    if (entries && (g_hash_table_size(refused) || entries->len == 0)) {
        reassignment_node_remove(c, refused);
    }
    c->ctx.has_plan = c->env.get(c->env.ctx, REASSIGN_PARTITIONS, NULL, NULL) == ZOK;
    return partitions;
}

void reassignment_request(struct controller *c)
{
    g_ptr_array_unref(process_file(c, false));
}

/* Kafka watches only the creation of the znode, and sets that watch again when it removes a finished plan. */
void reassignment_raw_request(struct controller *c)
{
    struct partition_iter it = partition_iter(&c->ctx);
    for (const struct partition *p; c->ctx.has_plan && (p = partition_iter_next(&it));) {
        if (p->reassigning) {
            complain(c, 0, REASSIGN_PARTITIONS,
                    "the moves of an earlier plan are running, so only the next controller reads this one; for the way "
                    "out: cat .state/check");
            return;
        }
    }
    reassignment_request(c);
}

void reassignment_resume(struct controller *c)
{
    g_autoptr(GPtrArray) started = process_file(c, true);
    reassignment_resume_all(c, started);
}
