/* What can be wrong with a topic's name, its assignment and its id. */
#include "controller/diagnosis/check/topic.h"

#include <string.h>
#include "fs/tree/path.h"

#define METADATA_TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ" /* of __cluster_metadata */

static const struct partition_assignment *partition_at(const struct topic *t, guint i)
{
    return &g_array_index(t->assignment->partitions, struct partition_assignment, i);
}

/* ---- a node that is to be written anew ---- */

static char id_gap[] = "TOPIC_ID";

static void put_id(cJSON *root, void *id)
{
    cJSON_DeleteItemFromObjectCaseSensitive(root, "topic_id");
    cJSON_AddStringToObject(root, "topic_id", id);
}

/* The value as it is in the tree, with one thing put right, as the fact `fixed`; nothing else in it changes. A topic
 * that lacks its id gets a gap there: once its node can be read, the next controller would invent one. */
static bool give_fixed(struct look *l, void (*fix)(cJSON *root, void *arg), void *arg)
{
    const struct topic *t = l->thing;
    struct bytes *data = NULL;
    struct document d = {0};
    if (check_get(l->check, l->path, &data, NULL))
        document_read(&d, data);
    if (d.root) {
        fix(d.root, arg);
        if (l->check->has_topic_ids && t->n_nodes > 0 && !document_get(&d, "topic_id"))
            put_id(d.root, id_gap);
        else
            certain(l);
        char *text = cJSON_PrintUnformatted(d.root);
        fact(l, "fixed", "%s", text);
        cJSON_free(text);
    }
    document_clear(&d);
    bytes_unref(data);
    return true;
}

/* Numbers instead of digits in quotes. */
static void unquote_ids(cJSON *list)
{
    for (cJSON *item = list->child, *next; item; item = next) {
        int32_t id;
        next = item->next;
        if (cJSON_IsString(item) && read_int(item->valuestring, &id))
            cJSON_ReplaceItemViaPointer(list, item, cJSON_CreateNumber(id));
    }
}

/* Where a list names no brokers at all, it gets a gap, and `ret_gap` is set. */
static void name_brokers_by_number(cJSON *root, void *ret_gap)
{
    for (size_t i = 0; assignment_maps[i]; i++) {
        cJSON *list;
        cJSON_ArrayForEach(list, cJSON_GetObjectItemCaseSensitive(root, assignment_maps[i]))
        {
            unquote_ids(list);
            if (json_is_ids(list))
                continue;
            cJSON_Delete(list->child);
            list->child = NULL;
            list->type = cJSON_Array;
            cJSON_AddItemToArray(list, cJSON_CreateRaw("BROKERS"));
            *(bool *)ret_gap = true;
        }
    }
}

/* Nobody is being moved. The replicas are in the assignment, and stay. */
static void end_moves(cJSON *root, void *arg)
{
    for (size_t i = 1; assignment_maps[i]; i++)
        if (!assignment_map_is_good(cJSON_GetObjectItemCaseSensitive(root, assignment_maps[i])))
            cJSON_ReplaceItemInObjectCaseSensitive(root, assignment_maps[i], cJSON_CreateObject());
}

static void name_brokers_once(cJSON *root, void *arg)
{
    cJSON *list;
    cJSON_ArrayForEach(list, cJSON_GetObjectItemCaseSensitive(root, assignment_maps[0]))
    {
        g_autoptr(GHashTable) seen = g_hash_table_new(NULL, NULL);
        for (cJSON *item = list->child, *next; item; item = next) {
            next = item->next;
            if (!g_hash_table_add(seen, GINT_TO_POINTER((int32_t)item->valuedouble)))
                cJSON_Delete(cJSON_DetachItemViaPointer(list, item));
        }
    }
}

static void rename_partition(cJSON *root, void *arg)
{
    cJSON *list = cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(root, assignment_maps[0]), arg);
    cJSON_free(list->string);
    list->string = strcpy(cJSON_malloc(sizeof("NUMBER")), "NUMBER");
}

static void drop_partition(cJSON *root, void *number)
{
    g_autofree char *name = g_strdup_printf("%d", *(int32_t *)number);
    for (size_t i = 0; assignment_maps[i]; i++)
        cJSON_DeleteItemFromObjectCaseSensitive(cJSON_GetObjectItemCaseSensitive(root, assignment_maps[i]), name);
}

static void remove_nobody(cJSON *root, void *arg)
{
    cJSON_ReplaceItemInObjectCaseSensitive(root, assignment_maps[2], cJSON_CreateObject());
}

/* The value with its true id, if that is certain, or with a gap for it. */
static bool give_id(struct look *l)
{
    bool all;
    const char *id = log_dirs_topic_id(l->check, l->thing, &all);
    if (all)
        fact(l, "id", "%s", id);
    return give_fixed(l, put_id, all ? (void *)id : id_gap);
}

#define FIND_ID "# find the original TOPIC_ID in the log dirs: grep topic_id LOG_DIR/{name}-*/partition.metadata\n"
/* `echo` into a mount that judges values: it refuses the gap, and keeps an id that is one. */
#define WRITE_ID                                                                                                       \
    .cures = {"# all log dirs have the topic id {id}\necho {fixed} > {file}\n", FIND_ID "echo {fixed} > {file}\n"}

/* ---- names ---- */

static bool name_is_too_long(struct look *l)
{
    enum { FILE_NAME_MAX = 255 };
    const struct topic *t = l->thing;
    return strlen(t->name) + strlen("-0") > FILE_NAME_MAX && fact(l, "length", "%zu", strlen(t->name));
}

static bool name_has_space(struct look *l)
{
    return strchr(((const struct topic *)l->thing)->name, ' ') != NULL;
}

/* A KRaft controller creates no such topic, but can inherit one from ZooKeeper. */
#define INHERITED(words)                                                                                               \
    .kraft = {CHECK_ERROR, (words), {"# copy its messages to a new topic, and switch the clients to that one\n"}}

#define DELETE_IT                                                                                                      \
    "# a topic cannot be renamed. If its messages are not needed, delete it while all brokers are running\n"           \
    "# in a mount with -o raw: mkdir admin/delete_topics/{entry}\n"

static const struct rule names[] = {
        {"topic-name-too-long", CHECK_ERROR, COST_BROKERS, name_is_too_long,
                "the topic name has {length} bytes, but Kafka allows 249; on each broker that is assigned a replica, "
                "the log dir goes offline and the broker stops",
                .cures = {DELETE_IT}, INHERITED("the topic name has {length} bytes, but Kafka allows 249")},
        {"topic-name-space", CHECK_ERROR, COST_BROKERS, name_has_space,
                "a space in the topic name makes the checkpoint files in the log dirs unreadable; " BROKERS_FAIL,
                .cures = {DELETE_IT "# then remove its lines from the *-checkpoint files in the log dirs\n"},
                INHERITED("a space in the topic name makes the checkpoint files in the log dirs unreadable")},
};

/* ---- assignments that are lost, or that Kafka cannot read ---- */

/* The states still tell who was in sync. */
static bool is_emptied(struct look *l)
{
    const struct topic *t = l->thing;
    if (t->n_nodes == 0 || t->assignment->partitions->len > 0 || (!t->readable && t->doc.shape == SHAPE_OBJECT))
        return false;
    struct topic_assignment *a = topic_assignment_new();
    for (guint i = 0; i < t->states->len; i++) {
        const struct state_node *node = &g_array_index(t->states, struct state_node, i);
        struct leader_and_isr state;
        if (leader_and_isr_decode(node->data, &state, NULL))
            topic_assignment_add(a, node->partition, state.isr, NULL, NULL);
    }
    g_strlcpy(a->topic_id, id_gap, sizeof(a->topic_id));
    struct bytes *text = topic_assignment_encode(a);
    fact(l, "known", "%s", text->data);
    bytes_unref(text);
    topic_assignment_free(a);
    return fact(l, "count", "%u", t->n_nodes);
}

static enum document_shape shape_of(const struct look *l)
{
    const struct topic *t = l->thing;
    return t->readable ? SHAPE_OBJECT : t->doc.shape;
}

static bool is_null(struct look *l)
{
    return shape_of(l) == SHAPE_NULL;
}

static bool is_empty(struct look *l)
{
    return shape_of(l) == SHAPE_EMPTY;
}

static bool is_no_object(struct look *l)
{
    return shape_of(l) == SHAPE_NO_OBJECT;
}

/* The member of a node that cannot be read. */
static const cJSON *bad_member(const struct look *l, const char *key)
{
    const struct topic *t = l->thing;
    return t->readable ? NULL : document_get(&t->doc, key);
}

static bool id_is_empty(struct look *l)
{
    const char *id = cJSON_GetStringValue(bad_member(l, "topic_id"));
    return id && *id == '\0' && give_id(l);
}

static bool id_is_invalid(struct look *l)
{
    const cJSON *id = bad_member(l, "topic_id");
    char canonical[23];
    return id && !(cJSON_IsString(id) && uuid_canonical(id->valuestring, canonical)) && give_id(l);
}

static bool partition_is_no_number(struct look *l)
{
    const cJSON *list;
    int32_t number;
    cJSON_ArrayForEach(list, bad_member(l, assignment_maps[0]))
    {
        if (!read_int(list->string, &number))
            return fact(l, "partition", "%s", list->string) && give_fixed(l, rename_partition, list->string);
    }
    return false;
}

static bool replicas_are_no_numbers(struct look *l)
{
    const struct topic *t = l->thing;
    const char *partition = t->readable ? NULL : assignment_bad_list(&t->doc);
    bool gap = false;
    return partition && fact(l, "partition", "%s", partition) && give_fixed(l, name_brokers_by_number, &gap) &&
           (gap || phrase(l, "named", ""));
}

static bool map_is_no_object(struct look *l)
{
    const struct topic *t = l->thing;
    const char *key = t->readable ? NULL : document_fault(&t->doc, assignment_maps, assignment_map_is_good);
    if (key && strcmp(key, assignment_maps[0]) != 0)
        give_fixed(l, end_moves, NULL);
    return key && fact(l, "key", "%s", key);
}

#define NO_CONTROLLER "; " NO_ELECTION ", and a migration hangs"
#define NEVER_WAS                                                                                                      \
    "# if any broker has logs of this topic, restore its assignment. On each broker: ls -d "                           \
    "LOG_DIR/{name}-*\n" NEEDS_RAW "# if no broker has any: {rm} {node}\n"

static const struct rule forms[] = {
        {"topic-good-emptied", CHECK_ERROR, COST_DATA, is_emptied,
                "the replica assignment is missing, although {count} partitions exist; they have no leader after the "
                "next broker restart, and a migration deletes their log directories or renames them to -stray",
                .cures = {FIND_ID "# this assignment lists only the in-sync replicas. Add the other brokers that have "
                                  "logs of the topic\n"
                                  "echo {known} > {file}\n"}},
        {"topic-null", CHECK_ERROR, COST_NO_START, is_null, "the data of the topic node is null" NO_CONTROLLER,
                .cures = {NEVER_WAS}},
        {"topic-empty-data", CHECK_ERROR, COST_NO_START, is_empty, "the data of the topic node is empty" NO_CONTROLLER,
                .cures = {NEVER_WAS}},
        {"topic-json-list", CHECK_ERROR, COST_NO_START, is_no_object,
                "the data of the topic node is not a JSON object" NO_CONTROLLER, .cures = {NEVER_WAS}},
        {"topic-id-empty", CHECK_ERROR, COST_NO_START, id_is_empty, "topic_id is empty" NO_CONTROLLER, WRITE_ID},
        {"topic-id-invalid", CHECK_ERROR, COST_NO_START, id_is_invalid,
                "topic_id is not a valid topic id" NO_CONTROLLER, WRITE_ID},
        {"topic-field-type", CHECK_ERROR, COST_NO_START, map_is_no_object,
                "{key} is not a JSON object that maps partitions to replicas" NO_CONTROLLER,
                .cures = {"{certain}echo {fixed} > {file}\n", FIND_ID "echo {fixed} > {file}\n", NEVER_WAS}},
        {"topic-partition-not-number", CHECK_ERROR, COST_NO_START, partition_is_no_number,
                "partition \"{partition}\" is not a number" NO_CONTROLLER,
                .cures = {"# find its NUMBER on the brokers in its replica list: ls -d LOG_DIR/{name}-*\n"
                          "echo {fixed} > {file}\n"}},
        {"topic-replicas-strings", CHECK_ERROR, COST_NO_START, replicas_are_no_numbers,
                "the replicas of partition {partition} are not a list of numbers" NO_CONTROLLER,
                .cures = {"{certain}{named}echo {fixed} > {file}\n", "{named}" FIND_ID "echo {fixed} > {file}\n",
                        "# find the BROKERS that have the partition. On each broker: ls -d LOG_DIR/{name}-{partition}\n"
                        "echo {fixed} > {file}\n"}},
};

/* ---- topic ids ---- */

static bool id_is_zero(struct look *l)
{
    const struct topic *t = l->thing;
    return (!t->assignment->topic_id[0] || strspn(t->assignment->topic_id, "A") == 22) &&
           document_get(&t->doc, "topic_id") && give_id(l);
}

static bool id_is_missing(struct look *l)
{
    const struct topic *t = l->thing;
    return l->check->has_topic_ids && t->assignment->partitions->len > 0 && !t->assignment->topic_id[0] && give_id(l);
}

static bool id_is_the_metadata_log(struct look *l)
{
    return strcmp(((const struct topic *)l->thing)->assignment->topic_id, METADATA_TOPIC_ID) == 0;
}

static bool id_differs_from_disk(struct look *l)
{
    const struct topic *t = l->thing;
    bool all;
    const char *id = log_dirs_topic_id(l->check, t, &all);
    return id && strcmp(id, t->assignment->topic_id) != 0 && fact(l, "id", "%s", id) &&
           (!all || fact(l, "true_id", "%s", id));
}

#define STRAYS "after the brokers restart, the topic cannot be read or written, and a migration leaves it empty"
/* The mount keeps an id that is one, so this is for a raw one, which judges nothing: the shell minds the gap. */
#define CHANGE_ID(id)                                                                                                  \
    "# in a mount with -o raw:\n"                                                                                      \
    "sed -i 's/\\(\"topic_id\" *: *\"\\)[^\"]*/\\1'" id "/ {file}\n"

static const struct rule ids[] = {
        {"topic-id-zero", CHECK_ERROR, COST_DATA, id_is_zero,
                "topic_id is the all-zero id; a migration leaves the topic empty", WRITE_ID},
        {"topic-id-missing", CHECK_ERROR, COST_DATA, id_is_missing,
                "topic_id is missing (tools older than Kafka 2.8 drop it); " STRAYS, WRITE_ID},
        {"topic-id-metadata", CHECK_ERROR, COST_DATA, id_is_the_metadata_log,
                "topic_id is the id reserved for __cluster_metadata; " STRAYS,
                .cures = {FIND_ID "TOPIC_ID=\n" CHANGE_ID("${TOPIC_ID:?}")}},
        {"topic-id-changed", CHECK_ERROR, COST_DATA, id_differs_from_disk,
                "topic_id differs from the id in the log dirs, {id}; " STRAYS,
                .cures = {CHANGE_ID("{true_id}"), FIND_ID "TOPIC_ID=\n" CHANGE_ID("${TOPIC_ID:?}")}},
};

/* Two topics with one id: the younger is named. */
static bool is_twin(struct look *l)
{
    return fact(l, "topic", "%s", path_name(l->thing));
}

static const struct rule twins[] = {
        {"topic-id-duplicate", CHECK_ERROR, COST_DATA, is_twin,
                "the older topic {topic} has the same topic_id; " NO_ELECTION
                ", and a migration loses one of the two topics",
                .cures = {"# only if this node is a manual copy and the topic has no messages of its own, give it a "
                          "new TOPIC_ID:\n"
                          "# kafka-storage.sh random-uuid\n"
                          "TOPIC_ID=\n" CHANGE_ID("${TOPIC_ID:?}")}},
};

static void look_for_twin(struct check *c, const char *path, const struct topic *t, GHashTable *owners)
{
    const struct id_owner *other = g_hash_table_lookup(owners, t->assignment->topic_id);
    bool younger = other && other->czxid <= t->stat.czxid;
    if (other) {
        struct look l;
        look_init(&l, c, younger ? path : other->path, younger ? other->path : path);
        LOOK_AT(&l, twins);
        look_clear(&l);
    }
    if (younger || !t->assignment->topic_id[0])
        return;
    struct id_owner *owner = g_new(struct id_owner, 1);
    *owner = (struct id_owner){.path = g_strdup(path), .czxid = t->stat.czxid};
    g_hash_table_replace(owners, g_strdup(t->assignment->topic_id), owner);
}

/* ---- replicas ---- */

/* The first partition for which `bad` holds, as the fact `partition`. */
static bool some_partition(struct look *l, bool (*bad)(const struct check *c, const struct partition_assignment *p))
{
    const struct topic *t = l->thing;
    for (guint i = 0; i < t->assignment->partitions->len; i++)
        if (bad(l->check, partition_at(t, i)))
            return fact(l, "partition", "%d", partition_at(t, i)->partition);
    return false;
}

static bool has_no_replica(const struct check *c, const struct partition_assignment *p)
{
    return p->replicas->n == 0;
}

static bool names_broker_twice(const struct check *c, const struct partition_assignment *p)
{
    for (uint32_t i = 1; i < p->replicas->n; i++)
        for (uint32_t j = 0; j < i; j++)
            if (p->replicas->id[i] == p->replicas->id[j])
                return true;
    return false;
}

static bool removes_all(const struct check *c, const struct partition_assignment *p)
{
    for (uint32_t i = 0; i < p->replicas->n; i++)
        if (!broker_ids_contain(p->removing, p->replicas->id[i]))
            return false;
    return p->replicas->n > 0;
}

static bool lacks_replicas(struct look *l)
{
    return some_partition(l, has_no_replica);
}

static bool repeats_replicas(struct look *l)
{
    return some_partition(l, names_broker_twice) && give_fixed(l, name_brokers_once, NULL);
}

static bool removes_all_replicas(struct look *l)
{
    return some_partition(l, removes_all) && give_fixed(l, remove_nobody, NULL);
}

static bool has_negative_partition(struct look *l)
{
    const struct topic *t = l->thing;
    int32_t first = t->assignment->partitions->len > 0 ? partition_at(t, 0)->partition : 0;
    return first < 0 && fact(l, "partition", "%d", first) && give_fixed(l, drop_partition, &first);
}

static bool lacks_first_partition(struct look *l)
{
    const struct topic *t = l->thing;
    return t->assignment->partitions->len > 0 && !topic_assignment_find(t->assignment, 0) &&
           fact(l, "first", "%d", partition_at(t, 0)->partition);
}

#define KEEPS_RESIGNING "after a migration, the KRaft controller repeatedly resigns its leadership"
#define WRITE_RAW                                                                                                      \
    .cures = {"{certain}# in a mount with -o raw:\nprintf %s {fixed} > {file}\n",                                      \
            "# restore the topic_id of the topic first, then run the check again\n"}

static const struct rule replicas[] = {
        {"topic-removing-all", CHECK_ERROR, COST_CONTROLLER, removes_all_replicas,
                "removing_replicas lists all replicas of partition {partition}; " ELECTION_LOOP, WRITE_RAW},
        {"topic-replicas-empty", CHECK_KRAFT, COST_HEADLESS, lacks_replicas,
                "partition {partition} has no replicas; " MIGRATION_CRASHES,
                .cures = {"# the brokers that have its log are its replicas. On each broker: ls -d "
                          "LOG_DIR/{name}-{partition}\n"
                          "# if no broker has it, and the other partitions are not needed either: "
                          "mkdir admin/delete_topics/{entry}\n"}},
        {"topic-replicas-repeated", CHECK_KRAFT, COST_HEADLESS, repeats_replicas,
                "partition {partition} lists a replica twice; " KEEPS_RESIGNING, WRITE_RAW,
                INHERITED("partition {partition} lists a replica twice")},
        {"topic-partition-negative", CHECK_KRAFT, COST_HEADLESS, has_negative_partition,
                "partition {partition} has a negative number; " KEEPS_RESIGNING ", and brokers do not start",
                .cures = {"# this removes the partition and makes its messages unreachable. "
                          "First back up LOG_DIR/{name}-{partition} on its brokers\n"
                          "# in a mount with -o raw:\n# printf %s {fixed} > {file}\n"},
                INHERITED("partition {partition} has a negative number")},
        {"topic-partition-first-missing", CHECK_KRAFT, COST_HEADLESS, lacks_first_partition,
                "partition 0 is missing, and the first partition is {first}; " KEEPS_RESIGNING,
                .cures = {"# BROKERS: those that have the log directory {name}-0, such as 1,2,3. If none has it, "
                          "choose any\n"
                          "BROKERS=\n"
                          "# in a mount with -o raw:\n"
                          "sed -i 's/\"partitions\" *: *{/&\"0\":['${BROKERS:?}'],/' {file}\n"},
                INHERITED("partition 0 is missing, and the first partition is {first}")},
};

void check_assignment(struct check *c, const char *path, const struct topic *t, GHashTable *owners)
{
    struct look l;
    look_init(&l, c, path, t);
    LOOK_AT(&l, names);
    if (!LOOK_AT(&l, forms)) {
        if (!LOOK_AT(&l, ids))
            look_for_twin(c, path, t, owners);
        LOOK_AT(&l, replicas);
    }
    look_clear(&l);
}
