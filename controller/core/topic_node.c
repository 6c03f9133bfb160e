/* The node of a topic, /brokers/topics/T: how it comes into memory, and is written under the fence. */
#include "controller/core/lists.h"
#include "controller/core/nodes.h"
#include "controller/kafka/dialect.h"
#include "fs/tree/mirror.h"
#include "fs/tree/path.h"

/* Not an observer, which writes nothing. */
static bool wants_topic_id(const struct controller *c)
{
    return c->active && broker_config_ibp_at_least(c->config, 2, 8, 0);
}

/* Decodes; NULL if there is nothing usable in it. Null and empty data are a topic that is being made or removed, and
 * nothing to complain about. */
static struct topic_assignment *decode(struct controller *c, const char *path, const struct bytes *data)
{
    struct topic_assignment *a = NULL;
    g_autofree char *why = NULL;
    const char *bad_name = topic_name_why_bad(path_name(path));
    if (bad_name) {
        complain(c, EINVAL, path, "%s", bad_name);
    } else if (data && data->len && !topic_assignment_decode(data, &a, &why)) {
        complain(c, EINVAL, path, "treated as a topic without partitions: %s", why);
    }
    return a;
}

int topic_node_read(struct controller *c, const char *name, struct topic_assignment **ret, struct zstat *ret_stat)
{
    g_autofree char *path = topic_path(name);
    struct bytes *data = NULL;
    int rc = c->env.get(c->env.ctx, path, &data, ret_stat);
    *ret = rc ? NULL : decode(c, path, data);
    bytes_unref(data);
    return rc;
}

bool topic_is_there(struct controller *c, const struct topic *t)
{
    g_autofree char *path = topic_path(t->ref->name);
    struct zstat stat;
    return c->env.get(c->env.ctx, path, NULL, &stat) == ZOK && stat.czxid == t->czxid;
}

void require_topic(struct txn *txn, const struct topic *t)
{
    g_autofree char *path = topic_path(t->ref->name);
    size_t check = txn_check(txn, path, -1);
    txn->ops[check].czxid = t->czxid;
}

void give_topic_id(struct controller *c, struct topic *t)
{
    if (!wants_topic_id(c) || t->ref->id[0]) {
        return;
    }
    char id[23];
    uuid_generate(c->env.random, c->env.ctx, id);
    topic_set_id(&c->ctx, t, id);
    t->unsaved = TOPIC_LACKS_ID;
}

/* What no broker can hold: nothing at all, one replica twice, an id that is none. */
static bool is_possible(const struct broker_ids *replicas)
{
    for (uint32_t i = 0; i < replicas->n; i++) {
        for (uint32_t k = 0; k < i; k++) {
            if (replicas->id[k] == replicas->id[i]) {
                return false;
            }
        }
        if (replicas->id[i] < 0) {
            return false;
        }
    }
    return replicas->n > 0;
}

struct partition *topic_load_partition(struct controller *c, struct topic *t, const struct partition_assignment *a)
{
    struct broker_ids *none = c->ctx.none;
    if (!is_possible(a->replicas)) {
        g_autofree char *path = topic_path(t->ref->name);
        g_autofree char *ids = broker_ids_text(a->replicas);
        complain(c, EINVAL, path, "partition %d was ignored: invalid replica list [%s]", a->partition, ids);
        return NULL;
    }
    /* A topic that is being deleted ends its reassignment: all its replicas go (LinkedIn PR 596). */
    bool moving = !t->deletion;
    struct partition *p = topic_partition_add(&c->ctx, t, a->partition, broker_ids_ref(a->replicas),
            broker_ids_ref(moving ? a->adding : none), broker_ids_ref(moving ? a->removing : none));
    partition_set_reassigning(p, partition_is_being_reassigned(p));
    if (!moving && a->adding->n + a->removing->n > 0 && partition_state_is_missing(c, p)) {
        g_autofree char *path = partition_state_path(p);
        complain(c, 0, path,
                "this state is missing, and its partition is being moved and deleted. In Kafka, every new controller "
                "would fail here, so the cluster would have none");
    }
    return p;
}

struct topic *topic_load(struct controller *c, const char *name)
{
    struct zstat stat;
    struct topic_assignment *a;
    if (topic_node_read(c, name, &a, &stat) != ZOK) {
        return NULL;
    }
    bool taken = a && a->topic_id[0] && g_hash_table_contains(c->ctx.topic_ids, a->topic_id);
    struct topic *t = context_topic_add(&c->ctx, name, a && !taken ? a->topic_id : "", stat.czxid);
    if (a) {
        topic_partitions_reserve(t, a->partitions->len);
        for (guint i = 0; i < a->partitions->len; i++) {
            topic_load_partition(c, t, &g_array_index(a->partitions, struct partition_assignment, i));
        }
        give_topic_id(c, t);
        topic_assignment_free(a);
    }
    return t;
}

/* A copied state (namespace/copied.c): the partition is new. Trees that do not come from ZooKeeper have no controller
 * epochs, and there an empty ISR means that the partition is offline. */
static bool never_led(const struct controller *c, const struct leader_and_isr *l)
{
    if (!state_is_copied(l)) {
        return false;
    }
    return c->active || (c->env.get(c->env.ctx, DIALECT_KRAFT, NULL, NULL) != ZOK &&
                                c->env.get(c->env.ctx, DIALECT_ORIGIN, NULL, NULL) != ZOK);
}

void topic_load_leadership(struct controller *c, struct topic *t)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", t->ref->name, "/partitions", NULL);
    g_autoptr(GArray) states = c->env.below(c->env.ctx, path, "state");
    for (guint i = 0; i < states->len; i++) {
        const struct node_below *state = &g_array_index(states, struct node_below, i);
        int32_t id;
        struct partition *p = path_number(state->child, &id) ? topic_partition(t, id) : NULL;
        struct leader_and_isr l;
        if (!p || decode_partition_state(c, p, state->data, state->version, &l) != ZOK) {
            continue;
        }
        if (is_of_later_controller(c, &l)) {
            give_way(c, p, &l);
        }
        if (never_led(c, &l)) {
            leader_and_isr_clear(&l);
        } else {
            partition_set_leadership(&c->ctx, p, &l);
        }
    }
}

struct topic_assignment *topic_encode(const struct topic *t)
{
    struct topic_assignment *out = topic_assignment_new();
    g_strlcpy(out->topic_id, t->ref->id, sizeof(out->topic_id));
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        topic_assignment_add(
                out, p->id, broker_ids_ref(p->replicas), broker_ids_ref(p->adding), broker_ids_ref(p->removing));
    }
    return out;
}

/* Partitions that only the node has: somebody has just added them, and the event for it is on its way. */
static void keep_additions(const struct topic *t, const struct topic_assignment *node, struct topic_assignment *out)
{
    for (guint i = 0; node && i < node->partitions->len; i++) {
        const struct partition_assignment *a = &g_array_index(node->partitions, struct partition_assignment, i);
        if (!topic_partition(t, a->partition)) {
            topic_assignment_add(out, a->partition, broker_ids_ref(a->replicas), NULL, NULL);
        }
    }
}

bool topic_put(struct controller *c, struct txn *txn, void *topic)
{
    const struct topic *t = topic;
    struct zstat stat;
    struct topic_assignment *node;
    if (topic_node_read(c, t->ref->name, &node, &stat) != ZOK || stat.czxid != t->czxid) {
        topic_assignment_free(node); /* gone, or made again as another topic: TopicChange follows */
        return false;
    }
    struct topic_assignment *out = node;
    if (!node || t->unsaved == TOPIC_REASSIGNED) {
        out = topic_encode(t);
        keep_additions(t, node, out);
        out->unknown = node ? g_steal_pointer(&node->unknown) : NULL;
    }
    g_strlcpy(out->topic_id, t->ref->id, sizeof(out->topic_id));
    g_autofree char *path = topic_path(t->ref->name);
    size_t set = txn_set(txn, path, topic_assignment_encode(out), stat.version);
    txn->ops[set].czxid = t->czxid;
    if (out != node) {
        topic_assignment_free(out);
    }
    topic_assignment_free(node);
    return true;
}

static void topic_save(struct controller *c, struct topic *t)
{
    int rc = fenced_update(c, topic_put, t);
    g_autofree char *path = topic_path(t->ref->name);
    t->unsaved = rc == ZOK ? TOPIC_SAVED : t->unsaved;
    fenced_report(c, rc, path, "the topic could not be written");
}

void topics_save(struct controller *c, GPtrArray *topics)
{
    g_autoptr(GPtrArray) txns = txn_array_new();
    g_autoptr(GPtrArray) of = g_ptr_array_new();
    for (guint i = 0; i < topics->len; i++) {
        struct topic *t = topics->pdata[i];
        if (!t->unsaved) {
            continue;
        }
        struct txn *txn = fenced_txn(c);
        if (topic_put(c, txn, t)) {
            g_ptr_array_add(txns, txn);
            g_ptr_array_add(of, t);
        } else {
            txn_free(txn);
        }
    }
    fenced_run(c, txns);
    for (guint i = 0; i < txns->len; i++) {
        struct topic *t = of->pdata[i];
        if (((struct txn *)txns->pdata[i])->rc == ZOK) {
            t->unsaved = TOPIC_SAVED;
        } else {
            topic_save(c, t); /* somebody wrote at the same time, or it says what is wrong */
        }
    }
}

void topics_save_all(struct controller *c)
{
    g_autoptr(GPtrArray) topics = context_topics(&c->ctx);
    topics_save(c, topics);
}
