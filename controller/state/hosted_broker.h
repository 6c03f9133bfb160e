#pragma once
/* Reading a hosted broker. */
#include <errno.h>
#include "controller/state/query.h"

/* Calls `read(q, broker)` for the broker of the path, or for each if the path names none. */
static inline void inspect_hosted(struct query *q, void (*read)(void *query, const struct hosted_view *b))
{
    const struct brokers_port *brokers = &q->state->config.admin->brokers;
    int err = brokers->inspect ? brokers->inspect(brokers->ctx, q->broker, read, q) : q->broker < 0 ? 0 : ENOENT;
    query_fail_with(q, (struct failure){.err = err});
}
