/*
 * The plan that evens out the bytes on the brokers. It sweeps over the partitions, the largest first, and moves a
 * replica to the lightest broker that may take it. The first sweeps only take what lies above the level at which
 * brokers should end, so that no broker has to get back what it gave. The last ones make any move that pays.
 *
 * Whether a move pays depends only on the loads, and the plan ends when none does. So a second plan is empty.
 */
#include <errno.h>
#include "controller/plans/leveling.h"
#include "controller/plans/warnings.h"
#include "fs/base/explain.h"

/* Differences between brokers, as parts of the level. Logs grow, so a plan goes further than what starts it. */
#define START_GAP 0.04
#define END_GAP 0.02
#define REPORTED_GAP 0.1
/* The heavier of two brokers must lose this part of the bytes that are copied. */
#define MIN_YIELD 0.1
/* Replicas below this part of the average one stay. Together they hold less than this part of all bytes. */
#define MIN_SIZE 0.01

struct scales {
    struct replica_map *map;
    GPtrArray *partitions; /* those that are large enough to move, the largest first */
    double *load;          /* by broker. A replica that lags counts with the size that it will have. */
    uint32_t *order, n;    /* the usable brokers, the lightest first */
    double level;          /* where brokers would end if nothing stood in the way */
    double gap;            /* a smaller difference is left alone */
    double leading;        /* the part of all replicas that are preferred leaders */
    bool dry;              /* it only looks for a move */
};

/* ---- loads ---- */

static bool is_lighter(const struct scales *s, uint32_t a, uint32_t b)
{
    return s->load[a] < s->load[b] || (s->load[a] == s->load[b] && a < b);
}

/* An insertion sort, because a move displaces only two brokers. */
static void sort_brokers(struct scales *s)
{
    for (uint32_t i = 1; i < s->n; i++) {
        uint32_t b = s->order[i], k = i;
        for (; k > 0 && is_lighter(s, b, s->order[k - 1]); k--)
            s->order[k] = s->order[k - 1];
        s->order[k] = b;
    }
}

static void move(struct scales *s, struct map_partition *p, uint32_t from, uint32_t to)
{
    map_put(s->map, p, map_position(p, from), to);
    s->load[from] -= (double)p->bytes;
    s->load[to] += (double)p->bytes;
    sort_brokers(s);
}

/* The mean of the usable brokers in a rack; NOBODY: in all. A replica above the mean needs a broker for itself, which
 * is left out. */
static double find_level(const struct scales *s, uint32_t rack)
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
enum care {
    CARE_NONE,
    CARE_TOPIC,  /* the target has no more replicas of the topic than the source */
    CARE_COUNTS, /* it has fewer, and also fewer of all topics */
};

struct sweep {
    const double *levels; /* by broker: no move takes it across this; NULL: no such limit */
    enum care care;
};

static bool takes_care(
        const struct replica_map *map, enum care care, const struct map_partition *p, uint32_t from, uint32_t to)
{
    if (care == CARE_NONE)
        return true;
    if (care == CARE_TOPIC)
        return map_topic_replicas(map, p, from) >= map_topic_replicas(map, p, to);
    return map->brokers[from].replicas > map->brokers[to].replicas &&
           map_topic_replicas(map, p, from) > map_topic_replicas(map, p, to);
}

static bool has_room(const struct scales *s, const struct map_partition *p, uint32_t broker)
{
    bool fits = map_has_room(s->map, p, broker);
    s->map->brokers[broker].lacks_room |= !fits;
    return fits;
}

/* NOBODY: it stays. */
static uint32_t find_target(const struct scales *s, struct sweep rules, const struct map_partition *p, uint32_t from)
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
        if (!map_may_move(s->map, p, from, to) || !takes_care(s->map, rules.care, p, from, to))
            continue;
        if (has_room(s, p, to))
            return to;
    }
    return NOBODY;
}

/* Moves the replica on the heaviest broker that can give it away. False: none can. */
static bool move_one(struct scales *s, struct sweep rules, struct map_partition *p)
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

/* False: nothing has moved. */
static bool sweep(struct scales *s, struct sweep rules)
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

static void sweep_to_levels(struct scales *s, bool by_rack)
{
    g_autofree double *levels = g_new0(double, s->map->n_up);
    for (uint32_t b = 0; b < s->map->n_up; b++) {
        uint32_t first = s->map->brokers[b].rack;
        if (!by_rack)
            levels[b] = s->level;
        else
            levels[b] = first < b ? levels[first] : find_level(s, b);
    }
    sweep(s, (struct sweep){levels, CARE_COUNTS});
    sweep(s, (struct sweep){levels, CARE_TOPIC});
    sweep(s, (struct sweep){levels, CARE_NONE});
}

/* ---- exchanges, for a broker whose replicas are all too large for a single move ---- */

static bool can_go(const struct scales *s, const struct map_partition *p, uint32_t from, uint32_t to)
{
    return map_position(p, from) != NOBODY && map_may_move(s->map, p, from, to) && has_room(s, p, to);
}

/* Gives `large` to `to` for smaller replicas among `theirs`, if that pays. */
static bool exchange(struct scales *s, struct map_partition *large, uint32_t from, uint32_t to, const GPtrArray *theirs)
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

/* With each lighter broker it tries the smallest few replicas that no single move can take there. */
static bool relieve(struct scales *s, uint32_t from, GPtrArray *const *held)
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

/* False: nothing has moved. */
static bool exchange_all(struct scales *s)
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

/* After false, `lacks_room` shows the brokers that stand in the way. */
static bool needs_moves(struct scales *s)
{
    for (uint32_t b = 0; b < s->map->n_up; b++)
        s->map->brokers[b].lacks_room = false;
    s->gap = s->level * START_GAP;
    s->dry = true;
    bool found = sweep(s, (struct sweep){0}) || exchange_all(s);
    s->dry = false;
    return found;
}

static void even_out(struct scales *s)
{
    bool first = true;
    while (needs_moves(s)) {
        s->gap = s->level * END_GAP;
        if (first) {
            sweep_to_levels(s, /* by_rack= */ false);
            sweep_to_levels(s, /* by_rack= */ true);
            sweep(s, (struct sweep){.care = CARE_TOPIC});
        }
        first = false;
        while (sweep(s, (struct sweep){0}))
            ;
        s->gap = s->level * START_GAP;
        exchange_all(s);
    }
}

/* A partition that the plan leaves alone changes its order only to undo what the moves did to the leaders. A broker
 * with a few large replicas must not lead them all, so it gains leaders only up to the usual part of its replicas. */
static bool may_lead(void *scales, const struct map_partition *p, uint32_t from, uint32_t to)
{
    const struct scales *s = scales;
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

static struct scales scales_new(struct replica_map *map)
{
    struct scales s = {map, map_by_size(map), g_new0(double, map->n_up), g_new(uint32_t, map->n_up), .n = 0};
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

static void scales_clear(struct scales *s)
{
    g_ptr_array_unref(s->partitions);
    g_free(s->load);
    g_free(s->order);
}

static void warn_of_rest(const struct scales *s)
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
    warn_of_uneven_brokers(s->map, "racks or large partitions", rest);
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
    __attribute__((cleanup(scales_clear))) struct scales s = scales_new(&map);
    even_out(&s);
    level_out(&map, (struct leveling_rules){.unit = UNIT_LEADERSHIP, .allows = may_lead, .ctx = &s});
    map_finish(&map);
    warn_of_rest(&s);
    warn_of_cordoned_brokers(&map);
    return 0;
}
