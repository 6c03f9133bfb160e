/* ACLs (AclEntry.fromBytes, AclAuthorizer.loadAllAcls) and delegation tokens (DelegationTokenManagerZk.fromBytes). */
#include "controller/diagnosis/check/rule.h"

#include <inttypes.h>
#include <string.h>
#include "controller/config/sanitizer.h"
#include "controller/kafka/acl.h"
#include "fs/tree/path.h"

static bool is_text(const cJSON *item)
{
    return cJSON_IsString(item);
}

static bool is_list(const cJSON *item)
{
    return cJSON_IsArray(item);
}

/* ---- ACLs ---- */

struct resource {
    struct document doc;
    bool has_children; /* its name had a slash, or that of another has */
};

static const char *const acl_texts[] = {"principal", "permissionType", "host", "operation", NULL};

static const cJSON *entries(const struct look *l)
{
    return document_get(&((const struct resource *)l->thing)->doc, "acls");
}

static bool has_entries(const struct look *l)
{
    const cJSON *list = entries(l);
    return list && list->child;
}

static bool version_is_other(struct look *l)
{
    const struct resource *r = l->thing;
    int64_t version;
    return r->doc.root && !json_integer(document_get(&r->doc, "version"), 1, 1, &version);
}

static bool lacks_list(struct look *l)
{
    const struct resource *r = l->thing;
    return r->doc.shape == SHAPE_NO_OBJECT || (r->doc.root && !is_list(entries(l)));
}

static bool lacks_field(struct look *l)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries(l))
    {
        const struct document d = {.root = (cJSON *)entry};
        const char *key = cJSON_IsObject(entry) ? document_fault(&d, acl_texts, is_text) : acl_texts[0];
        if (key)
            return fact(l, "key", "%s", key);
    }
    return false;
}

/* The first entry whose member `key` is bad, with its text as the fact `value`. */
static bool some_text(struct look *l, const char *key, bool (*bad)(const struct dialect *d, const char *text))
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries(l))
    {
        const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(entry, key));
        if (bad(&l->check->at_start, text))
            return fact(l, "value", "%s", text);
    }
    return false;
}

static bool is_no_principal(const struct dialect *d, const char *text)
{
    return !acl_is_principal(text);
}

static bool is_any(const struct dialect *d, const char *text)
{
    return g_ascii_strcasecmp(text, "Any") == 0;
}

static bool is_no_operation(const struct dialect *d, const char *text)
{
    return !acl_is_operation(d, text);
}

static bool is_no_permission(const struct dialect *d, const char *text)
{
    return !acl_is_permission(text);
}

static bool principal_has_no_type(struct look *l)
{
    return some_text(l, "principal", is_no_principal);
}

static bool means_any(struct look *l)
{
    return some_text(l, "operation", is_any) || some_text(l, "permissionType", is_any);
}

static bool operation_is_unknown(struct look *l)
{
    return some_text(l, "operation", is_no_operation);
}

static bool permission_is_unknown(struct look *l)
{
    return some_text(l, "permissionType", is_no_permission);
}

static bool is_part_of_name(struct look *l)
{
    return ((const struct resource *)l->thing)->has_children && !has_entries(l);
}

static bool hides_others(struct look *l)
{
    return ((const struct resource *)l->thing)->has_children;
}

#define ENDS "; brokers with an authorizer fail at their next start, and " MIGRATION_CRASHES
/* What an ACL means is for those to say who answer for access. */
#define DECIDE(step) .cures = {"# " step ". A corrected ACL takes effect: vi {file}\n"}

static const struct rule forms[] = {
        {"acl-json-list", CHECK_ERROR, COST_HEADLESS, lacks_list, "the node has no list of ACLs" ENDS,
                DECIDE("write the ACLs that this resource should have")},
        {"acl-version", CHECK_ERROR, COST_HEADLESS, version_is_other, "the version of the ACL node is not 1" ENDS,
                DECIDE("set the version to 1, unless a later Kafka release wrote this node")},
        {"acl-field-missing", CHECK_ERROR, COST_HEADLESS, lacks_field, "an ACL has no {key}" ENDS,
                DECIDE("add the intended {key}")},
        {"acl-principal-no-type", CHECK_ERROR, COST_HEADLESS, principal_has_no_type,
                "principal \"{value}\" has no type" ENDS, DECIDE("add the type of the principal, as in User:{value}")},
        {"acl-any", CHECK_ERROR, COST_HEADLESS, means_any, "\"{value}\" is valid only in a filter, not in an ACL" ENDS,
                DECIDE("replace it with the intended value, such as the operation All")},
        {"acl-operation-unknown", CHECK_NOTE, COST_SETTINGS, operation_is_unknown,
                "unknown operation \"{value}\"; this ACL has no effect", DECIDE("set the intended operation")},
        {"acl-permission-unknown", CHECK_NOTE, COST_SETTINGS, permission_is_unknown,
                "unknown permission \"{value}\"; this ACL has no effect",
                DECIDE("set the permission to Allow or Deny")},
};

static const struct rule names[] = {
        {"acl-name-slash", CHECK_KRAFT, COST_HEADLESS, is_part_of_name,
                "ACLs for resource names with a slash are stored below this node; they have no effect, and a migration "
                "hangs",
                .cures = {"# save them, and create them again as prefixed ACLs after the migration: grep -r . "
                          "{node}\n" NEEDS_RAW "# rm -r {node}\n"}},
        {"acl-name-slash-parent", CHECK_NOTE, COST_SETTINGS, hides_others,
                "ACLs for resource names with a slash are stored below this node; they have no effect, and a migration "
                "drops them",
                .cures = {"# save them, and create them again after the migration: grep -r . {node}\n"}},
};

static void check_resource(struct check *c, const char *parent, const char *name)
{
    g_autofree char *path = path_join(parent, name);
    struct bytes *data = NULL;
    struct zstat stat;
    if (!check_get(c, path, &data, &stat))
        return;
    g_autoptr(GPtrArray) below = check_children(c, path);
    struct resource r = {.has_children = below->len > 0};
    struct look l;
    document_read(&r.doc, data);
    look_init(&l, c, path, &r);
    LOOK_AT(&l, forms);
    LOOK_AT(&l, names);
    look_clear(&l);
    c->acls +=
            has_entries(&(struct look){.thing = &r}) ? (unsigned)cJSON_GetArraySize(document_get(&r.doc, "acls")) : 0;
    document_clear(&r.doc);
    bytes_unref(data);
}

static void check_acls(struct check *c, const char *store)
{
    static const char *const types[] = {"Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
    for (size_t t = 0; t < G_N_ELEMENTS(types); t++) {
        g_autofree char *parent = path_join(store, types[t]);
        g_autoptr(GPtrArray) all = check_children(c, parent);
        for (guint i = 0; i < all->len; i++)
            check_resource(c, parent, all->pdata[i]);
    }
}

/* ---- delegation tokens ---- */

#define TOKENS "/delegation_token/tokens"

static const struct document *token_of(const struct look *l)
{
    return l->thing;
}

static int64_t token_version(const struct look *l)
{
    int64_t version;
    return json_integer(document_get(token_of(l), "version"), INT32_MIN, INT32_MAX, &version) ? version : 0;
}

static bool token_version_is_other(struct look *l)
{
    return token_of(l)->root && (token_version(l) < 1 || token_version(l) > 3);
}

static bool is_encoded_principal(const cJSON *item)
{
    const char *text = cJSON_GetStringValue(item);
    return text && sanitizer_is_principal(text);
}

static bool token_has_bad_principal(struct look *l)
{
    static const char *const keys[] = {"owner", "tokenRequester", NULL}, *const old_keys[] = {"owner", NULL};
    const cJSON *renewer;
    if (!token_of(l)->root)
        return false;
    const char *key = document_fault(token_of(l), token_version(l) >= 3 ? keys : old_keys, is_encoded_principal);
    cJSON_ArrayForEach(renewer, document_get(token_of(l), "renewers"))
    {
        if (!is_encoded_principal(renewer))
            key = "renewers";
    }
    return key && fact(l, "key", "%s", key);
}

static bool is_time(const cJSON *item)
{
    int64_t value;
    return json_integer(item, INT64_MIN, INT64_MAX, &value);
}

static bool token_is_unreadable(struct look *l)
{
    static const char *const times[] = {"issueTimestamp", "maxTimestamp", "expiryTimestamp", NULL};
    return token_of(l)->shape == SHAPE_NO_OBJECT ||
           (token_of(l)->root &&
                   (document_fault(token_of(l), times, is_time) || !is_text(document_get(token_of(l), "tokenId")) ||
                           !is_list(document_get(token_of(l), "renewers"))));
}

static bool token_has_other_id(struct look *l)
{
    const char *id = cJSON_GetStringValue(document_get(token_of(l), "tokenId"));
    return id && strcmp(id, path_name(l->path)) != 0;
}

#define REMOVE_TOKEN                                                                                                   \
    .cures = {"# give the users of this token a new one with kafka-delegation-tokens.sh, then: {rm} {node}\n"}
#define DIES "; " MIGRATION_CRASHES

static const struct rule tokens[] = {
        {"token-version", CHECK_KRAFT, COST_HEADLESS, token_version_is_other,
                "the delegation token has an unknown version" DIES, REMOVE_TOKEN},
        {"token-owner", CHECK_KRAFT, COST_HEADLESS, token_has_bad_principal,
                "{key} of the delegation token does not have the form TYPE:NAME" DIES, REMOVE_TOKEN},
        {"token-unreadable", CHECK_KRAFT, COST_HEADLESS, token_is_unreadable,
                "Kafka cannot parse the delegation token" DIES, REMOVE_TOKEN},
        {"token-id-differs", CHECK_NOTE, COST_SETTINGS, token_has_other_id,
                "the tokenId in the data differs from the name of the node; a migration copies the token under that "
                "tokenId",
                .cures = {NULL}},
};

static bool always(struct look *l)
{
    return true;
}

static const struct rule secrets[] = {
        {"token-no-secret", CHECK_NOTE, COST_SETTINGS, always,
                "the cluster has delegation tokens; KRaft controllers and brokers need the same "
                "delegation.token.secret.key, or every metadata update logs an error",
                .cures = {NULL}},
};

static void check_tokens(struct check *c)
{
    g_autoptr(GPtrArray) all = check_children(c, TOKENS);
    struct look l;
    for (guint i = 0; i < all->len; i++) {
        g_autofree char *path = path_join(TOKENS, all->pdata[i]);
        struct bytes *data = NULL;
        struct document d;
        check_get(c, path, &data, NULL);
        document_read(&d, data);
        look_init(&l, c, path, &d);
        LOOK_AT(&l, tokens);
        look_clear(&l);
        document_clear(&d);
        bytes_unref(data);
    }
    look_init(&l, c, TOKENS, NULL);
    if (all->len > 0)
        LOOK_AT(&l, secrets);
    look_clear(&l);
}

void check_access(struct check *c)
{
    check_acls(c, "/kafka-acl");
    check_acls(c, "/kafka-acl-extended/prefixed");
    check_tokens(c);
}
