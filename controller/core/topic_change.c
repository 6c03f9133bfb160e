/* Topics and partitions that come and go (KafkaController.processTopicChange, processPartitionModifications). Other
 * changes by hand to a topic's node have no effect, since reassignments follow the controller's memory. The node stays
 * as it was written until a reassignment writes it, or the next controller reads it. */
#include "controller/core/deletion.h"
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"
#include "controller/core/state_machines.h"

#define MISSING_SHOWN 10

/* ---- creation ---- */

static void note_missing(const struct controller *c, const struct partition *p, GArray *missing)
{
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        bool noted = context_broker(&c->ctx, id);
        for (guint k = 0; !noted && k < missing->len; k++) {
            noted = g_array_index(missing, int32_t, k) == id;
        }
        if (!noted && missing->len < MISSING_SHOWN) {
            g_array_append_val(missing, id);
        }
    }
}

/* The brokers of a new partition may not run yet. This is said, in one line for each topic; the partitions of a topic
 * stand together. */
static void say_missing_brokers(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GArray) missing = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (guint i = 0; i < partitions->len; i++) {
        const struct partition *p = partitions->pdata[i];
        const struct partition *next = i + 1 < partitions->len ? partitions->pdata[i + 1] : NULL;
        note_missing(c, p, missing);
        if (missing->len > 0 && (!next || next->topic != p->topic)) {
            struct broker_ids *ids = broker_ids_new((const int32_t *)missing->data, missing->len);
            g_autofree char *text = broker_ids_text(ids), *path = topic_path(p->topic->ref->name);
            complain(c, 0, path, "the topic has replicas on brokers that are not running: %s%s", text,
                    missing->len == MISSING_SHOWN ? "..." : "");
            broker_ids_unref(ids);
            g_array_set_size(missing, 0);
        }
    }
}

/* Kafka's controller remembers the state of a partition whose topic was removed by hand, and takes a new partition of
 * that name for the old one. It then tries to elect a leader, which fails without a state node. */
static bool is_taken_for_predecessor(struct controller *c, const struct partition *p)
{
    if (g_hash_table_size(c->ctx.removed_partitions) == 0) {
        return false;
    }
    g_autofree char *state = partition_state_path(p);
    return g_hash_table_remove(c->ctx.removed_partitions, state);
}

/* KafkaController.onNewPartitionCreation */
static void create_partitions(struct controller *c, GPtrArray *partitions)
{
    g_autoptr(GArray) replicas = replicas_new();
    say_missing_brokers(c, partitions);
    for (guint i = 0; i < partitions->len; i++) {
        struct partition *p = partitions->pdata[i];
        replicas_add_all(replicas, p, p->replicas);
    }
    partitions_change_state(c, partitions, PARTITION_NEW);
    for (guint i = 0; i < partitions->len; i++) {
        if (is_taken_for_predecessor(c, partitions->pdata[i])) {
            struct partition *p = partitions->pdata[i];
            partition_change_state(c, p, PARTITION_OFFLINE);
            fail_writers(c, "/brokers/topics", p->topic->ref->name, -1,
                    "it still knows an earlier topic of this name, whose znodes were removed. The new znode stays; for "
                    "the way out: cat .state/check");
        }
    }
    replicas_change_state(c, replicas, REPLICA_NEW);
    partitions_elect(c, partitions, ELECT_OFFLINE, NULL);
    replicas_change_state(c, replicas, REPLICA_ONLINE);
}

/* A topic that comes while it is queued for deletion is loaded like one that was there before: nothing is created. */
static void load_for_deletion(struct controller *c, struct topic *t)
{
    topic_load_leadership(c, t);
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        partition_set_status(&c->ctx, p, p->has_leadership ? PARTITION_OFFLINE : PARTITION_NEW);
        for (uint32_t r = 0; r < p->replicas->n; r++) {
            replica_set_state(p, p->replicas->id[r], REPLICA_OFFLINE);
        }
    }
    deletion_resume_topic(c, t->ref->name);
}

static const char *way_to_free_name(const struct controller *c)
{
    return full_logs_adopt(c->env.full_logs) ? "to see how to make its name usable, use `cat .state/check`"
                                             : "to make its name usable again, run `sh .state/repair`";
}

/* As in Kafka, brokers are not told that the topic is gone. But Kafka does not say so. */
static void say_what_stays(struct controller *c, const struct topic *t)
{
    if (t->partitions->len == 0) {
        return;
    }
    g_autofree char *path = topic_path(t->ref->name);
    complain(c, 0, path,
            "only the topic's znode was removed: its logs (%s-0, ...) remain in the log dirs, and brokers still "
            "cache it; %s",
            t->ref->name, way_to_free_name(c));
}

/* The deletion must not go on, because it would remove the nodes of a later topic of this name. */
static void end_deletion(struct controller *c, struct topic *t)
{
    g_autofree char *path = topic_path(t->ref->name);
    if (topic_replica_count(t) > t->n_replicas[REPLICA_DELETION_SUCCESSFUL]) {
        complain(c, 0, path,
                "the deletion has ended, because the topic's znode was removed: the logs that were not deleted yet "
                "remain in the log dirs; %s",
                way_to_free_name(c));
    }
    deletion_forget(c, t->deletion);
}

static void remember_partitions(struct controller *c, const struct topic *t)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        if (p->status == PARTITION_ONLINE || p->status == PARTITION_OFFLINE) {
            g_hash_table_add(c->ctx.removed_partitions, partition_state_path(p));
        }
    }
}

static void forget_topic(struct controller *c, struct topic *t)
{
    emit(c, "topic %s forgotten: its node was removed", t->ref->name);
    if (t->deletion) {
        end_deletion(c, t);
    } else {
        say_what_stays(c, t);
    }
    remember_partitions(c, t);
    context_topic_remove(&c->ctx, t);
}

static void look_at_topic(struct controller *c, const char *name, GPtrArray *added)
{
    struct topic *t = context_topic(&c->ctx, name);
    if (t && !topic_is_there(c, t)) {
        forget_topic(c, t);
        t = NULL;
    }
    if (!t && (t = topic_load(c, name))) {
        g_ptr_array_add(added, t);
    }
}

void topic_change(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) added = g_ptr_array_new();
    g_autoptr(GPtrArray) partitions = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        look_at_topic(c, sorted->pdata[i], added);
    }
    for (guint i = 0; i < added->len; i++) {
        struct topic *t = added->pdata[i];
        if (t->deletion) {
            load_for_deletion(c, t);
        } else {
            g_ptr_array_extend(partitions, t->partitions, NULL, NULL);
        }
    }
    create_partitions(c, partitions);
    topics_save(c, added);
}

/* ---- modifications ---- */

/* Does the node say of this partition what the controller knows? */
static bool same_assignment(const struct partition *p, const struct partition_assignment *a)
{
    return broker_ids_equal(p->replicas, a->replicas) && broker_ids_equal(p->adding, a->adding) &&
           broker_ids_equal(p->removing, a->removing);
}

/* Says that changes to partitions that exist have no effect. */
static void say_ignored(struct controller *c, const struct topic *t, const struct topic_assignment *a)
{
    const struct partition *first = NULL;
    guint wrong = 0;
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        const struct partition_assignment *node = topic_assignment_find(a, p->id);
        if (!node || !same_assignment(p, node)) {
            first = wrong++ ? first : p;
        }
    }
    if (wrong) {
        g_autofree char *path = topic_path(t->ref->name);
        g_autofree char *ids = broker_ids_text(first->replicas);
        complain(c, EINVAL, path,
                "the replica change was ignored for %u partitions (partition %d stays on %s): use "
                "admin/reassign_partitions to move replicas",
                wrong, first->id, ids);
    }
}

static void add_new_partitions(
        struct controller *c, struct topic *t, const struct topic_assignment *a, GPtrArray *added)
{
    for (guint i = 0; i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        if (!topic_partition(t, p->partition)) {
            struct partition *new = topic_load_partition(c, t, p);
            if (new) {
                g_ptr_array_add(added, new);
            }
        }
    }
}

/* Partitions that were added to a topic while it is being deleted are taken out again; the assignment is the cached
 * one (KAFKA-6612). The event that this write causes finds nothing to do. */
static void revert_additions(struct controller *c, struct topic *t, const struct topic_assignment *a, int32_t version)
{
    g_autofree char *path = topic_path(t->ref->name);
    bool grown = false;
    for (guint i = 0; i < a->partitions->len; i++) {
        grown = grown || !topic_partition(t, g_array_index(a->partitions, struct partition_assignment, i).partition);
    }
    if (!grown) {
        return;
    }
    complain(c, EBUSY, path, "the topic is being deleted, so the added partitions were removed");
    fail_writers(c, "/brokers/topics", t->ref->name, -1, "it is being deleted, so the added partitions were removed");
    struct topic_assignment *out = topic_encode(t);
    out->unknown = g_strdup(a->unknown);
    struct txn *txn = fenced_txn(c);
    txn_set(txn, path, topic_assignment_encode(out), version);
    topic_assignment_free(out);
    int rc = fenced_run_one(c, txn);
    if (rc != ZBADVERSION) { /* it was written again: another event follows */
        fenced_report(c, rc, path, "the topic could not be written");
    }
}

static void modify_topic(struct controller *c, const char *name, GPtrArray *added, GPtrArray *touched)
{
    struct topic *t = context_topic(&c->ctx, name);
    struct zstat stat;
    struct topic_assignment *a = NULL;
    if (!t || topic_node_read(c, name, &a, &stat) != ZOK || !a ||
            stat.czxid != t->czxid) { /* unknown, without usable data, or another one: TopicChange follows */
        topic_assignment_free(a);
        return;
    }
    if (t->deletion) {
        revert_additions(c, t, a, stat.version);
        topic_assignment_free(a);
        return;
    }
    if (!t->ref->id[0] && a->topic_id[0] && !g_hash_table_contains(c->ctx.topic_ids, a->topic_id)) {
        topic_set_id(&c->ctx, t, a->topic_id);
    }
    give_topic_id(c, t);
    say_ignored(c, t, a);
    /* An id that a tool from before 2.8 has dropped is not restored (KAFKA-14190). */
    if (t->unsaved == TOPIC_LACKS_ID && strcmp(t->ref->id, a->topic_id) == 0) {
        t->unsaved = TOPIC_SAVED;
    }
    add_new_partitions(c, t, a, added);
    g_ptr_array_add(touched, t);
    topic_assignment_free(a);
}

void partition_modifications(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) added = g_ptr_array_new();
    g_autoptr(GPtrArray) touched = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        modify_topic(c, sorted->pdata[i], added, touched);
    }
    create_partitions(c, added);
    topics_save(c, touched);
}

void topics_catch_up(struct controller *c, const GArray *entries)
{
    g_autoptr(GHashTable) names = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; entries && i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why && !context_partition(&c->ctx, e->topic, e->partition)) {
            g_hash_table_add(names, e->topic);
        }
    }
    if (g_hash_table_size(names)) {
        topic_change(c, names);
        partition_modifications(c, names);
    }
}
