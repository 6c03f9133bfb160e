/* Where replicas lie: on brokers that are gone, on one rack; and what waits for them. */
#include "controller/diagnosis/check/topic.h"

#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "fs/tree/path.h"

typedef struct broker_ids BrokerIds;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(BrokerIds, broker_ids_unref)

bool is_live(const struct check *c, int32_t broker)
{
    return g_hash_table_size(c->live) == 0 || g_hash_table_contains(c->live, GINT_TO_POINTER(broker));
}

static const struct partition_assignment *partition_at(const struct topic *t, guint i)
{
    return &g_array_index(t->assignment->partitions, struct partition_assignment, i);
}

static uint32_t count_live(const struct check *c, const struct broker_ids *ids)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < ids->n; i++)
        n += is_live(c, ids->id[i]);
    return n;
}

/* Is one of those that have the whole log registered? Those of `except` do not count. What no state tells is true. */
static bool has_live_isr(const struct check *c, const struct topic *t, const struct partition_assignment *p,
        const struct broker_ids *except)
{
    const struct state_node *node = find_state(t, p->partition);
    struct leader_and_isr state;
    if (!node || !leader_and_isr_decode(node->data, &state, NULL))
        return true;
    bool found = state.isr->n == 0 && dialect_has_znodes(&c->dialect); /* damage, which another rule reports */
    for (uint32_t i = 0; !found && i < state.isr->n; i++)
        found = is_live(c, state.isr->id[i]) && !broker_ids_contain(except, state.isr->id[i]);
    leader_and_isr_clear(&state);
    return found;
}

/* ---- facts ---- */

/* The brokers that are gone and hold a replica, as the facts `brokers` and `wait`. False: there is none. */
static bool give_gone(struct look *l)
{
    const struct topic *t = l->thing;
    g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL);
    g_autoptr(GString) gone = g_string_new(NULL);
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct broker_ids *ids = partition_at(t, i)->replicas;
        for (uint32_t r = 0; r < ids->n; r++)
            if (!is_live(l->check, ids->id[r]) && g_hash_table_add(seen, GINT_TO_POINTER(ids->id[r])))
                g_string_append_printf(gone, "%s%d", gone->len > 0 ? "," : "", ids->id[r]);
    }
    return gone->len > 0 && fact(l, "brokers", "%s", gone->str) && wait_for(l, gone->str);
}

/* A request for admin/reassign_partitions, as the fact `request`. `choose` gives the new list, NULL: not this one. */
static bool give_request(struct look *l, cJSON *(*choose)(const struct check *c, const struct partition_assignment *p))
{
    enum { SHOWN = 100 }; /* more are no line to paste */
    const struct topic *t = l->thing;
    cJSON *request = cJSON_CreateObject(), *list;
    cJSON_AddNumberToObject(request, "version", 1);
    cJSON *partitions = cJSON_AddArrayToObject(request, "partitions");
    int n = 0;
    for (guint i = 0; i < t->assignment->partitions->len && n <= SHOWN; i++) {
        if (!(list = choose(l->check, partition_at(t, i))))
            continue;
        cJSON *item = cJSON_CreateObject();
        cJSON_AddStringToObject(item, "topic", t->name);
        cJSON_AddNumberToObject(item, "partition", partition_at(t, i)->partition);
        cJSON_AddItemToObject(item, "replicas", list);
        cJSON_AddItemToArray(partitions, item);
        n++;
    }
    if (n > 0 && n <= SHOWN) {
        char *text = cJSON_PrintUnformatted(request);
        fact(l, "request", "%s", text);
        cJSON_free(text);
    }
    cJSON_Delete(request);
    return true;
}

/* Live brokers that are not among these. */
static uint32_t count_spare(const struct check *c, const struct broker_ids *ids)
{
    uint32_t live = g_hash_table_size(c->live);
    return live - MIN(live, count_live(c, ids));
}

/* A broker that is gone becomes a placeholder while there are spare brokers, and is dropped after that. */
static cJSON *replace_gone(const struct check *c, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    if (count_live(c, target) == target->n)
        return NULL;
    cJSON *list = cJSON_CreateArray();
    for (uint32_t i = 0, replaced = 0, spare = count_spare(c, target); i < target->n; i++)
        if (is_live(c, target->id[i]))
            cJSON_AddItemToArray(list, cJSON_CreateNumber(target->id[i]));
        else if (replaced++ < spare)
            cJSON_AddItemToArray(list, cJSON_CreateRaw("BROKER"));
    return list;
}

static cJSON *cancel_move(const struct check *c, const struct partition_assignment *p)
{
    g_autoptr(BrokerIds) origin = broker_ids_without(p->replicas, p->adding);
    return p->adding->n > 0 || p->removing->n > 0 ? cJSON_CreateIntArray(origin->id, (int)origin->n) : NULL;
}

static cJSON *cancel_move_to_gone(const struct check *c, const struct partition_assignment *p)
{
    return count_live(c, p->adding) < p->adding->n ? cancel_move(c, p) : NULL;
}

/* ---- brokers that are gone ---- */

static bool is_all_gone(struct look *l)
{
    const struct topic *t = l->thing;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        if (count_live(l->check, p->replicas) < p->replicas->n &&
                (count_live(l->check, p->replicas) == 0 || !has_live_isr(l->check, t, p, NULL)))
            return fact(l, "partition", "%d", p->partition) && give_gone(l);
    }
    return false;
}

static bool is_moved_to_gone(const struct check *c, const struct partition_assignment *p)
{
    for (uint32_t r = 0; r < p->adding->n; r++)
        if (!is_live(c, p->adding->id[r]) && broker_ids_contain(p->replicas, p->adding->id[r]))
            return true;
    return false;
}

/* A move is called off only where somebody has the whole log who was there before. */
static bool moves_to_gone(struct look *l)
{
    const struct topic *t = l->thing;
    bool found = false, safe = true;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        if (!is_moved_to_gone(l->check, p))
            continue;
        found = found || fact(l, "partition", "%d", p->partition);
        safe = safe && has_live_isr(l->check, t, p, p->adding);
    }
    return found && give_gone(l) && (!safe || give_request(l, cancel_move_to_gone));
}

/* A drain plan replaces one broker, and a move ends only when all brokers of its target are in sync. */
static bool is_partly_gone(struct look *l)
{
    const struct topic *t = l->thing;
    bool leaving = true, can_drain = true, has_spare = true;
    int32_t broker = -1;
    if (!give_gone(l))
        return false;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
        uint32_t n_gone = target->n - count_live(l->check, target);
        if (n_gone == 0)
            continue;
        leaving = false;
        has_spare = has_spare && n_gone <= count_spare(l->check, target);
        can_drain = can_drain && n_gone == 1 && p->adding->n == 0 && p->removing->n == 0;
        for (uint32_t r = 0; broker < 0 && r < target->n; r++)
            broker = is_live(l->check, target->id[r]) ? -1 : target->id[r];
    }
    if (leaving)
        return phrase(l, "leaving", "");
    if (!has_spare)
        phrase(l, "no_spare", "");
    else if (can_drain && broker >= 0)
        return fact(l, "drain", "%d", broker);
    return give_request(l, replace_gone);
}

#define GONE "brokers that are not registered ({brokers})"
#define FENCED "brokers that are fenced or not registered ({brokers})"
#define ONLY_IF_LOST "# only if these brokers are permanently lost, "
#define WAITS "a migration waits for them indefinitely"

static const struct rule gone[] = {
        {"topic-all-replicas-retired", CHECK_ERROR, COST_NO_START, is_all_gone,
                "partition {partition} is unavailable: all of its in-sync replicas are on " GONE "; " WAITS,
                .cures = {"# the messages return with these brokers\n"
                          "# only if their disks are permanently lost, so is the partition. This deletes the whole "
                          "topic:\n"
                          "# mkdir admin/delete_topics/{entry}\n"},
                .admin_api = true,
                .kraft = {CHECK_ERROR,
                        "partition {partition} is offline until one of its last in-sync replicas returns; the topic "
                        "has replicas on " FENCED,
                        {"# keep the log dirs of these brokers. An unclean election would lose messages\n"}}},
        {"topic-reassigning-to-dead", CHECK_KRAFT, COST_NO_START, moves_to_gone,
                "partition {partition} is being moved to " GONE "; the move cannot finish, and " WAITS,
                .cures = {ONLY_IF_LOST "cancel the move:\n# echo {request} > admin/reassign_partitions\n",
                        ONLY_IF_LOST "and another replica has the whole log, cancel the move:\n"
                                     "# kafka-reassign-partitions.sh --cancel\n"},
                .admin_api = true,
                .kraft = {.level = CHECK_NOTE, .words = "the move of partition {partition} waits for " FENCED}},
        {"topic-replica-retired", CHECK_KRAFT, COST_NO_START, is_partly_gone,
                "the topic has replicas on " GONE "; " WAITS,
                .cures = {"{leaving}# moves in progress will remove these replicas: cat "
                          ".state/partitions/reassigning\n",
                        "# only if broker {drain} is permanently lost, "
                        "this plan moves its replicas of all topics:\n"
                        "# cat .state/plans/drain/{drain} > admin/reassign_partitions\n"
                        "# if that fails, .state/errors names the partition to repair first\n",
                        "{no_spare}" ONLY_IF_LOST "add new ones: too few are left to take over the replicas\n"
                        "# if they cannot be replaced, and min.insync.replicas allows it, lower the replication "
                        "factor:\n"
                        "# echo {request} > admin/reassign_partitions\n",
                        ONLY_IF_LOST "fill in a replacement for each BROKER:\n"
                                     "echo {request} > admin/reassign_partitions\n",
                        ONLY_IF_LOST "move the replicas with kafka-reassign-partitions.sh\n"},
                .admin_api = true, .kraft = {.level = CHECK_NOTE, .words = "the topic has replicas on " FENCED}},
};

/* ---- deletions ---- */

/* KAFKA-6650 and what it left: the controller resumes the move of a partition whose state is gone already. */
static bool is_moved_and_half_gone(struct look *l)
{
    const struct topic *t = l->thing;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        if ((p->adding->n > 0 || p->removing->n > 0) && !find_state(t, p->partition))
            return fact(l, "partition", "%d", p->partition);
    }
    return false;
}

static bool is_being_moved(struct look *l)
{
    const struct topic *t = l->thing;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        if (p->adding->n > 0 || p->removing->n > 0)
            return fact(l, "partition", "%d", p->partition) && give_request(l, cancel_move);
    }
    return false;
}

/* Cancelling helps only if the brokers that are gone are all being added. */
static bool waits_for_gone(struct look *l)
{
    const struct topic *t = l->thing;
    if (!give_gone(l))
        return false;
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        g_autoptr(BrokerIds) origin = broker_ids_without(partition_at(t, i)->replicas, partition_at(t, i)->adding);
        if (count_live(l->check, origin) < origin->n)
            return true;
    }
    return give_request(l, cancel_move);
}

static bool lacks_state(struct look *l)
{
    const struct topic *t = l->thing;
    for (guint i = 0; g_hash_table_size(l->check->live) > 0 && i < t->assignment->partitions->len; i++)
        if (!find_state(t, partition_at(t, i)->partition))
            return fact(l, "partition", "%d", partition_at(t, i)->partition) && certain(l);
    return false;
}

/* Kafka cancels no move of a topic that it is deleting, and only a new controller forgets a deletion. */
#define CANCEL_AND_DELETE                                                                                              \
    "suspend the deletion, cancel the move, and delete the topic again\n" NEEDS_NOGUARD "# {rm} {node}\n"              \
    "# check again, and follow the steps at the end of that report\n"                                                  \
    "# echo {request} > admin/reassign_partitions\n"                                                                   \
    "# cat .state/settled && mkdir {node}\n"

static const struct rule deletions[] = {
        {"delete-moving", CHECK_ERROR, COST_CONTROLLER, is_moved_and_half_gone,
                "partition {partition} is partly deleted, but still being reassigned; " ELECTION_LOOP,
                .cures = {"# remove the move from the assignment, in a mount with -o raw:\n"
                          "# sed -i -E 's/(\"(adding|removing)_replicas\" *: *)[{][^}]*/\\1{/g' "
                          "brokers/topics/{entry}/.data\n"}},
        {"delete-stuck", CHECK_NOTE, COST_NOTHING, waits_for_gone, "the deletion waits for " GONE,
                .cures = {ONLY_IF_LOST CANCEL_AND_DELETE,
                        "# only if one is permanently lost, start a broker with its id and empty log dirs\n"
                        "# first check .state/partitions/unavailable: an empty broker that leads one of those "
                        "partitions loses its messages\n"
                        "# to keep the topic, leave these brokers stopped, remove the marker, and check again\n"}},
        {"delete-reassigning", CHECK_NOTE, COST_NOTHING, is_being_moved,
                "the deletion waits until partition {partition} has been moved",
                .cures = {"# wait, or " CANCEL_AND_DELETE, ""}},
        {"delete-state-missing", CHECK_NOTE, COST_NOTHING, lacks_state,
                "partition {partition} has no state; if that was removed by hand, the deletion waits for a new "
                "controller",
                .cures = {THEN_ELECT}},
};

/* ---- racks ---- */

static const char *rack_of(const struct check *c, int32_t broker)
{
    const struct broker_registration *b = g_hash_table_lookup(c->live, GINT_TO_POINTER(broker));
    return b ? b->rack : NULL;
}

static bool is_on_one_rack(struct look *l)
{
    const struct topic *t = l->thing;
    for (guint i = 0; l->check->racks > 1 && i < t->assignment->partitions->len; i++) {
        const struct partition_assignment *p = partition_at(t, i);
        const char *rack = p->replicas->n > 1 ? rack_of(l->check, p->replicas->id[0]) : NULL;
        uint32_t same = 0;
        while (rack && same < p->replicas->n && g_strcmp0(rack_of(l->check, p->replicas->id[same]), rack) == 0)
            same++;
        if (rack && same == p->replicas->n)
            return fact(l, "partition", "%d", p->partition) && fact(l, "rack", "%s", rack);
    }
    return false;
}

static const struct rule racks[] = {
        {"topic-one-rack", CHECK_NOTE, COST_NOTHING, is_on_one_rack,
                NOTE_EVERYWHERE("all replicas of partition {partition} are on rack {rack}, although the cluster has "
                                "other racks"),
                .cures = {NULL}},
};

void check_replicas(struct check *c, const char *path, const struct topic *t)
{
    g_autofree char *marker = path_join("/admin/delete_topics", t->name);
    struct look l;
    look_init(&l, c, t->deleted ? marker : path, t);
    guint steps = c->steps->len;
    if (t->deleted && (!LOOK_AT(&l, deletions) || (c->survey->is_hosted && c->steps->len == steps)))
        check_held_deletion(&l);
    else if (!t->deleted && !LOOK_AT(&l, gone))
        LOOK_AT(&l, racks);
    look_clear(&l);
}
