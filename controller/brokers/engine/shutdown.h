#pragma once
/* How a life ends. */
#include "controller/brokers/engine/incarnation.h"

/* Ends workers, candidate and session; the broker is left without a life. `abrupt`: nothing is tidied up.
 * `answer(arg, 0)` (may be NULL) is called when the registration is gone. A life that is starting has left its group
 * (startup_leave()). */
void inc_end(struct incarnation *inc, bool abrupt, gen_t gen, void (*answer)(void *arg, int err), void *arg);
/* The broker cannot go on; takes `why` over. */
void inc_fail(struct incarnation *inc, int err, char *why, gen_t gen);
/* For engine_stop(): nothing is told to anybody. */
void inc_stop(struct incarnation *inc, gen_t gen);
