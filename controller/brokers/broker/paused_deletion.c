/* A broker whose deletions are paused sets aside the requests that delete a topic's replicas, and serves later ones.
 * Kafka has no such pause. It lets a user look at a deletion, which otherwise ends within milliseconds. */
#include "controller/brokers/broker/broker_core.h"

bool paused_deletion_set_aside(struct broker *b, struct pending_request *p)
{
    if (!b->deletion_paused || !p->request->deletes_topics)
        return false;
    g_queue_push_tail(&b->set_aside, p);
    /* Only the user can end the pause, so .state/settled must not wait for this request. */
    b->env->release(b->env->ctx, p->gen);
    return true;
}

void paused_deletion_clear(struct broker *b)
{
    while (!g_queue_is_empty(&b->set_aside))
        pending_request_free(g_queue_pop_head(&b->set_aside));
}

void paused_deletion_switch(struct broker *b, bool paused, gen_t gen)
{
    if (paused == b->deletion_paused)
        return;
    b->deletion_paused = paused;
    b->env->event(b->env->ctx, "broker %d deletion %s", b->id, paused ? "paused" : "running");
    /* The requests return to the front of the queue in their old order, where their epochs are checked again. */
    while (!g_queue_is_empty(&b->set_aside)) {
        struct pending_request *p = g_queue_pop_tail(&b->set_aside);
        p->gen = gen;
        b->env->hold(b->env->ctx, gen);
        g_queue_push_head(&b->requests, p);
    }
}

bool broker_deletion_paused(const struct broker *b)
{
    return b->deletion_paused;
}
