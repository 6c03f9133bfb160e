#include "controller/program/repository/deletions.h"

#include <string.h>
#include "controller/program/repository/permissions.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

static const char *name_of(const struct topic_deletion *d)
{
    return path_name(d->difference->subject->path);
}

/* Runs the operation for each deletion, with the review and the plan of the same index. All share their requests. */
static void run_operations(const struct admin *a, const GPtrArray *deletions, struct review *reviews, struct plan *ret)
{
    g_autofree const char **names = g_new(const char *, deletions->len);
    g_autofree struct delete_topics *ops = g_new(struct delete_topics, deletions->len);
    __attribute__((cleanup(usage_clear))) struct usage all;
    usage_init(&all, USAGE_ALL);
    for (guint i = 0; i < deletions->len; i++) {
        const struct topic_deletion *d = deletions->pdata[i];
        names[i] = name_of(d);
        ops[i] = (struct delete_topics){.names = &names[i], .n = 1, .topic_id = d->difference->wanted->topic_id};
        usage_add(&all, names[i]);
    }
    usage_expect(a, &all);
    admin_delete_each(a, ops, reviews, deletions->len, ret);
}

static void deletion_free(void *item)
{
    struct topic_deletion *d = item;
    review_clear(&d->preview);
    g_free(d->why);
    g_free(d);
}

/* Refuses the deletions that this user may not make. DeleteTopics cannot validate, but Metadata tells the permissions.
 * KRaft also accepts Delete on the cluster. Kafka does not report that permission, so ClusterAction stands for it: a
 * user who has All on the cluster has both. */
static void check_permissions(const struct admin *a, const GPtrArray *deletions)
{
    struct query *q = a->write->query;
    if (client_names_no_topics(q->readers->config.client))
        return;
    if (admin_is_kraft(a) && (permissions_on_cluster(a) & 1 << OPERATION_CLUSTER_ACTION))
        return;
    g_autoptr(GHashTable) by_name = g_hash_table_new(g_str_hash, g_str_equal);
    Request *r = metadata_request();
    ((struct MetadataRequest *)r->body)->IncludeTopicAuthorizedOperations = true;
    for (guint i = 0; i < deletions->len; i++) {
        metadata_add_topic(r, q->tree, name_of(deletions->pdata[i]));
        g_hash_table_insert(by_name, (char *)name_of(deletions->pdata[i]), deletions->pdata[i]);
    }
    const struct MetadataResponse *m = query_ask_any(q, r, -1);
    for (int32_t i = 0; m && i < m->Topics.n; i++) {
        const struct MetadataResponseTopic *t = &m->Topics.items[i];
        struct topic_deletion *d = t->Name ? g_hash_table_lookup(by_name, t->Name) : NULL;
        if (d && d->err == 0 && permissions_lack(t->TopicAuthorizedOperations, OPERATION_DELETE))
            d->err = explain(EACCES, &d->why, "a deletion needs the Delete permission on the topic");
    }
}

GPtrArray *deletions_preview(const struct admin *a, const GPtrArray *differences)
{
    GPtrArray *deletions = g_ptr_array_new_with_free_func(deletion_free);
    for (guint i = 0; i < differences->len; i++) {
        const struct topic_deletion d = {.difference = differences->pdata[i]};
        if (difference_deletes(d.difference))
            g_ptr_array_add(deletions, g_memdup2(&d, sizeof d));
    }
    if (deletions->len == 0)
        return deletions;
    g_autofree struct review *reviews = g_new(struct review, deletions->len);
    g_autofree struct plan *plans = g_new0(struct plan, deletions->len);
    for (guint i = 0; i < deletions->len; i++) {
        review_init(&reviews[i], CONFIRM_ALL);
        reviews[i].changes = reviews[i].is_risky = true;
    }
    run_operations(a, deletions, reviews, plans);
    for (guint i = 0; i < deletions->len; i++) {
        struct topic_deletion *d = deletions->pdata[i];
        d->preview = reviews[i];
        if (!d->preview.stopped)
            d->err = explain(plans[i].err, &d->why, "%s", plans[i].reason);
        else if (!review_found_messages(&d->preview, name_of(d)))
            difference_note_empty_topic(d->difference);
        plan_clear(&plans[i]);
    }
    check_permissions(a, deletions);
    return deletions;
}

void deletions_send(const struct admin *a, const GPtrArray *deletions, struct plan *ret)
{
    g_autofree struct review *reviews = g_new(struct review, deletions->len);
    for (guint i = 0; i < deletions->len; i++) {
        review_init(&reviews[i], CONFIRM_ALL);
        reviews[i].confirmed = &((const struct topic_deletion *)deletions->pdata[i])->preview;
    }
    run_operations(a, deletions, reviews, ret);
    for (guint i = 0; i < deletions->len; i++) {
        struct review *now = &reviews[i];
        if (now->stopped && now->doubt && !now->confirmed->doubt)
            plan_refuse(&ret[i], EBUSY, "not deleted, because its effect is unknown now: %s", now->doubt);
        else if (now->stopped)
            plan_refuse(&ret[i], EBUSY, "not deleted, because this has changed since the preview: %s",
                    review_new_term(now, now->confirmed));
        review_clear(now);
    }
}

/* Returns NULL as soon as the broker's Metadata has none of the topic ids. It asks for all topics, because a request
 * that names a deleted topic can create it again on some services. */
static char *await_broker(const struct admin *a, int32_t broker, GHashTable *topic_ids)
{
    enum { SHOW_MS = 10000, MAX_PAUSE_US = 500000 };
    int64_t end_ms = monotonic_ms() + SHOW_MS;
    for (gulong pause_us = 1000;; pause_us = MIN(pause_us * 2, MAX_PAUSE_US)) {
        g_autoptr(Request) r = metadata_request();
        ((struct MetadataRequest *)r->body)->Topics.n = -1;
        query_send_now(a->write->query, broker, r, CLIENT_LARGE_RESPONSE);
        const struct MetadataResponse *m = request_wait(r);
        bool has_any = false;
        for (int32_t i = 0; m && i < m->Topics.n; i++) {
            char id[23];
            uuid_to_text(m->Topics.items[i].TopicId.bytes, id);
            has_any |= g_hash_table_contains(topic_ids, id);
        }
        if (m && !has_any)
            return NULL;
        if (monotonic_ms() >= end_ms)
            return g_strdup_printf("broker %d may still serve a deleted topic, so no ACL entry was removed: %s", broker,
                    m ? "it still lists the topic" : r->why);
        g_usleep(pause_us);
    }
}

char *deletions_await(const struct admin *a, const GPtrArray *deletions)
{
    /* KRaft's brokers read deletions and ACLs from one log, so they apply them in order. */
    if (admin_is_kraft(a) || deletions->len == 0)
        return NULL;
    g_autoptr(GHashTable) topic_ids = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < deletions->len; i++)
        g_hash_table_add(topic_ids, ((const struct topic_deletion *)deletions->pdata[i])->difference->wanted->topic_id);
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    char *why = NULL;
    for (guint i = 0; !why && i < brokers->len; i++)
        why = await_broker(a, g_array_index(brokers, int32_t, i), topic_ids);
    return why;
}
