/* What users do and what goes wrong, drawn from the seed. */
#include "tests/simulation/sim.h"
#include "controller/kafka/znodes.h"
#include "controller/mount/namespace/deletion_marks.h"

#include <string.h>

static const char *const topic_names[] = {"a", "b", "a-1", "b.c", "__consumer_offsets"};
enum { TOPIC_NAMES = G_N_ELEMENTS(topic_names) };

void schedule_draw_profile(struct sim *s)
{
    struct profile *p = &s->profile;
    static const char *const versions[] = {"3.9", "3.9", "3.9", "3.4", "2.6", "2.6", "2.4", "2.7"};
    p->nodes = 1 + (int32_t)sim_below(s, 3) + (int32_t)sim_below(s, 3);
    p->dirs = 1 + sim_below(s, SIM_MAX_DIRS);
    p->actions = 4 + (int)sim_below(s, 24);
    p->chaos = sim_chance(s, 150) ? 0 : sim_chance(s, 300) ? 1 : 2;
    p->latency_us = sim_chance(s, 200) ? 20000 : 500;
    p->disk_us = sim_chance(s, 200) ? 100000 : 300;
    p->ibp = versions[sim_below(s, G_N_ELEMENTS(versions))];
    p->topic_ids = strcmp(p->ibp, "2.8") > 0;
    p->delete_enabled = !sim_chance(s, 50);
    p->auto_rebalance = sim_chance(s, 300);
    p->unclean = sim_chance(s, 150);
    p->one_daemon = sim_chance(s, 300);
    p->pauses = !p->one_daemon && !sim_chance(s, 200);
    p->pauses_deletions = s->seed % 8 == 3; /* Not drawn, so that the seeds in mistakes.txt keep their schedules. */
    s->store_faults = p->chaos == 2 && sim_chance(s, 200);
}

static const char *any_topic(struct sim *s)
{
    return topic_names[sim_below(s, TOPIC_NAMES)];
}

/* One that is there, if there is one. */
const char *schedule_likely_topic(struct sim *s)
{
    for (int tries = 0; tries < 8; tries++) {
        const char *name = any_topic(s);
        struct topic_history *t = history_topic(s, name);
        if (t != NULL && t->exists)
            return name;
    }
    return any_topic(s);
}

static int32_t any_machine(struct sim *s)
{
    return 1 + (int32_t)sim_below(s, (uint64_t)s->profile.nodes);
}

struct broker_ids *schedule_draw_replicas(struct sim *s)
{
    int32_t ids[SIM_MAX_NODES];
    int32_t n = s->profile.nodes;
    for (int32_t i = 0; i < n; i++)
        ids[i] = i + 1;
    for (int32_t i = n - 1; i > 0; i--) {
        int32_t j = (int32_t)sim_below(s, (uint64_t)i + 1), t = ids[i];
        ids[i] = ids[j];
        ids[j] = t;
    }
    return broker_ids_new(ids, 1 + sim_below(s, (uint64_t)MIN(n, 3)));
}

/* ---- topics ---- */

static uint32_t draw_word(void *arg)
{
    return (uint32_t)(sim_random(arg) >> 32);
}

static void create_topic(struct sim *s)
{
    const char *name = any_topic(s);
    g_autofree char *path = g_strconcat("/brokers/topics/", name, NULL);
    g_autofree char *config = g_strconcat("/config/topics/", name, NULL);
    struct topic_assignment *a = topic_assignment_new();
    bool with_id = s->profile.topic_ids && sim_chance(s, 300);
    a->version = with_id ? 3 : 1;
    if (with_id)
        uuid_generate(draw_word, s, a->topic_id);
    int32_t n = 1 + (int32_t)sim_below(s, SIM_MOST_PARTITIONS - 1);
    for (int32_t i = 0; i < n; i++)
        topic_assignment_add(a, i, schedule_draw_replicas(s), NULL, NULL);
    struct txn *txn = txn_new(TXN_CLIENT);
    if (!mirror_exists(s->tree.mirror, config))
        txn_create(txn, config, bytes_from_string("{\"version\":1,\"config\":{}}"), 0);
    txn_create(txn, path, topic_assignment_encode(a), 0);
    topic_assignment_free(a);
    tree_commit(&s->tree, txn);
}

static struct topic_assignment *read_topic(struct sim *s, const char *path, int32_t *ret_version)
{
    struct bytes *data = NULL;
    struct zstat stat;
    struct topic_assignment *a = NULL;
    if (mirror_get(s->tree.mirror, path, &data, &stat) == ZOK && topic_assignment_decode(data, &a, NULL))
        *ret_version = stat.version;
    bytes_unref(data);
    return a;
}

static void add_partitions(struct sim *s)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", schedule_likely_topic(s), NULL);
    int32_t version = -1;
    struct topic_assignment *a = read_topic(s, path, &version);
    if (a == NULL)
        return;
    if (a->partitions->len < SIM_MOST_PARTITIONS) {
        topic_assignment_add(a, (int32_t)a->partitions->len, schedule_draw_replicas(s), NULL, NULL);
        tree_set(&s->tree, path, topic_assignment_encode(a), version);
    }
    topic_assignment_free(a);
}

static void delete_topic(struct sim *s)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", schedule_likely_topic(s), NULL);
    tree_create(&s->tree, path, NULL, 0);
}

/* Made and unwanted at once, while the controller has other requests before it. */
static void create_and_delete(struct sim *s)
{
    delete_topic(s);
    create_topic(s);
    delete_topic(s);
}

void schedule_retry_deletion(struct sim *s, const char *name)
{
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct process *p = machine_up(s, id);
        if (p == NULL || p->controller == NULL)
            continue;
        struct controller_event *e = controller_event_new(EVENT_TOPIC_DELETION_RETRY);
        e->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        g_hash_table_add(e->names, g_strdup(name));
        candidate_push(p, e);
    }
}

static void touch_mark(struct sim *s)
{
    const char *name = any_topic(s);
    g_autofree char *path = g_strconcat("/admin/delete_topics/", name, NULL);
    if (mirror_exists(s->tree.mirror, path))
        schedule_retry_deletion(s, name);
}

/* As a mount does it. Whoever is the controller then may not have seen it. */
static void take_mark_back(struct sim *s)
{
    g_autoptr(GPtrArray) marks = mirror_children(s->tree.mirror, "/admin/delete_topics");
    if (marks->len == 0)
        return;
    g_autofree char *path = g_strconcat("/admin/delete_topics/", marks->pdata[sim_below(s, marks->len)], NULL);
    struct plan plan = {0};
    plan_mark(&(struct actions){.admin.mirror = s->tree.mirror}, &(struct request){.type = REQ_RMDIR, .path = path},
            &plan);
    tree_commit(&s->tree, g_steal_pointer(&plan.txn));
    plan_clear(&plan);
    if (sim_chance(s, 500))
        schedule_reelect(s);
}

static void remove_topic_by_hand(struct sim *s)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", schedule_likely_topic(s), NULL);
    tree_delete_all(&s->tree, path);
}

static void set_unclean(struct sim *s)
{
    const char *name = schedule_likely_topic(s);
    g_autofree char *path = g_strconcat("/config/topics/", name, NULL);
    bool on = sim_chance(s, 500);
    g_autofree char *text = g_strdup_printf(
            "{\"version\":1,\"config\":{\"unclean.leader.election.enable\":\"%s\"}}", on ? "true" : "false");
    if (tree_set(&s->tree, path, bytes_from_string(text), -1) != ZOK || !on)
        return;
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct process *p = machine_up(s, id);
        if (p == NULL || p->controller == NULL)
            continue;
        struct controller_event *e = controller_event_new(EVENT_UNCLEAN_ELECTION_ENABLE);
        e->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        g_hash_table_add(e->names, g_strdup(name));
        candidate_push(p, e);
    }
}

/* ---- /admin ---- */

static GArray *draw_entries(struct sim *s, bool with_replicas)
{
    GArray *entries = g_array_new(FALSE, TRUE, sizeof(struct reassignment_entry));
    for (uint64_t n = 1 + sim_below(s, 3); n > 0; n--) {
        struct reassignment_entry e = {
                .topic = g_strdup(schedule_likely_topic(s)), .partition = (int32_t)sim_below(s, 3)};
        if (with_replicas)
            e.replicas = schedule_draw_replicas(s);
        g_array_append_val(entries, e);
    }
    return entries;
}

void schedule_free_entries(GArray *entries)
{
    for (guint i = 0; i < entries->len; i++) {
        struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        g_free(e->topic);
        broker_ids_unref(e->replicas);
    }
    g_array_unref(entries);
}

/* Creates the file, or replaces what is in it. */
static void reassign(struct sim *s)
{
    GArray *entries = draw_entries(s, true);
    struct bytes *data = sim_chance(s, 40) ? bytes_from_string("{\"version\":1") : reassignment_encode(entries, NULL);
    tree_put(&s->tree, "/admin/reassign_partitions", data);
    schedule_free_entries(entries);
    s->count.reassignments++;
}

static void elect_preferred(struct sim *s)
{
    GArray *entries = draw_entries(s, false);
    tree_put(&s->tree, "/admin/preferred_replica_election", partition_list_encode(entries));
    schedule_free_entries(entries);
}

void schedule_notify(struct sim *s)
{
    if (sim_chance(s, 500)) {
        GArray *entries = draw_entries(s, false);
        tree_create(
                &s->tree, "/isr_change_notification/isr_change_", partition_list_encode(entries), CREATE_SEQUENTIAL);
        schedule_free_entries(entries);
    } else {
        tree_create(&s->tree, "/log_dir_event_notification/log_dir_event_", log_dir_event_encode(any_machine(s)),
                CREATE_SEQUENTIAL);
    }
}

void schedule_reelect(struct sim *s)
{
    tree_delete(&s->tree, "/controller");
}

static void spoil_epoch(struct sim *s)
{
    if (!s->profile.pauses &&
            sim_chance(s, 500)) { /* made again its version starts anew, and fences nobody who sleeps */
        tree_delete(&s->tree, "/controller_epoch");
        return;
    }
    int32_t epoch = history_controller_epoch(s);
    if (epoch >= 0)
        tree_set(&s->tree, "/controller_epoch", controller_epoch_encode(epoch + 3), -1);
}

static bool old_isr_protocol(struct sim *s)
{
    return !broker_config_ibp_at_least(s->machines[1].config, 2, 7, 2);
}

static void notify_isr(struct sim *s, const char *topic, int32_t partition)
{
    GArray *entries = g_array_new(FALSE, TRUE, sizeof(struct reassignment_entry));
    struct reassignment_entry e = {.topic = g_strdup(topic), .partition = partition};
    g_array_append_val(entries, e);
    tree_create(&s->tree, "/isr_change_notification/isr_change_", partition_list_encode(entries), CREATE_SEQUENTIAL);
    schedule_free_entries(entries);
}

/* A valid value by another hand: the same again, or without one member. */
static void edit_state(struct sim *s)
{
    const char *topic = schedule_likely_topic(s);
    int32_t partition = (int32_t)sim_below(s, SIM_MOST_PARTITIONS);
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, partition);
    struct bytes *data = NULL;
    struct leader_and_isr l;
    if (mirror_get(s->tree.mirror, path, &data, NULL) == ZOK && leader_and_isr_decode(data, &l, NULL)) {
        if (l.isr->n > 1 && !old_isr_protocol(s) && sim_chance(s, 500)) {
            struct broker_ids *fewer = broker_ids_new(&l.leader, l.leader >= 0 ? 1 : 0);
            broker_ids_unref(l.isr);
            l.isr = fewer;
        }
        if (l.isr->n > 0 && tree_set(&s->tree, path, leader_and_isr_encode(&l), -1) == ZOK && old_isr_protocol(s))
            notify_isr(s, topic, partition); /* there nobody looks without that */
        leader_and_isr_clear(&l);
    }
    bytes_unref(data);
}

/* ---- brokers, links, disks ---- */

static void kill_broker(struct sim *s)
{
    struct process *p = machine_up(s, any_machine(s));
    if (p == NULL)
        return;
    p->machine->wanted = sim_chance(s, 600);
    process_kill(p, sim_chance(s, 600) ? 0 : sim_latency(s, 2000000));
}

static void start_broker(struct sim *s)
{
    struct machine *n = &s->machines[any_machine(s)];
    n->wanted = true;
    machine_start(n, 0);
}

static void stop_broker(struct sim *s)
{
    struct process *p = machine_up(s, any_machine(s));
    if (p != NULL && p->loaded && p->session_open && !p->stopping)
        process_shutdown(p);
}

static void expire(struct sim *s)
{
    struct process *p = machine_up(s, any_machine(s));
    if (p != NULL)
        process_expire(p);
}

static void pause_candidate(struct sim *s)
{
    struct process *p = machine_up(s, any_machine(s));
    if (p == NULL || !s->profile.pauses)
        return;
    sim_log(s, "controller %d pauses", p->machine->id);
    candidate_pause(p, s->now_us + sim_latency(s, 300000));
    if (sim_chance(s, 500))
        schedule_reelect(s);
}

void schedule_pause_deletion(struct sim *s, int32_t id, bool paused)
{
    struct process *p = machine_up(s, id);
    if (p == NULL)
        return;
    process_enter(p);
    broker_pause_deletion(p->broker, paused, 0);
    process_leave(p);
}

static void cut_link(struct sim *s)
{
    int32_t from = any_machine(s), to = any_machine(s);
    sim_log(s, "link %d to %d is cut", from, to);
    s->links[from][to].cut_until_us = s->now_us + sim_latency(s, 500000);
}

static void fail_disk(struct sim *s)
{
    struct machine *n = &s->machines[any_machine(s)];
    size_t dir = sim_below(s, n->n_dirs);
    struct process *p = machine_up(s, n->id);
    n->has_lost_logs = true;
    if (sim_chance(s, 400)) {
        sim_log(s, "log dir %zu of broker %d refuses some tasks", dir, n->id);
        n->disks[dir].refuses = true;
        return;
    }
    sim_log(s, "log dir %zu of broker %d fails", dir, n->id);
    n->disks[dir].failed = true;
    if (p == NULL || !p->loaded || sim_chance(s, 300)) /* otherwise the next job finds it out */
        return;
    process_enter(p);
    broker_dir_failed(p->broker, (int)dir, "input/output error", 0);
    process_leave(p);
}

void schedule_repair(struct machine *n)
{
    for (size_t i = 0; i < n->n_dirs; i++) {
        n->disks[i].failed = false;
        n->disks[i].refuses = false;
    }
}

static void repair_and_restart(struct sim *s)
{
    struct machine *n = &s->machines[any_machine(s)];
    schedule_repair(n);
    n->wanted = true;
    if (n->process != NULL)
        process_kill(n->process, 0);
    machine_start(n, 1000);
}

static void remove_log_by_hand(struct sim *s)
{
    struct machine *n = &s->machines[any_machine(s)];
    size_t dir = sim_below(s, n->n_dirs);
    GArray *logs = n->disks[dir].logs;
    if (logs->len > 0 && n->disks[dir].jobs.length == 0)
        disk_remove_by_hand(n, dir, (guint)sim_below(s, logs->len), /* noticed= */ true);
}

/* A client asks for another log dir. The log leaves the one where it is. */
static void move_log(struct sim *s)
{
    int32_t id = any_machine(s), partition = (int32_t)sim_below(s, 3);
    const char *topic = schedule_likely_topic(s), *dir = s->machines[id].dirs[sim_below(s, s->machines[id].n_dirs)];
    struct process *p = machine_up(s, id);
    if (p == NULL)
        return;
    g_autofree char *name = g_strdup_printf("%s-%d", topic, partition);
    if (GPOINTER_TO_INT(g_hash_table_lookup(p->told_to_delete, name)) != EPOCH_DURING_DELETE)
        g_hash_table_insert(p->told_to_delete, g_steal_pointer(&name), GINT_TO_POINTER(EPOCH_OF_MOVE));
    process_enter(p);
    broker_alter_log_dir(p->broker, topic, partition, dir, 0);
    process_leave(p);
}

static void crash_all(struct sim *s, bool power_cut)
{
    sim_log(s, power_cut ? "power cut" : "the daemon is killed");
    bool healing = s->healing;
    s->healing = true; /* nobody starts again by itself */
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        if (s->machines[id].process != NULL)
            process_kill(s->machines[id].process, 0);
        disk_drop_jobs(&s->machines[id]);
    }
    for (guint i = 0; i < s->processes->len; i++) {
        struct process *p = s->processes->pdata[i];
        sim_end_session(s, p->session);
    }
    s->healing = healing;
    tamper_end_squats(s);
    machines_mount(s);
}

static void remount(struct sim *s)
{
    crash_all(s, sim_chance(s, 500));
}

static void jump_clock(struct sim *s)
{
    s->wall_offset_ms += (int64_t)sim_below(s, 7200000) - 3600000;
}

/* ---- one after the other ---- */

struct action {
    void (*run)(struct sim *s);
    unsigned weight;
    int chaos; /* from this level on */
};

static const struct action actions[] = {
        {create_topic, 30, 0},
        {add_partitions, 10, 0},
        {delete_topic, 20, 0},
        {create_and_delete, 4, 0},
        {touch_mark, 3, 0},
        {take_mark_back, 8, 0},
        {remove_topic_by_hand, 2, 1},
        {set_unclean, 4, 0},
        {reassign, 20, 0},
        {elect_preferred, 8, 0},
        {move_log, 10, 0},
        {schedule_notify, 4, 0},
        {schedule_reelect, 6, 0},
        {spoil_epoch, 3, 1},
        {edit_state, 4, 1},
        {kill_broker, 14, 1},
        {start_broker, 14, 1},
        {stop_broker, 8, 1},
        {expire, 6, 2},
        {pause_candidate, 8, 2},
        {cut_link, 8, 2},
        {fail_disk, 8, 2},
        {repair_and_restart, 6, 2},
        {remove_log_by_hand, 3, 2},
        {remount, 4, 2},
        {jump_clock, 2, 2},
        {tamper_with_notification, 3, 1},
        {tamper_with_file, 1, 1},
        {tamper_remove_state, 1, 1},
        {tamper_cancel_reassignment, 5, 0},
        {tamper_set_unclean_default, 1, 1},
        {tamper_squat, 2, 1},
        {tamper_end_squats, 3, 1},
};

static bool is_edit(const struct action *a)
{
    return a->run == take_mark_back || a->run == remove_topic_by_hand || a->run == spoil_epoch ||
           a->run == edit_state || a->run == tamper_remove_state;
}

struct action_event {
    struct sim_event event;
};

static void action_drop(struct sim_event *e)
{
    g_free(e);
}

static void draw_action(struct sim *s)
{
    unsigned total = 0;
    for (size_t i = 0; i < G_N_ELEMENTS(actions); i++)
        total += actions[i].chaos <= s->profile.chaos ? actions[i].weight : 0;
    unsigned drawn = (unsigned)sim_below(s, total);
    for (size_t i = 0; i < G_N_ELEMENTS(actions); i++) {
        unsigned weight = actions[i].chaos <= s->profile.chaos ? actions[i].weight : 0;
        if (drawn < weight) {
            s->edited |= is_edit(&actions[i]);
            actions[i].run(s);
            return;
        }
        drawn -= weight;
    }
}

static int64_t draw_gap(struct sim *s)
{
    unsigned kind = (unsigned)sim_below(s, 10);
    if (kind < 4)
        return (int64_t)sim_below(s, 200);
    if (kind < 8)
        return (int64_t)sim_below(s, (uint64_t)(40 * s->profile.latency_us));
    return (int64_t)sim_below(s, 5000000);
}

static void action_run(struct sim *s, struct sim_event *e)
{
    if (s->healing || s->actions_left == 0) {
        action_drop(e);
        return;
    }
    s->actions_left--;
    if (s->profile.pauses_deletions) {
        int32_t id = any_machine(s);
        schedule_pause_deletion(s, id, sim_chance(s, 700));
    }
    draw_action(s);
    sim_post(s, e, s->now_us + draw_gap(s));
}

void schedule_begin(struct sim *s)
{
    struct action_event *e = g_new0(struct action_event, 1);
    e->event.run = action_run;
    e->event.drop = action_drop;
    s->actions_left = s->profile.actions;
    for (uint64_t n = 1 + sim_below(s, 3); n > 0; n--)
        create_topic(s);
    sim_post(s, &e->event, s->now_us + draw_gap(s));
}
