/* `tables/acls` and `topics/T/access`, from the tree. */
#include <errno.h>
#include <string.h>
#include "controller/admin/readers/acls.h"
#include "controller/kafka/fields.h"
#include "controller/mount/state/files.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

static const char *text_of(const cJSON *entry, const char *key)
{
    return cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(entry, key)) ?: "";
}

static void append_row(GString *out, const char *path, const char *permission, const char *operation, const char *host,
        const char *principal)
{
    g_autofree char *file = name_encode_path(path);
    append_encoded(out, file + 1, strchr(file, ' ') ? "% " : "");
    g_string_append_c(out, ' ');
    append_field(out, permission, " ");
    append_field(out, operation, " ");
    append_encoded(out, *host ? host : "-", " ");
    g_string_append_c(out, ' ');
    append_encoded(out, *principal ? principal : "-", ""); /* it may have spaces */
    g_string_append_c(out, '\n');
}

/* `entry` NULL: the file cannot be parsed. */
static void append_entry(GString *out, const char *path, const cJSON *entry)
{
    append_row(out, path, text_of(entry, "permissionType"), text_of(entry, "operation"), text_of(entry, "host"),
            text_of(entry, "principal"));
}

static void append_resource(struct state_file *f, const char *path, const struct bytes *data)
{
    g_autoptr(cJSON) document = bytes_error(data) == 0 ? json_parse_as_kafka(data->data, data->len) : NULL;
    const cJSON *entries = cJSON_GetObjectItemCaseSensitive(document, "acls");
    if (!cJSON_IsArray(entries)) {
        query_fail(f->query, EIO, "%s cannot be read", path);
        query_tolerate(f->query, "entries");
        append_entry(f->text, path, NULL);
        return;
    }
    for (const cJSON *entry = entries->child; entry; entry = entry->next)
        append_entry(f->text, path, entry);
}

/* The resources are `depth` levels below `path`. Without `with_rows`, it only checks that the directories can be read.
 */
static void append_below(struct state_file *f, const char *path, int depth, bool with_rows)
{
    if (f->query->failure.err != 0)
        return;
    g_autoptr(Bytes) data = lookup_data(f->query->tree, path);
    g_autoptr(GPtrArray) names = depth > (with_rows ? 0 : 1) ? mirror_children(f->query->tree, path) : NULL;
    if (depth == 0 && data && (data->len > 0 || bytes_error(data) != 0))
        append_resource(f, path, data);
    else if (bytes_error(data) != 0)
        query_fail(f->query, bytes_error(data), "depends on %s, which cannot be read", path);
    else if (data && data->len == 0 && mirror_exists(f->query->tree, DIALECT_ORIGIN))
        query_fail(f->query, EACCES, "depends on %s, which could not be read when the dump was made", path);
    if (names)
        g_ptr_array_sort(names, text_compare);
    for (guint k = 0; names && k < names->len; k++) {
        g_autofree char *child = path_join(path, names->pdata[k]);
        append_below(f, child, depth - 1, with_rows);
    }
}

static void append_all(struct state_file *f, bool with_rows)
{
    if (mirror_exists(f->query->tree, DIALECT_ORIGIN) && !mirror_exists(f->query->tree, "/kafka-acl"))
        query_fail(f->query, EOPNOTSUPP, "the dump has left out /kafka-acl");
    append_below(f, "/kafka-acl", 2, with_rows);
    append_below(f, "/kafka-acl-extended", 3, with_rows);
}

void read_acls_table(struct state_file *f)
{
    append_all(f, /* with_rows= */ true);
}

/* ---- the access to one topic ---- */

/* Returns a table from each principal that the files name to the set of the hosts in its entries. */
static GHashTable *hosts_by_principal(const GPtrArray *files)
{
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_hash_table_unref);
    for (guint i = 0; i < files->len; i++) {
        const GArray *acls = ((const struct acl_file *)files->pdata[i])->acls;
        for (guint k = 0; k < acls->len; k++) {
            const struct acl *acl = &g_array_index(acls, struct acl, k);
            if (!g_hash_table_contains(all, acl->principal))
                g_hash_table_insert(all, acl->principal, g_hash_table_new(g_str_hash, g_str_equal));
            g_hash_table_add(g_hash_table_lookup(all, acl->principal), acl->host);
        }
    }
    return all;
}

static void add_host(void *host, void *unused, void *hosts)
{
    g_hash_table_add(hosts, host);
}

/* Appends a row for each operation that an entry decides, unless `usual` has the same answer. If a Deny on Cluster
 * cancels the usual Allow for this host, no entry of the topic may be left to decide, so the row names that Deny. */
static struct acl_decision append_decision(
        GString *out, const AclModel *model, const struct acl_question *q, const struct acl_decision *usual)
{
    const struct acl_decision d = acl_model_decide(model, q);
    const unsigned allowed = d.operations[ACL_ALLOW] & ~usual->operations[ACL_ALLOW];
    const unsigned denied = (d.operations[ACL_DENY] | usual->operations[ACL_ALLOW]) & ~d.operations[ACL_ALLOW] &
                            ~usual->operations[ACL_DENY];
    FOREACH_OPERATION (operation, (allowed | denied) & acl_operations_of(ACL_RESOURCE_TOPIC))
        append_row(out, d.files[operation]->path, allowed & OPERATION_BIT(operation) ? "Allow" : "Deny",
                acl_operation_name(operation), q->host, q->principal);
    return d;
}

static void append_principal(GString *out, const AclModel *model, struct acl_question q, GHashTable *host_set)
{
    g_autoptr(GPtrArray) hosts = text_sorted_keys(host_set);
    q.host = ACL_ANY_HOST;
    const struct acl_decision usual = append_decision(out, model, &q, &(struct acl_decision){0});
    for (guint i = 0; i < hosts->len; i++) {
        q.host = hosts->pdata[i];
        if (acl_model_host_matches(model, q.host))
            append_decision(out, model, &q, &usual);
    }
}

void read_topic_access(struct state_file *f)
{
    struct acl_question q = {.resource = {ACL_RESOURCE_TOPIC, PATTERN_LITERAL, f->topic}};
    g_autoptr(AclModel) model = acl_model_new();
    append_all(f, /* with_rows= */ false);
    query_fail_with(f->query, acls_read(f->query, &q.resource, NULL, model));
    if (f->query->failure.err == 0)
        query_fail_with(f->query, acls_resolve_networks(f->query, model));
    if (f->query->failure.err != 0)
        return;
    g_autoptr(GPtrArray) files = acl_model_files(model, &q.resource, /* also_narrower= */ false);
    g_ptr_array_extend_and_steal(files, acl_model_cluster_files(model, q.resource.type));
    g_autoptr(GHashTable) hosts = hosts_by_principal(files);
    g_autoptr(GPtrArray) principals = text_sorted_keys(hosts);
    GHashTable *hosts_of_all = g_hash_table_lookup(hosts, ACL_ANY_PRINCIPAL);
    for (guint i = 0; i < principals->len; i++) {
        q.principal = principals->pdata[i];
        GHashTable *own_hosts = g_hash_table_lookup(hosts, q.principal);
        if (hosts_of_all && hosts_of_all != own_hosts)
            g_hash_table_foreach(hosts_of_all, add_host, own_hosts);
        append_principal(f->text, model, q, own_hosts);
    }
}
