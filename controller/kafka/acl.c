#include "controller/kafka/acl.h"
#include <string.h>
#include "controller/kafka/dialect.h"
#include "controller/kafka/json.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

static const char *const resource_types[N_RESOURCE_TYPES] = {
        NULL, NULL, "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
static const char *const operations[] = {NULL, NULL, "All", "Read", "Write", "Create", "Delete", "Alter", "Describe",
        "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens", "DescribeTokens",
        "TwoPhaseCommit"};
static const char *const permissions[] = {NULL, NULL, "Deny", "Allow"};

const char *acl_operation_name(int8_t operation)
{
    return operation > ACL_ANY && (size_t)operation < G_N_ELEMENTS(operations) ? operations[operation] : NULL;
}

const char *acl_resource_type_name(int8_t type)
{
    return resource_types[type];
}

unsigned acl_operations_of(int8_t type)
{
#define BIT(name) OPERATION_BIT(OPERATION_##name)
    enum {
        CONFIGS = BIT(DESCRIBE_CONFIGS) | BIT(ALTER_CONFIGS),
        TOPIC = BIT(READ) | BIT(WRITE) | BIT(CREATE) | BIT(DELETE) | BIT(ALTER) | BIT(DESCRIBE) | CONFIGS,
        GROUP = BIT(READ) | BIT(DELETE) | BIT(DESCRIBE) | CONFIGS,
        CLUSTER = BIT(CREATE) | BIT(ALTER) | BIT(DESCRIBE) | BIT(CLUSTER_ACTION) | CONFIGS | BIT(IDEMPOTENT_WRITE),
        TRANSACTIONAL_ID = BIT(WRITE) | BIT(DESCRIBE) | BIT(TWO_PHASE_COMMIT),
        TOKEN = BIT(DESCRIBE),
        USER = BIT(CREATE_TOKENS) | BIT(DESCRIBE_TOKENS),
    };
#undef BIT
    static const unsigned sets[N_RESOURCE_TYPES] = {0, 0, TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, TOKEN, USER};
    return sets[type];
}

unsigned acl_operations_in(const struct dialect *d, int8_t type)
{
    bool is_kraft = d->kraft || d->metadata_version > 0; /* A clone has only the version of its original. */
    return acl_operations_of(type) | (is_kraft && type == ACL_RESOURCE_CLUSTER ? OPERATION_BIT(OPERATION_DELETE) : 0);
}

char *acl_operation_names(unsigned set, const char *separator)
{
    GString *names = g_string_new(NULL);
    FOREACH_OPERATION (operation, set)
        g_string_append_printf(names, "%s%s", names->len > 0 ? separator : "", operations[operation]);
    return g_string_free(names, FALSE);
}

/* The number of a name; 0: there is none. */
static int8_t find_number(const char *const *names, size_t n, const char *name)
{
    for (size_t i = 2; name && i < n; i++)
        if (g_ascii_strcasecmp(names[i], name) == 0)
            return (int8_t)i;
    return 0;
}

bool acl_is_principal(const char *text)
{
    return strchr(text, ':');
}

bool acl_is_operation(const struct dialect *d, const char *text)
{
    int8_t number = acl_operation_number(text);
    return number == OPERATION_TWO_PHASE_COMMIT ? d->kraft || dialect_is_kafka4(d) : number != 0;
}

bool acl_is_permission(const char *text)
{
    return acl_permission_number(text) != 0;
}

int8_t acl_operation_number(const char *text)
{
    return find_number(operations, G_N_ELEMENTS(operations), text);
}

int8_t acl_permission_number(const char *text)
{
    return find_number(permissions, G_N_ELEMENTS(permissions), text);
}

char *acl_line(const struct acl *acl)
{
    return g_strjoin(" ", permissions[acl->permission], operations[acl->operation], acl->host, acl->principal, NULL);
}

/* The length of the list if it is not there. */
static guint index_of(const GArray *acls, const struct acl *acl)
{
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *a = &g_array_index(acls, struct acl, i);
        if (a->operation == acl->operation && a->permission == acl->permission &&
                strcmp(a->principal, acl->principal) == 0 && strcmp(a->host, acl->host) == 0)
            return i;
    }
    return acls->len;
}

bool acls_contain(const GArray *acls, const struct acl *acl)
{
    return acls && index_of(acls, acl) < acls->len;
}

bool acls_remove(GArray *acls, const struct acl *acl)
{
    guint i = index_of(acls, acl);
    return i < acls->len && g_array_remove_index(acls, i);
}

void acls_add(GArray *acls, const struct acl *acl)
{
    struct acl copy = {g_strdup(acl->principal), g_strdup(acl->host), acl->operation, acl->permission};
    g_array_append_val(acls, copy);
}

static void clear_acl(void *p)
{
    struct acl *a = p;
    g_free(a->principal);
    g_free(a->host);
}

GArray *acls_decode(const struct bytes *data)
{
    GArray *acls = g_array_new(FALSE, FALSE, sizeof(struct acl));
    cJSON *doc = data ? json_parse_as_kafka(data->data, data->len) : NULL;
    const cJSON *item;
    g_array_set_clear_func(acls, clear_acl);
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(doc, "acls"))
    {
        const char *principal = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "principal"));
        const char *host = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "host"));
        struct acl a = {
                .operation =
                        acl_operation_number(cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "operation"))),
                .permission = acl_permission_number(
                        cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, "permissionType"))),
        };
        if (!principal || !host || !a.operation || !a.permission)
            continue;
        a.principal = g_strdup(principal);
        a.host = g_strdup(host);
        g_array_append_val(acls, a);
    }
    cJSON_Delete(doc);
    return acls;
}

bool acls_are_all(const GArray *acls, const struct bytes *data)
{
    if (!data || data->len == 0)
        return true;
    cJSON *doc = json_parse_as_kafka(data->data, data->len);
    const cJSON *list = cJSON_GetObjectItemCaseSensitive(doc, "acls");
    bool all = cJSON_IsArray(list) && (guint)cJSON_GetArraySize(list) == acls->len;
    cJSON_Delete(doc);
    return all;
}

static struct bytes *print(cJSON *doc)
{
    char *text = cJSON_PrintUnformatted(doc);
    struct bytes *value = bytes_from_string(text);
    cJSON_free(text);
    cJSON_Delete(doc);
    return value;
}

char *acl_encode(const struct acl *a)
{
    GString *out = g_string_new("{\"principal\":");
    json_append_string(out, a->principal);
    g_string_append_printf(out, ",\"permissionType\":\"%s\",\"operation\":\"%s\",\"host\":", permissions[a->permission],
            operations[a->operation]);
    json_append_string(out, a->host);
    g_string_append_c(out, '}');
    return g_string_free(out, FALSE);
}

struct bytes *acls_encode(const struct dialect *d, const GArray *acls)
{
    g_autoptr(GPtrArray) entries = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < acls->len; i++)
        g_ptr_array_add(entries, acl_encode(&g_array_index(acls, struct acl, i)));
    if (d->canonical)
        g_ptr_array_sort(entries, text_compare);
    GString *out = g_string_new("{\"version\":1,\"acls\":[");
    for (guint i = 0; i < entries->len; i++)
        g_string_append_printf(out, "%s%s", i > 0 ? "," : "", (char *)entries->pdata[i]);
    g_string_append(out, "]}");
    return json_take(out);
}

bool acl_has_wrong_cluster_name(const struct acl_resource *r)
{
    return r->type == ACL_RESOURCE_CLUSTER && strcmp(r->name, ACL_THE_CLUSTER.name) != 0;
}

char *acl_parent(int8_t type, int8_t pattern)
{
    return g_strdup_printf(
            "%s/%s", pattern == PATTERN_PREFIXED ? "/kafka-acl-extended/prefixed" : "/kafka-acl", resource_types[type]);
}

char *acl_path(const struct acl_resource *r)
{
    bool possible = r->type > ACL_ANY && r->type < N_RESOURCE_TYPES && *r->name && !strchr(r->name, '/') &&
                    (r->pattern == PATTERN_LITERAL || r->pattern == PATTERN_PREFIXED);
    g_autofree char *parent = possible ? acl_parent(r->type, r->pattern) : NULL;
    return parent ? path_join(parent, r->name) : NULL;
}

bool acl_resource_of(const char *path, struct acl_resource *ret)
{
    int8_t pattern = path_is_under(path, "/kafka-acl") ? PATTERN_LITERAL : PATTERN_PREFIXED;
    for (int8_t type = ACL_ANY + 1; type < N_RESOURCE_TYPES; type++) {
        g_autofree char *parent = acl_parent(type, pattern);
        *ret = (struct acl_resource){type, pattern, path_child_of(path, parent)};
        if (ret->name)
            return true;
    }
    return false;
}

struct bytes *acl_notification(const struct acl_resource *r, const char **ret_path)
{
    if (r->pattern == PATTERN_LITERAL) {
        *ret_path = "/kafka-acl-changes/acl_changes_";
        g_autofree char *text = g_strdup_printf("%s:%s", resource_types[r->type], r->name);
        return bytes_from_string(text);
    }
    *ret_path = "/kafka-acl-extended-changes/acl_changes_";
    cJSON *doc = cJSON_CreateObject();
    cJSON_AddNumberToObject(doc, "version", 1);
    cJSON_AddStringToObject(doc, "resourceType", resource_types[r->type]);
    cJSON_AddStringToObject(doc, "name", r->name);
    cJSON_AddStringToObject(doc, "patternType", "PREFIXED");
    return print(doc);
}
