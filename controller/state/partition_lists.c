/* `partitions/LIST`. People restart the next broker when one is empty, so it is empty only if that is known now. */
#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/state/files.h"
#include "controller/state/live.h"

static bool depends_on_min_isr(const struct query *q)
{
    return q->variant == VIEW_AT_MIN_ISR || q->variant == VIEW_UNDER_MIN_ISR;
}

/* ---- from the tree, where that follows every change ---- */

/* No tree has the default that a live broker's properties file sets. Returns why it is unknown, or NULL. */
static const char *read_default_min_isr(struct query *q, GHashTable *in_file)
{
    const struct brokers_port *brokers = &q->state->config.admin->brokers;
    g_autoptr(GHashTable) effective = config_pairs(NULL);
    g_autofree char *why = NULL;
    if (query_ask_any(q, metadata_request(), -1))
        brokers->describe(
                brokers->ctx, q->responder, (const char *[]){"min.insync.replicas", NULL}, effective, in_file, &why);
    struct failure failure = query_take_failure(q);
    return why ? query_format(q, "%s", why) : failure.why;
}

static bool lacks_replicas(struct query *q)
{
    g_autoptr(GString) list = g_string_new(NULL);
    return show_view(q, (struct view_request){.view = VIEW_UNDER_REPLICATED}, list) && list->len > 0;
}

static void read_from_tree(struct query *q)
{
    g_autoptr(GHashTable) in_file = config_pairs(NULL);
    const char *unknown = NULL;
    if (query_is_live(q) && depends_on_min_isr(q))
        unknown = read_default_min_isr(q, in_file);
    const struct view_request request = {.view = (enum controller_view)q->variant, .properties = in_file};
    if (show_view(q, request, q->text))
        query_require_current(q, /* reassuring= */ q->text->len == 0);
    if (unknown && q->text->len == 0 && lacks_replicas(q))
        query_fail(q, ETIMEDOUT,
                "some partitions are under-replicated, and the default min.insync.replicas is unknown: %s", unknown);
    else if (unknown)
        query_log(q, 0, "this assumes that no properties file sets min.insync.replicas: %s", unknown);
}

/* ---- from the brokers, where the tree is as old as the last poll ---- */

static bool is_listed(const struct query *q, const struct partition_info *p)
{
    int32_t in_sync = 0, wanted = 0;
    WIRE_FOREACH (r, p->replicas) {
        in_sync += r->in_sync;
        wanted += !r->adding;
    }
    switch (q->variant) {
    case VIEW_AT_MIN_ISR:
        return in_sync == p->min_isr;
    case VIEW_UNDER_MIN_ISR:
        return p->leader < 0 || in_sync < p->min_isr;
    case VIEW_UNAVAILABLE:
        return p->leader < 0;
    case VIEW_REASSIGNING:
        return p->moving;
    default:
        return in_sync < wanted;
    }
}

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

static bool has_any(const struct query *q, const struct inventory *v)
{
    FOREACH_PARTITION (t, p, v)
        if (is_listed(q, p))
            return true;
    return false;
}

/* Without a controller, the death of a broker is never recorded. */
static void check_liveness(struct query *q, struct inventory *v)
{
    const struct broker_info *silent = find_silent(v);
    if (!silent || q->failure.err != 0)
        return;
    if (live_moves(q, v))
        query_log(q, 0, "broker %d does not respond, but the cluster still counts it as in sync", silent->id);
    else
        q->failure.why = query_format(
                q, "broker %d does not respond, and the controller may not know: %s", silent->id, q->failure.why);
}

/* If they are unknown, the list can only be too long, as that of Kafka's tool is. */
static void find_added_replicas(struct query *q, struct inventory *v)
{
    if (query_health(q).up && live_moves(q, v))
        return;
    query_log(q, 0, "a replica that a move is adding counts as out of sync, because the moves are unknown: %s",
            query_take_failure(q).why ?: "see .state/source");
}

static void read_from_brokers(struct query *q)
{
    struct inventory v;
    if (!live_topics(q, &v, NULL))
        return;
    if (q->variant == VIEW_REASSIGNING) {
        live_moves(q, &v);
    } else {
        live_second_opinion(q, &v);
        live_logs(q, &v);
        live_check_complete(q, &v);
        check_liveness(q, &v);
    }
    if (q->variant != VIEW_REASSIGNING && q->variant != VIEW_UNAVAILABLE)
        WIRE_FOREACH (t, v.topics)
            check_described(q, t);
    if (q->failure.err == 0 && depends_on_min_isr(q))
        live_min_isr(q, &v, -1);
    if (q->failure.err == 0 && q->variant == VIEW_UNDER_REPLICATED && has_any(q, &v))
        find_added_replicas(q, &v);
    FOREACH_PARTITION (t, p, &v)
        if (is_listed(q, p))
            g_string_append_printf(q->text, "%s-%d\n", t->name, p->id);
}

void read_partition_list(struct query *q)
{
    const struct source_port *source = &q->state->config.source;
    bool is_stale_log = query_is_live(q) && !source->live && !query_health(q).up; /* an idle one can look so too */
    if (source->polled || (is_stale_log && query_ask_any(q, metadata_request(), -1))) {
        read_from_brokers(q);
        return;
    }
    query_take_failure(q);
    read_from_tree(q);
}
