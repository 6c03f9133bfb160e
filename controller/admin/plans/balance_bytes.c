/*
 * The plan that evens out the bytes on the brokers. A broker's "load" is the size of its replicas, and the "level" is
 * the load at which all brokers should end.
 *
 * The plan makes passes over the partitions, the largest first, and moves a replica to the lightest broker that may
 * take it. The first passes take only what lies above the level, so that no broker has to get back what it gave. The
 * last passes make any move that narrows the gap between two brokers enough to be worth the copy.
 *
 * That test depends only on the loads, and the plan ends when no move meets it. So once the plan has been applied, a
 * second plan is empty.
 */
#include <errno.h>
#include "controller/admin/plans/leveling.h"
#include "controller/admin/plans/warnings.h"
#include "fs/base/explain.h"

/* Differences between brokers' loads, as fractions of the level. A plan is made above START_GAP. It continues down to
 * END_GAP, because logs grow. A remaining difference above REPORTED_GAP gets a warning. */
#define START_GAP 0.04
#define END_GAP 0.02
#define REPORTED_GAP 0.1
/* A move must reduce the larger of the two brokers' loads by this fraction of the bytes that it copies. */
#define MIN_YIELD 0.1
/* Replicas smaller than this fraction of the average size stay. Together they hold less than this fraction of all
 * bytes. */
#define MIN_SIZE 0.01

struct balancer {
    struct replica_map *map;
    GPtrArray *partitions; /* those that are large enough to move, the largest first */
    double *load;          /* by broker index; a replica that lags counts with the size that it will have */
    uint32_t *order, n;    /* the usable brokers, the lightest first */
    double level;          /* where brokers would end if nothing stood in the way */
    double gap;            /* a smaller difference is left alone */
    double leading;        /* the fraction of all replicas that are preferred leaders */
    bool dry;              /* only find out whether there is a move, without making it */
};

/* ---- loads ---- */

static bool is_lighter(const struct balancer *s, uint32_t a, uint32_t b)
{
    return s->load[a] < s->load[b] || (s->load[a] == s->load[b] && a < b);
}

/* An insertion sort, because a move displaces only two brokers. */
static void sort_brokers(struct balancer *s)
{
    for (uint32_t i = 1; i < s->n; i++) {
        uint32_t b = s->order[i], k = i;
        for (; k > 0 && is_lighter(s, b, s->order[k - 1]); k--)
            s->order[k] = s->order[k - 1];
        s->order[k] = b;
    }
}

static void move(struct balancer *s, struct map_partition *p, uint32_t from, uint32_t to)
{
    map_put(s->map, p, map_position(p, from), to);
    s->load[from] -= (double)p->bytes;
    s->load[to] += (double)p->bytes;
    sort_brokers(s);
}

/* Returns the mean load of the usable brokers in a rack, or in all racks for NOBODY. A replica that is larger than the
 * mean needs a broker for itself, so both are left out. */
static double find_level(const struct balancer *s, uint32_t rack)
{
    const struct map_broker *brokers = s->map->brokers;
    double total = 0;
    uint32_t n = 0;
    for (uint32_t i = 0; i < s->n; i++) {
        if (rack != NOBODY && brokers[s->order[i]].rack != rack)
            continue;
        total += s->load[s->order[i]];
        n++;
    }
    for (guint i = 0; n > 1 && i < s->partitions->len; i++) {
        const struct map_partition *p = s->partitions->pdata[i];
        if ((double)p->bytes * n <= total)
            break;
        for (uint32_t k = 0; n > 1 && k < p->n; k++) {
            if (!brokers[p->on[k]].usable || (rack != NOBODY && brokers[p->on[k]].rack != rack))
                continue;
            total -= (double)p->bytes;
            n--;
        }
    }
    return total / MAX(n, 1);
}

/* ---- single moves ---- */

/* What a move must respect besides racks and space. */
enum constraint {
    CONSTRAINT_NONE,
    CONSTRAINT_TOPIC,  /* The target has no more replicas of the topic than the source. */
    CONSTRAINT_COUNTS, /* The target has fewer replicas of the topic, and fewer in total. */
};

struct pass_rules {
    const double *levels; /* For each broker, a load that no move may take it across. It may be NULL. */
    enum constraint constraint;
};

static bool meets_constraint(const struct replica_map *map, enum constraint constraint, const struct map_partition *p,
        uint32_t from, uint32_t to)
{
    if (constraint == CONSTRAINT_NONE)
        return true;
    if (constraint == CONSTRAINT_TOPIC)
        return map_topic_replicas(map, p, from) >= map_topic_replicas(map, p, to);
    return map->brokers[from].replicas > map->brokers[to].replicas &&
           map_topic_replicas(map, p, from) > map_topic_replicas(map, p, to);
}

static bool has_room(const struct balancer *s, const struct map_partition *p, uint32_t broker)
{
    bool fits = map_has_room(s->map, p, broker);
    s->map->brokers[broker].lacks_room |= !fits;
    return fits;
}

/* Returns the lightest broker that may take the replica from `from`, or NOBODY if the replica should stay. */
static uint32_t find_target(
        const struct balancer *s, struct pass_rules rules, const struct map_partition *p, uint32_t from)
{
    double bytes = (double)p->bytes, slack = s->gap / 2;
    if (rules.levels && s->load[from] - bytes < rules.levels[from] - slack)
        return NOBODY;
    for (uint32_t i = 0; i < s->n; i++) {
        uint32_t to = s->order[i];
        if (s->load[from] - s->load[to] <= MAX(s->gap, bytes * (1 + MIN_YIELD)))
            break;
        if (rules.levels && s->load[to] + bytes > rules.levels[to] + slack)
            continue;
        if (!map_may_move(s->map, p, from, to) || !meets_constraint(s->map, rules.constraint, p, from, to))
            continue;
        if (has_room(s, p, to))
            return to;
    }
    return NOBODY;
}

/* Moves one replica of the partition, from the heaviest broker that has a target for it. Returns false if none has. */
static bool move_one(struct balancer *s, struct pass_rules rules, struct map_partition *p)
{
    uint32_t from = NOBODY, to = NOBODY;
    for (uint32_t k = 0; k < p->n; k++) {
        if (!s->map->brokers[p->on[k]].usable || (from != NOBODY && is_lighter(s, p->on[k], from)))
            continue;
        uint32_t target = find_target(s, rules, p, p->on[k]);
        if (target == NOBODY)
            continue;
        from = p->on[k];
        to = target;
    }
    if (to != NOBODY && !s->dry)
        move(s, p, from, to);
    return to != NOBODY;
}

/* Makes one pass over the partitions, and returns whether any replica has moved. */
static bool run_pass(struct balancer *s, struct pass_rules rules)
{
    bool moved = false;
    for (guint i = 0; i < s->partitions->len; i++) {
        while (move_one(s, rules, s->partitions->pdata[i])) {
            if (s->dry)
                return true;
            moved = true;
        }
    }
    return moved;
}

static void run_passes_to_levels(struct balancer *s, bool by_rack)
{
    g_autofree double *levels = g_new0(double, s->map->n_up);
    for (uint32_t b = 0; b < s->map->n_up; b++) {
        uint32_t first = s->map->brokers[b].rack;
        if (!by_rack)
            levels[b] = s->level;
        else
            levels[b] = first < b ? levels[first] : find_level(s, b);
    }
    run_pass(s, (struct pass_rules){levels, CONSTRAINT_COUNTS});
    run_pass(s, (struct pass_rules){levels, CONSTRAINT_TOPIC});
    run_pass(s, (struct pass_rules){levels, CONSTRAINT_NONE});
}

/* ---- exchanges, for a broker whose replicas are all too large for a single move ---- */

static bool can_go(const struct balancer *s, const struct map_partition *p, uint32_t from, uint32_t to)
{
    return map_position(p, from) != NOBODY && map_may_move(s->map, p, from, to) && has_room(s, p, to);
}

/* Moves `large` to `to` in exchange for smaller replicas from `theirs`, if that narrows the gap enough. Returns whether
 * it does. */
static bool exchange(
        struct balancer *s, struct map_partition *large, uint32_t from, uint32_t to, const GPtrArray *theirs)
{
    g_autoptr(GPtrArray) back = g_ptr_array_new();
    double gap = s->load[from] - s->load[to], net = (double)large->bytes, returned = 0;
    for (guint i = 0; i < theirs->len && net - gap / 2 > s->gap / 4; i++) {
        struct map_partition *p = theirs->pdata[i];
        if (net - (double)p->bytes < gap / 4 || !can_go(s, p, to, from))
            continue;
        net -= (double)p->bytes;
        returned += (double)p->bytes;
        g_ptr_array_add(back, p);
    }
    double gain = MIN(net, gap - net);
    if (gain <= MAX(s->gap / 2, ((double)large->bytes + returned) * MIN_YIELD))
        return false;
    if (returned > 0 && space_fill_with(s->map->brokers[from].space, (int64_t)returned) > SPACE_LIMIT) {
        s->map->brokers[from].lacks_room = true;
        return false;
    }
    if (s->dry)
        return true;
    move(s, large, from, to);
    for (guint i = 0; i < back->len; i++)
        move(s, back->pdata[i], to, from);
    return true;
}

/* Tries to exchange one of the smallest few replicas of `from` with each lighter broker, and stops at the first
 * success. `held` has each broker's partitions, the largest first. */
static bool relieve(struct balancer *s, uint32_t from, GPtrArray *const *held)
{
    enum { TRIES = 4 };
    for (uint32_t i = 0; i < s->n && s->load[from] - s->load[s->order[i]] > s->gap; i++) {
        uint32_t to = s->order[i], tries = 0;
        for (guint k = 0; k < held[from]->len; k++) {
            struct map_partition *p = held[from]->pdata[held[from]->len - 1 - k];
            bool is_alone = s->load[from] - (double)p->bytes <= s->gap / 2;
            if (is_alone || tries == TRIES)
                break;
            if (!can_go(s, p, from, to))
                continue;
            if (exchange(s, p, from, to, held[to]))
                return true;
            tries++;
        }
    }
    return false;
}

/* Returns whether any replica has moved. */
static bool exchange_all(struct balancer *s)
{
    g_autoptr(GPtrArray) held = g_ptr_array_new_with_free_func((GDestroyNotify)g_ptr_array_unref);
    for (uint32_t b = 0; b < s->map->n_up; b++)
        g_ptr_array_add(held, g_ptr_array_new());
    for (guint i = 0; i < s->partitions->len; i++) {
        struct map_partition *p = s->partitions->pdata[i];
        for (uint32_t k = 0; k < p->n; k++)
            g_ptr_array_add(held->pdata[p->on[k]], p);
    }
    bool moved = false;
    for (uint32_t i = s->n; i > 0 && s->load[s->order[i - 1]] > s->level + s->gap; i--)
        moved |= relieve(s, s->order[i - 1], (GPtrArray *const *)held->pdata);
    return moved;
}

/* ---- the plan ---- */

/* Returns whether any move or exchange is worth making. If none is, `lacks_room` marks the brokers whose disks prevent
 * one. */
static bool needs_moves(struct balancer *s)
{
    for (uint32_t b = 0; b < s->map->n_up; b++)
        s->map->brokers[b].lacks_room = false;
    s->gap = s->level * START_GAP;
    s->dry = true;
    bool found = run_pass(s, (struct pass_rules){0}) || exchange_all(s);
    s->dry = false;
    return found;
}

static void even_out(struct balancer *s)
{
    bool first = true;
    while (needs_moves(s)) {
        s->gap = s->level * END_GAP;
        if (first) {
            run_passes_to_levels(s, /* by_rack= */ false);
            run_passes_to_levels(s, /* by_rack= */ true);
            run_pass(s, (struct pass_rules){.constraint = CONSTRAINT_TOPIC});
        }
        first = false;
        while (run_pass(s, (struct pass_rules){0}))
            ;
        s->gap = s->level * START_GAP;
        exchange_all(s);
    }
}

/* Returns whether the preferred leadership may pass from one broker to the other. A partition that the plan otherwise
 * leaves alone is reordered only to undo what the moves did to the leader counts. A broker with a few large replicas
 * must not lead them all, so it gains leaders only up to the average fraction of its replicas. */
static bool may_lead(void *balancer, const struct map_partition *p, uint32_t from, uint32_t to)
{
    const struct balancer *s = balancer;
    const struct map_broker *giver = &s->map->brokers[from], *taker = &s->map->brokers[to];
    if (giver->leaders > giver->had_leaders && taker->leaders < taker->had_leaders)
        return true;
    if (taker->leaders >= MAX(taker->had_leaders, taker->replicas * s->leading))
        return false;
    return map_has_changed(s->map, p) && map_topic_leaders(s->map, p, from) > map_topic_leaders(s->map, p, to);
}

static int require_sizes(const struct replica_map *map)
{
    char **why = &map->draft->why;
    for (uint32_t i = 0; map->n_partitions > 0 && i < map->n_brokers; i++) {
        const struct map_broker *b = &map->brokers[i];
        if (i >= map->n_up)
            return explain(ENODATA, why,
                    "broker %d is down, so the sizes of its logs are unknown. Start it, or use .state/plans/drain/%d",
                    b->id, b->id);
        if (space_unknown(b->space))
            return explain(
                    ENODATA, why, "the sizes of the logs on broker %d are unknown: %s", b->id, space_unknown(b->space));
    }
    FOREACH_PLACED (p, map)
        if (p->bytes == NO_SIZE)
            return explain(ENODATA, why, "the size of %s-%d is unknown: no replica that is in sync reports its log",
                    p->topic, p->was->partition);
    return 0;
}

static struct balancer balancer_new(struct replica_map *map)
{
    struct balancer s = {map, map_by_size(map), g_new0(double, map->n_up), g_new(uint32_t, map->n_up), .n = 0};
    double total = 0, replicas = 0;
    FOREACH_PLACED (p, map) {
        for (uint32_t k = 0; k < p->n; k++)
            s.load[p->on[k]] += (double)p->bytes;
        total += (double)p->bytes * p->n;
        replicas += p->n;
    }
    for (uint32_t b = 0; b < map->n_up; b++)
        if (map->brokers[b].usable)
            s.order[s.n++] = b;
    sort_brokers(&s);
    s.level = find_level(&s, NOBODY);
    s.leading = map->n_partitions / MAX(replicas, 1);
    guint n = 0;
    while (n < s.partitions->len &&
            (double)((struct map_partition *)s.partitions->pdata[n])->bytes * replicas > total * MIN_SIZE)
        n++;
    g_ptr_array_set_size(s.partitions, (gint)n);
    return s;
}

static void balancer_clear(struct balancer *s)
{
    g_ptr_array_unref(s->partitions);
    g_free(s->load);
    g_free(s->order);
}

static void warn_of_rest(const struct balancer *s)
{
    if (s->n == 0)
        return;
    double least = s->load[s->order[0]], most = s->load[s->order[s->n - 1]];
    bool lacks_room = false;
    for (uint32_t i = 0; i < s->n; i++)
        lacks_room |= s->map->brokers[s->order[i]].lacks_room;
    if (most - least <= s->level * (lacks_room ? START_GAP : REPORTED_GAP))
        return;
    g_autofree char *rest = g_strdup_printf("%.0f to %.0f bytes", least, most);
    warn_of_uneven_brokers(s->map, "large partitions", rest);
}

int balance_bytes_plan(struct draft *d)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.skips_deleted = true});
    if (err == 0)
        err = map_require_all_movable(&map);
    if (err == 0)
        err = require_sizes(&map);
    if (err != 0)
        return err;
    __attribute__((cleanup(balancer_clear))) struct balancer s = balancer_new(&map);
    even_out(&s);
    level_out(&map, (struct leveling_rules){.unit = UNIT_LEADERSHIP, .allows = may_lead, .ctx = &s});
    map_finish(&map);
    warn_of_rest(&s);
    warn_of_cordoned_brokers(&map);
    return 0;
}
