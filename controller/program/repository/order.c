#include "controller/program/repository/order.h"

static void step_free(void *item)
{
    struct acl_step *s = item;
    g_array_unref(s->before);
    g_array_unref(s->after);
    g_array_unref(s->entries);
    g_free(item);
}

/* Appends the entries of `some` that have this permission, or any for ACL_ANY, and that `except` lacks. `some` and
 * `except` may be NULL. Returns `to`. */
static GArray *select_entries(GArray *to, const GArray *some, int8_t permission, const GArray *except)
{
    for (guint i = 0; some && i < some->len; i++) {
        const struct acl *acl = &g_array_index(some, struct acl, i);
        if ((permission == ACL_ANY || acl->permission == permission) && !acls_contain(except, acl))
            acls_add(to, acl);
    }
    return to;
}

static GArray *entries_for_phase(
        enum acl_phase phase, const struct acl_resource *r, const GArray *now, const GArray *wanted)
{
    GArray *entries = acls_decode(NULL);
    bool are_first = r->type == ACL_RESOURCE_CLUSTER && !now;
    if (are_first != (phase == ADD_FIRST_OF_CLUSTER))
        return entries;
    if (phase == ADD_DENY || are_first)
        select_entries(entries, wanted, ACL_DENY, now);
    if (phase == ADD_ALLOW || are_first)
        select_entries(entries, wanted, ACL_ALLOW, now);
    if (phase == REMOVE_ALLOW)
        select_entries(entries, now, ACL_ALLOW, wanted);
    if (phase == REMOVE_DENY)
        select_entries(entries, now, ACL_DENY, wanted);
    return entries;
}

static void add_steps(struct acl_order *order, struct difference *d, const struct acl_resource *r)
{
    const GArray *now = d->old ? d->old->acls : NULL;
    for (enum acl_phase phase = 0; phase < N_ACL_PHASES; phase++) {
        g_autoptr(GArray) entries = entries_for_phase(phase, r, now, d->wanted ? d->wanted->acls : NULL);
        if (entries->len == 0)
            continue;
        struct acl_step step = {.resource = *r,
                .before = select_entries(acls_decode(NULL), now, ACL_ANY, NULL),
                .after = select_entries(acls_decode(NULL), now, ACL_ANY, entries),
                .entries = g_array_ref(entries),
                .removes = phase >= REMOVE_ALLOW};
        if (!step.removes)
            select_entries(step.after, entries, ACL_ANY, NULL);
        g_ptr_array_add(order->phases[phase], g_memdup2(&(struct ordered_step){step, d}, sizeof(struct ordered_step)));
        now = step.after;
    }
}

static int cluster_last(const void *a, const void *b)
{
    const struct acl_step *x = *(struct acl_step *const *)a, *y = *(struct acl_step *const *)b;
    return (x->resource.type == ACL_RESOURCE_CLUSTER) - (y->resource.type == ACL_RESOURCE_CLUSTER);
}

void acl_order_init(struct acl_order *order, const GPtrArray *differences)
{
    for (enum acl_phase phase = 0; phase < N_ACL_PHASES; phase++)
        order->phases[phase] = g_ptr_array_new_with_free_func(step_free);
    for (guint i = 0; i < differences->len; i++) {
        struct difference *d = differences->pdata[i];
        struct acl_resource resource;
        if (d->subject->type == DEFINES_ACLS && acl_resource_of(d->subject->path, &resource))
            add_steps(order, d, &resource);
    }
    /* Remove the Allow entries of Cluster last, because the administrator may need them for the other removals. */
    g_ptr_array_sort(order->phases[REMOVE_ALLOW], cluster_last);
}

void acl_order_clear(struct acl_order *order)
{
    for (enum acl_phase phase = 0; phase < N_ACL_PHASES; phase++)
        g_clear_pointer(&order->phases[phase], g_ptr_array_unref);
}
