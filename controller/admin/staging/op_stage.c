/* Staging offsets and sizes, which means telling a hosted cluster to report them. A partition cannot be staged if it
 * may hold "adopted" messages, which a real Kafka has left in its log. */
#include <string.h>
#include "controller/admin/staging/staged_lines.h"
#include "controller/admin/staging/staging.h"
#include "controller/admin/readers/inventory.h"

struct staging {
    enum staged_kind kind;
    const char *text;
    const char *topic; /* the topic whose file is written; NULL if the file covers all topics */
    struct query *query;
    struct inventory inventory;
    GHashTable *assignments; /* a cache of the topics' assignments, from topic_cache_new() */
    GHashTable *offsets;     /* struct partition_info -> struct staged_offsets, in the query's memory */
    GHashTable *sizes;       /* struct partition_info -> GArray of struct staged_size */
};

static const char *name_of_kind(enum staged_kind kind)
{
    static const char *const names[] = {[STAGED_OFFSETS] = "offsets", [STAGED_SIZES] = "sizes"};
    return names[kind];
}

static void refuse_adopted(const struct staging *s, const char *topic, const struct partition_info *p)
{
    query_fail(s->query, EPERM, "%s-%d may hold adopted messages, so its %s cannot be staged", topic, p->id,
            name_of_kind(s->kind));
}

static void stage_offsets(struct staging *s, const struct staged_line *line, struct partition_info *p)
{
    if (p->adopted)
        refuse_adopted(s, line->topic, p);
    else
        g_hash_table_insert(s->offsets, p, (void *)&line->offsets);
}

/* Returns the partition's staged sizes. If the znode is missing or invalid, every replica starts at 0 bytes. */
static GArray *sizes_before(const struct staging *s, const char *topic, const struct partition_info *p)
{
    struct mirror *tree = s->query->tree;
    const struct partition_assignment *assigned = topic_cache_partition(s->assignments, tree, topic, p->id, NULL);
    GArray *sizes = assigned ? staged_sizes_read(tree, topic, assigned) : NULL;
    if (sizes)
        return sizes;
    sizes = g_array_new(FALSE, FALSE, sizeof(struct staged_size));
    WIRE_FOREACH (r, p->replicas)
        g_array_append_vals(sizes, &(struct staged_size){r->broker, 0}, 1);
    return sizes;
}

static void stage_size(
        struct staging *s, const struct staged_line *line, struct partition_info *p, const struct replica_info *r)
{
    GArray *sizes = g_hash_table_lookup(s->sizes, p);
    /* An unchanged size can be written back, even for a partition with adopted messages. */
    if (!sizes && r->bytes == line->bytes)
        return;
    if (p->adopted) {
        refuse_adopted(s, line->topic, p);
        return;
    }
    if (!sizes) {
        sizes = sizes_before(s, line->topic, p);
        g_hash_table_insert(s->sizes, p, sizes);
    }
    for (guint i = 0; i < sizes->len; i++)
        if (g_array_index(sizes, struct staged_size, i).broker == r->broker)
            g_array_index(sizes, struct staged_size, i).bytes = line->bytes;
}

/* Returns false if the line names a broker that has no replica of the partition. */
static bool stage_partition(struct staging *s, const struct staged_line *line, struct partition_info *p)
{
    if (s->kind == STAGED_OFFSETS) {
        stage_offsets(s, line, p);
        return true;
    }
    WIRE_FOREACH (r, p->replicas)
        if (line->broker == ALL_BROKERS || line->broker == r->broker)
            stage_size(s, line, p, r);
    return line->broker == ALL_BROKERS || partition_replica(p, line->broker);
}

static void stage_line(struct staging *s, const struct staged_line *line)
{
    struct query *q = s->query;
    const struct topic_info *t = inventory_topic(&s->inventory, line->topic);
    if (t->gone && !lookup_topic_exists(q->tree, t->name)) {
        query_fail(q, ENOENT, "topic %s does not exist", t->name);
    } else if (t->gone || (t->unknown.err == 0 && t->partitions.n == 0)) {
        query_fail(q, ENOENT, "topic %s has no partitions yet", t->name);
    } else if (t->unknown.err != 0) {
        query_fail_with(q, t->unknown);
    } else if (line->partition == ALL_PARTITIONS) {
        bool found = false;
        WIRE_FOREACH (p, t->partitions)
            found |= stage_partition(s, line, p);
        if (!found)
            query_fail(q, ENOENT, "broker %d has no replica of topic %s", line->broker, t->name);
    } else {
        struct partition_info *p = topic_partition_info(t, line->partition);
        if (!p)
            query_fail(q, ENOENT, "topic %s has no partition %d", t->name, line->partition);
        else if (!stage_partition(s, line, p))
            query_fail(q, ENOENT, "broker %d has no replica of %s-%d", line->broker, t->name, p->id);
    }
}

/* Drops the partitions that no line names. A long text arrives in many writes, and each of them would otherwise read
 * all logs of its topics. */
static void keep_named_partitions(struct inventory *v, const staged_lines *lines)
{
    g_autoptr(GHashTable) named = g_hash_table_new(NULL, NULL); /* the named partitions, and the topics to keep whole */
    WIRE_FOREACH (line, *lines) {
        struct topic_info *t = inventory_topic(v, line->topic);
        struct partition_info *p = topic_partition_info(t, line->partition);
        if (p)
            g_hash_table_add(named, p);
        else
            g_hash_table_add(named, t);
    }
    WIRE_FOREACH (t, v->topics) {
        int32_t kept = 0;
        WIRE_FOREACH (p, t->partitions)
            if (g_hash_table_contains(named, t) || g_hash_table_contains(named, p))
                t->partitions.items[kept++] = *p;
        t->partitions.n = kept;
    }
}

static void stage_lines(struct staging *s, const staged_lines *lines)
{
    struct query *q = s->query;
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    topic_names names = {0};
    WIRE_FOREACH (line, *lines) {
        if (s->topic && strcmp(line->topic, s->topic) != 0)
            query_fail(q, EINVAL, "this is the file of topic %s, but a line names %s", s->topic, line->topic);
        if (g_hash_table_add(seen, (char *)line->topic))
            *wire_add(q->memory, names) = line->topic;
    }
    if (q->failure.err != 0 || !q->reader->topics(q, &s->inventory, &names))
        return;
    keep_named_partitions(&s->inventory, lines);
    q->reader->logs(q, &s->inventory);
    for (int32_t k = 0; k < lines->n && q->failure.err == 0; k++)
        stage_line(s, &lines->items[k]);
}

/* Stores a partition's offsets. A time that is written back keeps its old milliseconds, which the file does not show.
 * Any change also deletes the STAGED_CLONED znode, so the time then applies to every message, not only the newest. */
static void put_offsets(
        struct mirror *tree, const char *topic, int32_t partition, struct staged_offsets now, struct plan *plan)
{
    struct staged_offsets old;
    bool is_valid = staged_offsets_read(tree, topic, partition, &old);
    if (is_valid && old.last_write_ms >= 0 && now.last_write_ms == old.last_write_ms - old.last_write_ms % 1000)
        now.last_write_ms = old.last_write_ms;
    size_t n_ops = plan->txn->n_ops;
    staged_put(tree, STAGED_OFFSETS, topic, partition, staged_offsets_encode(&now), plan);
    g_autofree char *mark = staged_path(STAGED_CLONED, topic, partition);
    if (plan->txn->n_ops > n_ops && mirror_exists(tree, mark))
        txn_delete(plan->txn, mark, -1);
}

static void prepare(const struct admin *a, void *state, struct plan *plan)
{
    struct staging *s = state;
    staged_lines lines;
    char *why = NULL;
    if (staging_refuses_live(a, name_of_kind(s->kind), STAGING_CLONE_ADVICE, plan))
        return;
    if (!staged_lines_parse(s->query->memory, s->kind, s->text, &lines, &why)) {
        plan_refuse_with(plan, EINVAL, why);
        return;
    }
    stage_lines(s, &lines);
    if (refuse_if_query_failed(s->query, plan))
        return;
    FOREACH_PARTITION (t, p, &s->inventory) {
        const struct staged_offsets *offsets = g_hash_table_lookup(s->offsets, p);
        const GArray *sizes = g_hash_table_lookup(s->sizes, p);
        if (offsets)
            put_offsets(a->mirror, t->name, p->id, *offsets, plan);
        if (sizes)
            staged_put(a->mirror, s->kind, t->name, p->id, staged_sizes_encode(sizes), plan);
    }
}

static void review(const struct admin *a, void *state, struct plan *plan)
{
    const struct staging *s = state;
    guint n = g_hash_table_size(s->offsets) + g_hash_table_size(s->sizes);
    FOREACH_PARTITION (t, p, &s->inventory)
        if (g_hash_table_contains(s->offsets, p) || g_hash_table_contains(s->sizes, p))
            review_claim(a->write->review, a->write->request->path, query_format(s->query, "%s-%d", t->name, p->id));
    if (plan->type != PLAN_TXN)
        return;
    WIRE_FOREACH (t, s->inventory.topics)
        review_bind_topic(a, t->name);
    review_bind(a->write->review, "the lines", "%s", s->text);
    review_change(a->write->review, "stages the %s of %u partition%s", name_of_kind(s->kind), n, n == 1 ? "" : "s");
}

static void run(const struct admin *a, struct staging s, struct plan *ret)
{
    g_autoptr(GHashTable) assignments = topic_cache_new(), offsets = g_hash_table_new(NULL, NULL);
    g_autoptr(GHashTable) sizes = g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)g_array_unref);
    s.query = a->write->query;
    s.assignments = assignments;
    s.offsets = offsets;
    s.sizes = sizes;
    staging_run(a, prepare, review, &s, ret);
}

void admin_stage_offsets(const struct admin *a, const char *topic, const char *text, struct plan *ret)
{
    run(a, (struct staging){.kind = STAGED_OFFSETS, .topic = topic, .text = text}, ret);
}

void admin_stage_sizes(const struct admin *a, const char *text, struct plan *ret)
{
    run(a, (struct staging){.kind = STAGED_SIZES, .text = text}, ret);
}
