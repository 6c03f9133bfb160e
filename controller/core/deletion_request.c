/* /admin/delete_topics: what operators ask for, and take back (KafkaController.processTopicDeletion). */
#include "controller/core/deletion.h"
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"
#include "controller/core/reassignment.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"

static bool read_marker(struct controller *c, const char *name, struct zstat *ret)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
    return c->env.get(c->env.ctx, path, NULL, ret) == ZOK;
}

/* ---- a request that is taken back ---- */

/* A controller that starts ignores the reassignment of a queued topic. Now it counts again. */
static void take_reassignment_on(struct controller *c, struct topic *t)
{
    struct zstat stat;
    struct topic_assignment *a;
    topic_node_read(c, t->ref->name, &a, &stat);
    for (guint i = 0; a && stat.czxid == t->czxid && i < a->partitions->len; i++) {
        const struct partition_assignment *node = &g_array_index(a->partitions, struct partition_assignment, i);
        struct partition *p = topic_partition(t, node->partition);
        if (p && broker_ids_equal(p->replicas, node->replicas)) {
            partition_assign(&c->ctx, p, broker_ids_ref(node->replicas), broker_ids_ref(node->adding),
                    broker_ids_ref(node->removing));
            partition_set_reassigning(p, partition_is_being_reassigned(p));
        }
    }
    topic_assignment_free(a);
}

/* The topic stays after all. What was left undone while it was queued is done now. */
static void take_up_again(struct controller *c, struct topic *t)
{
    g_autoptr(GArray) dead = replicas_new();
    g_autoptr(GPtrArray) led = g_ptr_array_new();
    g_autoptr(GPtrArray) none = g_ptr_array_new();
    take_reassignment_on(c, t);
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        for (uint32_t r = 0; r < p->replicas->n; r++) {
            if (!replica_is_online(&c->ctx, p, p->replicas->id[r])) {
                replicas_add(dead, p, p->replicas->id[r]);
            }
        }
    }
    replicas_become_offline(c, dead);
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        if (p->has_leadership && replica_is_online(&c->ctx, p, p->leadership.leader)) {
            g_ptr_array_add(led, p); /* brokers were told that the topic goes, and do not know their last epoch */
        }
    }
    partitions_renew(c, led);
    batch_send(c);
    partitions_trigger_online(c, t->ref->name);
    reassignment_resume_all(c, none);
}

/* Unless the mount has -o norepair, a mark can only be removed before the deletion has begun, or after its topic. */
static void marker_removed(struct controller *c, struct deletion *d)
{
    struct topic *t = context_topic(&c->ctx, d->name);
    g_autofree char *path = g_strconcat("/admin/delete_topics/", d->name, NULL);
    if (t && !topic_is_there(c, t)) {
        return; /* The TopicChange that follows ends the deletion. */
    }
    if (t && !controller_repairs(c, REPAIR_WITHDRAWAL, path)) {
        if (!d->started) { /* Otherwise the mount has already warned. */
            complain(c, 0, path,
                    "the deletion stays queued until the next controller election (rm controller). " BEGUN_IN_KAFKA);
        }
        return;
    }
    emit(c, "topic %s deletion withdrawn", d->name);
    deletion_forget(c, d);
    if (t) {
        take_up_again(c, t);
    }
}

/* A topic may be there and not be known yet: its TopicChange is still queued behind this event. It is taken in first,
 * or the request would be refused as one for a topic that does not exist. Likewise, the topic that is known may have
 * been removed or replaced. */
static void take_in_new_topics(struct controller *c, const GPtrArray *requests)
{
    g_autoptr(GHashTable) new = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < requests->len; i++) {
        const struct topic *t = context_topic(&c->ctx, requests->pdata[i]);
        if (!t || !topic_is_there(c, t)) {
            g_hash_table_add(new, requests->pdata[i]);
        }
    }
    topic_change(c, new);
}

/* At each change, Kafka takes every mark for a request, also one that an earlier topic of the name has left behind. */
static void add_all_markers(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) markers = c->env.children(c->env.ctx, "/admin/delete_topics");
    for (guint i = 0; markers && i < markers->len; i++) {
        if (!deletion_find(c, markers->pdata[i])) {
            g_hash_table_add(names, g_strdup(markers->pdata[i]));
        }
    }
}

void topic_deletion(struct controller *c, GHashTable *names)
{
    if (c->env.norepair) {
        add_all_markers(c, names);
    }
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    g_autoptr(GPtrArray) good = g_ptr_array_new();
    g_autoptr(GPtrArray) refused = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        struct deletion *d = deletion_find(c, sorted->pdata[i]);
        struct zstat marker;
        bool wanted = read_marker(c, sorted->pdata[i], &marker);
        if (d && !wanted) {
            marker_removed(c, d);
        } else if (wanted && (marker.version == 0 || c->env.norepair)) { /* A restored mark is no new request. */
            g_ptr_array_add(requests, sorted->pdata[i]);
        }
    }
    take_in_new_topics(c, requests);
    for (guint i = 0; i < requests->len; i++) {
        const char *name = requests->pdata[i];
        if (deletion_find(c, name)) {
            continue;
        }
        int err = !context_topic(&c->ctx, name) ? ENOENT : deletion_enabled(c) ? 0 : EPERM;
        g_ptr_array_add(err ? refused : good, requests->pdata[i]);
        if (err) {
            g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
            const char *why = err == ENOENT ? "the topic does not exist" : "delete.topic.enable is false";
            complain(c, err, path, "%s; the deletion request was removed", why);
            fail_writers(c, "/admin/delete_topics", name, -1, why);
        }
    }
    deletion_client_delete_markers(c, refused);
    deletion_enqueue(c, good);
}

/* `touch` of a marker: whatever held the deletion up, look again now. */
void topic_deletion_retry(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    for (guint i = 0; i < sorted->len; i++) {
        deletion_resume_topic(c, sorted->pdata[i]);
    }
}

/* Queues the topics that have a mark (fetchTopicDeletionsInProgress), also those that are gone, since their
 * configuration and mark are still there. Where deletion is disabled, only those count whose deletion has begun; they
 * wait for a controller that may go on. */
void deletion_load(struct controller *c)
{
    g_autoptr(GPtrArray) names = c->env.children(c->env.ctx, "/admin/delete_topics");
    g_autoptr(GPtrArray) queued = g_ptr_array_new();
    g_autoptr(GPtrArray) refused = g_ptr_array_new();
    for (guint i = 0; names && i < names->len; i++) {
        bool wanted = deletion_enabled(c) || deletion_client_has_begun(c, names->pdata[i]);
        g_ptr_array_add(wanted ? queued : refused, names->pdata[i]);
    }
    deletion_enqueue(c, queued);
    if (refused->len) {
        complain(c, EPERM, "/admin/delete_topics", "delete.topic.enable is false; %u deletion requests were removed",
                refused->len);
    }
    deletion_client_delete_markers(c, refused);
}
