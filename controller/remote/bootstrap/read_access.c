/* Quotas, SCRAM credentials and ACLs. */
#include <errno.h>
#include <string.h>
#include "controller/remote/bootstrap/reader_core.h"
#include "controller/config/node_name.h"
#include "controller/config/sanitizer.h"
#include "controller/kafka/acl.h"
#include "controller/remote/kraft/image.h"
#include "controller/remote/kraft/image_core.h"
#include "fs/tree/path.h"

static int omit_subtrees(struct reader *r, const char *const *tops, const Request *failed, char **ret_why)
{
    for (; tops[1]; tops++)
        omit_subtree(r, *tops, failed, NULL);
    return omit_subtree(r, *tops, failed, ret_why);
}

static void replace_subtrees(struct reader *r, const char *const *tops, GHashTable *nodes)
{
    for (; *tops; tops++) {
        omission_note(r, *tops, 0, NULL);
        update_replace(&r->update, *tops, nodes);
        reader_note_read(r, *tops);
    }
}

/* ---- quotas and credentials ---- */

static void add_quotas(struct reader *r, struct image *image, const struct DescribeClientQuotasResponse *response)
{
    WIRE_FOREACH (entry, response->Entries) {
        struct ClientQuotaRecord *record = wire_new(image->memory, &ClientQuotaRecord_message);
        WIRE_FOREACH (e, entry->Entity)
            *wire_add(image->memory, record->Entity) =
                    (struct ClientQuotaRecord_EntityData){e->EntityType, e->EntityName};
        WIRE_FOREACH (v, entry->Values) {
            record->Key = v->Key;
            record->Value = v->Value;
            if (!apply_client_quota(image, record, (struct stamp){0}))
                continue;
            g_autoptr(GString) why = g_string_new("their entity type is unknown to kafkafs:");
            WIRE_FOREACH (e, entry->Entity)
                g_string_append_printf(why, " %s", e->EntityType);
            omission_note(r, OMITTED_QUOTAS, EOPNOTSUPP, why->str);
        }
    }
}

/* Old ZooKeeper-mode brokers list users by the names of their znodes, which are encoded already. */
static char *encode_user(const struct reader *r, const char *user)
{
    g_autofree char *canonical = r->connection.kraft ? NULL : sanitizer_canonical(user);
    return g_strcmp0(canonical, user) == 0 ? g_steal_pointer(&canonical) : quota_node_name(user);
}

static void add_credentials(
        const struct reader *r, struct image *image, const struct DescribeUserScramCredentialsResponse *response)
{
    WIRE_FOREACH (user, response->Results) {
        g_autofree char *name = encode_user(r, user->User);
        g_autofree char *path = path_join("/config/users", name);
        WIRE_FOREACH (c, user->CredentialInfos) {
            g_autofree char *value = g_strdup_printf("iterations=%d", c->Iterations);
            const char *key = c->Mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
            document_set_part(&image->documents, path, config_entity_encode, key, value, (struct stamp){0});
        }
    }
}

static void keep_directories(const struct reader *r, const char *path, GHashTable *nodes)
{
    if (!g_str_has_prefix(path, "/config/users/"))
        return;
    g_autofree char *parent = path_parent(path);
    if (!path_matches(path, "/config/users/*/clients/*") && mirror_exists(r->config.mirror, path) &&
            !g_hash_table_contains(nodes, path))
        g_hash_table_insert(nodes, g_strdup(path), NULL);
    keep_directories(r, parent, nodes);
}

void send_quotas(struct reader *r, sent_requests *sent)
{
    reader_send(r, sent, request_new(&DescribeClientQuotasRequest_message, 0), CLIENT_LARGE_RESPONSE);
    /* Users stays an empty array, which means all: a broker never answers null if it refuses the request. */
    reader_send(r, sent, request_new(&DescribeUserScramCredentialsRequest_message, 0), CLIENT_LARGE_RESPONSE);
}

int read_quotas(struct reader *r, const char *path, const sent_requests *sent, char **ret_why)
{
    static const char *const tops[] = {"/config/clients", "/config/ips", "/config/users", NULL};
    Request *quotas = sent_find(sent, &DescribeClientQuotasRequest_message);
    Request *scram = sent_find(sent, &DescribeUserScramCredentialsRequest_message);
    const struct DescribeClientQuotasResponse *q = connection_wait(&r->connection, quotas);
    if (!q || request_check(quotas, q->ErrorCode, q->ErrorMessage) != 0)
        return omit_subtrees(r, tops, quotas, ret_why);
    const struct DescribeUserScramCredentialsResponse *s = connection_wait(&r->connection, scram);
    if (s)
        request_check(scram, s->ErrorCode, s->ErrorMessage);
    for (int32_t i = 0; s && scram->err == 0 && i < s->Results.n; i++)
        if (s->Results.items[i].ErrorCode != KERR_RESOURCE_NOT_FOUND)
            request_check(scram, s->Results.items[i].ErrorCode, s->Results.items[i].ErrorMessage);
    struct image *image = image_new(NULL, NULL);
    add_quotas(r, image, q);
    if (s && scram->err == 0)
        add_credentials(r, image, s);
    g_autoptr(GHashTable) nodes = image_take_nodes(image);
    keep_directories(r, path, nodes);
    omission_note(r, "SCRAM credentials", scram->err, scram->why);
    int missing = omission_of(r, "SCRAM credentials");
    if (missing == 0 || missing == EOPNOTSUPP) {
        replace_subtrees(r, tops, nodes);
        return 0;
    }
    replace_subtrees(r, (const char *[]){tops[0], tops[1], NULL}, nodes);
    return omit_subtree(r, tops[2], scram, ret_why); /* a user must not look as if it had no credentials */
}

/* ---- ACLs ---- */

static GHashTable *acl_nodes(struct reader *r, const struct DescribeAclsResponse *response)
{
    struct image *image = image_new(NULL, NULL);
    uint32_t count = 0;
    WIRE_FOREACH (resource, response->Resources)
        WIRE_FOREACH (acl, resource->Acls) {
            struct AccessControlEntryRecord record = {.ResourceType = resource->ResourceType,
                    .ResourceName = resource->ResourceName,
                    .PatternType = resource->PatternType,
                    .Principal = acl->Principal,
                    .Host = acl->Host,
                    .Operation = acl->Operation,
                    .PermissionType = acl->PermissionType};
            count++;
            memcpy(record.Id.bytes, &count, sizeof count);
            if (apply_access_control_entry(image, &record, (struct stamp){0}))
                omission_note(r, OMITTED_ACLS, EOPNOTSUPP, "their resource type or operation is unknown to kafkafs");
        }
    return image_take_nodes(image);
}

void send_acls(struct reader *r, const char *path, sent_requests *sent)
{
    struct acl_resource filter;
    bool one = acl_resource_of(path, &filter) && !strchr(filter.name, '%') && omission_of(r, "/kafka-acl") == 0;
    if (!one || tree_is_unread(r->config.mirror, path))
        filter = (struct acl_resource){ACL_ANY, ACL_ANY, NULL};
    if (strcmp(path, "/kafka-acl") == 0)
        reader_send(r, sent, access_probe_request(r->config.mirror), SMALL_TIMEOUT_MS);
    reader_send(r, sent, describe_acls_request(filter, 0), CLIENT_LARGE_RESPONSE);
}

/* Only an authorizer hides topics. */
static void read_access_probe(struct reader *r, Request *probe)
{
    const struct MetadataResponse *response = connection_wait(&r->connection, probe);
    if (omission_of(r, "/kafka-acl") == EOPNOTSUPP)
        r->hides_topics = false;
    else if (response)
        r->hides_topics = access_probe_refused(response);
}

int read_acls(struct reader *r, const char *path, const sent_requests *sent, char **ret_why)
{
    static const char *const tops[] = {"/kafka-acl", "/kafka-acl-extended", NULL};
    Request *request = sent_find(sent, &DescribeAclsRequest_message);
    Request *probe = sent_find(sent, &MetadataRequest_message);
    bool one = ((const struct DescribeAclsRequest *)request->body)->ResourceNameFilter != NULL;
    const struct DescribeAclsResponse *response = connection_wait(&r->connection, request);
    int err = 0;
    if (!response || request_check(request, response->ErrorCode, response->ErrorMessage) != 0) {
        err = omit_subtrees(r, tops, request, ret_why);
    } else {
        g_autoptr(GHashTable) nodes = acl_nodes(r, response);
        replace_subtrees(r, one ? (const char *[]){path, NULL} : tops, nodes);
        update_set(&r->update, "/kafka-acl/Topic", NULL);
        update_set(&r->update, "/kafka-acl-extended/prefixed/Topic", NULL);
    }
    if (err == 0 && probe)
        read_access_probe(r, probe);
    return err;
}
