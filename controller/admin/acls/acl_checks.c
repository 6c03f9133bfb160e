#include "controller/admin/acls/acl_checks.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/acls/acl_advice.h"
#include "controller/admin/acls/acl_review.h"
#include "controller/admin/write.h"
#include "controller/admin/writer.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/acls.h"
#include "fs/base/text.h"

/* ---- new entries ---- */

static bool refuse_network(const struct admin *a, const char *host, struct plan *plan)
{
    const enum acl_networks networks = acls_read_networks(a->write->query);
    if (networks == NETWORKS_UNKNOWN)
        plan_warn(plan, "no broker has told its version, so it is unknown whether the host \"%s\" matches any client",
                text_clip(host));
    else if (networks == NETWORKS_IGNORED)
        plan_refuse(plan, EINVAL,
                "the host \"%s\" matches no client: brokers before Kafka 4.4 know no networks, so write an entry for "
                "each address",
                text_clip(host));
    else if (networks == NETWORKS_FROZEN)
        plan_refuse(plan, EOPNOTSUPP,
                "Kafka refuses the host \"%s\": a network needs metadata.version 4.4-IV1 or later", text_clip(host));
    return networks == NETWORKS_IGNORED || networks == NETWORKS_FROZEN;
}

bool acl_refuse_new_entry(const struct admin *a, const struct acl *acl, struct plan *plan)
{
    if (writer_refuse_overlong(acl->principal, "a principal", plan) ||
            writer_refuse_overlong(acl->host, "a host", plan))
        return true;
    char *why = acl_why_dead(acl);
    if (why)
        plan_refuse_with(plan, EINVAL, why);
    return why || (acl_host_is_network(acl->host) && refuse_network(a, acl->host, plan));
}

bool admin_refuse_new_acls(const struct admin *a, const struct acl_resource *r, const GArray *acls, struct plan *plan)
{
    /* A temporary file, such as F.new, can keep the entries of F. */
    g_autofree char *path = acl_path(r), *original = write_original_path(a);
    g_autoptr(Bytes) stored = lookup_data(a->mirror, path), kept = original ? lookup_data(a->mirror, original) : NULL;
    g_autoptr(GArray) before = acls_decode(stored), of_original = acls_decode(kept);
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        if (acls_contain(before, acl))
            continue;
        if (acl_has_wrong_cluster_name(r)) {
            plan_refuse(plan, EINVAL, "invalid name for the cluster resource: use kafka-acl/Cluster/kafka-cluster");
            return true;
        }
        if (a->write->is_strict && !acls_contain(of_original, acl) && acl_refuse_new_entry(a, acl, plan))
            return true;
    }
    return false;
}

/* ---- the resource Cluster ---- */

const char *acl_how_locks_out(const struct admin *a, const struct acl *acl, bool adds, bool is_first)
{
    const unsigned vital = OPERATION_BIT(OPERATION_ALTER) | OPERATION_BIT(OPERATION_CLUSTER_ACTION);
    if (adds == (acl->permission == ACL_DENY) && (acl_covered_operations(acl->operation, acl->permission) & vital))
        return "removing or denying Alter, ClusterAction or All on the resource Cluster";
    bool may_be_open = is_first && !acl_cluster_denies_by_default(a, a->readers->config.is_clone);
    return may_be_open ? "the first entry of the resource Cluster" : NULL;
}

void acl_refuse_lockout(const struct admin *a, const struct acl_file_change *change, struct plan *plan)
{
    const GArray *sides[] = {change->before, change->after};
    for (int adds = 0; adds < 2 && change->resource.type == ACL_RESOURCE_CLUSTER; adds++)
        for (guint i = 0; i < sides[adds]->len; i++) {
            const struct acl *acl = &g_array_index(sides[adds], struct acl, i);
            const char *how =
                    acls_contain(sides[!adds], acl) ? NULL : acl_how_locks_out(a, acl, adds, change->before->len == 0);
            if (how)
                plan_refuse(plan, EPERM, "%s" ACL_LOCKOUT, how);
        }
}

/* ---- the principal of this connection ---- */

/* Returns the operations that kafkafs needs to read a resource of this type, and to change ACLs. */
static unsigned needed_operations(int8_t type)
{
    const unsigned to_read = OPERATION_BIT(OPERATION_DESCRIBE) | OPERATION_BIT(OPERATION_DESCRIBE_CONFIGS);
    if (type == ACL_RESOURCE_CLUSTER)
        return to_read | OPERATION_BIT(OPERATION_ALTER);
    return type == ACL_RESOURCE_TOPIC || type == ACL_RESOURCE_GROUP ? to_read : 0;
}

/* Appends the new Deny entries or the removed Allow entries that apply to `principal` and to a needed operation. */
static void select_relevant(
        GPtrArray *to, const struct acl_file_change *change, int8_t permission, const char *principal)
{
    const GArray *some = permission == ACL_DENY ? change->after : change->before;
    const GArray *except = permission == ACL_DENY ? change->before : change->after;
    for (guint i = 0; i < some->len; i++) {
        struct acl *acl = &g_array_index(some, struct acl, i);
        bool is_own = strcmp(acl->principal, ACL_ANY_PRINCIPAL) == 0 || g_strcmp0(acl->principal, principal) == 0;
        bool is_needed = acl_covered_operations(acl->operation, permission) & needed_operations(change->resource.type);
        if (acl->permission == permission && is_own && is_needed && !acls_contain(except, acl))
            g_ptr_array_add(to, acl);
    }
}

/* What the principal loses. kafkafs cannot know which address the brokers see, so a loss from any address counts. */
struct own_loss {
    unsigned operations;
    const char *host; /* `*` if anything is lost from all hosts, or else one of the hosts */
};

static void add_loss(struct own_loss *loss, unsigned operations, const char *host)
{
    loss->operations |= operations;
    if (!loss->host || strcmp(host, ACL_ANY_HOST) == 0)
        loss->host = host;
}

/* Adds what the entries allow `principal` before the change but not after it, as far as `acl` applies to that. */
static void find_loss(const AclStates *s, const struct acl_resource *r, const struct acl *acl, const char *principal,
        struct own_loss *loss)
{
    const struct acl_question scope = {*r, principal, acl->host};
    const unsigned needed = acl_covered_operations(acl->operation, acl->permission) & needed_operations(r->type);
    g_autoptr(GArray) allowed = acl_model_overlaps(s->before, &scope, needed, ACL_ALLOW);
    for (guint i = 0; i < allowed->len; i++) {
        const struct acl_overlap *o = &g_array_index(allowed, struct acl_overlap, i);
        const unsigned lost = o->operations & acl_model_decide(s->before, &o->question).operations[ACL_ALLOW] &
                              ~acl_model_decide(s->after, &o->question).operations[ACL_ALLOW];
        if (lost != 0)
            add_loss(loss, lost, o->question.host);
    }
}

static void warn_of_loss(int8_t type, const char *subject, const struct own_loss *loss, struct plan *plan)
{
    const char *consequence = "read this resource";
    if (type == ACL_RESOURCE_CLUSTER && loss->operations == OPERATION_BIT(OPERATION_DESCRIBE_CONFIGS))
        consequence = "read broker configs and quotas";
    else if (type == ACL_RESOURCE_CLUSTER)
        consequence = "take this change back";
    g_autofree char *names = acl_operation_names(loss->operations, ", ");
    bool has_host = strcmp(loss->host, ACL_ANY_HOST) != 0;
    plan_warn(plan, "%s loses %s%s%s. Unless it is a super user, kafkafs can then no longer %s%s", subject, names,
            has_host ? " from host " : "", has_host ? text_clip(loss->host) : "", consequence,
            has_host ? " from there" : "");
}

void acl_warn_of_own_loss(const struct admin *a, const struct acl_file_change *change, struct plan *plan)
{
    if (!admin_kind(a).polled) /* Other sources read and write the tree without the brokers. */
        return;
    bool is_certain = false;
    g_autofree char *principal =
            a->readers->service.numbers_principals ? NULL : client_principal(a->readers->config.client, &is_certain);
    g_autoptr(GPtrArray) entries = g_ptr_array_new();
    select_relevant(entries, change, ACL_DENY, principal);
    const guint n_denies = entries->len;
    if (principal)
        select_relevant(entries, change, ACL_ALLOW, principal);
    if (entries->len == 0)
        return;
    g_autoptr(AclStates) s = acl_states_of_change(a, change);
    const int8_t type = change->resource.type;
    struct own_loss loss = {0};
    for (guint i = 0; principal && i < entries->len; i++)
        find_loss(s, &change->resource, entries->pdata[i], principal, &loss);
    if (loss.host) {
        g_autofree char *subject = g_strconcat(principal, ", the principal of this connection,", NULL);
        warn_of_loss(type, subject, &loss, plan);
        return;
    }
    /* If the principal or its Allow entries are unknown, every Deny for all users counts. */
    for (guint i = 0; (!is_certain || s->why_incomplete) && i < n_denies; i++) {
        const struct acl *acl = entries->pdata[i];
        if (strcmp(acl->principal, ACL_ANY_PRINCIPAL) == 0 && acl_model_host_matches(s->after, acl->host))
            add_loss(&loss, acl_covered_operations(acl->operation, ACL_DENY) & needed_operations(type), acl->host);
    }
    if (loss.host)
        warn_of_loss(type, "a Deny for User:* also applies to the principal of this connection, which", &loss, plan);
    else if (s->why_incomplete)
        plan_warn(plan, "it is unknown whether the principal of this connection loses access: %s", s->why_incomplete);
}

/* ---- the last entry ---- */

void acl_warn_of_last_entry(const struct admin *a, const struct acl_file_change *change, struct plan *plan)
{
    if (change->before->len == 0 || change->after->len > 0)
        return;
    g_autoptr(AclStates) s = acl_states_of_change(a, change);
    g_autoptr(GPtrArray) files = acl_model_files(s->after, &change->resource, /* also_narrower= */ false);
    if (files->len == 0 || s->why_incomplete)
        plan_warn(
                plan, "the last entry was removed, which opens the resource if allow.everyone.if.no.acl.found is set");
}
