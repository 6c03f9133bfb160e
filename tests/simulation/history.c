/* What has happened to each topic, kept beside the cluster, and the rules that every commit must keep. */
#include "tests/simulation/sim.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"
#include "tests/simulation/inspect.h"

#include <stdlib.h>
#include <string.h>

struct history {
    GPtrArray *topics;        /* struct topic_history, all that ever were */
    GHashTable *by_name;      /* the last of each name */
    GHashTable *moves;        /* set of "topic-partition" that somebody wanted to be reassigned */
    GHashTable *unclean;      /* set of topics whose configuration has allowed unclean elections */
    bool all_unclean;         /* that of brokers has */
    GHashTable *marks;        /* set of names in /admin/delete_topics */
    GPtrArray *marks_taken;   /* names whose mark the commit in work removes */
    int32_t controller_epoch; /* -1: no such node */
    int32_t elected_epoch;    /* the last that a candidate has written */
    int32_t highest_epoch;
};

static void partition_history_clear(gpointer item)
{
    struct partition_history *p = item;
    broker_ids_unref(p->isr);
    broker_ids_unref(p->replicas);
    broker_ids_unref(p->removing);
}

static void topic_history_free(gpointer item)
{
    struct topic_history *t = item;
    g_free(t->name);
    g_array_unref(t->partitions);
    g_free(t);
}

struct history *history_new(void)
{
    struct history *g = g_new0(struct history, 1);
    g->topics = g_ptr_array_new_with_free_func(topic_history_free);
    g->by_name = g_hash_table_new(g_str_hash, g_str_equal);
    g->marks = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g->unclean = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g->moves = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g->marks_taken = g_ptr_array_new_with_free_func(g_free);
    g->controller_epoch = -1;
    return g;
}

void history_free(struct history *g)
{
    g_hash_table_unref(g->by_name);
    g_hash_table_unref(g->marks);
    g_hash_table_unref(g->moves);
    g_hash_table_unref(g->unclean);
    g_ptr_array_unref(g->marks_taken);
    g_ptr_array_unref(g->topics);
    g_free(g);
}

struct topic_history *history_topic(struct sim *s, const char *name)
{
    return g_hash_table_lookup(s->history->by_name, name);
}

struct topic_history *history_topic_of_log(struct sim *s, const char *name, const char *topic_id)
{
    for (guint i = s->history->topics->len; topic_id[0] != '\0' && i-- > 0;) {
        struct topic_history *t = s->history->topics->pdata[i];
        if (strcmp(t->id, topic_id) == 0)
            return t;
    }
    return history_topic(s, name);
}

GPtrArray *history_topics(struct sim *s)
{
    return s->history->topics;
}

bool history_any_by_hand(struct sim *s)
{
    for (guint i = 0; i < s->history->topics->len; i++) {
        const struct topic_history *t = s->history->topics->pdata[i];
        if (t->by_hand || t->after_hand)
            return true;
    }
    return false;
}

int32_t history_controller_epoch(struct sim *s)
{
    return s->history->controller_epoch;
}

int32_t history_elected_epoch(struct sim *s)
{
    return s->history->elected_epoch;
}

static struct partition_history *partition_of(struct topic_history *t, int32_t partition, bool make)
{
    if (partition < 0 || partition > 1000 || (!make && (guint)partition >= t->partitions->len))
        return NULL;
    if ((guint)partition >= t->partitions->len)
        g_array_set_size(t->partitions, (guint)partition + 1);
    return &g_array_index(t->partitions, struct partition_history, partition);
}

static void replace(struct broker_ids **at, struct broker_ids *ids)
{
    broker_ids_ref(ids);
    broker_ids_unref(*at);
    *at = ids;
}

/* ---- topics ---- */

static bool move_was_asked(struct sim *s, const char *topic, int32_t partition)
{
    g_autofree char *name = g_strdup_printf("%s-%d", topic, partition);
    return g_hash_table_contains(s->history->moves, name);
}

static void take_assignment(struct sim *s, struct topic_history *t, const struct partition_assignment *a)
{
    struct partition_history *p = partition_of(t, a->partition, true);
    if (p == NULL)
        return;
    bool changed = p->replicas != NULL && !broker_ids_equal(p->replicas, a->replicas);
    if (changed && s->writer == WRITER_CANDIDATE && !t->after_hand && !move_was_asked(s, t->name, a->partition))
        sim_fail(s, "the replicas of %s-%d were changed, and nobody has asked for it", t->name, a->partition);
    for (uint32_t i = 0; changed && i < p->replicas->n; i++) {
        int32_t b = p->replicas->id[i];
        if (b >= 1 && b <= SIM_MAX_NODES && !broker_ids_contain(a->replicas, b))
            p->was_moved[b] = true;
    }
    replace(&p->replicas, a->replicas);
    replace(&p->removing, a->removing);
}

static void topic_data(struct sim *s, struct topic_history *t, const struct bytes *data)
{
    struct topic_assignment *a = NULL;
    g_autofree char *why = NULL;
    if (!topic_assignment_decode(data, &a, &why)) {
        if (s->writer == WRITER_CANDIDATE)
            sim_fail(s, "a controller has written topic %s: %s", t->name, why);
        return;
    }
    if (s->writer == WRITER_CANDIDATE && t->id[0] != '\0' && strcmp(t->id, a->topic_id) != 0)
        sim_fail(s, "the id of topic %s was changed from %s to %s", t->name, t->id, a->topic_id);
    if (t->id[0] == '\0')
        g_strlcpy(t->id, a->topic_id, sizeof(t->id));
    if (s->writer == WRITER_CANDIDATE && a->partitions->len < t->partitions->len && !t->asked && !t->either)
        sim_fail(s, "topic %s has lost partitions", t->name);
    for (guint i = 0; i < a->partitions->len; i++)
        take_assignment(s, t, &g_array_index(a->partitions, struct partition_assignment, i));
    if (a->partitions->len < t->partitions->len) /* added during its deletion, and taken back */
        g_array_set_size(t->partitions, a->partitions->len);
    topic_assignment_free(a);
}

/* Without topic ids a replica that a reassignment has left behind is taken for one of the new topic. */
static bool is_mistaken(struct sim *s, const char *name)
{
    for (int32_t id = 1; id <= s->profile.nodes && !s->profile.topic_ids; id++)
        for (int32_t partition = 0; partition < SIM_MOST_PARTITIONS; partition++)
            if (disk_find(&s->machines[id], name, partition, NULL) != NULL)
                return true;
    return false;
}

static void topic_created(struct sim *s, const char *name, const struct change *c)
{
    struct topic_history *t = g_new0(struct topic_history, 1), *former = history_topic(s, name);
    t->after_hand = former != NULL && (former->by_hand || former->after_hand || is_mistaken(s, name));
    t->name = g_strdup(name);
    t->czxid = c->stat.czxid;
    t->exists = true;
    t->either = g_hash_table_contains(s->history->marks, name);
    t->partitions = g_array_new(FALSE, TRUE, sizeof(struct partition_history));
    g_array_set_clear_func(t->partitions, partition_history_clear);
    g_ptr_array_add(s->history->topics, t);
    g_hash_table_insert(s->history->by_name, t->name, t);
    if (s->writer != WRITER_USER)
        sim_fail(s, "topic %s was made, and not by a user", name);
    topic_data(s, t, c->data);
}

static void topic_deleted(struct sim *s, struct topic_history *t)
{
    if (s->writer == WRITER_USER)
        t->by_hand = true;
    else if (!t->asked && !t->either)
        sim_fail(s, "topic %s was removed, and nobody has asked for it", t->name);
    t->exists = false;
    s->count.deletions++;
}

static void topic_change(struct sim *s, const char *name, const struct change *c)
{
    struct topic_history *t = history_topic(s, name);
    if (c->type == NODE_CREATED)
        topic_created(s, name, c);
    else if (t != NULL && c->type == NODE_DELETED)
        topic_deleted(s, t);
    else if (t != NULL)
        topic_data(s, t, c->data);
}

/* ---- marks in /admin/delete_topics ---- */

static void mark_change(struct sim *s, const char *name, const struct change *c)
{
    struct topic_history *t = history_topic(s, name);
    bool there = t != NULL && t->exists;
    if (c->type == NODE_CREATED) {
        g_hash_table_add(s->history->marks, g_strdup(name));
        if (there && !t->either)
            t->asked = true;
    } else if (c->type == NODE_DELETED) {
        g_hash_table_remove(s->history->marks, name);
        if (s->writer == WRITER_USER && there)
            t->either = t->unmarked = true;
        else
            g_ptr_array_add(s->history->marks_taken, g_strdup(name));
    }
}

/* The mark goes last: the topic is gone, from every disk that holds it too. */
static void mark_taken(struct sim *s, const char *name)
{
    struct topic_history *t = history_topic(s, name);
    if (t == NULL || t->by_hand || !s->profile.delete_enabled)
        return;
    if (t->exists && t->asked && !t->either)
        sim_fail(s, "the mark of topic %s was removed, and the topic is still there", name);
    for (guint i = 0; !t->exists && t->asked && i < t->partitions->len; i++) {
        const struct partition_history *p = &g_array_index(t->partitions, struct partition_history, i);
        for (uint32_t k = 0; p->replicas != NULL && k < p->replicas->n; k++) {
            struct machine *n = &s->machines[CLAMP(p->replicas->id[k], 1, SIM_MAX_NODES)];
            const struct log_entry *e = disk_find(n, name, (int32_t)i, NULL);
            if (e != NULL && e->of == t && !e->abandoned)
                sim_fail(s, "topic %s is deleted, and %s-%u lies on broker %d", name, name, i, n->id);
        }
    }
}

/* ---- partition states ---- */

/* Also if it was so a while ago: a controller may have read it then. */
static bool unclean_allowed(struct sim *s, const char *topic)
{
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
    struct bytes *data = NULL;
    GHashTable *config = NULL;
    bool allowed = s->profile.unclean || s->history->all_unclean || g_hash_table_contains(s->history->unclean, topic);
    mirror_get(s->tree.mirror, path, &data, NULL);
    if (config_entity_decode(data, &config, NULL)) {
        const char *value = g_hash_table_lookup(config, "unclean.leader.election.enable");
        allowed = allowed || (value != NULL && strcmp(value, "true") == 0);
        g_hash_table_unref(config);
    }
    bytes_unref(data);
    return allowed;
}

/* An empty log that changes its log dir is in none of them for a moment. */
static bool may_be_moving(const struct process *p, const char *topic, int32_t partition)
{
    g_autofree char *name = g_strdup_printf("%s-%d", topic, partition);
    return GPOINTER_TO_INT(g_hash_table_lookup(p->told_to_delete, name)) == EPOCH_OF_MOVE;
}

/* A member comes (back) into the in-sync set only when it has the replica's directory, and no controller takes one in
 * that it knows to be dead. */
static void check_new_member(struct sim *s, const struct topic_history *t, int32_t partition, int32_t member)
{
    struct machine *n = &s->machines[CLAMP(member, 1, SIM_MAX_NODES)];
    struct process *p = machine_up(s, member);
    if (p != NULL && !n->has_lost_logs && !t->asked && disk_find(n, t->name, partition, NULL) == NULL &&
            !may_be_moving(p, t->name, partition))
        sim_fail(s, "broker %d is in sync for %s-%d without its directory", member, t->name, partition);
    if (s->writer == WRITER_CANDIDATE && !inspect_knows_broker(s->writing->controller, member))
        sim_fail(s, "broker %d is taken into the in-sync set of %s-%d, and it is dead", member, t->name, partition);
}

static void check_members(struct sim *s, struct topic_history *t, int32_t partition, const struct partition_history *p,
        const struct leader_and_isr *l)
{
    if (l->isr->n == 0)
        sim_fail(s, "the in-sync set of %s-%d is empty", t->name, partition);
    for (uint32_t i = 0; i < l->isr->n; i++) {
        int32_t id = l->isr->id[i];
        bool moved = id >= 1 && id <= SIM_MAX_NODES && p->was_moved[id];
        /* nobody stops a leader that has not heard of a reassignment yet, and the controller finds it so */
        if (moved && (s->writer == WRITER_BROKER || broker_ids_contain(p->isr, id)))
            continue;
        if (p->replicas == NULL || !broker_ids_contain(p->replicas, id))
            sim_fail(s, "broker %d is in sync for %s-%d and not a replica", id, t->name, partition);
    }
    if (l->leader != LEADER_NONE && !broker_ids_contain(l->isr, l->leader))
        sim_fail(s, "the leader %d of %s-%d is not in sync", l->leader, t->name, partition);
}

static void check_step(struct sim *s, struct topic_history *t, int32_t partition, const struct partition_history *p,
        const struct leader_and_isr *l)
{
    if (l->leader_epoch < p->leader_epoch)
        sim_fail(s, "the leader epoch of %s-%d went from %d to %d", t->name, partition, p->leader_epoch,
                l->leader_epoch);
    if (l->leader != p->leader && l->leader_epoch == p->leader_epoch)
        sim_fail(s, "%s-%d has leader %d after %d in one epoch", t->name, partition, l->leader, p->leader);
    if (l->controller_epoch < p->controller_epoch)
        sim_fail(s, "the controller epoch of %s-%d went from %d to %d", t->name, partition, p->controller_epoch,
                l->controller_epoch);
    if (s->writer == WRITER_BROKER && (l->leader != p->leader || l->leader_epoch != p->leader_epoch))
        sim_fail(s, "a broker has changed the leader of %s-%d", t->name, partition);
    if (l->leader != LEADER_NONE && !broker_ids_contain(p->isr, l->leader)) {
        s->count.unclean++;
        if (!unclean_allowed(s, t->name))
            sim_fail(s, "broker %d leads %s-%d and was not in sync", l->leader, t->name, partition);
        return;
    }
    for (uint32_t i = 0; i < l->isr->n; i++)
        if (!broker_ids_contain(p->isr, l->isr->id[i]))
            check_new_member(s, t, partition, l->isr->id[i]);
}

static void state_change(struct sim *s, const char *name, int32_t partition, const struct change *c)
{
    struct topic_history *t = history_topic(s, name);
    struct partition_history *p = t != NULL ? partition_of(t, partition, false) : NULL;
    struct leader_and_isr l;
    g_autofree char *why = NULL;
    if (p == NULL) {
        if (s->writer != WRITER_USER && !(t != NULL && (t->by_hand || t->after_hand)))
            sim_fail(s, "%s-%d is no partition, and its state changes", name, partition);
        return;
    }
    if (c->type == NODE_DELETED) {
        p->has_state = false;
        t->by_hand = t->by_hand || s->writer == WRITER_USER;
        if (s->writer == WRITER_CANDIDATE && !t->asked && !t->either)
            sim_fail(s, "the state of %s-%d was removed, and nobody has asked for it", name, partition);
        return;
    }
    if (!leader_and_isr_decode(c->data, &l, &why)) {
        sim_fail(s, "state of %s-%d: %s", name, partition, why);
        return;
    }
    if (s->writer != WRITER_USER && !t->by_hand && !t->after_hand) {
        check_members(s, t, partition, p, &l);
        if (p->has_state)
            check_step(s, t, partition, p, &l);
    }
    if (t->halved && !t->unmarked && l.leader != LEADER_NONE && l.leader != p->leader && s->writer != WRITER_USER &&
            !t->by_hand && !t->after_hand)
        sim_fail(s, "%s-%d gets leader %d, and its deletion has removed replicas", t->name, partition, l.leader);
    p->has_state = true;
    p->leader = l.leader;
    p->leader_epoch = l.leader_epoch;
    p->controller_epoch = l.controller_epoch;
    replace(&p->isr, l.isr);
    leader_and_isr_clear(&l);
}

/* ---- epoch, requests ---- */

static void epoch_change(struct sim *s, const struct change *c)
{
    struct history *g = s->history;
    int32_t epoch = -1;
    if (c->type != NODE_DELETED)
        controller_epoch_decode(c->data, &epoch, NULL);
    if (s->writer == WRITER_CANDIDATE && epoch < g->controller_epoch)
        sim_fail(s, "the controller epoch went from %d to %d", g->controller_epoch, epoch);
    g->controller_epoch = epoch;
    if (s->writer == WRITER_CANDIDATE)
        g->elected_epoch = epoch;
}

static void reassignment_asked(struct sim *s, const struct change *c)
{
    GArray *entries = NULL;
    if (c->type == NODE_DELETED || s->writer != WRITER_USER || !reassignment_decode(c->data, &entries, NULL, NULL))
        return;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        g_hash_table_add(s->history->moves, g_strdup_printf("%s-%d", e->topic, e->partition));
    }
    g_array_unref(entries);
}

static bool allows_unclean(const struct change *c)
{
    return c->data != NULL && strstr(c->data->data, "\"unclean.leader.election.enable\":\"true\"") != NULL;
}

void history_feed(struct sim *s, const struct commit *commit)
{
    g_ptr_array_set_size(s->history->marks_taken, 0);
    for (size_t i = 0; i < commit->n_changes; i++) {
        const struct change *c = &commit->changes[i];
        const char *name;
        if ((name = path_child_of(c->path, "/brokers/topics")) != NULL) {
            topic_change(s, name, c);
        } else if (path_matches(c->path, "/brokers/topics/"
                                         "*"
                                         "/partitions/"
                                         "*"
                                         "/state")) {
            g_autofree char *topic = path_component(c->path, 2);
            g_autofree char *partition = path_component(c->path, 4);
            state_change(s, topic, atoi(partition), c);
        } else if ((name = path_child_of(c->path, "/admin/delete_topics")) != NULL) {
            mark_change(s, name, c);
        } else if ((name = path_child_of(c->path, "/config/topics")) != NULL) {
            if (allows_unclean(c))
                g_hash_table_add(s->history->unclean, g_strdup(name));
        } else if (path_child_of(c->path, "/config/brokers") != NULL) {
            s->history->all_unclean = s->history->all_unclean || allows_unclean(c);
        } else if (strcmp(c->path, "/controller_epoch") == 0) {
            epoch_change(s, c);
        } else if (strcmp(c->path, "/admin/reassign_partitions") == 0) {
            reassignment_asked(s, c);
        }
    }
    for (guint i = 0; i < s->history->marks_taken->len; i++)
        mark_taken(s, s->history->marks_taken->pdata[i]);
}

/* Before the first replica goes, the controller writes the mark. */
static bool deletion_has_begun(struct sim *s, const char *topic)
{
    g_autofree char *path = g_strconcat("/admin/delete_topics/", topic, NULL);
    struct zstat stat;
    return mirror_get(s->tree.mirror, path, NULL, &stat) == ZOK && stat.version > 0;
}

/* Of one that is moved away while the deletion waits for that, the topic can do without. */
void history_replica_gone(struct sim *s, struct topic_history *t, int32_t partition, int32_t broker_id)
{
    const struct partition_history *p = t != NULL ? partition_of(t, partition, false) : NULL;
    if (p != NULL && broker_ids_contain(p->replicas, broker_id) && !broker_ids_contain(p->removing, broker_id) &&
            deletion_has_begun(s, t->name))
        t->halved = true;
}

/* A controller may ask for the removal of a replica when its topic is deleted or it is being moved away. One that is
 * deposed and does not know it yet may be wrong; brokers and later controllers put that right. */
void history_delete_asked(struct sim *s, const struct control_request *r, int32_t broker_id)
{
    if (r->controller_epoch != s->history->elected_epoch)
        return;
    for (guint i = 0; i < r->stop_states->len; i++) {
        const struct stop_replica_state *stop = &g_array_index(r->stop_states, struct stop_replica_state, i);
        struct topic_history *t = history_topic_of_log(s, stop->topic->name, stop->topic->id);
        struct partition_history *p = t != NULL ? partition_of(t, stop->partition, false) : NULL;
        /* in the middle of a call a controller without ids means the one that a hand has removed meanwhile */
        bool former = t != NULL && t->after_hand && stop->topic->id[0] == '\0';
        if (!stop->delete_partition || former || p == NULL || !t->exists || t->either ||
                !broker_ids_contain(p->replicas, broker_id) || broker_ids_contain(p->removing, broker_id))
            continue;
        if (!t->asked)
            sim_fail(s, "the removal of %s-%d from broker %d is asked for; it is neither deleted nor moved", t->name,
                    stop->partition, broker_id);
        else if (!deletion_has_begun(s, t->name))
            sim_fail(s, "the removal of %s-%d is asked for before the marker says that its deletion has begun", t->name,
                    stop->partition);
    }
}
