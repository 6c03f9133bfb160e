#include "controller/namespace/running.h"
#include <errno.h>
#include <string.h>
#include "controller/config/dynamic_broker.h"
#include "controller/kafka/znodes.h"
#include "controller/admin/notifications.h"
#include "controller/namespace/schema.h"
#include "fs/tree/path.h"

/* A value that is longer is not repeated in a record. */
#define MAX_SHOWN 4096

/* ---- the migration ---- */

/* A number of a JSON document, or -1. */
static int64_t number_in(struct mirror *m, const char *path, const char *key)
{
    struct bytes *data = NULL;
    int64_t n = -1;
    mirror_get(m, path, &data, NULL);
    cJSON *doc = data ? json_parse(data->data, data->len, NULL) : NULL;
    json_integer(cJSON_GetObjectItemCaseSensitive(doc, key), 0, INT64_MAX, &n);
    cJSON_Delete(doc);
    bytes_unref(data);
    return n;
}

bool running_is_migrating(struct mirror *m)
{
    return number_in(m, "/controller", "kraftControllerEpoch") >= 0 &&
           number_in(m, "/migration", "kraft_metadata_offset") >= 0;
}

/* ---- what is refused ---- */

enum { REFUSE_CREATE = 1, REFUSE_SET = 2, REFUSE_DELETE = 4 };

static const struct {
    const char *top;     /* a path, and all below it */
    const char *pattern; /* or the paths of this shape */
    unsigned what;
    const char *instead;
} refusals[] = {
        {NULL, "/brokers/topics/*/partitions/*/state", REFUSE_CREATE | REFUSE_SET | REFUSE_DELETE,
                "the controller alone writes the state of a partition: admin/preferred_replica_election and "
                "admin/reassign_partitions ask it to"},
        {"/migration", NULL, REFUSE_CREATE | REFUSE_SET, "only KRaft controllers write how far their migration is"},
        {"/brokers/topics", NULL, REFUSE_DELETE, "mkdir admin/delete_topics/TOPIC deletes a topic with its data"},
        {"/brokers/ids", NULL, REFUSE_CREATE | REFUSE_SET | REFUSE_DELETE,
                "a broker registers itself, and its entry goes when it ends"},
        {"/kafka-acl", NULL, REFUSE_DELETE, "kafka-acls.sh --remove removes ACLs, and tells the brokers"},
        {"/kafka-acl-extended", NULL, REFUSE_DELETE, "kafka-acls.sh --remove removes ACLs, and tells the brokers"},
        {"/config/users", NULL, REFUSE_DELETE, "kafka-configs.sh --alter --delete-config takes a user's entries away"},
};

static const char *why_refused(const struct op *op)
{
    static const unsigned kinds[] = {
            [OP_CREATE] = REFUSE_CREATE, [OP_SET] = REFUSE_SET, [OP_DELETE] = REFUSE_DELETE, [OP_CHECK] = 0};
    /* `rm -r` takes the data of a directory away first: that is the removal, though the node is still there */
    unsigned kind = kinds[op->type] | (op->type == OP_SET && !op->data ? REFUSE_DELETE : 0);
    for (size_t i = 0; i < G_N_ELEMENTS(refusals); i++) {
        bool meant = refusals[i].top ? path_is_under(op->path, refusals[i].top)
                                     : path_matches(op->path, refusals[i].pattern);
        if (meant && (refusals[i].what & kind))
            return refusals[i].instead;
    }
    return NULL;
}

/* Brokers keep passwords encrypted, and ignore one that is not; the KRaft controller dies at it while it migrates. What
 * was there before may stay. */
static bool sets_plain_password(struct mirror *m, const struct op *op)
{
    struct bytes *old = NULL;
    g_autoptr(GHashTable) before = NULL, after = NULL;
    bool found = false;
    if (!op->data || !path_child_of(op->path, "/config/brokers") || !config_entity_decode(op->data, &after, NULL))
        return false;
    if (mirror_get(m, op->path, &old, NULL) == ZOK && old)
        config_entity_decode(old, &before, NULL);
    bytes_unref(old);
    GHashTableIter it;
    gpointer key, value;
    g_hash_table_iter_init(&it, after);
    while (!found && g_hash_table_iter_next(&it, &key, &value)) {
        const struct config_def *def = config_def_broker(key);
        found = def && def->type == TYPE_PASSWORD && !dynamic_broker_password_encoded(value) &&
                g_strcmp0(before ? g_hash_table_lookup(before, key) : NULL, value) != 0;
    }
    return found;
}

/* ---- what is added ---- */

static bool is_made_by(const struct txn *txn, size_t n, const char *path)
{
    for (size_t i = 0; i < n; i++)
        if (txn->ops[i].type == OP_CREATE && strcmp(txn->ops[i].path, path) == 0)
            return true;
    return false;
}

/* Whatever is changed or removed has to be what the plan was made from. */
static void bind_versions(struct mirror *m, struct plan *plan)
{
    struct txn *txn = plan->txn;
    for (size_t i = 0; i < txn->n_ops; i++) {
        struct op *op = &txn->ops[i];
        struct zstat stat;
        if ((op->type != OP_SET && op->type != OP_DELETE) || op->version != -1 || is_made_by(txn, i, op->path) ||
                mirror_get(m, op->path, NULL, &stat) != ZOK)
            continue;
        op->version = stat.version;
        plan->plan_again = true;
    }
}

/* Do topics have ids there? Since Kafka 2.8. */
static bool uses_topic_ids(struct mirror *m)
{
    g_autoptr(GPtrArray) topics = mirror_children(m, "/brokers/topics");
    bool uses = true;
    for (guint i = 0; topics && i < topics->len; i++) {
        struct topic_assignment *a = topic_assignment_read(m, topics->pdata[i], NULL);
        uses = a && a->topic_id[0];
        topic_assignment_free(a);
        if (uses)
            break;
    }
    return uses;
}

/* A topic begins with a value, also after `mkdir`: Kafka's next controller fails at a node without data. And with its
 * id: the controller would give it one, and write all of the node that it has read a moment before, without the
 * partitions that were added in between. */
static void complete_topics(struct mirror *m, struct txn *txn, uint32_t (*random)(void *ctx), void *ctx)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        struct op *op = &txn->ops[i];
        struct topic_assignment *a = NULL;
        bool empty = !op->data || op->data->len == 0;
        if ((op->type != OP_CREATE && op->type != OP_SET) || !path_child_of(op->path, "/brokers/topics"))
            continue;
        if (empty) {
            a = topic_assignment_new();
            a->version = 1; /* which every release reads */
        } else {
            topic_assignment_decode(op->data, &a, NULL);
        }
        bool lacks_id = a && !a->topic_id[0] && uses_topic_ids(m);
        if (lacks_id)
            uuid_generate(random, ctx, a->topic_id);
        if (empty || lacks_id) {
            bytes_unref(op->data);
            op->data = topic_assignment_encode(a);
        }
        topic_assignment_free(a);
    }
}

/* ---- the record ---- */

/* The file in the mount that holds a node's data. */
static char *file_of(struct mirror *m, const char *path)
{
    mirror_rdlock(m);
    const struct znode *n = mirror_find(m, path);
    bool directory = n && znode_is_directory(n);
    mirror_unlock(m);
    g_autofree char *file = g_strconcat(path + 1, directory ? "/.data" : "", NULL);
    return g_shell_quote(file);
}

/* The command that writes this value again, or why there is none. */
static void append_restoring(GString *out, struct mirror *m, const char *path, const struct bytes *old)
{
    g_autofree char *file = file_of(m, path);
    if (path_is_under(path, "/brokers/topics")) {
        g_string_append(out, "nothing, partitions stay");
    } else if (kafka_sensitive(NULL, path) || old == &bytes_denied) {
        g_string_append_printf(out, "write the former value, which is secret, to %s", file);
    } else if (!old) {
        g_string_append_printf(out, "rm %s", file);
    } else if (old->len > MAX_SHOWN || memchr(old->data, '\0', old->len)) {
        g_string_append_printf(out, "write the former value, %u bytes, to %s", old->len, file);
    } else {
        g_autofree char *value = g_shell_quote(old->data);
        g_string_append_printf(out, "echo %s > %s", value, file);
    }
}

static void append_undoing(GString *out, struct mirror *m, const struct op *op, const struct bytes *old)
{
    const char *topic = path_child_of(op->path, "/brokers/topics");
    g_autofree char *file = g_shell_quote(op->path + 1);
    if (op->type == OP_DELETE && !old)
        g_string_append_printf(out, "mkdir %s", file);
    else if (op->type != OP_CREATE)
        append_restoring(out, m, op->path, old);
    else if (path_child_of(op->path, "/admin/delete_topics"))
        g_string_append(out, "nothing, once it has begun");
    else if (topic)
        g_string_append_printf(out, "mkdir admin/delete_topics/%s", topic);
    else if (path_is_under(op->path, "/brokers/topics"))
        g_string_append(out, "nothing, partitions stay");
    else
        g_string_append_printf(out, "%s %s", op->data ? "rm" : "rmdir", file);
}

/* What was asked for; the notifications that follow it say nothing new. */
static char *make_record(struct mirror *m, const struct txn *txn, size_t n_ops, uid_t user)
{
    static const char *const verbs[] = {[OP_CREATE] = "created", [OP_SET] = "changed", [OP_DELETE] = "removed"};
    g_autoptr(GString) undo = g_string_new(NULL);
    GString *out = g_string_new(NULL);
    g_string_append_printf(out, "user %u", (unsigned)user);
    for (size_t i = 0; i < n_ops; i++) {
        const struct op *op = &txn->ops[i];
        struct bytes *old = NULL;
        if (op->type == OP_CHECK)
            continue;
        mirror_get(m, op->path, &old, NULL);
        g_string_append_printf(out, "%s %s %s", undo->len > 0 ? "," : "", verbs[op->type], op->path);
        g_autoptr(GString) way = g_string_new(NULL);
        append_undoing(way, m, op, old);
        if (!strstr(undo->str, way->str))
            g_string_append_printf(undo, "%s%s", undo->len > 0 ? "; " : "", way->str);
        bytes_unref(old);
    }
    g_string_append_printf(out, "; what undoes it: %s", undo->str);
    return g_string_free(out, FALSE);
}

/* ---- the whole ---- */

static void refuse(struct plan *plan, int err, const char *why)
{
    plan_clear(plan);
    plan_refuse(plan, err, "%s", why);
}

void running_plan(
        struct mirror *m, uint32_t (*random)(void *ctx), void *ctx, const struct request *r, struct plan *plan)
{
    if (plan->type == PLAN_COMMAND) {
        refuse(plan, EPERM, "the brokers and the controller of a running cluster are not ours to start, end or urge");
        return;
    }
    if (plan->type != PLAN_TXN)
        return;
    if (running_is_migrating(m)) {
        refuse(plan, EROFS, "the cluster is migrating to KRaft: nobody acts on this tree any more");
        return;
    }
    for (size_t i = 0; i < plan->txn->n_ops && !r->raw; i++) {
        const struct op *op = &plan->txn->ops[i];
        const char *why = sets_plain_password(m, op) ? "brokers keep passwords encrypted: kafka-configs.sh sets them"
                                                     : why_refused(op);
        if (why) {
            refuse(plan, EPERM, why);
            return;
        }
    }
    size_t n_ops = plan->txn->n_ops;
    bind_versions(m, plan);
    if (!r->raw) {
        complete_topics(m, plan->txn, random, ctx);
        notifications_add(plan->txn);
    }
    plan->record = make_record(m, plan->txn, n_ops, r->user);
}

/* ---- requests to the controller ---- */

bool running_is_request(const char *path)
{
    return path_child_of(path, "/admin/delete_topics") || strcmp(path, "/admin/reassign_partitions") == 0 ||
           strcmp(path, "/admin/preferred_replica_election") == 0;
}

static bool is_registered(struct mirror *m, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", broker);
    return mirror_exists(m, path);
}

static bool all_registered(struct mirror *m, const struct broker_ids *ids)
{
    for (uint32_t i = 0; i < ids->n; i++)
        if (!is_registered(m, ids->id[i]))
            return false;
    return true;
}

/* A deletion needs every replica's broker, and waits while partitions move. */
static bool deletion_can_go_on(struct mirror *m, const char *topic)
{
    struct topic_assignment *a = topic_assignment_read(m, topic, NULL);
    bool goes_on = true;
    for (guint i = 0; a && i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        goes_on &= all_registered(m, p->replicas) && p->adding->n == 0 && p->removing->n == 0;
    }
    topic_assignment_free(a);
    return goes_on;
}

/* It needs every broker that is to get a replica. */
static bool reassignment_can_go_on(struct mirror *m, const char *path)
{
    g_autoptr(GArray) entries = NULL;
    struct bytes *data = NULL;
    bool goes_on = true;
    mirror_get(m, path, &data, NULL);
    if (reassignment_decode(data, &entries, NULL, NULL))
        for (guint i = 0; i < entries->len; i++)
            goes_on &= all_registered(m, g_array_index(entries, struct reassignment_entry, i).replicas);
    bytes_unref(data);
    return goes_on;
}

bool running_can_go_on(struct mirror *m, const char *path)
{
    const char *topic = path_child_of(path, "/admin/delete_topics");
    if (!mirror_exists(m, "/controller"))
        return false;
    if (topic)
        return deletion_can_go_on(m, topic);
    return strcmp(path, "/admin/reassign_partitions") != 0 || reassignment_can_go_on(m, path);
}
