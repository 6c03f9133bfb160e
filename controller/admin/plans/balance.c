/* The plan that evens out replicas and preferred leaders. */
#include <errno.h>
#include "controller/admin/plans/leveling.h"
#include "controller/admin/plans/warnings.h"
#include "fs/base/explain.h"

/* A broker that is down may only be restarting. Emptying it would copy all its data, so the user must ask for that. */
static int require_running_brokers(const struct replica_map *map)
{
    if (map->n_up == map->n_brokers)
        return 0;
    g_autoptr(GString) ids = g_string_new(NULL);
    for (uint32_t b = map->n_up; b < map->n_brokers; b++)
        g_string_append_printf(ids, "%s%d", ids->len > 0 ? "," : "", map->brokers[b].id);
    bool is_one = map->n_brokers - map->n_up == 1;
    return explain(EBUSY, &map->draft->why,
            "%s %s %s down. Read the plan again when all brokers run, or move the replicas away with "
            ".state/plans/drain/%s",
            is_one ? "broker" : "brokers", ids->str, is_one ? "has replicas but is" : "have replicas but are",
            ids->str);
}

/* Returns the position of the replica that should leave a shared rack, or NOBODY. It prefers the rack with the most
 * replicas of the partition, and then the broker with the most replicas. */
static uint32_t find_crowded(const struct replica_map *map, const struct map_partition *p)
{
    uint32_t best = NOBODY;
    uint64_t highest = UINT64_C(2) << 32;
    if (map_is_pinned(map, p))
        return NOBODY;
    for (uint32_t k = 0; k < p->n; k++) {
        const struct map_broker *b = &map->brokers[p->on[k]];
        uint64_t crowding = (uint64_t)map_in_rack(map, p, p->on[k]) << 32 | b->replicas;
        if (b->usable && crowding >= highest) {
            highest = crowding;
            best = k;
        }
    }
    return best;
}

/* Returns whether some rack has at least two fewer replicas of the partition than the rack of `from`. `racks` has one
 * broker of each rack. */
static bool has_emptier_rack(
        const struct replica_map *map, const struct map_partition *p, uint32_t from, const GArray *racks)
{
    for (guint i = 0; i < racks->len; i++)
        if (map_in_rack(map, p, g_array_index(racks, uint32_t, i)) + 2 <= map_in_rack(map, p, from))
            return true;
    return false;
}

static bool lacks_room_in_emptier_rack(const struct replica_map *map, const struct map_partition *p, uint32_t from)
{
    for (uint32_t b = 0; b < map->n_up; b++)
        if (map->brokers[b].usable && map_in_rack(map, p, b) + 2 <= map_in_rack(map, p, from) &&
                !map_has_room(map, p, b))
            return true;
    return false;
}

/* Moves replicas out of shared racks, except where that would take a disk beyond the limit. Returns one partition that
 * still shares a rack for that reason, or NULL. */
static const struct map_partition *spread_over_racks(struct replica_map *map)
{
    const struct map_partition *crowded = NULL;
    g_autoptr(GArray) racks = g_array_new(FALSE, FALSE, sizeof(uint32_t));
    for (uint32_t b = 0; b < map->n_up; b++)
        if (map->brokers[b].rack == b)
            g_array_append_val(racks, b);
    FOREACH_PLACED (p, map)
        for (uint32_t k; (k = find_crowded(map, p)) != NOBODY && has_emptier_rack(map, p, p->on[k], racks);) {
            uint32_t to = map_choose(map, p, k);
            if (to == NOBODY || map_in_rack(map, p, to) + 2 > map_in_rack(map, p, p->on[k]) ||
                    !map_has_room(map, p, to)) {
                if (lacks_room_in_emptier_rack(map, p, p->on[k]))
                    crowded = p;
                break;
            }
            map_put(map, p, k, to);
        }
    return crowded;
}

struct range {
    uint32_t least, most;
};

static struct range range_of(const struct replica_map *map, bool leaders)
{
    struct range r = {UINT32_MAX, 0};
    for (const struct map_broker *b = map->brokers; b && b < map->brokers + map->n_up; b++)
        if (b->usable) {
            r.least = MIN(r.least, leaders ? b->leaders : b->replicas);
            r.most = MAX(r.most, leaders ? b->leaders : b->replicas);
        }
    return r;
}

static bool is_even(struct range r)
{
    return r.most <= (uint64_t)r.least + 1;
}

static void warn_of_rest(const struct replica_map *map)
{
    struct range replicas = range_of(map, false), leaders = range_of(map, true);
    if (is_even(replicas) && is_even(leaders))
        return;
    g_autofree char *rest = g_strdup_printf("%u to %u replicas and %u to %u preferred leaders", replicas.least,
            replicas.most, leaders.least, leaders.most);
    warn_of_uneven_brokers(map, NULL, rest);
}

int balance_plan(struct draft *d)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.skips_deleted = true});
    if (err == 0)
        err = require_running_brokers(&map);
    if (err == 0)
        err = map_require_all_movable(&map);
    if (err != 0)
        return err;
    const struct map_partition *crowded = spread_over_racks(&map);
    if (!is_even(range_of(&map, false)))
        level_out(&map, (struct leveling_rules){.unit = UNIT_REPLICA});
    map_revise(&map);
    if (!is_even(range_of(&map, true)))
        do
            level_out(&map, (struct leveling_rules){.unit = UNIT_LEADERSHIP});
        while (!is_even(range_of(&map, true)) && level_by_exchange(&map));
    map_finish(&map);
    if (crowded)
        draft_warn(d, "replicas still share a rack, as in %s-%d, because the disks in other racks lack the free space",
                crowded->topic, crowded->was->partition);
    warn_of_rest(&map);
    warn_of_cordoned_brokers(&map);
    return 0;
}
