#include "controller/admin/drain.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/admin.h"
#include "controller/admin/lookup.h"
#include "controller/admin/placement.h"
#include "fs/base/explain.h"
#include "fs/base/text.h"

struct load {
    unsigned replicas, preferred_leaders;
};

struct drain {
    struct mirror *mirror;
    int32_t broker;
    GArray *live;      /* struct placement_broker */
    GHashTable *loads; /* broker id -> struct load */
    GArray *entries;   /* struct reassignment_entry: the broker's partitions */
    GArray *targets;   /* those of `live` that take new replicas */
    int err;           /* the first obstacle, with `why` */
    char *why;
};

static void drain_clear(struct drain *d)
{
    g_array_unref(d->live);
    g_array_unref(d->targets);
    g_hash_table_unref(d->loads);
    g_array_unref(d->entries);
    g_free(d->why);
}

static struct load *load_of(const struct drain *d, int32_t broker)
{
    struct load *load = g_hash_table_lookup(d->loads, GINT_TO_POINTER(broker));
    if (!load) {
        load = g_new0(struct load, 1);
        g_hash_table_insert(d->loads, GINT_TO_POINTER(broker), load);
    }
    return load;
}

static void count(const struct drain *d, int32_t broker, uint32_t position)
{
    struct load *load = load_of(d, broker);
    load->replicas++;
    load->preferred_leaders += position == 0;
}

/* ---- reading the cluster ---- */

static const char *obstacle(struct mirror *m, const char *topic, const struct partition_assignment *p)
{
    struct leader_and_isr state = {0};
    bool has_leader = lookup_partition_state(m, topic, p->partition, &state) && lookup_is_registered(m, state.leader);
    leader_and_isr_clear(&state);
    return lookup_topic_is_marked(m, topic) ? "is being deleted, and Kafka does not move it"
           : partition_is_moving(p)         ? "is moving"
           : !has_leader                    ? "has no leader to copy from"
                                            : NULL;
}

static void read_topic(struct drain *d, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = lookup_data(d->mirror, path);
    g_autoptr(TopicAssignment) t = NULL;
    if (data && !topic_assignment_decode(data, &t, NULL) && d->err == 0)
        d->err = explain(data == &bytes_denied ? EACCES : EINVAL, &d->why, "cannot read the assignment of %s", topic);
    for (guint i = 0; t && i < t->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(t->partitions, struct partition_assignment, i);
        for (uint32_t k = 0; k < p->replicas->n; k++)
            count(d, p->replicas->id[k], k);
        if (d->err == 0 && p->replicas->n == 0 && mirror_exists(d->mirror, DIALECT_ORIGIN))
            d->err = explain(
                    EOPNOTSUPP, &d->why, "the cluster does not tell the replicas of %s-%d", topic, p->partition);
        if (d->err != 0 || !broker_ids_contain(p->replicas, d->broker))
            continue;
        const char *why = obstacle(d->mirror, topic, p);
        if (why)
            d->err = explain(EBUSY, &d->why, "%s-%d %s", topic, p->partition, why);
        reassignment_add(d->entries, topic, p->partition, p->replicas);
    }
}

static struct drain read_cluster(struct mirror *m, int32_t broker)
{
    struct drain d = {.mirror = m,
            .broker = broker,
            .live = admin_registered_brokers(m),
            .targets = admin_placement_brokers(m, 0),
            .loads = g_hash_table_new_full(NULL, NULL, NULL, g_free),
            .entries = reassignment_list_new()};
    g_autoptr(Bytes) data = lookup_data(m, "/brokers/topics");
    g_autoptr(GPtrArray) topics = mirror_children(m, "/brokers/topics");
    if (!topics || data == &bytes_denied) {
        d.err = explain(EACCES, &d.why, "cannot list the topics");
        return d;
    }
    g_ptr_array_sort(topics, text_compare);
    for (guint i = 0; i < topics->len; i++)
        read_topic(&d, topics->pdata[i]);
    return d;
}

GArray *drain_brokers(struct mirror *m)
{
    __attribute__((cleanup(drain_clear))) struct drain d = read_cluster(m, -1);
    GArray *ids = lookup_brokers(m);
    for (guint i = 0; i < ids->len; i++)
        g_hash_table_remove(d.loads, GINT_TO_POINTER(g_array_index(ids, int32_t, i)));
    g_autoptr(GList) dead = g_hash_table_get_keys(d.loads);
    for (const GList *l = dead; l; l = l->next)
        g_array_append_vals(ids, &(int32_t){GPOINTER_TO_INT(l->data)}, 1);
    g_array_sort(ids, id_compare);
    return ids;
}

/* ---- choosing ---- */

/* How many of the partition's remaining replicas are in this rack. */
static unsigned in_rack(const struct drain *d, const struct broker_ids *replicas, const char *rack)
{
    unsigned n = 0;
    for (guint i = 0; rack && i < d->live->len; i++) {
        const struct placement_broker *b = &g_array_index(d->live, struct placement_broker, i);
        n += b->id != d->broker && broker_ids_contain(replicas, b->id) && g_strcmp0(b->rack, rack) == 0;
    }
    return n;
}

/* The broker in the least used rack, then with the fewest replicas, then with the fewest leaders. -1: none is spare. */
static int32_t choose(const struct drain *d, const struct broker_ids *replicas, uint32_t position)
{
    int32_t best = -1;
    uint64_t lowest = UINT64_MAX;
    for (guint i = 0; i < d->targets->len; i++) {
        const struct placement_broker *b = &g_array_index(d->targets, struct placement_broker, i);
        if (broker_ids_contain(replicas, b->id))
            continue;
        const struct load *load = load_of(d, b->id);
        uint64_t cost = (uint64_t)in_rack(d, replicas, b->rack) << 48 | (uint64_t)load->replicas << 24 |
                        (position == 0 ? load->preferred_leaders : 0);
        if (cost < lowest) {
            lowest = cost;
            best = b->id;
        }
    }
    return best;
}

static uint32_t position_of(const struct broker_ids *replicas, int32_t broker)
{
    uint32_t i = 0;
    while (replicas->id[i] != broker)
        i++;
    return i;
}

/* Fills `chosen` for each entry. An early choice cannot know which later ones are forced, so all are revised. */
static int choose_all(const struct drain *d, int32_t *chosen, char **ret_why)
{
    enum { PASSES = 3 };
    for (int pass = 0; pass < PASSES; pass++)
        for (guint i = 0; i < d->entries->len; i++) {
            const struct reassignment_entry *e = &g_array_index(d->entries, struct reassignment_entry, i);
            uint32_t position = position_of(e->replicas, d->broker);
            if (pass > 0) {
                load_of(d, chosen[i])->replicas--;
                load_of(d, chosen[i])->preferred_leaders -= position == 0;
            }
            chosen[i] = choose(d, e->replicas, position);
            if (chosen[i] < 0)
                return explain(EINVAL, ret_why, "%s-%d has no spare broker: every other live broker holds a replica%s",
                        e->topic, e->partition, d->targets->len < d->live->len ? " or is cordoned" : "");
            count(d, chosen[i], position);
        }
    return 0;
}

int drain_plan(struct mirror *m, int32_t broker, const GArray *cordoned, struct bytes **ret, char **ret_why)
{
    __attribute__((cleanup(drain_clear))) struct drain d = read_cluster(m, broker);
    for (guint k = 0; k < cordoned->len; k++)
        for (guint i = d.targets->len; i-- > 0;)
            if (g_array_index(d.targets, struct placement_broker, i).id == g_array_index(cordoned, int32_t, k))
                g_array_remove_index(d.targets, i);
    g_autofree int32_t *chosen = g_new0(int32_t, d.entries->len + 1);
    int err = d.err != 0 ? explain(d.err, ret_why, "%s", d.why) : choose_all(&d, chosen, ret_why);
    if (err != 0)
        return err;
    for (guint i = 0; i < d.entries->len; i++) {
        struct reassignment_entry *e = &g_array_index(d.entries, struct reassignment_entry, i);
        g_autoptr(BrokerIds) old = e->replicas;
        e->replicas = broker_ids_new(old->id, old->n);
        e->replicas->id[position_of(old, broker)] = chosen[i];
    }
    *ret = reassignment_encode(d.entries, NULL);
    return 0;
}
