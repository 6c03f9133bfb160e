#include "controller/program/clone/clone_core.h"

static void clear_broker(void *p)
{
    struct clone_broker *b = p;
    g_free(b->rack);
    g_free(b->properties);
}

struct clone *clone_new(struct mirror *original, const char *cluster_id, const GPtrArray *files, const GArray *starting,
        const struct contents *contents)
{
    struct clone *c = g_new0(struct clone, 1);
    c->original = original;
    c->cluster_id = cluster_id;
    c->contents = contents;
    c->dialect = dialect_of(original);
    c->brokers = g_array_new(FALSE, TRUE, sizeof(struct clone_broker));
    g_array_set_clear_func(c->brokers, clear_broker);
    c->assumed = g_ptr_array_new_with_free_func(g_free);
    c->left_out = left_out_new();
    clone_find_brokers(c, files, starting);
    return c;
}

void clone_free(struct clone *c)
{
    g_array_unref(c->brokers);
    g_ptr_array_unref(c->assumed);
    g_array_unref(c->left_out);
    g_free(c);
}

const GArray *clone_brokers(const struct clone *c)
{
    return c->brokers;
}
