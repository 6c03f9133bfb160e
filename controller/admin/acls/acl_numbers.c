#include "controller/admin/acls/acl_numbers.h"

#include <string.h>

#define USER "User:"

static bool has_number(const struct acl *acl)
{
    if (!g_str_has_prefix(acl->principal, USER))
        return false;
    const char *name = acl->principal + strlen(USER);
    return *name && name[strspn(name, "0123456789")] == '\0';
}

bool acl_is_named(const struct acl *acl)
{
    return g_str_has_prefix(acl->principal, USER) && strcmp(acl->principal, USER "*") != 0 && !has_number(acl);
}

bool acl_may_be_listed_as(const struct acl *named, const struct acl *listed)
{
    return acl_is_named(named) && has_number(listed) && named->operation == listed->operation &&
           named->permission == listed->permission && strcmp(named->host, listed->host) == 0;
}

guint acls_count_numbered(const GArray *acls, const struct acl *named)
{
    guint n = 0;
    for (guint i = 0; i < acls->len; i++)
        n += acl_may_be_listed_as(named, &g_array_index(acls, struct acl, i));
    return n;
}

void acls_assume_named(GArray *acls, const struct acl *named)
{
    bool is_certain = acls_count_numbered(acls, named) == 1;
    for (guint i = acls->len; is_certain && i-- > 0;)
        if (acl_may_be_listed_as(named, &g_array_index(acls, struct acl, i)))
            g_array_remove_index(acls, i);
    acls_add(acls, named);
}
