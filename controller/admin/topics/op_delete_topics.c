/* Deleting topics. */
#include "controller/admin/record.h"
#include "controller/admin/topics/awaited_deletions.h"
#include "controller/admin/topics/dead_holders.h"
#include "controller/admin/topics/missing_topic.h"
#include "controller/admin/undo.h"
#include "controller/admin/writer.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/units.h"
#include "fs/tree/path.h"

#define TERM_OF_MESSAGES "whether topic %s has messages"

struct deletion {
    const char *name;
    struct topic_assignment *topic; /* NULL if the topic does not exist */
    enum { DUE, FAILED, DELETED, ID_UNKNOWN, ONLY_DIRECTORY } state;
    struct plan *plan; /* gets the outcome; the topics of one write share it */
};

struct deletions {
    const struct delete_topics *op;
    char *part;     /* the path in the tree that contains all the topics */
    GPtrArray *all; /* one struct deletion for each topic; empty unless DeleteTopics is used */
};

static void deletion_free(void *item)
{
    topic_assignment_free(((struct deletion *)item)->topic);
    g_free(item);
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = ((struct deletions *)state)->op;
    for (size_t i = 0; i < op->n && plan->type == PLAN_TXN; i++)
        if (lookup_is_internal(op->names[i]))
            plan_refuse(plan, EPERM,
                    "%s is an internal topic of Kafka. To delete it, mount with -o noguard and run: mkdir "
                    "admin/delete_topics/%s",
                    op->names[i], op->names[i]);
}

/* If the preview showed the topic as idle, makes the confirmation fail when the end offsets have changed since. A user
 * who deletes an idle topic believes that nobody writes to it. */
static void require_still_idle(struct review *r, const struct topic_usage *t)
{
    g_autofree char *term = g_strdup_printf("the end offsets of topic %s", t->name);
    bool is_idle = !t->empty && usage_is_idle(t);
    if (r->confirmed ? review_has_term(r->confirmed, term) : is_idle)
        review_bind(r, term, "%" G_GINT64_FORMAT " %d", t->ends, t->at_least);
}

static void review_totals(struct review *r, const struct usage *u)
{
    int64_t messages = 0, bytes = 0;
    bool at_least = false;
    for (guint i = 0; i < u->topics->len; i++) {
        const struct topic_usage *t = &g_array_index(u->topics, struct topic_usage, i);
        messages = usage_sum(messages, t->messages);
        bytes = usage_sum(bytes, t->bytes);
        at_least |= t->at_least;
    }
    g_autofree char *count = usage_messages(u->uncounted, messages, at_least),
                    *size = bytes < 0 ? NULL : units_bytes(bytes);
    review_lead(r, "deletes %u topics with %s%s%s", u->topics->len, count, size ? " and " : "", size ? size : "");
}

static void review_topic(const struct admin *a, const struct topic_usage *t)
{
    bool unread = t->groups && t->groups->len == 0;
    g_autofree char *messages = usage_messages(t->uncounted, t->messages, t->at_least), *readers = usage_users(t);
    g_autofree char *of_messages = g_strdup_printf(TERM_OF_MESSAGES, t->name);
    g_autofree char *of_tiering = g_strdup_printf("whether topic %s has data in Tiered Storage", t->name);
    g_autoptr(GString) text = g_string_new(NULL);
    g_string_printf(text, "deletes %s with %s", t->name, messages);
    g_autofree char *size = t->bytes < 0 ? NULL : units_bytes(t->bytes), *last_write = usage_last_write(t);
    if (t->empty && t->ends > 0)
        g_string_append_printf(text, " (it once had up to %" G_GINT64_FORMAT ")", t->ends);
    if (size)
        g_string_append_printf(text, ", %s in all replicas", size);
    else if (!t->uncounted)
        g_string_append(text, ", size unknown");
    if (!t->empty && !t->uncounted)
        g_string_append_printf(text, ", last write %s", last_write);
    require_still_idle(a->write->review, t);
    (t->empty && unread ? review_change : review_loss)(a->write->review, "%s%s%s%s", text->str,
            lookup_is_internal(t->name) ? "; " : ", ", readers, usage_tiering(t));
    if (!t->empty)
        review_bind(a->write->review, of_messages, "yes");
    if (!t->empty && t->tiering == TIERING_ON)
        review_bind(a->write->review, of_tiering, "yes");
    review_bind_groups(a->write->review, t);
}

bool review_found_messages(const struct review *r, const char *topic)
{
    g_autofree char *term = g_strdup_printf(TERM_OF_MESSAGES, topic);
    return review_has_term(r, term);
}

/* Returns whether the topic has never had a partition, and its znode holds a valid assignment. A znode without any
 * value does not count, because it may be a topic whose files were removed. */
static bool has_empty_assignment(struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    return t && lookup_topic_is_bare(m, topic);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct deletions *d = state;
    __attribute__((cleanup(usage_clear))) struct usage u;
    usage_init(&u, USAGE_ALL);
    if (!admin_catch_up(a, "topics", plan) || !admin_reread(a, d->part, plan))
        return;
    for (size_t i = 0; i < d->op->n; i++) {
        const char *name = d->op->names[i];
        g_autofree char *marker = path_join("/admin/delete_topics", name);
        if (!admin_read_needs(a, marker, plan))
            return;
        review_claim(a->write->review, marker, NULL);
        review_bind(a->write->review, marker + 1, "marked");
        review_bind_topic(a, name);
        if (topic_may_have_messages(a, name) && !has_empty_assignment(a->mirror, name))
            usage_add(&u, name);
        else if (!plan->carried_out) /* check_for_znodes() refuses a topic that does not exist */
            review_change(a->write->review, "marks %s for deletion%s", name,
                    lookup_topic_exists(a->mirror, name) ? ", which has no partitions" : "");
    }
    usage_read_for_review(a, &u);
    for (guint i = 0; i < u.topics->len; i++)
        review_topic(a, &g_array_index(u.topics, struct topic_usage, i));
    if (u.topics->len > 1)
        review_totals(a->write->review, &u);
    usage_explain(&u, a->write->review);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    undo_comment(plan, NULL, "a deletion cannot be cancelled once it has started");
    const struct delete_topics *op = ((struct deletions *)state)->op;
    bool is_real = false; /* On a polled cluster, a topic without partitions is only a directory of the mount. */
    for (size_t i = 0; i < op->n; i++)
        is_real |= admin_kind(a).polled ? topic_may_have_messages(a, op->names[i])
                                        : lookup_topic_exists(a->mirror, op->names[i]);
    plan->record->alters_cluster = is_real || plan->record->sent;
}

/* ---- as znodes in /admin/delete_topics ---- */

/* Returns whether the broker has delete.topic.enable=false. The key is static, so a hosted broker's value is read from
 * its properties file, which also works while that broker is down. */
static bool forbids_deletion(const struct admin *a, int32_t broker)
{
    static const char key[] = "delete.topic.enable";
    g_autofree char *enabled = admin_kind(a).hosted_brokers ? a->brokers.file_value(a->brokers.ctx, broker, key)
                                                            : settings_of_broker(a->write->query, broker, key);
    return enabled && g_ascii_strcasecmp(g_strstrip(enabled), "false") == 0;
}

static void append_broker_id(void *ids, const struct hosted_view *broker)
{
    g_array_append_val((GArray *)ids, broker->id);
}

/* Returns the ids of the brokers that can become the next controller. */
static GArray *find_controller_candidates(const struct admin *a)
{
    GArray *ids = lookup_brokers(a->mirror);
    if (ids->len == 0 && admin_kind(a).hosted_brokers)
        a->brokers.inspect(a->brokers.ctx, -1, append_broker_id, ids);
    return ids;
}

static void refuse_if_disabled(const struct admin *a, struct plan *plan)
{
    int32_t controller = lookup_controller(a->mirror);
    if (controller >= 0) {
        if (forbids_deletion(a, controller))
            plan_refuse(plan, EPERM, "the controller, broker %d, runs with delete.topic.enable=false", controller);
        return;
    }
    g_autoptr(GArray) candidates = find_controller_candidates(a);
    for (guint i = 0; i < candidates->len && plan->type == PLAN_TXN; i++) {
        int32_t id = g_array_index(candidates, int32_t, i);
        if (forbids_deletion(a, id))
            plan_refuse(plan, EPERM, "broker %d may be the next controller, and has delete.topic.enable=false", id);
    }
}

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = ((struct deletions *)state)->op;
    for (size_t i = 0; i < op->n; i++)
        if (missing_topic_refuse(a, op->names[i], plan))
            return;
    if (a->write->is_strict)
        refuse_if_disabled(a, plan);
}

static void put_markers(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = ((struct deletions *)state)->op;
    plan->plan_again = false;
    plan->txn->makes_room = true;
    for (size_t i = 0; i < op->n; i++) {
        g_autofree char *path = path_join("/admin/delete_topics", op->names[i]);
        znode_put(plan->txn, path, bytes_ref(op->marker), NULL);
        write_await(a, "/admin/delete_topics", op->names[i]);
    }
}

/* ---- as DeleteTopics, by topic id, so that a late request cannot delete a new topic of the same name ---- */

static bool is_replaced(const struct topic_assignment *old, const struct topic_assignment *now)
{
    return old && now && strcmp(old->topic_id, now->topic_id) != 0;
}

/* Compares `d->topic`, which the mount showed before the tree was refreshed, with the current topic. The deletion stays
 * DUE only if that is still the same topic, and has `topic_id` unless that is NULL. */
static void check_still_same_topic(const struct admin *a, const char *topic_id, struct deletion *d)
{
    struct plan *plan = d->plan;
    g_autoptr(TopicAssignment) shown = d->topic;
    d->topic = topic_assignment_read(a->mirror, d->name, NULL);
    bool has_other_id = d->topic && topic_id && strcmp(topic_id, d->topic->topic_id) != 0;
    if (d->topic && !is_replaced(shown, d->topic) && !has_other_id)
        return;
    d->state = FAILED;
    if (d->topic) { /* the error is not ESTALE, because the kernel would then repeat the call */
        plan->refusal = REFUSAL_FINAL;
        outcome_failed(a, plan, EBUSY,
                "topic %s was not deleted: it is a new topic, not the one that the mount showed. To delete it, repeat "
                "the command",
                d->name);
    } else if (lookup_topic_exists(a->mirror, d->name)) { /* the topic exists only in the mount */
        g_autofree char *path = path_join("/brokers/topics", d->name);
        txn_delete(plan->txn, path, -1);
        d->state = ONLY_DIRECTORY;
    } else {
        outcome_failed(a, plan, ENOENT, "topic %s does not exist, or this user may not describe it", d->name);
    }
}

/* Returns a table from the id and from the name of each topic to its result. A response can lack either. */
static GHashTable *index_results(const GArray *results)
{
    GHashTable *index = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < results->len; i++) {
        struct result *result = &g_array_index(results, struct result, i);
        char id[23];
        uuid_to_text(((const struct DeleteTopicsResponse_DeletableTopicResult *)result->item)->TopicId.bytes, id);
        g_hash_table_replace(index, g_strdup(id), result);
        if (result->topic)
            g_hash_table_replace(index, g_strdup(result->topic), result);
    }
    return index;
}

/* Sends the deletions that are DUE. Returns true if some were throttled and can now be sent again. Under
 * --apply, the caller waits for the quota instead. */
static bool send_due(const struct admin *a, const GPtrArray *all)
{
    g_autoptr(Request) r = request_new(&DeleteTopicsRequest_message, 0);
    g_autoptr(GPtrArray) plans = g_ptr_array_new();
    struct DeleteTopicsRequest *body = r->body;
    r->error_if_repeated = KERR_UNKNOWN_TOPIC_OR_PARTITION;
    body->TimeoutMs = writer_timeout_ms(a);
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if (d->state != DUE)
            continue;
        struct DeleteTopicsRequest_DeleteTopicState *state = wire_add(r->memory, body->Topics);
        uuid_to_bytes(d->topic->topic_id, state->TopicId.bytes);
        state->Name = d->topic->topic_id[0] ? NULL : d->name;
        *wire_add(r->memory, body->TopicNames) = d->name; /* Versions before 6 use this field instead. */
        g_ptr_array_add(plans, d->plan);
    }
    if (plans->len == 0)
        return false;
    g_autoptr(GArray) results =
            writer_call_each(a, TO_CONTROLLER, r, plans->len, body->TopicNames.items, (struct plan **)plans->pdata);
    g_autoptr(GHashTable) index = index_results(results);
    bool again = writer_outwait_quota(a, r, results) && !a->write->is_step;
    for (guint i = 0; results->len > 0 && i < all->len; i++) {
        struct deletion *d = all->pdata[i];
        if (d->state != DUE)
            continue;
        const struct result *result =
                g_hash_table_lookup(index, d->topic->topic_id) ?: g_hash_table_lookup(index, d->name);
        if (again && result && result->code == KERR_THROTTLING_QUOTA_EXCEEDED)
            continue;
        if (result && result->code == KERR_UNKNOWN_TOPIC_ID)
            d->state = ID_UNKNOWN;
        else /* --apply adds the topics' paths itself, and prints equal reasons only once. */
            d->state = writer_result(a, r, result, a->write->is_step ? NULL : d->name, d->plan) ? DELETED : FAILED;
    }
    return again;
}

static void report_dead_holders(const struct admin *a, const struct deletion *d, GHashTable *probes)
{
    g_autofree char *path = path_join("/admin/delete_topics", d->name);
    g_autoptr(GPtrArray) warnings = find_dead_holders(a, d->name, d->topic, probes);
    for (guint i = 0; i < warnings->len; i++)
        journal_error(a->errors, 0, path, "%s", (char *)warnings->pdata[i]);
}

/* Warns of the dead brokers that hold replicas. It probes brokers only if one is not registered, or if the preview is
 * incomplete. A complete preview shows that each registered broker with a replica has just reported its log sizes. */
static void foresee_dead_holders(const struct admin *a, void *state, struct plan *plan)
{
    const struct delete_topics *op = ((struct deletions *)state)->op;
    g_autoptr(GHashTable) probes = probes_new();
    for (size_t i = 0; i < op->n; i++) {
        g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, op->names[i], NULL);
        if (!t || !(a->write->review->doubt || has_unregistered_holder(a->mirror, t)))
            continue;
        probe_holders(a, t, probes);
        g_autoptr(GPtrArray) warnings = find_dead_holders(a, op->names[i], t, probes);
        for (guint k = 0; k < warnings->len; k++)
            plan_warn(plan, "%s", (char *)warnings->pdata[k]);
    }
}

static bool is_listed(struct mirror *m, const struct deletion *d)
{
    g_autoptr(TopicAssignment) now = topic_assignment_read(m, d->name, NULL);
    return now && !is_replaced(d->topic, now);
}

static bool shows_deletions(struct mirror *m, const void *arg)
{
    const GPtrArray *all = arg;
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if ((d->state == DELETED || d->state == ID_UNKNOWN) && is_listed(m, d))
            return false;
    }
    return true;
}

/* An unknown id counts as deleted once the topic is no longer listed, because a broker forwards the request again when
 * the controller changes. */
static void judge_unknown_ids(const struct admin *a, const char *part, const GPtrArray *all)
{
    g_autofree char *why = NULL;
    for (guint i = 0, judged = 0; i < all->len; i++) {
        struct deletion *d = all->pdata[i];
        if (d->state != ID_UNKNOWN)
            continue;
        if (judged++ == 0)
            why = admin_poll_until(a, part, shows_deletions, all);
        d->state = is_listed(a->mirror, d) ? FAILED : DELETED;
        if (d->state == DELETED) {
            outcome_done(d->plan, d->name);
        } else if (why) {
            outcome_unknown(d->plan, d->name);
            outcome_failed(
                    a, d->plan, ETIMEDOUT, "%s: the outcome is unknown after UNKNOWN_TOPIC_ID: %s", d->name, why);
        } else {
            outcome_failed(a, d->plan, EIO, "%s: Kafka answered UNKNOWN_TOPIC_ID, but still lists the topic", d->name);
        }
    }
}

/* Saves each topic's id and assignment, to detect a recreated topic. This must run before the tree is refreshed. */
static void save_shown_topics(const struct admin *a, void *state, struct plan *plan)
{
    const struct deletions *all = state;
    for (size_t i = 0; i < all->op->n; i++) {
        const char *name = all->op->names[i];
        const struct deletion d = {name, topic_assignment_read(a->mirror, name, NULL), DUE, plan};
        g_ptr_array_add(all->all, g_memdup2(&d, sizeof d));
    }
}

/* Makes the write wait for the deletions, except those that a dead broker blocks. The user was warned of those. */
static void await_deletions(const struct admin *a, const GPtrArray *all, GHashTable *probes)
{
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if (d->state != DELETED)
            continue;
        g_autoptr(GPtrArray) dead_holders = find_dead_holders(a, d->name, d->topic, probes);
        if (dead_holders->len == 0)
            awaited_deletions_add(a->deletions, d->name);
    }
}

static void report_directories(const GPtrArray *all, struct plan *plan)
{
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        if (d->state == ONLY_DIRECTORY)
            plan_warn(plan, "the cluster shows no topic %s, so only its directory in this mount was removed", d->name);
    }
    if (!plan->record->sent)
        record_forget_undo(plan->record);
}

/* Sends the deletions that are DUE, and warns of their dead brokers. It adds the requests for that to `probes`. */
static void delete_due(const struct admin *a, const char *part, const GPtrArray *all, GHashTable *probes)
{
    for (guint i = 0; i < all->len; i++)
        if (((const struct deletion *)all->pdata[i])->state == DUE)
            probe_holders(a, ((const struct deletion *)all->pdata[i])->topic, probes);
    while (send_due(a, all))
        continue;
    judge_unknown_ids(a, part, all);
    for (guint i = 0; i < all->len; i++) {
        const struct deletion *d = all->pdata[i];
        const struct record *r = d->plan->record;
        bool is_unknown = d->topic && (a->write->is_step ? r->in_doubt : g_hash_table_contains(r->unknown, d->name));
        if (d->state == DELETED || is_unknown)
            report_dead_holders(a, d, probes);
    }
}

/* Returns the names by which to poll a list of topics, or NULL to poll `part`. Only the latter reads the moves, which a
 * deletion can end. */
static GPtrArray *names_to_poll(const struct admin *a, const struct delete_topics *op)
{
    if (op->n == 1 || mirror_exists(a->mirror, REASSIGN_PARTITIONS))
        return NULL;
    GPtrArray *names = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; i < op->n; i++)
        g_ptr_array_add(names, g_strdup(op->names[i]));
    return names;
}

static void send_requests(const struct admin *a, void *state, struct plan *plan)
{
    const GPtrArray *all = ((struct deletions *)state)->all;
    const char *path = ((struct deletions *)state)->part;
    g_autoptr(GHashTable) probes = probes_new();
    g_autoptr(GPtrArray) names = names_to_poll(a, ((struct deletions *)state)->op);
    /* Refresh the tree unless review() has done so. A second refresh could find a topic that the preview lacks. */
    if (!a->write->review && !(names ? admin_reread_topics(a, names, plan) : admin_reread(a, path, plan)))
        return;
    for (guint i = 0; i < all->len; i++)
        check_still_same_topic(a, ((struct deletions *)state)->op->topic_id, all->pdata[i]);
    if (plan->type == PLAN_REFUSE) /* One bad topic stops all deletions. */
        return;
    delete_due(a, path, all, probes);
    if (plan->type == PLAN_TXN)
        report_directories(all, plan);
    plan->result_op = SIZE_MAX;
    admin_await_topics(a, path, names, shows_deletions, all, plan);
    if (a->deletions && !admin_is_kraft(a))
        await_deletions(a, all, probes);
}

static void send_batch(const struct admin *a, const struct batch_item *items, size_t n)
{
    g_autoptr(GHashTable) probes = probes_new();
    g_autoptr(GPtrArray) all = g_ptr_array_new();
    for (size_t i = 0; i < n; i++) {
        const struct deletions *one = items[i].op;
        check_still_same_topic(a, one->op->topic_id, one->all->pdata[0]);
        g_ptr_array_add(all, one->all->pdata[0]);
    }
    delete_due(a, "/brokers/topics", all, probes);
}

static const struct operation topic_deletion = {.guard = guard,
        .review = review,
        .znodes = {.validate = check_for_znodes, .execute = put_markers},
        .requests = {.validate = save_shown_topics, .execute = send_requests, .foresee = foresee_dead_holders},
        .undo = undo};

static struct deletions deletions_of(const struct delete_topics *op)
{
    char *part = op->n == 1 ? path_join("/brokers/topics", op->names[0]) : g_strdup("/brokers/topics");
    return (struct deletions){op, part, g_ptr_array_new_with_free_func(deletion_free)};
}

static void deletions_clear(struct deletions *d)
{
    g_free(d->part);
    g_ptr_array_unref(d->all);
}

void admin_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *ret)
{
    __attribute__((cleanup(deletions_clear))) struct deletions state = deletions_of(op);
    admin_run(a, &topic_deletion, &state, ret);
}

void admin_delete_each(
        const struct admin *a, const struct delete_topics *ops, struct review *reviews, size_t n, struct plan *ret)
{
    g_autofree struct deletions *states = g_new(struct deletions, n);
    g_autofree struct batch_item *items = g_new(struct batch_item, n);
    for (size_t i = 0; i < n; i++) {
        states[i] = deletions_of(&ops[i]);
        items[i] = (struct batch_item){&states[i], &reviews[i], &ret[i]};
    }
    admin_run_batch(a, &topic_deletion, send_batch, items, n);
    for (size_t i = 0; i < n; i++)
        deletions_clear(&states[i]);
}
