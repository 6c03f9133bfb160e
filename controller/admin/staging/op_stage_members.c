/* Staging members, which means telling a hosted cluster which members a group has. */
#include <errno.h>
#include <string.h>
#include "controller/admin/groups/group_change.h"
#include "controller/admin/staging/staged_lines.h"
#include "controller/admin/staging/staging.h"
#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/stored_groups.h"

#define LIVE_ADVICE "The members of this one are its running consumers"

/* A few bytes such as `t-*` can stand for many partitions. */
enum { MAX_ASSIGNED = 1000000 };

struct staging {
    const char *name; /* the name of the group's directory */
    const char *text;
    struct query *query;
    struct member_lines lines;
    group_members changed; /* the members to store, with numbers in place of ALL_PARTITIONS */
    int32_t n_assigned;    /* the partitions of all those members */
};

/* Returns the member's line in the `members` file, in the query's memory. */
static const char *member_line(struct query *q, struct group_member *m)
{
    g_autoptr(GString) line = g_string_new(NULL);
    group_append_members(&(struct group){.members = {.items = m, .n = 1}}, line);
    return query_format(q, "%s", line->str);
}

/* Adds the partitions that `p` names, which must exist. A typo would otherwise stage a member that consumes nothing,
 * and a test that relies on that member would prove nothing. */
static void add_existing_partitions(
        struct query *q, GHashTable *topics, const struct group_partition *p, group_partitions *list)
{
    const struct topic_assignment *t = topic_cache_topic(topics, q->tree, p->topic);
    if (!lookup_topic_exists(q->tree, p->topic))
        query_fail(q, ENOENT, "topic %s does not exist", p->topic);
    else if (!t || t->partitions->len == 0)
        query_fail(q, ENOENT, "topic %s has no partitions yet", p->topic);
    else if (p->partition == ALL_PARTITIONS)
        for (guint k = 0; k < t->partitions->len; k++)
            group_partitions_add(
                    q->memory, list, p->topic, g_array_index(t->partitions, struct partition_assignment, k).partition);
    else if (topic_assignment_find(t, p->partition))
        group_partitions_add(q->memory, list, p->topic, p->partition);
    else
        query_fail(q, ENOENT, "topic %s has no partition %d", p->topic, p->partition);
}

static void add_change(struct staging *s, GHashTable *topics, const struct group_member *m)
{
    struct group_member *changed = wire_add(s->query->memory, s->changed);
    *changed = (struct group_member){.id = m->id, .client = m->client, .host = m->host};
    for (int32_t k = 0; k < m->assigned.n && s->query->failure.err == 0; k++) {
        add_existing_partitions(s->query, topics, &m->assigned.items[k], &changed->assigned);
        if (s->n_assigned + changed->assigned.n > MAX_ASSIGNED)
            query_fail(s->query, EFBIG, "one write can assign at most %d partitions", MAX_ASSIGNED);
    }
    s->n_assigned += changed->assigned.n;
}

/* Collects the members to store in `s->changed`. It skips the unchanged lines before the first change, so that the file
 * can be written back even after one of its topics has been deleted. */
static void find_changes(struct staging *s, const struct group *g)
{
    g_autoptr(GHashTable) stored = group_index_members(&g->members), topics = topic_cache_new();
    WIRE_FOREACH (m, s->lines.members) {
        struct group_member *old = s->lines.removes_all ? NULL : g_hash_table_lookup(stored, m->id);
        bool is_unchanged = old && strcmp(member_line(s->query, old), member_line(s->query, m)) == 0;
        /* Keep an unchanged line after a changed one, because it can take a partition back from another member. */
        if (!is_unchanged || s->changed.n > 0)
            add_change(s, topics, m);
    }
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct staging *s = state;
    char *why = NULL;
    if (staging_refuses_live(a, "members", LIVE_ADVICE, plan))
        return;
    if (!member_lines_parse(s->query->memory, s->text, &s->lines, &why)) {
        plan_refuse_with(plan, EINVAL, why);
        return;
    }
    const struct group *g = read_group(s->query, s->name, /* offsets= */ false);
    if (g)
        find_changes(s, g);
    if (refuse_if_query_failed(s->query, plan) || !g)
        return;
    AUTO_TREE_EDIT edit = tree_edit_begin(a->mirror, plan->txn);
    if (s->lines.removes_all)
        stored_members_remove(&edit, g->id);
    stored_members_put(&edit, g, &s->changed);
    if (s->changed.n > 0)
        group_change_stores(a, s->name, plan);
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct staging *s = state;
    struct review *r = a->write->review;
    if (s->lines.removes_all)
        review_claim(r, a->write->request->path, NULL);
    WIRE_FOREACH (m, s->lines.members)
        review_claim(r, a->write->request->path, m->id);
    if (plan->type != PLAN_TXN)
        return;
    review_bind(r, "the lines", "%s", s->text);
    if (s->lines.removes_all)
        review_change(r, "removes the members of group %s", s->name);
    if (s->changed.n > 0)
        review_change(r, "stages %d member%s of group %s", s->changed.n, s->changed.n == 1 ? "" : "s", s->name);
}

void admin_stage_members(const struct admin *a, const char *group, const char *text, struct plan *ret)
{
    staging_run(a, prepare, review, &(struct staging){.name = group, .text = text, .query = a->write->query}, ret);
}
