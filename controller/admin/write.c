#include "controller/admin/write.h"

struct admin write_begin(
        const struct admin *shared, struct write_context *w, const struct request *request, struct review *review)
{
    struct admin a = *shared;
    *w = (struct write_context){.request = request, .query = &w->own_query, .review = review};
    query_init(w->query, a.readers, request && request->path ? request->path : "/");
    w->query->quiet = true; /* reasons go into the plan */
    if (request && admin_is_polled(&a))
        w->query->deadline_ms = request->arrived_ms + OPERATION_MS;
    a.write = w;
    return a;
}

void write_end(struct write_context *w)
{
    query_clear(w->query);
}
