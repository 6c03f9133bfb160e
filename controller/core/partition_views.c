/* Tells `.state` the state of each partition, and whether an unreadable node may hide some. */
#include "controller/core/nodes.h"
#include "controller/core/state_answers.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

/* ---- unreadable nodes: a list without them would look healthy ---- */

static bool exists(struct controller *c, const char *path)
{
    return c->env.get(c->env.ctx, path, NULL, NULL) == ZOK;
}

/* Of the node or, if it is missing, of the directory that would hold it. */
static int read_error(struct controller *c, const char *path)
{
    struct bytes *data = NULL;
    if (c->env.get(c->env.ctx, path, &data, NULL) != ZOK && path_depth(path) > 0) {
        g_autofree char *parent = path_parent(path);
        return read_error(c, parent);
    }
    int err = bytes_error(data);
    if (err == 0 && data && data->len == 0 && exists(c, DIALECT_ORIGIN)) {
        err = EACCES; /* a placeholder in a dump */
    }
    bytes_unref(data);
    return err;
}

static int topic_read_error(struct controller *c, const struct topic *t)
{
    g_autofree char *path = t->partitions->len == 0 ? topic_path(t->ref->name) : NULL;
    int err = path ? read_error(c, path) : 0;
    for (guint i = 0; err == 0 && i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        g_autofree char *state = p->has_leadership ? NULL : partition_state_path(p);
        err = state ? read_error(c, state) : 0;
        if (p->replicas->n == 0 && exists(c, DIALECT_ORIGIN)) {
            err = EOPNOTSUPP; /* the server does not list them */
        }
    }
    return err;
}

bool node_is_denied(struct controller *c, const char *path)
{
    struct bytes *data = NULL;
    if (c->env.get(c->env.ctx, path, &data, NULL) != ZOK && path_depth(path) > 0) {
        g_autofree char *parent = path_parent(path);
        return node_is_denied(c, parent);
    }
    bool denied = data == &bytes_denied;
    bytes_unref(data);
    return denied;
}

bool brokers_are_denied(struct controller *c)
{
    bool denied = node_is_denied(c, "/brokers/ids");
    g_autoptr(GPtrArray) ids = c->env.children(c->env.ctx, "/brokers/ids");
    for (guint i = 0; ids && !denied && i < ids->len; i++) {
        g_autofree char *path = path_join("/brokers/ids", ids->pdata[i]);
        denied = node_is_denied(c, path);
    }
    return denied;
}

int partitions_read_error(struct controller *c)
{
    int err = brokers_are_denied(c) ? EACCES : read_error(c, "/brokers/topics");
    GHashTableIter it;
    gpointer topic;
    g_hash_table_iter_init(&it, c->ctx.topics);
    while (err == 0 && g_hash_table_iter_next(&it, NULL, &topic)) {
        err = topic_read_error(c, topic);
    }
    return err;
}

/* Znodes and records have the moves in the assignments; Metadata responses do not. */
int moves_read_error(struct controller *c)
{
    return exists(c, DIALECT_ORIGIN) ? read_error(c, REASSIGN_PARTITIONS) : 0;
}

/* ---- moves before Kafka 2.4 ---- */

/* Since Kafka 2.4, the controller records a move in the topic's znode, and so raises its version to 2. */
static bool has_old_znode(struct controller *c, const char *topic)
{
    g_autofree char *path = topic_path(topic);
    g_autoptr(Bytes) data = NULL;
    g_autoptr(TopicAssignment) a = NULL;
    return c->env.get(c->env.ctx, path, &data, NULL) == ZOK && topic_assignment_decode(data, &a, NULL) &&
           a->version < 2;
}

GHashTable *find_unrecorded_moves(struct controller *c)
{
    GHashTable *moving = g_hash_table_new(NULL, NULL);
    g_autoptr(Bytes) plan = NULL;
    if (c->active || c->env.get(c->env.ctx, REASSIGN_PARTITIONS, &plan, NULL) != ZOK) {
        return moving;
    }
    g_autoptr(GArray) entries = reassignment_entries(plan);
    g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL), old = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        struct topic *t = context_topic(&c->ctx, e->topic);
        struct partition *p = t ? topic_partition(t, e->partition) : NULL;
        if (!p || p->reassigning) {
            continue;
        }
        if (g_hash_table_add(seen, t) && has_old_znode(c, e->topic)) {
            g_hash_table_add(old, t);
        }
        if (g_hash_table_contains(old, t)) {
            g_hash_table_add(moving, p);
        }
    }
    return moving;
}

/* ---- the partitions ---- */

/* When a live cluster has lost all brokers, no controller is left to shrink an ISR to its last member. */
struct broker_ids *partition_in_sync(const struct controller *c, const struct partition *p, bool live)
{
    if (!p->has_leadership) {
        return broker_ids_new(NULL, 0);
    }
    struct broker_ids *isr = p->leadership.isr;
    if (!live) {
        return broker_ids_ref(isr);
    }
    g_autofree int32_t *registered = g_new(int32_t, isr->n);
    size_t n = 0;
    for (uint32_t i = 0; i < isr->n; i++) {
        if (context_broker(&c->ctx, isr->id[i])) {
            registered[n++] = isr->id[i];
        }
    }
    return n > 0 ? broker_ids_new(registered, n) : broker_ids_new(isr->id, MIN(isr->n, 1));
}

static void visit_topic(
        const struct controller *c, const struct topic *t, const struct view_request *r, GHashTable *unrecorded)
{
    for (guint i = 0; t && i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        g_autoptr(BrokerIds) in_sync = partition_in_sync(c, p, r->kind.remote_brokers);
        bool has_leader = p->has_leadership && context_broker(&c->ctx, p->leadership.leader);
        const struct partition_view view = {.topic = t->ref->name,
                .partition = p->id,
                .leader = has_leader ? p->leadership.leader : -1,
                .replicas = p->replicas,
                .adding = p->adding,
                .in_sync = in_sync,
                .is_new = !p->has_leadership,
                .is_deleting = t->deletion != NULL,
                .is_moving = p->reassigning,
                .has_unrecorded_move = g_hash_table_contains(unrecorded, p)};
        r->visit(r->arg, &view);
    }
}

int partitions_visit(struct controller *c, const struct view_request *r)
{
    g_autoptr(GHashTable) unrecorded = find_unrecorded_moves(c);
    g_autoptr(GPtrArray) all = r->topic ? NULL : context_topics(&c->ctx);
    const struct topic *one = r->topic ? context_topic(&c->ctx, r->topic) : NULL;
    for (guint i = 0; all && i < all->len; i++) {
        visit_topic(c, all->pdata[i], r, unrecorded);
    }
    visit_topic(c, one, r, unrecorded);
    int err = one && !brokers_are_denied(c) ? topic_read_error(c, one) : partitions_read_error(c);
    return err == 0 && r->needs_moves ? moves_read_error(c) : err;
}
