/*
 * Reads that follow the check of the cluster id and of the node id at once, which saves two round trips on each new
 * connection. Responses come in order, so both checks have ended before such a read is answered. If either finds
 * anything unusual, the connection is dropped with those responses, and the next one greets step by step.
 */
#include <errno.h>
#include "controller/client/node_check.h"
#include "controller/client/peer_core.h"
#include "controller/wire/messages.h"

/* It may reach another cluster. FindCoordinator, for example, would create a topic there. */
static bool is_harmless(const struct wire_message *request)
{
    return g_str_has_prefix(request->name, "Describe") || g_str_has_prefix(request->name, "List") ||
           request == &MetadataRequest_message || request == &ApiVersionsRequest_message ||
           request == &OffsetFetchRequest_message;
}

bool early_admits(const struct peer *p, const struct client_question *q)
{
    const struct early *e = &p->early;
    if (p->phase != PHASE_GREETING || p->used || e->cautious || q->writes || !is_harmless(q->request))
        return false;
    if (!e->begun && p->greeting.request != &MetadataRequest_message)
        return false;
    if (greeting_version(&p->greeting, q->request, q->min_version) < 0)
        return false;
    if (!e->begun)
        return q->cluster || !q->names_node; /* the node check names the cluster */
    return g_strcmp0(q->cluster, e->cluster) == 0 && q->names_node == e->names_node && q->node == e->node;
}

void early_prepare(struct peer *p, const struct client_question *q)
{
    if (p->early.begun)
        return;
    p->early = (struct early){
            .begun = true, .cluster = g_strdup(q->cluster), .names_node = q->names_node, .node = q->node};
    if (!q->names_node)
        return;
    struct greeting expected = p->greeting;
    expected.cluster_id = p->early.cluster;
    node_check_begin(&expected, q->node);
    p->early.check_was_sent = expected.node.running;
    if (expected.node.running)
        peer_send_request(p, expected.request, expected.version, expected.body, NULL);
}

bool early_continue(struct peer *p)
{
    struct early *e = &p->early;
    struct greeting *g = &p->greeting;
    if (!e->begun)
        return false;
    bool other_cluster = e->cluster && g_strcmp0(e->cluster, g->cluster_id) != 0;
    if (other_cluster || g->request || g->node.wrong) {
        peer_give_up(p, ECONNRESET, "the broker is not the expected one");
        return true;
    }
    if (e->names_node && !g->node.begun) {
        node_check_begin(g, e->node);
        if (e->check_was_sent)
            return true;
    }
    early_reset(p);
    return false;
}

void early_reset(struct peer *p)
{
    g_free(p->early.cluster);
    p->early = (struct early){.cautious = p->early.cautious};
}
