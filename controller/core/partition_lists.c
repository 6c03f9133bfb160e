/* `.state/partitions`: what `kafka-topics.sh --describe` lists with the options of these names (TopicCommand's
 * PartitionDescription), and `kafka-reassign-partitions.sh --list`. As there, a topic that is being deleted is left
 * out, but for its reassignments; a partition that never had a leader, which the tools do not see, is one without. */
#include "controller/config/topic_config.h"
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

static int min_isr_read_error(struct controller *c, const char *topic, bool inherited)
{
    g_autofree char *path = path_join("/config/topics", topic);
    g_autofree char *broker = g_strdup_printf("/config/brokers/%d", c->broker_id);
    int err = read_error(c, path);
    if (err != 0 || !inherited) {
        return err;
    }
    if (!c->active && !exists(c, path) && exists(c, DIALECT_ORIGIN)) {
        return EOPNOTSUPP; /* a dump has left it out */
    }
    err = read_error(c, "/config/brokers/<default>");
    return err != 0 ? err : read_error(c, broker);
}

/* ---- min.insync.replicas ---- */

/* An entity's values; NULL: none, or none that can be read. */
static GHashTable *read_config(struct controller *c, const char *kind, const char *name)
{
    g_autofree char *path = g_strconcat("/config/", kind, "/", name, NULL);
    struct bytes *data = NULL;
    GHashTable *config = NULL;
    if (c->env.get(c->env.ctx, path, &data, NULL) == ZOK && data) {
        config_entity_decode(data, &config, NULL);
    }
    bytes_unref(data);
    return config;
}

static void set_level(struct dynamic_broker *b, enum broker_level level, GHashTable *config)
{
    if (config) {
        g_ptr_array_unref(dynamic_broker_set(b, level, config, false));
        g_hash_table_unref(config);
    }
}

/* What topics without a value of their own have: by the broker that is the controller, as far as it is known. */
static struct dynamic_broker *read_broker(struct controller *c, const struct broker_config *config)
{
    struct dynamic_broker *b = dynamic_broker_new(&c->env.dialect, config);
    g_autofree char *id = g_strdup_printf("%d", c->broker_id);
    set_level(b, LEVEL_DEFAULT, read_config(c, "brokers", "<default>"));
    set_level(b, LEVEL_BROKER, read_config(c, "brokers", id));
    return b;
}

static int min_isr(struct controller *c, const struct dynamic_broker *b, const char *topic, uint32_t *ret)
{
    g_autoptr(GHashTable) config = read_config(c, "topics", topic), overrides = NULL;
    if (config) {
        g_ptr_array_unref(topic_config_parse_lenient(&c->env.dialect, config, &overrides));
    }
    g_autofree char *value = topic_config_value(b, overrides, "min.insync.replicas");
    *ret = (uint32_t)g_ascii_strtoull(value, NULL, 10);
    return min_isr_read_error(c, topic, !overrides || !g_hash_table_contains(overrides, "min.insync.replicas"));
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

/* ---- the lists ---- */

/* When a live cluster has lost all brokers, no controller is left to shrink an ISR to its last member. */
uint32_t partition_count_in_sync(const struct controller *c, const struct partition *p, bool live)
{
    uint32_t n = 0;
    for (uint32_t i = 0; p->has_leadership && i < p->leadership.isr->n; i++) {
        n += !live || context_broker(&c->ctx, p->leadership.isr->id[i]);
    }
    return n == 0 && p->has_leadership ? MIN(p->leadership.isr->n, 1) : n;
}

static bool is_in(const struct controller *c, const struct partition *p, const struct view_request *r, uint32_t min)
{
    bool led = p->has_leadership && context_broker(&c->ctx, p->leadership.leader);
    uint32_t in_sync = partition_count_in_sync(c, p, r->live);
    switch (r->view) {
    case VIEW_AT_MIN_ISR:
        return in_sync == min;
    case VIEW_UNAVAILABLE:
        return !led;
    case VIEW_UNDER_MIN_ISR:
        return !led || in_sync < min;
    default:
        return in_sync < p->replicas->n - p->adding->n;
    }
}

static void add_partitions(
        struct controller *c, const struct topic *t, const struct view_request *r, uint32_t min, GPtrArray *found)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        struct partition *p = t->partitions->pdata[i];
        if (r->view == VIEW_REASSIGNING ? p->reassigning : !t->deletion && is_in(c, p, r, min)) {
            g_ptr_array_add(found, p);
        }
    }
}

int partition_list_append(struct controller *c, const struct view_request *r, GString *out)
{
    g_autoptr(GPtrArray) found = g_ptr_array_new();
    g_autoptr(GHashTable) no_file = g_hash_table_new(g_str_hash, g_str_equal);
    const struct broker_config unknown = {.values = r->properties ? r->properties : no_file};
    bool by_min = r->view == VIEW_AT_MIN_ISR || r->view == VIEW_UNDER_MIN_ISR;
    struct dynamic_broker *b = by_min ? read_broker(c, c->config ? c->config : &unknown) : NULL;
    g_autoptr(GPtrArray) topics = context_topics(&c->ctx);
    int err = partitions_read_error(c);
    if (err == 0 && r->view == VIEW_REASSIGNING) {
        err = moves_read_error(c);
    }
    for (guint i = 0; err == 0 && i < topics->len; i++) {
        const struct topic *t = topics->pdata[i];
        uint32_t min = 0;
        err = b && t->partitions->len > 0 ? min_isr(c, b, t->ref->name, &min) : 0;
        add_partitions(c, t, r, min, found);
    }
    dynamic_broker_free(b);
    if (err == 0 && r->view == VIEW_REASSIGNING) {
        g_autoptr(GHashTable) unrecorded = find_unrecorded_moves(c);
        GHashTableIter it;
        gpointer partition;
        g_hash_table_iter_init(&it, unrecorded);
        while (g_hash_table_iter_next(&it, &partition, NULL)) {
            g_ptr_array_add(found, partition);
        }
    }
    g_ptr_array_sort(found, partition_compare);
    for (guint i = 0; i < found->len; i++) {
        const struct partition *p = found->pdata[i];
        g_string_append_printf(out, "%s-%d\n", p->topic->ref->name, p->id);
    }
    return err;
}
