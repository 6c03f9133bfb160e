/* Checks whether the new replicas of a written plan fit on the brokers' disks. */
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/readers/disk_space.h"

/* A partition whose new replicas may still need disk space, because of this write or of an earlier move. */
struct transfer {
    const char *topic;
    const struct partition_assignment *partition;
    struct broker_ids *begun; /* the target replicas that this write does not add */
    struct broker_ids *added; /* the replicas that this write adds; NULL if it does not name the partition */
};

struct space_check {
    const struct admin *admin;
    GHashTable *topics;    /* a cache of the topics' assignments */
    GArray *transfers;     /* struct transfer */
    GHashTable *named;     /* the set of the partitions (struct partition_assignment) that the write names */
    GHashTable *receivers; /* the set of the brokers to which the write adds a replica */
};

static void clear_transfer(void *item)
{
    struct transfer *t = item;
    broker_ids_unref(t->begun);
    broker_ids_unref(t->added);
}

static void add_written_move(struct space_check *s, const struct move *m)
{
    const struct partition_assignment *p =
            topic_cache_partition(s->topics, s->admin->mirror, m->topic, m->partition, NULL);
    if (!p || !g_hash_table_add(s->named, (void *)p))
        return;
    struct broker_ids *added = broker_ids_without(m->target, p->replicas);
    g_array_append_vals(s->transfers, &(struct transfer){m->topic, p, broker_ids_without(m->target, added), added}, 1);
    for (uint32_t k = 0; k < added->n; k++)
        g_hash_table_add(s->receivers, GINT_TO_POINTER(added->id[k]));
}

static bool adds_to_receiver(const struct space_check *s, const struct partition_assignment *p, const BrokerIds *target)
{
    for (uint32_t k = 0; k < target->n; k++) {
        bool is_new = broker_ids_contain(p->adding, target->id[k]) || !broker_ids_contain(p->replicas, target->id[k]);
        if (is_new && g_hash_table_contains(s->receivers, GINT_TO_POINTER(target->id[k])))
            return true;
    }
    return false;
}

static void add_other_move(struct space_check *s, const struct reassignment_entry *e)
{
    if (!e->topic || !e->replicas)
        return;
    const struct partition_assignment *p =
            topic_cache_partition(s->topics, s->admin->mirror, e->topic, e->partition, NULL);
    if (p && !g_hash_table_contains(s->named, p) && adds_to_receiver(s, p, e->replicas))
        g_array_append_vals(s->transfers, &(struct transfer){e->topic, p, broker_ids_ref(e->replicas), NULL}, 1);
}

/* Fills `space` from the brokers that receive a replica, or whose replica sizes or cordons matter. No other broker is
 * asked, so an unrelated one that is down causes no delay. */
static void ask_brokers(const struct space_check *s, Space *space)
{
    g_autoptr(GHashTable) wanted = g_hash_table_new(NULL, NULL);
    bool with_kept = reassign_can_cordon(s->admin);
    for (guint i = 0; i < s->transfers->len; i++) {
        const struct transfer *t = &g_array_index(s->transfers, struct transfer, i);
        bool fetches = !t->added || t->added->n > 0 || partition_is_moving(t->partition);
        for (uint32_t k = 0; fetches && k < t->partition->replicas->n; k++)
            g_hash_table_add(wanted, GINT_TO_POINTER(t->partition->replicas->id[k]));
        for (uint32_t k = 0; with_kept && !partition_has_target(t->partition, t->begun) && k < t->begun->n; k++)
            g_hash_table_add(wanted, GINT_TO_POINTER(t->begun->id[k]));
    }
    g_autoptr(GArray) ids = lookup_brokers(s->admin->mirror);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    for (guint i = 0; i < ids->len; i++) {
        int32_t id = g_array_index(ids, int32_t, i);
        if (g_hash_table_contains(wanted, GINT_TO_POINTER(id)) ||
                g_hash_table_contains(s->receivers, GINT_TO_POINTER(id)))
            g_ptr_array_add(requests, disk_space_ask(s->admin->write->query, id, /* required= */ false));
    }
    for (guint i = 0; i < requests->len; i++)
        disk_space_receive(s->admin->write->query, requests->pdata[i], space);
}

static void measure_hosted(const struct space_check *s, Space *space)
{
    struct query *q = s->admin->write->query;
    topic_names names = {0};
    for (guint i = 0; i < s->transfers->len; i++)
        *wire_add(q->memory, names) = g_array_index(s->transfers, struct transfer, i).topic;
    disk_space_measure(q, &names, space);
}

/* Warns, and notes a loss in the review if the copies exceed a broker's free space. A confirmation compares only that
 * broker's id, because the byte counts change all the time. */
static void report_space_warning(const struct admin *a, const struct space_warning *w, struct plan *plan)
{
    if (w->overflows < 0) {
        plan_warn(plan, "%s", w->text);
        return;
    }
    g_autofree char *term = g_strdup_printf("whether the copies fit on broker %d", w->overflows);
    write_warn_of_loss(a, plan, "%s", w->text);
    review_bind(a->write->review, term, "no");
}

static void check_transfers(struct space_check *s, Space *space, bool has_waited, struct plan *plan)
{
    const struct admin *a = s->admin;
    g_autoptr(Bytes) listing = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    g_autoptr(GArray) listed = reassignment_entries(listing);
    g_autoptr(GArray) waiting = mover_queued_moves(has_waited ? NULL : a->mover);
    for (guint i = 0; i < waiting->len; i++) {
        const struct reassignment_entry *e = &g_array_index(waiting, struct reassignment_entry, i);
        reassignment_add(listed, e->topic, e->partition, e->replicas);
    }
    reassignment_keep_last(listed);
    for (guint i = 0; i < listed->len; i++)
        add_other_move(s, &g_array_index(listed, struct reassignment_entry, i));
    if (a->write->query->kind.remote_brokers)
        ask_brokers(s, space);
    else if (a->write->query->reader)
        measure_hosted(s, space);
    for (guint i = 0; i < s->transfers->len; i++) {
        const struct transfer *t = &g_array_index(s->transfers, struct transfer, i);
        int64_t bytes = space_partition_bytes(space, a->mirror, t->topic, t->partition);
        space_reserve(space, a->mirror, t->topic, t->partition, t->begun);
        for (uint32_t k = 0; t->added && k < t->added->n; k++)
            space_add_copy(space_broker(space, t->added->id[k]), bytes);
    }
    g_autoptr(GArray) warnings = space_warnings(space);
    for (guint i = 0; i < warnings->len; i++) {
        const struct space_warning *w = &g_array_index(warnings, struct space_warning, i);
        if (!has_waited || w->overflows >= 0)
            report_space_warning(a, w, plan);
    }
}

void reassign_check_space(const struct admin *a, struct batch *b, struct plan *plan)
{
    const GArray *moves = b->moves;
    g_autoptr(GHashTable) named = g_hash_table_new(NULL, NULL), receivers = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) transfers = g_array_new(FALSE, FALSE, sizeof(struct transfer));
    g_array_set_clear_func(transfers, clear_transfer);
    struct space_check s = {a, b->topics, transfers, named, receivers};
    for (guint i = moves->len; i-- > 0;) /* Go backwards, so that a partition's last entry wins. */
        add_written_move(&s, &g_array_index(moves, struct move, i));
    bool asks_for_cordons = b->kind != BATCH_CANCEL && reassign_can_cordon(a);
    if (g_hash_table_size(receivers) > 0 || asks_for_cordons)
        check_transfers(&s, b->facts.space, /* has_waited= */ b->kind == BATCH_WAITING, plan);
}
