#include "controller/namespace/schema.h"
#include <errno.h>
#include <string.h>
#include "controller/kafka/znodes.h"
#include "controller/namespace/policy.h"
#include "controller/namespace/values.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"
#include "fs/base/explain.h"

enum rule_flags {
    DIRECTORY = 1, /* always shown as one */
    PROTECTED = 2,
    COMMAND = 4,   /* creating it empty is an action */
    MADE_NULL = 8, /* Kafka makes it with null data, so mkdir may; an ACL, where a name has a slash */
    REQUEST = 16,  /* goes when it is done */
    KEPT = 32,     /* the cluster makes and writes it by itself */
    ROOT = PROTECTED | MADE_NULL,
};

/* How a name below the parent is judged. */
enum name_rule { NAME_ANY, NAME_TOPIC, NAME_PARTITION, NAME_BROKER, NAME_BROKER_OR_DEFAULT, NAME_SEQUENTIAL };

struct rule {
    const char *pattern;
    unsigned flags;
    enum node_format format;
    value_check check;      /* FORMAT_JSON */
    dialect_check check_in; /* instead of `check` */
    enum name_rule name;    /* of this node */
    const char *sequential; /* prefix of its sequential children */
    const char *example;    /* a value that people write */
};

#define JSON(check_) .format = FORMAT_JSON, .check = (check_)
#define JSON_IN(check_) .format = FORMAT_JSON, .check_in = (check_)

/* KafkaZkClient.createTopLevelPaths and ZkData's *ZNode objects. Anything that is not here is opaque. */
static const struct rule rules[] = {
        {"/admin", .flags = DIRECTORY | ROOT},
        {"/admin/delete_topics", .flags = DIRECTORY | ROOT, JSON(check_deletions)},
        {"/admin/delete_topics/*", .flags = REQUEST, .name = NAME_TOPIC},
        {"/admin/reassign_partitions", JSON(check_reassignment),
                .example = "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,2]}]}"},
        {"/admin/preferred_replica_election", JSON(check_partition_list),
                .example = "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}"},
        {"/brokers", .flags = DIRECTORY | ROOT},
        {"/brokers/ids", .flags = DIRECTORY | ROOT},
        {"/brokers/ids/*", .flags = COMMAND | KEPT, JSON(check_registration), .name = NAME_BROKER},
        {"/brokers/seqid", .flags = ROOT},
        {"/brokers/topics", .flags = DIRECTORY | ROOT},
        {"/brokers/topics/*", .flags = DIRECTORY, JSON(check_topic), .name = NAME_TOPIC,
                .example = "{\"version\":1,\"partitions\":{\"0\":[1,2]}}"},
        {"/brokers/topics/*/partitions", .flags = DIRECTORY | KEPT},
        {"/brokers/topics/*/partitions/*", .flags = DIRECTORY | KEPT, .name = NAME_PARTITION},
        {"/brokers/topics/*/partitions/*/state", .flags = KEPT, JSON(check_partition_state)},
        {"/cluster", .flags = DIRECTORY},
        {"/cluster/id", .flags = PROTECTED | KEPT, JSON(check_cluster_id)},
        {"/config", .flags = DIRECTORY | ROOT},
        {"/config/brokers", .flags = DIRECTORY | ROOT},
        {"/config/brokers/*", .format = FORMAT_CONFIG, .name = NAME_BROKER_OR_DEFAULT},
        {"/config/changes", .flags = DIRECTORY | ROOT, .sequential = "config_change_"},
        {"/config/changes/*", JSON_IN(check_config_change), .name = NAME_SEQUENTIAL,
                .example = "{\"version\":2,\"entity_path\":\"topics/t\"}"},
        {"/config/client-metrics", .flags = DIRECTORY},
        {"/config/clients", .flags = DIRECTORY | ROOT},
        {"/config/clients/*", .format = FORMAT_CONFIG},
        {"/config/groups", .flags = DIRECTORY},
        {"/config/ips", .flags = DIRECTORY | ROOT},
        {"/config/ips/*", .format = FORMAT_CONFIG},
        {"/config/topics", .flags = DIRECTORY | ROOT},
        {"/config/topics/*", .format = FORMAT_CONFIG, .name = NAME_TOPIC},
        {"/config/users", .flags = DIRECTORY | ROOT},
        {"/config/users/*", .flags = DIRECTORY, .format = FORMAT_CONFIG},
        {"/config/users/*/clients", .flags = DIRECTORY},
        {"/config/users/*/clients/*", .format = FORMAT_CONFIG},
        {"/consumers", .flags = DIRECTORY | ROOT},
        {"/consumers/*", .flags = DIRECTORY},
        {"/consumers/*/ids", .flags = DIRECTORY},
        {"/consumers/*/ids/*", JSON(check_consumer)},
        {"/consumers/*/offsets", .flags = DIRECTORY},
        {"/consumers/*/offsets/*", .flags = DIRECTORY},
        {"/consumers/*/offsets/*/*", .format = FORMAT_NUMBER, .name = NAME_PARTITION},
        {"/consumers/*/owners", .flags = DIRECTORY},
        {"/consumers/*/owners/*", .flags = DIRECTORY},
        {"/controller", .flags = KEPT, JSON(check_controller)},
        {"/controller_epoch", .flags = PROTECTED | KEPT, .format = FORMAT_NUMBER},
        {"/delegation_token", .flags = DIRECTORY},
        {"/delegation_token/token_changes", .flags = DIRECTORY, .sequential = "token_change_"},
        {"/delegation_token/token_changes/*", .name = NAME_SEQUENTIAL},
        {"/delegation_token/tokens", .flags = DIRECTORY},
        {"/delegation_token/tokens/*", JSON(check_delegation_token)},
        {"/feature", .flags = KEPT, JSON(check_feature)},
        {"/isr_change_notification", .flags = DIRECTORY | ROOT, .sequential = "isr_change_"},
        {"/isr_change_notification/*", JSON(check_partition_list), .name = NAME_SEQUENTIAL},
        {"/kafka-acl", .flags = DIRECTORY},
        {"/kafka-acl/*", .flags = DIRECTORY},
        {"/kafka-acl/*/*", .flags = MADE_NULL, JSON_IN(check_acl)},
        {"/kafka-acl-changes", .flags = DIRECTORY, .sequential = "acl_changes_"},
        {"/kafka-acl-changes/*", .name = NAME_SEQUENTIAL},
        {"/kafka-acl-extended", .flags = DIRECTORY},
        {"/kafka-acl-extended/*", .flags = DIRECTORY},
        {"/kafka-acl-extended/*/*", .flags = DIRECTORY},
        {"/kafka-acl-extended/*/*/*", .flags = MADE_NULL, JSON_IN(check_acl)},
        {"/kafka-acl-extended-changes", .flags = DIRECTORY, .sequential = "acl_changes_"},
        {"/kafka-acl-extended-changes/*", JSON(check_extended_acl_change), .name = NAME_SEQUENTIAL},
        {"/kraft/*/*", JSON(check_object)}, /* what ZooKeeper never had; only the log of a KRaft cluster has it */
        {"/latest_producer_id_block", .flags = ROOT | KEPT, JSON(check_producer_id_block)},
        {"/log_dir_event_notification", .flags = DIRECTORY | ROOT, .sequential = "log_dir_event_"},
        {"/log_dir_event_notification/*", JSON(check_log_dir_event), .name = NAME_SEQUENTIAL},
        {"/migration", JSON(check_migration)},
        {"/zookeeper", .flags = DIRECTORY},
        {"/zookeeper/quota", .flags = DIRECTORY},
};

const char *const *schema_roots(void)
{
    static const char *roots[G_N_ELEMENTS(rules) + 1];
    static gsize filled;
    if (g_once_init_enter(&filled)) {
        size_t n = 0;
        for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
            if (path_child_of(rules[i].pattern, "/"))
                roots[n++] = rules[i].pattern + 1;
        g_once_init_leave(&filled, 1);
    }
    return roots;
}

bool schema_is_kafkas(const char *path)
{
    g_autofree char *top = path_component(path, 0);
    return !top || g_strv_contains(schema_roots(), top);
}

/* Asked for each lookup and stat, so most rules are left behind by their first letters. The first component never is a
 * wildcard. */
static const struct rule *find_rule(const char *path)
{
    for (size_t i = 0; i < G_N_ELEMENTS(rules); i++)
        if (rules[i].pattern[1] == path[1] && rules[i].pattern[2] == path[2] && path_matches(path, rules[i].pattern))
            return &rules[i];
    return NULL;
}

static bool has_flag(const char *path, unsigned flag)
{
    const struct rule *rule = path[1] ? find_rule(path) : NULL;
    return rule && (rule->flags & flag);
}

bool kafka_always_directory(void *unused, const char *path)
{
    return path[1] == '\0' || has_flag(path, DIRECTORY);
}

enum node_format kafka_format(void *unused, const char *path)
{
    const struct rule *rule = path[1] ? find_rule(path) : NULL;
    return rule ? rule->format : FORMAT_OPAQUE;
}

bool kafka_created_empty(void *unused, const char *path)
{
    return has_flag(path, COMMAND);
}

bool kafka_is_request(void *unused, const char *path)
{
    return has_flag(path, REQUEST);
}

bool kafka_kept(void *unused, const char *path, bool data)
{
    char *why = NULL;
    if (data) /* `mkdir partitions/0` writes the assignment */
        return path_matches(path, "/brokers/topics/*");
    bool kept = has_flag(path, KEPT) && schema_check_name(path, &why) == 0;
    g_free(why);
    return kept;
}

const char *kafka_sequential_prefix(void *unused, const char *parent)
{
    const struct rule *rule = parent[1] ? find_rule(parent) : NULL;
    return rule ? rule->sequential : NULL;
}

/* ZkData.SensitiveRootPaths, and what quotes their values */
bool kafka_sensitive(void *unused, const char *path)
{
    return path_is_under(path, "/config/users") || path_is_under(path, "/config/brokers") ||
           path_is_under(path, "/delegation_token/tokens") || strcmp(path, "/.state/undo") == 0;
}

bool schema_protected(const char *path)
{
    return has_flag(path, PROTECTED) || path_is_under(path, "/zookeeper");
}

bool schema_stays(const char *path, bool data)
{
    return data ? path_matches(path, "/brokers/topics/*") : has_flag(path, PROTECTED);
}

bool schema_is_root(const char *path)
{
    return has_flag(path, MADE_NULL);
}

bool schema_needs_value(const char *path)
{
    return kafka_format(NULL, path) != FORMAT_OPAQUE && !has_flag(path, DIRECTORY | MADE_NULL);
}

/* ---- names ---- */

static const char *prefix_in_parent(const char *path)
{
    g_autofree char *parent = path_parent(path);
    return kafka_sequential_prefix(NULL, parent);
}

static bool is_sequential_name(const char *path, const char *name)
{
    const char *prefix = prefix_in_parent(path);
    if (!g_str_has_prefix(name, prefix))
        return false;
    size_t digits = strlen(name + strlen(prefix));
    return digits <= 18 && strspn(name + strlen(prefix), "0123456789") == digits;
}

static const char *why_bad_name(enum name_rule rule, const char *path, const char *name)
{
    int32_t id;
    switch (rule) {
    case NAME_ANY:
        return NULL;
    case NAME_TOPIC:
        return topic_name_why_bad(name);
    case NAME_PARTITION:
        return path_number(name, &id) ? NULL : "expected a partition number";
    case NAME_BROKER:
        return path_number(name, &id) ? NULL : "expected a broker id";
    case NAME_BROKER_OR_DEFAULT:
        return path_number(name, &id) || strcmp(name, "<default>") == 0 ? NULL : "expected a broker id or <default>";
    case NAME_SEQUENTIAL:
        return is_sequential_name(path, name) ? NULL : "expected this directory's notification prefix";
    }
    return NULL;
}

int schema_check_name(const char *path, char **ret_why)
{
    const struct rule *rule = find_rule(path);
    const char *name = path_name(path), *why = rule ? why_bad_name(rule->name, path, name) : NULL;
    if (!why)
        return 0;
    if (rule->name == NAME_SEQUENTIAL)
        return explain(EINVAL, ret_why, "invalid name \"%s\": %s %s, alone or followed by a sequence number",
                text_clip(name), why, prefix_in_parent(path));
    return explain(EINVAL, ret_why, "invalid name \"%s\": %s", text_clip(name), why);
}

char *schema_meant_path(const char *path)
{
    if (find_rule(path))
        return NULL;
    g_autofree char *parent = path_parent(path), *name = g_strdelimit(g_strdup(path_name(path)), "-", '_');
    g_autofree char *same = path_join(parent, name), *plural = g_strconcat(same, "s", NULL);
    g_autofree char *singular = g_strndup(same, strlen(same) - (g_str_has_suffix(name, "s") && name[1]));
    const char *candidates[] = {same, plural, singular};
    for (size_t i = 0; i < G_N_ELEMENTS(candidates); i++)
        if (find_rule(candidates[i]))
            return g_strdup(candidates[i]);
    return NULL;
}

/* ---- values ---- */

char *schema_why_needed(const char *path, bool data)
{
    const struct rule *rule = find_rule(path);
    const char *example = rule->format == FORMAT_CONFIG ? "key=value" : rule->example;
    if (!example)
        return g_strdup("this node cannot be empty: create it by writing a value");
    /* A topic's directory alone is no topic. */
    bool offers_mkdir = (rule->flags & DIRECTORY) && !path_child_of(path, "/brokers/topics");
    return g_strdup_printf("this node cannot be empty. Write a value: echo '%s' > %s%s", example, text_clip(path + 1),
            data           ? "/.data"
            : offers_mkdir ? "; or mkdir"
                           : "");
}

static int check_json(const struct dialect *d, const struct rule *rule, const char *text, size_t len,
        struct bytes **ret_stored, cJSON **ret_doc, char **ret_why)
{
    /* A principal with a NUL must not keep the other entries of its file from being edited. */
    cJSON *doc = (rule->check_in == check_acl ? json_parse_with_nul : json_parse)(text, len, ret_why);
    if (!doc)
        return EINVAL;
    if (!(rule->check ? rule->check(doc, ret_why) : rule->check_in(d, doc, ret_why))) {
        cJSON_Delete(doc);
        return EINVAL;
    }
    *ret_stored = bytes_new(text, len);
    if (ret_doc)
        *ret_doc = doc;
    else
        cJSON_Delete(doc);
    return 0;
}

/* An offset may be -1; 64 bits. */
static int check_number(const char *text, size_t len, struct bytes **ret_stored, char **ret_why)
{
    g_autofree char *number = g_strndup(text, len);
    const char *digits = number + (*number == '-');
    gint64 value;
    if (strlen(number) == len && g_ascii_isdigit(*digits) &&
            g_ascii_string_to_signed(number, 10, G_MININT64, G_MAXINT64, &value, NULL)) {
        *ret_stored = bytes_new(text, len);
        return 0;
    }
    return explain(EINVAL, ret_why, "\"%s\" is not a number", text_clip(number));
}

int schema_check_value(const struct dialect *d, const char *path, const struct bytes *value, struct bytes **ret_stored,
        cJSON **ret_doc, char **ret_why)
{
    const struct rule *rule = path[1] ? find_rule(path) : NULL;
    enum node_format format = rule ? rule->format : FORMAT_OPAQUE;
    size_t len = value->len;
    if (format != FORMAT_OPAQUE && len > 0 && value->data[len - 1] == '\n')
        len--;
    if (len > ZNODE_MAX_DATA)
        return explain(EFBIG, ret_why, "the value has %zu bytes; the limit for a znode is %d", len, ZNODE_MAX_DATA);
    switch (format) {
    case FORMAT_JSON:
        return check_json(d, rule, value->data, len, ret_stored, ret_doc, ret_why);
    case FORMAT_NUMBER:
        return check_number(value->data, len, ret_stored, ret_why);
    case FORMAT_CONFIG:
    case FORMAT_OPAQUE:
        *ret_stored = bytes_new(value->data, len);
        return 0;
    }
    return EINVAL;
}
