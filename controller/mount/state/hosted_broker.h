#pragma once
/* Reading a hosted broker. */
#include <errno.h>
#include "controller/mount/state/file.h"

/* Calls `read(f, broker)` for the broker of the path, or for each if the path names none. */
static inline void inspect_hosted(struct state_file *f, void (*read)(void *file, const struct hosted_view *b))
{
    const struct brokers_port *brokers = f->query->readers->config.brokers;
    int err = brokers->inspect ? brokers->inspect(brokers->ctx, f->broker, read, f) : f->broker < 0 ? 0 : ENOENT;
    query_fail_with(f->query, (struct failure){.err = err});
}
