/* `groups` and `topics/T/groups`. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/readers/groups.h"
#include "controller/state/files.h"
#include "fs/tree/path.h"

/* ---- all groups ---- */

void list_groups(struct state_file *f)
{
    group_list groups;
    list_all_groups(f->query, &groups);
    state_directory(&f->content, NULL, STATE_DIRECTORY);
    WIRE_FOREACH (g, groups)
        g_ptr_array_add(f->content.names, g_strdup(g->name));
}

void read_topic_groups(struct state_file *f)
{
    struct inventory v;
    group_list groups;
    /* The offsets of a topic that the user may not describe would be missing without an error. */
    if (!read_topic(f->query, f->topic, &v) || !read_all_groups(f->query, &groups))
        return;
    WIRE_FOREACH (g, groups) {
        g_autoptr(GHashTable) topics = group_topics(g);
        if (g_hash_table_contains(topics, f->topic))
            g_string_append_printf(f->text, "%s\n", g->name);
        else
            check_topics_known(f->query, g);
    }
    if (f->text->len == 0)
        check_subscriptions_known(f->query, &groups);
}

/* ---- the group of the path ---- */

void find_group(struct state_file *f)
{
    check_group_exists(f->query, f->group);
}

void read_group_state(struct state_file *f)
{
    const struct group *g = read_group(f->query, f->group, false);
    if (!g)
        return;
    group_require_current(f->query, g, g->members.n == 0);
    append_field(f->text, g->state, "\n");
}

void read_group_members(struct state_file *f)
{
    const struct group *g = read_group(f->query, f->group, false);
    if (!g)
        return;
    group_require_current(f->query, g, g->members.n == 0);
    group_append_members(g, f->text);
}

/* ---- its offsets ---- */

static bool looks_caught_up(const struct group *g)
{
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (!group_partition_lag(p, &lag) || lag != 0)
            return false;
    }
    return true;
}

void read_group_offsets(struct state_file *f)
{
    const struct group *g = read_group_with_ends(f->query, f->group);
    if (!g)
        return;
    query_tolerate(f->query, "end offsets");
    group_require_current(f->query, g, looks_caught_up(g));
    group_append_offsets(g, f->text);
}

void read_group_lag(struct state_file *f)
{
    const struct group *g = read_group_with_ends(f->query, f->group);
    const struct group_partition *unread = NULL;
    int64_t sum = 0;
    if (!g)
        return;
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (!group_partition_lag(p, &lag))
            unread = !unread && p->committed < 0 && p->end > p->start ? p : unread;
        else if (lag >= 0)
            sum = add_saturating(sum, lag);
        else
            query_fail(f->query, ERANGE, "group %s has committed offset %" PRId64 " in %s-%d, which ends at %" PRId64,
                    g->name, p->committed, p->topic, p->partition, p->end);
    }
    if (sum == 0 && unread)
        query_fail(f->query, ENODATA,
                "group %s has committed no offset in %s-%d, which has messages, so its lag is unknown", g->name,
                unread->topic, unread->partition);
    group_require_current(f->query, g, sum == 0);
    append_number(f->text, sum, "\n");
}
