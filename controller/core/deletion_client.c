/* ControllerDeletionClient: what the deletion manager writes and sends.
 *
 * The nodes of a topic go in one transaction: its partitions, the topic, its configuration, and last the mark. A large
 * topic needs several, in the same order. If the controller dies between them, the next one finds the mark and goes on.
 * If one fails, the last one fails, too, since the topic still has children. */
#include <string.h>
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "controller/core/request_batch.h"
#include "controller/core/state_machines.h"
#include "controller/kafka/lookup.h"

#define DELETE_ATTEMPTS 8

enum outcome { OPEN, GONE, FAILED };

struct job {
    const char *name;
    struct txn *last; /* of this round */
    enum outcome outcome;
};

/* The transactions for one topic, as they are being filled. */
struct plan_of_topic {
    struct controller *c;
    GPtrArray *txns;
    struct txn *txn;
    const char *mark;          /* NULL: the deletion goes on with or without its mark */
    const struct topic *topic; /* NULL: only its configuration and mark are left */
};

static void begin_txn(struct plan_of_topic *plan)
{
    plan->txn = fenced_txn(plan->c);
    g_ptr_array_add(plan->txns, plan->txn);
    /* Until then the mark can be taken back, and what has the name may be a topic that was made since. */
    if (plan->mark) {
        txn_check(plan->txn, plan->mark, -1);
    }
    if (plan->topic) {
        require_topic(plan->txn, plan->topic);
    }
}

/* Everything below `path`, children first. Returns whether `path` exists. */
static bool add_below(struct plan_of_topic *plan, const char *path)
{
    g_autoptr(GPtrArray) children = plan->c->env.children(plan->c->env.ctx, path);
    for (guint i = 0; children && i < children->len; i++) {
        g_autofree char *child = g_strconcat(path, "/", children->pdata[i], NULL);
        add_below(plan, child);
        if (txn_is_full(plan->txn)) {
            begin_txn(plan);
        }
        txn_delete(plan->txn, child, -1);
    }
    return children;
}

static void plan_topic(struct controller *c, GPtrArray *txns, struct job *job)
{
    static const char *const parents[] = {"/brokers/topics/", "/config/topics/", "/admin/delete_topics/"};
    g_autofree char *mark = g_strconcat("/admin/delete_topics/", job->name, NULL);
    struct plan_of_topic plan = {.c = c, .txns = txns, .topic = context_topic(&c->ctx, job->name)};
    if (!deletion_find(c, job->name)->started && !plan.topic) {
        plan.mark = mark;
    }
    char *paths[G_N_ELEMENTS(parents)];
    bool exists[G_N_ELEMENTS(parents)];
    begin_txn(&plan);
    for (size_t i = 0; i < G_N_ELEMENTS(parents); i++) {
        paths[i] = g_strconcat(parents[i], job->name, NULL);
        exists[i] = add_below(&plan, paths[i]);
    }
    if (plan.txn->n_ops > 100) {
        begin_txn(&plan);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(parents); i++) {
        if (exists[i]) {
            txn_delete(plan.txn, paths[i], -1);
        }
        g_free(paths[i]);
    }
    job->last = plan.txn;
}

static void take_result(struct controller *c, struct job *job)
{
    int rc = job->last->rc;
    if (rc == ZOK) {
        job->outcome = GONE;
    } else if (rc != ZNOTEMPTY && rc != ZNONODE) { /* otherwise nodes came or went meanwhile: look again */
        job->outcome = FAILED;
        g_autofree char *path = topic_path(job->name);
        fenced_report(c, rc, path, "the topic's nodes could not be removed");
    }
}

/* Returns whether some are still open. */
static bool delete_round(struct controller *c, struct job *jobs, guint n)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    bool open = false;
    for (guint i = 0; i < n; i++) {
        if (jobs[i].outcome == OPEN) {
            plan_topic(c, txns, &jobs[i]);
        }
    }
    fenced_run(c, txns);
    for (guint i = 0; i < n; i++) {
        if (jobs[i].outcome == OPEN) {
            take_result(c, &jobs[i]);
            open = open || jobs[i].outcome == OPEN;
        }
    }
    return open && !c->moved;
}

void deletion_client_delete_topics(struct controller *c, GPtrArray *names, bool *done)
{
    /* Some groups may have had no coordinator when the deletion began. Their offsets go before the mark, because
     * nothing would make a later controller remove them. */
    if (!deleted_offsets_remove(c, names, /* is_complete= */ true)) {
        memset(done, 0, names->len * sizeof *done);
        return;
    }
    g_autofree struct job *jobs = g_new0(struct job, names->len);
    for (guint i = 0; i < names->len; i++) {
        jobs[i].name = names->pdata[i];
    }
    for (int attempt = 0; attempt < DELETE_ATTEMPTS && delete_round(c, jobs, names->len);) {
        attempt++;
    }
    for (guint i = 0; i < names->len; i++) {
        done[i] = jobs[i].outcome == GONE;
    }
}

void deletion_client_delete_markers(struct controller *c, GPtrArray *names)
{
    fenced_delete_children(c, "/admin/delete_topics", names);
}

static bool has_begun(struct controller *c, const char *name)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
    g_autofree char *path_of_topic = topic_path(name);
    struct zstat marker, topic = {0};
    c->env.get(c->env.ctx, path_of_topic, NULL, &topic);
    return c->env.get(c->env.ctx, path, NULL, &marker) == ZOK && marker_shows_start(&marker, &topic);
}

/* Writes the mark as it is: its version says that the deletion has begun. NULL: the mark is gone. */
static struct txn *take_mark(struct controller *c, const char *name)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
    struct bytes *data = NULL;
    struct zstat stat;
    if (c->env.get(c->env.ctx, path, &data, &stat) != ZOK) {
        return NULL;
    }
    struct txn *txn = fenced_txn(c);
    txn->makes_room = true;
    txn_expect(txn, txn_set(txn, path, data, -1), &stat);
    return txn;
}

/* Returns a transaction that writes the topic's partition states if `mark` has succeeded. Both share one sync of the
 * store. Its result does not matter, because the replica state machine writes whatever is missing. */
static struct txn *write_states_after(struct controller *c, const struct topic *t, const struct txn *mark)
{
    const struct op *set = &mark->ops[mark->n_ops - 1];
    struct txn *txn = fenced_txn(c);
    txn->makes_room = true;
    txn_check(txn, set->path, set->version + 1);
    require_topic(txn, t);
    replicas_write_deleted_states(c, t, txn);
    return txn;
}

void deletion_client_take_marks(struct controller *c, GPtrArray *topics, int *rcs)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    g_autofree struct txn **marks = g_new(struct txn *, topics->len);
    for (guint i = 0; i < topics->len; i++) {
        const struct topic *t = topics->pdata[i];
        marks[i] = has_begun(c, t->ref->name) ? NULL : take_mark(c, t->ref->name);
        if (marks[i]) {
            g_ptr_array_add(txns, marks[i]);
            g_ptr_array_add(txns, write_states_after(c, t, marks[i]));
        }
    }
    fenced_run(c, txns);
    for (guint i = 0; i < topics->len; i++) {
        rcs[i] = marks[i] ? marks[i]->rc : ZOK; /* Kafka goes on without the mark. */
    }
}

void deletion_client_send_metadata(struct controller *c, GPtrArray *topics)
{
    for (guint i = 0; i < topics->len; i++) {
        const struct topic *t = topics->pdata[i];
        for (guint p = 0; p < t->partitions->len; p++) {
            batch_update_metadata(c, t->partitions->pdata[p]);
        }
    }
    batch_send(c);
}
