/* CreateAcls, DescribeAcls and DeleteAcls (AclAuthorizer). As in Kafka they need an authorizer in the broker's file;
 * what it would decide is nobody's matter here. */
#include <errno.h>
#include <string.h>
#include "controller/admin/lookup.h"
#include "controller/server/apis.h"
#include "controller/server/operation.h"

/* The fields that the filters of DescribeAcls and DeleteAcls have in common. */
struct filter {
    int8_t type, pattern, operation, permission;
    const char *name, *principal, *host; /* NULL: any */
};

#define MAX_FILTERS 1000 /* in one request: each looks at all entries */

static const char no_authorizer[] = "No Authorizer is configured on the broker";

static bool has_authorizer(const struct call *call)
{
    const struct brokers_port *brokers = &call->server->brokers;
    g_autofree char *name =
            brokers->file_value(brokers->ctx, connection_broker(call->connection), "authorizer.class.name");
    return name && *name;
}

/* ---- filters ---- */

static bool same(const char *filter, const char *value)
{
    return !filter || strcmp(filter, value) == 0;
}

/* ResourcePatternFilter.matches */
static bool matches_resource(const struct filter *f, const struct acl_resource *r)
{
    if ((f->type != ACL_ANY && f->type != r->type) ||
            (f->pattern != ACL_ANY && f->pattern != PATTERN_MATCH && f->pattern != r->pattern))
        return false;
    if (!f->name || f->pattern != PATTERN_MATCH)
        return same(f->name, r->name);
    return r->pattern == PATTERN_PREFIXED ? g_str_has_prefix(f->name, r->name)
                                          : strcmp(f->name, r->name) == 0 || strcmp(r->name, "*") == 0;
}

static bool matches_acl(const struct filter *f, const struct acl *a)
{
    return same(f->principal, a->principal) && same(f->host, a->host) &&
           (f->operation == ACL_ANY || f->operation == a->operation) &&
           (f->permission == ACL_ANY || f->permission == a->permission);
}

/* Calls `visit` for each resource that matches, with the entries that do (struct acl, borrowed; never none). */
static void each_match(struct call *call, const struct filter *f,
        void (*visit)(struct call *call, void *arg, const struct acl_resource *r, const GPtrArray *acls), void *arg)
{
    struct mirror *mirror = call->server->config.mirror;
    for (int8_t pattern = PATTERN_LITERAL; pattern <= PATTERN_PREFIXED; pattern++)
        for (int8_t type = ACL_ANY + 1; type < N_RESOURCE_TYPES; type++) {
            g_autofree char *parent = acl_parent(type, pattern);
            g_autoptr(GPtrArray) names = mirror_children(mirror, parent);
            for (guint i = 0; names && i < names->len; i++) {
                const struct acl_resource r = {type, pattern, call_text(call, names->pdata[i])};
                g_autofree char *path = acl_path(&r);
                struct bytes *data = NULL;
                if (!matches_resource(f, &r) || mirror_get(mirror, path, &data, NULL) != ZOK)
                    continue;
                g_autoptr(GArray) all = acls_decode(data);
                g_autoptr(GPtrArray) matching = g_ptr_array_new();
                bytes_unref(data);
                for (guint k = 0; k < all->len; k++)
                    if (matches_acl(f, &g_array_index(all, struct acl, k)))
                        g_ptr_array_add(matching, &g_array_index(all, struct acl, k));
                if (matching->len > 0)
                    visit(call, arg, &r, matching);
            }
        }
}

/* ---- DescribeAcls ---- */

static void describe(struct call *call, void *arg, const struct acl_resource *r, const GPtrArray *acls)
{
    struct DescribeAclsResponse *response = call->response;
    struct DescribeAclsResponse_DescribeAclsResource *resource = wire_add(call->memory, response->Resources);
    resource->ResourceType = r->type;
    resource->ResourceName = r->name;
    resource->PatternType = r->pattern;
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *a = acls->pdata[i];
        struct DescribeAclsResponse_AclDescription *d = wire_add(call->memory, resource->Acls);
        d->Principal = call_text(call, a->principal);
        d->Host = call_text(call, a->host);
        d->Operation = a->operation;
        d->PermissionType = a->permission;
    }
}

void handle_describe_acls(struct call *call)
{
    const struct DescribeAclsRequest *q = call->request;
    struct DescribeAclsResponse *r = call->response;
    const struct filter f = {q->ResourceTypeFilter, q->PatternTypeFilter, q->Operation, q->PermissionType,
            q->ResourceNameFilter, q->PrincipalFilter, q->HostFilter};
    if (has_authorizer(call)) {
        each_match(call, &f, describe, NULL);
    } else {
        r->ErrorCode = KERR_SECURITY_DISABLED;
        r->ErrorMessage = no_authorizer;
    }
    call_answer(call);
}

/* ---- changes ---- */

/* Of the entries of one resource. */
struct acl_change {
    struct acl_resource resource;
    struct acl added;           /* borrowed; without a principal: none */
    const struct filter *taken; /* NULL: none */
    int16_t *error;
    const char **message;
};

static void plan(const struct admin *admin, void *about, struct plan *ret)
{
    const struct acl_change *c = about;
    g_autofree char *path = acl_path(&c->resource);
    g_autoptr(Bytes) stored = c->taken ? lookup_data(admin->mirror, path) : NULL;
    g_autoptr(GArray) add = acls_decode(NULL), remove = acls_decode(stored);
    for (guint i = remove->len; i-- > 0;)
        if (!matches_acl(c->taken, &g_array_index(remove, struct acl, i)))
            g_array_remove_index(remove, i);
    if (c->added.principal)
        acls_add(add, &c->added);
    admin_alter_acls(admin, &(struct alter_acls){c->resource, .add = add, .remove = remove}, ret);
}

static void changed(struct call *call, void *about, int err, const char *why)
{
    const struct acl_change *c = about;
    if (err != 0) {
        *c->error = KERR_UNKNOWN_SERVER_ERROR;
        *c->message = call_text(call, why ? why : strerror(err));
    }
    call_part_done(call);
}

/* ---- CreateAcls ---- */

void handle_create_acls(struct call *call)
{
    const struct CreateAclsRequest *q = call->request;
    struct CreateAclsResponse *r = call->response;
    bool may = has_authorizer(call);
    for (int32_t i = 0; i < q->Creations.n; i++)
        wire_add(call->memory, r->Results);
    call->pending = (unsigned)r->Results.n + 1;
    for (int32_t i = 0; i < r->Results.n; i++) {
        const struct CreateAclsRequest_AclCreation *asked = &q->Creations.items[i];
        struct CreateAclsResponse_AclCreationResult *result = &r->Results.items[i];
        struct acl_change *c = arena_alloc(call->memory, sizeof *c);
        *c = (struct acl_change){.resource = {asked->ResourceType, asked->ResourcePatternType, asked->ResourceName},
                .added = {(char *)asked->Principal, (char *)asked->Host, asked->Operation, asked->PermissionType},
                .error = &result->ErrorCode,
                .message = &result->ErrorMessage};
        g_autofree char *path = acl_path(&c->resource);
        bool possible = path && acl_is_operation(acl_operation_name(asked->Operation)) &&
                        (asked->PermissionType == 2 || asked->PermissionType == 3) && strchr(asked->Principal, ':');
        if (may && possible) {
            operation_run(call, c, plan, /* validate_only= */ false, changed);
            continue;
        }
        result->ErrorCode = may ? KERR_INVALID_REQUEST : KERR_SECURITY_DISABLED;
        result->ErrorMessage = may ? "Invalid ACL creation" : no_authorizer;
        call_part_done(call);
    }
    call_part_done(call);
}

/* ---- DeleteAcls ---- */

typedef struct DeleteAclsResponse_DeleteAclsFilterResult filter_result;

struct deletion {
    const struct filter *filter;
    filter_result *result;
};

static void delete(struct call *call, void *arg, const struct acl_resource *r, const GPtrArray *acls)
{
    const struct deletion *d = arg;
    struct acl_change *c = arena_alloc(call->memory, sizeof *c);
    *c = (struct acl_change){
            .resource = *r, .taken = d->filter, .error = &d->result->ErrorCode, .message = &d->result->ErrorMessage};
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *a = acls->pdata[i];
        struct DeleteAclsResponse_DeleteAclsMatchingAcl *m = wire_add(call->memory, d->result->MatchingAcls);
        *m = (struct DeleteAclsResponse_DeleteAclsMatchingAcl){.ResourceType = r->type,
                .ResourceName = r->name,
                .PatternType = r->pattern,
                .Principal = call_text(call, a->principal),
                .Host = call_text(call, a->host),
                .Operation = a->operation,
                .PermissionType = a->permission};
    }
    call->pending++;
    operation_run(call, c, plan, /* validate_only= */ false, changed);
}

void handle_delete_acls(struct call *call)
{
    const struct DeleteAclsRequest *q = call->request;
    struct DeleteAclsResponse *r = call->response;
    bool may = has_authorizer(call);
    if (q->Filters.n > MAX_FILTERS) {
        call_drop(call);
        return;
    }
    for (int32_t i = 0; i < q->Filters.n; i++)
        wire_add(call->memory, r->FilterResults);
    call->pending = 1;
    for (int32_t i = 0; i < r->FilterResults.n; i++) {
        const struct DeleteAclsRequest_DeleteAclsFilter *asked = &q->Filters.items[i];
        filter_result *result = &r->FilterResults.items[i];
        struct filter *f = arena_alloc(call->memory, sizeof *f);
        *f = (struct filter){asked->ResourceTypeFilter, asked->PatternTypeFilter, asked->Operation,
                asked->PermissionType, asked->ResourceNameFilter, asked->PrincipalFilter, asked->HostFilter};
        result->ErrorCode = may ? KERR_NONE : KERR_SECURITY_DISABLED;
        result->ErrorMessage = may ? NULL : no_authorizer;
        if (may)
            each_match(call, f, delete, &(struct deletion){f, result});
    }
    call_part_done(call);
}
