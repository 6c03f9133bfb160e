/* Requests that were left behind, and notifications. */
#include "controller/diagnosis/check/node.h"

#include <string.h>
#include "controller/diagnosis/check/survey.h"
#include "controller/diagnosis/check/topic.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* ---- /admin/reassign_partitions (ReassignPartitionsZNode) ---- */

static const char *const plan_keys[] = {"version", "partitions", NULL};
static const char *const entry_keys[] = {"topic", "partition", "replicas", NULL};

static const char *unknown_key(const cJSON *object, const char *const *keys)
{
    for (const cJSON *item = cJSON_IsObject(object) ? object->child : NULL; item; item = item->next)
        if (!g_strv_contains(keys, item->string))
            return item->string;
    return NULL;
}

static bool has_unknown_field(struct look *l)
{
    const struct node *n = l->thing;
    const char *key = unknown_key(n->doc.root, plan_keys);
    const cJSON *entry;
    cJSON_ArrayForEach(entry, document_get(&n->doc, "partitions"))
    {
        key = key ? key : unknown_key(entry, entry_keys);
    }
    return key && fact(l, "key", "%s", key);
}

static bool is_no_plan(struct look *l)
{
    return !cJSON_IsArray(document_get(&((const struct node *)l->thing)->doc, "partitions"));
}

/* Kafka takes what is no request for none, but it fails on one that has nothing where something belongs. */
static bool request_ends_controllers(struct look *l)
{
    const struct node *n = l->thing;
    const cJSON *partitions = document_get(&n->doc, "partitions"), *entry;
    guint good = 0, bad = 0;
    if (!n->doc.root)
        return (!n->data || g_str_has_prefix(n->data->data, "null")) && certain(l);
    if (unknown_key(n->doc.root, plan_keys) || (partitions && !cJSON_IsNull(partitions) && !cJSON_IsArray(partitions)))
        return false;
    cJSON_ArrayForEach(entry, partitions)
    {
        const cJSON *replicas = cJSON_GetObjectItemCaseSensitive(entry, "replicas");
        bool empty = cJSON_IsNull(entry) || (cJSON_IsObject(entry) && !unknown_key(entry, entry_keys) &&
                                                    (!replicas || cJSON_IsNull(replicas)));
        good += !empty;
        bad += empty;
    }
    return (bad > 0 || !cJSON_IsArray(partitions)) && (good > 0 || certain(l));
}

static bool topic_has_partition(const struct check *c, const char *topic, int32_t partition)
{
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s", topic);
    struct bytes *data = NULL;
    struct topic_assignment *a = NULL;
    bool found = !g_hash_table_contains(c->deleted, topic) && check_get(c, path, &data, NULL) &&
                 topic_assignment_decode(data, &a, NULL) && topic_assignment_find(a, partition);
    topic_assignment_free(a);
    bytes_unref(data);
    return found;
}

/* An entry of the request that `is_bad`, for a partition that there is. `certain`: it is the only one. */
static bool some_entry(struct look *l, bool is_bad(struct look *l, const struct reassignment_entry *e))
{
    const struct node *n = l->thing;
    GArray *entries = NULL;
    bool found = false;
    if (!reassignment_decode(n->data, &entries, NULL, NULL))
        return false;
    for (guint i = 0; !found && i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        found = is_bad(l, e) && topic_has_partition(l->check, e->topic, e->partition) &&
                fact(l, "topic", "%s", e->topic) && fact(l, "partition", "%d", e->partition) &&
                (entries->len > 1 || certain(l));
    }
    g_array_unref(entries);
    return found;
}

static bool names_nobody(struct look *l, const struct reassignment_entry *e)
{
    return e->replicas->n == 0;
}

static bool names_gone(struct look *l, const struct reassignment_entry *e)
{
    for (uint32_t r = 0; r < e->replicas->n; r++)
        if (!is_live(l->check, e->replicas->id[r])) {
            g_autofree char *id = g_strdup_printf("%d", e->replicas->id[r]);
            return fact(l, "broker", "%s", id) && wait_for(l, id);
        }
    return false;
}

/* Before Kafka 2.4, only the plan shows a running move. */
static bool plan_has_move(struct check *c)
{
    g_autoptr(Bytes) data = lookup_data(c->tree, REASSIGN_PARTITIONS);
    g_autoptr(GArray) entries = reassignment_entries(data);
    for (guint i = 0; i < entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(entries, struct reassignment_entry, i);
        if (topic_has_partition(c, e->topic, e->partition))
            return true;
    }
    return false;
}

static bool request_moves_to_nobody(struct look *l)
{
    return some_entry(l, names_nobody);
}

static bool request_moves_to_gone(struct look *l)
{
    return some_entry(l, names_gone);
}

#define IGNORED "Kafka's controller cannot parse it, and ignores it and later plans"
#define NOTE_ENTRIES "# save the entries that have replicas, so that you can submit them again: cat {file}\n"

static const struct rule reassignment[] = {
        {"reassign-null", CHECK_ERROR, COST_CONTROLLER, request_ends_controllers,
                "the reassignment plan lacks a list of partitions or replicas; " ELECTION_LOOP,
                .cures = {"{certain}" NEEDS_RAW "{rm} {node}\n" THEN_ELECT,
                        NOTE_ENTRIES NEEDS_RAW "# {rm} {node}\n" THEN_ELECT}},
        {"reassign-unknown-field", CHECK_ERROR, COST_CONTROLLER, has_unknown_field,
                "the reassignment plan has the unknown field {key}; " IGNORED,
                .cures = {"# remove the plan, which also cancels any moves of its partitions:\n"
                          "# plan=$(cat {file}) && {rm} {node}\n"
                          "# if you still want its moves, write it again, without any unknown field but log_dirs:\n"
                          "# echo \"$plan\" > {node}\n"}},
        {"reassign-unreadable", CHECK_NOTE, COST_CONTROLLER, is_no_plan,
                "the reassignment plan is not a JSON object with a list of partitions; " IGNORED,
                .cures = {"{rm} {node}\n" THEN_ELECT}},
        {"reassign-to-nobody", CHECK_ERROR, COST_CONTROLLER, request_moves_to_nobody,
                "the plan assigns no replicas to partition {partition} of topic {topic}; if a controller starts this "
                "move, then " ELECTION_LOOP,
                .cures = {"{certain}{rm} {node}\n",
                        NOTE_ENTRIES "# then cancel all moves of this plan: {rm} {node}\n"}},
        {"reassign-ignored", CHECK_ERROR, COST_CONTROLLER, plan_is_ignored,
                "the move of partition {partition} of topic {topic} {why}; the plan stays until the next controller "
                "election, and Kafka starts no other",
                .cures = {THEN_ELECT}},
        {"reassign-to-dead", CHECK_KRAFT, COST_NO_START, request_moves_to_gone,
                "the plan moves partition {partition} of topic {topic} to broker {broker}, which is not registered; "
                "the move cannot finish, and a migration waits for that broker",
                .cures = {"# only if the broker is permanently lost, cancel all moves of this plan: "
                          "rm admin/reassign_partitions\n"}},
};

/* ---- /admin/preferred_replica_election ---- */

static const char *const lists[] = {"partitions", NULL}, *const texts[] = {"topic", NULL},
                         *const numbers[] = {"partition", NULL};

static bool is_list(const cJSON *item)
{
    return cJSON_IsArray(item);
}

static bool is_text(const cJSON *item)
{
    return cJSON_IsString(item);
}

static bool election_ends_controllers(struct look *l)
{
    const struct node *n = l->thing;
    const cJSON *entry;
    if (!n->doc.root)
        return n->doc.shape != SHAPE_NO_JSON;
    if (document_fault(&n->doc, lists, is_list))
        return true;
    cJSON_ArrayForEach(entry, document_get(&n->doc, "partitions"))
    {
        const struct document d = {.root = (cJSON *)entry};
        if (!cJSON_IsObject(entry) || document_fault(&d, texts, is_text) || document_fault(&d, numbers, json_is_int32))
            return true;
    }
    return false;
}

static const struct rule election[] = {
        {"preferred-no-list", CHECK_ERROR, COST_CONTROLLER, election_ends_controllers,
                "the preferred leader election request has no valid list of partitions; " ELECTION_LOOP,
                .cures = {"{rm} {node}\n"}},
};

/* ---- /config/changes ---- */

#define CHANGES "/config/changes"
#define PREFIX "config_change_"

struct changes {
    int64_t next; /* the number that the next one gets */
    const GPtrArray *names;
};

static bool read_number(const char *name, int64_t *ret)
{
    const char *digits = strlen(name) > strlen(PREFIX) ? name + strlen(PREFIX) : "";
    return *digits && strspn(digits, "0123456789") == strlen(digits) &&
           g_ascii_string_to_signed(digits, 10, 0, INT64_MAX, ret, NULL);
}

/* A tree that was copied node by node keeps the names, but not the counter. */
static bool next_names_are_taken(struct look *l)
{
    const struct changes *changes = l->thing;
    int64_t number;
    for (guint i = 0; i < changes->names->len; i++)
        if (g_str_has_prefix(changes->names->pdata[i], PREFIX) && read_number(changes->names->pdata[i], &number) &&
                number >= changes->next)
            return fact(l, "change", "%s", (char *)changes->names->pdata[i]);
    return false;
}

/* Without -o raw, a hosted cluster gives the next notification a higher number than the counter would. */
static bool next_numbers_are_ignored(struct look *l)
{
    const struct changes *changes = l->thing;
    const struct survey *survey = l->check->survey;
    g_autoptr(GArray) live = ids_sorted_keys(l->check->live);
    bool is_ignored = !survey->is_hosted && next_names_are_taken(l);
    for (guint i = 0; i < live->len; i++) {
        int32_t id = g_array_index(live, int32_t, i);
        const struct surveyed_broker *b = survey_broker(survey, id);
        if (survey->is_hosted && b && b->last_notification >= changes->next)
            is_ignored = fact(l, "change", PREFIX "%010" G_GINT64_FORMAT, b->last_notification);
        else if (survey->is_hosted || !is_ignored)
            continue;
        add_step(l, STEP_RESTART, id, "");
    }
    if (is_ignored)
        add_step(l, STEP_WRITE, -1, "rm -f config/changes/" PREFIX "*");
    return is_ignored;
}

static bool some_name_is_no_number(struct look *l)
{
    const struct changes *changes = l->thing;
    int64_t number;
    for (guint i = 0; i < changes->names->len; i++)
        if (!read_number(changes->names->pdata[i], &number))
            return fact(l, "change", "%s", (char *)changes->names->pdata[i]);
    return false;
}

static const struct rule notifications[] = {
        {"config-changes-copied", CHECK_ERROR, COST_HEADLESS, next_numbers_are_ignored,
                "notification {change} is ahead of ZooKeeper's sequence numbers; brokers ignore config changes until "
                "they restart, and a migration hangs",
                .cures = {"# remove the notifications, and restart the brokers. A starting broker reads all configs\n"
                          "rm -f config/changes/config_change_*\n" SEE_STEPS}},
        {"config-changes-copied", CHECK_KRAFT, COST_HEADLESS, next_names_are_taken,
                "notification {change} exists, but ZooKeeper has yet to assign its sequence number; the config change "
                "that gets this number fails, and a migration hangs",
                .cures = {"# running brokers have read these notifications, and a starting broker reads all configs\n"
                          "rm config/changes/config_change_*\n"}},
        {"config-changes-bad-name", CHECK_NOTE, COST_NOTHING, some_name_is_no_number,
                "notification {change} has no sequence number; brokers stop reading there and miss later config "
                "changes",
                .cures = {"# find out which program created it. If it is not needed: rm -r config/changes/{change}\n"}},
};

static void check_notifications(struct check *c)
{
    struct zstat stat;
    if (!check_get(c, CHANGES, NULL, &stat))
        return;
    g_autoptr(GPtrArray) names = check_children(c, CHANGES);
    struct changes changes = {.names = names, .next = ((int64_t)stat.cversion + names->len) / 2};
    struct look l;
    look_init(&l, c, CHANGES, &changes);
    LOOK_AT(&l, notifications);
    look_clear(&l);
}

void check_requests(struct check *c)
{
    c->reassigning = c->reassigning || plan_has_move(c);
    if (mirror_exists(c->tree, "/admin/reassign_partitions"))
        LOOK_AT_NODE(c, "/admin/reassign_partitions", reassignment);
    if (mirror_exists(c->tree, "/admin/preferred_replica_election"))
        LOOK_AT_NODE(c, "/admin/preferred_replica_election", election);
    check_notifications(c);
}
