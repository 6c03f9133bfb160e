/* The plan that gives a topic another replication factor. */
#include <errno.h>
#include <string.h>
#include "controller/admin/plans/leveling.h"
#include "fs/base/explain.h"

/* The replica with the lowest rank is dropped first. */
enum rank { RANK_DOWN, RANK_OUT_OF_SYNC, RANK_CORDONED, RANK_IN_SYNC, RANK_PREFERRED, RANK_LEADER };

struct resizing {
    struct replica_map *map;
    /* One for each partition. They are read once, so that all choices use the same state. */
    struct leader_and_isr *states;
};

static enum rank rank_of(const struct resizing *r, const struct map_partition *p, uint32_t broker)
{
    const struct leader_and_isr *state = &r->states[p - r->map->partitions];
    int32_t id = r->map->brokers[broker].id;
    if (broker >= r->map->n_up)
        return RANK_DOWN;
    if (id != state->leader && !broker_ids_contain(state->isr, id))
        return RANK_OUT_OF_SYNC;
    if (r->map->brokers[broker].cordoned)
        return RANK_CORDONED;
    if (id == state->leader)
        return RANK_LEADER;
    return id == p->was->replicas->id[0] ? RANK_PREFERRED : RANK_IN_SYNC;
}

/* Returns the position of the replica to drop. It prefers the lowest rank, then the rack with the most replicas of the
 * partition, then an unusable broker, then the broker with the most replicas of the topic, and of all topics. */
static uint32_t choose_dropped(const struct resizing *r, const struct map_partition *p)
{
    enum { KEYS = 5 };
    const struct replica_map *map = r->map;
    uint32_t best = 0, highest[KEYS] = {0};
    for (uint32_t k = 0; k < p->n; k++) {
        uint32_t b = p->on[k], i = 0;
        uint32_t of_topic = b < map->n_up ? (uint32_t)map_topic_replicas(map, p, b) : 0;
        const uint32_t key[KEYS] = {RANK_LEADER - rank_of(r, p, b), map_in_rack(map, p, b), !map->brokers[b].usable,
                of_topic, map->brokers[b].replicas};
        while (i < KEYS - 1 && key[i] == highest[i])
            i++;
        if (key[i] >= highest[i]) {
            memcpy(highest, key, sizeof key);
            best = k;
        }
    }
    return best;
}

/* Drops or adds replicas until the partition has `factor`. A replica on a broker that is down or cordoned is replaced
 * too: a move to the first may never end, and Kafka refuses a target with the second. */
static int resize(const struct resizing *r, struct map_partition *p, uint32_t factor)
{
    struct replica_map *map = r->map;
    struct leader_and_isr *state = &r->states[p - map->partitions];
    if (!lookup_partition_state(map->draft->tree, p->topic, p->was->partition, state) ||
            map_index(map, state->leader) >= map->n_up || !broker_ids_contain(p->was->replicas, state->leader))
        return explain(EBUSY, &map->draft->why, "%s-%d has no leader to copy from", p->topic, p->was->partition);
    for (uint32_t k; k = choose_dropped(r, p), p->n > factor || p->on[k] >= map->n_up;)
        map_put(map, p, k, NOBODY);
    while (p->n < factor) {
        int err = map_place(map, p, p->n);
        if (err != 0)
            return err;
    }
    return map_unpin(map, p);
}

/* Lets level_out() revise only the choices that resize() made. It may put an added replica on another broker, or drop
 * another replica of the same rank. */
static bool is_open(void *resizing, const struct map_partition *p, uint32_t from, uint32_t to)
{
    const struct resizing *r = resizing;
    if (!map_was_on(r->map, p, from))
        return true;
    return map_was_on(r->map, p, to) && rank_of(r, p, from) == rank_of(r, p, to);
}

/* Puts the kept replicas first, in their old order. If the preferred replica was dropped, the current leader becomes
 * the first. */
static void restore_order(const struct resizing *r, struct map_partition *p)
{
    struct replica_map *map = r->map;
    const struct broker_ids *was = p->was->replicas;
    uint32_t next = 0;
    uint32_t leader = map_index(map, r->states[p - map->partitions].leader);
    if (map_position(p, map_index(map, was->id[0])) == NOBODY && map_position(p, leader) != NOBODY)
        map_put(map, p, next++, leader);
    for (uint32_t k = 0; k < was->n; k++) {
        uint32_t b = map_index(map, was->id[k]), position = map_position(p, b);
        if (position != NOBODY && position >= next)
            map_put(map, p, next++, b);
    }
}

static int resize_all(struct resizing *r, uint32_t factor)
{
    struct replica_map *map = r->map;
    g_autoptr(GPtrArray) partitions = map_by_size(map);
    for (guint i = 0; i < partitions->len; i++) {
        struct map_partition *p = partitions->pdata[i];
        int err = p->n == factor ? 0 : resize(r, p, factor);
        if (err != 0)
            return err;
    }
    level_out(map, (struct leveling_rules){.unit = UNIT_REPLICA, .allows = is_open, .ctx = r});
    FOREACH_PLACED (p, map)
        restore_order(r, p);
    map_revise(map);
    map_finish(map);
    return 0;
}

int replication_factor_plan(struct draft *d, const char *topic, uint32_t factor)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.topic = topic});
    if (err == 0 && factor == 0)
        err = explain(EINVAL, &d->why, "a partition needs at least one replica");
    if (err == 0 && map.n_partitions == 0)
        err = explain(EINVAL, &d->why, "it has no partitions");
    if (err == 0)
        err = map_require_all_movable(&map);
    FOREACH_PLACED (p, &map)
        if (err == 0 && p->n != factor && factor > map.n_up)
            err = explain(EINVAL, &d->why, "that needs %u live brokers, and there are %u", factor, map.n_up);
    if (err != 0)
        return err;
    struct resizing r = {&map, g_new0(struct leader_and_isr, map.n_partitions)};
    err = resize_all(&r, factor);
    for (uint32_t i = 0; i < map.n_partitions; i++)
        leader_and_isr_clear(&r.states[i]);
    g_free(r.states);
    return err;
}
