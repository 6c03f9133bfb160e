#include "controller/mount/namespace/paths.h"

#include <limits.h>
#include <string.h>
#include "controller/mount/namespace/acl_text.h"
#include "controller/mount/namespace/admin_actions.h"
#include "controller/mount/namespace/broker_actions.h"
#include "controller/mount/namespace/deletion_marks.h"
#include "controller/mount/namespace/state_actions.h"
#include "controller/mount/namespace/topic_actions.h"
#include "controller/mount/namespace/topic_documents.h"

static bool is_broker(const char *path)
{
    return path_number(path_name(path), &(int32_t){0});
}

static bool is_acl(const char *path)
{
    return acl_resource_of(path, &(struct acl_resource){0});
}

static bool is_resource_type(const char *path)
{
    g_autofree char *resource = path_join(path, "any");
    return is_acl(resource);
}

static bool has_confirm(const struct admin *a)
{
    return a->held != NULL;
}

// clang-format off
#define ROOT (PATH_PERMANENT | PATH_MADE_NULL)
#define ROOT_DIRECTORY (ROOT | PATH_DIRECTORY)
#define REGISTRATION (PATH_CREATED_EMPTY | PATH_KEPT | PATH_EPHEMERAL)
#define IN_TOPIC (PATH_KEPT | PATH_STABLE)
#define PLANNED (PATH_NOT_KAFKAS | PATH_PLANNED)
#define PLANNED_LINES (PLANNED | PATH_TAKES_LINES)

#define JSON(check_, fields_) .format = FORMAT_JSON, .check = (check_), .fields = (fields_)
#define JSON_IN(check_, fields_) .format = FORMAT_JSON, .check_in = (check_), .fields = (fields_)
#define QUOTA "producer_byte_rate=10000000"
#define CONFIG(remove_, example_) .format = FORMAT_CONFIG, .operations.remove = (remove_), .example = (example_), \
    .fields = FIELDS(FIELD("version config"), \
    FIELD("*", .advice = "at the top level it has no effect. Keys go in \"config\""))
#define ACL_JSON JSON_IN(check_acl, acl_fields)
#define ACL_FILE .only_if = is_acl, ACL_JSON, .finished_batch = acl_text_finished, .operations.write = plan_acls
#define PARTITIONS(names) FIELDS(FIELD("version"), FIELD("partitions", .entries = FIELDS(FIELD(names))))
#define PLAN_FIELDS PARTITIONS("topic partition replicas log_dirs")
/* A record that a broker or a client keeps of itself asks for nothing, so it is stored with any fields. */
#define RECORD(check_) JSON(check_, FIELDS(FIELD("*")))

/* The rules for creating, setting and removing a znode, and the advice in a refusal. */
#define RULES(create, set, remove, instead) .znodes = {ZNODE_##create, ZNODE_##set, ZNODE_##remove, instead}
#define UNREAD RULES(UNREAD, UNREAD, UNREAD, NULL)
#define NO_EFFECT RULES(NEVER, NEVER, YES, "Kafka reads no node of this name, so the write would have no effect")
#define BROKERS_OWN "brokers create this node for themselves and need it"
#define PERMANENT RULES(MKDIR, RAW, RAW, BROKERS_OWN)
#define CONTAINER RULES(MKDIR, GUARDED, GUARDED, BROKERS_OWN)
#define BROKER_ONLY \
    RULES(RAW, RAW, RAW, "only the broker writes its registration, which is removed when the broker stops")
#define SETTINGS "a topic's settings are in config/topics"
#define NO_DATA RULES(MKDIR, NEVER, RAW, \
    "Kafka reads no data here, and cannot remove a partition. To move one, write admin/reassign_partitions")
#define USER_KEYS "To remove a quota or credential, use kafka-configs.sh or: echo -KEY >> config/users/{}/.data"
#define USER RULES(MKDIR, NEVER, RAW, "users are not removed from the tree. " USER_KEYS)
#define IN_USER \
    RULES(NEVER, NEVER, RAW, "a user has only .data and clients/CLIENT, which are not removed. " USER_KEYS)
#define TOKEN RULES(GUARDED, REPAIR, REPAIR, "brokers cache tokens: use kafka-delegation-tokens.sh")
#define NOTIFICATION(prefix) RULES(PREFIX, NEVER, REPAIR, \
    "the controller reads a notification once, when it is created, and then removes it: write to " prefix)
#define ACL(create) RULES(create, GUARDED, RAW, \
    "ACLs are the files kafka-acl/TYPE/NAME and kafka-acl-extended/prefixed/TYPE/NAME; see also kafka-acls.sh")
#define ACL_CHANGE(create) RULES(create, GUARDED, REPAIR, \
    "brokers are notified of each edit of a file in kafka-acl, and remove old notifications themselves")

/* The znodes are those of Kafka's ZkData, and the secrets those of ZkData.SensitiveRootPaths. The first row that
 * matches counts, and inherits nothing from other rows. */
const struct path_row path_rows[] = {
    {"/", PATH_DIRECTORY, AREA_OTHER, UNREAD},

    {"/admin", ROOT_DIRECTORY, AREA_OTHER, PERMANENT},
    {"/admin/delete_topics", ROOT_DIRECTORY | PATH_REQUEST, AREA_OTHER, PERMANENT,
        JSON(check_deletions, FIELDS(FIELD("version topics"))), .operations.write = plan_marks},
    {"/admin/delete_topics/*", PATH_REQUEST | PATH_MARKER | PATH_NAMED_BY_TOPIC, AREA_OTHER, RULES(YES, YES, YES, NULL),
        .name = NAME_TOPIC, .operations = {.always = plan_mark, .mkdir = plan_new_mark}},
    {"/admin/preferred_replica_election", PATH_REQUEST, AREA_OTHER,
        RULES(GUARDED, GUARDED, YES, "write a complete election request to this file"),
        JSON(check_partition_list, PLAN_FIELDS),
        .example = "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}",
        .operations.write = plan_election},
    {"/admin/reassign_partitions", PATH_REQUEST, AREA_OTHER, NO_EFFECT, JSON(check_reassignment, PLAN_FIELDS),
        .example = "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,2]}]}",
        .operations = {.write = plan_reassignment, .remove = plan_cancellation}},
    {"/admin/**", 0, AREA_OTHER, NO_EFFECT},

    {"/brokers", ROOT_DIRECTORY, AREA_NONE, PERMANENT},
    {"/brokers/ids", ROOT_DIRECTORY, AREA_NONE, PERMANENT},
    {"/brokers/ids/*", REGISTRATION, AREA_NONE, BROKER_ONLY, .only_if = is_broker, RECORD(check_registration),
        .operations = {.always = plan_registration, .guard = refuse_registration}},
    {"/brokers/ids/*", REGISTRATION, AREA_NONE, BROKER_ONLY, RECORD(check_registration), .name = NAME_BROKER},
    {"/brokers/ids/**", 0, AREA_NONE, BROKER_ONLY},
    {"/brokers/seqid", ROOT, AREA_NONE, PERMANENT},
    {"/brokers/topics", ROOT_DIRECTORY, AREA_TOPIC, PERMANENT},
    {"/brokers/topics/*", PATH_DIRECTORY | PATH_DATA_KEPT, AREA_TOPIC,
        RULES(GUARDED, GUARDED, RAW, SETTINGS ". " DELETE_TOPIC_ADVICE "{}"), .has_local_directory = true,
        JSON(check_topic, topic_fields), .name = NAME_TOPIC,
        .example = "{\"partitions\":1}",
        .operations = {.mkdir = plan_new_topic, .write = plan_topic_value}},
    {"/brokers/topics/*/partitions", PATH_DIRECTORY | IN_TOPIC, AREA_INSIDE_TOPIC, NO_DATA,
        .has_local_directory = true},
    {"/brokers/topics/*/partitions/*", PATH_DIRECTORY | IN_TOPIC, AREA_INSIDE_TOPIC, NO_DATA,
        .has_local_directory = true, .name = NAME_PARTITION, .operations.mkdir = plan_new_partition},
    {"/brokers/topics/*/partitions/*/state", IN_TOPIC, AREA_INSIDE_TOPIC, RULES(RAW, RAW, RAW,
        "only the controller writes a partition's state: use admin/preferred_replica_election or "
        "admin/reassign_partitions"), .operations.guard = refuse_partition_state, JSON(check_partition_state,
        FIELDS(FIELD("version leader leader_epoch controller_epoch isr leader_recovery_state")))},
    {"/brokers/topics/**", 0, AREA_INSIDE_TOPIC, RULES(NEVER, NEVER, RAW, SETTINGS)},

    {"/cluster", PATH_DIRECTORY, AREA_NONE, CONTAINER},
    {"/cluster/id", PATH_PERMANENT | PATH_KEPT, AREA_NONE, PERMANENT, RECORD(check_cluster_id)},

    {"/config", ROOT_DIRECTORY, AREA_CONFIG, PERMANENT},
    {"/config/brokers", ROOT_DIRECTORY | PATH_SECRET, AREA_CONFIG, PERMANENT},
    {"/config/brokers/*", PATH_ENTITY | PATH_SECRET, AREA_CONFIG, NO_EFFECT,
        CONFIG(plan_config_removal, "log.cleaner.threads=1"), .name = NAME_BROKER_OR_DEFAULT},
    {"/config/brokers/**", PATH_SECRET, AREA_CONFIG, NO_EFFECT},
    {"/config/changes", ROOT_DIRECTORY, AREA_CONFIG, PERMANENT},
    {"/config/changes/*", PATH_REQUEST, AREA_NOTIFICATION, RULES(PREFIX, NEVER, YES,
        "brokers skip notifications that are rewritten or out of sequence: write to config/changes/config_change_"),
        JSON_IN(check_config_change, config_change_fields), .sequential = "config_change_",
        .example = "{\"version\":2,\"entity_path\":\"topics/t\"}", .operations.write = plan_notification},
    {"/config/client-metrics", PATH_DIRECTORY, AREA_CONFIG, NO_EFFECT},
    {"/config/clients", ROOT_DIRECTORY, AREA_CONFIG, PERMANENT},
    {"/config/clients/*", PATH_ENTITY, AREA_CONFIG, NO_EFFECT, CONFIG(plan_config_removal, QUOTA)},
    {"/config/groups", PATH_DIRECTORY, AREA_CONFIG, NO_EFFECT},
    {"/config/ips", ROOT_DIRECTORY, AREA_CONFIG, PERMANENT},
    {"/config/ips/*", PATH_ENTITY, AREA_CONFIG, NO_EFFECT, CONFIG(plan_config_removal, "connection_creation_rate=100")},
    {"/config/topics", ROOT_DIRECTORY, AREA_CONFIG, PERMANENT},
    {"/config/topics/*", PATH_ENTITY | PATH_NAMED_BY_TOPIC | PATH_NEEDS_NAME_IN_USE, AREA_CONFIG, NO_EFFECT,
        CONFIG(plan_config_removal, "{\"version\":1,\"config\":{\"retention.ms\":\"604800000\"}}"), .name = NAME_TOPIC},
    {"/config/users", ROOT_DIRECTORY | PATH_SECRET, AREA_CONFIG, PERMANENT},
    {"/config/users/*", PATH_DIRECTORY | PATH_ENTITY | PATH_SECRET, AREA_CONFIG, USER, .has_local_directory = true,
        CONFIG(plan_user_removal, QUOTA)},
    {"/config/users/*/clients", PATH_DIRECTORY | PATH_SECRET, AREA_CONFIG, USER, .has_local_directory = true},
    {"/config/users/*/clients/*", PATH_ENTITY | PATH_SECRET, AREA_CONFIG, IN_USER, CONFIG(plan_user_removal, QUOTA)},
    {"/config/users/**", PATH_SECRET, AREA_CONFIG, IN_USER},
    {"/config/**", 0, AREA_CONFIG, NO_EFFECT},

    {"/consumers", ROOT_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*/ids", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*/ids/*", 0, AREA_NONE, UNREAD, RECORD(check_consumer)},
    {"/consumers/*/offsets", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*/offsets/*", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*/offsets/*/*", 0, AREA_NONE, UNREAD, .format = FORMAT_NUMBER, .name = NAME_PARTITION},
    {"/consumers/*/owners", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/*/owners/*", PATH_DIRECTORY, AREA_NONE, UNREAD},
    {"/consumers/**", 0, AREA_NONE, UNREAD},

    {"/controller", PATH_KEPT | PATH_EPHEMERAL, AREA_NONE, RULES(RAW, RAW, YES, CONTROLLER_IS_ELECTED),
        RECORD(check_controller), .operations = {.always = plan_controller, .guard = refuse_controller}},
    {"/controller_epoch", PATH_PERMANENT | PATH_KEPT, AREA_NONE, PERMANENT, .format = FORMAT_NUMBER},

    {"/delegation_token", PATH_DIRECTORY, AREA_NONE, CONTAINER},
    {"/delegation_token/token_changes", PATH_DIRECTORY, AREA_NONE, CONTAINER},
    {"/delegation_token/token_changes/*", 0, AREA_NONE, TOKEN, .sequential = "token_change_"},
    {"/delegation_token/tokens", PATH_DIRECTORY | PATH_SECRET, AREA_NONE, CONTAINER},
    {"/delegation_token/tokens/*", PATH_SECRET, AREA_NONE, TOKEN, RECORD(check_delegation_token)},
    {"/delegation_token/tokens/**", PATH_SECRET, AREA_NONE, TOKEN},
    {"/delegation_token/**", 0, AREA_NONE, TOKEN},

    {"/feature", PATH_KEPT, AREA_NONE,
        RULES(REPAIR, REPAIR, REPAIR, "the controller maintains this node: use kafka-features.sh"),
        RECORD(check_feature)},
    {"/isr_change_notification", ROOT_DIRECTORY, AREA_NONE, PERMANENT},
    {"/isr_change_notification/*", PATH_REQUEST, AREA_NONE, NOTIFICATION("isr_change_"),
        JSON(check_partition_list, PARTITIONS("topic partition")), .sequential = "isr_change_"},

    /* ACL znodes have PATH_MADE_NULL, because a resource named a/b needs a parent znode a without data. */
    {"/kafka-acl", PATH_DIRECTORY, AREA_OTHER, ACL(MKDIR)},
    {"/kafka-acl/*", PATH_DIRECTORY, AREA_OTHER, ACL(MKDIR), .has_local_directory = true, .only_if = is_resource_type},
    {"/kafka-acl/*", PATH_DIRECTORY, AREA_OTHER, ACL(NEVER)},
    {"/kafka-acl/*/*", PATH_MADE_NULL | PATH_ENTITY, AREA_OTHER, ACL(GUARDED), ACL_FILE},
    {"/kafka-acl/*/*", PATH_MADE_NULL, AREA_OTHER, ACL(GUARDED), ACL_JSON},
    {"/kafka-acl/**", 0, AREA_OTHER, ACL(GUARDED)},
    {"/kafka-acl-changes", PATH_DIRECTORY, AREA_OTHER, CONTAINER},
    {"/kafka-acl-changes/*", 0, AREA_OTHER, ACL_CHANGE(GUARDED), .sequential = "acl_changes_"},
    {"/kafka-acl-changes/**", 0, AREA_OTHER, ACL_CHANGE(GUARDED)},
    {"/kafka-acl-extended", PATH_DIRECTORY, AREA_OTHER, ACL(MKDIR)},
    {"/kafka-acl-extended/prefixed", PATH_DIRECTORY, AREA_OTHER, ACL(MKDIR)},
    {"/kafka-acl-extended/*", PATH_DIRECTORY, AREA_OTHER, ACL(NEVER)},
    {"/kafka-acl-extended/*/*", PATH_DIRECTORY, AREA_OTHER, ACL(MKDIR), .has_local_directory = true,
        .only_if = is_resource_type},
    {"/kafka-acl-extended/*/*", PATH_DIRECTORY, AREA_OTHER, ACL(NEVER)},
    {"/kafka-acl-extended/*/*/*", PATH_MADE_NULL | PATH_ENTITY, AREA_OTHER, ACL(GUARDED), ACL_FILE},
    {"/kafka-acl-extended/*/*/*", PATH_MADE_NULL, AREA_OTHER, ACL(GUARDED), ACL_JSON},
    {"/kafka-acl-extended/**", 0, AREA_OTHER, ACL(GUARDED)},
    {"/kafka-acl-extended-changes", PATH_DIRECTORY, AREA_OTHER, CONTAINER},
    {"/kafka-acl-extended-changes/*", 0, AREA_OTHER, ACL_CHANGE(PREFIX), .sequential = "acl_changes_",
        JSON(check_extended_acl_change, FIELDS(FIELD("version resourceType name patternType")))},
    {"/kafka-acl-extended-changes/**", 0, AREA_OTHER, ACL_CHANGE(PREFIX)},

    /* ZooKeeper never had these. Only the log of a KRaft cluster has them. */
    {"/kraft/*/*", PATH_NOT_KAFKAS, AREA_NONE, UNREAD, RECORD(check_object)},
    {"/latest_producer_id_block", ROOT | PATH_KEPT, AREA_NONE, PERMANENT, RECORD(check_producer_id_block)},
    {"/log_dir_event_notification", ROOT_DIRECTORY, AREA_NONE, PERMANENT},
    {"/log_dir_event_notification/*", PATH_REQUEST, AREA_NONE, NOTIFICATION("log_dir_event_"),
        JSON(check_log_dir_event, FIELDS(FIELD("version broker event"))), .sequential = "log_dir_event_"},
    {"/migration", 0, AREA_NONE, RULES(RAW, RAW, YES, "only KRaft controllers write the state of their migration"),
        RECORD(check_migration)},
    {"/zookeeper", PATH_DIRECTORY | PATH_PERMANENT, AREA_NONE, PERMANENT},
    {"/zookeeper/quota", PATH_DIRECTORY | PATH_PERMANENT, AREA_NONE, PERMANENT},
    {"/zookeeper/**", PATH_PERMANENT, AREA_NONE, PERMANENT},

    /* These are not znodes. state/table.c says how they are read, and admin/confirm/confirm.c plans the held writes. */
    {"/.state/admin/create_topics", PLANNED_LINES, AREA_NONE, UNREAD,
        .state = {.lines = plan_create_topics, .why_malformed = topics_why_malformed}},
    {"/.state/admin/delete_records", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = admin_delete_records},
    {"/.state/admin/max_moves", PLANNED_LINES | PATH_TAKES_NUMBER, AREA_NONE, UNREAD,
        .state.lines = admin_set_max_moves},
    {"/.state/admin/throttle", PLANNED_LINES | PATH_TAKES_NUMBER, AREA_NONE, UNREAD,
        .state.lines = admin_set_throttle},
    {"/.state/admin/topics", PLANNED_LINES, AREA_NONE, UNREAD,
        .state = {.lines = plan_topics, .why_malformed = topics_why_malformed}},
    {"/.state/brokers", PLANNED, AREA_NONE, UNREAD, .is_offered = can_unregister},
    {"/.state/brokers/*", PLANNED, AREA_NONE, UNREAD, .is_offered = can_unregister,
        .state.rmdir = plan_unregistration},
    {"/.state/confirm", PLANNED, AREA_NONE, UNREAD, .is_offered = has_confirm},
    {"/.state/faults", PLANNED_LINES | PATH_REPLACED, AREA_NONE, UNREAD, .is_offered = has_faults,
        .state.lines = plan_faults},
    {"/.state/groups", PLANNED, AREA_NONE, UNREAD},
    {"/.state/groups/*", PLANNED, AREA_NONE, UNREAD, .state = {.mkdir = plan_new_group, .rmdir = plan_group_removal}},
    {"/.state/groups/*/members", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = plan_staged_members},
    {"/.state/groups/*/offsets", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = plan_group_offsets},
    {"/.state/held", PLANNED, AREA_NONE, UNREAD, .is_offered = has_confirm},
    {"/.state/held/**", PLANNED, AREA_NONE, UNREAD, .is_offered = has_confirm},
    {"/.state/tables/disks", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = admin_stage_disks},
    {"/.state/tables/replicas", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = admin_stage_sizes},
    {"/.state/topics/*/offsets", PLANNED_LINES, AREA_NONE, UNREAD, .state.lines = plan_staged_offsets},
    {"/.state/undo", PATH_NOT_KAFKAS | PATH_SECRET, AREA_NONE, UNREAD},
};
const size_t n_path_rows = G_N_ELEMENTS(path_rows);

static const struct path_row unknown_row = {NULL, 0, AREA_NONE, NO_EFFECT};
static const struct path_row not_kafkas_row = {NULL, PATH_NOT_KAFKAS | PATH_STABLE, AREA_NONE, UNREAD};
// clang-format on

/* The range of rows for each first letter of a path, and the names of the top-level znodes. The ranges speed up
 * path_row_of(), which runs for each lookup and each loaded znode. No pattern begins with a wildcard. */
struct row_index {
    const struct path_row *begin[UCHAR_MAX + 1], *end[UCHAR_MAX + 1];
    const char *roots[G_N_ELEMENTS(path_rows) + 1];
};

static const struct row_index *row_index(void)
{
    static struct row_index index;
    static gsize filled;
    if (g_once_init_enter(&filled)) {
        const char **root = index.roots;
        for (const struct path_row *row = path_rows; row < path_rows + n_path_rows; row++) {
            unsigned char letter = row->pattern[1];
            index.begin[letter] = index.begin[letter] ?: row;
            index.end[letter] = row + 1;
            if (path_depth(row->pattern) == 1)
                *root++ = row->pattern + 1;
        }
        g_once_init_leave(&filled, 1);
    }
    return &index;
}

const char *const *path_roots(void)
{
    return row_index()->roots;
}

const struct path_row *path_row_of(const char *path)
{
    const struct row_index *index = row_index();
    const struct path_row *begin = index->begin[(unsigned char)path[1]], *end = index->end[(unsigned char)path[1]];
    for (const struct path_row *row = begin; row != end; row++)
        if (path_matches(path, row->pattern) && (!row->only_if || row->only_if(path)))
            return row;
    for (const char *const *root = index->roots; *root; root++)
        if (**root == path[1] && g_str_has_prefix(path + 1, *root) && path[1 + strlen(*root)] == '/')
            return &unknown_row;
    return &not_kafkas_row;
}

bool path_is_known(const char *path)
{
    const char *pattern = path_row_of(path)->pattern;
    return pattern && !g_str_has_suffix(pattern, "**") && !path_is_under(pattern, "/.state");
}

bool path_is_sequential_prefix(const struct path_row *row, const char *path)
{
    return row->sequential && strcmp(path_name(path), row->sequential) == 0;
}

bool kafka_always_directory(void *unused, const char *path)
{
    return path_has(path, PATH_DIRECTORY);
}
