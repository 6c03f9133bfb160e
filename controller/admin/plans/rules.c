#include "controller/admin/plans/rules.h"

#include <errno.h>
#include "controller/admin/plans/warnings.h"
#include "fs/base/explain.h"

/* ---- one replica ---- */

/* Returns the used fraction of the broker's disk with this replica, or 0 if that is within the limit. An empty replica
 * will grow, so it too avoids a full disk, unless all are full. */
static double excess_fill(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    if (p->bytes <= 0 && map->all_full)
        return 0;
    double fill = space_fill_with(map->brokers[broker].space, p->bytes);
    if (fill <= SPACE_LIMIT || map_was_on(map, p, broker))
        return 0;
    return fill;
}

bool map_has_room(const struct replica_map *map, const struct map_partition *p, uint32_t broker)
{
    return map_position(p, broker) != NOBODY || excess_fill(map, p, broker) == 0;
}

bool map_may_move(const struct replica_map *map, const struct map_partition *p, uint32_t from, uint32_t to)
{
    if (!map->brokers[to].usable || map_position(p, to) != NOBODY || map_is_pinned(map, p))
        return false;
    return map->brokers[to].rack == map->brokers[from].rack || map_in_rack(map, p, to) < map_in_rack(map, p, from);
}

enum criterion { OVERFLOW, RACK, FILL, OWN_TOPIC, REPLICAS, TOPIC_LEADERS, TOPIC_REPLICAS, LEADERS, N_CRITERIA };

static double cost_of(const struct replica_map *map, const struct map_partition *p, uint32_t position, uint32_t broker,
        enum criterion criterion)
{
    const struct map_broker *b = &map->brokers[broker];
    switch (criterion) {
    case OVERFLOW:
        return excess_fill(map, p, broker) > 1;
    case RACK:
        return map_in_rack(map, p, broker) - (position < p->n && b->rack == map->brokers[p->on[position]].rack);
    case FILL:
        return excess_fill(map, p, broker);
    case OWN_TOPIC:
        return map->scope.topic ? map_topic_replicas(map, p, broker) : 0;
    case REPLICAS:
        return b->replicas;
    case TOPIC_LEADERS:
        return position == 0 ? map_topic_leaders(map, p, broker) : 0;
    case TOPIC_REPLICAS:
        return map_topic_replicas(map, p, broker);
    default:
        return position == 0 ? b->leaders : 0;
    }
}

uint32_t map_choose(const struct replica_map *map, const struct map_partition *p, uint32_t position)
{
    uint32_t best = NOBODY;
    double lowest[N_CRITERIA] = {0};
    for (uint32_t b = 0; b < map->n_up; b++) {
        if (!map->brokers[b].usable || map_position(p, b) != NOBODY)
            continue;
        bool is_better = best == NOBODY;
        for (enum criterion c = 0; c < N_CRITERIA; c++) {
            double cost = cost_of(map, p, position, b, c);
            if (!is_better && cost > lowest[c])
                break;
            is_better |= cost < lowest[c];
            lowest[c] = cost;
        }
        if (is_better)
            best = b;
    }
    return best;
}

int map_place(struct replica_map *map, struct map_partition *p, uint32_t position)
{
    map_put(map, p, position, map->placeholder);
    uint32_t broker = map_choose(map, p, position);
    if (broker != NOBODY) {
        map_put(map, p, position, broker);
        return 0;
    }
    bool has_cordoned = false;
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++)
        has_cordoned |= !b->usable && !broker_ids_contain(map->scope.drained, b->id);
    bool drains_several = map->scope.drained && map->scope.drained->n > 1;
    return explain(EINVAL, &map->draft->why, "%s-%d has no spare broker: every other live broker holds a replica%s%s",
            p->topic, p->was->partition, drains_several ? " or is drained" : "", has_cordoned ? " or is cordoned" : "");
}

int map_unpin(struct replica_map *map, struct map_partition *p)
{
    int err = 0;
    for (uint32_t k = 0; err == 0 && k < p->n; k++)
        if (map->brokers[p->on[k]].cordoned)
            err = map_place(map, p, k);
    return err;
}

/* ---- the copies of a finished plan ---- */

struct copy {
    struct map_partition *partition;
    uint32_t position;
};

static uint32_t broker_of(const struct copy *c)
{
    return c->partition->on[c->position];
}

static GArray *find_copies(const struct replica_map *map)
{
    GArray *copies = g_array_new(FALSE, FALSE, sizeof(struct copy));
    FOREACH_PLACED (p, map)
        for (uint32_t k = 0; k < p->n; k++)
            if (!map_was_on(map, p, p->on[k]))
                g_array_append_vals(copies, &(struct copy){p, k}, 1);
    return copies;
}

/* Places the copies on overfull disks again, because later choices can free the space that an earlier one lacked. */
static void relieve_disks(struct replica_map *map, const GArray *copies)
{
    enum { MAX_PASSES = 8 };
    bool moved = true;
    for (int pass = 0; moved && pass < MAX_PASSES; pass++) {
        moved = false;
        for (guint i = 0; i < copies->len; i++) {
            const struct copy *c = &g_array_index(copies, struct copy, i);
            uint32_t from = broker_of(c);
            if (c->partition->bytes <= 0 || space_fill(map->brokers[from].space) <= SPACE_LIMIT)
                continue;
            map_place(map, c->partition, c->position);
            map->brokers[from].lacks_room |= broker_of(c) != from;
            moved |= broker_of(c) != from;
        }
    }
}

/* Returns how much more even the copy's topic becomes if the copy goes to `to`. The result can be negative. */
static int spread_gain(const struct replica_map *map, const struct copy *c, uint32_t to)
{
    const struct map_partition *p = c->partition;
    int gain = map_topic_replicas(map, p, broker_of(c)) - map_topic_replicas(map, p, to) - 1;
    if (c->position == 0)
        gain += map_topic_leaders(map, p, broker_of(c)) - map_topic_leaders(map, p, to) - 1;
    return gain;
}

/* A swap must keep the partition's spread over racks as it is. Even a better spread is refused, because a second plan
 * could then find more to move. */
static bool may_trade(const struct replica_map *map, const struct copy *c, uint32_t to)
{
    const struct map_partition *p = c->partition;
    uint32_t from = broker_of(c);
    if (map_position(p, to) != NOBODY || map_was_on(map, p, to))
        return false;
    bool same_rack = map->brokers[from].rack == map->brokers[to].rack;
    return (same_rack || map_in_rack(map, p, to) + 1 == map_in_rack(map, p, from)) && map_has_room(map, p, to);
}

/* Returns whether swapping the brokers of two copies is allowed, spreads their topics better, and keeps each broker's
 * numbers of replicas and leaders. */
static bool trade_pays(const struct replica_map *map, const struct copy *x, const struct copy *y)
{
    uint32_t a = broker_of(x), b = broker_of(y);
    if (a == b || (x->position == 0) != (y->position == 0))
        return false;
    if (x->partition->topic_index == y->partition->topic_index)
        return false;
    return may_trade(map, x, b) && may_trade(map, y, a) && spread_gain(map, x, b) + spread_gain(map, y, a) > 0;
}

/* Swaps the brokers of pairs of copies. Each copy tries only a sample of the others, so that the time stays linear. */
static void spread_topics(struct replica_map *map, const GArray *copies)
{
    enum { MIN_TRIES = 2, MAX_TRIES = 256, TRIES_PER_PLAN = 1 << 18 };
    g_autoptr(GRand) random = g_rand_new_with_seed(1);
    guint rounds = CLAMP(TRIES_PER_PLAN / (copies->len + 1), MIN_TRIES, MAX_TRIES);
    for (guint round = 0; round < rounds; round++)
        for (guint i = 0; i < copies->len; i++) {
            const struct copy *x = &g_array_index(copies, struct copy, i);
            const struct copy *y =
                    &g_array_index(copies, struct copy, g_rand_int_range(random, 0, (gint32)copies->len));
            if (!trade_pays(map, x, y))
                continue;
            uint32_t a = broker_of(x), b = broker_of(y);
            map_put(map, x->partition, x->position, b);
            map_put(map, y->partition, y->position, a);
        }
}

void map_revise(struct replica_map *map)
{
    g_autoptr(GArray) copies = find_copies(map);
    spread_topics(map, copies);
    relieve_disks(map, copies);
}

void map_finish(const struct replica_map *map)
{
    FOREACH_PLACED (p, map) {
        if (!map_has_changed(map, p))
            continue;
        g_autofree int32_t *ids = g_new(int32_t, p->n);
        for (uint32_t k = 0; k < p->n; k++)
            ids[k] = map->brokers[p->on[k]].id;
        g_autoptr(BrokerIds) replicas = broker_ids_new(ids, p->n);
        reassignment_add(map->draft->entries, p->topic, p->was->partition, replicas);
    }
    warn_of_plan(map);
}
