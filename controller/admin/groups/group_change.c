#include "controller/admin/groups/group_change.h"

#include <inttypes.h>
#include <string.h>
#include "controller/admin/record.h"
#include "controller/admin/undo.h"
#include "controller/admin/readers/group_barrier.h"
#include "controller/admin/readers/groups.h"
#include "fs/base/text.h"

static bool only_deletes_offsets(const position_list *positions)
{
    if (!positions || positions->n == 0)
        return false;
    WIRE_FOREACH (p, *positions)
        if (p->kind != POSITION_NONE)
            return false;
    return true;
}

/* Returns why the group's members prevent the change, or NULL if they do not. The text follows "group G has N members".
 * Kafka only lets such a group delete offsets of topics that no member subscribes to. It decides that for each
 * partition, so all positions are checked here first, and a write is not applied in part. */
static const char *why_members_prevent_change(const struct group_change *c, const position_list *positions)
{
    const struct group *g = c->group;
    if (!only_deletes_offsets(positions) || g->other_protocol)
        return ": stop its consumers first";
    if (g->assignments_hidden)
        return " and is rebalancing, so its topics are unknown: try again, or stop its consumers first";
    g_autoptr(GHashTable) subscribed = group_subscribed_topics(g);
    WIRE_FOREACH (p, *positions)
        if (g_hash_table_contains(subscribed, p->topic))
            return query_format(c->query, " and subscribes to topic %s: stop its consumers first", p->topic);
    return NULL;
}

bool group_change_begin(struct group_change *c, const position_list *positions, struct plan *plan)
{
    struct query *q = c->query;
    struct group *g = c->group = read_group(q, c->name, /* offsets= */ true);
    c->directory = query_format(q, ".state/groups/%s", c->name);
    if (!g)
        return !refuse_if_query_failed(q, plan);
    const char *type = g->type == GROUP_SHARE ? "share" : g->type == GROUP_STREAMS ? "streams" : NULL;
    g_autofree char *members = text_shell_word(query_format(q, "%s/members", c->directory));
    const char *refusal = g->members.n > 0 ? why_members_prevent_change(c, positions) : NULL;
    if (type)
        plan_refuse(plan, EOPNOTSUPP, "%s is a %s group: use kafka-%s-groups.sh", g->name, type, type);
    else if (refusal)
        plan_refuse(plan, EBUSY, "group %s has %d member%s%s. To see them: cat %s", g->name, g->members.n,
                g->members.n == 1 ? "" : "s", refusal, members);
    else if (g->view == VIEW_MAY_BE_STALE)
        plan_warn(plan, "the old offsets of group %s may be out of date, also in .state/undo: " STALE_COORDINATOR,
                g->name, g->coordinator);
    group_merge_assignments(q->memory, g);
    return plan->type == PLAN_TXN;
}

struct made_group {
    struct readers *readers;
    char *name;
};

/* Drops the mount's own entry for the group if the transaction has committed, because the tree then has the group. */
static void forget_if_committed(void *arg, enum txn_fate fate)
{
    g_autofree struct made_group *g = arg;
    if (fate == TXN_COMMITTED)
        forget_group(g->readers, g->name);
    g_free(g->name);
}

void group_change_stores(const struct admin *a, const char *name, struct plan *plan)
{
    struct made_group *made_group = g_new(struct made_group, 1);
    *made_group = (struct made_group){a->readers, g_strdup(name)};
    plan_on_end(plan, forget_if_committed, made_group);
}

/* Returns the most messages that the group can skip. Without a valid offset, auto.offset.reset decides where it reads.
 * So an invalid old offset counts as the partition's start, and a deleted offset as its end. */
static int64_t count_skipped(const struct target *t)
{
    bool valid = t->committed >= t->start && t->committed <= t->end;
    return MAX((t->offset < 0 ? t->end : target_highest(t)) - (valid ? t->committed : t->start), 0);
}

/* Returns whether the new offset may skip messages in a hosted topic whose start and end offsets are unknown. Such a
 * topic is assumed to have messages. */
static bool may_skip_uncounted(const struct target *t)
{
    return t->position->kind != POSITION_EARLIEST &&
           (t->position->kind != POSITION_OFFSET || t->offset > MAX(t->committed, 0));
}

const char *group_change_skips(const struct group_change *c)
{
    int64_t sum = 0;
    bool unknown = c->group->view == VIEW_MAY_BE_STALE, deletes_offset = false, at_least = false, uncounted = false;
    WIRE_FOREACH (t, c->targets) {
        deletes_offset |= t->offset < 0;
        at_least |= t->offset < 0 && t->stalled;
        if (t->uncounted)
            uncounted |= may_skip_uncounted(t);
        else if (t->start < 0 || t->end < 0)
            unknown = true;
        else
            sum = add_saturating(sum, count_skipped(t));
    }
    unknown |= uncounted;
    if (sum == 0 && !unknown && !deletes_offset)
        return NULL;
    g_autofree char *messages = usage_messages(uncounted, unknown ? -1 : sum, at_least);
    return query_format(c->query, "%s can skip %s%s", c->group->name, messages,
            deletes_offset && !unknown ? ", and those that arrive before it starts" : "");
}

/* Returns the most messages that the group can read again. The distance between two offsets is an upper bound even
 * where the partition's ends are unknown. Without an offset, auto.offset.reset may send the group to the start. */
static int64_t count_reread(const struct target *t)
{
    int64_t reached = t->committed;
    if (!t->uncounted && t->end >= 0)
        reached = MIN(reached, t->end);
    int64_t next = target_lowest(t);
    if (next < 0)
        next = MAX(t->start, 0);
    return MAX(reached - next, 0);
}

const char *group_change_rereads(const struct group_change *c)
{
    int64_t sum = 0;
    bool unknown = c->targets.n > 0 && c->group->view == VIEW_MAY_BE_STALE;
    WIRE_FOREACH (t, c->targets)
        sum = add_saturating(sum, count_reread(t));
    if (sum == 0 && !unknown)
        return NULL;
    g_autofree char *messages = usage_messages(/* uncounted= */ false, unknown ? -1 : sum, /* at_least= */ false);
    return query_format(c->query, "%s reads %s again", c->group->name, messages);
}

static void append_lines_as_shell_words(GString *out, const GString *lines)
{
    g_auto(GStrv) split = g_strsplit(lines->str, "\n", -1);
    for (char **line = split; *line && **line; line++) {
        g_autofree char *word = text_shell_word(*line);
        g_string_append_printf(out, " %s", word);
    }
}

/* Adds the command that restores one topic's old offsets to `.state/undo`. Each topic has its own command, because a
 * write is refused whole if retention has passed one of its offsets. */
static void undo_topic(const struct group_change *c, const target_list *targets, struct plan *plan)
{
    struct query *q = c->query;
    const struct record *record = plan->record;
    bool recreates = false; /* The undo needs a mkdir, because Kafka may delete a group with its last offset. */
    g_autoptr(GString) before = g_string_new(NULL), after = g_string_new(NULL), invalid = g_string_new(NULL);
    WIRE_FOREACH (t, *targets) {
        if (g_hash_table_size(record->done) > 0 && !g_hash_table_contains(record->done, target_name(q, t)))
            continue;
        if (!t->uncounted && t->committed >= 0 && t->end >= 0 && (t->committed < t->start || t->committed > t->end)) {
            g_string_append_printf(invalid, ", %" PRId64 " in %s", t->committed, target_name(q, t));
            continue;
        }
        position_append(before, t->topic, t->partition, t->committed, t->committed_metadata);
        recreates |= t->offset < 0;
        position_append(after, t->topic, t->partition, t->offset, NULL);
    }
    if (invalid->len > 0)
        undo_comment(plan, NULL, "these offsets of group %s were out of range: %s", c->group->name, invalid->str + 2);
    if (before->len == 0)
        return;
    g_autofree char *directory = text_shell_word(c->directory);
    g_autoptr(GString) condition = g_string_new(NULL), command = g_string_new(NULL);
    g_string_printf(condition, "committed %s", directory);
    append_lines_as_shell_words(condition, after);
    undo_require_same_topic(condition, q->tree, targets->items->topic);
    if (recreates)
        g_string_printf(command, "mkdir -p %s && ", directory);
    append_lines_as_shell_words(g_string_append(command, "printf '%s\\n'"), before);
    g_string_append_printf(command, " >> %s/offsets", directory);
    undo_step(plan, condition->str, command->str);
}

void group_change_undo(const struct group_change *c, struct plan *plan)
{
    if (c->targets.n > 0)
        record_detail(plan, "%s", targets_describe(c->query, &c->targets, /* from_start= */ false));
    FOREACH_TOPIC_OF (of_topic, &c->targets)
        undo_topic(c, &of_topic, plan);
}
