#include "controller/admin/plans/replica_map.h"

#include <errno.h>
#include <string.h>
#include "controller/kafka/dialect.h"
#include "controller/admin/plans/placement.h"
#include "controller/admin/plans/usable_brokers.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

/* ---- reading the cluster ---- */

uint32_t map_index(const struct replica_map *map, int32_t id)
{
    return GPOINTER_TO_UINT(g_hash_table_lookup(map->index, GINT_TO_POINTER(id))) - 1;
}

static void add_placeholder(struct replica_map *map)
{
    uint32_t b = map->placeholder = map->n_brokers;
    if ((b & (b + 1)) == 0)
        map->brokers = g_renew(struct map_broker, map->brokers, 2 * (gsize)b + 1);
    map->brokers[b] = (struct map_broker){.id = -1, .rack = b, .former_rack = b};
}

static uint32_t add_broker(struct replica_map *map, int32_t id)
{
    uint32_t b = map_index(map, id);
    if (b != NOBODY)
        return b;
    b = map->n_brokers++;
    map->brokers[b].id = id;
    map->brokers[b].space = space_broker(map->draft->space, id);
    add_placeholder(map);
    g_hash_table_insert(map->index, GINT_TO_POINTER(id), GUINT_TO_POINTER(b + 1));
    return b;
}

/* Returns the index of the first broker in the named rack. `racks` maps the names seen so far to those indexes. */
static uint32_t join_rack(GHashTable *racks, const char *name, uint32_t broker)
{
    if (!g_hash_table_contains(racks, name))
        g_hash_table_insert(racks, (char *)name, GUINT_TO_POINTER(broker));
    return GPOINTER_TO_UINT(g_hash_table_lookup(racks, name));
}

static void read_brokers(struct replica_map *map)
{
    const struct draft *d = map->draft;
    g_autoptr(GArray) ids = lookup_brokers(d->tree), readable = registered_brokers(d->tree);
    g_autoptr(GHashTable) racks = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) former_racks = g_hash_table_new(g_str_hash, g_str_equal);
    add_placeholder(map);
    for (guint i = 0; i < ids->len; i++)
        add_broker(map, g_array_index(ids, int32_t, i));
    map->n_up = map->n_brokers;
    for (guint i = 0; i < readable->len; i++) {
        const struct placement_broker *told = &g_array_index(readable, struct placement_broker, i);
        uint32_t index = map_index(map, told->id);
        if (index >= map->n_up) /* it has only just registered */
            continue;
        struct map_broker *b = &map->brokers[index];
        bool drained = broker_ids_contain(map->scope.drained, b->id);
        enum cordon cordon = space_cordon(b->space); /* The broker's own word is newer than a polled config. */
        b->cordoned =
                !drained && (cordon == CORDON_UNTOLD ? lookup_is_cordoned(d->tree, b->id) : cordon == CORDON_ALL_DIRS);
        b->usable = !drained && !b->cordoned;
        map->n_usable += b->usable;
        if (!told->rack)
            continue;
        b->former_rack = join_rack(former_racks, told->rack, index);
        if (!drained)
            b->rack = join_rack(racks, told->rack, index);
        b->has_rack = true;
    }
}

static void *topic_key(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    return GSIZE_TO_POINTER((gsize)p->topic_index * map->n_up + broker);
}

static void add_to(GHashTable *counts, void *key, int change)
{
    g_hash_table_insert(counts, key, GINT_TO_POINTER(GPOINTER_TO_INT(g_hash_table_lookup(counts, key)) + change));
}

static void count_replica(struct replica_map *map, const struct map_partition *p, uint32_t broker, int change)
{
    map->brokers[broker].replicas += change;
    if (broker < map->n_up)
        add_to(map->topic_replicas, topic_key(map, p, broker), change);
}

static void count_leader(struct replica_map *map, const struct map_partition *p, int change)
{
    if (p->n == 0)
        return;
    map->brokers[p->on[0]].leaders += change;
    if (p->on[0] < map->n_up)
        add_to(map->topic_leaders, topic_key(map, p, p->on[0]), change);
}

static bool is_in_scope(const struct replica_map *map, const struct partition_assignment *p)
{
    for (uint32_t k = 0; map->scope.drained && k < p->replicas->n; k++)
        if (broker_ids_contain(map->scope.drained, p->replicas->id[k]))
            return true;
    return !map->scope.drained;
}

static int read_topic(struct replica_map *map, guint index, GArray *partitions, char **ret_why)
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
    bool wanted = !map->scope.topic || strcmp(map->scope.topic, topic) == 0;
    int err = 0;
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition_assignment *was = &g_array_index(t->partitions, struct partition_assignment, i);
        struct map_partition p = {topic, index, was, NO_SIZE, was->replicas->n, g_new(uint32_t, was->replicas->n)};
        for (uint32_t k = 0; k < p.n; k++) {
            p.on[k] = add_broker(map, was->replicas->id[k]);
            count_replica(map, &p, p.on[k], 1);
        }
        count_leader(map, &p, 1);
        space_reserve(map->draft->space, map->draft->tree, topic, was, was->replicas);
        if (err == 0 && p.n == 0 && mirror_exists(map->draft->tree, DIALECT_ORIGIN))
            err = explain(
                    EOPNOTSUPP, ret_why, "the cluster does not tell the replicas of %s-%d", topic, was->partition);
        if (wanted && is_in_scope(map, was))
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

static void note_start(struct replica_map *map)
{
    FOREACH_PLACED (p, map)
        p->bytes = space_partition_bytes(map->draft->space, map->draft->tree, p->topic, p->was);
    map->all_full = true;
    for (struct map_broker *b = map->brokers; b < map->brokers + map->n_brokers; b++) {
        b->had_replicas = b->replicas;
        b->had_leaders = b->leaders;
        if (b->usable && space_fill_with(b->space, 0) <= SPACE_LIMIT)
            map->all_full = false;
    }
}

int map_read(struct replica_map *map, struct draft *d, struct map_scope scope)
{
    *map = (struct replica_map){.draft = d,
            .scope = scope,
            .index = g_hash_table_new(NULL, NULL),
            .topic_replicas = g_hash_table_new(NULL, NULL),
            .topic_leaders = g_hash_table_new(NULL, NULL),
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
        int result = read_topic(map, i, partitions, matters ? &d->why : NULL);
        err = matters ? result : err;
    }
    if (deleted)
        draft_warn(d, "the plan leaves out the topics that are being deleted, such as %s", deleted);
    map->n_partitions = partitions->len;
    map->partitions = (void *)g_array_free(partitions, FALSE);
    note_start(map);
    return err;
}

void map_clear(struct replica_map *map)
{
    FOREACH_PLACED (p, map)
        g_free(p->on);
    g_free(map->partitions);
    g_free(map->brokers);
    g_hash_table_unref(map->index);
    g_hash_table_unref(map->topic_replicas);
    g_hash_table_unref(map->topic_leaders);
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

bool map_is_pinned(const struct replica_map *map, const struct map_partition *p)
{
    for (uint32_t k = 0; k < p->n; k++)
        if (map->brokers[p->on[k]].cordoned)
            return true;
    return false;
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

int map_topic_replicas(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(map->topic_replicas, topic_key(map, p, broker)));
}

int map_topic_leaders(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(map->topic_leaders, topic_key(map, p, broker)));
}

bool map_has_changed(const struct replica_map *map, const struct map_partition *p)
{
    if (p->n != p->was->replicas->n || map->brokers[p->on[0]].id != p->was->replicas->id[0])
        return true;
    for (uint32_t k = 1; k < p->n; k++)
        if (!map_was_on(map, p, p->on[k]))
            return true;
    return false;
}

static int compare_sizes(const void *a, const void *b)
{
    const struct map_partition *p = *(struct map_partition *const *)a, *q = *(struct map_partition *const *)b;
    if (p->bytes != q->bytes)
        return p->bytes > q->bytes ? -1 : 1;
    return (p > q) - (p < q);
}

GPtrArray *map_by_size(const struct replica_map *map)
{
    GPtrArray *sorted = g_ptr_array_sized_new(map->n_partitions);
    FOREACH_PLACED (p, map)
        g_ptr_array_add(sorted, p);
    g_ptr_array_sort(sorted, compare_sizes);
    return sorted;
}

static void arrive(struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    count_replica(map, p, broker, 1);
    if (broker != map->placeholder && !map_was_on(map, p, broker))
        space_add_copy(map->brokers[broker].space, p->bytes);
}

static void leave(struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    count_replica(map, p, broker, -1);
    if (broker != map->placeholder && !map_was_on(map, p, broker))
        space_remove_copy(map->brokers[broker].space, p->bytes);
}

void map_put(struct replica_map *map, struct map_partition *p, uint32_t position, uint32_t broker)
{
    uint32_t other = map_position(p, broker);
    bool changes_leader = position == 0 || other == 0;
    if (changes_leader)
        count_leader(map, p, -1);
    if (position == p->n)
        p->on = g_renew(uint32_t, p->on, ++p->n);
    else if (other != NOBODY)
        p->on[other] = p->on[position];
    else
        leave(map, p, p->on[position]);
    if (broker == NOBODY)
        memmove(p->on + position, p->on + position + 1, (--p->n - position) * sizeof(*p->on));
    else
        p->on[position] = broker;
    if (broker != NOBODY && other == NOBODY)
        arrive(map, p, broker);
    if (changes_leader)
        count_leader(map, p, 1);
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

/* Refuses a partition that admin/reassign_partitions lists. The assignment does not show a move that the controller has
 * not begun, or one that only changes the order. */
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
