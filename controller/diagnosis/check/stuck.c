/* Work that the controller has been asked for, and does not do by itself: plans, deletions, and what they wait for. */
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* ---- brokers that work waits for ---- */

void start_brokers(struct look *l, const struct broker_ids *ids)
{
    for (uint32_t i = 0; i < ids->n; i++) {
        const struct surveyed_broker *b = survey_broker(l->check->survey, ids->id[i]);
        if (!is_running(l->check, ids->id[i]))
            add_step(l, STEP_START, ids->id[i], "");
        else if (b && b->has_offline_dir)
            add_step(l, STEP_RESTART, ids->id[i], "");
    }
}

/* A broker keeps the further partitions of an earlier topic of this name, or of an edited one, until it restarts. */
static bool has_extra_partitions(struct look *l)
{
    const struct topic *t = l->thing;
    bool found = false;
    for (guint i = 0; !t->deleted && t->assignment->partitions->len > 0 && i < l->check->survey->brokers->len; i++) {
        const struct surveyed_broker *b = l->check->survey->brokers->pdata[i];
        if (GPOINTER_TO_UINT(g_hash_table_lookup(b->cached_sizes, t->name)) > t->assignment->partitions->len) {
            found = found || fact(l, "broker", "%d", b->id);
            add_step(l, STEP_ELECT, -1, ""); /* The controller may have them too. */
            add_step(l, STEP_RESTART, b->id, "");
        }
    }
    return found;
}

static const struct rule caches[] = {
        {"partition-cache-leftover", CHECK_NOTE, COST_NOTHING, has_extra_partitions,
                "the metadata cache of broker {broker} has more partitions than the topic; clients are told that they "
                "exist",
                .cures = {SEE_STEPS}},
};

/* Other rules report the stopped brokers. A real one is probably restarting, so only hosted ones get a step. */
void check_waiting_work(struct check *c, const char *path, const struct topic *t)
{
    struct look l;
    look_init(&l, c, path, t);
    for (guint i = 0; c->survey->set_aside && i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p =
                &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        if (t->deleted || p->adding->n > 0 || p->removing->n > 0)
            start_brokers(&l, p->replicas);
    }
    LOOK_AT(&l, caches);
    look_clear(&l);
}

/* ---- deletions ---- */

/* A real controller takes the leaders away as soon as it begins a deletion, also one that must then wait. */
static bool is_given_up(struct look *l)
{
    struct check *c = l->check;
    const char *topic = path_name(l->path);
    bool is_held = survey_held(c->survey, topic) == HELD_FAILED;
    if (!c->survey->is_hosted && c->survey->has_roles && !c->reassigning) {
        struct leader_and_isr state = {0};
        g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/0/state", topic);
        is_held = lookup_partition_state(c->tree, topic, 0, &state) && state.leader >= 0 &&
                  !survey_saw_change(c->survey, c->tree, path) && !survey_saw_change(c->survey, c->tree, l->path);
        c->role_findings += is_held;
        leader_and_isr_clear(&state);
    }
    const char *injected = g_hash_table_lookup(c->survey->injected, topic);
    if (injected && phrase(l, "injected", injected))
        add_step(l, STEP_BLOCKS_ELECTION, -1, "{injected}");
    return is_held && certain(l);
}

static bool will_be_held(struct look *l)
{
    return survey_held(l->check->survey, path_name(l->path)) == HELD_NAME && certain(l);
}

static const struct rule deletions[] = {
        {"delete-held", CHECK_NOTE, COST_CONTROLLER, is_given_up,
                "the controller does not go on with the deletion; the next controller tries again",
                .cures = {"# {injected}\n",
                        "# .state/topics/{entry}/deletion may name a cause that must be removed first\n" THEN_ELECT}},
};

static const struct rule names[] = {
        {"delete-name-held", CHECK_NOTE, COST_NOTHING, will_be_held,
                "a deletion of this name was stuck; the next one will wait for a controller election",
                .cures = {THEN_ELECT}},
};

bool check_held_deletion(struct look *l)
{
    return LOOK_AT(l, deletions);
}

void check_held_names(struct check *c)
{
    g_autoptr(GPtrArray) held = text_sorted_keys(c->survey->held);
    for (guint i = 0; i < held->len; i++) {
        g_autofree char *path = path_join("/brokers/topics", held->pdata[i]);
        struct look l;
        look_init(&l, c, path, NULL);
        LOOK_AT(&l, names);
        look_clear(&l);
    }
}

/* ---- plans ---- */

/* A controller older than Kafka 2.4 only adds the new replicas to the assignment. Topic ids show that it is newer. */
static bool is_being_moved(const struct check *c, const struct partition_assignment *p, const struct broker_ids *to)
{
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    g_autoptr(BrokerIds) missing = broker_ids_without(to, p->replicas);
    if (p->adding->n + p->removing->n > 0)
        return broker_ids_equal(target, to);
    return !c->survey->is_hosted && !c->has_topic_ids && missing->n == 0;
}

bool plan_is_ignored(struct look *l)
{
    struct check *c = l->check;
    g_autoptr(Bytes) data = lookup_data(c->tree, l->path);
    g_autoptr(GArray) entries = reassignment_entries(data);
    g_autoptr(GHashTable) topics = topic_cache_new();
    if (!c->survey->has_roles || c->survey->is_of_copy || c->incomplete ||
            survey_saw_change(c->survey, c->tree, l->path))
        return false;
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (!path_valid_name(e->topic) || !e->replicas)
            continue;
        const struct topic_assignment *t = topic_cache_topic(topics, c->tree, e->topic);
        const struct partition_assignment *p = t ? topic_assignment_find(t, e->partition) : NULL;
        g_autofree char *path = path_join("/brokers/topics", e->topic);
        if ((p && is_being_moved(c, p, e->replicas)) || survey_saw_change(c->survey, c->tree, path))
            continue;
        c->role_findings++;
        return fact(l, "topic", "%s", e->topic) && fact(l, "partition", "%d", e->partition) && certain(l) &&
               phrase(l, "why", p ? "has not started" : "has outlived its partition");
    }
    return false;
}
