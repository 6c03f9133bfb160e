#include "controller/server/authorizer.h"

#include <pthread.h>
#include "controller/config/node_name.h"
#include "controller/kafka/lookup.h"
#include "fs/tree/path.h"

struct authorizer {
    struct mirror *tree;
    pthread_mutex_t lock; /* Protects the fields below. */
    struct dialect dialect;
    AclModel *model; /* NULL until the first question. */
};

struct authorizer *authorizer_new(struct mirror *tree)
{
    struct authorizer *a = g_new0(struct authorizer, 1);
    a->tree = tree;
    pthread_mutex_init(&a->lock, NULL);
    return a;
}

void authorizer_free(struct authorizer *a)
{
    g_clear_pointer(&a->model, acl_model_free);
    pthread_mutex_destroy(&a->lock);
    g_free(a);
}

static void put_node(struct authorizer *a, const char *path, const struct bytes *data)
{
    struct acl_resource resource;
    if (!g_str_has_prefix(path, "/kafka-acl") || !acl_resource_of(path, &resource))
        return;
    g_autofree char *name = resource_real_name(&a->dialect, resource.name);
    g_autoptr(GArray) acls = acls_decode(data);
    resource.name = name;
    acl_model_put(a->model, &resource, path, acls);
}

void authorizer_feed(struct authorizer *a, const struct commit *commit)
{
    pthread_mutex_lock(&a->lock);
    for (const struct change *c = commit->changes; a->model && c < commit->changes + commit->n_changes; c++)
        put_node(a, c->path, c->type == NODE_DELETED ? NULL : c->data);
    pthread_mutex_unlock(&a->lock);
}

/* A commit that the mirror gets meanwhile waits in authorizer_feed(), and is applied afterwards. */
static void load(struct authorizer *a)
{
    a->dialect = dialect_of(a->tree);
    a->model = acl_model_new();
    for (int8_t pattern = PATTERN_LITERAL; pattern <= (int8_t)PATTERN_PREFIXED; pattern++)
        for (int8_t type = ACL_RESOURCE_TOPIC; type < (int8_t)N_RESOURCE_TYPES; type++) {
            g_autofree char *parent = acl_parent(type, pattern);
            g_autoptr(GPtrArray) names = mirror_children(a->tree, parent);
            for (guint i = 0; names && i < names->len; i++) {
                g_autofree char *path = path_join(parent, names->pdata[i]);
                g_autoptr(Bytes) data = lookup_data(a->tree, path);
                put_node(a, path, data);
            }
        }
}

unsigned authorizer_allowed(
        struct authorizer *a, const struct acl_question *q, bool allows_everyone, int8_t operation, char **ret_deny)
{
    pthread_mutex_lock(&a->lock);
    if (!a->model)
        load(a);
    const struct acl_decision decision = acl_model_decide(a->model, q);
    if (ret_deny && (decision.operations[ACL_DENY] & OPERATION_BIT(operation)))
        *ret_deny = g_strdup(decision.files[operation]->path);
    pthread_mutex_unlock(&a->lock);
    return allows_everyone && !decision.has_files ? ~0U : decision.operations[ACL_ALLOW];
}
