/* CreateAcls, then DeleteAcls: in between, the resource never has fewer entries than before or after. */
#include <errno.h>
#include <string.h>
#include "controller/bootstrap/writer.h"
#include "controller/config/sanitizer.h"
#include "fs/tree/path.h"

/* Version 0 would take a prefixed pattern for a literal one. */
enum { WITH_PATTERN_TYPES = 1 };

static void create_acls(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&CreateAclsRequest_message, WITH_PATTERN_TYPES);
    struct CreateAclsRequest *body = r->body;
    for (guint i = 0; i < u->after->len; i++) {
        const struct acl *acl = &g_array_index(u->after, struct acl, i);
        if (!acls_contain(u->before, acl))
            *wire_add(r->memory, body->Creations) =
                    (struct CreateAclsRequest_AclCreation){u->resource->type, u->resource->name, u->resource->pattern,
                            acl->principal, acl->host, acl->operation, acl->permission};
    }
    const struct CreateAclsResponse *response = body->Creations.n > 0 ? writer_send(a, TO_CONTROLLER, r, plan) : NULL;
    if (response && writer_has_results(a, r, response->Results.n, body->Creations.n, plan))
        WIRE_FOREACH (result, response->Results)
            writer_result(a, r, result->ErrorCode, result->ErrorMessage, NULL, plan);
}

/* Each filter names every field, so it matches one entry. */
static void delete_acls(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    g_autoptr(Request) r = request_new(&DeleteAclsRequest_message, WITH_PATTERN_TYPES);
    struct DeleteAclsRequest *body = r->body;
    for (guint i = 0; i < u->before->len; i++) {
        const struct acl *acl = &g_array_index(u->before, struct acl, i);
        if (!acls_contain(u->after, acl))
            *wire_add(r->memory, body->Filters) =
                    (struct DeleteAclsRequest_DeleteAclsFilter){u->resource->type, u->resource->name,
                            u->resource->pattern, acl->principal, acl->host, acl->operation, acl->permission};
    }
    const struct DeleteAclsResponse *response = body->Filters.n > 0 ? writer_send(a, TO_CONTROLLER, r, plan) : NULL;
    if (!response || !writer_has_results(a, r, response->FilterResults.n, body->Filters.n, plan))
        return;
    WIRE_FOREACH (result, response->FilterResults) {
        writer_result(a, r, result->ErrorCode, result->ErrorMessage, NULL, plan);
        WIRE_FOREACH (match, result->MatchingAcls)
            writer_result(a, r, match->ErrorCode, match->ErrorMessage, NULL, plan);
    }
}

static bool shows_acls(struct mirror *m, const void *arg)
{
    const struct acl_update *u = arg;
    g_autoptr(Bytes) data = lookup_data(m, u->path);
    g_autoptr(GArray) now = acls_decode(data);
    const GArray *sides[] = {u->before, u->after};
    for (size_t side = 0; side < G_N_ELEMENTS(sides); side++)
        for (guint i = 0; i < sides[side]->len; i++) {
            const struct acl *acl = &g_array_index(sides[side], struct acl, i);
            if (acls_contain(now, acl) != acls_contain(u->after, acl))
                return false;
        }
    return true;
}

/* The file a%2Fb shows the resource a/b, and also one that is really called a%2Fb. */
static bool is_ambiguous(const char *name)
{
    g_autofree char *decoded = NULL;
    size_t len;
    return sanitizer_desanitize(name, &decoded, &len) && !path_valid_name(decoded);
}

void write_acls(const struct admin *a, const struct acl_update *u, struct plan *plan)
{
    if (is_ambiguous(u->resource->name))
        plan_refuse(plan, EPERM, "this resource's name is shown percent-encoded: change its ACLs with kafka-acls.sh");
    else
        create_acls(a, u, plan);
    if (plan->type != PLAN_REFUSE)
        delete_acls(a, u, plan);
    writer_finish(a, u->path, shows_acls, u, plan);
}
