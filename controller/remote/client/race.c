#include "controller/remote/client/race.h"

#include <stdatomic.h>
#include "fs/base/queue.h"

struct race {
    struct queue *ended;
    atomic_int users; /* the caller, and each request that has not ended */
};

struct ended_request {
    struct queue_item item;
    Request *request;
};

Race *race_new(void)
{
    Race *race = g_new(Race, 1);
    race->ended = queue_new(NULL);
    atomic_init(&race->users, 1);
    return race;
}

Request *race_take(Race *race, int64_t deadline_ms)
{
    g_autofree struct ended_request *e = (struct ended_request *)queue_pop(race->ended, deadline_ms);
    return e ? e->request : NULL;
}

void race_leave(Race *race)
{
    if (atomic_fetch_sub(&race->users, 1) > 1)
        return;
    queue_close(race->ended);
    for (Request *r; (r = race_take(race, -1));)
        request_free(r);
    queue_free(race->ended);
    g_free(race);
}

static void note_end(Request *r)
{
    Race *race = r->arg;
    struct ended_request *e = g_new0(struct ended_request, 1);
    e->request = r;
    queue_push(race->ended, &e->item, 0);
    race_leave(race);
}

void race_add(Race *race, Request *r)
{
    atomic_fetch_add(&race->users, 1);
    r->arg = race;
    r->done = note_end;
}
