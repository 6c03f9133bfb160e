#pragma once
/* Puts an error into any response, where Kafka would put it. It finds the places by the roles of the fields. */
#include "controller/server/call.h"

/* Returns whether a response that fails as a whole has nothing but its error code, so that no handler is needed. */
bool failures_need_no_results(const struct call *call);
/* Returns whether the response has results of their own for what the line's `topic` or `group` selects. If it does not,
 * the line's error fails the whole request. */
bool failures_are_partial(const struct call *call, const FaultLine *line);
/* Fails the results whose names match the shell patterns, or the whole response if both are NULL. A failed result keeps
 * only the fields that identify it. */
void failures_put(const struct call *call, enum kafka_error error, const char *topic, const char *group);
