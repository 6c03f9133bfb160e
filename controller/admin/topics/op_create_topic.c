/* Creating a topic, with its configuration. */
#include "controller/admin/configs/config_words.h"
#include "controller/admin/configs/configs.h"
#include "controller/admin/configs/hosted_rules.h"
#include "controller/admin/configs/stopped_clients.h"
#include "controller/admin/configs/unshown_keys.h"
#include "controller/admin/record.h"
#include "controller/admin/topics/bare_topics.h"
#include "controller/admin/topics/inherited_config.h"
#include "controller/admin/topics/partition_limits.h"
#include "controller/admin/topics/topics.h"
#include "controller/admin/undo.h"
#include "controller/config/value.h"
#include "controller/kafka/json.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

bool topic_refuse_size(const struct bytes *assignment, struct plan *plan)
{
    bool too_large = assignment && assignment->len > ZNODE_MAX_DATA;
    if (too_large)
        plan_refuse(plan, EFBIG, "the assignment would have more than %d bytes", ZNODE_MAX_DATA);
    return too_large;
}

void topic_warn_of_unregistered(const struct admin *a, const struct bytes *assignment, guint from, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    if (!topic_assignment_decode(assignment, &t, NULL))
        return;
    for (guint i = from; i < t->partitions->len; i++) {
        const struct broker_ids *ids = g_array_index(t->partitions, struct partition_assignment, i).replicas;
        for (uint32_t k = 0; k < ids->n; k++)
            if (!lookup_is_registered(a->mirror, ids->id[k]))
                plan_warn(plan, "broker %d is %s, so its replicas are offline", ids->id[k],
                        lookup_absence(a->mirror, ids->id[k]));
    }
}

const char *topic_deletion_advice(const struct admin *a)
{
    if (!admin_kind(a).hosted_brokers)
        return "";
    return ". To see what the deletion waits for: cat .state/topics/*/deletion";
}

char *topic_why_name_is_not_free(const struct admin *a, const char *topic)
{
    if (!lookup_topic_is_marked(a->mirror, topic))
        return NULL;
    return g_strdup_printf(
            "a topic of this name is being deleted (admin/delete_topics/%s)%s", topic, topic_deletion_advice(a));
}

/* Makes the checks of Kafka's AdminZkClient.validateTopicCreate. The caller has checked the form of the name. */
static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct creation *c = state;
    const char *topic = c->op->name;
    char *why_too_many = partitions_why_too_many(c->op->partitions);
    if (why_too_many) {
        plan_refuse_with(plan, EINVAL, why_too_many);
        return;
    }
    g_autofree char *other = topic_index_colliding(a->topics, topic);
    if (other && admin_kind(a).polled && lookup_topic_is_bare(a->mirror, other)) /* `other` is only in the mount. */
        g_clear_pointer(&other, g_free);
    if (c->op->partitions > 0)
        bare_topics_forget(a->bare_topics, topic);
    char *why_not_free = topic_why_name_is_not_free(a, topic);
    if (why_not_free)
        plan_refuse_with(plan, EEXIST, why_not_free);
    else if (other)
        plan_refuse(plan, EEXIST, "the name collides with topic %s (`.` and `_` are the same in metric names)", other);
    else if (!topic_refuse_size(c->op->assignment, plan) && c->op->config)
        config_prepare(a, &c->config, plan);
    if (plan->type == PLAN_TXN)
        warn_of_new_topic_minimum(a, c->op, c->config.after, plan);
    if (!a->decisions.warns || plan->type != PLAN_TXN)
        return;
    g_autoptr(GHashTable) inherited = config_pairs_at(a->mirror, c->config.op->path);
    topic_warn_of_unregistered(a, c->op->assignment, 0, plan);
    if (g_hash_table_size(inherited) > 0)
        plan_warn(plan, "the configuration that was already in config/topics/%s %s", topic,
                c->op->scope == SCOPE_KEYS ? "applies to the new topic" : "was replaced");
}

static void guard(const struct admin *a, void *state, struct plan *plan)
{
    struct creation *c = state;
    if (c->op->config)
        config_guard(a, &c->config, plan);
    if (c->op->scope == SCOPE_KEYS)
        inherited_config_guard(a, c->op->name, plan);
}

/* Returns a key that is equal for new topics with equal settings. With -i, one answer can approve all creations that
 * have the same key (a "series" in review.h). `t` and `config` may be NULL. */
static char *make_series_key(const struct topic_assignment *t, guint partitions, int64_t factor, GHashTable *config)
{
    GString *series = g_string_new(NULL);
    g_string_printf(series, "new topics %u %" G_GINT64_FORMAT, partitions, factor);
    for (guint i = 0; t && i < t->partitions->len; i++)
        json_append_ids(series, g_array_index(t->partitions, struct partition_assignment, i).replicas);
    g_autoptr(Bytes) pairs = config && g_hash_table_size(config) > 0 ? config_entity_encode(config) : NULL;
    return g_string_free(g_string_append(series, pairs ? pairs->data : ""), FALSE);
}

GString *topic_creation_words(const char *topic, guint partitions, int64_t factor)
{
    GString *text = g_string_new(NULL);
    g_string_printf(text, "creates topic %s with %u partition%s", topic, partitions, partitions == 1 ? "" : "s");
    if (factor > 0)
        g_string_append_printf(text, ", replication factor %" G_GINT64_FORMAT, factor);
    return text;
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct creation *c = state;
    const struct create_topic *op = c->op;
    g_autoptr(TopicAssignment) t = NULL;
    guint partitions = topic_assignment_decode(op->assignment, &t, NULL) ? t->partitions->len : (guint)op->partitions;
    int64_t factor = t && partitions > 0
                             ? (int64_t)g_array_index(t->partitions, struct partition_assignment, 0).replicas->n
                             : op->replication_factor;
    g_autofree char *path = path_join("/brokers/topics", op->name);
    g_autoptr(GPtrArray) keys = c->config.after ? text_sorted_keys(c->config.after) : g_ptr_array_new();
    if (partitions == 0 && plan->carried_out) /* nothing is sent: the directory exists only in the mount */
        return;
    g_autoptr(GString) text = topic_creation_words(op->name, partitions, factor);
    for (guint i = 0; i < keys->len; i++) {
        g_autofree char *key = text_without_secret(keys->pdata[i]);
        g_autofree char *value =
                config_value_words(key, g_hash_table_lookup(c->config.after, keys->pdata[i]), /* is_default= */ false);
        g_string_append_printf(text, ", %s=%s", key, value);
    }
    /* With -i, approving all such topics also approves their partitions, which `mkdir -p` adds one by one. */
    g_autofree char *its_partitions = review_partition_series(op->name);
    g_autofree char *series = make_series_key(t, partitions, factor, c->config.after);
    review_series(a->write->review, series, its_partitions);
    review_claim(a->write->review, path, NULL);
    review_bind_topic(a, op->name);
    review_bind(a->write->review, path + 1, "%s %s", text->str, op->assignment ? op->assignment->data : "");
    review_change(a->write->review, "%s", text->str);
    review_internal_topic(a->write->review, op->name);
    if (partitions > 0 && op->scope == SCOPE_KEYS)
        inherited_config_review(a, op->name);
    if (op->config && review_is_about_to_hold(a->write->review))
        hosted_rules_add_warnings(a, &c->config, plan);
}

static void undo(const struct admin *a, void *state, struct plan *plan)
{
    const struct creation *c = state;
    g_autofree char *word = name_shell_word(c->op->name),
                    *command = g_strconcat("mkdir admin/delete_topics/", word, NULL);
    g_autoptr(TopicAssignment) t = NULL;
    int partitions = topic_assignment_decode(c->op->assignment, &t, NULL) ? (int)t->partitions->len : c->op->partitions;
    record_detail(plan, "new topic with %d partition%s", partitions, partitions == 1 ? "" : "s");
    if (c->config.after)
        config_record_values(&c->config, plan);
    undo_comment(plan, command, "it would delete a topic");
}

/* ---- as znodes ---- */

/* Returns whether the cluster gives its topics ids, as it does since inter-broker protocol 2.8. */
static bool detect_topic_ids(const struct admin *a)
{
    g_autoptr(GPtrArray) topics = mirror_children(a->mirror, "/brokers/topics");
    for (guint i = 0; topics && i < topics->len; i++) {
        g_autoptr(TopicAssignment) t = topic_assignment_read(a->mirror, topics->pdata[i], NULL);
        if (t && t->topic_id[0])
            return true;
    }
    g_autofree char *protocol =
            settings_of_broker(a->write->query, lookup_controller(a->mirror), "inter.broker.protocol.version");
    if (protocol)
        return config_version_order(protocol) >= config_version_order("2.8-IV0");
    g_autoptr(Bytes) feature = lookup_data(a->mirror, "/feature");
    int version, status; /* Kafka writes version 2 of /feature since 3.3. */
    return (!topics || topics->len == 0) && feature_decode(feature, &version, &status, NULL) && version >= 2 &&
           status == 1;
}

static bool uses_topic_ids(const struct admin *a)
{
    if (!a->write->knows_topic_ids)
        a->write->uses_topic_ids = detect_topic_ids(a);
    a->write->knows_topic_ids = true;
    return a->write->uses_topic_ids;
}

/* Returns the data for the topic's znode. It is never null, because the next controller would fail on that. If the
 * cluster uses topic ids, the data has one, or the controller would rewrite the znode and lose newly added
 * partitions. */
struct bytes *topic_value_for_controller(const struct admin *a, struct bytes *assignment)
{
    g_autoptr(TopicAssignment) t = NULL;
    if (!topic_assignment_decode(assignment, &t, NULL)) {
        t = topic_assignment_new();
        t->version = 1; /* which every release reads */
    }
    bool lacks_id = !t->topic_id[0] && uses_topic_ids(a);
    if (lacks_id)
        uuid_generate(a->random, a->random_ctx, t->topic_id);
    return assignment && !lacks_id ? bytes_ref(assignment) : topic_assignment_encode(t);
}

/* Returns the topic's replication factor, or the cluster's default. Returns 0 if it has refused the plan. */
static int32_t replication_factor(const struct admin *a, const struct create_topic *op, struct plan *plan)
{
    int64_t factor = op->replication_factor;
    g_autofree char *why = NULL;
    int err = factor > 0 ? 0 : admin_default_replication_factor(a, &factor, &why);
    if (err != 0)
        plan_refuse(plan, err, "%s. You can also add \"replication_factor\" to the value", why);
    return (int32_t)factor;
}

/* Returns the new topic's assignment. If an earlier mkdir has made the topic's znode, its topic id is reused, because
 * the controller already knows the topic by it. */
static struct bytes *place_replicas(const struct admin *a, const struct create_topic *op, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = topic_assignment_new(), bare = topic_assignment_read(a->mirror, op->name, NULL);
    char *why = NULL;
    int32_t factor = replication_factor(a, op, plan);
    t->version = 1;
    if (bare)
        g_strlcpy(t->topic_id, bare->topic_id, sizeof(t->topic_id));
    if (plan->type == PLAN_TXN &&
            admin_assign_replicas(a, &a->write->broker_choice, t, op->partitions, factor, &why) != KERR_NONE)
        plan_refuse_with(plan, EINVAL, why);
    return topic_assignment_encode(t);
}

static void check_for_znodes(const struct admin *a, void *state, struct plan *plan)
{
    struct creation *c = state;
    c->assignment = c->op->partitions > 0 ? place_replicas(a, c->op, plan) : bytes_ref(c->op->assignment);
    if (plan->type == PLAN_TXN && !topic_refuse_size(c->assignment, plan) && c->op->config)
        config_check_for_znodes(a, &c->config, plan);
}

/* Returns whether the request seems to come from a program that copies a tree. Such a program asks for the mode of the
 * original or for owner-only access, while mkdir(1) asks for mode 0777. */
static bool is_copy(const struct request *r)
{
    return r && (r->context == CONTEXT_COPY || (r->type == REQ_MKDIR && r->mode != 0777));
}

/* Returns whether to create an empty config/topics/T, as Kafka does for every topic. A copied tree gets none, because
 * it brings its own file, which `cp -n` would not write over an existing one. */
static bool needs_empty_config(const struct admin *a, const struct creation *c)
{
    if (!a->decisions.writes_like_kafka || c->op->config || is_copy(a->write->request))
        return false;
    return mirror_exists(a->mirror, "/config/topics") && !mirror_exists(a->mirror, c->alter.path);
}

static void put_znodes(const struct admin *a, void *state, struct plan *plan)
{
    struct creation *c = state;
    g_autofree char *path = path_join("/brokers/topics", c->op->name);
    bool adds_empty_config = needs_empty_config(a, c);
    if (c->op->config)
        config_put_znode(a, &c->config, plan);
    if (adds_empty_config) {
        g_autoptr(GHashTable) no_keys = config_pairs(NULL);
        txn_create(plan->txn, c->alter.path, config_entity_encode(no_keys), 0);
    }
    struct zstat seen;
    bool exists = mirror_get(a->mirror, path, NULL, &seen) == ZOK;
    bool fills_bare = exists && c->assignment && lookup_topic_is_bare(a->mirror, c->op->name);
    struct bytes *value =
            a->decisions.writes_like_kafka ? topic_value_for_controller(a, c->assignment) : bytes_ref(c->assignment);
    write_await(a, "/brokers/topics", c->op->name);
    plan->plan_again = fills_bare || (!exists && (c->op->config || adds_empty_config));
    plan->result_op = znode_put(plan->txn, path, value, fills_bare ? &seen : NULL);
}

/* ---- as CreateTopics ---- */

struct size {
    const char *topic;
    guint partitions;
};

guint topic_count_partitions(struct mirror *m, const char *topic)
{
    g_autoptr(TopicAssignment) t = topic_assignment_read(m, topic, NULL);
    return t ? t->partitions->len : 0;
}

static bool shows_partition_count(struct mirror *m, const void *arg)
{
    const struct size *s = arg;
    return topic_count_partitions(m, s->topic) >= s->partitions;
}

void topic_await_partitions(const struct admin *a, const char *topic, guint partitions, struct plan *plan)
{
    g_autofree char *path = path_join("/brokers/topics", topic);
    admin_await_shown(a, path, shows_partition_count, &(struct size){topic, partitions}, plan);
}

void topic_add_to_request(
        Request *r, const struct create_topic *op, const struct topic_assignment *assignment, GHashTable *config)
{
    struct CreateTopicsRequest *body = r->body;
    struct CreateTopicsRequest_CreatableTopic *topic = wire_add(r->memory, body->Topics);
    topic->Name = op->name;
    topic->NumPartitions = assignment ? -1 : op->partitions;
    topic->ReplicationFactor = (int16_t)(op->replication_factor > 0 ? MIN(op->replication_factor, INT16_MAX) : -1);
    for (guint i = 0; assignment && i < assignment->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(assignment->partitions, struct partition_assignment, i);
        *wire_add(r->memory, topic->Assignments) = (struct CreateTopicsRequest_CreatableReplicaAssignment){
                p->partition, {.items = p->replicas->id, .n = (int32_t)p->replicas->n}};
    }
    g_autoptr(GList) keys = config ? g_hash_table_get_keys(config) : NULL;
    for (const GList *k = keys; k; k = k->next)
        *wire_add(r->memory, topic->Configs) =
                (struct CreateTopicsRequest_CreatableTopicConfig){k->data, g_hash_table_lookup(config, k->data)};
}

int32_t topic_default_factor(const struct admin *a, struct plan *plan)
{
    g_autoptr(Request) versions = writer_api_versions(a);
    if (!versions || api_versions_offer(versions->response, &CreateTopicsRequest_message, DEFAULT_FACTOR_VERSION))
        return 0;
    return replication_factor(a, &(struct create_topic){0}, plan);
}

static void send_creation(
        const struct admin *a, const struct create_topic *op, GHashTable *config, bool apply, struct plan *plan)
{
    g_autoptr(TopicAssignment) t = NULL;
    g_autofree char *path = path_join("/brokers/topics", op->name);
    guint partitions = topic_assignment_decode(op->assignment, &t, NULL) ? t->partitions->len : (guint)op->partitions;
    if (partitions == 0 && !apply)
        return;
    if (partitions == 0) { /* a Kafka topic needs partitions, so the directory exists only in the mount */
        if (topic_count_partitions(a->mirror, op->name) > 0)
            plan_refuse(plan, EEXIST, "topic %s already exists", op->name);
        else
            plan->result_op = txn_create(plan->txn, path, NULL, 0);
        record_forget_undo(plan->record);
        return;
    }
    struct create_topic asked = *op;
    bool again = true;
    if (!t && op->replication_factor == 0)
        asked.replication_factor = topic_default_factor(a, plan);
    if (plan->type != PLAN_TXN)
        return;
    int min_version = !t && asked.replication_factor == 0 ? DEFAULT_FACTOR_VERSION : apply ? 0 : VALIDATE_VERSION;
    g_autoptr(Request) r = request_new(&CreateTopicsRequest_message, min_version);
    topic_add_to_request(r, &asked, t, config);
    if (!apply) {
        ((struct CreateTopicsRequest *)r->body)->validateOnly = true;
        writer_validate(a, TO_CONTROLLER, r, plan);
        return;
    }
    if (topic_count_partitions(a->mirror, op->name) == 0)
        r->error_if_repeated = KERR_TOPIC_ALREADY_EXISTS;
    while (again) {
        ((struct CreateTopicsRequest *)r->body)->timeoutMs = writer_timeout_ms(a);
        g_autoptr(GArray) results = writer_call(a, TO_CONTROLLER, r, 1, NULL, plan);
        const struct result *result = results->len > 0 ? &g_array_index(results, struct result, 0) : NULL;
        again = result && writer_outwait_deletion(a, r);
        if (result && !again)
            writer_result(a, r, result, NULL, plan);
    }
    topic_await_partitions(a, op->name, partitions, plan);
}

/* Sends CreateTopics. In ZooKeeper mode, it first refuses a partition without a running broker, as KRaft does itself.
 * Kafka would store that partition and let the request time out. Clients could not see the partition, and a deletion
 * would wait for its brokers. */
void topic_send_creation(
        const struct admin *a, const struct create_topic *op, GHashTable *config, bool apply, struct plan *plan)
{
    g_autofree char *why = lookup_topic_is_taken(a->mirror, op->name) ? NULL : topic_why_leaderless(a, op);
    if (why && !admin_is_kraft(a)) {
        plan_refuse(plan, EINVAL, "%s", why);
        return;
    }
    send_creation(a, op, config, apply, plan);
    if (why && plan->type == PLAN_REFUSE && plan->err == EINVAL)
        plan_refuse(plan, EINVAL, "%s; %s", plan->reason, why);
}

static void send_request(const struct admin *a, void *state, struct plan *plan)
{
    const struct creation *c = state;
    topic_send_creation(a, c->op, c->config.after, /* apply= */ true, plan);
    g_autoptr(GHashTable) unshown = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    if (c->config.after)
        find_unshown_keys(a, &c->config, unshown, plan);
}

static void rehearse(const struct admin *a, void *state, struct plan *plan)
{
    const struct creation *c = state;
    topic_send_creation(a, c->op, c->config.after, /* apply= */ false, plan);
}

const struct operation topic_creation = {.prepare = prepare,
        .guard = guard,
        .review = review,
        .znodes = {.validate = check_for_znodes, .execute = put_znodes},
        .requests = {.execute = send_request, .rehearse = rehearse},
        .undo = undo};

void creation_init(struct creation *c, const struct create_topic *op)
{
    *c = (struct creation){.op = op,
            .alter = {.path = path_join("/config/topics", op->name),
                    .scope = op->scope,
                    .edits = op->config,
                    .broker = op->broker},
            .config.op = &c->alter};
}

void creation_clear(struct creation *c)
{
    entity_update_clear(&c->config);
    bytes_unref(c->assignment);
    g_free((char *)c->alter.path);
}

void admin_create_topic(const struct admin *a, const struct create_topic *op, struct plan *ret)
{
    struct creation c;
    if (partitions_refuse_excess(a, op, 1, ret))
        return;
    creation_init(&c, op);
    admin_run(a, &topic_creation, &c, ret);
    creation_clear(&c);
}
