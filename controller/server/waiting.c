#include "controller/server/waiting.h"
#include "fs/base/clock.h"

/* Its time has come, or nobody waits for the answer any more. A test reads the result of a request that a fault has
 * held from the log, even after its client has left. */
static bool is_over(const struct call *call)
{
    return monotonic_ms() >= call->deadline_ms || (!connection_is_open(call->connection) && !call->fault) ||
           network_ended(call->server->network);
}

static void ask(struct call *call);

static void look(struct call *call)
{
    struct server *s = call->server;
    call->asked = false;
    if (call->metadata && !call->met(call) && !is_over(call)) {
        if (call->ask_again)
            ask(call);
        return;
    }
    g_ptr_array_remove_fast(s->waiting, call);
    atomic_fetch_sub(&s->n_waiting, 1);
    call->then(call);
}

/* A change that comes while the broker is being asked may be one that it has not told. */
static void ask(struct call *call)
{
    call->ask_again = call->asked;
    if (call->asked)
        return;
    call->asked = true;
    call_metadata(call, /* all= */ false, look);
}

void wait_for_metadata(
        struct call *call, int32_t timeout_ms, bool (*met)(const struct call *call), void (*then)(struct call *call))
{
    struct server *s = call->server;
    call->deadline_ms = monotonic_ms() + MAX(timeout_ms, 0);
    call->met = met;
    call->then = then;
    g_ptr_array_add(s->waiting, call);
    atomic_fetch_add(&s->n_waiting, 1);
    ask(call);
}

void waiting_look(struct server *s)
{
    for (guint i = 0; i < s->waiting->len; i++)
        ask(g_ptr_array_index(s->waiting, i));
}

int waiting_tick(struct server *s)
{
    int64_t now = monotonic_ms(), next = -1;
    for (guint i = 0; i < s->waiting->len; i++) {
        struct call *call = g_ptr_array_index(s->waiting, i);
        if (call->asked)
            continue;
        if (is_over(call))
            ask(call);
        else if (next < 0 || call->deadline_ms - now < next)
            next = call->deadline_ms - now;
    }
    return (int)next;
}
