/* Replicas leave their directories behind, a user removes some of them, and the replicas are assigned again.
 *
 * This runs on the healed cluster. Healing restarts brokers, and a restart would hide what they remember wrongly. */
#include <string.h>
#include "controller/kafka/znodes.h"
#include "tests/simulation/sim.h"

#define TOPIC "left"
#define TOPIC_PATH "/brokers/topics/" TOPIC
#define CONFIG_PATH "/config/topics/" TOPIC

enum { ROUNDS = 3, DEFAULT_RETENTION_MS = 604800000 };

static int32_t count_partitions(struct sim *s)
{
    return (int32_t)history_topic(s, TOPIC)->partitions->len;
}

static bool is_assigned(struct sim *s, int32_t partition, int32_t broker)
{
    const struct topic_history *t = history_topic(s, TOPIC);
    if (!t->exists || partition >= count_partitions(s))
        return false;
    return broker_ids_contain(g_array_index(t->partitions, struct partition_history, partition).replicas, broker);
}

/* Writes or removes the config without a notification. Returns the retention that a new topic must get. */
static int draw_config(struct sim *s)
{
    if (sim_chance(s, 300)) {
        tree_delete(&s->tree, CONFIG_PATH);
        return DEFAULT_RETENTION_MS;
    }
    int retention_ms = 1 + (int)sim_below(s, 1000000);
    g_autofree char *text = g_strdup_printf("{\"version\":1,\"config\":{\"retention.ms\":\"%d\"}}", retention_ms);
    tree_put(&s->tree, CONFIG_PATH, bytes_from_string(text));
    return retention_ms;
}

static void create_topic(struct sim *s)
{
    const struct topic_history *earlier = history_topic(s, TOPIC);
    struct topic_assignment *a = topic_assignment_new();
    if (earlier != NULL && sim_chance(s, 300)) /* A restored znode has the old id. */
        g_strlcpy(a->topic_id, earlier->id, sizeof(a->topic_id));
    int32_t partitions = 1 + (int32_t)sim_below(s, SIM_MOST_PARTITIONS);
    for (int32_t i = 0; i < partitions; i++)
        topic_assignment_add(a, i, schedule_draw_replicas(s), NULL, NULL);
    tree_create(&s->tree, TOPIC_PATH, topic_assignment_encode(a), 0);
    topic_assignment_free(a);
    run_until_quiet(s, "after a creation");
}

static void move_all_to(struct sim *s, int32_t broker)
{
    GArray *entries = g_array_new(FALSE, TRUE, sizeof(struct reassignment_entry));
    for (int32_t i = 0; i < count_partitions(s); i++) {
        struct reassignment_entry e = {
                .topic = g_strdup(TOPIC), .partition = i, .replicas = broker_ids_new(&broker, 1)};
        g_array_append_val(entries, e);
    }
    tree_put(&s->tree, "/admin/reassign_partitions", reassignment_encode(entries, NULL));
    schedule_free_entries(entries);
    run_until_quiet(s, "after a move");
}

static void kill_broker(struct machine *n)
{
    if (n->process != NULL)
        process_kill(n->process, 0);
    run_until_quiet(n->sim, "after a broker's death");
}

static void start_broker(struct machine *n)
{
    machine_start(n, 0);
    run_until_quiet(n->sim, "after a broker's start");
}

/* The deletion of a directory that was removed takes its log dir offline, and the last one halts the broker. */
static void restart_if_failed(struct machine *n)
{
    for (size_t i = 0; n->process != NULL && i < n->n_dirs; i++)
        if (!broker_dir_online(n->process->broker, (int)i))
            kill_broker(n);
    if (n->process == NULL)
        start_broker(n);
}

static void remove_some_leftovers(struct machine *n)
{
    struct sim *s = n->sim;
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        for (guint i = n->disks[dir].logs->len; i-- > 0;) {
            const struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, i);
            if (e->kind != LOG_CURRENT || strcmp(e->topic, TOPIC) != 0 || is_assigned(s, e->partition, n->id))
                continue;
            if (sim_chance(s, 700))
                disk_remove_by_hand(n, dir, i, /* noticed= */ sim_chance(s, 500));
        }
    }
}

/* This cannot wait until after the repair, which would make a missing directory again. */
static void check_directories(struct machine *n)
{
    const GArray *partitions = history_topic(n->sim, TOPIC)->partitions;
    for (int32_t i = 0; n->process != NULL && i < count_partitions(n->sim); i++) {
        const struct partition_history *p = &g_array_index(partitions, struct partition_history, i);
        if (p->has_state && broker_ids_contain(p->isr, n->id) && disk_find(n, TOPIC, i, NULL) == NULL)
            sim_fail(n->sim, "broker %d is in sync for %s-%d, and has no directory for it", n->id, TOPIC, i);
    }
}

static void move_away_and_back(struct machine *n)
{
    struct sim *s = n->sim;
    kill_broker(n);
    move_all_to(s, n->id % s->profile.nodes + 1);
    start_broker(n);
    remove_some_leftovers(n);
    move_all_to(s, n->id);
    check_directories(n);
}

/* The broker of `n` may miss the removal, or the creation too. */
static void replace_topic(struct machine *n, const char *first_id)
{
    struct sim *s = n->sim;
    if (sim_chance(s, 300))
        kill_broker(n);
    tree_delete_all(&s->tree, TOPIC_PATH);
    if (sim_chance(s, 500))
        start_broker(n);
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        remove_some_leftovers(&s->machines[id]);
    create_topic(s);
    start_broker(n);
    /* As in Kafka, a broker refuses a topic with another id until it restarts. If the id has never changed, an election
     * is enough.
     */
    if (strcmp(first_id, history_topic(s, TOPIC)->id) != 0 || sim_chance(s, 500))
        return;
    tree_delete(&s->tree, "/controller");
    run_until_quiet(s, "after an election");
    for (int32_t id = 1; id <= s->profile.nodes; id++)
        check_directories(&s->machines[id]);
}

static void check_broker(struct machine *n, int retention_ms)
{
    struct sim *s = n->sim;
    g_autofree char *configs = config_manager_effective(n->process->configs, "topics", TOPIC);
    g_autofree char *expected = g_strdup_printf("\nretention.ms=%d\n", retention_ms);
    for (int32_t i = 0; i < count_partitions(s); i++) {
        if (!is_assigned(s, i, n->id))
            continue;
        const struct log_entry *log = disk_find(n, TOPIC, i, NULL);
        if (log == NULL || strcmp(log->topic_id, history_topic(s, TOPIC)->id) != 0)
            sim_fail(s, "%s-%d is assigned to broker %d, and has no directory there", TOPIC, i, n->id);
        if (strstr(configs, expected) == NULL)
            sim_fail(s, "broker %d does not apply retention.ms=%d to topic %s", n->id, retention_ms, TOPIC);
    }
}

void leftovers_run(struct sim *s)
{
    sim_log(s, "---- leftovers ----");
    int retention_ms = draw_config(s);
    create_topic(s);
    g_autofree char *first_id = g_strdup(history_topic(s, TOPIC)->id);
    for (int round = 0; round < ROUNDS && !s->failed; round++) {
        struct machine *n = &s->machines[1 + sim_below(s, (uint64_t)s->profile.nodes)];
        if (sim_chance(s, 500)) {
            move_away_and_back(n);
        } else {
            retention_ms = draw_config(s);
            replace_topic(n, first_id);
        }
        for (int32_t id = 1; id <= s->profile.nodes; id++)
            restart_if_failed(&s->machines[id]);
        way_out(s);
        for (int32_t id = 1; id <= s->profile.nodes && !s->failed; id++)
            check_broker(&s->machines[id], retention_ms);
    }
}
