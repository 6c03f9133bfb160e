#include "controller/plans/replica_map.h"

#include <errno.h>
#include <string.h>
#include "controller/kafka/dialect.h"
#include "controller/plans/placement.h"
#include "controller/plans/usable_brokers.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

/* ---- reading the cluster ---- */

uint32_t map_index(const struct replica_map *map, int32_t id)
{
    return GPOINTER_TO_UINT(g_hash_table_lookup(map->index, GINT_TO_POINTER(id))) - 1;
}

static uint32_t add_broker(struct replica_map *map, int32_t id)
{
    uint32_t b = map_index(map, id);
    if (b != NOBODY)
        return b;
    b = map->n_brokers++;
    if ((b & (b + 1)) == 0)
        map->brokers = g_renew(struct map_broker, map->brokers, 2 * (gsize)b + 1);
    map->brokers[b] = (struct map_broker){.id = id, .rack = b};
    g_hash_table_insert(map->index, GINT_TO_POINTER(id), GUINT_TO_POINTER(b + 1));
    return b;
}

static void read_brokers(struct replica_map *map)
{
    const struct draft *d = map->draft;
    g_autoptr(GArray) ids = lookup_brokers(d->tree), readable = registered_brokers(d->tree);
    g_autoptr(GHashTable) racks = g_hash_table_new(g_str_hash, g_str_equal);
    for (guint i = 0; i < ids->len; i++)
        add_broker(map, g_array_index(ids, int32_t, i));
    map->n_up = map->n_brokers;
    for (guint i = 0; i < readable->len; i++) {
        const struct placement_broker *told = &g_array_index(readable, struct placement_broker, i);
        uint32_t index = map_index(map, told->id);
        if (index >= map->n_up) /* it has only just registered */
            continue;
        struct map_broker *b = &map->brokers[index];
        b->usable = !lookup_is_cordoned(d->tree, b->id);
        for (guint k = 0; k < d->cordoned->len; k++)
            b->usable &= g_array_index(d->cordoned, int32_t, k) != b->id;
        map->n_usable += b->usable;
        if (!told->rack)
            continue;
        if (!g_hash_table_contains(racks, told->rack))
            g_hash_table_insert(racks, (char *)told->rack, GUINT_TO_POINTER(index));
        b->rack = GPOINTER_TO_UINT(g_hash_table_lookup(racks, told->rack));
        b->has_rack = true;
    }
}

static void count(struct replica_map *map, const struct map_partition *p, int change)
{
    for (uint32_t k = 0; k < p->n; k++)
        map->brokers[p->on[k]].replicas += change;
    if (p->n > 0)
        map->brokers[p->on[0]].leaders += change;
}

static int read_topic(struct replica_map *map, guint index, struct map_scope scope, GArray *partitions, char **ret_why)
{
    const char *topic = map->topics->pdata[index];
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = lookup_data(map->draft->tree, path);
    struct topic_assignment *t = NULL;
    if (!data)
        return 0;
    if (!topic_assignment_decode(data, &t, NULL))
        return explain(data == &bytes_denied ? EACCES : EINVAL, ret_why, "cannot read the assignment of %s", topic);
    g_ptr_array_add(map->assignments, t);
    bool wanted = !scope.topic || strcmp(scope.topic, topic) == 0;
    int err = 0;
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition_assignment *was = &g_array_index(t->partitions, struct partition_assignment, i);
        struct map_partition p = {topic, index, was, was->replicas->n, g_new(uint32_t, was->replicas->n)};
        for (uint32_t k = 0; k < p.n; k++)
            p.on[k] = add_broker(map, was->replicas->id[k]);
        count(map, &p, 1);
        if (err == 0 && p.n == 0 && mirror_exists(map->draft->tree, DIALECT_ORIGIN))
            err = explain(
                    EOPNOTSUPP, ret_why, "the cluster does not tell the replicas of %s-%d", topic, was->partition);
        if (wanted && (scope.broker < 0 || broker_ids_contain(was->replicas, scope.broker)))
            g_array_append_val(partitions, p);
        else
            g_free(p.on);
    }
    return err;
}

static void free_assignment(void *t)
{
    topic_assignment_free(t);
}

int map_read(struct replica_map *map, struct draft *d, struct map_scope scope)
{
    *map = (struct replica_map){.draft = d,
            .index = g_hash_table_new(NULL, NULL),
            .topics = mirror_children(d->tree, "/brokers/topics"),
            .assignments = g_ptr_array_new_with_free_func(free_assignment)};
    read_brokers(map);
    g_autoptr(Bytes) data = lookup_data(d->tree, "/brokers/topics");
    if (!map->topics || data == &bytes_denied)
        return explain(EACCES, &d->why, "cannot list the topics");
    g_ptr_array_sort(map->topics, text_compare);
    GArray *partitions = g_array_new(FALSE, FALSE, sizeof(struct map_partition));
    const char *deleted = NULL;
    int err = 0;
    for (guint i = 0; i < map->topics->len; i++) {
        const char *topic = map->topics->pdata[i];
        if (scope.skips_deleted && lookup_topic_is_marked(d->tree, topic)) {
            deleted = deleted ? deleted : topic;
            continue;
        }
        bool matters = err == 0 && (!scope.topic || strcmp(scope.topic, topic) == 0);
        int result = read_topic(map, i, scope, partitions, matters ? &d->why : NULL);
        err = matters ? result : err;
    }
    if (deleted)
        draft_warn(d, "the plan leaves out the topics that are being deleted, such as %s", deleted);
    map->n_partitions = partitions->len;
    map->partitions = (void *)g_array_free(partitions, FALSE);
    return err;
}

void map_clear(struct replica_map *map)
{
    FOREACH_PLACED (p, map)
        g_free(p->on);
    g_free(map->partitions);
    g_free(map->brokers);
    g_hash_table_unref(map->index);
    g_ptr_array_unref(map->assignments);
    g_clear_pointer(&map->topics, g_ptr_array_unref);
}

/* ---- rearranging ---- */

uint32_t map_position(const struct map_partition *p, uint32_t broker)
{
    for (uint32_t k = 0; k < p->n; k++)
        if (p->on[k] == broker)
            return k;
    return NOBODY;
}

bool map_was_on(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    return broker_ids_contain(p->was->replicas, map->brokers[broker].id);
}

uint32_t map_in_rack(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    uint32_t n = 0;
    for (uint32_t k = 0; k < p->n; k++)
        n += map->brokers[p->on[k]].rack == map->brokers[broker].rack;
    return n;
}

void map_put(struct replica_map *map, struct map_partition *p, uint32_t position, uint32_t broker)
{
    uint32_t other = map_position(p, broker);
    count(map, p, -1);
    if (position == p->n)
        p->on = g_renew(uint32_t, p->on, ++p->n);
    else if (other != NOBODY)
        p->on[other] = p->on[position];
    if (broker == NOBODY)
        memmove(p->on + position, p->on + position + 1, (--p->n - position) * sizeof(*p->on));
    else
        p->on[position] = broker;
    count(map, p, 1);
}

uint32_t map_choose(
        const struct replica_map *map, const struct map_partition *p, uint32_t position, const uint32_t *preference)
{
    uint32_t best = NOBODY, vacated = position < p->n ? map->brokers[p->on[position]].rack : NOBODY;
    uint64_t lowest[2] = {UINT64_MAX, UINT64_MAX};
    for (uint32_t i = 0; i < map->n_up; i++) {
        const struct map_broker *b = &map->brokers[i];
        if (!b->usable || map_position(p, i) != NOBODY)
            continue;
        const uint64_t cost[2] = {
                (uint64_t)(map_in_rack(map, p, i) - (b->rack == vacated)) << 32 | (preference ? preference[i] : 0),
                (uint64_t)b->replicas << 32 | (position == 0 ? b->leaders : 0)};
        if (cost[0] < lowest[0] || (cost[0] == lowest[0] && cost[1] < lowest[1])) {
            memcpy(lowest, cost, sizeof lowest);
            best = i;
        }
    }
    return best;
}

int map_place(struct replica_map *map, struct map_partition *p, uint32_t position, const uint32_t *preference)
{
    uint32_t broker = map_choose(map, p, position, preference);
    if (broker == NOBODY)
        return explain(EINVAL, &map->draft->why, "%s-%d has no spare broker: every other live broker holds a replica%s",
                p->topic, p->was->partition, map->n_usable < map->n_up ? " or is cordoned" : "");
    map_put(map, p, position, broker);
    return 0;
}

/* ---- what Kafka can move ---- */

static int refuse(const struct replica_map *map, const struct map_partition *p, int err, const char *why)
{
    return explain(err, &map->draft->why, "%s-%d %s", p->topic, p->was->partition, why);
}

static int require_idle_leader(const struct replica_map *map, const struct map_partition *p)
{
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    if (partition_is_moving(p->was))
        return refuse(map, p, EBUSY, "is moving");
    if (!lookup_partition_state(map->draft->tree, p->topic, p->was->partition, &state) ||
            map_index(map, state.leader) >= map->n_up)
        return refuse(map, p, EBUSY, "has no leader to copy from");
    return 0;
}

int map_require_movable(const struct replica_map *map, const struct map_partition *p)
{
    if (lookup_topic_is_marked(map->draft->tree, p->topic))
        return refuse(map, p, EBUSY, "is being deleted, and Kafka does not move it");
    return require_idle_leader(map, p);
}

static int compare_partitions(const void *a, const void *b)
{
    const struct map_partition *p = a, *q = b;
    int order = strcmp(p->topic, q->topic);
    return order != 0 ? order : id_compare(&p->was->partition, &q->was->partition);
}

/* A move that the controller has not begun, or that only changes the order, is not in the assignment. */
static int require_unlisted(const struct replica_map *map)
{
    g_autoptr(Bytes) listing = lookup_data(map->draft->tree, REASSIGN_PARTITIONS);
    g_autoptr(GArray) listed = reassignment_entries(listing);
    for (guint i = 0; i < listed->len && map->n_partitions > 0; i++) {
        const struct reassignment_entry *e = &g_array_index(listed, struct reassignment_entry, i);
        const struct map_partition key = {
                .topic = e->topic, .was = &(struct partition_assignment){.partition = e->partition}};
        if (e->topic && bsearch(&key, map->partitions, map->n_partitions, sizeof key, compare_partitions))
            return refuse(map, &key, EBUSY, "is moving");
    }
    return 0;
}

int map_require_all_movable(const struct replica_map *map)
{
    FOREACH_PLACED (p, map) {
        bool is_first = p == map->partitions || p[-1].topic != p->topic;
        int err = is_first ? map_require_movable(map, p) : require_idle_leader(map, p);
        if (err == 0 && p->n == 0)
            err = refuse(map, p, EINVAL, "has no replicas");
        for (uint32_t k = 1; err == 0 && k < p->n; k++)
            if (map_position(p, p->on[k]) != k)
                err = refuse(map, p, EINVAL, "names a broker twice");
        if (err != 0)
            return err;
    }
    return require_unlisted(map);
}

/* ---- the result ---- */

static bool has_changed(const struct replica_map *map, const struct map_partition *p)
{
    if (p->n != p->was->replicas->n || map->brokers[p->on[0]].id != p->was->replicas->id[0])
        return true;
    for (uint32_t k = 1; k < p->n; k++)
        if (!map_was_on(map, p, p->on[k]))
            return true;
    return false;
}

void map_finish(const struct replica_map *map)
{
    FOREACH_PLACED (p, map) {
        if (!has_changed(map, p))
            continue;
        g_autofree int32_t *ids = g_new(int32_t, p->n);
        for (uint32_t k = 0; k < p->n; k++)
            ids[k] = map->brokers[p->on[k]].id;
        g_autoptr(BrokerIds) replicas = broker_ids_new(ids, p->n);
        reassignment_add(map->draft->entries, p->topic, p->was->partition, replicas);
    }
}

static void warn_of_missing_rack(const struct replica_map *map)
{
    const struct map_broker *with = NULL, *without = NULL;
    for (uint32_t i = map->n_up; i-- > 0;)
        if (map->brokers[i].usable)
            *(map->brokers[i].has_rack ? &with : &without) = &map->brokers[i];
    if (with && without)
        draft_warn(map->draft,
                "broker %d has no rack, although broker %d has one: the plan takes it for a rack of its own",
                without->id, with->id);
}

static void warn_of_lagging_replica(const struct replica_map *map)
{
    FOREACH_PLACED (p, map) {
        if (!has_changed(map, p))
            continue;
        g_autoptr(BrokerIds) isr = lookup_in_sync(map->draft->tree, p->topic, p->was->partition);
        for (uint32_t k = 0; k < p->n; k++) {
            int32_t id = map->brokers[p->on[k]].id;
            if (!map_was_on(map, p, p->on[k]) || broker_ids_contain(isr, id))
                continue;
            draft_warn(map->draft,
                    "a move can wait until the replicas that it keeps are in sync, and that of %s-%d on broker %d is "
                    "not. To see all: cat .state/partitions/under_replicated",
                    p->topic, p->was->partition, id);
            return;
        }
    }
}

void map_warn(const struct replica_map *map)
{
    warn_of_missing_rack(map);
    warn_of_lagging_replica(map);
}
