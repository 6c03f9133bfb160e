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

/* Returns whether the text lists several principals. A separator counts only if a known type follows and no backslash
 * escapes it, because one name can have blanks, commas and colons: User:CN=a b,OU=c:d. */
static bool has_second_principal(const char *principal, const char *separators)
{
    size_t type_len = strcspn(principal, ":") + 1;
    for (const char *at = principal + type_len; (at = strpbrk(at, separators)); at++) {
        const char *next = at + 1 + (*at == ' ' ? 0 : strspn(at + 1, " "));
        if (at[-1] != '\\' && (g_str_has_prefix(next, "User:") || g_str_has_prefix(next, "Group:") ||
                                      g_ascii_strncasecmp(next, principal, type_len) == 0))
            return true;
    }
    return false;
}

static const char *why_principal_is_dead(const char *principal)
{
    if (!acl_is_principal(principal) || !strchr(principal, ':')[1])
        return "it has no name";
    if (g_ascii_strncasecmp(principal, "User:", 5) == 0 && !g_str_has_prefix(principal, "User:"))
        return "the type is spelled User";
    /* A value in a certificate's subject can have a blank before any text. */
    if (has_second_principal(principal, strchr(principal, '=') ? ",;" : " ,;"))
        return "Kafka reads this list as one name, so write an entry for each principal";
    return NULL;
}

static char *why_host_is_dead(const char *host)
{
    if (acl_host_is_valid(host))
        return NULL;
    g_autofree char *spelled = acl_host_java_spelling(host);
    if (spelled)
        return g_strconcat("Kafka compares addresses as text, and spells this one ", spelled, NULL);
    if (acl_host_is_network(host))
        return g_strdup("it is not a network such as 10.0.0.0/8 or 2001:db8::/32");
    return g_strdup(*host ? "Kafka compares IP addresses" : "it is empty. Write * for any host");
}

char *acl_why_dead(const struct acl *acl)
{
    const char *of_principal = why_principal_is_dead(acl->principal);
    if (of_principal)
        return g_strdup_printf("the principal \"%s\" matches nobody: %s", text_clip(acl->principal), of_principal);
    g_autofree char *of_host = why_host_is_dead(acl->host);
    return of_host ? g_strdup_printf("the host \"%s\" matches no client: %s", text_clip(acl->host), of_host) : NULL;
}

/* Warns of a principal that is possible, but unlikely. */
static void check_principal(const char *principal, struct plan *plan)
{
    const char *name = strchr(principal, ':') + 1;
    const char *why = NULL;
    if (g_ascii_isspace(*principal) || g_ascii_isspace(*name) || g_ascii_isspace(name[strlen(name) - 1]))
        why = "the blank is part of the name";
    else if (name[1] && g_str_has_suffix(name, "*"))
        why = "* is a wildcard only as the whole name";
    else if (has_second_principal(principal, " "))
        why = "Kafka reads it as one name";
    if (why)
        plan_warn(plan, "the principal \"%s\" probably matches nobody: %s", text_clip(principal), why);
    g_autofree char *subject = g_str_has_prefix(principal, "User:") ? likely_subject(name) : NULL;
    if (subject)
        plan_warn(plan,
                "the principal \"%s\" probably matches nobody, because Kafka spells a certificate's subject without "
                "these blanks: use \"User:%s\"",
                text_clip(principal), subject);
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

void acl_warn_of_unmatched(const struct dialect *d, const struct acl_resource *r, const GArray *before,
        const GArray *after, struct plan *plan)
{
    for (guint i = 0; i < after->len; i++) {
        const struct acl *acl = &g_array_index(after, struct acl, i);
        if (acls_contain(before, acl))
            continue;
        check_resource(r, plan);
        if (!why_principal_is_dead(acl->principal))
            check_principal(acl->principal, plan);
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
