#include "controller/admin/acls/acl_batch.h"

#include "controller/admin/record.h"
#include "controller/admin/writer.h"
#include "controller/config/node_name.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

static bool is_addition(const struct acl_step *s)
{
    return s->after->len > s->before->len;
}

static void add_to_request(const struct admin *a, Request *r, const struct acl_step *s)
{
    g_autofree char *real = resource_real_name(&a->dialect, s->resource.name);
    const char *name = request_text(r, real);
    for (guint i = 0; i < s->entries->len; i++) {
        const struct acl *e = &g_array_index(s->entries, struct acl, i);
        if (is_addition(s))
            *wire_add(r->memory, ((struct CreateAclsRequest *)r->body)->Creations) =
                    (struct CreateAclsRequest_AclCreation){s->resource.type, name, s->resource.pattern, e->principal,
                            e->host, e->operation, e->permission};
        else
            *wire_add(r->memory, ((struct DeleteAclsRequest *)r->body)->Filters) =
                    (struct DeleteAclsRequest_DeleteAclsFilter){s->resource.type, name, s->resource.pattern,
                            e->principal, e->host, e->operation, e->permission};
    }
}

/* Returns the result for the request's entry at `index`. The response has its results in the same order. */
static struct result result_of(const Request *r, int32_t index)
{
    const struct result missing = {.code = KERR_UNKNOWN_SERVER_ERROR, .message = "the response lacks results"};
    if (r->question.request == &CreateAclsRequest_message) {
        const struct CreateAclsResponse *created = r->response;
        if (index >= created->Results.n)
            return missing;
        return (struct result){
                .code = created->Results.items[index].ErrorCode, .message = created->Results.items[index].ErrorMessage};
    }
    const struct DeleteAclsResponse *deleted = r->response;
    if (index >= deleted->FilterResults.n)
        return missing;
    const struct DeleteAclsResponse_DeleteAclsFilterResult *filter = &deleted->FilterResults.items[index];
    WIRE_FOREACH (match, filter->MatchingAcls)
        if (match->ErrorCode != KERR_NONE)
            return (struct result){.code = match->ErrorCode, .message = match->ErrorMessage};
    return (struct result){.code = filter->ErrorCode, .message = filter->ErrorMessage};
}

/* Reads the step's results, which begin at index `first`, and logs what the step has or may have changed. */
static void record_step(
        const struct admin *a, Request *r, int32_t first, struct acl_step *s, uid_t user, char **failure)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {.type = PLAN_TXN, .carried_out = true};
    g_autofree char *path = acl_path(&s->resource);
    guint refused = 0;
    for (guint i = 0; i < s->entries->len; i++) {
        const struct acl *entry = &g_array_index(s->entries, struct acl, i);
        struct result result = {.code = KERR_REQUEST_TIMED_OUT};
        if (r->response)
            result = result_of(r, first + (int32_t)i);
        if (result.code == KERR_NONE) {
            s->applied++;
            continue;
        }
        plan.type = PLAN_REFUSE;
        if (!*failure) {
            request_check(r, result.code, result.message);
            *failure = g_strdup_printf("%s: %s", path + 1, r->why ? r->why : kafka_error_name(result.code));
        }
        if (error_meaning(result.code).effect == EFFECT_UNKNOWN) {
            s->in_doubt = true;
            continue;
        }
        refused++;
        if (!acls_remove(s->after, entry)) /* The undo must not include a refused change. */
            acls_add(s->after, entry);
    }
    if (refused == s->entries->len)
        return;
    struct record *record = record_begin(a, &plan);
    record->applied = s->applied > 0;
    record->in_doubt = s->in_doubt;
    acl_add_undo(a, s, &plan);
    record_close(&(struct request){.type = REQ_SET, .path = path, .user = user}, &plan);
}

char *acl_batch_send(const struct admin *a, const GPtrArray *steps, uid_t user)
{
    const struct route route = query_route(a->write->query, TO_CONTROLLER);
    g_autoptr(Request) r = request_new(
            is_addition(steps->pdata[0]) ? &CreateAclsRequest_message : &DeleteAclsRequest_message, WITH_PATTERN_TYPES);
    for (guint i = 0; i < steps->len; i++)
        add_to_request(a, r, steps->pdata[i]);
    r->question.writes = true;
    char *failure = request_call(r, &route) ? NULL : g_strdup(r->why);
    int32_t first = 0;
    for (guint i = 0; (r->response || r->question.sent) && i < steps->len; i++) {
        struct acl_step *s = steps->pdata[i];
        record_step(a, r, first, s, user, &failure);
        first += (int32_t)s->entries->len;
    }
    return failure;
}

static char *acl_key(const struct acl_resource *r, const struct acl *e)
{
    return g_strdup_printf("%d %d %d %d\n%s\n%s\n%s", r->type, r->pattern, e->operation, e->permission, r->name,
            e->host, e->principal);
}

static bool shows_steps(const struct admin *a, const struct DescribeAclsResponse *response, const GPtrArray *steps)
{
    g_autoptr(GHashTable) listed = text_set_new();
    WIRE_FOREACH (r, response->Resources)
        WIRE_FOREACH (e, r->Acls) {
            const struct acl entry = {(char *)e->Principal, (char *)e->Host, e->Operation, e->PermissionType};
            g_hash_table_add(
                    listed, acl_key(&(struct acl_resource){r->ResourceType, r->PatternType, r->ResourceName}, &entry));
        }
    for (guint i = 0; i < steps->len; i++) {
        const struct acl_step *s = steps->pdata[i];
        g_autofree char *name = resource_real_name(&a->dialect, s->resource.name);
        const struct acl_resource resource = {s->resource.type, s->resource.pattern, name};
        for (guint k = 0; k < s->entries->len; k++) {
            g_autofree char *key = acl_key(&resource, &g_array_index(s->entries, struct acl, k));
            if (g_hash_table_contains(listed, key) != is_addition(s))
                return false;
        }
    }
    return true;
}

/* Polls until the broker lists the changes, because Kafka does not report when a broker has applied them. */
static char *await_broker(const struct admin *a, int32_t broker, const GPtrArray *steps)
{
    enum { SHOW_MS = 10000, MAX_PAUSE_US = 500000 };
    int64_t end_ms = monotonic_ms() + SHOW_MS;
    for (gulong pause_us = 1000;; pause_us = MIN(pause_us * 2, MAX_PAUSE_US)) {
        g_autoptr(Request) r = request_new(&DescribeAclsRequest_message, WITH_PATTERN_TYPES);
        *(struct DescribeAclsRequest *)r->body = (struct DescribeAclsRequest){.ResourceTypeFilter = ACL_ANY,
                .PatternTypeFilter = ACL_ANY,
                .Operation = ACL_ANY,
                .PermissionType = ACL_ANY};
        query_send_now(a->write->query, broker, r, CLIENT_LARGE_RESPONSE);
        const struct DescribeAclsResponse *response = request_wait(r);
        if (response && request_check(r, response->ErrorCode, NULL) == 0 && shows_steps(a, response, steps))
            return NULL;
        if (r->err == EACCES || monotonic_ms() >= end_ms)
            return g_strdup_printf("the cluster has accepted ACLs that broker %d does not show, so later steps could "
                                   "grant too much: %s",
                    broker, r->why ? r->why : "the broker is behind, or another client has changed them again");
        g_usleep(pause_us);
    }
}

/* In ZooKeeper mode, every broker is asked, because literal and prefixed ACLs reach a broker on two paths, so one can
 * overtake the other. KRaft's single log keeps the order. One broker is still asked in KRaft mode, because a managed
 * Kafka service can accept an entry and ignore it. */
char *acl_batch_await(const struct admin *a, const GPtrArray *steps)
{
    if (admin_is_kraft(a))
        return await_broker(a, query_route(a->write->query, TO_CONTROLLER).forwarder, steps);
    g_autoptr(GArray) brokers = lookup_brokers(a->mirror);
    char *why = NULL;
    for (guint i = 0; !why && i < brokers->len; i++)
        why = await_broker(a, g_array_index(brokers, int32_t, i), steps);
    return why;
}
