/* Deletions whose marker or topic was removed by hand. replica.c has the deletions that wait for brokers or moves. */
#include "controller/check/survey.h"
#include "controller/check/topic.h"
#include "controller/config/config_edit.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define MARKERS "/admin/delete_topics"

/* ---- a deletion without its marker ---- */

/* Returns false only if the broker is known to have no directory of this replica. Gives the fact `dir`. */
static bool may_have_messages(struct look *l, int32_t broker, int32_t partition)
{
    const struct topic *t = l->thing;
    const struct survey *s = l->check->survey;
    const struct surveyed_broker *b = s->is_hosted ? survey_broker(s, broker) : NULL;
    const struct surveyed_replica *r = survey_find_replica(s, broker, t->name, partition);
    bool has_dir = b && r && r->log_dir && !topic_ids_differ(r->topic_id, t->assignment->topic_id);
    fact(l, "dir", "%s/%s-%d", has_dir ? r->log_dir : "LOG_DIR", t->name, partition);
    return has_dir || !b || b->unread_dirs->len > 0;
}

enum presence { RUNS, IS_STOPPED, HAS_MISSED_STATE };

static bool has_presence(const struct look *l, int32_t id, int32_t partition, enum presence presence)
{
    const struct surveyed_broker *b = survey_broker(l->check->survey, id);
    g_autofree char *path = g_strdup_printf("%s/partitions/%d/state", l->path, partition);
    struct zstat stat;
    if (presence == HAS_MISSED_STATE && b && check_get(l->check, path, NULL, &stat) && b->stop_zxid >= stat.mzxid)
        return false;
    return is_running(l->check, id) == (presence == RUNS);
}

/* Returns the replicas of this presence that may have the partition's messages. A replica that a move is adding has
 * them only if it is in the ISR, or if there is no ISR and no other replica has a directory. */
static struct broker_ids *find_holders(
        struct look *l, const struct partition_assignment *p, const struct broker_ids *isr, enum presence presence)
{
    g_autoptr(GArray) holders = g_array_new(FALSE, FALSE, sizeof(int32_t));
    bool takes_added = isr->n == 0;
    for (uint32_t i = 0; i < p->replicas->n; i++)
        takes_added = takes_added && (broker_ids_contain(p->adding, p->replicas->id[i]) ||
                                             !may_have_messages(l, p->replicas->id[i], p->partition));
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        if (has_presence(l, id, p->partition, presence) &&
                (takes_added || broker_ids_contain(isr, id) || !broker_ids_contain(p->adding, id)) &&
                may_have_messages(l, id, p->partition))
            g_array_append_val(holders, id);
    }
    return broker_ids_new((const int32_t *)(void *)holders->data, holders->len);
}

static void add_state_write(struct look *l, int32_t partition, const struct leader_and_isr *old, struct broker_ids *isr)
{
    const struct topic *t = l->thing;
    int32_t epoch = MAX(old->leader_epoch, highest_epoch(survey_replicas(l->check->survey, t->name, partition), t));
    g_autoptr(Bytes) text = leader_and_isr_encode(&(struct leader_and_isr){.leader = LEADER_NONE,
            .leader_epoch = epoch < INT32_MAX ? epoch + 1 : INT32_MAX,
            .controller_epoch =
                    l->check->epoch > 0 ? MIN(old->controller_epoch, l->check->epoch) : old->controller_epoch,
            .isr = isr});
    fact(l, "state", "%s", text->data);
    fact(l, "dir", "brokers/topics/%s/partitions/%d", t->name, partition);
    if (!find_state(t, partition))
        add_step(l, STEP_WRITE, -1, "mkdir -p {dir}");
    add_step(l, STEP_WRITE, -1, "printf %s {state} > {dir}/state");
}

/* Adds the steps that leave only replicas with messages in the ISR, and returns whether they write the state. A
 * deletion leaves one member there, emptied or not. A hosted broker that ran when the deletion wrote the state comes
 * last: it has its replica if its deletions were paused, but also an empty one after a controller election. */
static bool protect_partition(
        struct look *l, const struct partition_assignment *p, const struct leader_and_isr *state, bool is_queued)
{
    const struct survey *s = l->check->survey;
    const struct topic *t = l->thing;
    g_autoptr(BrokerIds) stopped = find_holders(l, p, state->isr, IS_STOPPED);
    g_autoptr(BrokerIds) running = find_holders(l, p, state->isr, RUNS);
    g_autoptr(BrokerIds) spared = find_holders(l, p, state->isr, HAS_MISSED_STATE);
    struct broker_ids *holders = stopped;
    if (s->is_hosted)
        holders = spared->n > 0 ? spared : stopped->n > 0 ? stopped : running;
    /* Without a state, a new controller takes all running replicas for the ISR. That is right if one of them leads, or
     * if no other has a directory, as in a new partition. */
    bool is_led = false, is_new = true;
    for (const struct surveyed_replica *r = survey_replicas(s, t->name, p->partition); r; r = r->next) {
        is_led = is_led || (r->leads && broker_ids_contain(running, r->broker));
        is_new = is_new && !(r->log_dir && broker_ids_contain(stopped, r->broker));
    }
    bool is_whole = state->isr->n > 0, has_holder = state->isr->n == 0 && (is_led || is_new);
    for (uint32_t i = 0; i < state->isr->n; i++) {
        is_whole = is_whole && broker_ids_contain(holders, state->isr->id[i]);
        has_holder = has_holder || may_have_messages(l, state->isr->id[i], p->partition);
    }
    if (!is_queued && (has_holder || holders->n == 0))
        return false;
    for (uint32_t i = 0; i < stopped->n; i++) {
        const struct surveyed_replica *r = survey_find_replica(s, stopped->id[i], t->name, p->partition);
        if (may_have_messages(l, stopped->id[i], p->partition) && (!s->is_hosted || (r && r->log_dir)))
            add_step(l, STEP_COPY, stopped->id[i], "{dir}");
    }
    /* The tree does not show whether a real member was emptied before it stopped, so all stopped replicas stay. */
    bool writes = holders->n > 0 && (!is_whole || (!s->is_hosted && holders->n > state->isr->n));
    if (writes)
        add_state_write(l, p->partition, state, holders);
    return writes;
}

/* An unclean election would let an emptied replica lead, whatever the ISR is. Returns whether one is allowed. */
static bool forbid_unclean_election(struct look *l)
{
    static const char key[] = "unclean.leader.election.enable";
    const struct check *c = l->check;
    g_autofree char *path = path_join("/config/topics", ((const struct topic *)l->thing)->name);
    g_autoptr(Bytes) data = lookup_data(c->tree, path);
    g_autoptr(GHashTable) config = config_pairs(data);
    const char *own = g_hash_table_lookup(config, key);
    bool is_default = c->survey->is_unclean;
    for (guint i = 0; c->settings && i < c->settings->len; i++) {
        const char *value = broker_config_value(((const struct check_broker *)c->settings->pdata[i])->config, key);
        is_default = is_default || (value && g_ascii_strcasecmp(value, "true") == 0);
    }
    if (own ? g_ascii_strcasecmp(own, "false") == 0 : !is_default)
        return false;
    g_autoptr(Bytes) before = config_entity_encode(config);
    g_hash_table_replace(config, g_strdup(key), g_strdup("false"));
    g_autoptr(Bytes) during = config_entity_encode(config);
    fact(l, "config", "%s", path + 1);
    fact(l, "before", "%s", before->data);
    fact(l, "during", "%s", during->data);
    add_step(l, STEP_WRITE, -1, "printf %s {during} > {config}");
    add_step(l, STEP_RESTORE, -1, "printf %s {before} > {config}");
    return true;
}

/* Adds the steps of a rescue, and returns whether one is needed. A deletion takes the leader away, so a partition that
 * still has one has lost nothing. */
static bool rescue(struct look *l, bool is_queued)
{
    const struct topic *t = l->thing;
    const GArray *partitions = t->assignment->partitions;
    bool writes = false, has_begun = false;
    for (guint i = 0; i < partitions->len; i++) {
        const struct partition_assignment *p = &g_array_index(partitions, struct partition_assignment, i);
        const struct state_node *node = find_state(t, p->partition);
        struct leader_and_isr state = {.leader = LEADER_NONE, .leader_epoch = LEADER_EPOCH_NONE};
        if (!node)
            state.isr = broker_ids_new(NULL, 0);
        if ((!node || leader_and_isr_decode(node->data, &state, NULL)) && state.leader == LEADER_NONE) {
            has_begun = true;
            writes |= protect_partition(l, p, &state, is_queued);
        } else if (!is_queued && state.isr && state.isr->n < p->replicas->n) {
            g_hash_table_add(l->check->lagging, g_strdup(t->name));
        }
        leader_and_isr_clear(&state);
    }
    if (!is_queued && !writes) {
        if (has_begun)
            g_hash_table_add(l->check->offline, g_strdup(t->name));
        return false;
    }
    if (has_begun)
        forbid_unclean_election(l);
    add_step(l, STEP_ELECT, -1, "");
    for (guint i = 0; i < partitions->len; i++)
        start_brokers(l, g_array_index(partitions, struct partition_assignment, i).replicas);
    l->check->rescues = true;
    return true;
}

/* The controller has told the brokers to forget the topic. ACLs can hide a topic from a real broker's list too, so
 * those are asked for it by name, if its first partition has lost its leader as it does in a deletion. */
static bool is_unknown_to_brokers(struct look *l)
{
    const struct topic *t = l->thing;
    struct check *c = l->check;
    int held = survey_held(c->survey, t->name);
    if (topic_name_why_bad(t->name))
        return false;
    if (c->survey->is_hosted) /* Its controller tells, also of a deletion that has not begun. */
        return (held == HELD_QUEUED || held == HELD_FAILED) && rescue(l, /* is_queued= */ true);
    if (!c->survey->has_roles || t->states->len == 0 || g_hash_table_contains(c->cached, t->name) ||
            survey_saw_change(c->survey, c->tree, l->path))
        return false;
    if (!lookup_is_offline(c->tree, t->name, 0))
        return false;
    const char *doubt = survey_doubt(c->survey, t->name, /* may_be_cached= */ false);
    if (doubt)
        g_hash_table_insert(c->unproven, (char *)g_intern_string(t->name), (char *)doubt);
    return !doubt && rescue(l, /* is_queued= */ true);
}

/* This remains of such a deletion after an election, or when no broker runs. */
static bool waits_for_emptied_replica(struct look *l)
{
    return l->check->survey->set_aside && !topic_name_why_bad(((const struct topic *)l->thing)->name) &&
           rescue(l, /* is_queued= */ false);
}

#define RESCUE                                                                                                         \
    "# a partition keeps its messages only if no emptied replica becomes its leader, so leave the stopped brokers "    \
    "stopped for now\n" SEE_STEPS "# of several stopped brokers, start the one with the longest logs first\n"

static const struct rule unmarked[] = {
        {"delete-unmarked", CHECK_ERROR, COST_DATA, is_unknown_to_brokers,
                "the topic is being deleted without a marker; that goes on until the next controller election, and a "
                "broker that returns before it deletes its replicas",
                .cures = {"# to finish the deletion instead: mkdir admin/delete_topics/{entry}\n" RESCUE
                          "# " OFFSETS_ARE_GONE "\n"}},
        {"state-isr-emptied", CHECK_ERROR, COST_DATA, waits_for_emptied_replica,
                "the next leader of a partition could be a replica without its messages; the other replicas would "
                "then lose theirs",
                .cures = {RESCUE "# if a deletion has emptied it, " OFFSETS_ARE_GONE "\n"}},
};

bool check_unmarked_deletion(struct check *c, const char *path, const struct topic *t)
{
    struct look l;
    look_init(&l, c, path, t);
    bool is_found = LOOK_AT(&l, unmarked);
    look_clear(&l);
    return is_found;
}

static void forbid_unclean_elections(struct check *c, GHashTable *topics, bool starts)
{
    g_autoptr(GPtrArray) names = text_sorted_keys(topics);
    for (guint i = 0; i < names->len; i++) {
        struct look l;
        look_init(&l, c, "/", &(struct topic){.name = names->pdata[i]});
        g_autoptr(TopicAssignment) a =
                forbid_unclean_election(&l) && starts ? topic_assignment_read(c->tree, names->pdata[i], NULL) : NULL;
        for (guint k = 0; a && k < a->partitions->len; k++)
            start_brokers(&l, g_array_index(a->partitions, struct partition_assignment, k).replicas);
        look_clear(&l);
    }
}

void check_unclean_elections(struct check *c)
{
    bool elects = false, restarts = false;
    for (guint i = 0; i < c->steps->len; i++) {
        enum step_kind kind = g_array_index(c->steps, struct step, i).kind;
        elects = elects || kind == STEP_ELECT || kind == STEP_START;
        restarts = restarts || kind == STEP_RESTART;
    }
    if (elects || restarts)
        forbid_unclean_elections(c, c->offline, /* starts= */ true);
    if (restarts)
        forbid_unclean_elections(c, c->lagging, /* starts= */ false);
}

/* ---- a marker without its topic ---- */

static bool lacks_topic(struct look *l)
{
    const char *topic_path = l->thing;
    bool is_left = !l->check->incomplete && !mirror_exists(l->check->tree, topic_path);
    if (is_left && l->check->survey->set_aside)
        add_step(l, STEP_ELECT, -1, ""); /* A new controller removes the marker, and the config too. */
    return is_left;
}

/* A copied tree can have its markers before their topics too, but a deletion that has begun leaves no leader. */
static bool is_older_than_topic(struct look *l)
{
    struct zstat marker, topic;
    return check_get(l->check, l->path, NULL, &marker) && check_get(l->check, l->thing, NULL, &topic) &&
           MAX(marker.czxid, marker.mzxid) < topic.czxid && !lookup_is_offline(l->check->tree, path_name(l->path), 0);
}

/* The removal of a marker makes the controller act on all others, so only a single one can be removed safely. */
static bool is_old(struct look *l)
{
    struct check *c = l->check;
    if (!is_older_than_topic(l))
        return false;
    fact(l, "marker", "%s", l->path + 1);
    if (c->survey->set_aside && c->old_markers++ == 0) {
        add_step(l, STEP_WRITE, -1, "rm -r {marker}");
        return true;
    }
    add_step(l, STEP_BLOCKS_ELECTION, -1, "the next controller deletes the topic of {marker}");
    if (c->survey->set_aside)
        add_step(l, STEP_ELECT, -1, "");
    return true;
}

static const struct rule markers[] = {
        {"delete-marker-left", CHECK_NOTE, COST_NOTHING, lacks_topic,
                "the topic of this delete marker does not exist; the marker keeps its name from being used",
                .cures = {"{rm} {node}\n"}},
        {"delete-marker-old", CHECK_ERROR, COST_DATA, is_old,
                "the delete marker is older than its topic; the next controller deletes the topic",
                .cures = {"# only if the marker was meant for an earlier topic of this name, and with -o noguard on a "
                          "live cluster: {rm} {node}\n"}},
};

void check_markers(struct check *c)
{
    g_autoptr(GPtrArray) names = text_sorted_keys(c->deleted);
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = path_join(MARKERS, names->pdata[i]);
        g_autofree char *topic_path = path_join("/brokers/topics", names->pdata[i]);
        struct look l;
        look_init(&l, c, path, topic_path);
        if (mirror_exists(c->tree, path))
            LOOK_AT(&l, markers);
        look_clear(&l);
    }
}
