#include "controller/admin/acls/acl_states.h"

#include "controller/admin/write.h"
#include "controller/admin/readers/acls.h"

static void note_failure(AclStates *s, struct failure failure)
{
    if (failure.err != 0 && !s->why_incomplete)
        s->why_incomplete = failure.why;
}

static AclStates *states_new(void)
{
    AclStates *s = g_rc_box_new0(AclStates);
    s->before = acl_model_new();
    return s;
}

/* Derives `s->after` from `s->before`. */
static void apply_changes(AclStates *s, struct query *q, const struct acl_file_change *changes, guint n)
{
    s->after = acl_model_copy(s->before);
    for (const struct acl_file_change *c = changes; c < changes + n; c++)
        acl_model_put(s->after, &c->resource, c->path, c->after);
    note_failure(s, acls_resolve_networks(q, s->before));
    note_failure(s, acls_resolve_networks(q, s->after));
}

AclStates *acl_states_of_change(const struct admin *a, const struct acl_file_change *change)
{
    if (a->write->acl_states)
        return g_rc_box_acquire(a->write->acl_states);
    struct query *q = a->write->query;
    AclStates *s = states_new();
    g_autofree char *why = NULL;
    if (query_reread(q, "/kafka-acl", &why) != 0)
        s->why_incomplete = query_format(q, "%s", why);
    note_failure(s, acls_read(q, &change->resource, change->path, s->before));
    acl_model_put(s->before, &change->resource, change->path, change->before);
    apply_changes(s, q, change, 1);
    return s;
}

AclStates *acl_states_of_all(const struct admin *a, const GArray *changes)
{
    AclStates *s = states_new();
    for (int8_t type = ACL_RESOURCE_TOPIC; type < (int8_t)N_RESOURCE_TYPES; type++)
        note_failure(
                s, acls_read(a->write->query, &(struct acl_resource){type, PATTERN_LITERAL, "*"}, NULL, s->before));
    apply_changes(s, a->write->query, &g_array_index(changes, struct acl_file_change, 0), changes->len);
    return s;
}

static void states_clear(void *states)
{
    AclStates *s = states;
    acl_model_free(s->before);
    acl_model_free(s->after);
}

void acl_states_unref(AclStates *s)
{
    g_rc_box_release_full(s, states_clear);
}
