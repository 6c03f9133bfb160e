/* ACLs and delegation tokens. */
#include <string.h>
#include "controller/config/sanitizer.h"
#include "controller/kafka/json.h"
#include "controller/remote/kraft/image_core.h"

/* Kafka's numbers: org.apache.kafka.common.acl and .resource. */
static const char *const resource_types[] = {
        NULL, NULL, "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
static const char *const pattern_types[] = {NULL, NULL, NULL, "/kafka-acl", "/kafka-acl-extended/prefixed"};
static const char *const permissions[] = {NULL, NULL, "Deny", "Allow"};
static const char *const operations[] = {NULL, NULL, "All", "Read", "Write", "Create", "Delete", "Alter", "Describe",
        "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens",
        "TwoPhaseCommit"};
#define NAME_OF(names, number) ((number) >= 0 && (number) < (int)G_N_ELEMENTS(names) ? (names)[number] : NULL)

/* The entries in the order of their text, whoever made them first. */
static struct bytes *join_acls(GHashTable *entries)
{
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_values(entries), (GCompareFunc)strcmp);
    GString *out = g_string_new("{\"version\":1,\"acls\":[");
    for (GList *e = sorted; e; e = e->next)
        g_string_append_printf(out, "%s%s", (char *)e->data, e->next ? "," : "");
    g_string_append(out, "]}");
    return json_take(out);
}

static void set_acl(struct image *i, const char *path, const struct wire_uuid *id, const char *entry, struct stamp at)
{
    char key[23];
    uuid_to_text(id->bytes, key);
    document_set_part(&i->documents, path, join_acls, key, entry, at);
}

const char *apply_remove_access_control_entry(struct image *i, const void *record, struct stamp at)
{
    const struct RemoveAccessControlEntryRecord *r = record;
    const char *path = g_hash_table_lookup(i->acls, &r->Id);
    if (!path)
        return "there is no such ACL";
    set_acl(i, path, &r->Id, NULL, at);
    g_hash_table_remove(i->acls, &r->Id);
    return NULL;
}

const char *apply_access_control_entry(struct image *i, const void *record, struct stamp at)
{
    const struct AccessControlEntryRecord *r = record;
    const char *type = NAME_OF(resource_types, r->ResourceType), *top = NAME_OF(pattern_types, r->PatternType),
               *permission = NAME_OF(permissions, r->PermissionType), *operation = NAME_OF(operations, r->Operation);
    if (!type || !top || !permission || !operation)
        return "its resource type, pattern type, permission or operation is unknown to this version of kafkafs";
    GString *entry = g_string_new("{\"principal\":");
    json_append_string(entry, r->Principal);
    g_string_append_printf(entry, ",\"permissionType\":\"%s\",\"operation\":\"%s\",\"host\":", permission, operation);
    json_append_string(entry, r->Host);
    g_string_append_c(entry, '}');
    g_autofree char *parent = g_strconcat(top, "/", type, NULL), *path = node_path(parent, r->ResourceName);
    if (g_hash_table_contains(i->acls, &r->Id))
        apply_remove_access_control_entry(i, &(struct RemoveAccessControlEntryRecord){.Id = r->Id}, at);
    set_acl(i, path, &r->Id, entry->str, at);
    g_hash_table_insert(i->acls, g_memdup2(&r->Id, sizeof r->Id), g_steal_pointer(&path));
    g_string_free(entry, TRUE);
    return NULL;
}

/* ---- delegation tokens ---- */

static void append_principal(GString *out, const char *principal)
{
    g_autofree char *sanitized = sanitizer_sanitize(principal, strlen(principal));
    json_append_string(out, sanitized);
}

const char *apply_delegation_token(struct image *i, const void *record, struct stamp at)
{
    const struct DelegationTokenRecord *r = record;
    GString *out = g_string_new("{\"version\":3,\"owner\":");
    append_principal(out, r->Owner);
    g_string_append(out, ",\"tokenRequester\":");
    append_principal(out, r->Requester);
    g_string_append(out, ",\"renewers\":[");
    for (int32_t n = 0; n < r->Renewers.n; n++) {
        g_string_append(out, n > 0 ? "," : "");
        append_principal(out, r->Renewers.items[n]);
    }
    g_string_append_printf(out,
            "],\"issueTimestamp\":%" G_GINT64_FORMAT ",\"expiryTimestamp\":%" G_GINT64_FORMAT
            ",\"maxTimestamp\":%" G_GINT64_FORMAT ",\"tokenId\":",
            r->IssueTimestamp, r->ExpirationTimestamp, r->MaxTimestamp);
    json_append_string(out, r->TokenId);
    g_string_append_c(out, '}');
    g_autofree char *path = node_path("/delegation_token/tokens", r->TokenId);
    document_set(&i->documents, path, json_take(out), at);
    return NULL;
}

const char *apply_remove_delegation_token(struct image *i, const void *record, struct stamp at)
{
    const struct RemoveDelegationTokenRecord *r = record;
    g_autofree char *path = node_path("/delegation_token/tokens", r->TokenId);
    document_remove(&i->documents, path);
    return NULL;
}
