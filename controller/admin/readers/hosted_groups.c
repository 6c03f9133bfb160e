#include "controller/admin/readers/hosted_groups.h"

#include "controller/admin/readers/stored_groups.h"

void hosted_list_groups(struct query *q, const char *wanted, group_list *groups)
{
    g_autofree char *id = wanted ? group_id_of(wanted) : NULL; /* A shortened name does not tell its id. */
    *groups = id ? (group_list){0} : stored_groups_list(q->tree, q->memory);
    if (id && stored_group_exists(q->tree, id))
        groups_add(q->memory, groups, id);
}

void hosted_describe_groups(struct query *q, group_list *groups, bool offsets)
{
    WIRE_FOREACH (g, *groups) {
        stored_group_read_members(q->tree, q->memory, g);
        if (offsets)
            stored_group_read_offsets(q->tree, q->memory, g);
    }
}
