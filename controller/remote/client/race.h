#pragma once
/* Requests that the caller takes in the order in which they end. It need not wait for the last ones. */
#include "controller/remote/client/request.h"

typedef struct race Race;

Race *race_new(void);
/* Does not wait. The requests that nobody has taken are freed when they have all ended. */
void race_leave(Race *race);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Race, race_leave)

/* Takes ownership of the request, which the caller must then send. */
void race_add(Race *race, Request *r);
/* Returns a request that has ended, which the caller frees, or NULL at the deadline. That is on CLOCK_MONOTONIC, or -1
 * if there is none. */
Request *race_take(Race *race, int64_t deadline_ms);
