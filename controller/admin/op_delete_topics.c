/* Deleting topics. */
#include "controller/admin/record.h"
#include "controller/admin/settings.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/admin/znodes.h"
#include "fs/tree/path.h"

enum { PROBE_MS = 4000 };

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = state;
    for (size_t i = 0; i < op->n && plan->type == PLAN_TXN; i++)
        if (lookup_is_internal(op->names[i]))
            plan_refuse(plan, EPERM,
                    "%s is an internal topic of Kafka. To delete it, mount with -o noguard and run: mkdir "
                    "admin/delete_topics/%s",
                    op->names[i], op->names[i]);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    undo_comment(plan, NULL, "a deletion cannot be cancelled once it has started");
}

/* ---- as markers ---- */

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = state;
    if (!a->live)
        return;
    for (size_t i = 0; i < op->n; i++)
        if (!lookup_topic_exists(a->mirror, op->names[i]))
            plan_warn(plan, "topic %s does not exist, so nothing is deleted", op->names[i]);
    int32_t controller = lookup_controller(a->mirror);
    g_autofree char *enabled = settings_of_broker(a, controller, "delete.topic.enable");
    if (g_strcmp0(enabled, "false") == 0)
        plan_refuse(plan, EPERM, "the controller, broker %d, runs with delete.topic.enable=false", controller);
}

static void put_markers(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = state;
    plan->plan_again = false;
    plan->txn->makes_room = true;
    for (size_t i = 0; i < op->n; i++) {
        g_autofree char *path = path_join("/admin/delete_topics", op->names[i]);
        znode_put(plan->txn, path, bytes_ref(op->marker), NULL);
    }
}

/* ---- as DeleteTopics; by id, so that a request that arrives late spares a new topic of the same name ---- */

struct deletion {
    const char *name;
    struct topic_assignment *topic; /* NULL: it does not exist */
    enum { DUE, FAILED, DELETED } state;
};

static void deletion_free(void *item)
{
    topic_assignment_free(((struct deletion *)item)->topic);
    g_free(item);
}

static bool is_replaced(const struct topic_assignment *old, const struct topic_assignment *now)
{
    return old && now && strcmp(old->topic_id, now->topic_id) != 0;
}

/* `d` has the topic as the mount showed it before the tree was read again. */
static void resolve(const struct admin *a, struct deletion *d, struct plan *plan)
{
    g_autoptr(TopicAssignment) shown = d->topic;
    d->topic = topic_assignment_read(a->mirror, d->name, NULL);
    if (d->topic && !is_replaced(shown, d->topic))
        return;
    d->state = FAILED;
    if (d->topic) { /* not ESTALE, after which the kernel would repeat the call */
        plan->final = true;
        outcome_failed(a, plan, EBUSY,
                "topic %s was not deleted: it is a new topic, not the one that the mount showed. To delete it, repeat "
                "the command",
                d->name);
    } else if (lookup_topic_exists(a->mirror, d->name)) { /* in the mount alone */
        g_autofree char *path = path_join("/brokers/topics", d->name);
        txn_delete(plan->txn, path, -1);
    } else {
        outcome_failed(a, plan, ENOENT, "topic %s does not exist, or this user may not describe it", d->name);
    }
}

static struct deletion *find(const GPtrArray *due, const struct DeleteTopicsResponse_DeletableTopicResult *result)
{
    char id[23];
    uuid_to_text(result->TopicId.bytes, id);
    for (guint i = 0; i < due->len; i++) {
        struct deletion *d = due->pdata[i];
        if (d->state == DUE && (strcmp(d->topic->topic_id, id) == 0 || g_strcmp0(d->name, result->Name) == 0))
            return d;
    }
    return NULL;
}

/* True: some were throttled, and can be sent again now. */
static bool send_due(const struct admin *a, const GPtrArray *all, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&DeleteTopicsRequest_message, 0);
    struct DeleteTopicsRequest *body = r->body;
    body->TimeoutMs = writer_timeout_ms(a);
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if (d->state != DUE)
            continue;
        struct DeleteTopicsRequest_DeleteTopicState *state = wire_add(r->memory, body->Topics);
        uuid_to_bytes(d->topic->topic_id, state->TopicId.bytes);
        state->Name = d->topic->topic_id[0] ? NULL : d->name;
        *wire_add(r->memory, body->TopicNames) = d->name; /* before version 6 */
    }
    if (body->Topics.n == 0)
        return false;
    g_autoptr(GArray) results = writer_call(a, TO_CONTROLLER, r, (size_t)body->Topics.n, body->TopicNames.items, plan);
    bool again = false;
    for (guint i = 0; i < results->len; i++) {
        struct result *result = &g_array_index(results, struct result, i);
        struct deletion *d = find(all, result->item);
        if (result->code == KERR_THROTTLING_QUOTA_EXCEEDED &&
                (again || request_outwait_throttle(r, admin_route(a, TO_CONTROLLER).deadline_ms))) {
            again = true;
            continue;
        }
        /* An unknown id is gone: a broker forwards the request again when the controller changes. */
        if (result->code == KERR_UNKNOWN_TOPIC_ID)
            result->code = KERR_NONE;
        bool deleted = writer_result(a, r, result, d ? d->name : result->topic, plan);
        if (d)
            d->state = deleted ? DELETED : FAILED;
    }
    return again;
}

static bool holds(const struct topic_assignment *t, int32_t broker)
{
    for (guint i = 0; i < t->partitions->len; i++)
        if (broker_ids_contain(g_array_index(t->partitions, struct partition_assignment, i).replicas, broker))
            return true;
    return false;
}

/* A dead broker stays in Metadata for some seconds, so each holder is asked. `probes`: id -> Request. */
static void probe_holders(const struct admin *a, const struct topic_assignment *t, GHashTable *probes)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++) {
            if (g_hash_table_contains(probes, GINT_TO_POINTER(ids->id[k])))
                continue;
            Request *r = api_versions_request();
            writer_ask(a, ids->id[k], r, PROBE_MS);
            g_hash_table_insert(probes, GINT_TO_POINTER(ids->id[k]), r);
        }
    }
}

static void report_dead_holders(const struct admin *a, const struct deletion *d, GHashTable *probes)
{
    g_autofree char *path = path_join("/admin/delete_topics", d->name);
    GHashTableIter it;
    gpointer id, probe;
    g_hash_table_iter_init(&it, probes);
    while (g_hash_table_iter_next(&it, &id, &probe))
        if (!request_await_response(probe) && ((Request *)probe)->err == ETIMEDOUT &&
                holds(d->topic, GPOINTER_TO_INT(id)))
            journal_error(a->errors, 0, path, "broker %d holds replicas of %s and is down: %s", GPOINTER_TO_INT(id),
                    d->name,
                    writer_is_kraft(a) ? "it will keep their data in -stray directories, which you must remove"
                                       : "the deletion finishes when the broker returns");
}

static bool shows_deletions(struct mirror *m, const void *arg)
{
    const GPtrArray *all = arg;
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        g_autoptr(TopicAssignment) now = d->state == DELETED ? topic_assignment_read(m, d->name, NULL) : NULL;
        if (now && !is_replaced(d->topic, now))
            return false;
    }
    return true;
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = state;
    g_autoptr(GPtrArray) all = g_ptr_array_new_with_free_func(deletion_free);
    g_autoptr(GHashTable) probes = g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)request_free);
    g_autofree char *path = op->n == 1 ? path_join("/brokers/topics", op->names[0]) : g_strdup("/brokers/topics");
    for (size_t i = 0; i < op->n; i++) {
        const struct deletion d = {op->names[i], topic_assignment_read(a->mirror, op->names[i], NULL), DUE};
        g_ptr_array_add(all, g_memdup2(&d, sizeof d));
    }
    bool due = admin_reread(a, path, plan);
    for (guint i = 0; due && i < all->len; i++) {
        struct deletion *d = all->pdata[i];
        resolve(a, d, plan);
        if (d->state == DUE)
            probe_holders(a, d->topic, probes);
    }
    while (due)
        due = send_due(a, all, plan);
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if (d->state == DELETED || (d->topic && g_hash_table_contains(record_of(plan)->unknown, d->name)))
            report_dead_holders(a, d, probes);
    }
    plan->result_op = SIZE_MAX;
    admin_await_shown(a, path, shows_deletions, all, plan);
}

void admin_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *ret)
{
    static const struct operation type = {
            .guard = guard, .znodes = {check_for_znodes, put_markers}, .requests.execute = send_requests, .undo = undo};
    admin_run(a, &type, (void *)op, ret);
}
