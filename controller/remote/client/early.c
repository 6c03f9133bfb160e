#include "controller/remote/client/early.h"

#include "controller/remote/client/node_check.h"
#include "controller/kafka/wire/messages.h"

/* It may reach another cluster. FindCoordinator, for example, would create a topic there. */
static bool is_harmless(const struct wire_message *request)
{
    return g_str_has_prefix(request->name, "Describe") || g_str_has_prefix(request->name, "List") ||
           request == &MetadataRequest_message || request == &ApiVersionsRequest_message ||
           request == &OffsetFetchRequest_message;
}

bool early_admits(const struct early *e, const struct greeting *g, const struct client_question *q)
{
    if (e->cautious || q->writes || !is_harmless(q->request))
        return false;
    if (!e->begun && g->request != &MetadataRequest_message)
        return false;
    if (greeting_version(g, q->request, q->min_version) < 0)
        return false;
    if (!e->begun)
        return q->cluster || !q->names_node; /* the node check names the cluster */
    return g_strcmp0(q->cluster, e->cluster) == 0 && q->names_node == e->names_node && q->node == e->node;
}

bool early_prepare(
        struct early *e, const struct greeting *g, const struct client_question *q, struct greeting *ret_check)
{
    if (e->begun)
        return false;
    *e = (struct early){.begun = true, .cluster = g_strdup(q->cluster), .names_node = q->names_node, .node = q->node};
    if (!q->names_node)
        return false;
    *ret_check = *g;
    ret_check->cluster_id = e->cluster;
    node_check_begin(ret_check, q->node);
    e->check_was_sent = ret_check->node.running;
    return e->check_was_sent;
}

void early_follow_check(struct early *e, const struct greeting *g, const struct client_question *q)
{
    if (!g->node.running || e->cautious || q->writes || !is_harmless(q->request))
        return;
    if (q->cluster && g_strcmp0(q->cluster, g->cluster_id) == 0)
        *e = (struct early){.begun = true, .cluster = g_strdup(q->cluster), .names_node = true, .node = q->node};
}

enum early_step early_continue(struct early *e, struct greeting *g)
{
    if (!e->begun)
        return EARLY_GO_ON;
    bool other_cluster = e->cluster && g_strcmp0(e->cluster, g->cluster_id) != 0;
    if (other_cluster || g->request || g->node.wrong)
        return EARLY_FAILED;
    if (e->names_node && !g->node.begun) {
        node_check_begin(g, e->node);
        if (e->check_was_sent)
            return EARLY_WAIT;
    }
    early_reset(e);
    return EARLY_GO_ON;
}

void early_reset(struct early *e)
{
    g_free(e->cluster);
    *e = (struct early){.cautious = e->cautious};
}
