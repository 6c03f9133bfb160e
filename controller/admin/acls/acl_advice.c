#include "controller/admin/acls/acl_advice.h"

#include <string.h>
#include "controller/config/likely_name.h"
#include "controller/kafka/acl_host.h"
#include "controller/kafka/znodes.h"
#include "fs/base/text.h"

static void check_resource(const struct acl_resource *r, struct plan *plan)
{
    if (r->pattern == PATTERN_LITERAL && strcmp(r->name, "*") == 0)
        return;
    if (strchr(r->name, '*'))
        plan_warn(plan,
                "* is a wildcard only as a whole literal name, so %s matches no other name. Prefixes go in "
                "kafka-acl-extended/prefixed, without the *",
                text_clip(r->name));
    else if (r->type == ACL_RESOURCE_TOPIC && topic_name_why_bad(r->name))
        plan_warn(plan, "no topic can be called %s, so this ACL matches nothing", text_clip(r->name));
}

/* Returns whether the text lists several principals. A separator counts only if a known type follows, because one name
 * can have spaces, commas and colons: User:CN=a b,OU=c:d. */
static bool has_second_principal(const char *principal)
{
    size_t type_len = strcspn(principal, ":") + 1;
    for (const char *at = principal + type_len; (at = strpbrk(at, " ,;"));) {
        at++;
        if (g_str_has_prefix(at, "User:") || g_str_has_prefix(at, "Group:") ||
                g_ascii_strncasecmp(at, principal, type_len) == 0)
            return true;
    }
    return false;
}

static void check_principal(const char *principal, struct plan *plan)
{
    const char *name = strchr(principal, ':') + 1;
    const char *why = NULL;
    if (!*name)
        why = "it has no name";
    else if (g_ascii_strncasecmp(principal, "User:", 5) == 0 && !g_str_has_prefix(principal, "User:"))
        why = "the type is spelled User";
    else if (g_ascii_isspace(*principal) || g_ascii_isspace(*name) || g_ascii_isspace(name[strlen(name) - 1]))
        why = "the blank is part of the name";
    else if (name[1] && g_str_has_suffix(name, "*"))
        why = "* is a wildcard only as the whole name";
    if (why)
        plan_warn(plan, "the principal \"%s\" matches nobody: %s", text_clip(principal), why);
    g_autofree char *subject = g_str_has_prefix(principal, "User:") ? likely_subject(name) : NULL;
    if (subject)
        plan_warn(plan,
                "the principal \"%s\" probably matches nobody, because Kafka spells a certificate's subject without "
                "these blanks: use \"User:%s\"",
                text_clip(principal), subject);
    if (has_second_principal(principal))
        plan_warn(plan,
                "\"%s\" is one principal, so the entry applies to none of those that it lists: write one entry for "
                "each",
                text_clip(principal));
}

/* Warns of an operation that Kafka does not check on this resource type. Brokers store any operation. */
static void check_operation(unsigned operations, int8_t operation, struct plan *plan)
{
    if (operation == OPERATION_ALL || (operations & OPERATION_BIT(operation)))
        return;
    g_autofree char *supported = acl_operation_names(operations, ", ");
    plan_warn(
            plan, "this type of resource has no operation %s, only: All, %s", acl_operation_name(operation), supported);
}

/* Warns of a host that matches no client in any version of Kafka. */
static void check_host(const char *host, struct plan *plan)
{
    if (acl_host_is_valid(host))
        return;
    g_autofree char *spelled = acl_host_java_spelling(host);
    if (spelled)
        plan_warn(plan, "the host \"%s\" matches no client: Kafka compares addresses as text, and spells this one %s",
                text_clip(host), spelled);
    else
        plan_warn(plan, "the host \"%s\" matches no client: Kafka compares IP addresses", text_clip(host));
}

void acl_warn_of_unmatched(const struct dialect *d, const struct acl_resource *r, const GArray *before,
        const GArray *after, struct plan *plan)
{
    for (guint i = 0; i < after->len; i++) {
        const struct acl *acl = &g_array_index(after, struct acl, i);
        if (acls_contain(before, acl))
            continue;
        check_resource(r, plan);
        if (acl_is_principal(acl->principal))
            check_principal(acl->principal, plan);
        check_host(acl->host, plan);
        check_operation(acl_operations_in(d, r->type), acl->operation, plan);
    }
}

void acl_warn_of_dropped(const GArray *before, const GArray *after, struct plan *plan)
{
    for (guint i = 0; i < before->len; i++) {
        const struct acl *acl = &g_array_index(before, struct acl, i);
        g_autofree char *line = acls_contain(after, acl) ? NULL : acl_line(acl);
        if (line)
            plan_warn(plan, "the new value lacks this entry, so it is dropped: %s", line);
    }
}
