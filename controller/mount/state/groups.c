/* `groups`. */
#include "controller/admin/readers/groups.h"
#include "controller/mount/state/files.h"

void list_groups(struct state_file *f)
{
    group_list groups;
    list_all_groups(f->query, &groups);
    state_directory(&f->content, NULL, STATE_DIRECTORY);
    WIRE_FOREACH (g, groups)
        g_ptr_array_add(f->content.names, g_strdup(g->name));
}

void find_group(struct state_file *f)
{
    check_group_exists(f->query, f->group);
}

static bool needs_ends(const struct state_file *f)
{
    return f->variant == GROUP_FILE_OFFSETS || f->variant == GROUP_FILE_LAG;
}

static void show_group(struct state_file *f, const struct group *g)
{
    struct query *q = f->query;
    switch (f->variant) {
    case GROUP_FILE_STATE:
        group_require_current(q, g, g->members.n == 0);
        append_field(f->text, g->state, "\n");
        break;
    case GROUP_FILE_MEMBERS:
        group_require_current(q, g, g->members.n == 0);
        group_append_members(g, f->text);
        break;
    case GROUP_FILE_OFFSETS:
        query_tolerate(q, "end offsets");
        group_require_current(q, g, group_looks_caught_up(g));
        group_append_offsets(g, "", f->text);
        break;
    default:
        append_number(f->text, group_lag(q, g), "\n");
    }
}

void read_group_file(struct state_file *f)
{
    struct query *q = f->query;
    const struct group *g = needs_ends(f) ? read_group_with_ends(q, f->group) : read_group(q, f->group, false);
    if (g)
        show_group(f, g);
}

/* A group with any doubt is read singly, which gives its own warning or error. */
void sweep_group_files(struct state_file *f)
{
    group_list groups;
    if (!survey_groups(f->query, &groups, needs_ends(f)))
        return;
    query_take_failure(f->query);
    WIRE_FOREACH (g, groups) {
        if (!g->state || g->view == VIEW_MAY_BE_STALE || (needs_ends(f) && !g->ends_known))
            continue;
        show_group(f, g);
        keep_swept(f, g->name);
    }
}
