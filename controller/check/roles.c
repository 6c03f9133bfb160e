/* Compares the tree with what the running brokers do with their replicas (survey.h).
 *
 * Kafka's controller reads an edited state or assignment only when it is replaced, and brokers ignore a state without a
 * higher leader epoch. So the tree can look healthy while a partition is stuck. */
#include "controller/check/survey.h"
#include "controller/check/topic.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

struct compared {
    const struct topic *topic;
    const struct partition_assignment *assignment;
    const struct surveyed_replica *replicas; /* a list, in no order */
    bool has_state;
    struct leader_and_isr state;
};

/* ---- what the brokers do ---- */

static int32_t highest_epoch(const struct surveyed_replica *list)
{
    int32_t epoch = LEADER_EPOCH_NONE;
    for (; list; list = list->next)
        epoch = MAX(epoch, list->leader_epoch);
    return epoch;
}

static bool is_of_other_topic(const struct surveyed_replica *r, const struct topic *t)
{
    return topic_ids_differ(r->topic_id, t->assignment->topic_id);
}

/* Returns the assigned replica that leads in the latest epoch, and so has all messages. Returns NULL if none does. */
static const struct surveyed_replica *find_leader(
        const struct surveyed_replica *list, const struct topic *t, const struct partition_assignment *p)
{
    for (const struct surveyed_replica *r = list; r; r = r->next)
        if (r->leads && r->leader_epoch == highest_epoch(list) && broker_ids_contain(p->replicas, r->broker) &&
                !is_of_other_topic(r, t))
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
    return NULL;
}

/* ---- the rules ---- */

/* A real broker does not tell the id in a directory. But if it has accepted no state although the controller has
 * told it of a running leader, the id is the only possible reason. */
static bool has_directory_of_other_topic(struct look *l)
{
    const struct compared *p = l->thing;
    const struct survey *s = l->check->survey;
    for (const struct surveyed_replica *r = p->replicas; r; r = r->next) {
        bool has_refused = !s->is_hosted && !r->is_unknown && r->leader_epoch == LEADER_EPOCH_NONE &&
                           r->cached_leader == p->state.leader && survey_has_roles_of(s, p->state.leader);
        if (broker_ids_contain(p->assignment->replicas, r->broker) && (has_refused || is_of_other_topic(r, p->topic)))
            return fact(l, "broker", "%d", r->broker) &&
                   fact(l, "log", "%s/%s-%d", r->log_dir ? r->log_dir : "LOG_DIR", r->topic, r->partition);
    }
    return false;
}

static bool is_ignored(struct look *l)
{
    const struct compared *p = l->thing;
    g_autofree char *difference = compare_leader(l->check, p);
    for (const struct surveyed_replica *r = p->replicas; r && !difference; r = r->next)
        difference = compare_other(l->check, p, r);
    if (!difference)
        return false;
    int32_t held = highest_epoch(p->replicas);
    if (broker_ids_contain(p->assignment->replicas, p->state.leader) && p->state.leader_epoch > held)
        fact(l, "written", "%d", p->state.leader);
    for (const struct surveyed_replica *r = p->replicas; r; r = r->next)
        if (r->leads && !broker_ids_contain(p->assignment->replicas, r->broker))
            fact(l, "stranger", "%d", r->broker);
    give_state_of_leader(l, p->topic, p->assignment, p->state.leader_epoch);
    return phrase(l, "difference", difference);
}

#define OTHER_TOPIC                                                                                                    \
    "broker {broker} refuses partition {partition}, because {log} has another topic id; that replica stays out of "    \
    "sync"
#define ELECT "rm -f controller\n"
#define RESTART                                                                                                        \
    "# if this finding stays, the state has a lower version than the brokers remember. Then restart the brokers of "   \
    "the partition, one at a time\n"
#define KEEP_LEADER(prepare)                                                                                           \
    "# this keeps broker {kept} as the leader, so no message is lost; its followers then rejoin the "                  \
    "ISR\n" NEEDS_RAW prepare "printf %s {state} > {file}\n" ELECT RESTART

static const struct rule directories[] = {
        {"log-dir-other-topic", CHECK_ERROR, COST_CONTROLLER, has_directory_of_other_topic, OTHER_TOPIC,
                .cures = {"# the directory may hold the only copy of an earlier topic's messages\n"
                          "# if the topic was created again, stop broker {broker}, move the directory out of its log "
                          "dir, and start the broker: mv {log} BACKUP\n"
                          "# if only topic_id was changed, restore the one in {log}/partition.metadata with -o raw, "
                          "and then: " ELECT}},
};

static const struct rule states[] = {
        {"state-ignored", CHECK_ERROR, COST_CONTROLLER, is_ignored,
                "the brokers do not use this state or assignment: {difference}; the partition's ISR cannot recover",
                .cures = {"{missing}" KEEP_LEADER("mkdir -p {dir}\n"), KEEP_LEADER(""),
                        "# broker {stranger} has all messages, so add it to the partition's replicas in "
                        "brokers/topics/{topic}/.data with -o raw, and check again\n",
                        "# only if broker {written} may lead, although the messages that it lacks are lost: " ELECT,
                        CHOOSE_LEADER ELECT RESTART}},
};

static void check_partition_roles(struct check *c, const char *topic_path, struct compared *p)
{
    int32_t partition = p->assignment->partition;
    g_autofree char *dir = g_strdup_printf("%s/partitions/%d", topic_path, partition);
    g_autofree char *path = path_join(dir, "state");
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
        fact(&l, "dir", "%s", dir + 1);
        fact(&l, "epoch", "%d", MAX(c->epoch, 0));
        if (!p->has_state)
            phrase(&l, "missing", "");
        bool is_found = LOOK_AT(&l, directories);
        l.path = path;
        c->role_findings += is_found || LOOK_AT(&l, states);
        look_clear(&l);
    }
    leader_and_isr_clear(&p->state);
}

void check_roles(struct check *c, const char *path, const struct topic *t)
{
    if (!c->survey->has_roles || survey_saw_change(c->survey, c->tree, path))
        return;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        struct compared p = {.topic = t, .state = {.leader = LEADER_NONE, .leader_epoch = LEADER_EPOCH_NONE}};
        p.assignment = &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        p.replicas = survey_replicas(c->survey, t->name, p.assignment->partition);
        check_partition_roles(c, path, &p);
    }
}
