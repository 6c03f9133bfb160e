#include "controller/namespace/shell_tools.h"
#include "controller/namespace/schema.h"
#include "fs/tree/path.h"

/* A tool that visits directories before files begins with /admin, where it must not reach a reassignment plan. */
static const char *const sentinels[] = {"/controller_epoch", "/admin", "/admin/delete_topics", NULL};

static bool is_marker(const char *path)
{
    return path_child_of(path, "/admin/delete_topics") != NULL;
}

static bool is_in_kafka_directory(const char *path)
{
    return path_depth(path) == 1 || schema_is_kafkas(path);
}

/* A topic may be called orders.bak. Its config, ACLs and delete marker have the same name. */
static bool names_topic(struct mirror *mirror, const char *path)
{
    g_autofree char *topic = path_join("/brokers/topics", path_name(path));
    bool by_topic = is_marker(path) || path_child_of(path, "/config/topics") ||
                    path_child_of(path, "/kafka-acl/Topic") || path_matches(path, "/kafka-acl-extended/*/Topic/*");
    return by_topic && mirror_exists(mirror, topic);
}

void shell_tools_install(struct policy *table, bool guard)
{
    table->guard = guard;
    table->sentinels = sentinels;
    table->permanent = schema_protected;
    table->is_marker = is_marker;
    table->managed = guard ? is_in_kafka_directory : schema_is_kafkas;
    table->name_in_use = names_topic;
}
