/* `partitions/LIST`. People restart the next broker when one is empty, so it is empty only if that is known now. */
#include <errno.h>
#include <string.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/readers/live.h"
#include "controller/admin/readers/enforced_min_isr.h"
#include "controller/mount/state/files.h"

static bool depends_on_isr(const struct state_file *f)
{
    return f->variant != LIST_REASSIGNING && f->variant != FAULT_UNAVAILABLE;
}

static bool depends_on_min_isr(const struct state_file *f)
{
    return f->variant == FAULT_AT_MIN_ISR || f->variant == FAULT_UNDER_MIN_ISR;
}

static bool is_listed(int list, const struct topic_info *t, const struct partition_info *p)
{
    if (list == LIST_REASSIGNING)
        return p->moving || p->has_unrecorded_move;
    return partition_faults(t, p) & (unsigned)list;
}

static bool lacks_replicas(const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v)
        if (is_listed(FAULT_UNDER_REPLICATED, t, p))
            return true;
    return false;
}

static void append_list(struct state_file *f, const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v)
        if (is_listed(f->variant, t, p))
            g_string_append_printf(f->text, "%s-%d\n", t->name, p->id);
}

/* ---- from the tree, where that follows every change ---- */

static void read_from_tree(struct state_file *f)
{
    struct inventory v;
    const char *unknown = NULL;
    if (!read_controller_partitions(f, &v, /* needs_moves= */ f->variant == LIST_REASSIGNING))
        return;
    if (depends_on_min_isr(f) && f->query->kind.hosted_brokers)
        hosted_min_isr(f->query, &v, -1);
    else if (depends_on_min_isr(f))
        unknown = tree_min_isr(f->query, &v);
    append_list(f, &v);
    query_require_current(f->query, /* reassuring= */ f->text->len == 0);
    if (unknown && f->text->len == 0 && lacks_replicas(&v))
        query_fail(f->query, ETIMEDOUT,
                "some partitions are under-replicated, and the default min.insync.replicas is unknown: %s", unknown);
}

/* ---- from the brokers, where the tree is as old as the last poll ---- */

/* A broker that does not respond, although a partition with a leader counts on it. NULL: none. */
static const struct broker_info *find_silent(const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v) {
        WIRE_FOREACH (r, p->replicas) {
            const struct broker_info *b = inventory_broker(v, r->broker);
            if (p->leader >= 0 && r->in_sync && b && !b->responds)
                return b;
        }
    }
    return NULL;
}

/* Without a controller, the death of a broker is never recorded. */
static void check_liveness(struct state_file *f, struct inventory *v)
{
    const struct broker_info *silent = find_silent(v);
    if (!silent || f->query->failure.err != 0)
        return;
    if (live_moves(f->query, v))
        query_log(f->query, 0, "broker %d does not respond, but the cluster still counts it as in sync", silent->id);
    else
        f->query->failure.why = query_format(f->query,
                "broker %d does not respond, and the controller may not know: %s", silent->id, f->query->failure.why);
}

/* If they are unknown, the list can only be too long, as that of Kafka's tool is. */
static void find_added_replicas(struct state_file *f, struct inventory *v)
{
    if (query_health(f->query).up && live_moves(f->query, v))
        return;
    query_log(f->query, 0, "a replica that a move is adding counts as out of sync, because the moves are unknown: %s",
            query_take_failure(f->query).why ?: "see .state/source");
}

void confirm_partitions(struct state_file *f, struct inventory *v)
{
    live_second_opinion(f->query, v);
    live_logs(f->query, v);
    live_check_complete(f->query, v);
    check_liveness(f, v);
}

/* What the lists that share one read of the cluster have in common. Each stage keeps its own failure, because not every
 * list needs every stage. */
struct shared_read {
    struct inventory inventory;
    bool has_topics, is_confirmed;
    struct failure of_topics, of_confirming;
};

/* Returns the shared inventory, and reads the stages that it still lacks. If the topics cannot be read, fails the query
 * and returns NULL. */
static struct inventory *read_inventory(struct state_file *f)
{
    struct shared_read *s = f->shared_read;
    if (!s) {
        f->shared_read = s = arena_alloc(f->query->memory, sizeof *s);
        *s = (struct shared_read){0};
        s->has_topics = live_topics(f->query, &s->inventory, NULL);
        s->of_topics = f->query->failure;
    }
    query_fail_with(f->query, s->of_topics);
    if (!s->has_topics)
        return NULL;
    if (f->variant == LIST_REASSIGNING) {
        live_moves(f->query, &s->inventory);
    } else if (s->is_confirmed) {
        query_fail_with(f->query, s->of_confirming);
    } else {
        confirm_partitions(f, &s->inventory);
        s->is_confirmed = true;
        s->of_confirming = f->query->failure;
    }
    return &s->inventory;
}

static void read_from_brokers(struct state_file *f)
{
    struct inventory *v = read_inventory(f);
    if (!v)
        return;
    if (depends_on_isr(f))
        WIRE_FOREACH (t, v->topics)
            check_described(f->query, t);
    if (f->query->failure.err == 0 && depends_on_min_isr(f))
        live_min_isr(f->query, v, -1);
    if (f->query->failure.err == 0 && f->variant == FAULT_UNDER_REPLICATED && lacks_replicas(v))
        find_added_replicas(f, v);
    append_list(f, v);
}

bool partitions_need_brokers(struct state_file *f)
{
    struct query *q = f->query;
    bool is_stale_log =
            q->kind.remote_brokers && !q->kind.live && !query_health(q).up; /* an idle one can look so too */
    if (q->kind.polled || (is_stale_log && query_ask_any(q, metadata_request(), -1)))
        return true;
    query_take_failure(q);
    return false;
}

/* ---- the moves that wait in this mount ---- */

static int compare_names(const void *a, const void *b)
{
    const char *x = *(const char *const *)a, *y = *(const char *const *)b;
    const char *x_number = strrchr(x, '-'), *y_number = strrchr(y, '-');
    g_autofree char *x_topic = g_strndup(x, (gsize)(x_number - x)), *y_topic = g_strndup(y, (gsize)(y_number - y));
    int32_t x_id = (int32_t)g_ascii_strtoll(x_number + 1, NULL, 10),
            y_id = (int32_t)g_ascii_strtoll(y_number + 1, NULL, 10);
    int order = strcmp(x_topic, y_topic);
    return order != 0 ? order : id_compare(&x_id, &y_id);
}

static void add_unbegun(GString *list, const GArray *unbegun)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    for (const char *name = list->str, *end; (end = strchr(name, '\n')); name = end + 1)
        g_ptr_array_add(names, g_strndup(name, (gsize)(end - name)));
    for (guint i = 0; i < unbegun->len; i++) {
        const struct reassignment_entry *e = &g_array_index(unbegun, struct reassignment_entry, i);
        g_ptr_array_add(names, partition_name(e->topic, e->partition));
    }
    g_ptr_array_sort(names, compare_names);
    g_string_truncate(list, 0);
    for (guint i = 0; i < names->len; i++)
        if (i == 0 || strcmp(names->pdata[i], names->pdata[i - 1]) != 0)
            g_string_append_printf(list, "%s\n", (char *)names->pdata[i]);
}

/* The waiting moves are read first, or one could begin unseen between the two readings. */
void read_partition_list(struct state_file *f)
{
    g_autoptr(GArray) unbegun =
            mover_queued_moves(f->variant == LIST_REASSIGNING ? f->state->config.admin->mover : NULL);
    if (depends_on_isr(f) && !check_tells_isr(f->query))
        return;
    if (partitions_need_brokers(f))
        read_from_brokers(f);
    else
        read_from_tree(f);
    if (unbegun->len > 0)
        add_unbegun(f->text, unbegun);
}
