#include "controller/admin/acls/acl_batch.h"

#include "controller/admin/acls/acl_numbers.h"
#include "controller/admin/record.h"
#include "controller/admin/writer.h"
#include "controller/config/node_name.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"

/* This is the lowest version of the ACL requests to use. Version 0 would take a prefixed pattern for a literal one. */
enum { WITH_PATTERN_TYPES = 1 };

enum entry_outcome { ENTRY_APPLIED, ENTRY_UNKNOWN, ENTRY_REFUSED, ENTRY_TAKEN_BACK };

/* One entry of a request, and what has become of it. */
struct item {
    struct acl_step *step;
    const struct acl *entry;
    enum entry_outcome outcome;
    struct result result;
    bool has_no_match; /* The entry's DeleteAcls filter has matched nothing, which is no error for Kafka. */
};

static struct item *item_new(struct acl_step *step, const struct acl *entry)
{
    return g_memdup2(&(struct item){.step = step, .entry = entry, .outcome = ENTRY_APPLIED}, sizeof(struct item));
}

/* A DeleteAcls filter sets every field, so that it matches only this entry. */
static void add_to_request(const struct admin *a, Request *r, const struct acl_resource *resource, const struct acl *e)
{
    g_autofree char *real = resource_real_name(&a->dialect, resource->name);
    const char *name = request_text(r, real);
    if (r->question.request == &CreateAclsRequest_message)
        *wire_add(r->memory, ((struct CreateAclsRequest *)r->body)->Creations) = (struct CreateAclsRequest_AclCreation){
                resource->type, name, resource->pattern, e->principal, e->host, e->operation, e->permission};
    else
        *wire_add(r->memory, ((struct DeleteAclsRequest *)r->body)->Filters) =
                (struct DeleteAclsRequest_DeleteAclsFilter){
                        resource->type, name, resource->pattern, e->principal, e->host, e->operation, e->permission};
}

/* Returns the result for the request's entry at `index`. The response has its results in the same order, and
 * writer_call() has checked that CreateAcls has one for each entry. */
static struct result result_of(const Request *r, int32_t index, bool *has_no_match)
{
    if (r->question.request == &CreateAclsRequest_message) {
        const struct CreateAclsResponse *created = r->response;
        return (struct result){
                .code = created->Results.items[index].ErrorCode, .message = created->Results.items[index].ErrorMessage};
    }
    const struct DeleteAclsResponse *deleted = r->response;
    if (index >= deleted->FilterResults.n)
        return (struct result){.code = KERR_UNKNOWN_SERVER_ERROR, .message = "the response lacks results"};
    const struct DeleteAclsResponse_DeleteAclsFilterResult *filter = &deleted->FilterResults.items[index];
    WIRE_FOREACH (match, filter->MatchingAcls)
        if (match->ErrorCode != KERR_NONE)
            return (struct result){.code = match->ErrorCode, .message = match->ErrorMessage};
    *has_no_match = filter->ErrorCode == KERR_NONE && filter->MatchingAcls.n <= 0;
    return (struct result){.code = filter->ErrorCode, .message = filter->ErrorMessage};
}

/* Sends the items in one request, and sets their outcomes. It refuses the plan only if the whole request fails. Returns
 * the request, which owns the messages of the results. */
static Request *send_items(const struct admin *a, bool removes, const GPtrArray *items, struct plan *plan)
{
    Request *r = request_new(removes ? &DeleteAclsRequest_message : &CreateAclsRequest_message, WITH_PATTERN_TYPES);
    for (guint i = 0; i < items->len; i++) {
        const struct item *item = items->pdata[i];
        add_to_request(a, r, &item->step->resource, item->entry);
    }
    g_autoptr(GArray) results = writer_call(a, TO_CONTROLLER, r, items->len, NULL, plan);
    for (guint i = 0; i < items->len; i++) {
        struct item *item = items->pdata[i];
        if (results->len == 0) {
            item->outcome = plan->record->in_doubt ? ENTRY_UNKNOWN : ENTRY_REFUSED;
            continue;
        }
        item->result = result_of(r, (int32_t)i, &item->has_no_match);
        const struct error_meaning meaning = error_meaning(item->result.code);
        if (meaning.err != 0)
            item->outcome = meaning.effect == EFFECT_UNKNOWN ? ENTRY_UNKNOWN : ENTRY_REFUSED;
    }
    return r;
}

/* ---- a Deny that has failed beside Allow entries ---- */

/* Returns a Deny that is or may be missing, if the request also had an Allow, and may have stored another entry. It
 * prefers a refused Deny to one whose outcome is unknown. */
static struct item *find_failed_deny(const GPtrArray *items)
{
    struct item *deny = NULL;
    bool has_allow = false;
    for (guint i = 0; i < items->len; i++) {
        struct item *item = items->pdata[i];
        if (item->entry->permission == ACL_ALLOW)
            has_allow = true;
        else if (item->outcome == ENTRY_REFUSED || (item->outcome == ENTRY_UNKNOWN && !deny))
            deny = item;
    }
    for (guint i = 0; has_allow && i < items->len; i++)
        if (items->pdata[i] != deny && ((const struct item *)items->pdata[i])->outcome != ENTRY_REFUSED)
            return deny;
    return NULL;
}

/* Removes the entries of these items in one request, and updates their outcomes. Returns whether all are gone. */
static bool remove_items(const struct admin *a, const GPtrArray *added, struct plan *plan)
{
    g_autoptr(GPtrArray) removals = g_ptr_array_new_with_free_func(g_free);
    bool are_gone = true;
    for (guint i = 0; i < added->len; i++) {
        const struct item *item = added->pdata[i];
        g_ptr_array_add(removals, item_new(item->step, item->entry));
    }
    g_autoptr(Request) r = removals->len > 0 ? send_items(a, /* removes= */ true, removals, plan) : NULL;
    for (guint i = 0; i < removals->len; i++) {
        const struct item *removal = removals->pdata[i];
        /* Only a match proves that an entry is gone. Without one, the cluster may store the entry later. */
        bool is_gone = removal->outcome == ENTRY_APPLIED && !removal->has_no_match;
        if (removal->outcome != ENTRY_REFUSED)
            ((struct item *)added->pdata[i])->outcome = is_gone ? ENTRY_TAKEN_BACK : ENTRY_UNKNOWN;
        if (plan->type != PLAN_REFUSE)
            writer_result(a, r, &removal->result, NULL, plan);
        are_gone &= is_gone;
    }
    return are_gone;
}

/* Removes the entries that the request has or may have newly stored, and appends to `reason` why some stay. The Deny
 * entries go only after the Allow entries are gone, because an Allow without its Deny grants too much. An Allow that
 * lets a user change ACLs leads the second request instead, because that request may need it. */
static void take_back(const struct admin *a, const GPtrArray *items, GString *reason)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {.type = PLAN_TXN};
    g_autoptr(GPtrArray) first = g_ptr_array_new(), second = g_ptr_array_new();
    bool has_numbers = a->readers->service.numbers_principals, keeps_some = false;
    for (guint i = 0; i < items->len; i++) {
        struct item *item = items->pdata[i];
        const GArray *old = item->step->before;
        if (item->outcome == ENTRY_REFUSED)
            continue;
        if (acls_contain(old, item->entry) || (has_numbers && acls_count_numbered(old, item->entry) > 0)) {
            keeps_some = true;
            continue;
        }
        bool covers_acls = item->step->resource.type == ACL_RESOURCE_CLUSTER &&
                           (item->entry->operation == OPERATION_ALTER || item->entry->operation == OPERATION_ALL);
        if (item->entry->permission == ACL_DENY)
            g_ptr_array_add(second, item);
        else
            g_ptr_array_insert(covers_acls ? second : first, covers_acls ? 0 : -1, item);
    }
    record_begin(a, &plan);
    if (remove_items(a, first, &plan))
        remove_items(a, second, &plan);
    if (keeps_some)
        g_string_append(reason, "; an entry that may have existed before, under a number, is not taken back");
    if (plan.type == PLAN_REFUSE)
        g_string_append_printf(reason, "; taking back the other entries failed: %s", plan.reason);
}

/* Returns the end of the error message for a failed Deny, after taking back the other entries if it was refused. */
static char *handle_failed_deny(const struct admin *a, const GPtrArray *items, const struct item *deny)
{
    enum { MAX_NAMED = 20 };
    static const char *const headings[] = {[ENTRY_APPLIED] = "these entries remain in effect",
            [ENTRY_UNKNOWN] = "these entries may be in effect",
            [ENTRY_TAKEN_BACK] = "these other entries were taken back"};
    g_autofree char *line = acl_line(deny->entry);
    GString *reason = g_string_new(NULL);
    g_string_printf(reason, "\"%s\" %s", line, deny->outcome == ENTRY_REFUSED ? "was refused" : "may be missing");
    if (deny->outcome == ENTRY_REFUSED)
        take_back(a, items, reason);
    for (enum entry_outcome outcome = 0; outcome < G_N_ELEMENTS(headings); outcome++) {
        g_autoptr(GPtrArray) lines = g_ptr_array_new_with_free_func(g_free);
        for (guint i = 0; headings[outcome] && i < items->len; i++) {
            const struct item *item = items->pdata[i];
            if (item != deny && item->outcome == outcome)
                g_ptr_array_add(lines, acl_line(item->entry));
        }
        g_autofree char *list = text_list(lines, MAX_NAMED);
        if (lines->len > 0)
            g_string_append_printf(reason, "; %s: %s", headings[outcome], list);
    }
    return g_string_free(reason, FALSE);
}

/* ---- sending ---- */

/* Notes the item's outcome in its step and in the plan. If `tells_error` is set, the item's error refuses the plan. */
static void report_item(
        const struct admin *a, Request *r, struct item *item, bool tells_error, uid_t user, struct plan *plan)
{
    struct acl_step *s = item->step;
    g_autofree char *path = acl_path(&s->resource), *line = acl_line(item->entry);
    if (item->has_no_match && !acls_contain(s->before, item->entry)) {
        item->outcome = ENTRY_REFUSED;
        outcome_failed(a, plan, ENOENT,
                "this resource has no entry \"%s\", also not under a number: see .state/tables/acls", text_clip(line));
    }
    if (item->outcome == ENTRY_APPLIED) {
        s->applied++;
        outcome_done(plan, NULL);
    } else if (item->outcome == ENTRY_UNKNOWN) {
        s->in_doubt = true;
        outcome_unknown(plan, NULL);
    } else if (!acls_remove(s->after, item->entry)) {
        acls_add(s->after, item->entry);
    }
    if (item->outcome == ENTRY_TAKEN_BACK) {
        g_autofree char *event = g_strdup_printf(
                "user %u added \"%s\" to %s for a moment, and took it back because the cluster refused a Deny",
                (unsigned)user, line, path);
        journal_record(a->events, event);
    } else if (tells_error && item->result.code != KERR_NONE) {
        writer_result(a, r, &item->result, a->write->is_step ? path + 1 : NULL, plan);
    }
}

bool acl_batch_send(const struct admin *a, const GPtrArray *steps, uid_t user, struct plan *plan)
{
    const bool removes = ((const struct acl_step *)steps->pdata[0])->removes;
    g_autoptr(GPtrArray) items = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < steps->len; i++) {
        struct acl_step *s = steps->pdata[i];
        for (guint k = 0; k < s->entries->len; k++)
            g_ptr_array_add(items, item_new(s, &g_array_index(s->entries, struct acl, k)));
    }
    g_autoptr(Request) r = send_items(a, removes, items, plan);
    struct item *deny = removes || plan->type == PLAN_REFUSE ? NULL : find_failed_deny(items);
    g_autofree char *consequence = deny ? handle_failed_deny(a, items, deny) : NULL;
    for (guint i = 0; i < items->len; i++) {
        /* --apply reports one error for a request, which can have hundreds of entries. */
        bool has_error = deny || plan->type == PLAN_REFUSE;
        if (items->pdata[i] != deny)
            report_item(a, r, items->pdata[i], !(a->write->is_step && has_error), user, plan);
    }
    if (!deny)
        return false;
    report_item(a, r, deny, /* tells_error= */ true, user, plan); /* It comes last, so that its error is the plan's. */
    plan_refuse(plan, plan->err, "%s; %s", plan->reason, consequence);
    return true;
}

/* ---- waiting ---- */

bool acl_step_adds_by_name(const struct acl_step *s, const struct acl *listed)
{
    for (guint i = 0; i < s->entries->len; i++) {
        const struct acl *acl = &g_array_index(s->entries, struct acl, i);
        if (acl_may_be_listed_as(acl, listed) && acls_contain(s->after, acl))
            return true;
    }
    return false;
}

static bool shows_entry(const struct acl_step *s, const GArray *now, const struct acl *acl, bool has_numbers)
{
    bool is_wanted = acls_contain(s->after, acl);
    if (!has_numbers)
        return acls_contain(now, acl) == is_wanted;
    guint numbered = acls_count_numbered(now, acl), numbered_before = acls_count_numbered(s->before, acl);
    if (is_wanted)
        return acls_contain(now, acl) || numbered > 0;
    if (acls_contain(now, acl))
        return acl_step_adds_by_name(s, acl);
    if (acls_contain(s->before, acl))
        return true;
    return numbered_before == 0 ? numbered == 0 : numbered != numbered_before;
}

bool acl_step_is_shown(const struct acl_step *s, const GArray *now, bool has_numbers)
{
    for (guint i = 0; i < s->entries->len; i++)
        if (!shows_entry(s, now, &g_array_index(s->entries, struct acl, i), has_numbers))
            return false;
    return true;
}

/* --apply has already refused the names that a cluster would list under a number. */
static bool shows_steps(const struct admin *a, const struct DescribeAclsResponse *response, const GPtrArray *steps)
{
    g_autoptr(GHashTable) listed =
            g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_array_unref);
    WIRE_FOREACH (r, response->Resources) {
        char *key = g_strdup_printf("%d %d %s", r->ResourceType, r->PatternType, r->ResourceName);
        GArray *acls = g_hash_table_lookup(listed, key);
        acls = acls ? g_array_ref(acls) : acls_decode(NULL);
        g_hash_table_insert(listed, key, acls);
        WIRE_FOREACH (e, r->Acls)
            acls_add(acls, &(struct acl){(char *)e->Principal, (char *)e->Host, e->Operation, e->PermissionType});
    }
    for (guint i = 0; i < steps->len; i++) {
        const struct acl_step *s = steps->pdata[i];
        g_autofree char *name = resource_real_name(&a->dialect, s->resource.name);
        g_autofree char *key = g_strdup_printf("%d %d %s", s->resource.type, s->resource.pattern, name);
        if (!acl_step_is_shown(s, g_hash_table_lookup(listed, key), /* has_numbers= */ false))
            return false;
    }
    return true;
}

/* Polls until the broker lists the changes, because Kafka does not report when a broker has applied them. A broker
 * applies the entries of a request one by one, so it can deny their author for a moment. */
static char *await_broker(const struct admin *a, int32_t broker, const GPtrArray *steps)
{
    enum { SHOW_MS = 10000, DENIED_MS = 1000, MAX_PAUSE_US = 500000 };
    int64_t start_ms = monotonic_ms();
    for (gulong pause_us = 1000;; pause_us = MIN(pause_us * 2, MAX_PAUSE_US)) {
        g_autoptr(Request) r = describe_acls_request((struct acl_resource){ACL_ANY, ACL_ANY, NULL}, WITH_PATTERN_TYPES);
        query_send_now(a->write->query, broker, r, CLIENT_LARGE_RESPONSE);
        const struct DescribeAclsResponse *response = request_wait(r);
        if (response && request_check(r, response->ErrorCode, NULL) == 0 && shows_steps(a, response, steps))
            return NULL;
        if (monotonic_ms() - start_ms >= (r->err == EACCES ? DENIED_MS : SHOW_MS))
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
