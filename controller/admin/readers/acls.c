#include "controller/admin/readers/acls.h"

#include <errno.h>
#include <string.h>
#include "controller/config/node_name.h"
#include "controller/admin/readers/fresh_tree.h"

struct acl_reading {
    struct query *query;
    struct dialect dialect;
    const char *except;
    AclModel *model;
    struct failure failure;
};

static void note_unreadable(struct acl_reading *r, int err, const char *path)
{
    if (err != 0 && r->failure.err == 0)
        r->failure = (struct failure){err, query_format(r->query, "depends on %s, which cannot be read", path)};
}

static void read_file(struct acl_reading *r, const struct acl_resource *resource)
{
    g_autofree char *node = r->dialect.escaped_names ? resource_node_name(resource->name) : g_strdup(resource->name);
    g_autofree char *path = acl_path(&(struct acl_resource){resource->type, resource->pattern, node});
    g_autoptr(Bytes) data = path ? lookup_data(r->query->tree, path) : NULL;
    if (!data)
        return;
    note_unreadable(r, bytes_error(data), path);
    g_autoptr(GArray) acls = acls_decode(data);
    if (acls->len == 0 && !acls_are_all(acls, data) && g_strcmp0(path, r->except) != 0)
        note_unreadable(r, EIO, path);
    acl_model_put(r->model, resource, path, acls);
}

/* Checks that the directory of this type and pattern can be read. Then it reads the files whose names begin with
 * `prefix`, unless that is NULL. */
static void read_directory(struct acl_reading *r, int8_t type, int8_t pattern, const char *prefix)
{
    g_autofree char *parent = acl_parent(type, pattern);
    note_unreadable(r, tree_unreadable(r->query->tree, parent, "ACLs", NULL), parent);
    g_autoptr(GPtrArray) nodes = prefix ? mirror_children(r->query->tree, parent) : NULL;
    for (guint i = 0; nodes && i < nodes->len; i++) {
        g_autofree char *name = resource_real_name(&r->dialect, nodes->pdata[i]);
        if (g_str_has_prefix(name, prefix))
            read_file(r, &(struct acl_resource){type, pattern, name});
    }
}

static void read_resource(struct acl_reading *reading, const struct acl_resource *r)
{
    const char *within = NULL;
    if (acl_resource_is_pattern(r))
        within = r->pattern == PATTERN_PREFIXED ? r->name : "";
    read_directory(reading, r->type, PATTERN_LITERAL, within);
    read_directory(reading, r->type, PATTERN_PREFIXED, within);
    read_file(reading, r);
    read_file(reading, &(struct acl_resource){r->type, PATTERN_LITERAL, "*"});
    g_autofree char *prefix = g_strdup(r->name);
    for (size_t len = strlen(prefix); len > 0; len--) {
        bool splits_character = ((unsigned char)prefix[len] & 0xC0) == 0x80;
        prefix[len] = '\0';
        if (!splits_character)
            read_file(reading, &(struct acl_resource){r->type, PATTERN_PREFIXED, prefix});
    }
}

struct failure acls_read(struct query *q, const struct acl_resource *r, const char *except, AclModel *model)
{
    struct acl_reading reading = {q, dialect_of(q->tree), except, model, {0}};
    read_resource(&reading, r);
    if (r->type == ACL_RESOURCE_TOPIC)
        read_resource(&reading, &ACL_THE_CLUSTER);
    acl_model_count_cluster(model, &reading.dialect);
    return reading.failure;
}

/* The brokers can be newer than the metadata version, and the tree can have an old version just after an upgrade. So
 * for any KRaft cluster that may be older, a broker is asked for both. */
static enum acl_networks find_networks(struct query *q)
{
    enum { IBP_4_4_IV0 = 31, IBP_4_4_IV1 = 32 };
    int finalized = dialect_of(q->tree).metadata_version, supported = finalized;
    if (finalized < IBP_4_4_IV1 && q->kraft && q->kind.remote_brokers) {
        const struct ApiVersionsResponse *versions = query_ask_any(q, api_versions_request(), -1);
        if (!versions) {
            query_take_failure(q);
            return NETWORKS_UNKNOWN;
        }
        WIRE_FOREACH (feature, versions->SupportedFeatures)
            if (strcmp(feature->Name, "metadata.version") == 0)
                supported = feature->MaxVersion;
        WIRE_FOREACH (feature, versions->FinalizedFeatures)
            if (strcmp(feature->Name, "metadata.version") == 0)
                finalized = feature->MaxVersionLevel;
    }
    if (finalized >= IBP_4_4_IV1)
        return NETWORKS_ENABLED;
    return supported >= IBP_4_4_IV0 ? NETWORKS_FROZEN : NETWORKS_IGNORED;
}

enum acl_networks acls_read_networks(struct query *q)
{
    if (q->networks == NETWORKS_UNKNOWN)
        q->networks = find_networks(q);
    return q->networks;
}

struct failure acls_resolve_networks(struct query *q, AclModel *model)
{
    enum acl_networks networks = acl_model_has_networks(model) ? acls_read_networks(q) : NETWORKS_IGNORED;
    if (networks == NETWORKS_UNKNOWN)
        return (struct failure){ETIMEDOUT, "an ACL names a network, and no broker has told whether networks match"};
    if (networks != NETWORKS_IGNORED)
        acl_model_enable_networks(model);
    return (struct failure){0};
}
