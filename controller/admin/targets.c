#include "controller/admin/targets.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include "controller/admin/write_polls.h"
#include "controller/admin/topics/usage_preview.h"
#include "controller/admin/readers/empty_searches.h"
#include "controller/admin/readers/live.h"

const char *target_name(struct query *q, const struct target *t)
{
    return query_format(q, "%s-%d", t->topic, t->partition);
}

target_list targets_of_topic(const target_list *all, const struct target *first)
{
    target_list list = {.items = (struct target *)first};
    while (all->n > 0 && first + list.n < all->items + all->n && first[list.n].topic == first->topic)
        list.n++;
    return list;
}

int64_t target_highest(const struct target *t)
{
    return t->is_guess ? t->end : t->offset;
}

int64_t target_lowest(const struct target *t)
{
    return t->is_guess ? t->start : t->offset;
}

static int compare_targets(const void *a, const void *b)
{
    const struct target *x = a, *y = b;
    int order = strcmp(x->topic, y->topic);
    return order != 0 ? order : id_compare(&x->partition, &y->partition);
}

/* ---- from positions to partitions ---- */

struct expansion {
    struct query *query;
    const struct group *group;
    GHashTable *taken; /* the set of the TOPIC-PARTITION and TOPIC-* names that already have targets */
    target_list *targets;
};

static void add_target(struct expansion *e, const struct topic_info *topic, int32_t partition, const struct position *p)
{
    const struct group_partition *old = e->group ? group_find_offset(e->group, topic->name, partition) : NULL;
    struct target t = {topic->name, partition, p, UNKNOWN, UNKNOWN, UNKNOWN, -1,
            old ? MAX(old->committed, UNKNOWN) : UNKNOWN, old ? old->metadata : NULL, false, topic->uncounted, false,
            false};
    if (!g_hash_table_add(e->taken, (char *)target_name(e->query, &t)))
        return;
    /* Accept the committed offset unchecked, even if it is out of range or its topic is gone, so that the lines of an
     * offsets file can always be written back. */
    if (p->kind == POSITION_OFFSET && t.committed >= 0 && p->value == t.committed && !p->metadata) {
        t.offset = t.committed;
        t.unchanged = true;
    }
    bool needs_partition = !t.unchanged && !(p->kind == POSITION_NONE && t.committed >= 0);
    if (needs_partition && topic->gone)
        query_fail(e->query, ENOENT, "topic %s does not exist", topic->name);
    else if (needs_partition && topic->unknown.err != 0)
        query_fail_with(e->query, topic->unknown);
    else if (needs_partition && !topic_partition_info(topic, partition))
        query_fail(e->query, ENOENT, "topic %s has no partition %d", topic->name, partition);
    *wire_add(e->query->memory, *e->targets) = t;
}

static void add_all_partitions(struct expansion *e, const struct topic_info *topic, const struct position *p)
{
    int32_t before = e->targets->n;
    if (!g_hash_table_add(e->taken, (char *)query_format(e->query, "%s-*", topic->name)))
        return;
    WIRE_FOREACH (partition, topic->partitions)
        add_target(e, topic, partition->id, p);
    for (int32_t k = 0; topic->gone && p->kind == POSITION_NONE && e->group && k < e->group->offsets.n; k++)
        if (strcmp(e->group->offsets.items[k].topic, topic->name) == 0)
            add_target(e, topic, e->group->offsets.items[k].partition, p);
    /* If the topic has no partitions, add an impossible one, so that add_target() fails the query with the reason. */
    if (topic->partitions.n == 0 && e->targets->n == before)
        add_target(e, topic, INT32_MAX, p);
}

static bool expand_positions(struct query *q, const position_list *positions, const struct group *group,
        struct inventory *v, target_list *ret)
{
    g_autoptr(GHashTable) taken = g_hash_table_new(g_str_hash, g_str_equal);
    struct expansion e = {q, group, taken, ret};
    topic_names names = {0};
    WIRE_FOREACH (p, *positions)
        if (g_hash_table_add(taken, (char *)p->topic))
            *wire_add(q->memory, names) = p->topic;
    g_hash_table_remove_all(taken);
    if (!q->reader->topics(q, v, &names))
        return false;
    for (int32_t k = positions->n; k-- > 0 && q->failure.err == 0;) {
        const struct position *p = &positions->items[k];
        if (p->partition == ALL_PARTITIONS)
            add_all_partitions(&e, inventory_topic(v, p->topic), p);
        else
            add_target(&e, inventory_topic(v, p->topic), p->partition, p);
    }
    WIRE_SORT(*ret, compare_targets);
    return q->failure.err == 0;
}

/* ---- from positions to offsets ---- */

/* Reads the offsets of only the targets' partitions, so that no other partition can fail the query. */
static void read_offsets(struct query *q, struct inventory *v, const target_list *targets)
{
    WIRE_FOREACH (topic, v->topics) {
        int32_t kept = 0;
        WIRE_FOREACH (p, topic->partitions) {
            const struct target key = {.topic = topic->name, .partition = p->id};
            const struct target *t = WIRE_SEARCH(*targets, &key, compare_targets);
            p->time_ms = t && t->position->kind == POSITION_TIME ? MAX(t->position->value, 1) : 0;
            if (t && !t->unchanged)
                topic->partitions.items[kept++] = *p;
        }
        topic->partitions.n = kept;
    }
    q->reader->offsets(q, v, OFFSET_START | OFFSET_END | OFFSET_AT_TIME);
    correct_empty_searches(q, v);
}

static int64_t offset_of_position(const struct position *position, const struct partition_info *p)
{
    if (position->kind == POSITION_OFFSET)
        return position->value;
    if (position->kind == POSITION_TIME && p->start < p->end)
        return CLAMP(p->at_time, p->start, p->end);
    return position->kind == POSITION_EARLIEST ? p->start : p->end;
}

static void resolve_offset(
        struct query *q, struct target *t, const struct partition_info *p, bool of_group, struct failure unread)
{
    if (p) {
        t->start = p->start;
        t->end = p->end;
        t->leader = p->leader;
        t->stalled = p->stalled;
        t->is_guess = p->is_guess;
    }
    if (t->position->kind == POSITION_NONE) {
        t->unchanged = t->committed < 0;
        return;
    }
    if (!p || t->start < 0 || t->end < 0 ||
            (t->position->kind == POSITION_TIME && t->start < t->end && p->at_time < 0)) {
        query_fail_with(q, unread);
        query_fail(q, EPROTO, "the offsets of %s are unknown", target_name(q, t));
        return;
    }
    if (p->search_is_unchecked) {
        query_fail(q, EOPNOTSUPP,
                "Kafka finds no message of that time or later in %s, but before Kafka 3.0 that answer can be wrong. "
                "For this partition, write an offset, or latest for its end",
                target_name(q, t));
        return;
    }
    t->offset = offset_of_position(t->position, p);
    bool checked = !t->uncounted;
    if (t->offset < 0 || (checked && (t->offset > t->end || (of_group && t->offset < t->start))))
        query_fail(q, ERANGE,
                "offset %" PRId64 " is outside %s, which runs from %" PRId64 " to %" PRId64
                ". For its ends, write earliest or latest",
                t->offset, target_name(q, t), t->start, t->end);
    else if (t->is_guess)
        t->unchanged = false;
    else if (of_group)
        t->unchanged = t->offset == t->committed &&
                       (!t->position->metadata || g_strcmp0(t->position->metadata, t->committed_metadata) == 0);
    else
        t->unchanged = t->offset <= t->start && (checked || t->position->kind == POSITION_EARLIEST);
}

/* Reads the targets' topics into the tree again, because undo steps and confirmations check the topic ids. */
static bool reread_topics(const struct admin *a, const target_list *targets, struct plan *plan)
{
    bool one = targets->items[0].topic == targets->items[targets->n - 1].topic;
    const char *path =
            one ? query_format(a->write->query, "/brokers/topics/%s", targets->items->topic) : "/brokers/topics";
    return (!a->write->review || admin_catch_up(a, "topics", plan)) && admin_reread(a, path, plan);
}

static void warn_of_guesses(struct query *q, const target_list *targets, struct plan *plan)
{
    const struct target *first = NULL;
    int32_t others = 0;
    WIRE_FOREACH (t, *targets) {
        if (t->is_guess && first)
            others++;
        else if (t->is_guess)
            first = t;
    }
    if (!first)
        return;
    const char *more = "";
    if (others > 0)
        more = query_format(q, ". The same holds for %d more partition%s", others, others == 1 ? "" : "s");
    plan_warn(plan,
            "the position is a guess, because " CLONE_TIMES ": in %s it takes offset %" PRId64
            " for that time, and the real cluster may find any from %" PRId64 " to %" PRId64 "%s",
            target_name(q, first), first->offset, first->start, first->end, more);
}

bool targets_resolve(const struct admin *a, const position_list *positions, const struct group *group, target_list *ret,
        struct plan *plan)
{
    struct query *q = a->write->query;
    struct inventory v;
    *ret = (target_list){0};
    if (positions->n == 0)
        return true;
    if (!expand_positions(q, positions, group, &v, ret))
        return !refuse_if_query_failed(q, plan);
    if (!reread_topics(a, ret, plan))
        return false;
    read_offsets(q, &v, ret);
    if (group && a->write->review)
        live_find_stalled(q, &v);
    struct failure unread = query_take_failure(q);
    WIRE_FOREACH (t, *ret)
        if (!t->unchanged)
            resolve_offset(
                    q, t, topic_partition_info(inventory_topic(&v, t->topic), t->partition), group != NULL, unread);
    warn_of_guesses(q, ret, plan);
    return !refuse_if_query_failed(q, plan);
}

void targets_reread_starts(struct query *q, target_list *targets)
{
    struct inventory v = {0};
    FOREACH_TOPIC_OF (of_topic, targets) {
        struct topic_info *topic = wire_add(q->memory, v.topics);
        topic->name = of_topic.items->topic;
        WIRE_FOREACH (t, of_topic)
            add_partition(q, topic, t->partition)->leader = t->leader;
    }
    q->reader->offsets(q, &v, OFFSET_START);
    query_take_failure(q);
    WIRE_FOREACH (t, *targets)
        t->start = MAX(t->start, topic_partition_info(inventory_topic(&v, t->topic), t->partition)->start);
}

/* ---- for -o confirm ---- */

void targets_pin(const struct admin *a, const target_list *targets)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    bool has_guess = false;
    FOREACH_TOPIC_OF (of_topic, targets) {
        review_bind_topic(a, of_topic.items->topic);
        WIRE_FOREACH (t, of_topic) {
            position_append(lines, t->topic, t->partition, t->offset, t->position->metadata);
            has_guess |= t->is_guess;
        }
    }
    /* Keep the written text if an offset is only a guess. The guessed number could equal the current offset, and the
     * confirmed write would then differ from its preview. */
    if (!has_guess)
        review_pin(a->write->review, lines->str);
}

static const char *shown_offset(struct query *q, int64_t offset)
{
    return offset < 0 ? "none" : query_format(q, "%" PRId64, offset);
}

/* Counts the messages that the new offset skips or deletes. A missing old offset counts as the partition's start, and a
 * missing new one as its end, because a group without an offset may start anywhere. */
static int64_t count_passed(const struct target *t, bool from_start)
{
    int64_t now = from_start || t->committed < 0 ? t->start : t->committed;
    return MAX((t->offset < 0 ? t->end : t->offset) - MAX(now, 0), 0);
}

static int compare_passed(const void *a, const void *b, void *from_start)
{
    int64_t x = count_passed(a, *(bool *)from_start), y = count_passed(b, *(bool *)from_start);
    return (x < y) - (x > y);
}

const char *targets_describe(struct query *q, const target_list *targets, bool from_start)
{
    g_autoptr(GArray) listed = g_array_new(FALSE, FALSE, sizeof(struct target));
    g_autoptr(GString) text = g_string_new(NULL);
    g_array_append_vals(listed, targets->items, (guint)targets->n);
    int32_t more = targets->n - REVIEW_MAX_PARTITIONS;
    if (more > 0) {
        g_array_sort_with_data(listed, compare_passed, &from_start);
        g_array_set_size(listed, REVIEW_MAX_PARTITIONS);
    }
    for (guint i = 0; i < listed->len; i++) {
        const struct target *t = &g_array_index(listed, struct target, i);
        g_string_append_printf(text, "%s%s %s -> %s", i > 0 ? ", " : "", target_name(q, t),
                shown_offset(q, from_start ? t->start : t->committed), shown_offset(q, t->offset));
    }
    if (more > 0)
        g_string_append_printf(text, " and %d more partition%s", more, more == 1 ? "" : "s");
    return query_format(q, "%s", text->str);
}
