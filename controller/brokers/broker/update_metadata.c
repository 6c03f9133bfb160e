/* UpdateMetadata: ReplicaManager.maybeUpdateMetadataCache, and what followers and leaders learn from it. */
#include "controller/brokers/broker/broker_core.h"
#include <string.h>

/* The partition has moved to other brokers, and the StopReplica that should have said so was lost with its
 * controller. The log stays where it is, as in Kafka, but this broker ceases to lead or to follow. */
static void look_at_moved(struct broker *b, const struct partition_state *s)
{
    struct replica *r = replica_manager_find(&b->rm, s->topic->name, s->partition);
    bool of_now = r && (s->leader == LEADER_DURING_DELETE || s->leader_epoch >= r->leader_epoch);

    if (!of_now || strcmp(r->topic->id, s->topic->id) != 0 || broker_ids_contain(s->replicas, b->id))
        return;
    /* A finished move has raised the leader epoch, and has taken this broker out of the ISR. */
    bool may_be_edited =
            s->leader != LEADER_DURING_DELETE &&
            (s->leader_epoch == r->leader_epoch || s->leader == b->id || broker_ids_contain(s->isr, b->id));
    if (may_be_edited)
        return;
    r->assigned = false;
    if (r->role != REPLICA_LEADER && r->role != REPLICA_FOLLOWER)
        return;
    b->env->event(b->env->ctx, "broker %d is no replica of %s-%d any more", b->id, r->topic->name, r->partition);
    replica_change_role(b, r, REPLICA_NONE);
}

/* A follower that is in the ISR now is in sync. One that is not fetches again if the state has changed. It does
 * not fetch on every update: the controller sends one after each proposal, also after one that it has refused. */
static void look_at_followed(struct broker *b, const struct partition_state *s)
{
    struct replica *r = replica_manager_find(&b->rm, s->topic->name, s->partition);

    if (!r || r->role != REPLICA_FOLLOWER || s->leader_epoch != r->leader_epoch)
        return;
    /* An edit by hand has taken it out of the ISR. In Kafka it fetches all the time, and so comes back. */
    if (s->partition_epoch > r->partition_epoch && !broker_ids_contain(s->isr, b->id) && !isr_is_kept(b, r))
        fetch_set_out_of_sync(b, r, true);
    if (!r->out_of_sync)
        return;
    if (broker_ids_contain(s->isr, b->id))
        fetch_set_out_of_sync(b, r, false);
    else if (s->partition_epoch > r->partition_epoch)
        fetch_add(b, r);
    r->partition_epoch = MAX(r->partition_epoch, s->partition_epoch);
}

/* A topic that is marked for deletion shows no leader, but its moves go on. So each of its replicas may be about to
 * lead, and keeps the fetches until StopReplica deletes it. */
static void forget_early_fetches(struct broker *b, const struct partition_state *s)
{
    if (s->leader == LEADER_DURING_DELETE) {
        if (!broker_ids_contain(s->replicas, b->id))
            isr_forget_early(b, s->topic->name, s->partition, INT32_MAX);
    } else if (s->leader != b->id) {
        isr_forget_early(b, s->topic->name, s->partition, s->leader_epoch);
    }
}

void update_metadata_apply(struct broker *b, struct request_work *w)
{
    const struct control_request *request = w->cause->request;
    g_autoptr(GArray) arrived = g_array_new(FALSE, FALSE, sizeof(int32_t));
    g_autoptr(GArray) before = metadata_cache_brokers(b->metadata);

    for (guint i = 0; i < request->live_brokers->len; i++) {
        int32_t id = g_array_index(request->live_brokers, int32_t, i);
        if (!metadata_cache_has_broker(b->metadata, id))
            g_array_append_val(arrived, id);
    }
    metadata_cache_update(b->metadata, request);
    for (guint i = 0; i < before->len; i++)
        if (!metadata_cache_has_broker(b->metadata, g_array_index(before, int32_t, i)))
            isr_broker_left(b, g_array_index(before, int32_t, i));
    for (guint i = 0; i < arrived->len && b->n_out_of_sync > 0; i++)
        fetch_again(b, g_array_index(arrived, int32_t, i));
    for (guint i = 0; i < request->partition_states->len; i++) {
        const struct partition_state *s = g_ptr_array_index(request->partition_states, i);
        forget_early_fetches(b, s);
        look_at_moved(b, s);
        look_at_followed(b, s);
    }
    isr_brokers_changed(b, w->gen);
}
