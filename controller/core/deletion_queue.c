/* The topics that are queued for deletion, and which of them have to wait. */
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "controller/core/state_machines.h"

struct deletion *deletion_find(const struct controller *c, const char *name)
{
    return g_hash_table_lookup(c->ctx.deletions, name);
}

void deletion_note(struct controller *c, struct deletion *d)
{
    if (!d->pending) {
        d->pending = true;
        g_ptr_array_add(c->pending_deletions, d);
    }
}

void deletion_forget(struct controller *c, struct deletion *d)
{
    struct topic *t = context_topic(&c->ctx, d->name);
    if (t) {
        t->deletion = NULL;
    }
    if (d->ineligible || d->met_dead_broker) {
        g_hash_table_add(c->ctx.ineligible_names, g_strdup(d->name));
    }
    g_ptr_array_remove(c->pending_deletions, d);
    g_hash_table_remove(c->ctx.deletions, d->name);
}

static struct deletion *enqueue(struct controller *c, const char *name)
{
    struct deletion *d = deletion_find(c, name);
    if (d) {
        return d;
    }
    d = g_new0(struct deletion, 1);
    d->name = g_strdup(name);
    g_hash_table_insert(c->ctx.deletions, d->name, d);
    struct topic *t = context_topic(&c->ctx, name);
    if (t) {
        t->deletion = d;
    }
    emit(c, "topic %s deletion queued", name);
    return d;
}

/* A deletion waits until the reassignments of its topic are over, since their first and last steps decide about the
 * same replicas. Some never will be: the state of the partition was removed by hand, or its messages hold it. If there
 * are no others, the deletion does not wait. `t` may be NULL. This is asked after each reassignment, so it stops at the
 * first that goes on. */
static void drop_endless_reassignments(struct controller *c, struct topic *t)
{
    for (guint i = 0; t && t->n_reassigning && i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        if (p->reassigning && !partition_has_messages(c, p) && !partition_state_is_missing(c, p)) {
            return;
        }
    }
    if (t) {
        topic_end_reassignments(t);
    }
}

void deletion_mark_ineligible(struct controller *c, struct topic *t, char *failure)
{
    struct deletion *d = t->deletion;
    g_assert(d);
    if (failure) {
        g_free(d->failure);
        d->failure = failure;
    }
    if (!d->ineligible) {
        d->ineligible = true;
        if (!c->moved) {
            g_autofree char *text = deletion_text(c, t->ref->name);
            emit(c, "topic %s deletion %s", t->ref->name, text);
        }
    }
}

/* resumeDeletionForTopics: the topic is eligible again, unless a reassignment of its own still goes on (Kafka clears
 * that too early). */
void deletion_resume_topic(struct controller *c, const char *topic)
{
    struct deletion *d = deletion_find(c, topic);
    if (!d) {
        return;
    }
    struct topic *t = context_topic(&c->ctx, topic);
    drop_endless_reassignments(c, t);
    d->ineligible = t && t->n_reassigning;
    d->met_dead_broker = false;
    g_clear_pointer(&d->failure, g_free);
    g_clear_pointer(&d->faults, g_hash_table_unref);
    deletion_note(c, d);
}

static gboolean is_removed(gpointer line, gpointer what, gpointer arg)
{
    const struct controller *c = arg;
    return !c->env.has_fault(c->env.ctx, line);
}

void deletion_resume_after_fault(struct controller *c, const struct deletion *d)
{
    if (d->faults && g_hash_table_find(d->faults, is_removed, c)) {
        deletion_resume_topic(c, d->name);
    }
}

void deletion_resume_topics_of(struct controller *c, const GArray *replicas)
{
    const struct topic *last = NULL;
    for (guint i = 0; i < replicas->len; i++) {
        const struct topic *t = g_array_index(replicas, struct replica_of, i).p->topic;
        if (t != last) {
            deletion_resume_topic(c, t->ref->name);
        }
        last = t;
    }
}

void deletion_enqueue(struct controller *c, GPtrArray *topics)
{
    for (guint i = 0; i < topics->len; i++) {
        struct deletion *d = enqueue(c, topics->pdata[i]);
        struct topic *t = context_topic(&c->ctx, d->name);
        drop_endless_reassignments(c, t);
        if (t && c->active && g_hash_table_remove(c->ctx.ineligible_names, d->name)) {
            deletion_mark_ineligible(c, t,
                    g_strdup("the deletion of an earlier topic of this name was stuck, so it waits for a controller "
                             "election (see .state/check)"));
        } else if (t && t->n_reassigning) {
            deletion_mark_ineligible(c, t, NULL); /* after the enqueueing, or it would be lost (LinkedIn PR 14) */
        }
        deletion_note(c, d);
    }
}

static bool has_dead_replica(const struct controller *c, const struct topic *t)
{
    for (guint i = 0; i < t->partitions->len; i++) {
        const struct partition *p = t->partitions->pdata[i];
        for (uint32_t r = 0; r < p->replicas->n; r++) {
            if (!replica_is_online(&c->ctx, p, p->replicas->id[r])) {
                return true;
            }
        }
    }
    return false;
}

void deletion_init(struct controller *c)
{
    for (guint i = 0; i < c->pending_deletions->len; i++) {
        struct deletion *d = c->pending_deletions->pdata[i];
        struct topic *t = context_topic(&c->ctx, d->name);
        if (t && has_dead_replica(c, t)) {
            deletion_mark_ineligible(c, t, NULL);
        }
    }
}
