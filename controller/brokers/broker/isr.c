/*
 * The in-sync set of a partition, kept up by its leader (kafka.cluster.Partition.maybeExpandIsr).
 *
 * No data moves here, so a follower that has applied the leader's epoch has caught up, and its leader proposes it: to
 * the controller (alter_partition.c), or by a write of its own (isr_write.c). What makes a set smaller, a dead broker
 * or a failed log dir, is seen by the controller. After an edit by hand, a running member can fail to follow, and the
 * leader then proposes a set without it (maybeShrinkIsr).
 */
#include "controller/brokers/broker/isr.h"

void isr_init(struct broker *b)
{
    for (size_t i = 0; i < UPKEEP_STATES; i++)
        g_queue_init(&b->isr.leaders[i]);
    b->isr.early = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_array_unref);
    b->isr.writes = g_hash_table_new(NULL, NULL);
    b->isr.written = fetch_partitions_new();
}

void isr_set_state(struct broker *b, struct replica *r, enum upkeep_state state)
{
    struct isr_upkeep *u = r->upkeep;

    g_queue_unlink(&b->isr.leaders[u->state], &u->link);
    u->state = state;
    g_queue_push_tail_link(&b->isr.leaders[state], &u->link);
}

void isr_release_cause(struct broker *b, struct replica *r)
{
    if (r->upkeep->held)
        b->env->release(b->env->ctx, r->upkeep->gen);
    r->upkeep->held = false;
}

static void drop_proposal(struct isr_upkeep *u)
{
    u->new_isr = broker_ids_unref(u->new_isr);
    g_clear_pointer(&u->new_isr_epochs, g_free);
}

static void end_upkeep(struct broker *b, struct replica *r)
{
    struct isr_upkeep *u = r->upkeep;

    if (!u)
        return;
    if (u->write) /* its answer changes nothing any more */
        g_hash_table_insert(b->isr.writes, u->write, NULL);
    g_queue_unlink(&b->isr.leaders[u->state], &u->link);
    isr_release_cause(b, r);
    drop_proposal(u);
    g_array_unref(u->followers);
    g_free(u);
    r->upkeep = NULL;
}

void isr_drop(struct broker *b, struct replica *r)
{
    end_upkeep(b, r);
    r->isr = broker_ids_unref(r->isr);
    r->fenced = false;
}

void isr_clear(struct broker *b)
{
    for (size_t i = 0; i < UPKEEP_STATES; i++)
        while (!g_queue_is_empty(&b->isr.leaders[i]))
            end_upkeep(b, g_queue_peek_head(&b->isr.leaders[i]));
    g_hash_table_unref(b->isr.early);
    g_hash_table_unref(b->isr.writes);
    g_array_unref(b->isr.written);
}

/* ---- followers ---- */

bool isr_is_kept(const struct broker *b, const struct replica *r)
{
    return full_logs_possible(b->env->full_logs, r->topic->name, r->partition, r->replicas);
}

static bool has_anything_to_propose(const struct broker *b, const struct isr_upkeep *u)
{
    for (guint i = 0; i < u->followers->len; i++) {
        const struct isr_follower *f = &g_array_index(u->followers, struct isr_follower, i);
        if (f->leaves || metadata_cache_has_broker(b->metadata, f->id))
            return true;
    }
    return false;
}

/* Returns whether this set already has the follower that is to join, or lacks the one that is to leave. */
static bool is_reflected(const struct isr_follower *f, const struct broker_ids *isr)
{
    return broker_ids_contain(isr, f->id) != f->leaves;
}

void isr_queue(struct broker *b, struct replica *r, gen_t gen)
{
    struct isr_upkeep *u = r->upkeep;

    if (u->state != UPKEEP_WAITING || !has_anything_to_propose(b, u))
        return;
    g_assert(!u->held);
    u->gen = gen;
    u->held = true;
    b->env->hold(b->env->ctx, gen);
    isr_set_state(b, r, UPKEEP_QUEUED);
}

void isr_add_follower(struct broker *b, struct replica *r, const struct isr_follower *f, gen_t gen)
{
    struct isr_upkeep *u = r->upkeep;

    if (r->fenced || is_reflected(f, r->isr) || (!f->leaves && !broker_ids_contain(r->replicas, f->id)) ||
            isr_is_kept(b, r))
        return;
    if (!u) {
        u = r->upkeep = g_new0(struct isr_upkeep, 1);
        u->link.data = r;
        u->followers = g_array_new(FALSE, FALSE, sizeof(struct isr_follower));
        g_queue_push_tail_link(&b->isr.leaders[UPKEEP_WAITING], &u->link);
    }
    for (guint i = 0; i < u->followers->len; i++)
        if (g_array_index(u->followers, struct isr_follower, i).id == f->id)
            g_array_remove_index(u->followers, i--);
    g_array_append_val(u->followers, *f);
    isr_queue(b, r, gen);
}

void isr_forget_follower(struct broker *b, struct replica *r, int32_t id, int64_t but)
{
    struct isr_upkeep *u = r->upkeep;

    for (guint i = 0; i < u->followers->len; i++) {
        const struct isr_follower *f = &g_array_index(u->followers, struct isr_follower, i);
        if (f->id == id && f->epoch != but)
            g_array_remove_index(u->followers, i--);
    }
    if (u->followers->len == 0)
        end_upkeep(b, r);
}

/* ---- the end of a proposal ---- */

void isr_put_off(struct broker *b, struct replica *r)
{
    isr_release_cause(b, r);
    drop_proposal(r->upkeep);
    isr_set_state(b, r, UPKEEP_WAITING);
}

/* Those that are still out are proposed now. */
static void propose_others(struct broker *b, struct replica *r, gen_t gen)
{
    if (r->upkeep->followers->len == 0) {
        end_upkeep(b, r);
        return;
    }
    isr_put_off(b, r);
    isr_queue(b, r, gen);
}

void isr_committed(struct broker *b, struct replica *r, struct broker_ids *isr, int32_t partition_epoch, gen_t gen)
{
    struct isr_upkeep *u = r->upkeep;
    g_autoptr(GString) text = g_string_new(NULL);

    g_assert(u->state == UPKEEP_PROPOSED);
    broker_ids_ref(isr);
    broker_ids_unref(r->isr);
    r->isr = isr;
    r->partition_epoch = partition_epoch;
    for (uint32_t i = 0; i < isr->n; i++)
        g_string_append_printf(text, "%s%d", i ? "," : "", isr->id[i]);
    b->env->event(b->env->ctx, "broker %d %s-%d isr %s", b->id, r->topic->name, r->partition, text->str);
    for (guint i = 0; i < u->followers->len; i++)
        if (is_reflected(&g_array_index(u->followers, struct isr_follower, i), isr))
            g_array_remove_index(u->followers, i--);
    propose_others(b, r, gen);
}

static bool was_proposed(const struct isr_upkeep *u, const struct isr_follower *f)
{
    for (uint32_t i = 0; i < u->new_isr->n; i++)
        if (u->new_isr->id[i] == f->id)
            return !f->leaves && u->new_isr_epochs[i] == f->epoch;
    return f->leaves;
}

/* One of the followers that were proposed may be to blame, and the others must not wait for it. */
void isr_rejected(struct broker *b, struct replica *r, gen_t gen)
{
    struct isr_upkeep *u = r->upkeep;

    g_assert(u->state == UPKEEP_PROPOSED && u->new_isr);
    for (guint i = 0; i < u->followers->len; i++)
        if (was_proposed(u, &g_array_index(u->followers, struct isr_follower, i)))
            g_array_remove_index(u->followers, i--);
    propose_others(b, r, gen);
}

/* Kafka: "awaiting the latest metadata". For a topic that waits for its deletion that may take long, and its followers
 * fetch every second. */
void isr_fenced(struct broker *b, struct replica *r)
{
    end_upkeep(b, r);
    r->fenced = true;
}
