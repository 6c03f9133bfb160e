/* A follower's side of replication, as far as it matters here: it tells the leader that it follows. */
#include "controller/brokers/broker/broker_core.h"

#define FETCH_BACKOFF_MS 1000 /* replica.fetch.backoff.ms */

struct outgoing_fetch {
    int32_t leader;
    struct fetch_request *request;
};

static void clear_partition(gpointer p)
{
    topic_ref_unref(((struct fetch_partition *)p)->topic);
}

GArray *fetch_partitions_new(void)
{
    GArray *partitions = g_array_new(FALSE, FALSE, sizeof(struct fetch_partition));

    g_array_set_clear_func(partitions, clear_partition);
    return partitions;
}

struct fetch_request *fetch_request_new(int32_t replica_id, int64_t replica_epoch)
{
    struct fetch_request *f = g_new(struct fetch_request, 1);

    *f = (struct fetch_request){
            .replica_id = replica_id, .replica_epoch = replica_epoch, .partitions = fetch_partitions_new()};
    return f;
}

void fetch_request_free(struct fetch_request *f)
{
    if (!f)
        return;
    g_array_unref(f->partitions);
    g_free(f);
}

GArray *fetch_list_new(void)
{
    return g_array_new(FALSE, FALSE, sizeof(struct outgoing_fetch));
}

void fetch_list_free(GArray *list)
{
    for (guint i = 0; i < list->len; i++)
        fetch_request_free(g_array_index(list, struct outgoing_fetch, i).request);
    g_array_unref(list);
}

static struct fetch_request *request_to(struct broker *b, int32_t leader)
{
    for (guint i = 0; i < b->fetches->len; i++) {
        struct outgoing_fetch *o = &g_array_index(b->fetches, struct outgoing_fetch, i);
        if (o->leader == leader)
            return o->request;
    }
    struct outgoing_fetch o = {.leader = leader, .request = fetch_request_new(b->id, b->epoch)};
    g_array_append_val(b->fetches, o);
    return o.request;
}

void fetch_add(struct broker *b, struct replica *r)
{
    struct fetch_partition f = {.partition = r->partition, .leader_epoch = r->leader_epoch};

    if (b->shutdown.started) /* it is leaving the in-sync sets, not coming back */
        return;
    if (b->replication_paused)
        return;
    f.topic = topic_ref_ref(r->topic);
    g_array_append_val(request_to(b, r->leader)->partitions, f);
}

void fetch_add_refusal(struct broker *b, const struct partition_state *s)
{
    struct fetch_partition f = {.partition = s->partition, .leader_epoch = s->leader_epoch, .refused = true};

    if (s->leader == b->id || !metadata_cache_has_broker(b->metadata, s->leader))
        return;
    f.topic = topic_ref_ref(s->topic);
    g_array_append_val(request_to(b, s->leader)->partitions, f);
}

void fetch_flush(struct broker *b, gen_t gen)
{
    if (b->fetches->len == 0)
        return;
    for (guint i = 0; i < b->fetches->len; i++) {
        struct outgoing_fetch *o = &g_array_index(b->fetches, struct outgoing_fetch, i);
        b->env->fetch(b->env->ctx, o->leader, o->request, gen);
    }
    g_array_set_size(b->fetches, 0);
    b->env->timer(b->env->ctx, BROKER_TIMER_FETCH, FETCH_BACKOFF_MS);
}

void fetch_set_out_of_sync(struct broker *b, struct replica *r, bool out)
{
    if (r->out_of_sync == out)
        return;
    r->out_of_sync = out;
    if (out)
        b->n_out_of_sync++;
    else
        b->n_out_of_sync--;
}

void fetch_again(struct broker *b, int32_t leader)
{
    GHashTableIter it;
    gpointer p;

    if (b->n_out_of_sync == 0)
        return;
    g_hash_table_iter_init(&it, b->rm.replicas);
    while (g_hash_table_iter_next(&it, &p, NULL)) {
        struct replica *r = p;
        if (r->out_of_sync && (leader < 0 || r->leader == leader))
            fetch_add(b, r);
    }
}

void broker_pause_replication(struct broker *b, bool paused, gen_t gen)
{
    b->replication_paused = paused;
    fetch_again(b, -1);
    fetch_flush(b, gen);
}
