/* CreateAcls, DescribeAcls and DeleteAcls (AclAuthorizer). As in Kafka they need an authorizer in the broker's file. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/lookup.h"
#include "controller/config/node_name.h"
#include "controller/server/apis.h"
#include "controller/server/gate.h"
#include "controller/server/operation.h"
#include "fs/tree/path.h"

/* The fields that the filters of DescribeAcls and DeleteAcls have in common. */
struct filter {
    int8_t type, pattern, operation, permission;
    const char *name, *principal, *host; /* NULL: any */
};

#define MAX_FILTERS 1000 /* in one request: each looks at all entries */

static const char no_authorizer[] = "No Authorizer is configured on the broker";

/* Kafka cannot parse a request with the code 0, UNKNOWN. True: the call has ended. */
static bool drop_unknown(struct call *call, int8_t type, int8_t pattern, int8_t operation, int8_t permission)
{
    bool unknown = !type || !pattern || !operation || !permission;
    if (unknown)
        unsupported_drop(call, EPROTO, "a resource type, pattern type, operation or permission type is UNKNOWN");
    return unknown;
}

/* Requests, and the resources in this file, have real names. Returns the resource with the name of its node. */
static struct acl_resource in_tree(const struct call *call, struct acl_resource r)
{
    g_autofree char *node = call->server->admin.dialect.escaped_names && *r.name ? resource_node_name(r.name) : NULL;
    r.name = node ? call_text(call, node) : r.name;
    return r;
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
                g_autofree char *name = resource_real_name(&call->server->admin.dialect, names->pdata[i]);
                const struct acl_resource r = {type, pattern, call_text(call, name)};
                g_autofree char *path = path_join(parent, names->pdata[i]);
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
    if (drop_unknown(call, f.type, f.pattern, f.operation, f.permission))
        return;
    call->error = gate_cluster(call, OPERATION_DESCRIBE); /* Kafka drops a request before it would deny it. */
    if (call->access.has_authorizer && call->error == KERR_NONE) {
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
    struct acl_resource resource; /* from in_tree() */
    struct acl added;             /* borrowed; without a principal: none */
    const struct filter *taken;   /* NULL: none */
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
        *c->error = err == EINVAL ? KERR_INVALID_REQUEST : KERR_UNKNOWN_SERVER_ERROR;
        *c->message = call_text(call, why ? why : strerror(err));
    }
    call_part_done(call);
}

/* ---- CreateAcls ---- */

typedef struct CreateAclsRequest_AclCreation creation;

/* Such a creation fails all of the request. */
static bool is_filter(const creation *c)
{
    return c->ResourceType == ACL_ANY || c->ResourcePatternType == ACL_ANY || c->ResourcePatternType == PATTERN_MATCH ||
           c->Operation == ACL_ANY || c->PermissionType == ACL_ANY;
}

static struct acl_resource resource_of(const struct call *call, const creation *c)
{
    return in_tree(call, (struct acl_resource){c->ResourceType, c->ResourcePatternType, c->ResourceName});
}

/* Of the resource's node; NULL: the creation is invalid. */
static const char *path_of(const struct call *call, const creation *c)
{
    const struct acl_resource r = resource_of(call, c);
    g_autofree char *path = acl_path(&r);
    bool valid = acl_is_operation(&call->server->admin.dialect, acl_operation_name(c->Operation)) &&
                 (c->PermissionType == ACL_DENY || c->PermissionType == ACL_ALLOW);
    return valid ? call_text(call, path) : NULL;
}

void handle_create_acls(struct call *call)
{
    const struct CreateAclsRequest *q = call->request;
    struct CreateAclsResponse *r = call->response;
    bool may = call->access.has_authorizer, has_filter = false;
    WIRE_FOREACH (c, q->Creations) {
        if (drop_unknown(call, c->ResourceType, c->ResourcePatternType, c->Operation, c->PermissionType))
            return;
        wire_add(call->memory, r->Results);
        has_filter |= is_filter(c);
        if (!strchr(c->Principal, ':') && path_of(call, c)) /* fails all creations for that resource */
            call_count(call, path_of(call, c));
    }
    call->pending = (unsigned)r->Results.n + 1;
    for (int32_t i = 0; i < r->Results.n; i++) {
        const creation *asked = &q->Creations.items[i];
        struct CreateAclsResponse_AclCreationResult *result = &r->Results.items[i];
        struct acl_change *c = arena_alloc(call->memory, sizeof *c);
        *c = (struct acl_change){.resource = resource_of(call, asked),
                .added = {(char *)asked->Principal, (char *)asked->Host, asked->Operation, asked->PermissionType},
                .error = &result->ErrorCode,
                .message = &result->ErrorMessage};
        result->ErrorCode = (int16_t)gate(call, 0, asked->ResourceType, asked->ResourceName);
        if (result->ErrorCode != KERR_NONE) {
            call_part_done(call);
            continue;
        }
        const char *path = path_of(call, asked);
        const char *why = !may         ? no_authorizer
                          : has_filter ? "An ACL of this request has ANY or MATCH, which only filters may have"
                          : !path      ? "Invalid ACL creation"
                          : acl_has_wrong_cluster_name(&c->resource)
                                  ? "The only valid name for the CLUSTER resource is kafka-cluster"
                          : call_counted(call, path)
                                  ? "A principal of this resource is not in the format principalType:principalName"
                                  : NULL;
        if (!why) {
            operation_run(call, c, plan, /* validate_only= */ false, changed);
            continue;
        }
        result->ErrorCode = may ? KERR_INVALID_REQUEST : KERR_SECURITY_DISABLED;
        result->ErrorMessage = why;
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
    *c = (struct acl_change){.resource = in_tree(call, *r),
            .taken = d->filter,
            .error = &d->result->ErrorCode,
            .message = &d->result->ErrorMessage};
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *a = acls->pdata[i];
        const char *key = call_format(call, "%d %d %d %d %zu %zu %s%s%s", r->type, r->pattern, a->operation,
                a->permission, strlen(r->name), strlen(a->principal), r->name, a->principal, a->host);
        if (!call_first_time(call, key)) /* an earlier filter has it */
            continue;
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
    bool may = call->access.has_authorizer;
    if (q->Filters.n > MAX_FILTERS) {
        unsupported_drop(call, E2BIG, "it may have at most %d filters", MAX_FILTERS);
        return;
    }
    WIRE_FOREACH (f, q->Filters)
        if (drop_unknown(call, f->ResourceTypeFilter, f->PatternTypeFilter, f->Operation, f->PermissionType))
            return;
    for (int32_t i = 0; i < q->Filters.n; i++)
        wire_add(call->memory, r->FilterResults);
    call->pending = 1;
    for (int32_t i = 0; i < r->FilterResults.n; i++) {
        const struct DeleteAclsRequest_DeleteAclsFilter *asked = &q->Filters.items[i];
        filter_result *result = &r->FilterResults.items[i];
        struct filter *f = arena_alloc(call->memory, sizeof *f);
        *f = (struct filter){asked->ResourceTypeFilter, asked->PatternTypeFilter, asked->Operation,
                asked->PermissionType, asked->ResourceNameFilter, asked->PrincipalFilter, asked->HostFilter};
        result->ErrorCode = (int16_t)(may ? gate(call, 0, f->type, f->name) : KERR_SECURITY_DISABLED);
        result->ErrorMessage = may ? NULL : no_authorizer;
        if (result->ErrorCode == KERR_NONE)
            each_match(call, f, delete, &(struct deletion){f, result});
    }
    call_part_done(call);
}
