#include "controller/admin/topics/topic_parts.h"

#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/admin/readers/settings.h"
#include "controller/admin/readers/topic_definition.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

struct comparison {
    const struct admin *admin;
    GHashTable *targets;      /* partition name -> the target replicas of its running or queued move */
    GHashTable *metric_names; /* the names of the new topics so far, keyed with `_` in place of `.` */
    GHashTable *shown;        /* topic -> its config (struct bytes) before the tree was read again */
    GHashTable *pending;      /* the topics whose stored config a hosted broker has not applied yet */
    GPtrArray *parts;
};

static void part_free(void *part)
{
    struct topic_part *p = part;
    creation_clear(&p->creation);
    entity_update_clear(&p->update);
    bytes_unref(p->growth.assignment);
    g_free((char *)p->alter.path);
    g_string_free(p->preview, TRUE);
    g_free(p->why);
    g_free(p);
}

static struct topic_part *add_part(struct comparison *c, const char *topic, enum topic_action action)
{
    static const struct operation *const types[] = {
            [TOPIC_CREATE] = &topic_creation, [TOPIC_CONFIGURE] = &config_alteration, [TOPIC_GROW] = &topic_growth};
    struct topic_part *p = g_new0(struct topic_part, 1);
    void *states[] = {[TOPIC_CREATE] = &p->creation, [TOPIC_CONFIGURE] = &p->update, [TOPIC_GROW] = &p->growth};
    p->change = (struct topic_change){.action = action, .topic = topic, .state = states[action]};
    p->type = types[action];
    p->preview = g_string_new(NULL);
    g_ptr_array_add(c->parts, p);
    return p;
}

G_GNUC_PRINTF(4, 5) static void add_refused_part(struct comparison *c, const char *topic, int err, const char *fmt, ...)
{
    struct topic_part *p = add_part(c, topic, TOPIC_CREATE); /* Any action will do: the part never runs. */
    va_list args;
    va_start(args, fmt);
    p->err = err;
    p->why = g_strdup_vprintf(fmt, args);
    va_end(args);
}

void topic_part_copy_refusal(struct topic_change *change, const struct plan *verdict)
{
    struct topic_part *p = (struct topic_part *)change;
    if (verdict->type == PLAN_REFUSE)
        p->err = explain(verdict->err, &p->why, "%s", verdict->reason ? verdict->reason : g_strerror(verdict->err));
}

/* ---- one topic ---- */

static void add_creation(struct comparison *c, const struct create_topic *wanted)
{
    struct topic_part *p = add_part(c, wanted->name, TOPIC_CREATE);
    char *key = g_strdelimit(g_strdup(wanted->name), ".", '_');
    const char *other = g_hash_table_lookup(c->metric_names, key);
    g_hash_table_replace(c->metric_names, key, (char *)wanted->name);
    creation_init(&p->creation, wanted);
    if (wanted->partitions == 0)
        p->err = explain(EINVAL, &p->why, "the topic does not exist. To create it, add \"partitions\"");
    else if (other)
        p->err = explain(
                EINVAL, &p->why, "%s collides with %s (`.` and `_` are the same in metric names)", wanted->name, other);
}

/* Chooses the replicas of the new partitions, which the topic's znode must list. Returns 0, or an errno. */
static int place_partitions(const struct admin *a, struct topic_part *p, int32_t factor)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, p->growth.topic, &p->seen);
    if (!t)
        return explain(EBUSY, &p->why, "the topic has just been deleted; repeat the write");
    for (guint i = 0; i < t->partitions->len; i++)
        if (!topic_assignment_find(t, (int32_t)i))
            return explain(EINVAL, &p->why, "its assignment lacks partition %u: see .state/check", i);
    g_autofree char *why = NULL;
    if (admin_assign_replicas(a, &a->write->broker_choice, t, p->growth.count, factor, &why) != KERR_NONE)
        return explain(EINVAL, &p->why, "its new partitions cannot be placed on the running brokers: %s", why);
    p->growth.assignment = topic_assignment_encode(t);
    p->growth.seen = &p->seen;
    return 0;
}

static bool has_move(const struct comparison *c, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(c->admin->mirror, topic, NULL);
    for (guint i = 0; t && i < t->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, i);
        g_autofree char *name = partition_name(topic, p->partition);
        if (partition_is_moving(p) || g_hash_table_contains(c->targets, name))
            return true;
    }
    return false;
}

/* Adds a part if more partitions are wanted, and refuses fewer partitions or another replication factor. Partitions
 * cannot be added during a move, even a queued one, because Kafka gives them as many replicas as partition 0 has at
 * that time. */
static void compare_counts(struct comparison *c, const struct create_topic *wanted, struct topic_counts now)
{
    const char *topic = wanted->name;
    g_autofree char *why_too_many = partitions_why_too_many(wanted->partitions);
    if (wanted->partitions > now.partitions && why_too_many) {
        add_refused_part(c, topic, EINVAL, "%s", why_too_many);
    } else if (wanted->partitions > now.partitions && has_move(c, topic)) {
        add_refused_part(c, topic, EBUSY, "it is being reassigned. Add the partitions when its moves have ended");
    } else if (wanted->partitions > now.partitions) {
        struct topic_part *p = add_part(c, topic, TOPIC_GROW);
        p->growth = (struct add_partitions){.topic = topic, .count = wanted->partitions};
        if (!admin_kind(c->admin).polled)
            p->err = place_partitions(c->admin, p, now.replication_factor);
    } else if (wanted->partitions > 0 && wanted->partitions < now.partitions) {
        add_refused_part(c, topic, EINVAL,
                "it has %d partitions, not %d, and Kafka cannot remove partitions. Write \"partitions\":%d, or leave "
                "the field out",
                now.partitions, wanted->partitions, now.partitions);
    }
    if (wanted->replication_factor == 0 || topic_counts_have_factor(&now, wanted->replication_factor))
        return;
    g_autofree char *word = name_shell_word(topic);
    if (now.replication_factor == 0)
        add_refused_part(c, topic, EOPNOTSUPP, "its replication factor is unknown. Leave the field out");
    else
        add_refused_part(c, topic, EINVAL,
                "its replication factor is %d, not %d, and this file moves no replica. Correct the field, or first run "
                "`cp .state/plans/replicas/%s/%d admin/reassign_partitions`",
                now.replication_factor, wanted->replication_factor, word, wanted->replication_factor);
}

/* Keeps the old value of a throttled-replicas key, and the old spelling of a value whose meaning does not change. */
static void keep_old_pair(void *key, void *old, void *update)
{
    const struct entity_update *u = update;
    if (g_strv_contains(throttle_list_keys, key) ||
            config_entity_same_value(&u->entity, key, old, g_hash_table_lookup(u->after, key)))
        g_hash_table_replace(u->after, g_strdup(key), g_strdup(old));
}

static void compare_config(struct comparison *c, const struct create_topic *wanted)
{
    __attribute__((cleanup(plan_clear))) struct plan verdict = {.type = PLAN_TXN};
    struct topic_part *p = add_part(c, wanted->name, TOPIC_CONFIGURE);
    struct entity_update *u = &p->update;
    p->alter = (struct alter_config){.path = path_join("/config/topics", wanted->name),
            .scope = SCOPE_DOCUMENT,
            .edits = wanted->config,
            .seen = &u->node.seen};
    u->op = &p->alter;
    u->is_part = true;
    p->err = topic_definition_config(c->admin->mirror, wanted->name, NULL, &p->why);
    if (p->err == 0)
        config_prepare(c->admin, u, &verdict);
    topic_part_copy_refusal(&p->change, &verdict);
    if (p->err != 0)
        return;
    struct bytes *shown = g_hash_table_lookup(c->shown, wanted->name);
    if (shown) {
        bytes_unref(u->node.shown);
        u->node.shown = bytes_ref(shown);
    }
    g_hash_table_foreach(u->before, keep_old_pair, u);
    g_autoptr(GPtrArray) changed = config_changed_keys(u->before, u->after);
    if (changed->len == 0 && !g_hash_table_contains(c->pending, wanted->name))
        g_ptr_array_remove_index(c->parts, c->parts->len - 1);
}

static void compare_topic(struct comparison *c, const struct create_topic *wanted)
{
    const struct admin *a = c->admin;
    struct topic_counts now = {0};
    g_autofree char *why = NULL;
    int err = topic_definition_counts(a->mirror, wanted->name, c->targets, &now, &why);
    if (lookup_topic_is_marked(a->mirror, wanted->name)) {
        add_refused_part(c, wanted->name, EBUSY,
                "the topic is being deleted. Leave it out, or wait until admin/delete_topics/%s has gone",
                wanted->name);
    } else if (err == ENOENT) {
        add_creation(c, wanted);
    } else if (err != 0) {
        add_refused_part(c, wanted->name, err, "%s", why);
    } else {
        compare_counts(c, wanted, now);
        if (wanted->scope == SCOPE_DOCUMENT)
            compare_config(c, wanted);
    }
}

/* ---- all topics ---- */

/* Reads this mount's queued moves before the running ones, so that a move that starts in between is not missed. */
GHashTable *admin_move_targets(const struct admin *a)
{
    g_autoptr(GArray) queued = mover_queued_moves(a->mover);
    g_autoptr(Bytes) running = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    GHashTable *targets = reassignment_targets(running);
    for (guint i = 0; i < queued->len; i++) {
        const struct reassignment_entry *e = &g_array_index(queued, struct reassignment_entry, i);
        g_hash_table_replace(targets, partition_name(e->topic, e->partition), broker_ids_ref(e->replicas));
    }
    return targets;
}

static void drop_bytes(void *bytes)
{
    bytes_unref(bytes);
}

/* On kafka://, returns a snapshot of the topics' configs from before the tree is read again. The guard uses it to
 * refuse a write that reverts what another client has just changed. The table is empty on other clusters. It is also
 * empty with -o confirm, so that the preview shows such a difference to the user instead of an error. */
static GHashTable *save_shown_configs(const struct admin *a, const struct create_topic *wanted, size_t n)
{
    GHashTable *shown = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, drop_bytes);
    for (size_t i = 0; admin_kind(a).polled && !a->write->review && i < n; i++) {
        g_autofree char *path = path_join("/config/topics", wanted[i].name);
        g_hash_table_insert(shown, (char *)wanted[i].name, lookup_data(a->mirror, path));
    }
    return shown;
}

/* Tells the review which znodes a document without differences sets. Writing the file back unchanged then withdraws the
 * held writes to those znodes. */
static void claim_topic(struct review *r, const struct create_topic *wanted)
{
    g_autofree char *topic = path_join("/brokers/topics", wanted->name);
    g_autofree char *config = path_join("/config/topics", wanted->name);
    if (wanted->partitions > 0)
        review_claim(r, topic, NULL);
    if (wanted->scope == SCOPE_DOCUMENT)
        review_claim(r, config, NULL);
}

static int reread_topics(const struct admin *a, const struct create_topic *wanted, size_t n, char **ret_why)
{
    struct query *q = a->write->query;
    if (!q->kind.polled) {
        int err = q->kind.remote_brokers ? query_catch_up(q) : 0;
        return err == 0 ? 0 : explain(err, ret_why, "ZooKeeper does not respond; see .state/source");
    }
    write_prepare_connections(a);
    int err = query_reread(q, "/brokers/topics", ret_why);
    g_autoptr(GPtrArray) existing = g_ptr_array_new_with_free_func(g_free);
    for (size_t i = 0; err == 0 && i < n; i++)
        if (lookup_topic_is_taken(a->mirror, wanted[i].name))
            g_ptr_array_add(existing, g_strdup(wanted[i].name));
    return existing->len > 0 ? query_reread_topic_configs(q, existing, ret_why) : err;
}

static int compare_parts(const void *a, const void *b)
{
    return strcmp((*(struct topic_part *const *)a)->change.topic, (*(struct topic_part *const *)b)->change.topic);
}

GPtrArray *topic_parts_find(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan)
{
    GPtrArray *parts = g_ptr_array_new_with_free_func(part_free);
    g_autofree char *why = NULL;
    g_autoptr(GHashTable) shown = save_shown_configs(a, wanted, n);
    int err = reread_topics(a, wanted, n, &why);
    if (err == 0)
        err = topic_definition_check_list(a->mirror, &why);
    if (refuse_if_unknown(err, why, plan))
        return parts;
    g_autoptr(GHashTable) targets = admin_move_targets(a), metric_names = text_set_new();
    /* A mount that checks its writes adds a notification to each of them. */
    bool may_lack_notifications = admin_kind(a).hosted_brokers && !a->decisions.notifies;
    g_autoptr(GHashTable) pending =
            may_lack_notifications ? settings_find_pending_topics(a->write->query, NULL) : text_set_new();
    struct comparison c = {a, targets, metric_names, shown, pending, parts};
    for (size_t i = 0; i < n; i++)
        compare_topic(&c, &wanted[i]);
    for (size_t i = 0; a->write->review && parts->len == 0 && i < n; i++)
        claim_topic(a->write->review, &wanted[i]);
    g_ptr_array_sort(parts, compare_parts);
    return parts;
}

/* Refreshes the tree before it refuses a name, since that topic may be gone. If the tree lacks an existing topic, the
 * cluster's validation refuses the name. A single topic is not validated, so it is read. EACCES is then ignored,
 * because Kafka lets a user create a topic that the user may not describe. */
static void reread_names(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan)
{
    bool is_any_taken = false;
    for (size_t i = 0; i < n && !is_any_taken; i++) {
        g_autofree char *other = topic_index_colliding(a->topics, wanted[i].name);
        is_any_taken = other || lookup_topic_exists(a->mirror, wanted[i].name);
    }
    if (is_any_taken || a->write->review) {
        admin_reread(a, "/brokers/topics", plan);
    } else if (n == 1) {
        g_autofree char *path = path_join("/brokers/topics", wanted->name), *why = NULL;
        int err = query_reread(a->write->query, path, &why);
        refuse_if_unknown(err == EACCES ? 0 : err, why, plan);
    }
}

GPtrArray *topic_parts_create(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan)
{
    g_autoptr(GHashTable) metric_names = text_set_new();
    struct comparison c = {.metric_names = metric_names, .parts = g_ptr_array_new_with_free_func(part_free)};
    for (size_t i = 0; i < n; i++)
        add_creation(&c, &wanted[i]);
    if (n > 0)
        reread_names(a, wanted, n, plan);
    return c.parts;
}

struct topic_batch topic_parts_batch(const GPtrArray *parts, enum topic_action last)
{
    struct topic_batch b = {0};
    for (enum topic_action action = 0; action <= last; action++) {
        for (guint i = 0; i < parts->len; i++) {
            struct topic_part *p = parts->pdata[i];
            if (p->err == 0 && p->change.action == action)
                g_queue_push_tail(&b.waiting, &p->change);
        }
    }
    return b;
}

/* Registers config changes first, because they have retention limits, which count only in a topic's first entry. */
void topic_parts_expect_review(const struct admin *a, const GPtrArray *parts)
{
    AUTO_TOPIC_BATCH b = topic_parts_batch(parts, TOPIC_GROW);
    for (const GList *l = b.waiting.head; l; l = l->next) {
        const struct topic_change *c = l->data;
        if (c->action == TOPIC_CONFIGURE)
            config_expect_review(a, c->state);
        else if (c->action == TOPIC_GROW)
            partitions_expect_review(a, c->topic);
    }
}
