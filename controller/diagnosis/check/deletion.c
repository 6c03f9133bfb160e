/* Deletions whose marker or topic was removed by hand, and replicas that have lost their messages. replica.c has the
 * deletions that wait for brokers or moves. */
#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"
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

/* Returns the replicas that may have the partition's messages. A replica that a move is adding has them only if it is
 * in the ISR, or if there is no ISR and no other replica has a directory. */
static struct broker_ids *find_holders(
        struct look *l, const struct partition_assignment *p, const struct broker_ids *isr, bool with_running)
{
    g_autoptr(GArray) holders = g_array_new(FALSE, FALSE, sizeof(int32_t));
    bool takes_added = isr->n == 0;
    for (uint32_t i = 0; i < p->replicas->n; i++)
        takes_added = takes_added && (broker_ids_contain(p->adding, p->replicas->id[i]) ||
                                             !may_have_messages(l, p->replicas->id[i], p->partition));
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        if ((with_running || !is_running(l->check, id)) &&
                (takes_added || broker_ids_contain(isr, id) || !broker_ids_contain(p->adding, id)) &&
                may_have_messages(l, id, p->partition))
            g_array_append_val(holders, id);
    }
    return broker_ids_new((const int32_t *)(void *)holders->data, holders->len);
}

/* Returns NULL unless the replica's log has been read. */
static const struct surveyed_replica *find_log(const struct look *l, int32_t broker, int32_t partition)
{
    const struct survey *s = l->check->survey;
    const struct surveyed_replica *r =
            survey_find_replica(s, broker, ((const struct topic *)l->thing)->name, partition);
    return s->is_hosted && r && r->log_dir && !r->is_log_unread ? r : NULL;
}

/* Returns the holder that should lead, or -1 if that takes a person. A real cluster does not show its stopped brokers'
 * logs. `is_intact` says that no deletion has touched the partition, so that its leader and its ISR can be trusted.
 *
 * A broker that ran when a deletion wrote the state comes after the others with the same log. It has its replica if its
 * deletions were paused, but also a new one after a controller election. A remount forgets when the brokers stopped,
 * and then only the ISR tells which was last. */
static int32_t choose_holder(const struct look *l, int32_t partition, const struct broker_ids *isr,
        const struct broker_ids *holders, bool is_intact)
{
    enum { KEYS = 8 };
    g_autofree char *path = g_strdup_printf("%s/partitions/%d/state", l->path, partition);
    struct zstat stat = {.mzxid = INT64_MAX};
    int64_t best[KEYS] = {-1};
    int32_t chosen = holders->id[0];
    check_get(l->check, path, NULL, &stat);
    for (uint32_t i = 0; holders->n > 1 && i < holders->n; i++) {
        const struct surveyed_replica *r = find_log(l, holders->id[i], partition);
        if (!r)
            return -1;
        const struct surveyed_broker *b = survey_broker(l->check->survey, r->broker);
        bool is_in_sync = broker_ids_contain(isr, r->broker), is_stopped = !is_running(l->check, r->broker);
        const int64_t keys[KEYS] = {r->log_end > 0, r->log_epoch, r->log_end, is_intact && is_in_sync, is_stopped,
                is_stopped && b->stop_zxid < stat.mzxid, is_stopped ? b->stop_zxid : 0, is_in_sync};
        int k = 0;
        while (k < KEYS - 1 && keys[k] == best[k])
            k++;
        if (keys[k] > best[k]) {
            memcpy(best, keys, sizeof best);
            chosen = r->broker;
        }
    }
    return chosen;
}

/* Adds the step that ends the sequence unless a shell variable names one of the holders. Gives the fact `variable`. */
static void ask_for_holder(struct look *l, int32_t partition, const struct broker_ids *holders)
{
    const struct topic *t = l->thing;
    g_autoptr(GString) variable = g_string_new(NULL), ids = g_string_new(NULL);
    g_string_printf(variable, "LEADER_%s_%d", t->name, partition);
    g_string_replace(variable, "-", "_2D", 0);
    g_string_replace(variable, ".", "_2E", 0);
    for (uint32_t i = 0; i < holders->n; i++)
        g_string_append_printf(ids, "%s%d", i > 0 ? "|" : "", holders->id[i]);
    phrase(l, "variable", variable->str);
    phrase(l, "holders", ids->str);
    fact(l, "replica", "%s-%d", t->name, partition);
    block_election(l, "case ${{variable}-} in {holders}) ;; *) false ;; esac",
            "only one of brokers {holders} can lead {replica}, and the messages that it lacks are lost. Compare "
            "LOG_DIR/{replica} on them: take the highest last epoch in leader-epoch-checkpoint, and then the highest "
            "last offset, which kafka-dump-log.sh shows. Then export {variable}=BROKER, and run the steps again");
}

/* Adds the steps that make one holder the only member of the ISR, because an election would choose among several
 * without looking at their logs. `chosen` is from choose_holder(). */
static void add_state_write(struct look *l, int32_t partition, const struct leader_and_isr *old,
        const struct broker_ids *holders, int32_t chosen)
{
    const struct topic *t = l->thing;
    int32_t epoch = MAX(old->leader_epoch, highest_epoch(survey_replicas(l->check->survey, t->name, partition), t));
    g_autofree char *dir = g_strdup_printf("%s/partitions/%d", l->path, partition);
    g_autoptr(BrokerIds) isr = broker_ids_new(&chosen, 1);
    g_autoptr(Bytes) text = leader_and_isr_encode(&(struct leader_and_isr){.leader = LEADER_NONE,
            .leader_epoch = epoch < INT32_MAX ? epoch + 1 : INT32_MAX,
            .controller_epoch =
                    l->check->epoch > 0 ? MIN(old->controller_epoch, l->check->epoch) : old->controller_epoch,
            .isr = isr});
    g_autoptr(GString) command = g_string_new(NULL);
    g_string_printf(command, "printf %%s '%s' > {dir}/state", text->data);
    if (g_string_replace(command, "[-1]", "['\"${{variable}:?}\"']", 1) > 0)
        ask_for_holder(l, partition, holders);
    path_fact(l, "dir", dir);
    if (!find_state(t, partition))
        add_step(l, STEP_WRITE, -1, "mkdir -p {dir}");
    add_step(l, STEP_WRITE, -1, command->str);
}

/* Adds the steps that leave only the best replica in the ISR, and returns whether they write the state. A deletion
 * leaves one member there, emptied or not. The running brokers of a real cluster have deleted their replicas. */
static bool protect_partition(
        struct look *l, const struct partition_assignment *p, const struct leader_and_isr *state, bool is_queued)
{
    const struct survey *s = l->check->survey;
    const struct topic *t = l->thing;
    g_autoptr(BrokerIds) stopped = find_holders(l, p, state->isr, /* with_running= */ false);
    g_autoptr(BrokerIds) holders = find_holders(l, p, state->isr, /* with_running= */ s->is_hosted);
    if (holders->n == 0)
        return false;
    /* Without a state, a new controller takes all running replicas for the ISR. That is right if one of them leads, or
     * if no other has a directory, as in a new partition. */
    bool is_led = false, is_new = true, has_messages = false;
    for (const struct surveyed_replica *r = survey_replicas(s, t->name, p->partition); r; r = r->next) {
        is_led = is_led || (r->leads && broker_ids_contain(holders, r->broker));
        is_new = is_new && !(r->log_dir && broker_ids_contain(stopped, r->broker));
        has_messages = has_messages || (r->log_end > 0 && broker_ids_contain(holders, r->broker));
    }
    bool has_holder = state->isr->n == 0 && (is_led || is_new);
    for (uint32_t i = 0; i < state->isr->n; i++) {
        const struct surveyed_replica *r = find_log(l, state->isr->id[i], p->partition);
        bool is_emptied = has_messages && r && r->log_end == 0;
        has_holder = has_holder || (!is_emptied && may_have_messages(l, state->isr->id[i], p->partition));
    }
    if (!is_queued && has_holder)
        return false;
    for (uint32_t i = 0; i < stopped->n; i++) {
        const struct surveyed_replica *r = survey_find_replica(s, stopped->id[i], t->name, p->partition);
        if (may_have_messages(l, stopped->id[i], p->partition) && (!s->is_hosted || (r && r->log_dir)))
            add_step(l, STEP_COPY, stopped->id[i], "{dir}");
    }
    int32_t chosen = choose_holder(l, p->partition, state->isr, holders, /* is_intact= */ false);
    bool writes = state->isr->n != 1 || state->isr->id[0] != chosen || chosen < 0;
    if (writes)
        add_state_write(l, p->partition, state, holders, chosen);
    return writes;
}

/* Reads a partition's state, and returns false if it is damaged. A missing one has no leader and an empty ISR. */
static bool read_state(const struct topic *t, int32_t partition, struct leader_and_isr *ret)
{
    const struct state_node *node = find_state(t, partition);
    *ret = (struct leader_and_isr){.leader = LEADER_NONE, .leader_epoch = LEADER_EPOCH_NONE};
    if (!node)
        ret->isr = broker_ids_new(NULL, 0);
    return !node || leader_and_isr_decode(node->data, ret, NULL);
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
    path_fact(l, "config", path);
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
        struct leader_and_isr state;
        if (read_state(t, p->partition, &state) && state.leader == LEADER_NONE) {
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
    "stopped for now\n" SEE_STEPS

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

/* ---- a replica without its directory ---- */

/* A running broker makes the directory again only when it restarts. */
static bool lacks_directory(struct look *l, int32_t id, int32_t partition, const struct leader_and_isr *state)
{
    const struct topic *t = l->thing;
    const struct surveyed_broker *b = survey_broker(l->check->survey, id);
    const struct surveyed_replica *r = survey_find_replica(l->check->survey, id, t->name, partition);
    if (!b || b->unread_dirs->len > 0)
        return false;
    return b->is_stopped ? !r && broker_ids_contain(state->isr, id) && (state->leader >= 0 || state->isr->n > 1)
                         : r && !r->is_unknown && !r->log_dir;
}

/* Takes the replicas without a directory out of the ISR, if another one may have the messages. Their replication is
 * paused until they stop, or they would rejoin, and lead when another broker restarts. */
static bool restart_without_directory(
        struct look *l, const struct partition_assignment *p, const struct leader_and_isr *state)
{
    g_autoptr(BrokerIds) holders = NULL;
    bool may_lead = false;
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        if (!lacks_directory(l, id, p->partition, state))
            continue;
        const struct surveyed_broker *b = survey_broker(l->check->survey, id);
        holders = holders ? holders : find_holders(l, p, state->isr, /* with_running= */ true);
        may_lead |= state->isr->n == 0 || state->leader == id || broker_ids_contain(state->isr, id);
        fact(l, "broker", "%d", id);
        fact(l, "partition", "%d", p->partition);
        add_step(l, b->is_stopped ? STEP_START : STEP_RESTART, id, "");
        if (holders->n > 0 && !b->is_stopped && !b->is_replication_paused) {
            add_step(l, STEP_WRITE, -1, "echo paused > .state/brokers/{broker}/replication");
            add_step(l, STEP_RESTORE, id, "echo running > .state/brokers/{broker}/replication");
        }
    }
    if (may_lead && holders->n > 0) {
        int32_t chosen = broker_ids_contain(holders, state->leader) && is_running(l->check, state->leader)
                                 ? state->leader
                                 : choose_holder(l, p->partition, state->isr, holders, /* is_intact= */ true);
        g_autoptr(BrokerIds) needed = chosen < 0 ? broker_ids_ref(holders) : broker_ids_new(&chosen, 1);
        add_state_write(l, p->partition, state, holders, chosen);
        add_step(l, STEP_ELECT, -1, "");
        start_brokers(l, needed);
    }
    return holders;
}

/* Without a running broker, the state still names the last leader. */
static void await_leader(struct look *l, const struct partition_assignment *p, const struct leader_and_isr *state)
{
    const struct broker_ids *ids = state->isr->n > 0 ? state->isr : p->replicas;
    for (uint32_t i = 0; !g_hash_table_contains(l->check->live, GINT_TO_POINTER(state->leader)) && i < ids->n; i++) {
        const struct surveyed_broker *b = survey_broker(l->check->survey, ids->id[i]);
        if (b && b->is_stopped)
            add_step(l, STEP_AWAITED, b->id, "");
    }
}

static bool has_missing_directory(struct look *l)
{
    const struct topic *t = l->thing;
    bool found = false;
    if (!l->check->survey->set_aside || l->check->survey->is_of_copy || topic_name_why_bad(t->name))
        return false;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p =
                &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        struct leader_and_isr state;
        if (read_state(t, p->partition, &state)) {
            found |= restart_without_directory(l, p, &state);
            await_leader(l, p, &state);
        }
        leader_and_isr_clear(&state);
    }
    if (found)
        forbid_unclean_election(l);
    return found;
}

static const struct rule missing[] = {
        {"log-dir-replica-missing", CHECK_ERROR, COST_DATA, has_missing_directory,
                "broker {broker} has no directory for partition {partition}; if that replica leads after a restart, "
                "the others lose their messages",
                .cures = {SEE_STEPS}},
};

void check_missing_directories(struct check *c, const char *path, const struct topic *t)
{
    struct look l;
    look_init(&l, c, path, t);
    LOOK_AT(&l, missing);
    look_clear(&l);
}

/* ---- the steps of all rules ---- */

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
    for (guint i = 0; (elects || restarts) && i < c->steps->len; i++)
        if (g_array_index(c->steps, struct step, i).kind == STEP_AWAITED)
            g_array_index(c->steps, struct step, i).kind = STEP_START;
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
    path_fact(l, "marker", l->path);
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
