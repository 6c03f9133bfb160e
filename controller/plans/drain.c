/* The plan that moves all replicas of one broker to the other live brokers. */
#include "controller/plans/replica_map.h"

GArray *drain_brokers(struct mirror *m)
{
    __attribute__((cleanup(draft_clear))) struct draft d = draft_new(m);
    AUTO_MAP map;
    map_read(&map, &d, (struct map_scope){.topic = "", .broker = -1});
    GArray *ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (uint32_t i = 0; i < map.n_brokers; i++)
        g_array_append_val(ids, map.brokers[i].id);
    g_array_sort(ids, id_compare);
    return ids;
}

static uint32_t position_of(const struct broker_ids *replicas, int32_t broker)
{
    uint32_t i = 0;
    while (replicas->id[i] != broker)
        i++;
    return i;
}

/* An early choice cannot know which later ones are forced, so all are revised. */
static int replace_all(struct replica_map *map, int32_t broker)
{
    enum { PASSES = 3 };
    for (int pass = 0; pass < PASSES; pass++)
        FOREACH_PLACED (p, map) {
            uint32_t position = position_of(p->was->replicas, broker);
            map_put(map, p, position, map_index(map, broker));
            int err = map_place(map, p, position, NULL);
            if (err != 0)
                return err;
        }
    return 0;
}

int drain_plan(struct draft *d, int32_t broker)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.broker = broker});
    FOREACH_PLACED (p, &map)
        if (err == 0)
            err = map_require_movable(&map, p);
    if (err == 0)
        err = replace_all(&map, broker);
    if (err == 0)
        map_finish(&map);
    return err;
}
