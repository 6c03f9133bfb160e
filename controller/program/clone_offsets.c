/*
 * The tree decides which partitions and replicas the clone has. The brokers are asked after the tree was read. What
 * only the brokers have is left out of the clone, and a partition that only the tree has is an error.
 */
#include "controller/program/clone_offsets.h"

#include <errno.h>
#include <string.h>
#include "controller/remote/client/client.h"
#include "controller/program/clone_groups.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/live.h"
#include "controller/program/source/adopted.h"
#include "fs/base/explain.h"

#define ERRORS_BYTES 4096
#define WITHOUT "a clone without --with-offsets is possible"
#define CHANGED "topic %s was deleted or replaced while the cluster was read, or is not ready yet; try again"

struct copy {
    struct query *query;
    struct inventory inventory;
    struct contents *contents;
};

/* ---- asking ---- */

static bool has_all_leaders(const struct topic_info *t)
{
    if (!t || t->unknown.err != 0)
        return false;
    WIRE_FOREACH (p, t->partitions)
        if (p->leader < 0)
            return false;
    return true;
}

/* Returns whether the topic is marked for deletion, and the brokers no longer list it with all its leaders. No broker
 * can report the offsets of such a topic, so the callers skip it instead of failing the clone. */
static bool is_being_deleted(const struct copy *c, const char *topic, const struct topic_info *t)
{
    return !has_all_leaders(t) && lookup_topic_is_marked(c->query->tree, topic);
}

static void drop_deleting_topics(struct copy *c)
{
    struct inventory *v = &c->inventory;
    int32_t kept = 0;
    WIRE_FOREACH (t, v->topics)
        if (!is_being_deleted(c, t->name, t))
            v->topics.items[kept++] = *t;
    v->topics.n = kept;
}

/* Returns the inventory without the topics that the tree lacks, which are not needed and may have no leaders yet. The
 * result shares its partitions with the whole inventory. */
static struct inventory topics_of_tree(struct copy *c)
{
    struct inventory v = c->inventory;
    memset(&v.topics, 0, sizeof v.topics);
    WIRE_FOREACH (t, c->inventory.topics)
        if (lookup_topic_exists(c->query->tree, t->name))
            *wire_add(c->query->memory, v.topics) = *t;
    return v;
}

static bool has_all_ends(const struct inventory *v)
{
    WIRE_FOREACH (t, v->topics)
        if (topic_messages(t) == UNKNOWN)
            return false;
    return true;
}

static void read_offsets(struct copy *c)
{
    struct query *q = c->query;
    struct inventory v = topics_of_tree(c);
    live_offsets(q, &v, OFFSET_START | OFFSET_END | OFFSET_LAST_WRITE);
    if (q->failure.err == EOPNOTSUPP && has_all_ends(&v)) {
        query_take_failure(q);
        FOREACH_PARTITION (t, p, &v)
            if (p->end > p->start && p->last_write_ms < 0)
                contents_leave_out(c->contents, "the times of last writes, which Kafka tells since version 3.0",
                        query_format(q, "%s-%d", t->name, p->id));
    }
    if (q->failure.err == 0)
        live_find_stalled(q, &v);
}

static bool is_down(const struct copy *c, const struct broker_info *b)
{
    return !b->responds && !lookup_is_registered(c->query->tree, b->id);
}

static bool is_still_being_added(const struct replica_info *r)
{
    return r->adding && !r->in_sync;
}

/* Fails the query if a broker's logs are unknown. Dead brokers are checked first, as they cause other failures too. */
static void check_brokers(struct copy *c)
{
    struct query *q = c->query;
    const struct inventory *v = &c->inventory;
    FOREACH_PARTITION (t, p, v) {
        WIRE_FOREACH (r, p->replicas) {
            const struct broker_info *b = inventory_broker(v, r->broker);
            if (b && is_down(c, b) && !is_still_being_added(r))
                query_fail(q, ETIMEDOUT, "broker %d is down, so the size of its replica of %s-%d is unknown", b->id,
                        t->name, p->id);
        }
    }
    WIRE_FOREACH (b, v->brokers) {
        if (!is_down(c, b))
            query_fail_with(q, b->no_logs);
        WIRE_FOREACH (d, b->disks)
            if (d->offline)
                query_fail(q, EIO, "broker %d has an offline log dir: %s", b->id, d->path);
    }
}

static void read_partitions(struct copy *c)
{
    struct query *q = c->query;
    struct inventory *v = &c->inventory;
    if (!live_topics(q, v, NULL))
        return;
    read_moves_from_tree(q, v);
    live_logs(q, v);
    drop_deleting_topics(c);
    check_brokers(c);
    live_check_complete(q, v);
    if (q->failure.err == 0)
        read_offsets(c);
}

/* Writes the topic's id to `ret` as text, or "" if the response has no id, as before Kafka 2.8. */
static void format_topic_id(const struct MetadataResponseTopic *t, char ret[23])
{
    *ret = '\0';
    if (memcmp(&t->TopicId, &(struct wire_uuid){0}, sizeof t->TopicId) != 0)
        uuid_to_text(t->TopicId.bytes, ret);
}

/* Fails the query if a topic's id is no longer the one in the tree. This runs after all other requests about topics, so
 * an equal id proves that all responses were about the same topic. */
static void check_same_topics(struct copy *c)
{
    struct query *q = c->query;
    struct inventory now;
    if (!live_topics(q, &now, NULL))
        return;
    WIRE_FOREACH (told, q->metadata->Topics) {
        char id[23];
        format_topic_id(told, id);
        if (!*id || !inventory_topic(&c->inventory, told->Name))
            continue;
        g_autoptr(TopicAssignment) a = topic_assignment_read(q->tree, told->Name, NULL);
        if (a && *a->topic_id && strcmp(a->topic_id, id) != 0)
            query_fail(q, EBUSY, CHANGED, told->Name);
    }
}

/* ---- copying ---- */

/* Returns the known replica sizes. A replica that a move has removed since the tree was read gets the leader's size. */
static GArray *known_replica_sizes(struct copy *c, const struct topic_info *t, const struct partition_info *p,
        const struct partition_assignment *assigned)
{
    GArray *sizes = g_array_new(FALSE, FALSE, sizeof(struct staged_size));
    for (uint32_t k = 0; k < assigned->replicas->n; k++) {
        int32_t broker = assigned->replicas->id[k];
        const struct replica_info *r = partition_replica(p, broker);
        if (!r)
            r = partition_replica(p, p->leader);
        if (r && !is_still_being_added(r) && replica_bytes(c->query, &c->inventory, t, p, r) != UNKNOWN)
            g_array_append_vals(sizes, &(struct staged_size){broker, r->bytes}, 1);
    }
    if (sizes->len == 0)
        query_fail(c->query, EBUSY, "no replica of %s-%d has a known size; try again", t->name, p->id);
    return sizes;
}

/* Records each replica's log dir, and adds its size to that disk's `bytes`, which then counts only the clone's logs. */
static void place_replicas(struct copy *c, const struct topic_info *t, const struct partition_info *p,
        const struct partition_assignment *assigned)
{
    WIRE_FOREACH (r, p->replicas) {
        if (r->bytes == UNKNOWN || !broker_ids_contain(assigned->replicas, r->broker))
            continue;
        const struct broker_info *b = inventory_broker(&c->inventory, r->broker);
        struct disk_info *d = &b->disks.items[r->dir];
        d->bytes = add_saturating(d->bytes, r->bytes);
        if (b->disks.n > 1)
            contents_place_replica(c->contents, b->id, r->dir, t->name, p->id);
    }
}

static void copy_partition(struct copy *c, const struct topic_info *t, const struct partition_assignment *assigned)
{
    struct query *q = c->query;
    const struct partition_info *p = topic_partition_info(t, assigned->partition);
    if (p->end < p->start)
        query_fail(q, EBUSY, "%s-%d was truncated while it was read; try again", t->name, p->id);
    g_autoptr(GArray) sizes = known_replica_sizes(c, t, p, assigned);
    if (q->failure.err != 0)
        return;
    if (p->stalled)
        contents_leave_out(c->contents, "messages beyond the end offset, where too few replicas keep up",
                query_format(q, "%s-%d", t->name, p->id));
    const struct staged_offsets offsets = {p->start, p->end, p->last_write_ms, .is_cloned = true};
    contents_add_partition(c->contents, t->name, p->id, &offsets, sizes);
    place_replicas(c, t, p, assigned);
}

/* Fails for a partition that the brokers do not list. Either it has never had a leader, or its topic has changed. */
static void fail_for_missing(struct query *q, const char *topic, int32_t partition)
{
    struct leader_and_isr state;
    if (!lookup_partition_state(q->tree, topic, partition, &state)) {
        query_fail(q, EBUSY, "%s-%d has no leader, so its end offset is unknown", topic, partition);
        return;
    }
    leader_and_isr_clear(&state);
    query_fail(q, EBUSY, CHANGED, topic);
}

static void copy_topic(struct copy *c, const char *topic)
{
    struct query *q = c->query;
    const struct topic_info *t = inventory_topic(&c->inventory, topic);
    if (is_being_deleted(c, topic, t)) {
        contents_leave_out(c->contents, "the offsets and sizes of topics that are being deleted", topic);
        return;
    }
    g_autoptr(TopicAssignment) a = topic_assignment_read(q->tree, topic, NULL);
    if (t && !a)
        query_fail(q, EIO, "topic %s has no valid assignment", topic);
    for (guint k = 0; a && k < a->partitions->len && q->failure.err == 0; k++) {
        const struct partition_assignment *assigned = &g_array_index(a->partitions, struct partition_assignment, k);
        if (topic_partition_info(t, assigned->partition))
            copy_partition(c, t, assigned);
        else
            fail_for_missing(q, topic, assigned->partition);
    }
}

/* Copies each log dir's capacity, and how much of it is used by anything other than the clone's logs. */
static void copy_disks(struct copy *c, const struct broker_info *b)
{
    const char *broker = query_format(c->query, "broker %d", b->id);
    bool has_capacities = true;
    WIRE_FOREACH (d, b->disks) {
        if (d->total < 0 || d->free < 0) {
            has_capacities = false;
            contents_add_log_dir(c->contents, b->id, NULL);
            continue;
        }
        int64_t used = MAX(d->total - d->free, 0);
        contents_add_log_dir(c->contents, b->id, &(struct staged_disk){d->total, used - d->bytes});
    }
    if (is_down(c, b))
        contents_leave_out(c->contents, "the disk capacities of dead brokers", broker);
    if (!has_capacities)
        contents_leave_out(c->contents, "disk capacities, which Kafka tells since version 3.3", broker);
}

static void copy_partitions(struct copy *c)
{
    struct query *q = c->query;
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    WIRE_FOREACH (b, c->inventory.brokers)
        WIRE_FOREACH (d, b->disks)
            d->bytes = 0;
    for (guint k = 0; topics && k < topics->len && q->failure.err == 0; k++)
        copy_topic(c, topics->pdata[k]);
    WIRE_FOREACH (b, c->inventory.brokers)
        copy_disks(c, b);
    WIRE_FOREACH (t, c->inventory.topics)
        if (!lookup_topic_exists(q->tree, t->name))
            contents_leave_out(c->contents, "topics that were created while the cluster was read", t->name);
}

/* Reads all values into `ret`. Groups are read first, so that no committed offset is beyond its partition's end. */
static void copy_all(struct query *q, struct contents *ret)
{
    struct copy c = {.query = q, .contents = ret};
    group_list groups;
    read_all_groups(q, &groups);
    struct failure of_groups = query_take_failure(q);
    read_partitions(&c);
    query_fail_with(q, of_groups);
    if (q->failure.err == 0)
        copy_partitions(&c);
    if (q->failure.err == 0)
        check_same_topics(&c);
    if (q->failure.err == 0)
        clone_copy_groups(q, &groups, &c.inventory, ret);
}

static int read_contents(struct readers *readers, struct contents **ret, char **ret_why)
{
    AUTO_QUERY q;
    struct contents *contents = contents_new();
    query_init(&q, readers, "/");
    copy_all(&q, contents);
    if (q.failure.err == 0) {
        *ret = contents;
        return 0;
    }
    contents_free(contents);
    return explain(-q.failure.err, ret_why, "%s (" WITHOUT ")", q.failure.why);
}

/* ---- sources without brokers to ask ---- */

static bool has_staged_values(struct mirror *tree)
{
    g_autoptr(GArray) topics = mirror_below(tree, "/brokers/topics", STAGED_NAME);
    return topics->len > 0 || mirror_exists(tree, STAGED_DISKS);
}

/* Returns an error unless the tree itself stores the offsets and groups (kafka/staged.h), which every clone then keeps.
 * Without them, a topic would look empty although it may have messages. */
static int check_tree_has_offsets(const struct source *s, struct mirror *tree, char **ret_why)
{
    if (!s->cluster_dir && !has_staged_values(tree))
        return explain(-EINVAL, ret_why,
                "%s has no offsets: --with-offsets needs a live cluster, a cluster directory, or a dump with staged "
                "values (" WITHOUT ")",
                s->name);
    g_autofree char *metadata = g_build_filename(s->name, "metadata", NULL);
    if (adopted_is_noted(metadata))
        return explain(-ENODATA, ret_why,
                "%s was mounted with -o adopt, and hosted brokers do not read adopted messages (" WITHOUT ")", s->name);
    return 0;
}

int clone_read_offsets(const struct source *s, struct mirror *tree, struct contents **ret, char **ret_why)
{
    struct client *client = NULL;
    int rc = source_client_new(s, &client, ret_why);
    if (rc < 0)
        return rc;
    if (!client)
        return check_tree_has_offsets(s, tree, ret_why);
    struct journal *errors = journal_new(ERRORS_BYTES);
    struct readers *readers = readers_new(&(struct readers_config){
            .tree = tree,
            .source = {.kind = s->kind},
            .client = client,
            .errors = errors,
    });
    rc = read_contents(readers, ret, ret_why);
    readers_free(readers);
    client_free(client);
    journal_free(errors);
    return rc;
}
