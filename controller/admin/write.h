#pragma once
/* The context of one write. All its operations share it, so each fact is read once. */
#include "controller/admin/admin.h"
#include "controller/admin/usage.h"
#include "controller/readers/reread.h"

struct write_context {
    const struct request *request; /* who asks, and for what; NULL: a client of the hosted brokers */
    struct query *query;           /* its deadline, and what it has read so far */
    struct review *review;         /* NULL: nothing is held */
    GArray *started; /* struct reassignment_entry: the moves that its transaction starts; NULL: not known */
    bool has_prepared;
    struct query own_query;
};
/* Returns the admin that the write's operations run with. Its record and its completions go into the plan. */
struct admin write_begin(
        const struct admin *shared, struct write_context *w, const struct request *request, struct review *review);
/* On a polled cluster, lets the connection for the change open while the write reads. Does not wait. */
void write_prepare_connections(const struct admin *a);
void write_end(struct write_context *w);
