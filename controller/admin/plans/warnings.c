#include "controller/admin/plans/warnings.h"

/* ---- racks ---- */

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

/* Counts the racks of these brokers. A broker that is down is left out, or with `with_down` counts as a rack of its
 * own. */
static uint32_t count_racks(const struct replica_map *map, const uint32_t *brokers, uint32_t n, bool with_down)
{
    uint32_t racks = 0;
    for (uint32_t k = 0; k < n; k++) {
        bool counts = with_down || brokers[k] < map->n_up;
        for (uint32_t before = 0; before < k; before++)
            counts &= map->brokers[brokers[before]].former_rack != map->brokers[brokers[k]].former_rack;
        racks += counts;
    }
    return racks;
}

/* Returns whether the partition ends up in fewer racks than before, although it has enough replicas for more. */
static bool loses_rack(const struct replica_map *map, const struct map_partition *p, bool with_down)
{
    uint32_t racks = count_racks(map, p->on, p->n, /* with_down= */ true), n = p->was->replicas->n;
    if (racks == p->n)
        return false;
    g_autofree uint32_t *was = g_new(uint32_t, n);
    for (uint32_t k = 0; k < n; k++)
        was[k] = map_index(map, p->was->replicas->id[k]);
    return racks < count_racks(map, was, n, with_down);
}

struct finding {
    const struct map_partition *first;
    uint32_t n;
};

static void note(struct finding *f, const struct map_partition *p)
{
    if (f->n++ == 0)
        f->first = p;
}

static void warn_of_lost_racks(const struct replica_map *map)
{
    struct finding shrunk = {0}, moved = {0}, unsure = {0};
    FOREACH_PLACED (p, map) {
        bool shrinks = p->n < p->was->replicas->n;
        if (!map_has_changed(map, p))
            continue;
        if (loses_rack(map, p, /* with_down= */ false))
            note(shrinks ? &shrunk : &moved, p);
        else if (loses_rack(map, p, /* with_down= */ true))
            note(&unsure, p);
    }
    if (shrunk.first)
        draft_warn(map->draft,
                "%s-%d keeps its leaders and in-sync replicas, although they share a rack. To spread them "
                "afterwards, use .state/plans/balance",
                shrunk.first->topic, shrunk.first->was->partition);
    if (moved.first)
        draft_warn(map->draft,
                "some partitions (%u) lose a rack, such as %s-%d, because no broker in another rack can take the "
                "replica",
                moved.n, moved.first->topic, moved.first->was->partition);
    if (unsure.first)
        draft_warn(map->draft,
                "some partitions (%u) may lose a rack, such as %s-%d: their replicas will share one, and the rack of "
                "a broker that is down is unknown",
                unsure.n, unsure.first->topic, unsure.first->was->partition);
}

/* ---- replicas and brokers ---- */

static void warn_of_lagging_replica(const struct replica_map *map)
{
    FOREACH_PLACED (p, map) {
        if (!map_has_changed(map, p))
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

static bool was_empty(const struct map_broker *b)
{
    return b->usable && b->had_replicas == 0;
}

/* Nothing in the cluster distinguishes a drained broker from a new one. The suggested path names all empty brokers,
 * unless that would leave none to take the replicas. */
static void warn_of_empty_brokers(const struct replica_map *map)
{
    const struct map_broker *filled = NULL;
    bool all_empty = true;
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++) {
        all_empty &= !b->usable || was_empty(b);
        if (was_empty(b) && b->replicas > 0 && !filled)
            filled = b;
    }
    if (!filled)
        return;
    if (map->n_usable == 1) {
        draft_warn(map->draft, "the plan sends replicas to broker %d, which is empty. No other broker can take them",
                filled->id);
        return;
    }
    g_autoptr(GString) name = g_string_new(NULL);
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_brokers; b++)
        if (b == filled || (was_empty(b) && !all_empty) || broker_ids_contain(map->scope.drained, b->id))
            g_string_append_printf(name, "%s%d", name->len > 0 ? "," : "", b->id);
    draft_warn(map->draft,
            "the plan sends replicas to broker %d, which is empty. If you have drained it, name all brokers that must "
            "stay empty, as in .state/plans/drain/%s",
            filled->id, name->str);
}

static void warn_of_unpinned(const struct replica_map *map)
{
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++)
        if (b->cordoned && b->replicas < b->had_replicas)
            draft_warn(map->draft,
                    "the plan also takes some replicas (%u) off broker %d, because Kafka refuses any target that names "
                    "a cordoned broker",
                    b->had_replicas - b->replicas, b->id);
}

void warn_of_plan(const struct replica_map *map)
{
    bool of_cluster = !map->scope.topic && !map->scope.drained;
    if (of_cluster || map->draft->entries->len > 0)
        warn_of_missing_rack(map);
    warn_of_lagging_replica(map);
    warn_of_lost_racks(map);
    warn_of_unpinned(map);
    if (map->scope.drained)
        warn_of_empty_brokers(map);
    g_autoptr(GArray) of_space = space_warnings(map->draft->space);
    for (guint i = 0; i < of_space->len; i++)
        draft_warn(map->draft, "%s", g_array_index(of_space, struct space_warning, i).text);
}

/* ---- what stays uneven ---- */

void warn_of_uneven_brokers(const struct replica_map *map, const char *other_cause, const char *rest)
{
    g_autoptr(GPtrArray) causes = g_ptr_array_new();
    bool has_racks = false, has_cordoned = false;
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++) {
        has_racks |= b->has_rack;
        has_cordoned |= b->cordoned && b->replicas > 0;
    }
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++) {
        if (!b->lacks_room)
            continue;
        draft_warn(map->draft,
                "more copies would take a disk of broker %d beyond %d %%, so brokers are left with %s. If the moves "
                "free space there, read the plan again afterwards",
                b->id, SPACE_LIMIT_PERCENT, rest);
        return;
    }
    if (has_cordoned)
        g_ptr_array_add(causes, (char *)"a cordoned broker");
    if (has_racks)
        g_ptr_array_add(causes, (char *)"racks");
    if (other_cause || causes->len == 0)
        g_ptr_array_add(causes, (char *)(other_cause ? other_cause : "the replication factors"));
    g_ptr_array_add(causes, NULL);
    g_autofree char *cause = g_strjoinv(" or ", (char **)causes->pdata);
    draft_warn(map->draft, "because of %s, brokers are left with %s", cause, rest);
}

void warn_of_cordoned_brokers(const struct replica_map *map)
{
    for (const struct map_broker *b = map->brokers; b < map->brokers + map->n_up; b++)
        if (!b->usable && b->replicas > 0)
            draft_warn(map->draft,
                    "broker %d is cordoned, and keeps its replicas. The plan leaves out their partitions (%u), because "
                    "Kafka refuses any target that names it. To move them, use .state/plans/drain/%d",
                    b->id, b->replicas, b->id);
}
