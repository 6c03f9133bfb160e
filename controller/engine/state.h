#pragma once
/* `.state/bootstrap` and `.state/brokers/...`, writes included. */
#include "controller/engine/engine_internal.h"

/* For struct brokers_port. */
void engine_state_ask(void *engine, struct state_question *q);
