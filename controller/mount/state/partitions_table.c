/* `tables/partitions`. It has the same sources as `partitions/under_replicated`, and fails where that does. */
#include <errno.h>
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/mount/state/files.h"
#include "fs/base/text.h"

static void append_ids(GString *out, const int32_t *ids, int64_t n, const char *none, const char *after)
{
    if (n <= 0)
        g_string_append(out, none);
    for (int64_t k = 0; k < n; k++)
        g_string_append_printf(out, k == 0 ? "%d" : ",%d", ids[k]);
    g_string_append(out, after);
}

static void append_unknown_topic(GString *out, const char *topic)
{
    append_field(out, topic, " - - - -\n");
}

/* ---- from the brokers ---- */

static void append_told(GString *out, bool tells_isr, const struct topic_info *t, const struct partition_info *p)
{
    append_field(out, t->name, " ");
    g_string_append_printf(out, "%d %d ", p->id, p->leader);
    if (p->replicas.n == 0) { /* some servers tell only leaders */
        g_string_append(out, "- -\n");
        return;
    }
    WIRE_FOREACH (r, p->replicas)
        g_string_append_printf(out, r == p->replicas.items ? "%d" : ",%d", r->broker);
    g_string_append_c(out, ' ');
    if (tells_isr)
        append_ids(out, p->isr.items, p->isr.n, "none", "\n");
    else
        g_string_append(out, "-\n");
}

static void read_from_brokers(struct state_file *f)
{
    struct inventory v;
    if (!live_topics(f->query, &v, NULL))
        return;
    confirm_partitions(f, &v);
    if (f->query->failure.err != 0)
        return;
    bool tells_isr = check_tells_isr(f->query);
    query_tolerate(f->query, "fields");
    WIRE_FOREACH (t, v.topics) {
        check_described(f->query, t);
        WIRE_FOREACH (p, t->partitions)
            append_told(f->text, tells_isr, t, p);
    }
    query_tolerate(f->query, "replicas");
}

/* ---- from the tree ---- */

static int compare_assignments(const void *a, const void *b)
{
    return id_compare(
            &((const struct partition_assignment *)a)->partition, &((const struct partition_assignment *)b)->partition);
}

/* False: the partition lacks a leader or a replica. */
static bool append_stored(struct state_file *f, const char *topic, const struct partition_assignment *p)
{
    struct mirror *tree = f->query->tree;
    __attribute__((cleanup(leader_and_isr_clear))) struct leader_and_isr state = {0};
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", topic, p->partition);
    g_autoptr(Bytes) data = lookup_data(tree, path);
    bool has_state = leader_and_isr_decode(data, &state, NULL);
    bool is_unknown = !has_state && (data || tree_unreadable(tree, path, "state", NULL) != 0);
    int32_t leader = has_state && lookup_is_registered(tree, state.leader) ? state.leader : -1;
    append_field(f->text, topic, " ");
    append_number(f->text, p->partition, " ");
    if (is_unknown) {
        query_fail(f->query, EIO, "%s cannot be read", path);
        g_string_append(f->text, "- ");
    } else {
        g_string_append_printf(f->text, "%d ", leader);
    }
    append_ids(f->text, p->replicas->id, p->replicas->n, "none", " ");
    if (has_state)
        append_ids(f->text, state.isr->id, state.isr->n, "none", "\n");
    else
        g_string_append(f->text, is_unknown ? "-\n" : "none\n");
    return leader >= 0 && state.isr->n >= p->replicas->n;
}

/* False: some partition lacks a leader or a replica. */
static bool append_stored_topic(struct state_file *f, const char *topic)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", topic, NULL);
    g_autoptr(Bytes) data = lookup_data(f->query->tree, path);
    g_autoptr(TopicAssignment) a = NULL;
    bool healthy = true;
    if (!data) /* a directory that is yet to get partitions */
        return true;
    if (!topic_assignment_decode(data, &a, NULL)) {
        query_fail(f->query, EIO, "%s cannot be read", path);
        append_unknown_topic(f->text, topic);
        return true;
    }
    g_array_sort(a->partitions, compare_assignments);
    for (guint k = 0; k < a->partitions->len; k++)
        healthy &= append_stored(f, topic, &g_array_index(a->partitions, struct partition_assignment, k));
    return healthy;
}

static void read_from_tree(struct state_file *f)
{
    static const char *const needed[] = {"/brokers/topics", "/brokers/ids"};
    struct query *q = f->query;
    for (size_t k = 0; k < G_N_ELEMENTS(needed); k++) {
        int err = tree_unreadable(q->tree, needed[k], "nodes", NULL);
        if (err != 0) {
            query_fail(q, err, "depends on %s, which cannot be read", needed[k]);
            return;
        }
    }
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, "/brokers/topics");
    bool healthy = true;
    if (topics)
        g_ptr_array_sort(topics, text_compare);
    for (guint k = 0; topics && k < topics->len; k++)
        healthy &= append_stored_topic(f, topics->pdata[k]);
    query_tolerate(q, "fields");
    query_require_current(q, /* reassuring= */ healthy);
}

void read_partitions_table(struct state_file *f)
{
    if (partitions_need_brokers(f))
        read_from_brokers(f);
    else
        read_from_tree(f);
}
