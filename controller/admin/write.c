#include "controller/admin/write.h"

#include "controller/admin/topics/topic_readers.h"
#include "fs/tree/work_report.h"

struct admin write_begin(
        const struct admin *shared, struct write_context *w, const struct request *request, struct review *review)
{
    struct admin a = *shared;
    *w = (struct write_context){.request = request,
            .query = &w->own_query,
            .review = review,
            .is_strict = request != NULL,
            .is_guarded = a.guard};
    query_init(w->query, a.readers, request && request->path ? request->path : "/");
    w->query->quiet = true; /* failures are reported through the plan */
    if (request && admin_kind(&a).polled)
        w->query->deadline_ms = request->arrived_ms + OPERATION_MS;
    a.write = w;
    return a;
}

struct admin write_begin_step(const struct admin *shared, struct write_context *w)
{
    struct admin a = write_begin(shared, w, NULL, NULL);
    a.guard = false;
    w->is_step = w->is_strict = w->has_prepared = w->query->has_fresh_tree = true;
    return a;
}

char *write_original_path(const struct admin *a)
{
    const struct request *r = a->write->request;
    return r && r->stem > 0 ? g_strndup(r->new_path ? r->new_path : r->path, r->stem) : NULL;
}

void write_await(const struct admin *a, const char *path, const char *name)
{
    if (a->write->request && admin_kind(a).hosted_brokers)
        work_report_await(a->write->request->report, path, name);
}

void write_prepare_connections(const struct admin *a)
{
    struct write_context *w = a->write;
    if (w->has_prepared || !admin_kind(a).polled)
        return;
    const struct route route = query_route(w->query, TO_CONTROLLER);
    w->has_prepared = true;
    route_prepare(&route);
    if (w->review) /* a review may need any broker's settings, offsets or groups */
        query_prepare_brokers(w->query);
}

void write_warn_of_loss(const struct admin *a, struct plan *plan, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    plan_warn(plan, "%s", text);
    if (a->write->review)
        review_loss(a->write->review, "%s", text);
}

void write_end(struct write_context *w)
{
    query_clear(w->query);
    if (w->usage.indexes)
        usage_clear(&w->usage.all);
    g_clear_pointer(&w->usage.indexes, g_hash_table_unref);
    g_clear_pointer(&w->broker_choice.brokers, g_array_unref);
    g_clear_pointer(&w->readers, topic_readers_free);
    g_clear_pointer(&w->pings, g_hash_table_unref);
    g_clear_pointer(&w->started, g_array_unref);
}
