#include "controller/admin/acls/acl_commands.h"

#include <string.h>
#include "controller/config/node_name.h"
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

#define REMOVE "--remove --force"

void acls_add_except(GArray *to, const GArray *some, const GArray *except)
{
    for (guint i = 0; some && i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if (!acls_contain(to, acl) && !acls_contain(except, acl))
            acls_add(to, acl);
    }
}

GArray *acls_difference(const GArray *some, const GArray *except, int8_t first)
{
    GArray *acls = acls_decode(NULL);
    for (guint i = 0; i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if (acl->permission == first && !acls_contain(except, acl))
            acls_add(acls, acl);
    }
    acls_add_except(acls, some, except);
    return acls;
}

/* ---- Kafka's own commands ---- */

static char *tool_command(struct mirror *m, const char *action, const struct acl_resource *r)
{
    static const char *const options[N_RESOURCE_TYPES] = {
            NULL, NULL, "topic", "group", NULL, "transactional-id", "delegation-token", "user-principal"};
    const struct dialect dialect = dialect_of(m);
    g_autofree char *real = resource_real_name(&dialect, r->name);
    g_autofree char *bootstrap = lookup_bootstrap_option(m), *name = text_shell_word(real);
    g_autofree char *resource =
            options[r->type] ? g_strdup_printf("--%s=%s", options[r->type], name) : g_strdup("--cluster");
    return g_strdup_printf("kafka-acls.sh %s %s %s%s", bootstrap, action, resource,
            r->pattern == PATTERN_PREFIXED ? " --resource-pattern-type=prefixed" : "");
}

static void append_commands(GString *out, const char *command, const GArray *acls)
{
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        const char *kind = acl->permission == ACL_DENY ? "deny" : "allow";
        g_autofree char *principal = text_shell_word(acl->principal), *host = text_shell_word(acl->host);
        g_string_append_printf(out, "%s%s --%s-principal=%s --%s-host=%s --operation=%s", out->len > 0 ? " && " : "",
                command, kind, principal, kind, host, acl_operation_name(acl->operation));
    }
}

char *acl_tool_commands(struct mirror *m, const struct acl_resource *r, const GArray *from, const GArray *to)
{
    g_autofree char *add = tool_command(m, "--add", r), *remove = tool_command(m, REMOVE, r);
    GString *out = g_string_new(NULL);
    g_autoptr(GArray) added = acls_difference(to, from, ACL_DENY), removed = acls_difference(from, to, ACL_ALLOW);
    append_commands(out, add, added);
    append_commands(out, remove, removed);
    return g_string_free(out, FALSE);
}

/* ---- appended lines ---- */

bool acl_is_plain_line(const char *entry)
{
    static const char form[] = "^\\w+ \\w+ [!-~]+ [-.0-9A-Z_a-z]+:(?![^=]* #|.* # )(?: |[^\\pC\\pZ])*+(?<! )\\z";
    return g_utf8_validate(entry, -1, NULL) && g_regex_match_simple(form, entry, 0, 0);
}

bool acl_fits_line(const struct acl *acl)
{
    g_autofree char *entry = acl_line(acl);
    return *acl->host && !strchr(acl->host, ' ') && acl_is_plain_line(entry);
}

/* Appends a shell word for each entry. Returns false if one does not fit a line. */
static bool append_lines(GString *out, const char *sign, const GArray *acls)
{
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        g_autofree char *entry = acl_line(acl), *line = g_strconcat(sign, entry, NULL), *word = text_shell_word(line);
        if (!acl_fits_line(acl))
            return false;
        g_string_append_printf(out, " %s", word);
    }
    return true;
}

char *acl_line_command(const char *path, const GArray *from, const GArray *to)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    g_autofree char *word = name_shell_word(path + 1);
    g_autoptr(GArray) added = acls_difference(to, from, ACL_DENY), removed = acls_difference(from, to, ACL_ALLOW);
    bool possible = append_lines(lines, "", added) && append_lines(lines, "-", removed);
    return possible ? g_strdup_printf("printf '%%s\\n'%s >> %s", lines->str, word) : NULL;
}

char *acl_lines_or_tool_command(const char *path, const struct bytes *stored, const GArray *to, const char *tool)
{
    g_autoptr(GArray) from = acls_decode(stored);
    g_autofree char *lines = from->len > 0 && acls_are_all(from, stored) ? acl_line_command(path, from, to) : NULL;
    return lines ? g_strdup_printf("%s # or: %s", lines, tool) : g_strdup(tool);
}

char *admin_acl_removal_command(struct mirror *m, const struct acl_resource *r)
{
    g_autofree char *path = acl_path(r), *tool = tool_command(m, REMOVE, r);
    g_autoptr(Bytes) stored = path ? lookup_data(m, path) : NULL;
    g_autoptr(GArray) none = acls_decode(NULL);
    return acl_lines_or_tool_command(path, stored, none, tool);
}
