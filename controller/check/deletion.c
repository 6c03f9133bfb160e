/* Deletions whose marker or topic was removed by hand. replica.c has the deletions that wait for brokers or moves. */
#include "controller/check/survey.h"
#include "controller/check/topic.h"
#include "controller/kafka/lookup.h"
#include "controller/kafka/repairs.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define MARKERS "/admin/delete_topics"

/* ---- a deletion without its marker ---- */

/* Returns the replicas that may still have the partition's messages. */
static struct broker_ids *find_stopped(
        const struct check *c, const struct partition_assignment *p, const struct broker_ids *isr)
{
    g_autoptr(GArray) stopped = g_array_new(FALSE, FALSE, sizeof(int32_t));
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t id = p->replicas->id[i];
        if (!is_live(c, id) && (broker_ids_contain(isr, id) || !broker_ids_contain(p->adding, id)))
            g_array_append_val(stopped, id);
    }
    return broker_ids_new((const int32_t *)(void *)stopped->data, stopped->len);
}

/* Appends the command that takes the emptied replicas out of the ISR, so that none of them is elected. */
static void add_protection(const struct check *c, const struct topic *t, const struct partition_assignment *p,
        const struct leader_and_isr *state, GString *commands)
{
    g_autoptr(BrokerIds) stopped = find_stopped(c, p, state->isr);
    g_autoptr(BrokerIds) running_members = broker_ids_without(state->isr, stopped);
    g_autoptr(BrokerIds) outside = broker_ids_without(stopped, state->isr);
    bool would_elect = running_members->n > 0;
    struct broker_ids *isr = would_elect ? stopped : outside;
    if (isr->n == 0 || state->isr->n == 0)
        return;
    g_autofree char *name = text_shell_word(t->name);
    /* A deletion leaves one member in the ISR. The tree does not show whether it was emptied before it stopped. */
    if (!would_elect)
        g_string_append_printf(
                commands, "# only if broker %d has no directory %s-%d: ", state->isr->id[0], name, p->partition);
    g_autoptr(Bytes) text = leader_and_isr_encode(&(struct leader_and_isr){.leader = LEADER_NONE,
            .leader_epoch = state->leader_epoch + 1,
            .controller_epoch = state->controller_epoch,
            .isr = isr});
    g_string_append_printf(
            commands, "printf %%s '%s' > brokers/topics/%s/partitions/%d/state\n", text->data, name, p->partition);
}

/* Gives those commands as the fact `protect`. A deletion takes the leader away, so a partition that still has one has
 * lost nothing. */
static bool give_protection(struct look *l)
{
    const struct topic *t = l->thing;
    g_autoptr(GString) commands = g_string_new(NULL);
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p =
                &g_array_index(t->assignment->partitions, struct partition_assignment, i);
        const struct state_node *node = find_state(t, p->partition);
        struct leader_and_isr state = {0};
        bool is_readable = node && leader_and_isr_decode(node->data, &state, NULL);
        if (is_readable && state.leader == LEADER_NONE && state.leader_epoch < INT32_MAX)
            add_protection(l->check, t, p, &state, commands);
        leader_and_isr_clear(&state);
    }
    return phrase(l, "protect", commands->str);
}

/* The controller has told the brokers to forget the topic. ACLs can hide a topic from a real broker's list too, so
 * those are asked for it by name, if its first partition has lost its leader as it does in a deletion. */
static bool is_unknown_to_brokers(struct look *l)
{
    const struct topic *t = l->thing;
    struct check *c = l->check;
    if (!c->survey->has_roles || t->states->len == 0 || g_hash_table_contains(c->cached, t->name) ||
            topic_name_why_bad(t->name) || survey_saw_change(c->survey, c->tree, l->path))
        return false;
    if (c->survey->is_hosted)
        return give_protection(l);
    if (!lookup_is_offline(c->tree, t->name, 0))
        return false;
    const char *doubt = survey_doubt(c->survey, t->name, /* may_be_cached= */ false);
    if (doubt)
        g_hash_table_insert(c->unproven, (char *)g_intern_string(t->name), (char *)doubt);
    return !doubt && give_protection(l);
}

static const struct rule unmarked[] = {
        {"delete-unmarked", CHECK_ERROR, COST_DATA, is_unknown_to_brokers,
                "no running broker knows the topic, as after the removal of its delete marker; the deletion then goes "
                "on until the next controller election, and a broker that returns before that deletes its replicas",
                .cures = {"# to finish the deletion instead of these steps: mkdir admin/delete_topics/{name}\n"
                          "# " RESCUE_RISK "\n"
                          "# leave those brokers stopped, and keep unclean.leader.election.enable off for the topic\n"
                          "" NEEDS_RAW "{protect}rm -f controller\n"
                          "# then start the stopped brokers, the one with the longest logs first\n"}},
};

bool check_unmarked_deletion(struct check *c, const char *path, const struct topic *t)
{
    struct look l;
    look_init(&l, c, path, t);
    bool is_found = LOOK_AT(&l, unmarked);
    look_clear(&l);
    return is_found;
}

/* ---- a marker without its topic ---- */

static bool lacks_topic(struct look *l)
{
    const char *topic_path = l->thing;
    return !l->check->incomplete && !mirror_exists(l->check->tree, topic_path);
}

/* A copied tree can have its markers before their topics too, but a deletion that has begun leaves no leader. */
static bool is_older_than_topic(struct look *l)
{
    struct zstat marker, topic;
    return check_get(l->check, l->path, NULL, &marker) && check_get(l->check, l->thing, NULL, &topic) &&
           MAX(marker.czxid, marker.mzxid) < topic.czxid && !lookup_is_offline(l->check->tree, path_name(l->path), 0);
}

static const struct rule markers[] = {
        {"delete-marker-left", CHECK_NOTE, COST_NOTHING, lacks_topic,
                "the topic of this delete marker does not exist; the marker keeps its name from being used",
                .cures = {"{rm} {node}\n"}},
        {"delete-marker-old", CHECK_ERROR, COST_DATA, is_older_than_topic,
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
