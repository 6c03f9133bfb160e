#include "controller/program/repository/definitions.h"

#include <string.h>
#include "controller/config/credential.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/kafka/fields.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static void definition_free(void *item)
{
    struct definition *d = item;
    g_clear_pointer(&d->config, g_hash_table_unref);
    g_clear_pointer(&d->acls, g_array_unref);
    g_free(d->path);
    g_free(d->label);
    g_free(d->origin);
    g_free(d->topic_id);
    g_free(d);
}

GHashTable *definitions_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, NULL, definition_free);
}

struct definition *definitions_add(GHashTable *definitions, const char *path)
{
    struct definition *d = g_new(struct definition, 1);
    *d = (struct definition){.type = DEFINES_ACLS, .path = g_strdup(path), .label = definition_label(path)};
    if (path_is_under(path, "/brokers"))
        d->type = DEFINES_TOPIC;
    else if (path_is_under(path, "/config"))
        d->type = DEFINES_QUOTA;
    g_hash_table_replace(definitions, d->path, d);
    return d;
}

static gboolean is_unmanaged(void *key, void *value, void *definition)
{
    const struct definition *d = definition;
    return d->type == DEFINES_TOPIC ? g_strv_contains(throttle_list_keys, key) : credential_mechanism(key) != 0;
}

void definition_set_config(struct definition *d, GHashTable *config)
{
    g_hash_table_foreach_remove(config, is_unmanaged, d);
    d->config = config;
}

static int compare_acls(const void *a, const void *b)
{
    const struct acl *x = a, *y = b;
    if (strcmp(x->principal, y->principal) != 0)
        return strcmp(x->principal, y->principal);
    if (x->permission != y->permission)
        return x->permission - y->permission;
    return x->operation != y->operation ? x->operation - y->operation : strcmp(x->host, y->host);
}

void definition_set_acls(struct definition *d, GArray *acls)
{
    g_array_sort(acls, compare_acls);
    for (guint i = acls->len; i-- > 1;)
        if (compare_acls(&g_array_index(acls, struct acl, i - 1), &g_array_index(acls, struct acl, i)) == 0)
            g_array_remove_index(acls, i);
    d->acls = acls;
}

static char *path_in_mount(const char *path)
{
    g_autofree char *file = name_encode_path(path + 1);
    return g_strconcat(file, path_child_of(path, "/config/users") ? "/" NAME_DATA : "", NULL);
}

char *definition_label(const char *path)
{
    g_autofree char *file = path_in_mount(path);
    GString *label = g_string_new(NULL);
    append_encoded(label, file, strchr(file, ' ') ? "% " : "");
    return g_string_free(label, FALSE);
}

/* Returns whether the name begins with .git. Such a name is escaped in the repository, or anybody who may name a group
 * could put a .gitignore or .gitattributes there. */
static bool is_special_to_git(const char *name)
{
    return g_ascii_strncasecmp(name, ".git", 4) == 0;
}

/* Returns whether the name begins with %2Egit, %252Egit, %25252Egit and so on. */
static bool looks_escaped(const char *name)
{
    if (*name++ != '%')
        return false;
    while (g_str_has_prefix(name, "25"))
        name += 2;
    return g_str_has_prefix(name, "2E") && g_ascii_strncasecmp(name + 2, "git", 3) == 0;
}

char *definition_file(const char *path)
{
    g_autofree char *in_mount = path_in_mount(path);
    g_auto(GStrv) names = g_strsplit(in_mount, "/", -1);
    GString *file = g_string_new(ACCESS_DIRECTORY);
    for (char **name = names; *name; name++) {
        if (is_special_to_git(*name) || looks_escaped(*name))
            g_string_append_printf(file, "/%%%02X%s", (unsigned)**name, *name + 1);
        else
            g_string_append_printf(file, "/%s", *name);
    }
    return g_string_free(file, FALSE);
}

static char *unescape(const char *name)
{
    if (!looks_escaped(name))
        return g_strdup(name);
    return g_strconcat(g_str_has_prefix(name, "%25") ? "%" : ".", name + strlen("%25"), NULL);
}

bool definition_file_is_shortened(const char *file)
{
    g_auto(GStrv) names = g_strsplit(file, "/", -1);
    for (char **name = names; *name; name++) {
        g_autofree char *in_mount = unescape(*name);
        if (name_is_shortened(in_mount))
            return true;
    }
    return false;
}

static bool is_quota_or_acl(const char *path)
{
    struct acl_resource resource;
    return path_matches(path, "/config/clients/*") || path_matches(path, "/config/ips/*") ||
           path_matches(path, "/config/users/*") || path_matches(path, "/config/users/*/clients/*") ||
           acl_resource_of(path, &resource);
}

char *definition_path_of(struct mirror *tree, const char *file, const char **ret_why)
{
    g_auto(GStrv) names = g_strsplit(file, "/", -1);
    g_autoptr(GString) path = g_string_new(NULL);
    *ret_why = "this is no quota or ACL file. Those are config/{clients,ips}/NAME, config/users/NAME/.data, "
               "config/users/NAME/clients/NAME, kafka-acl/TYPE/NAME and kafka-acl-extended/prefixed/TYPE/NAME, with a "
               "TYPE such as Topic or Group";
    for (char **name = names + 1; *name; name++) {
        char buf[NAME_MAX_BYTES + 1];
        g_autofree char *in_mount = unescape(*name);
        if (!name[1] && strcmp(*name, NAME_DATA) == 0 && path_child_of(path->str, "/config/users"))
            break;
        const char *node = name_decode(in_mount, buf);
        if (name_is_shortened(in_mount) && !(node = mirror_full_name(tree, in_mount)))
            *ret_why = "this name is shortened, and the cluster does not have the full name: use Kafka's tools";
        if (is_special_to_git(*name))
            *ret_why = "this is no quota or ACL file. If Kafka's name begins with .git, write %2Egit";
        if (!node || is_special_to_git(*name) || !path_valid_name(node))
            return NULL;
        g_string_append_printf(path, "/%s", node);
    }
    return is_quota_or_acl(path->str) ? g_strdup(path->str) : NULL;
}

bool definition_has_file(const char *path, const char *file)
{
    g_autofree char *own = path_valid(path) && is_quota_or_acl(path) ? definition_file(path) : NULL;
    return g_strcmp0(own, file) == 0;
}

GPtrArray *definition_parents(void)
{
    GPtrArray *parents = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_add(parents, g_strdup("/config/clients"));
    g_ptr_array_add(parents, g_strdup("/config/ips"));
    g_ptr_array_add(parents, g_strdup("/config/users"));
    for (int type = ACL_RESOURCE_TOPIC; type < N_RESOURCE_TYPES; type++) {
        g_ptr_array_add(parents, acl_parent((int8_t)type, PATTERN_LITERAL));
        g_ptr_array_add(parents, acl_parent((int8_t)type, PATTERN_PREFIXED));
    }
    return parents;
}
