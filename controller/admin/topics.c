/* Creating, growing and deleting topics, and electing their leaders. */
#include <errno.h>
#include <string.h>
#include "controller/admin/configs.h"
#include "controller/admin/lookup.h"
#include "controller/admin/settings.h"
#include "controller/admin/undo.h"
#include "controller/config/value.h"
#include "fs/tree/path.h"

/* ---- assignments ---- */

/* Topics have ids since inter-broker protocol 2.8. */
static bool uses_topic_ids(const struct admin *a)
{
    g_autoptr(GPtrArray) topics = mirror_children(a->mirror, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, topics->pdata[i], NULL);
        if (t && t->topic_id[0])
            return true;
    }
    g_autofree char *protocol = settings_of_broker(a, lookup_controller(a->mirror), "inter.broker.protocol.version");
    if (protocol)
        return config_version_order(protocol) >= config_version_order("2.8-IV0");
    g_autoptr(Bytes) feature = lookup_data(a->mirror, "/feature");
    int version, status; /* version 2 is written since Kafka 3.3 */
    return (!topics || topics->len == 0) && feature_decode(feature, &version, &status, NULL) && version >= 2 &&
           status == 1;
}

static void warn_of_unregistered(const struct admin *a, const struct topic_assignment *t, guint from, struct plan *plan)
{
    for (guint i = from; i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++)
            if (!lookup_is_registered(a->mirror, ids->id[k]))
                plan_warn(plan, "broker %d is not registered, so its replicas are offline", ids->id[k]);
    }
}

/* The value for a real controller, in which the partitions from `from` on are new. It is never null, at which the next
 * controller would fail. It has its id: the controller would add one by rewriting the node, and lose the partitions
 * that were added meanwhile. */
static struct bytes *for_live_cluster(const struct admin *a, struct bytes *value, guint from, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    if (!topic_assignment_decode(value, &t, NULL)) {
        t = topic_assignment_new();
        t->version = 1; /* which every release reads */
    }
    warn_of_unregistered(a, t, from, plan);
    bool lacks_id = !t->topic_id[0] && !a->executor->polled && uses_topic_ids(a);
    if (lacks_id)
        uuid_generate(a->random, a->random_ctx, t->topic_id);
    return value && !lacks_id ? bytes_ref(value) : topic_assignment_encode(t);
}

static bool refuse_size(const struct bytes *assignment, struct plan *plan)
{
    bool too_large = assignment && assignment->len > ZNODE_MAX_DATA;
    if (too_large)
        plan_refuse(plan, EFBIG, "the assignment would have more than %d bytes", ZNODE_MAX_DATA);
    return too_large;
}

/* ---- creation ---- */

/* AdminZkClient.validateTopicCreate; the caller has checked the form of the name. */
static bool refuse_name(const struct admin *a, const char *topic, struct plan *plan)
{
    g_autofree char *other = topic_index_colliding(a->topics, topic);
    if (lookup_topic_is_marked(a->mirror, topic))
        plan_refuse(plan, EEXIST, "a topic of this name is being deleted (admin/delete_topics/%s)", topic);
    else if (other)
        plan_refuse(plan, EEXIST, "the name collides with topic %s (`.` and `_` are the same in metric names)", other);
    else
        return false;
    return true;
}

static void record_creation(
        const struct admin *a, const struct create_topic *op, const char *config_path, struct plan *plan)
{
    g_autoptr(Bytes) stored = lookup_data(a->mirror, config_path);
    g_autoptr(GHashTable) inherited = config_pairs(stored);
    if (g_hash_table_size(inherited) > 0)
        plan_warn(plan, "the configuration that was already in config/topics/%s %s", op->name,
                op->scope == SCOPE_KEYS ? "applies to the new topic" : "was replaced");
    g_autofree char *command = g_strconcat("mkdir admin/delete_topics/", op->name, NULL);
    undo_comment(plan, command, "it would delete a topic");
}

void admin_create_topic(const struct admin *a, const struct create_topic *op, struct plan *ret)
{
    __attribute__((cleanup(entity_update_clear))) struct entity_update config = {0};
    g_autofree char *config_path = path_join("/config/topics", op->name);
    const struct alter_config alter = {
            .path = config_path, .scope = op->scope, .edits = op->config, .broker = op->broker};
    if (refuse_name(a, op->name, ret) || refuse_size(op->assignment, ret) ||
            (op->config && !entity_update_prepare(a, &alter, &config, ret)))
        return;
    g_autoptr(Bytes) value = a->live ? for_live_cluster(a, op->assignment, 0, ret) : bytes_ref(op->assignment);
    if (a->live)
        record_creation(a, op, config_path, ret);
    plan_txn(ret, /* plan_again= */ op->config && !lookup_topic_exists(a->mirror, op->name));
    if (op->partitions > 0)
        a->executor->polled->place_topic(a, op, op->config ? &config : NULL, ret);
    else
        a->executor->create_topic(a, op->name, value, op->config ? &config : NULL, ret);
}

/* ---- more partitions ---- */

/* As Kafka does: the controller rewrites the topic's node during a move, and would lose new partitions. */
static bool refuse_busy(const struct admin *a, const char *topic, const struct topic_assignment *old, struct plan *plan)
{
    bool moving = false, marked = lookup_topic_is_marked(a->mirror, topic);
    for (guint i = 0; old && i < old->partitions->len; i++)
        moving |= partition_is_moving(&g_array_index(old->partitions, struct partition_assignment, i));
    if (moving || marked)
        plan_refuse(plan, EBUSY, "topic %s is being %s", topic, marked ? "deleted" : "reassigned");
    return moving || marked;
}

void admin_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *ret)
{
    g_autoptr(Bytes) completed = NULL;
    if (refuse_size(op->assignment, ret))
        return;
    if (a->live) {
        g_autoptr(TopicAssignment) old = topic_assignment_read(a->mirror, op->topic, NULL);
        if (old && refuse_busy(a, op->topic, old, ret))
            return;
        completed = for_live_cluster(a, op->assignment, old ? old->partitions->len : 0, ret);
        undo_comment(ret, NULL, "partitions cannot be removed");
    }
    plan_txn(ret, /* plan_again= */ true);
    a->executor->add_partitions(
            a, &(struct add_partitions){op->topic, completed ? completed : op->assignment, op->seen}, ret);
}

/* ---- deletion ---- */

static bool is_internal(const char *topic)
{
    static const char *const names[] = {"__consumer_offsets", "__transaction_state", "__share_group_state",
            "__remote_log_metadata", "__cluster_metadata", NULL};
    return g_strv_contains(names, topic);
}

static bool refuse_deletion(const struct admin *a, const struct delete_topics *op, struct plan *plan)
{
    for (size_t i = 0; i < op->n; i++) {
        const char *topic = op->names[i];
        if (a->guard && is_internal(topic)) {
            plan_refuse(plan, EPERM,
                    "%s is an internal topic of Kafka. To delete it, mount with -o noguard and run: mkdir "
                    "admin/delete_topics/%s",
                    topic, topic);
            return true;
        }
        if (!a->executor->polled && !lookup_topic_exists(a->mirror, topic))
            plan_warn(plan, "topic %s does not exist, so nothing is deleted", topic);
    }
    if (a->executor->polled) /* its response tells */
        return false;
    int32_t controller = lookup_controller(a->mirror);
    g_autofree char *enabled = settings_of_broker(a, controller, "delete.topic.enable");
    bool disabled = g_strcmp0(enabled, "false") == 0;
    if (disabled)
        plan_refuse(plan, EPERM, "the controller, broker %d, runs with delete.topic.enable=false", controller);
    return disabled;
}

void admin_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *ret)
{
    if (a->live && refuse_deletion(a, op, ret))
        return;
    if (a->live)
        undo_comment(ret, NULL, "a deletion cannot be cancelled once it has started");
    plan_txn(ret, /* plan_again= */ false);
    a->executor->delete_topics(a, op, ret);
}

/* ---- elections ---- */

void admin_elect_preferred_leaders(const struct admin *a, const GArray *partitions, struct plan *ret)
{
    if (a->live && mirror_exists(a->mirror, PREFERRED_ELECTION)) { /* Kafka reads the node only when it is created */
        plan_refuse(ret, EBUSY, "an election is in progress. To wait for it: cat .state/settled");
        return;
    }
    if (!admin_reread(a, PREFERRED_ELECTION, ret))
        return;
    g_autoptr(GHashTable) topics = topic_cache_new();
    for (guint i = 0; a->live && i < partitions->len; i++) {
        const struct reassignment_entry *e = &g_array_index(partitions, struct reassignment_entry, i);
        if (!topic_cache_partition(topics, a->mirror, e->topic, e->partition, NULL))
            plan_warn(ret, "partition %s-%d does not exist", e->topic, e->partition);
    }
    if (a->live)
        undo_comment(ret, NULL, "an election cannot be reverted");
    plan_txn(ret, /* plan_again= */ true);
    a->executor->elect_preferred_leaders(a, partitions, ret);
}
