/* The plan that moves all replicas of some brokers to the other live brokers. */
#include "controller/admin/plans/rules.h"

GArray *drain_brokers(struct mirror *m)
{
    __attribute__((cleanup(draft_clear))) struct draft d = draft_new(m);
    AUTO_MAP map;
    map_read(&map, &d, (struct map_scope){.topic = ""});
    GArray *ids = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (uint32_t i = 0; i < map.n_brokers; i++)
        g_array_append_val(ids, map.brokers[i].id);
    g_array_sort(ids, id_compare);
    return ids;
}

static int replace(struct replica_map *map, struct map_partition *p)
{
    int err = 0;
    for (uint32_t k = 0; err == 0 && k < p->n; k++)
        if (broker_ids_contain(map->scope.drained, p->was->replicas->id[k]))
            err = map_place(map, p, k);
    return err != 0 ? err : map_unpin(map, p);
}

/* Large partitions fit on the fewest brokers, so they are placed first. An early choice cannot know which later ones
 * will be forced, so further passes place every replica again. */
static int replace_all(struct replica_map *map)
{
    enum { PASSES = 3 };
    g_autoptr(GPtrArray) partitions = map_by_size(map);
    int err = 0;
    for (int pass = 0; pass < PASSES; pass++)
        for (guint i = 0; err == 0 && i < partitions->len; i++)
            err = replace(map, partitions->pdata[i]);
    return err;
}

int drain_plan(struct draft *d, const struct broker_ids *brokers)
{
    AUTO_MAP map;
    int err = map_read(&map, d, (struct map_scope){.drained = brokers});
    FOREACH_PLACED (p, &map)
        if (err == 0)
            err = map_require_movable(&map, p);
    if (err == 0)
        err = replace_all(&map);
    if (err != 0)
        return err;
    map_revise(&map);
    map_finish(&map);
    return 0;
}
