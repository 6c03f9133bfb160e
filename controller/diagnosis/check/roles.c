/* Compares the tree with what the running brokers do with their replicas (survey.h).
 *
 * Kafka's controller reads an edited state or assignment only when it is replaced, and brokers ignore a state without a
 * higher leader epoch. So the tree can look healthy while a partition is stuck. */
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

struct compared {
    const struct topic *topic;
    const struct partition_assignment *assignment;
    const struct surveyed_replica *replicas; /* a list, in no order */
    const char *own_id; /* NULL, or the id that hosted brokers have for this znode, although it has another one */
    bool has_state;
    struct leader_and_isr state;
};

/* ---- what the brokers do ---- */

static bool is_of_other_topic(const struct surveyed_replica *r, const struct topic *t)
{
    return topic_ids_differ(r->topic_id, t->assignment->topic_id);
}

int32_t highest_epoch(const struct surveyed_replica *list, const struct topic *t)
{
    int32_t epoch = LEADER_EPOCH_NONE;
    for (; list; list = list->next)
        if (!is_of_other_topic(list, t))
            epoch = MAX(epoch, list->leader_epoch);
    return epoch;
}

/* Returns the replica that leads in the latest epoch, and so has all messages. Returns NULL if none does. An edit may
 * have taken it out of the assignment. */
static const struct surveyed_replica *find_leader(
        const struct surveyed_replica *list, const struct topic *t, const struct partition_assignment *p)
{
    for (const struct surveyed_replica *r = list; r; r = r->next)
        if (r->leads && r->leader_epoch == highest_epoch(list, t) && !is_of_other_topic(r, t) &&
                (broker_ids_contain(p->replicas, r->broker) || r->topic_czxid == t->stat.czxid))
            return r;
    return NULL;
}

bool give_state_of_leader(struct look *l, const struct topic *t, const struct partition_assignment *p, int32_t epoch)
{
    const struct surveyed_replica *list = survey_replicas(l->check->survey, t->name, p->partition);
    const struct surveyed_replica *leader = find_leader(list, t, p);
    if (!leader || MAX(epoch, leader->leader_epoch) == INT32_MAX)
        return false;
    g_autoptr(BrokerIds) isr = broker_ids_new(&leader->broker, 1);
    g_autoptr(Bytes) text = leader_and_isr_encode(&(struct leader_and_isr){.leader = leader->broker,
            .leader_epoch = MAX(epoch, leader->leader_epoch) + 1,
            .controller_epoch = MAX(l->check->epoch, 0),
            .isr = isr});
    return fact(l, "kept", "%d", leader->broker) && fact(l, "state", "%s", text->data);
}

/* ---- how that differs from the tree ---- */

static bool have_same_members(const struct broker_ids *a, const struct broker_ids *b)
{
    g_autoptr(BrokerIds) only_in_a = broker_ids_without(a, b);
    return a->n == b->n && only_in_a->n == 0;
}

/* Each of these two returns the difference in words, to be freed, or NULL. */
static char *compare_leader(const struct check *c, const struct compared *p)
{
    int32_t id = p->state.leader;
    const struct surveyed_replica *r = survey_find_replica(c->survey, id, p->topic->name, p->assignment->partition);
    if (!survey_has_roles_of(c->survey, id) || (r && r->is_unknown))
        return NULL;
    if (!r || !r->leads)
        return g_strdup_printf("broker %d does not lead the partition", id);
    if (r->leader_epoch != p->state.leader_epoch)
        return g_strdup_printf("broker %d leads in epoch %d, not %d", id, r->leader_epoch, p->state.leader_epoch);
    if (r->replicas && !have_same_members(r->replicas, p->assignment->replicas))
        return g_strdup_printf("the leader, broker %d, has another list of replicas", id);
    if (r->isr && !have_same_members(r->isr, p->state.isr))
        return g_strdup_printf("the leader, broker %d, has another ISR", id);
    if (r->partition_epoch >= 0 && r->partition_epoch != p->state.partition_epoch)
        return g_strdup_printf("the leader, broker %d, has another version of the state", id);
    return NULL;
}

static char *compare_other(const struct check *c, const struct compared *p, const struct surveyed_replica *r)
{
    bool is_assigned = broker_ids_contain(p->assignment->replicas, r->broker);
    if (r->is_unknown || r->broker == p->state.leader || is_of_other_topic(r, p->topic))
        return NULL;
    if (r->leads && (is_assigned || r->leader_epoch >= p->state.leader_epoch))
        return g_strdup_printf("broker %d still leads the partition", r->broker);
    /* A real broker also stays behind during its shutdown, which can take minutes. */
    bool is_behind = c->survey->is_hosted && r->leader_epoch < p->state.leader_epoch &&
                     survey_has_roles_of(c->survey, p->state.leader);
    if (p->has_state && is_assigned && (is_behind || r->leader_epoch > p->state.leader_epoch))
        return g_strdup_printf(
                "broker %d has leader epoch %d, not %d", r->broker, r->leader_epoch, p->state.leader_epoch);
    if (is_assigned && r->is_idle && survey_has_roles_of(c->survey, p->state.leader))
        return g_strdup_printf("broker %d does not follow the leader", r->broker);
    return NULL;
}

/* ---- the rules ---- */

/* Returns the replica that leads, or else the last leader in the tree, if that is known to have a directory. */
static const struct surveyed_replica *find_last_leader(
        const struct check *c, const struct topic *t, const struct partition_assignment *p)
{
    const struct surveyed_replica *r = find_leader(survey_replicas(c->survey, t->name, p->partition), t, p);
    struct leader_and_isr state = {0};
    if (r || !lookup_partition_state(c->tree, t->name, p->partition, &state))
        return r;
    int32_t id = state.leader == LEADER_NONE && state.isr->n == 1 ? state.isr->id[0] : state.leader;
    r = survey_find_replica(c->survey, id, t->name, p->partition);
    leader_and_isr_clear(&state);
    return r && r->log_dir && !is_of_other_topic(r, t) ? r : NULL;
}

/* Adds the step that gives the topic's znode back what an edit has taken from the brokers: its id, and its leaders. */
static void restore_assignment(struct look *l, const struct topic *t, const char *own_id)
{
    g_autoptr(TopicAssignment) a = topic_assignment_new();
    g_strlcpy(a->topic_id, own_id ? own_id : t->assignment->topic_id, sizeof a->topic_id);
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p =
                &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        const struct surveyed_replica *r = find_last_leader(l->check, t, p);
        g_autoptr(GArray) ids =
                g_array_append_vals(g_array_new(FALSE, FALSE, sizeof(int32_t)), p->replicas->id, p->replicas->n);
        if (r && !broker_ids_contain(p->replicas, r->broker))
            g_array_append_val(ids, r->broker);
        topic_assignment_add(a, p->partition, broker_ids_new((const int32_t *)(void *)ids->data, ids->len),
                broker_ids_ref(p->adding), broker_ids_ref(p->removing));
    }
    g_autoptr(Bytes) text = topic_assignment_encode(a);
    fact(l, "assignment", "%s", text->data);
    g_autofree char *path = path_join("/brokers/topics", t->name);
    path_fact(l, "topic_node", path);
    add_step(l, STEP_WRITE, -1, "printf %s {assignment} > {topic_node}/.data");
}

bool restore_leader(struct look *l, const struct topic *t, const struct partition_assignment *p)
{
    const struct surveyed_replica *r = l->check->survey->set_aside ? find_last_leader(l->check, t, p) : NULL;
    if (!r || broker_ids_contain(p->replicas, r->broker))
        return false;
    restore_assignment(l, t, NULL);
    return true;
}

/* A real broker does not tell the id in a directory. But if it has accepted no state although the controller has
 * told it of a running leader, the id is the only possible reason. */
static bool has_directory_of_other_topic(struct look *l)
{
    const struct compared *p = l->thing;
    const struct survey *s = l->check->survey;
    bool found = false;
    for (const struct surveyed_replica *r = p->replicas; r; r = r->next) {
        bool has_refused = !s->is_hosted && !r->is_unknown && r->leader_epoch == LEADER_EPOCH_NONE &&
                           r->cached_leader == p->state.leader && survey_has_roles_of(s, p->state.leader);
        bool is_own = g_strcmp0(r->topic_id, p->own_id) == 0;
        if (!broker_ids_contain(p->assignment->replicas, r->broker) ||
                !(has_refused || is_own || is_of_other_topic(r, p->topic)))
            continue;
        g_autofree char *dir = g_strdup_printf("%s/%s-%d", r->log_dir ? r->log_dir : "LOG_DIR", r->topic, r->partition);
        found = found || (fact(l, "broker", "%d", r->broker) && fact(l, "log", "%s", dir));
        fact(l, "dir", "%s", dir);
        if (is_own) {
            phrase(l, "renamed", "");
            restore_assignment(l, p->topic, p->own_id);
            add_step(l, STEP_ELECT, -1, "");
            continue;
        }
        if (p->topic->deleted) /* An election lets the deletion go on, and that takes any directory of this name. */
            add_step(l, STEP_COPY, r->broker, "{dir}");
        set_aside(l, r->broker);
    }
    return found;
}

/* A broker skips a state whose version is lower than the one that it remembers, until it restarts. A real broker
 * does not tell that version, but each leader epoch has raised it. */
static void restart_where_needed(struct look *l, bool has_leader)
{
    const struct compared *p = l->thing;
    for (const struct surveyed_replica *r = p->replicas; r; r = r->next) {
        int32_t version = r->partition_epoch >= 0 ? r->partition_epoch : r->leader_epoch;
        bool skips = version > p->state.partition_epoch + 1 || (!p->has_state && r->partition_epoch < 0);
        if (!r->is_unknown && (skips || (!has_leader && l->check->survey->is_hosted)))
            add_step(l, STEP_RESTART, r->broker, "");
    }
}

static bool is_ignored(struct look *l)
{
    const struct compared *p = l->thing;
    g_autofree char *difference = compare_leader(l->check, p);
    for (const struct surveyed_replica *r = p->replicas; r && !difference; r = r->next)
        difference = compare_other(l->check, p, r);
    if (!difference)
        return false;
    int32_t held = highest_epoch(p->replicas, p->topic);
    if (broker_ids_contain(p->assignment->replicas, p->state.leader) && p->state.leader_epoch > held)
        fact(l, "written", "%d", p->state.leader);
    const struct surveyed_replica *leader = find_leader(p->replicas, p->topic, p->assignment);
    if (leader && !broker_ids_contain(p->assignment->replicas, leader->broker))
        restore_assignment(l, p->topic, p->own_id);
    if (!give_state_of_leader(l, p->topic, p->assignment, p->state.leader_epoch) && l->check->survey->is_hosted)
        certain(l);
    restart_where_needed(l, leader);
    return phrase(l, "difference", difference);
}

/* A default mount cannot write /controller_epoch, so a hosted cluster gets the state back below that epoch. */
static void lower_controller_epoch(struct look *l, struct compared *p)
{
    p->state.controller_epoch = l->check->epoch;
    g_autoptr(Bytes) text = leader_and_isr_encode(&p->state);
    fact(l, "lowered", "%s", text->data);
    add_step(l, STEP_WRITE, -1, "printf %s {lowered} > {dir}/state");
    add_step(l, STEP_ELECT, -1, "");
}

#define OTHER_TOPIC                                                                                                    \
    "broker {broker} refuses partition {partition}, because {log} has another topic id; that replica stays out of "    \
    "sync"
#define RESTART                                                                                                        \
    "# if this finding stays, the state has a lower version than the brokers remember. Then restart the brokers of "   \
    "the partition, one at a time\n"
#define KEEP_LEADER(prepare)                                                                                           \
    "# this keeps broker {kept} as the leader, so no message is lost; its followers then rejoin the "                  \
    "ISR\n" NEEDS_RAW prepare "printf %s {state} > {file}\n" THEN_ELECT RESTART

static const struct rule directories[] = {
        {"log-dir-other-topic", CHECK_ERROR, COST_CONTROLLER, has_directory_of_other_topic, OTHER_TOPIC,
                .cures = {"{renamed}# the topic's id was changed\n" SEE_STEPS,
                        "# the directory may hold the only copy of an earlier topic's messages\n"
                        "# if only topic_id was changed, restore the one in {log}/partition.metadata, and check again\n"
                        "# if the topic was created again:\n" SEE_STEPS}},
};

static const struct rule states[] = {
        {"state-ignored", CHECK_ERROR, COST_CONTROLLER, is_ignored,
                "the brokers do not use this state or assignment: {difference}; the partition's ISR cannot recover",
                .cures = {"{missing}" KEEP_LEADER("mkdir -p {dir}\n"), KEEP_LEADER(""), "{certain}" THEN_ELECT,
                        "# a new controller lets broker {written} lead, and the messages that it lacks are "
                        "lost\n" THEN_ELECT,
                        CHOOSE_LEADER THEN_ELECT RESTART}},
};

static void check_partition_roles(
        struct check *c, const char *topic_path, const char *topic_in_mount, struct compared *p, bool only_directories)
{
    int32_t partition = p->assignment->partition;
    g_autofree char *dir = g_strdup_printf("%s/partitions/%d", topic_in_mount, partition);
    g_autofree char *path = g_strdup_printf("%s/partitions/%d/state", topic_path, partition);
    g_autoptr(Bytes) data = NULL;
    struct zstat stat;
    p->has_state = check_get(c, path, &data, &stat);
    if (p->has_state ? !leader_and_isr_decode(data, &p->state, NULL) : check_is_unreadable(c, path))
        return;
    p->state.partition_epoch = p->has_state ? stat.version : -1;
    if (!survey_saw_change(c->survey, c->tree, path)) {
        struct look l;
        look_init(&l, c, topic_path, p);
        fact(&l, "topic", "%s", p->topic->name);
        fact(&l, "partition", "%d", partition);
        fact(&l, "epoch", "%d", MAX(c->epoch, 0));
        if (!p->has_state)
            phrase(&l, "missing", "");
        fact(&l, "dir", "%s", dir);
        if ((!only_directories || p->topic->deleted) && c->survey->set_aside && c->epoch > 0 &&
                p->state.controller_epoch > c->epoch)
            lower_controller_epoch(&l, p);
        bool is_found = LOOK_AT(&l, directories);
        l.path = path;
        fact(&l, "dir", "%s", dir);
        if (!only_directories && (!is_found || !p->has_state)) /* An election would take any replica for the ISR. */
            is_found |= LOOK_AT(&l, states);
        c->role_findings += is_found;
        look_clear(&l);
    }
    leader_and_isr_clear(&p->state);
}

static const char *find_own_id(const struct check *c, const struct topic *t)
{
    for (guint i = 0; c->survey->is_hosted && i < t->assignment->partitions->len; i++) {
        int32_t partition = g_array_index(t->assignment->partitions, struct partition_assignment, i).partition;
        for (const struct surveyed_replica *r = survey_replicas(c->survey, t->name, partition); r; r = r->next)
            if (r->topic_czxid == t->stat.czxid && *r->topic_id && !g_str_equal(r->topic_id, t->assignment->topic_id))
                return r->topic_id;
    }
    return NULL;
}

void check_roles(struct check *c, const char *path, const struct topic *t, bool only_directories)
{
    if (!(c->survey->has_roles || c->survey->set_aside) || survey_saw_change(c->survey, c->tree, path))
        return;
    const char *own_id = find_own_id(c, t);
    g_autofree char *in_mount = name_encode_path(path + 1);
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        struct compared p = {.topic = t, .own_id = own_id};
        p.state = (struct leader_and_isr){.leader = LEADER_NONE, .leader_epoch = LEADER_EPOCH_NONE};
        p.assignment = &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        p.replicas = survey_replicas(c->survey, t->name, p.assignment->partition);
        /* A hosted deletion waits for a move, so the brokers must use the state of that partition. */
        bool is_awaited = t->deleted && c->survey->is_hosted && p.assignment->adding->n + p.assignment->removing->n > 0;
        check_partition_roles(c, path, in_mount, &p, only_directories && !is_awaited);
    }
}
