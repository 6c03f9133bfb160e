#include "controller/admin/readers/second_reading.h"

#include "controller/admin/readers/groups.h"
#include "controller/admin/readers/unread_offsets.h"

typedef bool partition_test(const struct group *g, const struct group_partition *p);

/* Returns new copies of the groups that have such a partition. One that could not be read has no state. */
static group_list describe_again(struct query *q, const group_list *groups, partition_test *is_suspect)
{
    group_list again = {0};
    WIRE_FOREACH (g, *groups) {
        bool has_suspect = false;
        WIRE_FOREACH (p, g->offsets)
            has_suspect |= is_suspect(g, p);
        if (has_suspect)
            *wire_add(q->memory, again) = (struct group){
                    .id = g->id, .name = g->name, .type = g->type, .coordinator = g->coordinator, .view = g->view};
    }
    if (again.n > 0)
        q->reader->describe_groups(q, &again, /* offsets= */ true);
    WIRE_FOREACH (g, again) {
        if (q->failure.err != 0 && !g->offsets_fetched)
            g->state = NULL;
        group_sort_offsets(g);
    }
    return again;
}

/* ---- beyond the end ---- */

static bool is_beyond_end(const struct group *g, const struct group_partition *p)
{
    return group_commit_is_judged(g, p) && count_beyond_end(p) > 0;
}

/* The topic may have been created again between the two responses, or the consumer may just have reset its offset. */
void confirm_commits_beyond_end(struct query *q, const group_list *groups)
{
    const group_list again = describe_again(q, groups, is_beyond_end);
    read_group_ends(q, &again, NULL);
    WIRE_FOREACH (second, again) {
        struct group *g = groups_find(groups, second->id);
        g->ends_known &= second->state && second->ends_known;
        WIRE_FOREACH (p, g->offsets) {
            if (!is_beyond_end(g, p))
                continue;
            const struct group_partition *now = group_find_offset(second, p->topic, p->partition);
            bool was_assigned = p->is_assigned;
            if (!second->state)
                p->end = UNKNOWN;
            else if (now)
                *p = *now;
            else
                p->committed = UNKNOWN;
            p->is_assigned = was_assigned;
        }
    }
}

/* ---- before the start ---- */

static bool is_before_start(const struct group *g, const struct group_partition *p)
{
    return group_commit_is_judged(g, p) && count_before_start(p) > 0;
}

/* Other groups share the partition, so this group gets a copy. */
static void forget_start(struct query *q, struct group_partition *p)
{
    struct partition_info *copy = arena_alloc(q->memory, sizeof *copy);
    *copy = *p->log;
    copy->start = UNKNOWN;
    p->log = copy;
}

/* Kafka Streams deletes messages as soon as it has committed them. So only a commit that was read after the start shows
 * that messages were lost. */
void confirm_commits_before_start(struct query *q, const group_list *groups)
{
    const group_list again = describe_again(q, groups, is_before_start);
    WIRE_FOREACH (second, again) {
        const struct group *g = groups_find(groups, second->id);
        WIRE_FOREACH (p, g->offsets) {
            if (!is_before_start(g, p))
                continue;
            const struct group_partition *now = group_find_offset(second, p->topic, p->partition);
            if (!second->state) {
                forget_start(q, p);
            } else if (now) {
                p->committed = CLAMP(now->committed, p->committed, p->end);
                if (now->lag >= 0)
                    p->lag = MIN(p->lag, now->lag);
            }
        }
    }
}
