/* Writes the throttle to the configs of topics and brokers ("entities"), as znodes or with IncrementalAlterConfigs. The
 * ledger (moves/throttle_ledger.h) decides on the edits, and tracks which values this mount has set. */
#include <string.h>
#include "controller/config/notifications.h"
#include "controller/kafka/znode_edits.h"
#include "controller/admin/last_reads.h"
#include "controller/admin/reassign/mover/mover_core.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"
#include "fs/store/store.h"
#include "fs/tree/path.h"

enum {
    SLICE = 100,            /* entities in one request or transaction */
    MAX_TXN_BYTES = 500000, /* half of ZooKeeper's packet limit */
    MAX_ROUNDS = 50,
    SHOW_MS = 2000, /* How long to wait until a reread config shows an accepted edit. */
};

/* A batch of entities that are written together. An entity leaves `open` when it is finished or has failed. */
struct slice {
    struct config_writer *w;
    GPtrArray *open;
};

static const char *topic_of(const char *path)
{
    return path_child_of(path, "/config/topics");
}

static void finish_entity(struct slice *s, const char *path)
{
    guint at;
    if (g_ptr_array_find_with_equal_func(s->open, path, g_str_equal, &at))
        g_ptr_array_remove_index(s->open, at);
}

void mover_log_failure(struct mover *m, const char *path, int err, const char *why)
{
    struct journal *errors = m->config.admin->errors;
    if (GPOINTER_TO_INT(g_hash_table_lookup(m->failures, path)) == err)
        return;
    g_hash_table_replace(m->failures, g_strdup(path), GINT_TO_POINTER(err));
    if (err == EHOSTDOWN)
        journal_error(errors, 0, path, "%s, so its throttle is updated when it returns", why);
    else
        journal_error(errors, err, path, "cannot update the throttle, and will try again: %s", why);
}

void config_writer_fail(struct config_writer *w, const char *path, int err, const char *why)
{
    if (w->logs_failures || err == EHOSTDOWN)
        mover_log_failure(w->mover, path, err, why);
    if (w->err != 0 || err == EHOSTDOWN)
        return;
    w->err = err;
    w->why = g_strdup_printf("%s: %s%s", path + 1, why,
            err == EACCES ? " (a throttle needs DescribeConfigs and AlterConfigs on the cluster and the topics)" : "");
}

static void fail_entity(struct slice *s, const char *path, int err, const char *why)
{
    config_writer_fail(s->w, path, err, why);
    finish_entity(s, path);
}

static void fail_all(struct slice *s, int err, const char *why)
{
    while (s->open->len > 0)
        fail_entity(s, s->open->pdata[0], err, why);
}

static void mark_in_doubt(const struct config_writer *w, const struct throttle_change *c)
{
    throttle_ledger_mark_in_doubt(w->mover->state.ledger, c->path, monotonic_ms() + LATE_REQUEST_MS);
}

void mover_begin_query(const struct mover *m, int64_t deadline_ms, struct query *q)
{
    query_init(q, m->config.admin->readers, THROTTLE_FILE);
    q->deadline_ms = deadline_ms;
}

/* Logs a change with its old values, so that an operator can restore a replaced rate from the log after a crash. */
void config_writer_record(const struct mover *m, const struct throttle_change *c)
{
    g_autoptr(GString) line = g_string_new(NULL);
    g_string_printf(line, "throttle changed %s", c->path);
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
        g_string_append_printf(line, "%s %s %s -> %s", e == c->edits ? ":" : ";", e->key,
                e->before ? text_clip(e->before) : "unset", e->after ? text_clip(e->after) : "unset");
    journal_record(m->config.admin->events, line->str);
}

/* ---- the next change of an entity ---- */

static GArray *config_edits_of(const struct throttle_change *c)
{
    GArray *edits = config_edits_new();
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
        config_edits_add(edits, e->after ? CONFIG_SET : CONFIG_DELETE, e->key, e->after);
    return edits;
}

static int put_znode(const struct config_writer *w, const struct throttle_change *c, const struct tree_node *node,
        struct txn *txn, char **ret_why)
{
    g_autoptr(GArray) edits = config_edits_of(c);
    g_autoptr(GHashTable) after = config_pairs(node->now);
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
        if (e->after)
            g_hash_table_replace(after, g_strdup(e->key), g_strdup(e->after));
        else
            g_hash_table_remove(after, e->key);
    struct bytes *value = NULL;
    if (c->own_node && g_hash_table_size(after) == 0) {
        txn_expect(txn, txn_delete(txn, c->path, -1), &node->seen);
        return 0;
    }
    int err = config_encode(&w->mover->config.admin->dialect, node->now, after,
            &(struct alter_config){.scope = SCOPE_KEYS, .edits = edits}, &value, ret_why);
    if (err != 0)
        return err;
    g_autofree char *topic = topic_of(c->path) ? path_join("/brokers/topics", topic_of(c->path)) : NULL;
    /* Create a missing config only if its topic still exists at the commit, because the topic may be being deleted. */
    if (topic && !node->exists)
        txn_check(txn, topic, -1);
    znode_put(txn, c->path, value, node->exists ? &node->seen : NULL);
    return 0;
}

static int check_edits(const struct throttle_change *c, char **ret_why)
{
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++) {
        size_t len = e->after ? strlen(e->after) : 0;
        if (len > MAX_PROTOCOL_STRING && e->op != CONFIG_SUBTRACT)
            return explain(EINVAL, ret_why,
                    "%s would have %zu bytes, and Kafka's protocol carries at most %d: move fewer partitions of this "
                    "topic at a time",
                    e->key, len, MAX_PROTOCOL_STRING);
    }
    return 0;
}

static gboolean is_hidden_throttle(void *key, void *value, void *unused)
{
    return strstr(key, ".replication.throttled.") && strcmp(value, HIDDEN_VALUE) == 0;
}

/* Adds the entity's next change, if it has one, to `changes`, and to `txn` unless that is NULL. */
static int add_change(struct config_writer *w, const char *path, GPtrArray *changes, struct txn *txn, char **ret_why)
{
    struct mirror *m = w->mover->state.config.tree;
    if (topic_of(path) && !lookup_topic_exists(m, topic_of(path))) {
        throttle_ledger_forget(w->mover->state.ledger, path);
        return 0;
    }
    int err = tree_unreadable(m, path, "configuration", ret_why);
    if (err != 0)
        return err;
    __attribute__((cleanup(tree_node_clear))) struct tree_node node = {0};
    tree_node_read(m, path, &node);
    g_autoptr(TopicAssignment) topic = topic_of(path) ? topic_assignment_read(m, topic_of(path), NULL) : NULL;
    g_autoptr(GHashTable) config = node.exists ? config_pairs(node.now) : NULL;
    if (config && g_hash_table_find(config, is_hidden_throttle, NULL))
        return explain(EOPNOTSUPP, ret_why, "the broker hides the value of its rate, so it could not be restored");
    const struct throttle_reading reading = {config, topic ? topic->topic_id : ""};
    unsigned restored = throttle_ledger_observe(w->mover->state.ledger, path, reading, monotonic_ms());
    for (int side = 0; side < THROTTLE_SIDES; side++)
        if (restored & 1U << side)
            journal_error(w->mover->config.admin->errors, 0, path,
                    "the earlier rate %s was restored, although no move uses it. If an earlier plan has left it: "
                    "echo -%s >> %s",
                    text_clip(g_hash_table_lookup(config, throttle_rate_keys[side])), throttle_rate_keys[side],
                    path + 1);
    struct throttle_change *c = throttle_ledger_change(w->mover->state.ledger, path, reading);
    if (!c)
        return 0;
    err = check_edits(c, ret_why);
    if (err == 0 && txn)
        err = put_znode(w, c, &node, txn, ret_why);
    for (const struct throttle_edit *e = c->edits; err == 0 && e < c->edits + c->n; e++)
        last_reads_expect(w->mover->config.admin->last_reads, path, e->key, e->after);
    if (err == 0)
        g_ptr_array_add(changes, c);
    else
        throttle_change_free(c);
    return err;
}

static GPtrArray *next_changes(struct slice *s, struct txn *txn)
{
    struct config_writer *w = s->w;
    GPtrArray *changes = g_ptr_array_new_with_free_func(throttle_change_free);
    while (changes->len < s->open->len && (!txn || txn_size(txn) < MAX_TXN_BYTES)) {
        const char *path = s->open->pdata[changes->len];
        g_autofree char *why = NULL;
        guint before = changes->len;
        int err = add_change(w, path, changes, txn, &why);
        if (err != 0) {
            fail_entity(s, path, err, why);
        } else if (changes->len == before) {
            g_hash_table_remove(w->mover->failures, path);
            finish_entity(s, path);
        }
    }
    return changes;
}

/* ---- as znodes ---- */

void config_writer_add(struct config_writer *w, const GPtrArray *paths, struct txn *txn)
{
    struct txn *own = txn_new(TXN_CLIENT);
    for (guint i = 0; i < paths->len; i++) {
        g_autofree char *why = NULL;
        int err = add_change(w, paths->pdata[i], w->mover->write.changes, own, &why);
        if (err != 0)
            config_writer_fail(w, paths->pdata[i], err, why);
    }
    notifications_add(own, /* encode= */ false);
    txn_append(txn, own);
}

static void write_znodes(struct slice *s)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    g_autoptr(GPtrArray) changes = next_changes(s, txn);
    AUTO_QUERY q;
    mover_begin_query(s->w->mover, s->w->deadline_ms, &q);
    notifications_add(txn, /* encode= */ false);
    txn->report = s->w->mover->report;
    if (changes->len > 0)
        store_commit_in(s->w->mover->config.store, s->w->mover->gen, txn);
    for (guint i = 0; i < changes->len; i++)
        if (txn->rc == ZOK)
            config_writer_record(s->w->mover, changes->pdata[i]);
        else if (txn->in_doubt)
            mark_in_doubt(s->w, changes->pdata[i]);
    bool conflict = txn->rc == ZBADVERSION || txn->rc == ZNODEEXISTS || txn->rc == ZNONODE;
    int err = conflict ? query_catch_up(&q) : zerr_errno(txn->rc);
    if (err != 0)
        fail_all(s, err, g_strerror(err));
    txn_free(txn);
}

/* ---- as requests: a slice has either topics or one broker ---- */

static int32_t recipient_of(const char *path)
{
    int32_t broker;
    return !topic_of(path) && path_number(path_name(path), &broker) ? broker : TO_CONTROLLER;
}

static int read_configs(const struct config_writer *w, const GPtrArray *paths, char **ret_why)
{
    AUTO_QUERY q;
    mover_begin_query(w->mover, w->deadline_ms, &q);
    if (!topic_of(paths->pdata[0]))
        return query_reread(&q, paths->pdata[0], ret_why);
    g_autoptr(GPtrArray) topics = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < paths->len; i++)
        g_ptr_array_add(topics, g_strdup(topic_of(paths->pdata[i])));
    return query_reread_topic_configs(&q, topics, ret_why);
}

static Request *alter_request(const GPtrArray *changes)
{
    Request *r = request_new(&IncrementalAlterConfigsRequest_message, 0);
    struct IncrementalAlterConfigsRequest *body = r->body;
    r->question.writes = true;
    for (guint i = 0; i < changes->len; i++) {
        const struct throttle_change *c = changes->pdata[i];
        struct IncrementalAlterConfigsRequest_AlterConfigsResource *resource = wire_add(r->memory, body->Resources);
        resource->ResourceType = topic_of(c->path) ? RESOURCE_TOPIC : RESOURCE_BROKER;
        resource->ResourceName = path_name(c->path);
        for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
            *wire_add(r->memory, resource->Configs) = (struct IncrementalAlterConfigsRequest_AlterableConfig){
                    .Name = e->key, .ConfigOperation = (int8_t)e->op, .Value = e->operand};
    }
    return r;
}

/* Sets the request's error to the result of one change. Returns true if the outcome of that change is unknown. */
static bool check_result(Request *r, const struct throttle_change *c)
{
    const struct IncrementalAlterConfigsResponse *response = r->response;
    if (!response)
        return r->question.sent;
    WIRE_FOREACH (result, response->Responses)
        if (strcmp(result->ResourceName, path_name(c->path)) == 0)
            return request_check(r, result->ErrorCode, result->ErrorMessage) != 0 &&
                   error_meaning(result->ErrorCode).effect == EFFECT_UNKNOWN;
    request_check(r, KERR_UNKNOWN_SERVER_ERROR, "the response lacks this resource");
    return true;
}

/* Sends the changes, and keeps in `changes` only those that the cluster has accepted. */
static void send_changes(struct slice *s, GPtrArray *changes)
{
    g_autoptr(Request) r = alter_request(changes);
    AUTO_QUERY q;
    mover_begin_query(s->w->mover, s->w->deadline_ms, &q);
    const struct route route = query_route(&q, recipient_of(s->open->pdata[0]));
    request_call(r, &route);
    for (guint i = 0; i < changes->len;) {
        const struct throttle_change *c = changes->pdata[i];
        if (check_result(r, c))
            mark_in_doubt(s->w, c);
        if (r->err == 0) {
            config_writer_record(s->w->mover, changes->pdata[i++]);
            continue;
        }
        fail_entity(s, c->path, r->err, r->why);
        g_ptr_array_remove_index(changes, i);
    }
}

static bool tree_shows_change(struct mirror *m, const struct throttle_change *c)
{
    g_autoptr(Bytes) data = lookup_data(m, c->path);
    g_autoptr(GHashTable) config = config_pairs(data);
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
        if (g_strcmp0(g_hash_table_lookup(config, e->key), e->before) == 0)
            return false;
    return bytes_error(data) == 0;
}

/* Rereads the configs until they show the changes, or else marks the changes as in doubt. A config from before a change
 * would make the ledger forget that this mount has set the value. */
static void await_shown(struct slice *s, GPtrArray *changes)
{
    int64_t end_ms = monotonic_ms() + SHOW_MS;
    for (gulong pause_us = 500; changes->len > 0; pause_us = MIN(pause_us * 2, 200000)) {
        bool gives_up = read_configs(s->w, s->open, NULL) != 0 || monotonic_ms() >= end_ms;
        for (guint i = changes->len; i-- > 0;) {
            const struct throttle_change *c = changes->pdata[i];
            bool shown = tree_shows_change(s->w->mover->state.config.tree, c);
            if (!shown && gives_up) {
                mark_in_doubt(s->w, c);
                finish_entity(s, c->path);
            }
            if (shown || gives_up)
                g_ptr_array_remove_index(changes, i);
        }
        if (changes->len > 0)
            g_usleep(pause_us);
    }
}

static void write_requests(struct slice *s)
{
    g_autoptr(GPtrArray) changes = next_changes(s, NULL);
    if (changes->len > 0)
        send_changes(s, changes);
    await_shown(s, changes);
}

static void prepare_requests(struct slice *s)
{
    g_autofree char *why = NULL;
    int32_t broker = recipient_of(s->open->pdata[0]);
    bool down = broker != TO_CONTROLLER && !lookup_is_registered(s->w->mover->state.config.tree, broker);
    int err = down ? explain(EHOSTDOWN, &why, "broker %d is not running", broker) : read_configs(s->w, s->open, &why);
    if (err != 0)
        fail_all(s, err, why);
}

/* ---- as znodes or as requests ---- */

guint config_writer_send(struct config_writer *w, const GPtrArray *paths, guint from)
{
    g_autoptr(GPtrArray) open = g_ptr_array_new();
    struct slice s = {w, open};
    bool polled = w->mover->state.config.kind.polled;
    do
        g_ptr_array_add(open, paths->pdata[from++]);
    while (from < paths->len && open->len < SLICE &&
            (!polled || (topic_of(open->pdata[0]) && topic_of(paths->pdata[from]))));
    if (polled)
        prepare_requests(&s);
    for (int round = 0; round < MAX_ROUNDS && open->len > 0; round++)
        (polled ? write_requests : write_znodes)(&s);
    fail_all(&s, EAGAIN, "another client keeps changing it");
    return from;
}
