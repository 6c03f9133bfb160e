#include "controller/admin/plans/leveling.h"

#include <string.h>

/* A set of registered brokers has one bit for each. */
typedef uint64_t word;
enum { BITS = 64 };

/* Each move takes the best unit of a sample. A larger cluster gets a smaller sample, because a single move matters less
 * there. */
enum { MIN_SAMPLE = 3, MAX_SAMPLE = 32, SAMPLED_PER_CLUSTER = 1 << 17 };

struct unit_entry {
    struct map_partition *partition;
    /* The brokers that it could move to when last checked, so that a search need not visit every partition. */
    word targets[];
};

/* The units of one broker. */
struct holder {
    GArray *units; /* struct unit_entry, shuffled, so that a sample has many topics */
    uint32_t cursor;
    word *reach; /* The brokers that its units can move to. It may have too many until measure_reach() runs. */
    word *rack;  /* the brokers of its rack */
    bool stuck;  /* It has no useful move in this round. */
};

struct leveling {
    struct replica_map *map;
    struct leveling_rules rules;
    uint32_t n, words, sample;
    bool rough; /* A move does not update the `reach` of the partition's other brokers. */
    struct holder *holders;
    word *usable;
    /* The brokers that have lacked disk space for a unit. find_targets() checks the space of only these. */
    word *tight;
    word *targets, *unseen; /* scratch space, like the next two */
    uint32_t *queue, *previous;
    GRand *shuffle;
};

static bool has(const word *set, uint32_t broker)
{
    return set[broker / BITS] >> broker % BITS & 1;
}

static void include(word *set, uint32_t broker)
{
    set[broker / BITS] |= (word)1 << broker % BITS;
}

static void exclude(word *set, uint32_t broker)
{
    set[broker / BITS] &= ~((word)1 << broker % BITS);
}

static uint32_t load(const struct leveling *v, uint32_t broker)
{
    return v->holders[broker].units->len;
}

static struct unit_entry *unit_at(const struct leveling *v, uint32_t broker, uint32_t index)
{
    return (void *)(v->holders[broker].units->data + index * (sizeof(struct unit_entry) + v->words * sizeof(word)));
}

static bool is_unit(const struct leveling *v, const struct map_partition *p, uint32_t position)
{
    enum unit unit = v->rules.unit;
    return v->map->brokers[p->on[position]].usable &&
           (unit == UNIT_REPLICA || (unit == UNIT_FOLLOWER) == (position > 0));
}

static int of_topic(const struct leveling *v, const struct map_partition *p, uint32_t broker)
{
    if (v->rules.unit == UNIT_REPLICA)
        return map_topic_replicas(v->map, p, broker);
    if (v->rules.unit == UNIT_FOLLOWER)
        return map_topic_replicas(v->map, p, broker) - map_topic_leaders(v->map, p, broker);
    return map_topic_leaders(v->map, p, broker);
}

/* ---- where a unit can go ---- */

static void find_targets(const struct leveling *v, const struct map_partition *p, uint32_t from, word *ret)
{
    const struct replica_map *map = v->map;
    bool copies = v->rules.unit != UNIT_LEADERSHIP;
    uint32_t at_home = copies ? map_in_rack(map, p, from) : 0;
    memset(ret, 0, v->words * sizeof(word));
    if (map_is_pinned(map, p))
        return;
    if (copies)
        memcpy(ret, v->usable, v->words * sizeof(word));
    for (uint32_t k = 0; k < p->n; k++) {
        uint32_t b = p->on[k];
        if (b >= v->n)
            continue;
        if (!copies && b != from && map->brokers[b].usable)
            include(ret, b);
        if (!copies)
            continue;
        exclude(ret, b);
        if (map->brokers[b].rack != map->brokers[from].rack && (at_home == 1 || map_in_rack(map, p, b) >= at_home))
            for (uint32_t w = 0; w < v->words; w++)
                ret[w] &= ~v->holders[b].rack[w];
    }
    for (uint32_t w = 0; w < v->words; w++)
        for (word next = ret[w] & v->tight[w]; next; next &= next - 1) {
            uint32_t to = w * BITS + (uint32_t)__builtin_ctzll(next);
            if (!map_has_room(map, p, to))
                exclude(ret, to);
        }
    for (uint32_t to = 0; v->rules.allows && to < v->n; to++)
        if (has(ret, to) && !v->rules.allows(v->rules.ctx, p, from, to))
            exclude(ret, to);
}

static void extend_reach(struct leveling *v, const struct map_partition *p, uint32_t from, word *ret_targets)
{
    find_targets(v, p, from, ret_targets);
    for (uint32_t w = 0; w < v->words; w++)
        v->holders[from].reach[w] |= ret_targets[w];
}

static void measure_reach(struct leveling *v, uint32_t from)
{
    memset(v->holders[from].reach, 0, v->words * sizeof(word));
    for (uint32_t i = 0; i < load(v, from); i++)
        extend_reach(v, unit_at(v, from, i)->partition, from, unit_at(v, from, i)->targets);
}

/* Inserts the unit at a random index. The seed is fixed, so that plans are reproducible. */
static void add_unit(struct leveling *v, struct map_partition *p, uint32_t broker)
{
    GArray *units = v->holders[broker].units;
    uint32_t last = units->len, index = (uint32_t)g_rand_int_range(v->shuffle, 0, (gint32)last + 1);
    g_array_set_size(units, last + 1);
    struct unit_entry *u = unit_at(v, broker, index);
    memmove(unit_at(v, broker, last), u, g_array_get_element_size(units));
    u->partition = p;
    extend_reach(v, p, broker, u->targets);
}

/* ---- one move ---- */

/* Scores a move; higher is better. Copying less data counts most, and spreading the topic comes next. Ties go to a move
 * that helps to even out the leaders or, for UNIT_LEADERSHIP, to a partition that is in the plan anyway. */
static int64_t merit(const struct leveling *v, const struct map_partition *p, uint32_t from, uint32_t to)
{
    const struct replica_map *map = v->map;
    int64_t spread = of_topic(v, p, from) - of_topic(v, p, to);
    if (v->rules.unit == UNIT_LEADERSHIP) {
        bool in_plan = map->brokers[from].id != p->was->replicas->id[0];
        for (uint32_t k = 0; k < p->n; k++)
            in_plan |= !map_was_on(map, p, p->on[k]);
        return 2 * spread + in_plan;
    }
    int64_t saved = map_was_on(map, p, to) - map_was_on(map, p, from);
    bool needs_leader = map->brokers[from].leaders > map->brokers[to].leaders + 1 &&
                        map_topic_leaders(map, p, from) > map_topic_leaders(map, p, to);
    bool suits_leaders = (p->on[0] == from) == needs_leader;
    return saved * (INT64_C(1) << 40) + 2 * spread + suits_leaders;
}

/* Returns the index of the best unit of `from` to move to `to`. If there is none, it makes the `reach` of `from` exact
 * and returns NOBODY. */
static uint32_t pick(struct leveling *v, uint32_t from, uint32_t to)
{
    struct holder *h = &v->holders[from];
    uint32_t best = NOBODY, n = h->units->len;
    int64_t highest = INT64_MIN;
    for (uint32_t seen = 0, found = 0; seen < n && found < v->sample && (found == 0 || seen < 16 * v->sample); seen++) {
        h->cursor = h->cursor + 1 < n ? h->cursor + 1 : 0;
        struct unit_entry *u = unit_at(v, from, h->cursor);
        if (has(u->targets, to))
            find_targets(v, u->partition, from, u->targets);
        if (!has(u->targets, to))
            continue;
        if (!map_has_room(v->map, u->partition, to)) {
            v->map->brokers[to].lacks_room = true;
            include(v->tight, to);
            continue;
        }
        found++;
        int64_t its = merit(v, u->partition, from, to);
        if (its > highest) {
            highest = its;
            best = h->cursor;
        }
    }
    if (best == NOBODY)
        measure_reach(v, from);
    return best;
}

/* A move invalidates the indexes of both brokers' units. */
static void move(struct leveling *v, uint32_t from, uint32_t index, uint32_t to)
{
    struct map_partition *p = unit_at(v, from, index)->partition;
    g_array_remove_index_fast(v->holders[from].units, index);
    map_put(v->map, p, map_position(p, from), to);
    add_unit(v, p, to);
    for (uint32_t k = 0; !v->rough && k < p->n; k++)
        if (p->on[k] != to && is_unit(v, p, k))
            extend_reach(v, p, p->on[k], v->targets);
}

/* ---- chains ---- */

/* Searches breadth-first for the broker with the fewest units that `start` can reach, and prefers the nearest.
 * `previous` then has the shortest path to it. On a shortest path, even two moves of the same partition keep the rule
 * about racks. */
static uint32_t find_lightest(struct leveling *v, uint32_t start, bool chains)
{
    uint32_t best = start, n = 0;
    memcpy(v->unseen, v->usable, v->words * sizeof(word));
    exclude(v->unseen, start);
    v->queue[n++] = start;
    for (uint32_t i = 0; i < n && (chains || i == 0); i++)
        for (uint32_t w = 0; w < v->words; w++)
            for (word next = v->holders[v->queue[i]].reach[w] & v->unseen[w]; next; next &= next - 1) {
                uint32_t b = w * BITS + (uint32_t)__builtin_ctzll(next);
                exclude(v->unseen, b);
                v->previous[b] = v->queue[i];
                v->queue[n++] = b;
                best = load(v, b) < load(v, best) ? b : best;
            }
    return best;
}

/* Moves one unit from `start` toward a broker with at least two fewer. Returns false if that is impossible. */
static bool relieve(struct leveling *v, uint32_t start, bool chains)
{
    uint32_t *picked = v->queue; /* For each broker of the chain, the index of the unit that it receives. */
    for (;;) {
        uint32_t end = find_lightest(v, start, chains), b = end;
        if (load(v, end) + 2 > load(v, start))
            return false;
        while (b != start && (picked[b] = pick(v, v->previous[b], b)) != NOBODY)
            b = v->previous[b];
        if (b != start)
            continue;
        /* Each broker gives before it receives, so the indexes stay valid. */
        for (b = end; b != start; b = v->previous[b])
            move(v, v->previous[b], picked[b], b);
        return true;
    }
}

/* Returns the broker with the most units that is not stuck. If all are stuck, it clears their flags for the next round
 * and returns NOBODY. */
static uint32_t find_heaviest(struct leveling *v)
{
    uint32_t best = NOBODY;
    for (uint32_t b = 0; b < v->n; b++)
        if (!v->holders[b].stuck && (best == NOBODY || load(v, b) > load(v, best)))
            best = b;
    for (uint32_t b = 0; best == NOBODY && b < v->n; b++)
        v->holders[b].stuck = false;
    return best;
}

/* Returns whether any unit has moved. */
static bool relieve_all(struct leveling *v, bool chains)
{
    bool moved = false;
    for (uint32_t b; (b = find_heaviest(v)) != NOBODY;) {
        v->holders[b].stuck = !relieve(v, b, chains);
        moved |= !v->holders[b].stuck;
    }
    return moved;
}

/* ---- creation and destruction ---- */

static struct leveling leveling_new(struct replica_map *map, struct leveling_rules rules)
{
    uint32_t n = map->n_up, words = n / BITS + 1;
    struct leveling v = {map, rules, n, words,
            .sample = CLAMP(SAMPLED_PER_CLUSTER / (map->n_partitions + 1), MIN_SAMPLE, MAX_SAMPLE),
            .holders = g_new0(struct holder, n), .usable = g_new0(word, words), .targets = g_new(word, words),
            .unseen = g_new(word, words), .queue = g_new(uint32_t, n), .previous = g_new(uint32_t, n),
            .shuffle = g_rand_new_with_seed(1), .tight = g_new0(word, words)};
    for (uint32_t b = 0; b < n; b++) {
        v.holders[b] =
                (struct holder){.units = g_array_new(FALSE, FALSE, sizeof(struct unit_entry) + words * sizeof(word)),
                        .reach = g_new0(word, words),
                        .rack = g_new0(word, words)};
        if (map->brokers[b].usable)
            include(v.usable, b);
        for (uint32_t other = 0; other < n; other++)
            if (map->brokers[other].rack == map->brokers[b].rack)
                include(v.holders[b].rack, other);
    }
    FOREACH_PLACED (p, map)
        for (uint32_t k = 0; k < p->n; k++)
            if (is_unit(&v, p, k))
                add_unit(&v, p, p->on[k]);
    return v;
}

static void leveling_clear(struct leveling *v)
{
    for (uint32_t b = 0; b < v->n; b++) {
        g_array_unref(v->holders[b].units);
        g_free(v->holders[b].reach);
        g_free(v->holders[b].rack);
    }
    g_free(v->holders);
    g_free(v->usable);
    g_free(v->tight);
    g_free(v->targets);
    g_free(v->unseen);
    g_free(v->queue);
    g_free(v->previous);
    g_rand_free(v->shuffle);
}

#define AUTO_LEVELING __attribute__((cleanup(leveling_clear))) struct leveling

void level_out(struct replica_map *map, struct leveling_rules rules)
{
    AUTO_LEVELING v = leveling_new(map, rules);
    /* A move can open new targets to the partition's other replicas. Finding one such unit costs a scan of its broker's
     * units, so the first round, which makes most of the moves, ignores those targets. */
    v.rough = true;
    relieve_all(&v, /* chains= */ false);
    v.rough = false;
    for (uint32_t b = 0; b < v.n; b++)
        measure_reach(&v, b);
    while (relieve_all(&v, /* chains= */ false) || relieve_all(&v, /* chains= */ true))
        ;
}

/* ---- exchanges ---- */

static bool needs_return(const struct replica_map *map, uint32_t from, uint32_t to)
{
    return map->brokers[from].replicas <= map->brokers[to].replicas;
}

struct exchange {
    struct leveling leaders, followers;
};

static bool may_exchange(const struct exchange *x, uint32_t from, uint32_t to)
{
    return has(x->leaders.holders[from].reach, to) &&
           (!needs_return(x->leaders.map, from, to) || has(x->followers.holders[to].reach, from));
}

/* Returns false if it finds no suitable units. pick() has then corrected `reach`, so may_exchange() rules this pair
 * out. */
static bool exchange(struct exchange *x, uint32_t from, uint32_t to)
{
    bool returns = needs_return(x->leaders.map, from, to);
    uint32_t ours = pick(&x->leaders, from, to), theirs = returns ? pick(&x->followers, to, from) : 0;
    if (ours == NOBODY || theirs == NOBODY)
        return false;
    move(&x->leaders, from, ours, to);
    if (returns)
        move(&x->followers, to, theirs, from);
    return true;
}

static bool exchange_with_lightest(struct exchange *x, uint32_t from)
{
    const struct leveling *v = &x->leaders;
    uint32_t to;
    do {
        to = from;
        for (uint32_t b = 0; b < v->n; b++)
            to = load(v, b) < load(v, to) && may_exchange(x, from, b) ? b : to;
        if (load(v, to) + 2 > load(v, from))
            return false;
    } while (!exchange(x, from, to));
    return true;
}

/* Makes one exchange that gains nothing by itself, but supplies the missing link in a chain of UNIT_LEADERSHIP
 * moves. */
static bool exchange_within_chain(struct exchange *x)
{
    AUTO_LEVELING v = leveling_new(x->leaders.map, (struct leveling_rules){.unit = UNIT_LEADERSHIP});
    g_autofree uint32_t *upstream = g_new0(uint32_t, v.n), *downstream = g_new0(uint32_t, v.n);
    for (uint32_t b = 0; b < v.n; b++) {
        downstream[b] = load(&v, find_lightest(&v, b, /* chains= */ true));
        for (uint32_t reached = 0; reached < v.n; reached++)
            if (!has(v.unseen, reached))
                upstream[reached] = MAX(upstream[reached], load(&v, b));
    }
    for (uint32_t from = 0; from < v.n; from++)
        for (uint32_t to = 0; to < v.n; to++)
            if (upstream[from] >= downstream[to] + 2 && may_exchange(x, from, to) && exchange(x, from, to))
                return true;
    return false;
}

bool level_by_exchange(struct replica_map *map)
{
    struct exchange x = {leveling_new(map, (struct leveling_rules){.unit = UNIT_LEADER}),
            leveling_new(map, (struct leveling_rules){.unit = UNIT_FOLLOWER})};
    bool moved = false;
    for (uint32_t b; (b = find_heaviest(&x.leaders)) != NOBODY;) {
        x.leaders.holders[b].stuck = !exchange_with_lightest(&x, b);
        moved |= !x.leaders.holders[b].stuck;
    }
    moved = moved || exchange_within_chain(&x);
    leveling_clear(&x.leaders);
    leveling_clear(&x.followers);
    return moved;
}
