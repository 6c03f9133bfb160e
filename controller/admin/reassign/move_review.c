/* The review step of a reassignment or a cancellation. The preview has the totals, and the few partitions that matter
 * most. */
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/reassign/reassign.h"
#include "controller/kafka/json.h"

/* The preview names partitions in this order. */
enum rank { RANK_LOSES_MESSAGES, RANK_LOSES_REPLICAS, RANK_ENDS_FOREIGN_MOVE, RANK_ENDS_MOVE, RANK_OTHER };

/* A partition that changes. */
struct item {
    enum rank rank;
    bool lowers, ends_move, is_foreign; /* `is_foreign`: this mount did not start the move that ends */
    const char *topic;
    char *name;
    GString *text;
};

static void item_clear(void *item)
{
    g_free(((struct item *)item)->name);
    g_string_free(((struct item *)item)->text, TRUE);
}

/* Returns the smaller of the partition's replication factors before and after its running move. */
static uint32_t lowest_replication_factor(const struct partition_assignment *p)
{
    return p->replicas->n - MAX(p->adding->n, p->removing->n);
}

static void describe_lower_factor(
        const struct admin *a, struct batch *b, const struct move *m, uint32_t factor, struct item *item)
{
    int64_t needed = reassign_min_in_sync(a, b, m->topic, /* lowers= */ true);
    g_autofree char *min_isr = needed > 0 ? g_strdup_printf("%" G_GINT64_FORMAT, needed) : g_strdup("unknown");
    g_autofree char *of_min_isr = g_strconcat(MIN_ISR " of topic ", m->topic, NULL);
    review_bind(a->write->review, of_min_isr, "%s", min_isr);
    g_string_append_printf(item->text, ", replication factor %u -> %u, " MIN_ISR " %s", factor, m->target->n, min_isr);
    for (uint32_t i = 0; i < m->target->n; i++) {
        if (lookup_is_registered(a->mirror, m->target->id[i]))
            continue;
        g_autofree char *of_broker = g_strdup_printf("whether broker %d runs", m->target->id[i]);
        review_bind(a->write->review, of_broker, "no");
        g_string_append_printf(
                item->text, "; %s keeps a replica on broker %d, which is down", item->name, m->target->id[i]);
    }
}

static enum rank rank_of(const struct item *item, bool loses_messages)
{
    if (loses_messages)
        return RANK_LOSES_MESSAGES;
    if (item->lowers)
        return RANK_LOSES_REPLICAS;
    if (item->is_foreign)
        return RANK_ENDS_FOREIGN_MOVE;
    return item->ends_move ? RANK_ENDS_MOVE : RANK_OTHER;
}

/* Adds an item if the move changes its partition, ends another move, or could lose messages. `listed` is the target in
 * admin/reassign_partitions, or NULL. A different target ends that listed move, even if it has not begun yet. */
static void review_move(
        const struct admin *a, struct batch *b, const struct move *m, const struct broker_ids *listed, GArray *items)
{
    const struct partition_assignment *p = partition_of(a, b, m);
    g_autoptr(BrokerIds) target = broker_ids_without(p->replicas, p->removing);
    const struct broker_ids *earlier = m->in_progress ? target : listed;
    bool changes = !partition_has_target(p, m->target);
    struct item item = {.lowers = !m->cancels && m->target->n < lowest_replication_factor(p),
            .ends_move = m->in_progress ? changes : listed && !broker_ids_equal(listed, m->target)};
    reassign_bind_replicas(a, b, m->topic, m->partition, (struct replica_change){target, m->target, item.lowers});
    g_autofree char *risk = a->guard ? NULL : reassign_unguarded_risk(a, b, m);
    if (!changes && !item.ends_move && !risk)
        return;
    item.is_foreign = item.ends_move && !mover_owns(a->mover, m->topic, m->partition, listed ? listed : earlier);
    item.rank = rank_of(&item, risk != NULL);
    item.topic = m->topic;
    item.name = partition_name(m->topic, m->partition);
    item.text = g_string_new(item.name);
    bool shows_listed = !changes && !m->in_progress && listed;
    json_append_ids(g_string_append(item.text, " "), shows_listed ? listed : target);
    json_append_ids(g_string_append(item.text, " -> "), m->target);
    if (item.ends_move && !reassign_is_small(b))
        g_string_append(item.text, item.is_foreign ? " (ends another client's move)" : " (ends a running move)");
    if (item.lowers)
        describe_lower_factor(a, b, m, target->n, &item);
    if (risk)
        g_string_append_printf(item.text, "; %s", risk);
    g_array_append_val(items, item);
}

static GArray *review_moves(const struct admin *a, struct batch *b)
{
    GArray *items = g_array_new(FALSE, FALSE, sizeof(struct item));
    g_autoptr(GHashTable) targets = reassignment_targets(b->listing.now);
    g_array_set_clear_func(items, item_clear);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        g_autofree char *name = partition_name(m->topic, m->partition);
        review_move(a, b, m, g_hash_table_lookup(targets, name), items);
    }
    return items;
}

static int compare_ranks(const void *a, const void *b)
{
    return (int)((const struct item *)a)->rank - (int)((const struct item *)b)->rank;
}

static void describe_totals(const struct admin *a, const struct batch *b, const GArray *items)
{
    guint lowered = 0, at_risk = 0;
    for (guint i = 0; i < items->len; i++) {
        lowered += g_array_index(items, struct item, i).lowers;
        at_risk += g_array_index(items, struct item, i).rank == RANK_LOSES_MESSAGES;
    }
    bool cancels = b->kind == BATCH_CANCEL;
    g_autoptr(GString) text = g_string_new(cancels ? "cancels the reassignment" : "reassigns");
    if (!cancels || items->len > 1)
        g_string_append_printf(text, "%s %u partition%s", cancels ? " of" : "", items->len, items->len == 1 ? "" : "s");
    if (lowered > 0 && items->len > 1)
        g_string_append_printf(text, ", %u with a lower replication factor", lowered);
    if (at_risk > 0 && items->len > 1)
        g_string_append_printf(text, ", %u at risk of losing all messages", at_risk);
    if (b->kind == BATCH_PLAN && items->len > 0)
        reassign_tell_totals(a, b, text);
    if (cancels || items->len > 0)
        review_lead(a->write->review, "%s", text->str);
}

static void describe_partitions(struct review *r, const GArray *items)
{
    guint foreign = 0;
    for (guint i = 0; i < items->len; i++) {
        const struct item *item = &g_array_index(items, struct item, i);
        if (i >= REVIEW_MAX_PARTITIONS)
            foreign += item->is_foreign;
        else if (item->rank <= RANK_LOSES_REPLICAS)
            review_loss(r, "%s", item->text->str);
        else
            review_change(r, "%s", item->text->str);
    }
    if (items->len <= REVIEW_MAX_PARTITIONS)
        return;
    guint rest = items->len - REVIEW_MAX_PARTITIONS;
    if (foreign > 0)
        review_result(r, "and %u more, of which other clients are moving %u", rest, foreign);
    else
        review_result(r, "and %u more", rest);
}

static void describe_ended_moves(struct review *r, const GArray *items)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    for (guint i = 0; i < items->len; i++)
        if (g_array_index(items, struct item, i).ends_move)
            g_ptr_array_add(names, g_array_index(items, struct item, i).name);
    g_autofree char *list = review_partitions(names, items->len <= REVIEW_MAX_PARTITIONS ? items->len : 0);
    if (names->len > 0)
        review_change(r, "ends the running move%s of %s", names->len == 1 ? "" : "s", list);
}

void reassign_review(const struct admin *a, void *state, struct plan *plan)
{
    struct batch *b = state;
    struct review *r = a->write->review;
    g_autoptr(GArray) items = review_moves(a, b);
    g_array_sort(items, compare_ranks);
    describe_totals(a, b, items);
    describe_partitions(r, items);
    describe_ended_moves(r, items);
    for (guint i = 0; i < items->len; i++)
        review_internal_topic(r, g_array_index(items, struct item, i).topic);
    b->names_left = REVIEW_MAX_PARTITIONS - MIN(items->len, REVIEW_MAX_PARTITIONS);
    reassign_review_waiting(a, b);
    if (!a->guard)
        unclean_default_warn(&b->facts.unclean, plan);
    if (b->kind == BATCH_CANCEL) {
        review_bind(r, "whether it cancels all moves", "yes");
        r->changes = true;
    }
    reassign_review_takeover(a, b, plan);
    if (b->kind == BATCH_WAITING)
        reassign_refuse_new_risks(a, b, plan);
}
