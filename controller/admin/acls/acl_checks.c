#include "controller/admin/acls/acl_checks.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/write.h"
#include "controller/readers/acls.h"
#include "fs/base/text.h"

/* ---- hosts ---- */

/* Returns why Kafka 4.4 refuses this host, which is empty or a network, or NULL if it accepts it. */
static const char *why_kafka_refuses(const char *host, enum acl_networks networks)
{
    if (!*host)
        return "it is empty. Write * for any host";
    if (networks == NETWORKS_FROZEN)
        return "a network needs metadata.version 4.4-IV1 or later";
    return acl_host_is_valid(host) ? NULL : "it is not a network such as 10.0.0.0/8 or 2001:db8::/32";
}

static void check_host(const struct admin *a, const char *host, struct plan *plan)
{
    const enum acl_networks networks = acls_read_networks(a->write->query);
    if (networks == NETWORKS_UNKNOWN) {
        plan_warn(plan, "no broker has told its version, so it is unknown whether the host \"%s\" matches any client",
                text_clip(host));
        return;
    }
    if (networks == NETWORKS_IGNORED) {
        if (acl_host_is_valid(host))
            plan_warn(plan,
                    "the host \"%s\" matches no client: brokers before Kafka 4.4 know no networks, so write an entry "
                    "for each address",
                    text_clip(host));
        return;
    }
    const char *why = why_kafka_refuses(host, networks);
    /* A clone stores any entry, so there only a preview refuses it. */
    if (why && (admin_kind(a).polled || a->write->review))
        plan_refuse(plan, *host && networks == NETWORKS_FROZEN ? EOPNOTSUPP : EINVAL,
                "nothing was changed, because Kafka refuses the host \"%s\": %s", text_clip(host), why);
    else if (why)
        plan_warn(plan, "Kafka would refuse the host \"%s\": %s", text_clip(host), why);
}

void acl_check_hosts(const struct admin *a, const struct acl_file_change *change, struct plan *plan)
{
    for (guint i = 0; i < change->after->len && plan->type != PLAN_REFUSE; i++) {
        const struct acl *acl = &g_array_index(change->after, struct acl, i);
        if ((!*acl->host || acl_host_is_network(acl->host)) && !acls_contain(change->before, acl))
            check_host(a, acl->host, plan);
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
