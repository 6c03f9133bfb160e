/* /admin/delete_topics: what operators ask for, and take back (KafkaController.processTopicDeletion). */
#include "controller/core/deletion.h"
#include "controller/core/handlers.h"
#include "controller/core/nodes.h"

static bool has_marker(struct controller *c, const char *name)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
    return c->env.get(c->env.ctx, path, NULL, NULL) == ZOK;
}

/* As in Kafka, the deletion of a topic goes on without its marker. */
static void marker_removed(struct controller *c, struct deletion *d)
{
    struct topic *t = context_topic(&c->ctx, d->name);
    g_autofree char *path = g_strconcat("/admin/delete_topics/", d->name, NULL);
    if (t && !topic_is_there(c, t)) {
        return; /* The TopicChange that follows ends the deletion. */
    }
    if (!t) {
        emit(c, "topic %s deletion withdrawn", d->name);
        deletion_forget(c, d);
    } else if (!d->started) { /* Otherwise the mount has already warned. */
        complain(c, 0, path,
                "the deletion stays queued without its marker; to keep the topic, follow the steps of .state/check. "
                "Kafka does not wait for a move, and would already have deleted the replicas on the running brokers");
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
    add_all_markers(c, names);
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    g_autoptr(GPtrArray) good = g_ptr_array_new();
    g_autoptr(GPtrArray) refused = g_ptr_array_new();
    for (guint i = 0; i < sorted->len; i++) {
        struct deletion *d = deletion_find(c, sorted->pdata[i]);
        bool wanted = has_marker(c, sorted->pdata[i]);
        if (d && !wanted) {
            marker_removed(c, d);
        } else if (wanted) {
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

/* `touch` of a marker: whatever held the deletion up, look again now. A change of the faults names no topic. */
void topic_deletion_retry(struct controller *c, GHashTable *names)
{
    g_autoptr(GPtrArray) sorted = text_sorted_keys(names);
    for (guint i = 0; i < sorted->len; i++) {
        deletion_resume_topic(c, sorted->pdata[i]);
    }
    g_autoptr(GPtrArray) all = text_sorted_keys(c->ctx.deletions);
    for (guint i = 0; i < all->len; i++) {
        deletion_resume_after_fault(c, deletion_find(c, all->pdata[i]));
    }
}

/* Queues the topics that have a mark (fetchTopicDeletionsInProgress), also those that are gone, since their
 * configuration and mark are still there. Where deletion is disabled, it removes all marks instead. */
void deletion_load(struct controller *c)
{
    g_autoptr(GPtrArray) names = c->env.children(c->env.ctx, "/admin/delete_topics");
    if (!names || names->len == 0) {
        return;
    }
    if (deletion_enabled(c)) {
        deletion_enqueue(c, names);
        return;
    }
    complain(c, EPERM, "/admin/delete_topics", "delete.topic.enable is false; %u deletion requests were removed",
            names->len);
    deletion_client_delete_markers(c, names);
}
