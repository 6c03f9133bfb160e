#pragma once
/* Requests on paths under `.state`. The operations are rows of state/table.c. */
#include "controller/namespace/actions.h"

void plan_state_write(const struct actions *a, const struct request *r, struct plan *ret);
