#include "controller/admin/acl_advice.h"

#include <string.h>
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
}

static void check_host(const char *host, struct plan *plan)
{
    g_autofree char *address = g_strndup(host, strcspn(host, "/"));
    if (strcmp(host, "*") != 0 && !g_hostname_is_ip_address(address))
        plan_warn(plan, "the host \"%s\" matches no client: Kafka compares IP addresses", text_clip(host));
}

void acl_warn_of_unmatched(const struct acl_resource *r, const GArray *before, const GArray *after, struct plan *plan)
{
    for (guint i = 0; i < after->len; i++) {
        const struct acl *acl = &g_array_index(after, struct acl, i);
        if (acls_contain(before, acl))
            continue;
        check_resource(r, plan);
        if (acl_is_principal(acl->principal))
            check_principal(acl->principal, plan);
        check_host(acl->host, plan);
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
