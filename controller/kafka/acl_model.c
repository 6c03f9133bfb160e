#include "controller/kafka/acl_model.h"

#include <string.h>
#include "controller/kafka/acl_host.h"

#define ANY_NAME "*"

struct acl_model {
    /* For each type of resource, these map a name to its struct acl_file. Copies of a model share the files. */
    GTree *literal[N_RESOURCE_TYPES], *prefixed[N_RESOURCE_TYPES];
    GHashTable *files; /* The same files as a set, which finds one resource faster. A file begins with its resource. */
    uint64_t prefix_lengths; /* It has length_bit() of each prefix, so that most parts of a name need no lookup. */
    bool has_networks, networks_match;
    unsigned cluster_operations; /* The operations that Kafka checks on Cluster, or 0 if none counts for topics. */
};

unsigned acl_covered_operations(int8_t operation, int8_t permission)
{
    const unsigned imply_describe = OPERATION_BIT(OPERATION_READ) | OPERATION_BIT(OPERATION_WRITE) |
                                    OPERATION_BIT(OPERATION_DELETE) | OPERATION_BIT(OPERATION_ALTER);
    unsigned operations = operation == OPERATION_ALL ? ~0U : OPERATION_BIT(operation);
    if (permission == ACL_ALLOW && (operations & imply_describe))
        operations |= OPERATION_BIT(OPERATION_DESCRIBE);
    if (permission == ACL_ALLOW && operation == OPERATION_ALTER_CONFIGS)
        operations |= OPERATION_BIT(OPERATION_DESCRIBE_CONFIGS);
    return operations;
}

/* ---- building the index ---- */

static uint64_t length_bit(size_t len)
{
    return UINT64_C(1) << len % 64;
}

static void file_clear(void *item)
{
    struct acl_file *file = item;
    g_free((char *)file->resource.name);
    g_free(file->path);
    g_array_unref(file->acls);
}

static void file_unref(void *file)
{
    g_rc_box_release_full(file, file_clear);
}

static int compare_names(const void *a, const void *b, void *unused)
{
    return strcmp(a, b);
}

static int compare_principals(const void *a, const void *b)
{
    return strcmp(((const struct acl *)a)->principal, ((const struct acl *)b)->principal);
}

static guint hash_resource(const void *r)
{
    return g_str_hash(((const struct acl_resource *)r)->name);
}

static gboolean is_same_resource(const void *pa, const void *pb)
{
    const struct acl_resource *a = pa, *b = pb;
    return a->type == b->type && a->pattern == b->pattern && strcmp(a->name, b->name) == 0;
}

AclModel *acl_model_new(void)
{
    AclModel *m = g_new0(AclModel, 1);
    m->files = g_hash_table_new(hash_resource, is_same_resource);
    for (int type = 0; type < N_RESOURCE_TYPES; type++) {
        m->literal[type] = g_tree_new_full(compare_names, NULL, NULL, file_unref);
        m->prefixed[type] = g_tree_new_full(compare_names, NULL, NULL, file_unref);
    }
    return m;
}

static GTree *tree_of(const AclModel *m, const struct acl_resource *r)
{
    return r->pattern == PATTERN_PREFIXED ? m->prefixed[r->type] : m->literal[r->type];
}

static gboolean share_file(void *name, void *file, void *model)
{
    AclModel *m = model;
    g_hash_table_add(m->files, file);
    g_tree_insert(tree_of(m, file), name, g_rc_box_acquire(file));
    return FALSE;
}

AclModel *acl_model_copy(const AclModel *m)
{
    AclModel *copy = acl_model_new();
    for (int type = 0; type < N_RESOURCE_TYPES; type++) {
        g_tree_foreach(m->literal[type], share_file, copy);
        g_tree_foreach(m->prefixed[type], share_file, copy);
    }
    copy->prefix_lengths = m->prefix_lengths;
    copy->has_networks = m->has_networks;
    copy->networks_match = m->networks_match;
    copy->cluster_operations = m->cluster_operations;
    return copy;
}

void acl_model_free(AclModel *m)
{
    for (int type = 0; type < N_RESOURCE_TYPES; type++) {
        g_tree_unref(m->literal[type]);
        g_tree_unref(m->prefixed[type]);
    }
    g_hash_table_unref(m->files);
    g_free(m);
}

void acl_model_put(AclModel *m, const struct acl_resource *r, const char *path, const GArray *acls)
{
    GTree *tree = tree_of(m, r);
    g_hash_table_remove(m->files, r);
    if (!acls || acls->len == 0) {
        g_tree_remove(tree, r->name);
        return;
    }
    struct acl_file *file = g_rc_box_new0(struct acl_file);
    file->resource = (struct acl_resource){r->type, r->pattern, g_strdup(r->name)};
    file->path = g_strdup(path);
    file->acls = acls_decode(NULL);
    for (guint i = 0; i < acls->len; i++) {
        const struct acl *acl = &g_array_index(acls, struct acl, i);
        acls_add(file->acls, acl);
        file->operations[acl->permission] |= acl_covered_operations(acl->operation, acl->permission);
        m->has_networks |= acl_host_is_network(acl->host);
    }
    g_array_sort(file->acls, compare_principals);
    if (r->pattern == PATTERN_PREFIXED)
        m->prefix_lengths |= length_bit(strlen(r->name));
    g_hash_table_add(m->files, file);
    g_tree_replace(tree, (char *)file->resource.name, file);
}

bool acl_model_has_networks(const AclModel *m)
{
    return m->has_networks;
}

void acl_model_enable_networks(AclModel *m)
{
    m->networks_match = true;
}

void acl_model_count_cluster(AclModel *m, const struct dialect *d)
{
    m->cluster_operations = acl_operations_in(d, ACL_RESOURCE_CLUSTER);
}

unsigned acl_model_on_topics(const AclModel *m, unsigned on_cluster)
{
    on_cluster &= m->cluster_operations;
    return (on_cluster & (OPERATION_BIT(OPERATION_CREATE) | OPERATION_BIT(OPERATION_DELETE))) |
           (on_cluster & OPERATION_BIT(OPERATION_CLUSTER_ACTION) ? OPERATION_BIT(OPERATION_READ) : 0);
}

/* ---- finding files and entries ---- */

static bool is_wildcard(const struct acl_resource *r)
{
    return r->pattern == PATTERN_LITERAL && strcmp(r->name, ANY_NAME) == 0;
}

bool acl_resource_is_pattern(const struct acl_resource *r)
{
    return r->pattern == PATTERN_PREFIXED || is_wildcard(r);
}

static void add_file(GPtrArray *files, const AclModel *m, int8_t type, int8_t pattern, const char *name)
{
    struct acl_file *file = g_hash_table_lookup(m->files, &(struct acl_resource){type, pattern, name});
    if (file)
        g_ptr_array_add(files, file);
}

/* Adds the files of `tree` whose resources are a part of the pattern `r`, but not all of it. */
static void add_narrower_files(GPtrArray *files, GTree *tree, const struct acl_resource *r)
{
    const char *prefix = is_wildcard(r) ? "" : r->name;
    for (GTreeNode *node = g_tree_lower_bound(tree, prefix); node; node = g_tree_node_next(node)) {
        struct acl_file *file = g_tree_node_value(node);
        if (!g_str_has_prefix(file->resource.name, prefix))
            break;
        /* No topic has a * in its name, so a file such as pay.* applies to none. */
        bool is_impossible = r->type == ACL_RESOURCE_TOPIC && strchr(file->resource.name, '*');
        if (!is_same_resource(&file->resource, r) && !is_impossible && !is_wildcard(&file->resource))
            g_ptr_array_add(files, file);
    }
}

/* Returns the files that apply to all of the resource, the narrowest first. */
static GPtrArray *covering_files(const AclModel *m, const struct acl_resource *r)
{
    GPtrArray *files = g_ptr_array_new();
    if (!acl_resource_is_pattern(r))
        add_file(files, m, r->type, PATTERN_LITERAL, r->name);
    g_autofree char *prefix = g_strdup(is_wildcard(r) ? "" : r->name);
    for (size_t len = strlen(prefix); len > 0; len--) {
        prefix[len] = '\0';
        if (m->prefix_lengths & length_bit(len))
            add_file(files, m, r->type, PATTERN_PREFIXED, prefix);
    }
    add_file(files, m, r->type, PATTERN_LITERAL, ANY_NAME);
    return files;
}

/* Appends the files that apply to only some names of the resource. */
static void add_files_within(const AclModel *m, const struct acl_resource *r, GPtrArray *files)
{
    if (!acl_resource_is_pattern(r))
        return;
    add_narrower_files(files, m->prefixed[r->type], r);
    add_narrower_files(files, m->literal[r->type], r);
}

GPtrArray *acl_model_files(const AclModel *m, const struct acl_resource *r, bool also_narrower)
{
    GPtrArray *files = covering_files(m, r);
    if (also_narrower)
        add_files_within(m, r, files);
    return files;
}

GPtrArray *acl_model_cluster_files(const AclModel *m, int8_t type)
{
    return type == ACL_RESOURCE_TOPIC ? covering_files(m, &ACL_THE_CLUSTER) : g_ptr_array_new();
}

/* Appends the file's entries for exactly this principal. */
static void add_entries_of(GPtrArray *entries, const struct acl_file *file, const char *principal)
{
    struct acl *acls = (struct acl *)(void *)file->acls->data;
    guint first = 0;
    for (guint end = file->acls->len; first < end;) {
        guint middle = first + (end - first) / 2;
        if (strcmp(acls[middle].principal, principal) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    for (guint i = first; i < file->acls->len && strcmp(acls[i].principal, principal) == 0; i++)
        g_ptr_array_add(entries, &acls[i]);
}

/* Returns the file's entries (struct acl *) that apply to the principal. For `User:*`, `also_narrower` adds those that
 * apply to only one principal. */
static GPtrArray *entries_for(const struct acl_file *file, const char *principal, bool also_narrower)
{
    GPtrArray *entries = g_ptr_array_new();
    bool is_any = strcmp(principal, ACL_ANY_PRINCIPAL) == 0;
    if (is_any && also_narrower) {
        for (guint i = 0; i < file->acls->len; i++)
            g_ptr_array_add(entries, &g_array_index(file->acls, struct acl, i));
        return entries;
    }
    if (!is_any)
        add_entries_of(entries, file, principal);
    add_entries_of(entries, file, ACL_ANY_PRINCIPAL);
    return entries;
}

/* ---- questions ---- */

bool acl_model_host_matches(const AclModel *m, const char *host)
{
    return acl_host_is_valid(host) && (m->networks_match || !acl_host_is_network(host));
}

static void note_entry(struct acl_decision *d, const struct acl *acl, const struct acl_file *file)
{
    const unsigned covered = acl_covered_operations(acl->operation, acl->permission);
    const unsigned decided = d->operations[ACL_DENY] | d->operations[acl->permission];
    FOREACH_OPERATION (operation, covered & ~decided)
        d->files[operation] = file;
    d->operations[acl->permission] |= covered;
    d->operations[ACL_ALLOW] &= ~d->operations[ACL_DENY];
}

static struct acl_decision decide_by_own_files(const AclModel *m, const struct acl_question *q)
{
    struct acl_decision decision = {0};
    g_autoptr(GPtrArray) files = covering_files(m, &q->resource);
    decision.has_files = files->len > 0;
    for (guint i = 0; i < files->len; i++) {
        g_autoptr(GPtrArray) entries = entries_for(files->pdata[i], q->principal, /* also_narrower= */ false);
        for (guint k = 0; k < entries->len; k++) {
            const struct acl *acl = entries->pdata[k];
            if (acl_host_contains(acl->host, q->host) && acl_model_host_matches(m, acl->host))
                note_entry(&decision, acl, files->pdata[i]);
        }
    }
    return decision;
}

struct acl_decision acl_model_decide(const AclModel *m, const struct acl_question *q)
{
    struct acl_decision d = decide_by_own_files(m, q);
    if (q->resource.type != ACL_RESOURCE_TOPIC || m->cluster_operations == 0)
        return d;
    const struct acl_decision cluster =
            decide_by_own_files(m, &(struct acl_question){ACL_THE_CLUSTER, q->principal, q->host});
    const unsigned added = acl_model_on_topics(m, cluster.operations[ACL_ALLOW]) & ~d.operations[ACL_ALLOW];
    const unsigned cancelled =
            acl_model_on_topics(m, cluster.operations[ACL_DENY]) & ~(d.operations[ACL_ALLOW] | d.operations[ACL_DENY]);
    FOREACH_OPERATION (operation, added | cancelled)
        d.files[operation] = cluster.files[operation == OPERATION_READ ? OPERATION_CLUSTER_ACTION : operation];
    d.operations[ACL_ALLOW] |= added;
    d.operations[ACL_DENY] &= ~added;
    return d;
}

/* Narrows the principal and the host of `q` to those of the entry. Returns false if they have no host in common. */
static bool narrow_to_entry(struct acl_question *q, const struct acl *acl)
{
    if (strcmp(q->principal, ACL_ANY_PRINCIPAL) == 0)
        q->principal = acl->principal;
    if (acl_host_contains(q->host, acl->host))
        q->host = acl->host;
    return acl_host_contains(acl->host, q->host);
}

GArray *acl_model_overlaps(const AclModel *m, const struct acl_question *scope, unsigned operations, int8_t permission)
{
    GArray *overlaps = g_array_new(FALSE, FALSE, sizeof(struct acl_overlap));
    g_autoptr(GPtrArray) files = covering_files(m, &scope->resource);
    const guint n_covering = files->len;
    add_files_within(m, &scope->resource, files);
    if (permission == ACL_ALLOW)
        g_ptr_array_extend_and_steal(files, acl_model_cluster_files(m, scope->resource.type));
    for (guint i = 0; i < files->len; i++) {
        const struct acl_file *file = files->pdata[i];
        const bool is_foreign = file->resource.type != scope->resource.type;
        if (!is_foreign && !(file->operations[permission] & operations))
            continue;
        g_autoptr(GPtrArray) entries = entries_for(file, scope->principal, /* also_narrower= */ true);
        for (guint k = 0; k < entries->len; k++) {
            const struct acl *acl = entries->pdata[k];
            const unsigned covered = acl_covered_operations(acl->operation, permission);
            struct acl_overlap overlap = {
                    *scope, (is_foreign ? acl_model_on_topics(m, covered) : covered) & operations, file};
            if (i >= n_covering && !is_foreign)
                overlap.question.resource = file->resource;
            if (acl->permission == permission && overlap.operations != 0 && acl_model_host_matches(m, acl->host) &&
                    narrow_to_entry(&overlap.question, acl))
                g_array_append_val(overlaps, overlap);
        }
    }
    return overlaps;
}
