#include "controller/admin/ensemble/verdict.h"

#include "controller/kafka/lookup.h"

static uint32_t count_registered(struct mirror *m, const struct broker_ids *ids)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < ids->n; i++)
        n += lookup_is_registered(m, ids->id[i]);
    return n;
}

static bool all_registered(struct mirror *m, const struct broker_ids *ids)
{
    return count_registered(m, ids) == ids->n;
}

static bool contains_all(const struct broker_ids *ids, const struct broker_ids *wanted)
{
    for (uint32_t i = 0; i < wanted->n; i++)
        if (!broker_ids_contain(ids, wanted->id[i]))
            return false;
    return true;
}

static char *state_path(const char *topic, int32_t partition)
{
    return g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, partition);
}

enum verdict verdict_of_topic(struct mirror *m, const char *topic, GHashTable *due)
{
    struct topic_assignment *a = topic_assignment_read(m, topic, NULL);
    bool marked = lookup_topic_is_marked(m, topic);
    enum verdict verdict = VERDICT_DONE;
    for (guint i = 0; a && i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        g_autofree char *state = state_path(topic, p->partition);
        if (mirror_exists(m, state))
            continue;
        if (marked || count_registered(m, p->replicas) == 0) {
            verdict = MAX(verdict, VERDICT_BLOCKED);
        } else {
            verdict = VERDICT_DUE;
            g_hash_table_add(due, g_steal_pointer(&state));
        }
    }
    topic_assignment_free(a);
    return verdict;
}

/* A deletion needs every replica's broker, and waits while partitions move. */
enum verdict verdict_of_deletion(struct mirror *m, const char *topic)
{
    struct topic_assignment *a = topic_assignment_read(m, topic, NULL);
    bool blocked = false;
    for (guint i = 0; a && !blocked && i < a->partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        blocked = partition_is_moving(p) || !all_registered(m, p->replicas);
    }
    topic_assignment_free(a);
    return blocked ? VERDICT_BLOCKED : VERDICT_DUE;
}

enum verdict verdict_of_failover(struct mirror *m)
{
    g_autoptr(GArray) candidates = lookup_brokers(m);
    return mirror_exists(m, "/controller") ? VERDICT_DONE : candidates->len > 0 ? VERDICT_DUE : VERDICT_BLOCKED;
}

/* A move ends when its whole target is in sync, so it needs those brokers and a leader to copy from. */
static enum verdict verdict_of_move(
        struct mirror *m, const struct reassignment_entry *e, const struct broker_ids *target, GHashTable *states)
{
    if (!all_registered(m, target))
        return VERDICT_BLOCKED;
    g_autofree char *path = state_path(e->topic, e->partition);
    struct leader_and_isr state = {0};
    enum verdict verdict;
    if (!lookup_partition_state(m, e->topic, e->partition, &state) || state.leader < 0 ||
            count_registered(m, state.isr) == 0)
        verdict = VERDICT_BLOCKED;
    else
        verdict = contains_all(state.isr, target) ? VERDICT_DUE : VERDICT_COPYING;
    leader_and_isr_clear(&state);
    g_hash_table_add(states, g_steal_pointer(&path));
    return verdict;
}

static enum verdict verdict_of_entry(
        struct mirror *m, const struct reassignment_entry *e, const struct topic_assignment *a, GHashTable *states)
{
    const struct partition_assignment *p = a ? topic_assignment_find(a, e->partition) : NULL;
    enum verdict unstarted = all_registered(m, e->replicas) ? VERDICT_DUE : VERDICT_BLOCKED;
    if (p && partition_is_moving(p)) {
        struct broker_ids *target = broker_ids_without(p->replicas, p->removing);
        enum verdict verdict = verdict_of_move(m, e, target, states);
        bool same = contains_all(target, e->replicas) && target->n == e->replicas->n;
        broker_ids_unref(target);
        return same ? verdict : MAX(verdict, unstarted);
    }
    /* Before Kafka 2.4 there is no adding_replicas: a move only extends the assignment. */
    if (p && a->version == 1 && contains_all(p->replicas, e->replicas))
        return verdict_of_move(m, e, e->replicas, states);
    return unstarted;
}

static void free_assignment(void *a)
{
    topic_assignment_free(a);
}

enum verdict verdict_of_plan(struct mirror *m, const GArray *entries, GHashTable *states)
{
    if (!entries || entries->len == 0)
        return VERDICT_DUE;
    g_autoptr(GHashTable) topics = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_assignment);
    enum verdict verdict = VERDICT_BLOCKED;
    for (guint i = 0; i < entries->len && verdict != VERDICT_COPYING; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!e->why && !g_hash_table_contains(topics, e->topic))
            g_hash_table_insert(topics, e->topic, topic_assignment_read(m, e->topic, NULL));
        enum verdict entry = verdict_of_entry(m, e, g_hash_table_lookup(topics, e->topic), states);
        verdict = MAX(verdict, entry);
    }
    return verdict;
}
